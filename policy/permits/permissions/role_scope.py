"""Finds the permissions of a ClusterRole that a RoleBinding cannot grant."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from copyhold.apis.meta import GROUP, Manifest
from copyhold.policy.permits.permissions.grants import ALL

_PLAIN_VERBS = frozenset({ALL, "get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"})
"""Other verbs, such as `bind` and `use`, are checked in a namespace even for a cluster-scoped resource."""

_ON_OWN_NAMESPACE = frozenset({ALL, "get", "update", "patch", "delete"})


class RoleReach(NamedTuple):
    """Whether a RoleBinding grants any permission, and the resources and URLs that need a ClusterRoleBinding."""

    works_in_namespace: bool
    cluster_scoped: list[str]


def reach_of(rules: Iterable[Manifest], namespaced: Mapping[tuple[str, str], bool]) -> RoleReach:
    """`namespaced` has the scope of each served resource, by API group and plural. Other resources do not count."""
    works, outside = False, set[str]()
    for rule in rules:
        outside.update(rule.get("nonResourceURLs") or ())
        verbs, groups = set(rule.get("verbs") or ()), set(rule.get("apiGroups") or ())
        plurals = {resource.partition("/")[0] for resource in rule.get("resources") or ()}
        for (group, plural), is_namespaced in namespaced.items():
            if not (groups & {group, ALL} and plurals & {plural, ALL}):
                continue
            if is_namespaced or verbs - _PLAIN_VERBS or ((group, plural) == ("", "namespaces") and verbs & _ON_OWN_NAMESPACE):
                works = True
            elif (group, plural) != (GROUP, "globalresourcepermittemplates"):  # `edit` has it, from the requester role
                outside.add(plural)
    return RoleReach(works, sorted(outside))
