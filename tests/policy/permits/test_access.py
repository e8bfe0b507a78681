"""The grants of a permit, grouped for a reviewer."""

import pytest

from copyhold.apis.meta import RBAC, Manifest
from copyhold.policy.permits.permissions.access import access_of, namespaces_of
from copyhold.policy.permits.permissions.grants import ANYBODY, unresolved

RULES = {"view": ["pods", "services"], "edit": ["pods", "secrets"]}


def status(*bound: str) -> Manifest:
    """The status of a permit with one binding for each `USER ROLE [NAMESPACE]`."""
    targets, grants = [], []
    for user, role, namespace, *_ in ([*each.split(), ""] for each in bound):
        kind, name = "RoleBinding" if namespace else "ClusterRoleBinding", f"{user}-{role}"
        metadata, reference = {"name": name, "namespace": namespace}, {"kind": "ClusterRole", "name": role}
        targets.append({"apiVersion": f"{RBAC}/v1", "kind": kind, "metadata": metadata, "roleRef": reference})
        row = {"subject": f"User/{user}", "namespace": namespace, "via": f"{kind} {f'{namespace}/{name}'.lstrip('/')}"}
        grants += [row | {"verbs": ["get"], "apiGroups": [""], "resources": [resource]} for resource in RULES[role]]
    roles = [{"kind": "ClusterRole", "name": role, "uid": role} for role in sorted({each.split()[1] for each in bound})]
    return {"request": {"resources": [{"targets": targets}]}, "grants": grants, "roles": roles}


@pytest.mark.parametrize(
    ("bound", "groups", "namespaces"),
    [
        ([], [], []),
        (["al view a"], ["User/al: view in a"], ["a"]),
        (["al view b", "al view a"], ["User/al: view in a b"], ["a", "b"]),
        (["al view a", "al edit b"], ["User/al: edit in b", "User/al: view in a"], ["a", "b"]),
        (["al view a", "zoe edit a"], ["User/zoe: edit in a", "User/al: view in a"], ["a"]),
        (["al view a", "al view"], ["User/al: view in "], []),
    ],
    ids=["nothing", "one", "two namespaces", "two roles", "two subjects", "cluster-wide"],
)
def test_equal_rules_of_a_subject_are_listed_once(bound: list[str], groups: list[str], namespaces: list[str]) -> None:
    access = access_of({"status": status(*bound)})
    found = [(subject, each) for subject, rule_sets in access.subjects.items() for each in rule_sets]
    assert [f"{who}: {each.source.split()[1]} in {' '.join(each.namespaces)}" for who, each in found] == groups
    assert all(len(each.rules) == 2 for _, each in found)
    assert namespaces_of(status(*bound)["grants"]) == namespaces


def test_roles_are_ordered_by_risk_and_name_their_origin() -> None:
    """A shortened list then still has the most dangerous role."""
    given = status("al view a", "al edit a")
    given["roles"] = [{"kind": "ClusterRole", "name": name} for name in ("absent", "view")] + given["roles"][:1]
    given["request"]["resources"][0]["targets"].append(
        {"apiVersion": f"{RBAC}/v1", "kind": "ClusterRole", "metadata": {"name": "view"}}
    )
    assert [(key.name, own) for key, own in access_of({"status": given}).roles] == [
        ("edit", False),
        ("view", True),
        ("absent", False),
    ]


def test_a_grant_without_a_binding_names_its_object() -> None:
    given = status("al edit a")
    given["grants"].append(unresolved(ANYBODY, "why", namespace="a", via="Application a/x"))
    assert [each[0].source for each in access_of({"status": given}).subjects.values()] == ["Application a/x", "ClusterRole edit"]


@pytest.mark.parametrize(
    ("rule", "is_shown"),
    [
        ({"nonResourceURLs": ["/.well-known/openid-configuration", "/openid/v1/jwks/"]}, False),
        ({"nonResourceURLs": ["/openid/v1/jwks", "/metrics"]}, True),
        ({"apiGroups": [""], "resources": ["secrets"]}, True),
        ({"apiGroups": ["certificates.k8s.io"], "resources": ["clustertrustbundles"]}, False),
        ({"apiGroups": ["certificates.k8s.io"], "resources": ["clustertrustbundles"], "verbs": ["update"]}, True),
    ],
)
@pytest.mark.parametrize("name", ["system:service-account-issuer-discovery", "system:cluster-trust-bundle-discovery"])
def test_a_discovery_role_of_all_service_accounts_is_shown_only_if_it_allows_more(name, rule, is_shown):
    via = f"Deployment shop/web through ClusterRoleBinding {name}"
    row = {"subject": "ServiceAccount/shop/default", "verbs": ["get"], "via": via} | rule
    access = access_of({"status": {"grants": [row], "roles": [{"kind": "ClusterRole", "name": name}]}})
    assert (bool(access.subjects), bool(access.roles)) == (is_shown, is_shown)
