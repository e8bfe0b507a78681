"""Decides whether RBAC lets a requester create permits without access from another permit.

Otherwise a permit for the role `edit`, which allows requesting permits, could renew itself forever. A binding or a role that is a
target of any permit therefore does not count. That also covers two permits that would renew each other.
"""

from collections.abc import Iterable, Sequence

from apis.copyhold.resourcepermit import KIND
from apis.meta import Manifest, Ref
from policy.permits.permissions.grants import ALL, words
from policy.permits.permissions.roles import Binding, Role, rules_of, subject
from policy.ssa.permit_marks import permit_marks


def bindings_of(requester: Manifest, bindings: Iterable[Manifest]) -> list[Manifest]:
    """The RoleBindings and ClusterRoleBindings that name the requester, or one of the requester's groups."""
    names = {subject({"kind": "User", "name": requester["name"]}, ""), *(f"Group/{one}" for one in requester.get("groups") or ())}
    return [each for each in bindings if not names.isdisjoint(Binding.of(each).subjects)]


def may_request(name: str, bindings: Sequence[Manifest], roles: Sequence[Manifest]) -> bool:
    """Whether the requester's bindings allow creating the permit of this name. `roles` include all ClusterRoles."""
    lasting = (Role.of(each) for each in roles if not _is_temporary(each))
    # The stored rules of an aggregated role may come from a permit's ClusterRole, so only those of its parts count.
    known = {role.key: Role(role.key, (), role.labels, role.selectors) if role.selectors else role for role in lasting}
    bound = {Binding.of(each).role for each in bindings if not _is_temporary(each)}
    return any(_allows(rule, name) for key in bound & known.keys() for rule in rules_of(key, known))


def refusal(requester: Manifest, namespace: str) -> str:
    """The message for a requester who may not request."""
    return (
        f'subject "{requester["name"]}" may not request permits in namespace {namespace}, and access that a permit grants does '
        "not count: ask an administrator for a binding to the ClusterRole copyhold-permit-requester"
    )


def _is_temporary(manifest: Manifest) -> bool:
    return any(permit_marks(Ref.of(manifest).key, manifest["metadata"]))


def _allows(rule: Manifest, name: str) -> bool:
    wanted = {"verbs": "create", "apiGroups": KIND.group, "resources": KIND.plural}
    names = words(rule.get("resourceNames"))
    return all({value, ALL} & set(words(rule.get(field))) for field, value in wanted.items()) and (not names or name in names)
