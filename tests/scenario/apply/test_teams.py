"""A team can neither use the permissions that the commands grant to the platform, nor stop these commands."""

import pytest

from copyhold.apis.meta import ACCOUNTS_LABEL, ACCOUNTS_NAMESPACE, Ref
from copyhold.policy.accounts_namespace import namespace_manifest
from copyhold.policy.rbac.generated import LABELS
from tests.scenario.apply.user import User, generated, parent_of
from tests.support.api import eventually, ref
from tests.support.edits import BINDING
from tests.support.rbac import allowed, in_force
from tests.support.scenario.generated_roles import ends, quick_checks
from tests.support.stage import RBAC, VERSION, config_map
from tests.support.user_plans import kubeconfig_of

__all__ = ["quick_checks"]

pytestmark = pytest.mark.e2e

A = config_map("a")
ACCOUNTS = ref("v1", "Namespace", ACCOUNTS_NAMESPACE)
KEEP = {"metadata": {"finalizers": ["example.com/keep"]}}


def role_binding(name, namespace, role, subject):
    return ref(f"{RBAC}/v1", "RoleBinding", name, namespace) | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [subject],
    }


MALLORY = {"apiGroup": RBAC, "kind": "User", "name": "mallory"}


def team(stage, word="shop", tenant=""):
    """A namespace, and the client of its admin."""
    space = stage.namespace(word, tenant)
    in_force(stage.api, stage.create(role_binding("mallory", space, "admin", MALLORY)))
    return space, stage.api.as_user("mallory")


def quota(pods):
    return ref("v1", "ResourceQuota", "baseline") | {"spec": {"hard": {"pods": pods}}}


def platform_parent(stage, space, *targets, **fields):
    return parent_of(stage, space, *targets, serviceAccount={"name": stage.name("app")}, **fields)


def subjects(stage):
    return {(one["namespace"], one["name"]) for each in generated(stage) for one in each.get("subjects") or ()}


@pytest.mark.essential
def test_the_editors_of_a_source_cannot_use_the_account_of_its_copy(stage, admin):
    (shop, mallory), blog = team(stage), stage.namespace("blog")
    secret = stage.create(ref("v1", "Secret", stage.name("db"), shop))["metadata"]["name"]
    stage.manager()
    line = f"copy secret/{secret} -n {shop} --to {blog} --name {stage.name('copy')} --yes"
    admin.run(f"{line} --service-account {shop}/{stage.name('copy')}")  # the default of release 0.5.0
    copy = stage.read(ref("v1", "Secret", secret, blog))
    admin.run(line)

    assert subjects(stage) == {(ACCOUNTS_NAMESPACE, stage.name("copy"))}
    assert {each["kind"] for each in generated(stage)} == {"ClusterRole", "ClusterRoleBinding"}
    assert stage.read(copy)["metadata"]["uid"] == copy["metadata"]["uid"]
    token = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
    path = f"/api/v1/namespaces/{ACCOUNTS_NAMESPACE}/serviceaccounts/{stage.name('copy')}/token"
    mallory.request("POST", path, token).expect(403)


@pytest.mark.essential
def test_a_namespace_admin_gains_nothing_by_binding_a_generated_role(stage, admin):
    shop, mallory = team(stage)
    stage.manager()

    def template(*targets):
        spec = {
            "impersonation": {"name": "runner", "namespace": stage.home},
            "namespaceSelectors": [{"matchLabels": {"kubernetes.io/metadata.name": shop}}],
            "resources": [{"targets": list(targets)}],
        }
        return ref(VERSION, "GlobalResourcePermitTemplate", stage.name("emergency")) | {"spec": spec}

    stage.made.append(template())
    admin.run("apply --yes --timeout 1", template(A), code=None)  # this controller serves no templates
    roles = [Ref.of(each) for each in generated(stage) if "subjects" not in each]
    assert {role.kind for role in roles} == {"ClusterRole"}
    for number, role in enumerate(roles):
        mallory.create(role_binding(f"mine-{number}", shop, role.name, MALLORY)).expect(201)

    emergency = BINDING | {"roleRef": BINDING["roleRef"] | {"name": "cluster-admin"}}
    admin.run("apply --yes --timeout 1", template(A, emergency), code=None)
    in_force(stage.api, *(each for each in generated(stage) if each["kind"] == "RoleBinding"))
    mallory.create(role_binding("all", shop, "cluster-admin", MALLORY)).expect(403)


