"""Groups the grants of a permit for a reviewer: each subject with its roles, namespaces and rules."""

from collections import Counter
from collections.abc import Iterable, Mapping
from functools import reduce
from typing import Any, NamedTuple

from copyhold.apis.meta import RBAC, Manifest, Ref
from copyhold.policy.kube.canonical import canonical
from copyhold.policy.permits.permissions.grants import LISTS
from copyhold.policy.permits.permissions.risks import Risk, risks_of, worst_first
from copyhold.policy.permits.permissions.roles import BINDINGS, ROLES, Binding, Role, RoleKey

Grant = Mapping[str, Any]

_DISCOVERY = ("system:service-account-issuer-discovery", "system:cluster-trust-bundle-discovery")
"""The names of the ClusterRoles that Kubernetes binds to all ServiceAccounts, and of their bindings."""

_FEW_RULES = 5

_DISCOVERY_URLS = frozenset({"/.well-known/openid-configuration", "/openid/v1/jwks"})


class RuleSet(NamedTuple):
    """The rules that a subject gets from one role or other object. Without namespaces, they apply in the whole cluster."""

    source: str
    namespaces: list[str]
    rules: list[tuple[Grant, list[Risk]]]


class Access(NamedTuple):
    """The access that a permit grants. The most dangerous subjects, roles and rules come first, for shortened lists."""

    subjects: dict[str, list[RuleSet]]
    roles: list[tuple[RoleKey, bool]]  # each role, and whether the permit itself defines it
    risks: list[Risk]


def namespaces_of(rows: Iterable[Grant]) -> list[str]:
    """The namespaces of grants or objects. Empty if one of them is cluster-wide."""
    namespaces = sorted({row.get("namespace") or "" for row in rows})
    return namespaces if all(namespaces) else []


def for_review(status: Manifest) -> Manifest:
    """A status or summary without Kubernetes' discovery roles, unless such a role allows more than reading public keys.

    The snapshot keeps the roles, so that an earlier approval stays valid, and a change of a role is noticed.
    """
    return reduce(_without_discovery_role, _DISCOVERY, status)


def _without_discovery_role(status: Manifest, name: str) -> Manifest:
    grants = status.get("grants") or ()
    common = [grant for grant in grants if (grant.get("via") or "").endswith(f" through ClusterRoleBinding {name}")]
    if not common or not all(_reads_issuer_keys(grant) or _reads_trust_bundles(grant) for grant in common):
        return status
    roles = [role for role in status.get("roles") or () if (role["kind"], role["name"]) != ("ClusterRole", name)]
    return status | {"grants": [grant for grant in grants if grant not in common], "roles": roles}


def _reads_issuer_keys(grant: Grant) -> bool:
    urls = {url.removesuffix("/") for url in grant.get("nonResourceURLs") or ()}
    return bool(urls) and urls <= _DISCOVERY_URLS and grant["verbs"] == ["get"] and not grant.get("resources")


def _reads_trust_bundles(grant: Grant) -> bool:
    is_about_bundles = (grant.get("apiGroups"), grant.get("resources")) == (["certificates.k8s.io"], ["clustertrustbundles"])
    return is_about_bundles and set(grant["verbs"]) <= {"get", "list", "watch"} and not grant.get("nonResourceURLs")


def access_of(permit: Manifest) -> Access:
    """The access that the status of a permit describes."""
    status = for_review(permit.get("status") or {})
    targets = [target for group in (status.get("request") or {}).get("resources") or () for target in group["targets"]]
    rbac = [target for target in targets if Ref.of(target).group == RBAC]
    bindings = [Binding.of(target) for target in rbac if target["kind"] in BINDINGS]
    bound = {str(binding): binding.role for binding in bindings if binding.role.name}
    own = {Role.of(target).key for target in rbac if target["kind"] in ROLES}
    grants = worst_first(status.get("grants") or ())
    roles = [RoleKey(role["kind"], role.get("namespace") or "", role["name"]) for role in status.get("roles") or ()]
    ranked = dict.fromkeys([*(bound[grant["via"]] for grant in grants if grant.get("via") in bound), *roles])
    return Access(_by_subject(grants, bound), [(key, key in own) for key in ranked], risks_of(grants))


def plain_binding(target: Manifest) -> str:
    """The `via` of the grants of a binding, if these describe it completely. Empty for any other target."""
    is_binding = Ref.of(target).group == RBAC and target["kind"] in BINDINGS
    return str(Binding.of(target)) if is_binding and target["metadata"].keys() <= {"name", "namespace"} else ""


def large_bindings(status: Manifest) -> dict[str, RoleKey]:
    """The roles that a short review only names, by the `via` of their grants. A role that the permit defines is never one."""
    targets = [target for group in (status.get("request") or {}).get("resources") or () for target in group.get("targets") or ()]
    own = {Role.of(target).key for target in targets if Ref.of(target).group == RBAC and target["kind"] in ROLES}
    bound = {name: Binding.of(target).role for target in targets if (name := plain_binding(target))}
    sizes = Counter((grant.get("via"), grant["subject"]) for grant in status.get("grants") or ())
    large = {via for (via, _), size in sizes.items() if size > _FEW_RULES}
    return {via: role for via, role in bound.items() if via in large and role not in own}


def _by_subject(grants: Iterable[Grant], bound: Mapping[str, RoleKey]) -> dict[str, list[RuleSet]]:
    """The same rules from the same role are listed once for all namespaces."""
    places: dict[tuple[str, str, str], dict[bytes, Grant]] = {}
    for grant in grants:
        via = grant.get("via") or ""
        rule = canonical([grant.get(name) for name in (*LISTS, "unresolved")])
        places.setdefault((grant["subject"], str(bound.get(via, via)), grant.get("namespace") or ""), {})[rule] = grant
    equal: dict[tuple[str, str, frozenset[bytes]], list[list[Grant]]] = {}
    for (subject, source, _), rules in places.items():
        equal.setdefault((subject, source, frozenset(rules)), []).append(list(rules.values()))
    subjects: dict[str, list[RuleSet]] = {}
    for (subject, source, _), copies in equal.items():
        rated = [(grant, risks_of([grant])) for grant in copies[0]]
        subjects.setdefault(subject, []).append(RuleSet(source, namespaces_of(each[0] for each in copies), rated))
    return subjects
