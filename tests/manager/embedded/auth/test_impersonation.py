"""Impersonation headers. tests/contract/test_rbac.py compares their permissions with the real server."""

import pytest

from copyhold.manager.apimachinery.meta.attributes import AUTHENTICATED, RequestAttributes, User
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.auth.impersonation import Impersonation
from copyhold.manager.embedded.auth.rbac import RbacAuthorizer
from copyhold.manager.embedded.storage.store import Store
from tests.manager.embedded.auth.stored import ALICE, asks, binding, put, role, rule

IDENTITY = "authentication.k8s.io"
PARENT = "Impersonate-Extra-Copyhold.dev%2fparent"
ASKED = asks("list", "configmaps", namespace="blue")


def impersonation(*rules: object) -> Impersonation:
    """Impersonation in a cluster where alice has these rules."""
    store = Store()
    put(store, role("r", *rules), binding("b", "ClusterRole/r", "User/alice"))  # type: ignore[arg-type]
    return Impersonation(RbacAuthorizer(store))


def refusal(subject: Impersonation, *headers: tuple[str, str]) -> str:
    """The message of a refused impersonation."""
    with pytest.raises(StatusError) as refused:
        subject.acting(ASKED, headers)
    return refused.value.message


def test_a_request_without_headers_acts_as_its_sender() -> None:
    assert impersonation().acting(ASKED, [("Accept", "*/*")]) is ALICE


def test_headers_set_the_name_uid_groups_and_extras() -> None:
    subject = impersonation(
        rule("users groups", "impersonate"), rule("uids userextras/copyhold.dev/parent", "impersonate", IDENTITY)
    )
    everything = [
        ("impersonate-user", "zoe"),
        ("Impersonate-Uid", "z-1"),
        ("Impersonate-Group", "b"),
        ("Impersonate-Group", "a"),
        (PARENT, "x"),
        (PARENT, "y"),
    ]
    acting = subject.acting(ASKED, everything)
    assert acting == User("zoe", "z-1", ("b", "a", AUTHENTICATED), {"copyhold.dev/parent": ("x", "y")})


def test_service_account_gets_its_groups_from_the_server() -> None:
    subject = impersonation(rule("serviceaccounts", "impersonate"))
    acting = subject.acting(ASKED, [("Impersonate-User", "system:serviceaccount:blue:robot")])
    assert acting.groups == ("system:serviceaccounts", "system:serviceaccounts:blue", AUTHENTICATED)


def test_refusal_names_the_first_applicable_impersonation_mode() -> None:
    said = refusal(impersonation(), ("Impersonate-User", "zoe"))
    assert said == (
        'configmaps is forbidden: User "alice" cannot impersonate-on:user-info:list resource "configmaps"'
        ' in API group "" in the namespace "blue"'
    )


def test_refusal_names_the_impersonation_mode_that_worked_before() -> None:
    subject = impersonation(rule("users", "impersonate", resourceNames=["zoe"]))
    subject.acting(ASKED, [("Impersonate-User", "zoe")])
    said = refusal(subject, ("Impersonate-User", "zed"))
    assert (
        said == 'users "zed" is forbidden: User "alice" cannot impersonate resource "users" in API group "" at the cluster scope'
    )


def test_parent_extra_needs_its_own_permission() -> None:
    """Otherwise anyone who may impersonate ServiceAccounts could pose as the controller."""
    subject = impersonation(rule("serviceaccounts", "impersonate"))
    said = refusal(subject, ("Impersonate-User", "system:serviceaccount:blue:robot"), (PARENT, "x"))
    assert 'cannot impersonate resource "userextras/copyhold.dev/parent" in API group "authentication.k8s.io"' in said


def test_impersonating_a_group_needs_a_user() -> None:
    said = refusal(impersonation(), ("Impersonate-Group", "a"))
    assert said == (
        'requested &user.DefaultInfo{Name:"", UID:"", Groups:[]string{"a"}, Extra:map[string][]string(nil)}'
        " without impersonating a user name"
    )


def test_associated_node_can_be_impersonated_only_by_a_service_account_on_it() -> None:
    extra = {"authentication.kubernetes.io/node-name": ("n1",)}
    agent = User("system:serviceaccount:blue:agent", groups=(AUTHENTICATED,), extra=extra)
    store = Store()
    put(
        store,
        role("on", rule("configmaps", "impersonate-on:associated-node:list")),
        binding("on", "ClusterRole/on", "ServiceAccount/blue/agent"),
        role("node", rule("nodes", "impersonate:associated-node", IDENTITY)),
        binding("node", "ClusterRole/node", "ServiceAccount/blue/agent"),
    )
    subject = Impersonation(RbacAuthorizer(store))
    asked = RequestAttributes(agent, "list", resource="configmaps", namespace="blue")
    acting = subject.acting(asked, [("Impersonate-User", "system:node:n1")])
    assert (acting.name, acting.groups) == ("system:node:n1", ("system:nodes", AUTHENTICATED))
    with pytest.raises(StatusError):
        subject.acting(asked, [("Impersonate-User", "system:node:n2")])
