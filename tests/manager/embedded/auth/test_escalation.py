"""RBAC escalation prevention. tests/contract/test_rbac.py compares it with the real server."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.attributes import AUTHENTICATED, MASTERS, RequestAttributes, User
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.auth.escalation import check_escalation
from copyhold.manager.embedded.auth.rbac import GROUP, RbacAuthorizer
from copyhold.manager.embedded.auth.rule import RbacRule
from copyhold.manager.embedded.storage.store import Store
from tests.manager.embedded.auth.stored import ALICE, binding, named, put, role, rule

PODS = rule("pods", "get list")


def attempt(store: Store, new: Manifest, old: Manifest | None = None, user: User = ALICE) -> str:
    """The error for a user who writes `new` over `old`, or an empty string if the write is allowed."""
    plural = new["kind"].lower() + "s"
    namespace = new["metadata"].get("namespace", "")
    name = new["metadata"]["name"] if old else ""
    asked = RequestAttributes(user, "update" if old else "create", GROUP, "v1", plural, namespace=namespace, name=name)
    try:
        check_escalation(asked, new, old, RbacAuthorizer(store))
    except StatusError as error:
        return error.message
    return ""


def holding(*rules: Manifest, namespace: str = "blue") -> Store:
    """A store in which alice has these rules in the namespace."""
    store = Store()
    put(store, role("own", *rules, namespace=namespace), binding("own", "Role/own", "User/alice", namespace=namespace))
    return store


def test_user_can_grant_her_own_permissions() -> None:
    assert attempt(holding(rule("*", "get")), role("r", rule("pods pods/log", "get"), namespace="blue")) == ""


def test_refusal_lists_the_missing_permissions() -> None:
    said = attempt(holding(rule("pods", "get")), role("r", rule("secrets pods", "get list watch"), namespace="blue"))
    assert said == (
        'roles.rbac.authorization.k8s.io "r" is forbidden: user "alice" (groups=["system:authenticated"])'
        " is attempting to grant RBAC permissions not currently held:\n"
        '{APIGroups:[""], Resources:["pods"], Verbs:["list" "watch"]}\n'
        '{APIGroups:[""], Resources:["secrets"], Verbs:["get" "list" "watch"]}'
    )


def test_the_refusal_ends_with_roles_that_are_missing() -> None:
    store = Store()
    put(store, binding("b", "ClusterRole/gone", "User/alice"))
    said = attempt(store, role("r", PODS, namespace="blue"))
    assert said.endswith('; resolution errors: [clusterrole.rbac.authorization.k8s.io "gone" not found]')


@pytest.mark.parametrize(
    ("new", "old"),
    [
        pytest.param(role("r", PODS, namespace="blue"), None, id="a role"),
        pytest.param(role("r", PODS), None, id="a cluster role"),
        pytest.param(binding("b", "ClusterRole/cluster-admin", "User/alice"), None, id="a binding"),
    ],
)
def test_system_masters_can_grant_anything(new: Manifest, old: Manifest | None) -> None:
    assert attempt(Store(), new, old, User("root", groups=(MASTERS, AUTHENTICATED))) == ""


def test_other_kinds_are_not_checked() -> None:
    asked = RequestAttributes(ALICE, "create", "", "v1", "configmaps", namespace="blue")
    check_escalation(asked, named("ConfigMap", "c", "blue"), None, RbacAuthorizer(Store()))


def test_changing_finalizers_or_owner_references_is_no_escalation() -> None:
    old = role("r", PODS, namespace="blue")
    new = old | {"metadata": old["metadata"] | {"finalizers": ["a/b"], "managedFields": [{}]}}
    assert attempt(Store(), new, old) == ""
    assert attempt(Store(), new | {"metadata": new["metadata"] | {"labels": {"a": "b"}}}, old) != ""


def test_a_binding_to_a_role_that_is_missing_is_not_found() -> None:
    said = attempt(Store(), binding("b", "Role/gone", "User/bob", namespace="blue"))
    assert said == 'rolebindings.rbac.authorization.k8s.io "gone" not found'


_WORDS = st.lists(st.sampled_from(["a", "b", "a/x", "*/x", "*"]), min_size=1, max_size=2).map(tuple)
_NAMES = st.lists(st.sampled_from(["n", "m"]), max_size=2).map(tuple)
_RULES = st.builds(RbacRule, _WORDS, _WORDS, _WORDS, _NAMES)


@given(_RULES)
def test_rule_covers_its_own_subsets(one: RbacRule) -> None:
    assert all(one.covers(part) for part in one.parts())


@given(_RULES, _RULES, st.sampled_from(["a", "b"]), st.sampled_from(["", "x"]), st.sampled_from(["", "n", "o"]))
def test_covered_rule_allows_nothing_more(one: RbacRule, other: RbacRule, word: str, subresource: str, name: str) -> None:
    asked = RequestAttributes(ALICE, word, word, "v1", word, subresource, name=name)
    if all(one.covers(part) for part in other.parts()) and other.allows(asked):
        assert one.allows(asked)
