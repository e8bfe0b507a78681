"""RBAC authorization with stored roles and bindings."""

import pytest

from copyhold.manager.apimachinery.meta.attributes import MASTERS, RequestAttributes, User
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.auth.rbac import RbacAuthorizer
from copyhold.manager.embedded.storage.store import Store
from tests.manager.embedded.auth.stored import ALICE, asks, binding, drop, put, role, rule

LOGS = {"nonResourceURLs": ["/logs/*"], "verbs": ["get"]}
ROBOT = User("system:serviceaccount:blue:robot")


def allowed(*rules: object, asked: RequestAttributes) -> bool:
    """Whether a user with these cluster-wide rules may send the request."""
    store = Store()
    put(store, role("r", *rules), binding("b", "ClusterRole/r", f"User/{asked.user.name}"))  # type: ignore[arg-type]
    return RbacAuthorizer(store).decide(asked).allowed


@pytest.mark.parametrize(
    ("granted", "asked", "verdict"),
    [
        pytest.param(rule("pods", "get"), asks("get", "pods"), True, id="a matching rule"),
        pytest.param(rule("pods", "get"), asks("list", "pods"), False, id="another verb"),
        pytest.param(rule("pods", "get"), asks("get", "secrets"), False, id="another resource"),
        pytest.param(rule("pods", "get", "apps"), asks("get", "pods"), False, id="another group"),
        pytest.param(rule("pods", "get", "*"), asks("get", "pods", group="apps"), True, id="any group"),
        pytest.param(rule("pods", "*"), asks("impersonate", "pods"), True, id="any verb"),
        pytest.param(rule("*", "get"), asks("get", "pods/log"), True, id="any resource and subresource"),
        pytest.param(rule("pods", "get"), asks("get", "pods/log"), False, id="a resource rule does not match a subresource"),
        pytest.param(rule("pods/log", "get"), asks("get", "pods/log"), True, id="a subresource"),
        pytest.param(rule("pods/log", "get"), asks("get", "pods"), False, id="a subresource rule does not match the resource"),
        pytest.param(rule("*/log", "get"), asks("get", "pods/log"), True, id="a subresource of any resource"),
        pytest.param(rule("*/log", "get"), asks("get", "pods/exec"), False, id="another subresource of any resource"),
        pytest.param(rule("pods/*", "get"), asks("get", "pods/log"), False, id="pods/* is not a wildcard"),
        pytest.param(rule("pods", "get", resourceNames=["a"]), asks("get", "pods", name="a"), True, id="a name"),
        pytest.param(rule("pods", "get", resourceNames=["a"]), asks("get", "pods", name="b"), False, id="another name"),
        pytest.param(
            rule("pods", "list", resourceNames=["a"]), asks("list", "pods"), False, id="resourceNames do not match a list"
        ),
        pytest.param(LOGS, RequestAttributes(ALICE, "get", path="/logs/a"), True, id="below a path"),
        pytest.param(LOGS, RequestAttributes(ALICE, "get", path="/logs"), False, id="above a path"),
        pytest.param(
            {"nonResourceURLs": ["*"], "verbs": ["get"]}, RequestAttributes(ALICE, "get", path="/x"), True, id="any path"
        ),
        pytest.param(
            {"nonResourceURLs": ["*"], "verbs": ["*"]}, asks("get", "pods"), False, id="a path rule does not match a resource"
        ),
        pytest.param(
            rule("*", "*", "*"), RequestAttributes(ALICE, "get", path="/x"), False, id="a resource rule does not match a path"
        ),
    ],
)
def test_rules_match_as_in_the_real_server(granted: object, asked: RequestAttributes, verdict: bool) -> None:
    assert allowed(granted, asked=asked) is verdict