def test_a_new_account_in_a_tenants_namespace_needs_a_flag_and_is_listed(stage, admin):
    shop = stage.namespace("shop", stage.tenant())
    stage.manager()
    stage.catch_up()
    parent = parent_of(stage, shop, quota("1"), serviceAccount={"name": "quotas", "namespace": shop})
    assert "belongs to Tenant" in admin.run("apply --yes", parent, code=1)
    assert generated(stage) == []
    admin.run("apply --yes --allow-exposed-service-account", parent)
    admin.run("apply --yes", parent)
    assert f"ServiceAccount {shop}/quotas is in" in admin.status(parent)

    admin.run("apply --yes", parent_of(stage, shop, quota("1"), serviceAccount={"name": stage.name("quotas")}))
    assert f"ServiceAccount {shop}/quotas is in" not in admin.status(parent)
    eventually(
        lambda: (
            not allowed(
                stage.api,
                f"system:serviceaccount:{shop}:quotas",
                verb="patch",
                resource="resourcequotas",
                name="baseline",
                namespace=shop,
            )
        )
    )


def test_a_team_has_no_binding_to_delete_and_its_similar_role_stops_nothing(stage, admin):
    shop, mallory = team(stage)
    stage.manager()
    admin.run("apply --yes", platform_parent(stage, shop, quota("9"), policy={"protect": True}))
    assert not any(Ref.of(each).namespace for each in generated(stage))
    name = f"copyhold:globaltenantresource:{stage.name('app')}"
    similar = [ref(f"{RBAC}/v1", "Role", each, shop) for each in (f"{name}:mine", f"{name}:also-mine")]
    for each in similar:
        each["metadata"]["labels"] = LABELS
        mallory.apply(each, manager="helm").expect(201)

    parent = platform_parent(stage, shop, quota("1"), policy={"protect": True})
    assert f"{name}:mine" in admin.run("apply --yes", parent)
    assert stage.read(ref("v1", "ResourceQuota", "baseline", shop))["spec"]["hard"] == {"pods": "1"}
    assert "those in the warnings above stay" in admin.run("delete --yes", parent)
    assert {Ref.of(each) for each in generated(stage)} == set(map(Ref.of, similar))


def test_a_tampered_binding_or_a_missing_namespace_stops_no_other_namespace(stage, admin):
    (shop, mallory), blog = team(stage), stage.namespace("blog")
    stage.manager()

    def parent(*targets):
        groups = [{"namespaceNames": {"include": [shop, blog, stage.name("later")]}, "targets": list(targets)}]
        return parent_of(stage, shop, resources=groups)

    assert "after it is created, or use a ServiceAccount in copyhold-accounts" in admin.run("apply --yes", parent(A))
    grant, prune = (Ref.of(each).name for each in generated(stage) if Ref.of(each).namespace == shop)
    mallory.merge_patch(ref(f"{RBAC}/v1", "RoleBinding", prune, shop), KEEP).expect(200)
    mallory.apply(
        ref(f"{RBAC}/v1", "RoleBinding", grant, shop)
        | KEEP
        | {"metadata": {"name": grant, "namespace": shop, "labels": {"a": "b"}}},
        manager="helm",
    ).expect(200)

    output = admin.run("apply --yes", parent(config_map("b")))
    assert "grants nothing any more, but the finalizer example.com/keep keeps it" in output
    stage.read(config_map("b", None, blog))
    admin.run("delete --yes", parent(A))
    (kept,) = generated(stage)
    assert not kept.get("subjects")
    mallory.merge_patch(kept, {"metadata": {"finalizers": None}}).expect(200)


def test_the_roles_of_apply_end_with_a_parent_that_kubectl_deletes(stage, admin):
    space = stage.namespace("shop")
    stage.manager()
    parent = platform_parent(stage, space, A)
    admin.run("apply --yes", parent)
    stage.delete(parent)
    stage.ready(stage.create(parent))  # as in `kubectl replace --force`
    stage.delete(parent)
    eventually(lambda: generated(stage) == [])
    stage.api.get(config_map("a", None, space)).expect(404)


