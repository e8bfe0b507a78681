"""Finds the users of an example, so that the console of `copyhold up` can switch between them."""

from collections.abc import Iterable

from copyhold.apis.meta import RBAC, Manifest, Ref
from copyhold.manager.client.examples.script import Script
from copyhold.policy.permits.permissions.roles import BINDINGS, Binding


def users_of(scripts: Iterable[Script], objects: Iterable[Manifest]) -> dict[str, tuple[str, ...]]:
    """The groups of each user that a step or a binding names. A bound group without a known member gets `<group>-member`."""
    users: dict[str, set[str]] = {}
    for person in (step.person for script in scripts for step in script.steps if step.person):
        users.setdefault(person.user, set()).update(person.groups)
    bindings = (each for each in objects if Ref.of(each).group == RBAC and each["kind"] in BINDINGS)
    for kind, _, name in (subject.partition("/") for each in bindings for subject in Binding.of(each).subjects):
        if kind == "User":
            users.setdefault(name, set())
        elif kind == "Group" and not any(name in groups for groups in users.values()):
            users.setdefault(f"{name}-member", set()).add(name)
    return {name: tuple(sorted(users[name])) for name in sorted(users) if name and not name.startswith("system:")}