@pytest.mark.parametrize(
    ("subject", "user", "verdict"),
    [
        pytest.param("User/alice", ALICE, True, id="a user"),
        pytest.param("User/bob", ALICE, False, id="another user"),
        pytest.param("Group/crew", User("bob", groups=("crew",)), True, id="a group"),
        pytest.param("Group/alice", ALICE, False, id="a group with a user's name"),
        pytest.param("ServiceAccount/blue/robot", ROBOT, True, id="a ServiceAccount"),
        pytest.param("ServiceAccount/red/robot", ROBOT, False, id="a ServiceAccount of another namespace"),
        pytest.param("ServiceAccount/robot", ROBOT, True, id="a ServiceAccount in the binding's namespace"),
        pytest.param("User/system:serviceaccount:blue:robot", ROBOT, True, id="a ServiceAccount as a User subject"),
    ],
)
def test_binding_applies_to_its_subjects(subject: str, user: User, verdict: bool) -> None:
    store = Store()
    put(store, role("r", rule("pods", "get"), namespace="blue"), binding("b", "Role/r", subject, namespace="blue"))
    assert RbacAuthorizer(store).decide(asks("get", "pods", user, namespace="blue")).allowed is verdict


def test_role_binding_grants_nothing_in_other_namespaces() -> None:
    store = Store()
    put(store, role("r", rule("pods", "get")), binding("b", "ClusterRole/r", "User/alice", namespace="blue"))
    decide = RbacAuthorizer(store).decide
    assert decide(asks("get", "pods", namespace="blue")).allowed
    assert not decide(asks("get", "pods", namespace="red")).allowed
    assert not decide(asks("get", "pods")).allowed


def test_the_reason_names_the_binding() -> None:
    store = Store()
    put(
        store,
        role("r", rule("pods", "get"), namespace="blue"),
        binding("b", "Role/r", "Group/crew", "User/alice", namespace="blue"),
    )
    reason = RbacAuthorizer(store).decide(asks("get", "pods", namespace="blue")).reason
    assert reason == 'RBAC: allowed by RoleBinding "b/blue" of Role "r" to User "alice"'


def test_a_refusal_names_roles_that_are_missing() -> None:
    store = Store()
    put(store, binding("b", "ClusterRole/gone", "User/alice"), binding("c", "ClusterRole/gone", "User/alice"))
    with pytest.raises(StatusError) as refused:
        RbacAuthorizer(store).require(asks("list", "configmaps", namespace="default"))
    assert refused.value.message == (
        'configmaps is forbidden: User "alice" cannot list resource "configmaps" in API group "" in the namespace "default"'
        ': rbac: RBAC: clusterrole.rbac.authorization.k8s.io "gone" not found'
    )


def test_system_masters_are_allowed_everything() -> None:
    assert RbacAuthorizer(Store()).decide(asks("escalate", "anything", User("root", groups=(MASTERS,)))).allowed


def test_decision_follows_changes_of_roles_and_bindings() -> None:
    store = Store()
    decide = RbacAuthorizer(store).decide
    asked = asks("get", "pods", namespace="blue")
    assert not decide(asked).allowed
    put(store, role("r", rule("pods", "get"), namespace="blue"), binding("b", "Role/r", "User/alice", namespace="blue"))
    assert decide(asked).allowed
    put(store, role("r", rule("pods", "list"), namespace="blue"))
    assert not decide(asked).allowed
    put(store, role("r", rule("pods", "get"), namespace="blue"))
    assert decide(asked).allowed
    drop(store, "RoleBinding", "b", "blue")
    assert not decide(asked).allowed


@pytest.mark.parametrize(
    ("asked", "message"),
    [
        (
            asks("get", "pods/log", name="x"),
            'pods "x" is forbidden: User "alice" cannot get resource "pods/log" in API group "" at the cluster scope',
        ),
        (RequestAttributes(ALICE, "get", path="/foo"), 'forbidden: User "alice" cannot get path "/foo"'),
        (
            asks("list", "deployments", User('<a&"b'), group="apps", namespace="blue"),
            'deployments.apps is forbidden: User "&lt;a&amp;\\"b" cannot list resource "deployments" in API group "apps"'
            ' in the namespace "blue"',
        ),
    ],
)
def test_a_refusal_is_worded_as_by_the_real_server(asked: RequestAttributes, message: str) -> None:
    with pytest.raises(StatusError) as refused:
        RbacAuthorizer(Store()).require(asked)
    assert (refused.value.code, refused.value.message) == (403, message)


def test_a_refusal_about_a_path_has_empty_details() -> None:
    with pytest.raises(StatusError) as refused:
        RbacAuthorizer(Store()).require(RequestAttributes(ALICE, "get", path="/foo"))
    assert refused.value.manifest()["details"] == {}
