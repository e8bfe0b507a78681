"""Only a binding in the scope of a parent shows that a Role has left the output."""

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.meta import RBAC, Key, Ref
from copyhold.manager.cli.apply.rules.grants import interim_roles
from copyhold.policy.rbac.permissions import WRITE, Permission, rbac_object
from copyhold.policy.rbac.root_binding import ROLE_LIST, ROLE_NAMESPACES, cluster_roles, is_replaced

GLOBAL = "copyhold:globaltenantresource:app"
LOCAL = "copyhold:tenantresource:home:app"


def bound(name, namespace, listed, **metadata):
    binding = rbac_object("RoleBinding" if namespace else "ClusterRoleBinding", name, namespace)
    binding["metadata"] |= metadata | {"annotations": {} if listed is None else {ROLE_NAMESPACES: listed}}
    return {Ref.of(binding).key: binding}


@pytest.mark.parametrize(
    ("name", "namespace", "roles", "replaced"),
    [
        pytest.param(GLOBAL, "a", bound(GLOBAL, "", "aa,b"), True, id="unlisted"),
        pytest.param(LOCAL, "a", bound(LOCAL, "home", ""), True, id="local"),
        pytest.param(LOCAL, "a", bound(LOCAL, "home", "Unknown"), False, id="unknown Tenant"),
        pytest.param(GLOBAL, "a", bound(GLOBAL, "", "a,b"), False, id="listed"),
        pytest.param(GLOBAL, "a", bound(GLOBAL, "", None), False, id="older release"),
        pytest.param(GLOBAL, "a", bound(GLOBAL, "", "", deletionTimestamp="x"), False, id="deleted"),
        pytest.param(GLOBAL, "a", bound(GLOBAL, "other", ""), False, id="forged for the platform"),
        pytest.param(LOCAL, "a", bound(LOCAL, "other", ""), False, id="forged for a tenant"),
        pytest.param(LOCAL, "", bound(LOCAL, "home", ""), False, id="ClusterRole of a tenant"),
    ],
)
def test_a_role_is_replaced_if_its_root_binding_omits_it(name, namespace, roles, replaced):
    assert is_replaced(Key(RBAC, "Role" if namespace else "ClusterRole", namespace, name), roles) == replaced


def output(*namespaces, account="sa"):
    granted = {Permission(namespace, "", "secrets", "db", verb) for namespace in namespaces for verb in WRITE}
    pruning = {each for each in granted if each.verb != "create"}
    return {Ref.of(each).key: each for each in cluster_roles(GLOBAL, Identity("platform", account), granted, (), pruning)}


def replaced(keys, roles):
    return {(key.kind, key.namespace) for key in keys if is_replaced(key, roles)}


def test_namespaces_share_their_cluster_roles_and_only_the_bindings_of_a_leaver_are_replaced():
    assert [key.kind for key in output("a", "b")].count("ClusterRole") == 3
    assert replaced(output("a", "b"), output("a")) == {("RoleBinding", "b")}
    assert replaced(output(""), output("a")) == {("ClusterRole", ""), ("ClusterRoleBinding", "")}


def test_the_roles_of_release_0_5_0_are_replaced_by_the_new_form():
    old = [Key(RBAC, "Role", "a", GLOBAL), Key(RBAC, "ClusterRoleBinding", "", f"{GLOBAL}:prune-12345678")]
    assert all(is_replaced(key, output("a")) for key in old)


def test_a_tenant_cannot_have_a_cluster_role_deleted_with_a_list_of_its_own():
    ((key, root),) = bound(LOCAL, "home", None).items()
    root["metadata"]["annotations"] = {ROLE_LIST: ""}
    assert not is_replaced(Key(RBAC, "ClusterRole", "", f"{LOCAL}:watch-1"), {key: root})


def test_apply_keeps_the_old_roles_until_the_parent_is_ready_but_not_for_a_former_account():
    live = output("a")
    assert replaced(live, interim_roles(live, output("b"))) == set()
    assert replaced(live, interim_roles(live, output("a", account="next"))) == {("RoleBinding", "a")}
    assert ("ClusterRoleBinding", "") in replaced(output(""), interim_roles(output(""), output("", account="next")))
