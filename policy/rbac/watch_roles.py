"""The generated roles that let the controller watch what the shipped roles do not cover.

| The controller cannot watch | It gets | through |
| --- | --- | --- |
| a kind | all objects of that kind | a ClusterRole that is aggregated to its own role |
| Secrets, because of `watch.secrets: false` | only the named sources | a RoleBinding in each namespace of a source |
"""

from collections.abc import Collection, Iterable, Iterator

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.policy.rbac.generated import WATCH, WATCH_SOURCES, with_digest
from copyhold.policy.rbac.permissions import READ, WATCH_LABEL, WATCHED, Permission, binding, by_namespace, rbac_object, rules

SECRETS = ("", "secrets")

WATCHING = ("list", "watch")
"""RBAC compares `resourceNames` with the field selector `metadata.name` of these requests."""

POLLED_SECRETS = (
    "the controller may not list Secrets, so it reads a Secret without a literal name and namespace only at the resync: "
    "name each source, or set the chart value watch.secrets to true"
)


def kind_roles(name: str, resources: Iterable[tuple[str, str]], *, is_local: bool) -> Iterator[Manifest]:
    """The ClusterRole for these (group, plural), unless the shipped roles have all of them. `is_local` is about the parent."""
    missing = {(group, plural) for group, plural in resources if plural not in WATCHED.get(group, "").split()}
    if missing:
        granted = rules(Permission("", *resource, "", verb) for resource in missing for verb in (*READ, "watch"))
        role = rbac_object("ClusterRole", f"{name}:watch" if is_local else with_digest(name, WATCH, granted))
        yield role | {"metadata": role["metadata"] | {"labels": {WATCH_LABEL: "true"}}, "rules": granted}


def source_roles(name: str, controller: Identity, reads: Collection[Permission], *, is_local: bool) -> Iterator[Manifest]:
    """The roles and RoleBindings for the named Secrets among the `reads` of a parent's sources.

    A tenant can write no ClusterRole, so a namespaced parent gets Roles.
    """
    named = {each._replace(verb=verb) for each in _secrets(reads) if _is_named(each) for verb in WATCHING}
    for namespace, permissions in by_namespace(named).items():
        granted = rules(permissions)
        if is_local:
            role = rbac_object("Role", f"{name}:{WATCH_SOURCES}", namespace)
        else:
            role = rbac_object("ClusterRole", with_digest(name, WATCH, [controller.user, granted]))
        yield role | {"rules": granted}
        yield binding(role["metadata"]["name"], role["kind"], controller, namespace)


def has_polled_secrets(reads: Collection[Permission]) -> bool:
    """Whether `source_roles` leaves out a Secret. RBAC cannot limit a list to a label selector."""
    return not all(map(_is_named, _secrets(reads)))


def _secrets(reads: Collection[Permission]) -> Iterator[Permission]:
    return (each for each in reads if (each.group, each.resource) == SECRETS)


def _is_named(read: Permission) -> bool:
    return bool(read.namespace and read.name)