def local_parent(stage, tmp_path, **policy):
    """A tenant's command line, and a TenantResource that it has applied to two namespaces."""
    tenant, account = stage.tenant(), stage.service_account("alice")
    home, other = (stage.namespace(word, tenant) for word in ("dev", "prod"))
    subject = {"kind": "ServiceAccount", "name": account.name, "namespace": account.namespace}
    in_force(stage.api, *(stage.create(role_binding("alice", space, "admin", subject)) for space in (home, other)))
    manager = stage.manager()
    alice = User(kubeconfig_of(stage, tmp_path, account.name))
    spec = {"serviceAccount": {"name": "app"}, "resources": [{"targets": [A], "policy": policy}]}
    parent = ref(VERSION, "TenantResource", stage.name("app"), home) | {"spec": spec}
    alice.run("apply --yes", parent)
    return alice, parent, manager, other


@pytest.mark.usefixtures("admin")
def test_a_tenants_roles_end_in_all_namespaces_although_its_targets_stay(stage, tmp_path):
    alice, parent, _, other = local_parent(stage, tmp_path, confirmDeletion=True)
    assert other in {Ref.of(each).namespace for each in generated(stage)}
    assert "its deletion is not confirmed" in " ".join(alice.run("delete --yes", parent).split())
    eventually(lambda: generated(stage) == [])


@pytest.mark.essential
@pytest.mark.usefixtures("admin")
def test_a_tenant_cannot_keep_its_deleted_roles(stage, tmp_path):
    _, _, manager, other = local_parent(stage, tmp_path)
    roles = generated(stage)
    kept = next(each for each in roles if each["kind"] == "Role" and Ref.of(each).namespace == other)
    stage.api.merge_patch(kept, KEEP).expect(200)
    for each in roles:
        stage.api.delete(each).expect(200, 202)
    manager.clock.forward(minutes=9)
    ends(stage, manager, *(each for each in roles if each is not kept))
    eventually(lambda: not stage.read(kept).get("rules"))
    stage.api.merge_patch(kept, {"metadata": {"finalizers": None}}).expect(200)


def test_no_parent_serves_the_accounts_namespace_and_no_tenant_has_it(stage):
    everything = {"matchExpressions": [{"key": "kubernetes.io/metadata.name", "operator": "In", "values": [ACCOUNTS_NAMESPACE]}]}
    tenant = stage.create(ref(VERSION, "Tenant", stage.name("all")) | {"spec": {"namespaceSelector": everything}})
    stage.manager()
    named = stage.global_resource(
        "named", {"namespaceNames": {"include": [ACCOUNTS_NAMESPACE]}, "targets": [A]}, scope="AllNamespaces"
    )
    stated = stage.global_resource("stated", {"targets": [config_map("a", None, ACCOUNTS_NAMESPACE)]}, scope="None")
    stage.ready(named)
    assert "is reserved for the platform's ServiceAccounts" in stage.ready(stated, "False")["message"]
    stage.api.get(config_map("a", None, ACCOUNTS_NAMESPACE)).expect(404)
    stage.becomes(tenant, lambda each: each.get("status", {}).get("size") == 0)


def test_a_namespace_of_that_name_that_a_team_controls_is_refused(stage, admin):
    space = stage.namespace("shop")
    stage.manager()
    parent = platform_parent(stage, space, A)
    binding = stage.api.create(role_binding("team", ACCOUNTS_NAMESPACE, "edit", MALLORY)).expect(201).body
    in_force(stage.api, binding)
    assert "lets User mallory use them" in admin.run("apply --yes", parent, code=1)
    stage.api.delete(binding).expect(200)

    stage.api.merge_patch(ACCOUNTS, {"metadata": {"labels": {ACCOUNTS_LABEL: None}}}).expect(200)
    try:
        assert "lacks the label" in admin.run("apply --yes --allow-exposed-service-account", parent, code=1)
        assert generated(stage) == []
        eventually(lambda: stage.managers[0].has_cached(stage.read(ACCOUNTS)))
        stage.create(parent)
        eventually(lambda: stage.nudge(parent)["reason"] == "AccountRefused")
    finally:
        stage.api.merge_patch(ACCOUNTS, namespace_manifest()).expect(200)


def test_apply_creates_the_accounts_namespace(stage, admin):
    space = stage.namespace("shop")
    stage.api.delete(ACCOUNTS).expect(200, 202)
    stage.gone(ACCOUNTS, timeout=60)
    stage.manager()
    admin.run("apply --yes", platform_parent(stage, space, A))
    assert stage.read(ACCOUNTS)["metadata"]["labels"][ACCOUNTS_LABEL] == "true"
