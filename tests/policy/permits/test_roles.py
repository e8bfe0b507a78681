"""Roles and bindings as RBAC interprets them, and the grants of a snapshot."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.copyhold.permitstatus import RoleSeen
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.permissions.bindings import BoundRole, RbacObjects, resolve_bindings, rows
from copyhold.policy.permits.permissions.indirect_grants import IndirectGrant
from copyhold.policy.permits.permissions.roles import Binding, Role, RoleKey, laid_over, role_status, rules_of, subject, takers
from tests.support.api import ref

API = "rbac.authorization.k8s.io/v1"
PODS = {"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]}
SECRETS = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}
ANY: Manifest = {"matchLabels": {}}


def cluster_role(name: str, *rules: Manifest, labels: dict[str, str] | None = None, takes: Any = None) -> Role:
    """A ClusterRole; `takes` are the selectors of its aggregation."""
    manifest = ref(API, "ClusterRole", name) | {"rules": list(rules)}
    manifest["metadata"]["labels"] = labels
    return Role.of(
        manifest | ({"aggregationRule": {"clusterRoleSelectors": takes}} if takes is not None else {}), uid=f"uid-{name}"
    )


def bind(name: str, kind: str, role: str, *subjects: str, namespace: str = "") -> Binding:
    """A binding to a role."""
    return Binding(namespace, name, RoleKey(kind, "" if kind == "ClusterRole" else namespace, role), subjects or ("User/alice",))


def book(*roles: Role) -> dict[RoleKey, Role]:
    """The roles by their keys."""
    return {role.key: role for role in roles}


@pytest.mark.parametrize(
    ("manifest", "expected"),
    [
        ({"kind": "User", "name": "alice"}, "User/alice"),
        ({"kind": "Group", "name": "sre"}, "Group/sre"),
        ({"kind": "ServiceAccount", "name": "robot", "namespace": "ci"}, "ServiceAccount/ci/robot"),
        ({"kind": "ServiceAccount", "name": "robot"}, "ServiceAccount/solar/robot"),
        ({"kind": "User", "name": "system:serviceaccount:ci:robot"}, "ServiceAccount/ci/robot"),
        ({"kind": "User", "name": "ci:robot"}, "User/ci:robot"),
        ({"kind": "User", "name": "system:serviceaccount:ci"}, "User/system:serviceaccount:ci"),
        ({"kind": "Group", "name": "system:serviceaccount:ci:robot"}, "Group/system:serviceaccount:ci:robot"),
    ],
)
def test_subject_has_one_canonical_name(manifest: Manifest, expected: str) -> None:
    assert subject(manifest, "solar") == expected


def test_a_binding_refers_to_a_role_of_its_own_namespace() -> None:
    reference = {"kind": "Role", "name": "reader"}
    near = Binding.of(ref(API, "RoleBinding", "x", "solar") | {"roleRef": reference})
    far = Binding.of(ref(API, "RoleBinding", "x", "solar") | {"roleRef": reference | {"kind": "ClusterRole"}})
    assert (near.role, str(near)) == (RoleKey("Role", "solar", "reader"), "RoleBinding solar/x")
    assert (far.role, str(far.role)) == (RoleKey("ClusterRole", "", "reader"), "ClusterRole reader")


@pytest.mark.parametrize("value", [None, "x", 1, ["x"], {"x": 1}])
def test_malformed_role_or_binding_grants_nothing(value: Any) -> None:
    role = Role.of(ref(API, "ClusterRole", "x") | {"rules": value, "aggregationRule": value})
    assert (role.rules, role.selectors) == ((), ())
    assert Binding.of(ref(API, "RoleBinding", "x", "solar") | {"roleRef": value, "subjects": value}).subjects == ()
    assert cluster_role("x", takes=[{"matchExpressions": [{"key": "a", "operator": "Like", "values": ["b"]}]}]).selectors == ()


@pytest.mark.parametrize(
    ("target", "field", "expected"),
    [
        ({"rules": [PODS]}, "rules", [PODS]),
        ({"rules": []}, "rules", []),
        ({"rules": None}, "rules", [SECRETS]),
        ({}, "rules", [SECRETS]),
        ({}, "aggregationRule", {"clusterRoleSelectors": [ANY]}),
    ],
)
def test_adopted_role_keeps_the_lists_that_the_target_omits(target: Manifest, field: str, expected: Any) -> None:
    live = ref(API, "ClusterRole", "x") | {"rules": [SECRETS], "aggregationRule": {"clusterRoleSelectors": [ANY]}}
    assert laid_over(ref(API, "ClusterRole", "x") | target, live)[field] == expected


def test_a_role_that_is_adopted_keeps_its_labels() -> None:
    live, target = ref(API, "ClusterRole", "x"), ref(API, "ClusterRole", "x")
    live["metadata"]["labels"], target["metadata"]["labels"] = {"a": "1", "b": "1"}, {"b": "2"}
    assert laid_over(target, live)["metadata"]["labels"] == {"a": "1", "b": "2"}
    assert laid_over(target, None) == target


# Aggregation.

NAMES = ["a", "b", "c", "d"]
EDGES = st.lists(st.tuples(st.sampled_from(NAMES), st.sampled_from(NAMES)), max_size=10)


@given(EDGES)
def test_aggregation_is_followed_transitively(edges: list[tuple[str, str]]) -> None:
    found = book(
        *(
            cluster_role(
                name,
                PODS | {"resources": [name]},
                labels={name: "true"},
                takes=[{"matchLabels": {other: "true"}} for one, other in edges if one == name],
            )
            for name in NAMES
        )
    )
    for key in found:
        has = {resource for rule in rules_of(key, found) for resource in rule["resources"]}
        assert key.name in has
        for other in found:
            assert (other.name in has - {key.name}) is (key in takers(other, found))


def test_empty_selector_selects_all_other_cluster_roles() -> None:
    known = book(cluster_role("all", takes=[ANY]), cluster_role("plain", PODS))
    assert rules_of(RoleKey("ClusterRole", "", "all"), known) == (PODS,)
    assert takers(RoleKey("ClusterRole", "", "plain"), known) == {RoleKey("ClusterRole", "", "all")}


def test_only_cluster_roles_are_aggregated() -> None:
    near = Role(RoleKey("Role", "solar", "near"), (SECRETS,), {"a": "b"})
    whole = cluster_role("all", takes=[ANY])
    assert rules_of(whole.key, book(whole, near)) == ()
    assert takers(near.key, book(whole, near)) == frozenset()


@given(st.permutations([PODS, SECRETS, {**PODS, "verbs": ["list", "get"]}]))
def test_the_digest_of_a_role_is_that_of_its_rules(rules: list[Manifest]) -> None:
    role = cluster_role("x", *rules)
    row = role_status(role.key, book(role))
    assert row == role_status(role.key, book(cluster_role("x", PODS, SECRETS)))
    assert row != role_status(role.key, book(cluster_role("x", PODS)))
    assert RoleSeen.model_validate(row).model_dump(mode="json", by_alias=True, exclude_defaults=True) == row


def test_unknown_role_has_no_digest() -> None:
    assert role_status(RoleKey("Role", "solar", "x"), {}) == {"kind": "Role", "namespace": "solar", "name": "x"}


# Grants.


def test_the_own_bindings_of_a_snapshot_count_once() -> None:
    own = bind("x", "Role", "reader", "User/alice", namespace="solar")
    role = Role(RoleKey("Role", "solar", "reader"), (PODS,))
    there = [
        bind("x", "Role", "reader", "User/bob", namespace="solar"),
        bind("y", "Role", "reader", "User/carol", namespace="solar"),
    ]
    assert resolve_bindings(RbacObjects((role,), (own,)), there, book(role)) == [
        BoundRole("User/alice", "solar", role.key, "RoleBinding solar/x"),
        BoundRole("User/carol", "solar", role.key, "Role solar/reader through RoleBinding solar/y"),
    ]


def test_granted_service_account_includes_its_bindings_in_all_namespaces() -> None:
    there = [
        bind("a", "ClusterRole", "view", "ServiceAccount/solar/robot", "User/bob"),
        bind("b", "Role", "reader", "ServiceAccount/solar/robot", namespace="wind"),
        bind("c", "Role", "reader", "Group/system:serviceaccounts:solar", namespace="solar"),
        bind("d", "Role", "reader", "ServiceAccount/wind/robot", namespace="wind"),
        bind("e", "ClusterRole", "view", "Group/system:authenticated"),
    ]
    found = resolve_bindings(RbacObjects(lent=(IndirectGrant("solar", "robot", "Pod solar/x"),)), there, {})
    assert [(one.subject, one.namespace, one.via) for one in found] == [
        ("ServiceAccount/solar/robot", "", "Pod solar/x through ClusterRoleBinding a"),
        ("ServiceAccount/solar/robot", "solar", "Pod solar/x through RoleBinding solar/c"),
        ("ServiceAccount/solar/robot", "wind", "Pod solar/x through RoleBinding wind/b"),
    ]


@pytest.mark.parametrize(
    ("snapshot", "everywhere", "places"),
    [
        (RbacObjects(), False, ()),
        (RbacObjects(bindings=(bind("x", "ClusterRole", "view"),)), False, ()),
        (RbacObjects(roles=(Role(RoleKey("Role", "solar", "x")), Role(RoleKey("Role", "solar", "y")))), False, ("solar",)),
        (RbacObjects(roles=(Role(RoleKey("Role", "solar", "x")), cluster_role("y"))), True, ()),
        (RbacObjects(lent=(IndirectGrant("solar", "robot", "Pod solar/x"),)), True, ()),
    ],
)
def test_only_relevant_bindings_are_requested(snapshot: RbacObjects, everywhere: bool, places: tuple[str, ...]) -> None:
    assert (snapshot.everywhere, snapshot.places) == (everywhere, places)


def test_unknown_role_produces_a_row_with_the_reason() -> None:
    known = cluster_role("view", PODS, SECRETS)
    ghost = RoleKey("ClusterRole", "", "ghost")
    given_rights = [BoundRole("User/alice", "solar", known.key, "x"), BoundRole("User/bob", "", ghost, "y")]
    assert [row.get("unresolved", row.get("resources")) for row in rows(given_rights, book(known), {ghost: "gone"})] == [
        ["pods"],
        ["secrets"],
        "gone",
    ]
