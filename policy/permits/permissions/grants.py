"""The permissions that a permit grants, as one row per subject and rule, and the queries that approval conditions run on them.

A row is a dict with the fields of `apis.copyhold.permitstatus.Grant`. The status omits empty fields, but conditions see every key
(`visible`). A row with `resourceNames` counts as the same permission without names. A row counts as all permissions if it is
`unresolved`, or if it allows privilege escalation: `escalate` or `bind` on roles, `impersonate`, or `create` on
`serviceaccounts/token`.
"""

from collections.abc import Iterable, Mapping, Sequence
from itertools import product
from typing import Any, Final

from copyhold.apis.meta import RBAC, Manifest
from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.library import Function, Library, member
from copyhold.policy.cel.types import BOOL, DYN, STRING, list_of, map_of
from copyhold.policy.kube.canonical import canonical

ALL: Final = "*"
ANYBODY: Final = "*"
"""The subject of a grant whose recipients are unknown."""

MOST: Final = 500
LARGEST: Final = 128 * 1024
"""The maximum number of rows in a status, and their maximum size as JSON. Further rows count as unresolved."""

TEXTS: Final = ("subject", "namespace", "via", "unresolved")
LISTS: Final = ("verbs", "apiGroups", "resources", "resourceNames", "nonResourceURLs")

_IDENTITIES = ("users", "groups", "serviceaccounts", "uids", "nodes", "userextras", "userextras/*")
_ESCALATIONS: Final = (
    (("escalate", "bind"), (RBAC,), ("roles", "clusterroles")),
    (("impersonate",), ("", "authentication.k8s.io"), _IDENTITIES),
    (("create",), ("",), ("serviceaccounts/token",)),
)
"""The verbs, API groups and resources that let a subject obtain all other permissions."""


def grant_of(subject: str, rule: Mapping[str, Any], *, namespace: str = "", via: str = "") -> Manifest | None:
    """The row for one rule of a role. None if the rule has no effect there, such as a non-resource URL in a namespace."""
    parts = {name: words(rule.get(name)) for name in LISTS}
    if namespace:
        parts["nonResourceURLs"] = []  # only a ClusterRoleBinding grants them
    if not parts["verbs"] or not (parts["resources"] or parts["nonResourceURLs"]):
        return None
    return _without_empty({"subject": subject, "namespace": namespace, **parts, "via": via})


def words(value: Any) -> list[str]:
    """The distinct strings of a list, sorted. Any other value is ignored, because the API server refuses it."""
    return sorted({each for each in value if isinstance(each, str)}) if isinstance(value, list) else []


def unresolved(subject: str, why: str, *, namespace: str = "", via: str = "") -> Manifest:
    """The row for permissions that could not be determined."""
    return _without_empty({"subject": subject, "namespace": namespace, "via": via, "unresolved": why})


def sort_grants(rows: Iterable[Manifest]) -> list[Manifest]:
    """The distinct rows, sorted. One unresolved row, which counts as all permissions, replaces those beyond the limits."""
    kept: dict[tuple[str, str, str, bytes], Manifest] = {}
    size = 0
    for row in rows:
        text = canonical(row)
        size += len(text)
        if len(kept) == MOST or size > LARGEST:
            rest = unresolved(ANYBODY, "the permissions do not fit in the status: request fewer in one permit")
            return [rest, *_sorted(kept)]
        kept[row["subject"], row.get("namespace", ""), row.get("via", ""), text] = row
    return _sorted(kept)


def allows(rows: Iterable[Mapping[str, Any]], verb: str, group: str, resource: str) -> bool:
    """Whether any row grants this permission, to any subject and in any namespace.

    `resource` is a plural, or a subresource such as `pods/log`. Any overlap counts: `*` matches any verb, group or resource,
    `pods/*` matches any subresource of pods, and `*/scale` matches that subresource of any resource.
    """
    return any(amounts_to_all(row) or overlaps(row, (verb,), (group,), (resource,)) for row in rows)


def amounts_to_all(row: Mapping[str, Any]) -> bool:
    """Whether a row counts as all permissions, because it is unresolved or allows privilege escalation."""
    # `impersonate:user-info` and the like (KEP-5284) are kinds of impersonate.
    plain = {**row, "verbs": [verb.partition(":")[0] for verb in row.get("verbs") or ()]}
    return bool(row.get("unresolved")) or any(overlaps(plain, *power) for power in _ESCALATIONS)


def visible(rows: Iterable[Mapping[str, Any]]) -> list[Manifest]:
    """The rows for use in conditions. Every key is present, with an empty string or list if it has no value."""
    return [{name: row.get(name) or "" for name in TEXTS} | {name: list(row.get(name) or ()) for name in LISTS} for row in rows]


def _without_empty(row: Manifest) -> Manifest:
    return {name: value for name, value in row.items() if value}


def _sorted(rows: Mapping[tuple[str, str, str, bytes], Manifest]) -> list[Manifest]:
    return [row for _, row in sorted(rows.items())]


def overlaps(row: Mapping[str, Any], verbs: Sequence[str], groups: Sequence[str], resources: Sequence[str]) -> bool:
    """Whether a row has one of the verbs on one of the resources of one of the API groups."""
    return (
        _any_match(row.get("verbs") or (), verbs)
        and _any_match(row.get("apiGroups") or (), groups)
        and any(_resources_overlap(own, asked) for own, asked in product(row.get("resources") or (), resources))
    )


def _any_match(own: Sequence[str], asked: Sequence[str]) -> bool:
    return any(a == b or ALL in (a, b) for a, b in product(own, asked))


def _resources_overlap(own: str, asked: str) -> bool:
    """`*` alone matches all resources, including subresources."""
    if ALL in (own, asked):
        return True
    resource, _, sub = own.partition("/")
    other, _, below = asked.partition("/")
    return _any_match((resource,), (other,)) and bool(sub) == bool(below) and _any_match((sub,), (below,))


def _allow(budget: Budget, rows: Sequence[Any], verb: str, group: str, resource: str) -> bool:
    _check_allow_arguments(verb, group, resource)
    for row in rows:
        if not isinstance(row, Mapping) or "subject" not in row:
            raise CelError("`allow` needs a list of grants")
        budget.charge(20 + 10 * sum(len(row.get(name) or ()) for name in LISTS))
    return allows(rows, verb, group, resource)


def _check_allow_arguments(verb: str, group: str, resource: str) -> None:
    """Raise CelError for arguments that match no permission, because the condition would silently have no effect."""
    if not verb or verb != verb.lower():
        raise CelError("the verb of `allow` is a word in lower case, such as 'get', or '*'")
    if group == "core" or "/" in group or group != group.lower():
        raise CelError("the group of `allow` has no version, such as 'apps'; that of core resources is ''")
    if not resource or resource != resource.lower():
        raise CelError("the resource of `allow` is a plural in lower case, such as 'secrets', or '*'")


TYPE: Final = list_of(map_of(STRING, DYN))
"""The type of the variable `grants`."""

LIBRARY: Final = Library(
    "grants", functions=(Function("allow", member((TYPE, STRING, STRING, STRING), BOOL, _allow, budget=True)),)
)
"""Provides `grants.allow(verb, group, resource)`, which is true if the grants include that permission."""
