"""`copyhold apply`, `copy` and `delete`. One file, because each file starts its own control plane."""

import re
from itertools import count
from unittest.mock import patch

import pytest
import yaml

from copyhold.apis.meta import REQUEST_RECONCILE, TENANT_LABEL
from copyhold.apis.problems import Unavailable
from copyhold.manager.cli.apply import checks, writes
from tests.scenario.apply.user import User, generated, parent_of, permitted
from tests.scenario.removal.manifests import DISPOSABLE
from tests.support.api import eventually, ref
from tests.support.kubectl import Kubectl
from tests.support.lagging_watches import LaggingWatches
from tests.support.rbac import in_force
from tests.support.scenario.generated_roles import are_guarded
from tests.support.scenario.labelled_data import labelled, selecting
from tests.support.stage import RBAC, VERSION, config_map
from tests.support.user_plans import CLAIM, kubeconfig_of, viewer

pytestmark = pytest.mark.e2e

A, B = config_map("a"), config_map("b")


@pytest.mark.essential
def test_a_file_is_applied_edited_and_deleted_with_its_roles(stage, admin):
    stage.manager()
    space, tenant = stage.name("team"), stage.name("solar")
    others = [
        config_map("source", None, space),
        ref("v1", "Namespace", space) | {"metadata": {"name": space, "labels": {TENANT_LABEL: tenant}}},
        ref(VERSION, "Tenant", tenant),
    ]
    parent = parent_of(stage, space, A)
    plan = admin.run("apply --dry-run", parent, *others)
    assert "1 to create" in plan
    assert "get, create, patch, delete on configmaps named a" in plan
    assert "Forbidden" not in plan
    assert "add --yes" in admin.run("apply", parent, *others, code=1)
    assert generated(stage) == []

    admin.run("apply --yes", parent, *others)
    stage.read(config_map("a", None, space))
    are_guarded(stage, generated(stage))
    assert "Objects" not in admin.run("apply --yes", parent, *others)
    assert "already exists" not in admin.run("apply --yes --scope namespace", parent_of(stage, space, B))
    assert "kubectl delete" not in admin.result.output
    stage.api.get(config_map("a", None, space)).expect(404)
    assert permitted(stage) == {"b"}
    assert {each["kind"] for each in generated(stage) if each["metadata"].get("namespace")} == {"RoleBinding"}

    admin.run("delete --yes", parent, *others)
    stage.api.get(config_map("b", None, space)).expect(404)
    assert generated(stage) == []
    for kept in (*others, ref("v1", "ServiceAccount", "generated", stage.home)):
        assert "deletionTimestamp" not in stage.read(kept)["metadata"]
    assert "does not exist" in admin.run("delete --yes", parent, code=1)


def test_a_permission_stays_while_data_waits_for_its_confirmation(stage, admin, impatient):
    space = stage.namespace("team")
    stage.manager()
    admin.run("apply --yes", parent_of(stage, space, CLAIM))
    parent = parent_of(stage, space, A)
    with impatient:
        output = admin.run("apply --yes", parent, code=3)
    assert "Deletions of data" in output
    assert "data" in permitted(stage)
    confirm = re.search(r"`copyhold (confirm \S+)`", output)[1]
    assert "run this command again" in output
    claim = ref("v1", CLAIM["kind"], "data", space)
    stage.api.merge_patch(claim, {"metadata": {"finalizers": None}})
    admin.run(f"{confirm} --yes")
    stage.gone(claim)
    admin.run("apply --yes", parent)
    eventually(lambda: "data" not in permitted(stage))


@pytest.mark.essential(only="apply")
@pytest.mark.parametrize("tool", ["apply", "apply --server-side", "apply --server-side --field-manager=kustomize-controller"])
def test_a_field_that_leaves_the_file_is_removed(stage, admin, kubectl, tmp_path, tool):
    space = stage.namespace("team")
    stage.manager()
    parent = parent_of(stage, space, A)
    (tmp_path / "old.yaml").write_text(yaml.safe_dump(parent_of(stage, space, A, dependsOn=[{"name": "missing"}])))
    assert Kubectl(kubectl, tmp_path / "admin", tmp_path).run(f"{tool} -f old.yaml").code == 0
    if is_flux := "kustomize" in tool:
        for command in ("apply", "delete"):
            assert "managed by Flux" in admin.run(f"{command} --yes", parent, code=1)
        assert generated(stage) == []
    admin.run("apply --yes" + " --allow-externally-managed" * is_flux, parent)
    assert not stage.read(parent)["spec"].get("dependsOn")


def test_a_parent_that_has_failed_without_roles_becomes_ready(stage, admin):
    space = stage.namespace("team")
    stage.manager()
    parent = parent_of(stage, space, A)
    stage.ready(stage.create(parent), "False")
    admin.run("apply --yes", parent)


def test_a_new_service_account_takes_over_the_roles(stage, admin):
    space = stage.namespace("team")
    stage.manager()
    admin.run("apply --yes", parent_of(stage, space, A))
    admin.run("apply --yes", parent_of(stage, space, B, serviceAccount={"name": "next", "namespace": stage.home}))
    assert {subject["name"] for each in generated(stage) for subject in each.get("subjects", ())} == {"next"}
    stage.api.get(config_map("a", None, space)).expect(404)


def test_a_user_who_may_not_grant_the_permissions_writes_nothing(stage, tmp_path):
    rule = {"apiGroups": [RBAC], "resources": ["*"], "verbs": ["get", "list", "create", "patch"]}
    user = User(viewer(stage, tmp_path, "copyhold-platform", rules=(rule,)))
    parent = parent_of(stage, stage.namespace("team"), A)
    assert "you may not grant create on configmaps" in user.run("apply --yes", parent, code=1)
    assert generated(stage) == []
    stage.api.get(parent).expect(404)


@pytest.mark.essential
def test_a_tenant_needs_only_the_role_admin_in_its_namespaces(stage, admin, tmp_path):
    tenant, account = stage.tenant(), stage.service_account("alice")
    home, other = (stage.namespace(word, tenant) for word in ("dev", "prod"))
    for space in (home, other):
        binding = ref(f"{RBAC}/v1", "RoleBinding", "alice", space) | {
            "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "admin"},
            "subjects": [{"kind": "ServiceAccount", "name": account.name, "namespace": account.namespace}],
        }
        in_force(stage.api, stage.create(binding))
    stage.manager()
    alice = User(kubeconfig_of(stage, tmp_path, account.name))
    parent = ref(VERSION, "TenantResource", stage.name("app")) | {
        "spec": {"serviceAccount": {"name": "app"}, "resources": [{"targets": [A]}]}
    }
    assert "a second plan follows" in alice.run(f"apply --yes -n {home}", parent)
    stage.read(config_map("a", None, other))
    twin = parent | ref(VERSION, "TenantResource", stage.name("twin"))  # the roles of `app` make it Ready at once
    assert "a second plan follows" in alice.run(f"apply --yes -n {home}", twin)
    alice.run(f"delete tr/{stage.name('twin')} --yes -n {home}")
    assert "is Ready" in alice.run(f"reconcile tr/{stage.name('app')} -n {home}")
    with_data = parent | {"spec": parent["spec"] | {"resources": [{"targets": [A, CLAIM], "policy": DISPOSABLE}]}}
    alice.run(f"apply --yes -n {home}", with_data)
    assert f"{other}/data is deleted with its data" in alice.run(f"apply --dry-run -n {home}", parent)
    for space in (home, other):
        stage.api.merge_patch(ref("v1", CLAIM["kind"], "data", space), {"metadata": {"finalizers": None}})
    assert "4 to remove" in alice.run(f"delete tr/{stage.name('app')} --yes -n {home}")
    assert generated(stage) == []


def test_a_manual_stage_ends_the_wait(stage, admin, impatient):
    first, second = stage.namespace("first", step="1"), stage.namespace("second", step="2")
    stage.manager()
    stages = [{"name": f"s{step}", "selector": {"matchLabels": {"step": step}}} for step in "12"]
    parent = parent_of(stage, first, A, rollout={"stages": [stages[0], stages[1] | {"promotion": "Manual"}]})
    parent["spec"]["resources"][0]["namespaceNames"]["include"].append(second)
    with impatient:
        assert "copyhold rollout promote" in admin.run("apply --yes", parent, code=3)


def test_without_a_controller_the_command_names_the_check(stage, admin):
    parent = parent_of(stage, stage.namespace("team"), A)
    assert "kubectl get pods -n" in admin.run("apply --yes --timeout 1", parent, code=1)


def test_bad_input_writes_nothing(stage, admin):
    space = stage.namespace("team")
    parent = parent_of(stage, space, A)
    by_hand = ref(f"{RBAC}/v1", "ClusterRole", f"copyhold:globaltenantresource:{stage.name('app')}")
    for message, files in {
        "kubectl create namespace absent": [parent_of(stage, space, A, serviceAccount={"name": "a", "namespace": "absent"})],
        "spec.scope": [parent_of(stage, space, A, scope="All")],
        "did you mean": [parent_of(stage, space, A, cordonned=True)],
        "contains no parent": [config_map("a", None, space)],
        "sops decrypt": [parent, config_map("a", None, space) | {"sops": {}}],
        "lacks the label": [parent, by_hand],
    }.items():
        assert message in admin.run("apply --yes", *files, code=1)
    assert generated(stage) == []


@pytest.mark.soak
def test_runs_that_each_end_after_one_write_complete_the_change(stage, admin):
    space = stage.namespace("team")
    stage.manager()
    send = checks.send  # that module must be imported before the patch, so that its dry runs keep working

    async def interrupted(cluster, write, **preconditions):
        applied = await send(cluster, write, **preconditions)
        if write.changes:
            raise Unavailable("the connection was closed")
        return applied

    for target in (A, B):
        with patch.object(writes, "send", interrupted):
            for runs in count():
                assert runs < 25
                if "was closed" not in admin.run("apply --yes", parent_of(stage, space, target), code=None):
                    break
        assert admin.result.exit_code == 0, admin.result.output
        assert permitted(stage) == {target["metadata"]["name"]}
    stage.api.get(config_map("a", None, space)).expect(404)


def test_a_second_copy_adds_namespaces_unless_it_replaces_them(stage, admin):
    first, second = stage.namespace("first"), stage.namespace("second")
    name = stage.name("registry")  # the controller of the stage serves only the parents with its mark
    stage.create(ref("v1", "Secret", name, stage.home) | {"stringData": {"user": "hunter222", "other": "hunter222"}})
    stage.manager()
    copy = f"copy secret/{name} -n {stage.home} --yes"
    output = admin.run(f"{copy} --to {first}") + admin.run(f"{copy} --to {second}")
    for space in (first, second):
        stage.read(ref("v1", "Secret", name, space))
    output += admin.run(f"{copy} --to {second} --keys user --replace")
    stage.api.get(ref("v1", "Secret", name, first)).expect(404)
    assert list(stage.read(ref("v1", "Secret", name, second))["data"]) == ["user"]

    output += admin.run(f"{copy} -l kubernetes.io/metadata.name={first} --as pull --export")
    output += admin.run("apply --yes", *yaml.safe_load_all(admin.result.stdout))
    stage.read(ref("v1", "Secret", "pull", first))
    output += admin.run(re.search(r"`copyhold (delete .*)`", output)[1] + " --yes")
    stage.api.get(ref("v1", "Secret", name, second)).expect(404)
    assert not re.search(r"hunter222|aHVudGVyMjIy|\d failed|render error", output)


def test_copy_refuses_bad_arguments(stage, admin):
    stage.create(config_map("a", {"key": "1"}, stage.home))
    stage.create(parent_of(stage, stage.home, B))
    for words, code, message in (
        ("cm/a", 2, "--to-all"),
        ("cm/a --selector=", 2, "is empty"),
        ("cm/a --to=", 2, "is empty"),
        ("cm/b --to-all", 1, "has the name b"),
        ("ns/default --to-all", 1, "cluster-scoped"),
        ("cm/a --to-all --keys other", 1, "has no key other"),
        ("cm/a --to team-.*", 1, "namespaceNames"),
        ("cm/a --to-all --service-account kube-system/a", 1, "--service-account"),
        (f"cm/a --to-all --export --name {'a' * 254}", 2, "--name"),
        (f"cm/a --to-all --replace --name {stage.name('app')}", 1, "choose another name"),
    ):
        assert message in admin.run(f"copy {words} -n {stage.home} --yes", code=code)


def test_the_parent_that_receives_data_is_applied_first(stage, admin):
    space = stage.namespace("team")
    stage.manager()

    def parents(*targets):
        return [
            parent_of(stage, space, one, policy=DISPOSABLE) | {"metadata": {"name": stage.name(word)}}
            for word, one in zip("pq", targets, strict=True)
        ]

    admin.run("apply --yes", *parents(CLAIM, B))
    objects = admin.run("apply --dry-run", *parents(A, CLAIM)).partition("Objects")[2]
    assert objects.index(stage.name("q")) < objects.index(stage.name("p"))


def test_a_relabelled_namespace_keeps_its_data(stage, admin, impatient):
    space = stage.namespace("team", **{stage.mark: "a"})
    stage.manager()

    def files(label, *selected, **spec):
        return labelled(stage, space, label), parent_of(stage, space, resources=[selecting(stage, *selected)], **spec)

    admin.run("apply --yes", *files("a", "a"))
    claim = stage.there(ref("v1", CLAIM["kind"], "data", space))
    output = admin.run("apply --yes", *files("b", "a", "b"))
    assert "at risk" not in output
    assert re.search(r"Objects\n.*GlobalTenantResource.*\n.*Namespace", output)

    assert "spec.cordoned" in admin.run("apply --yes", *files("c", "c"), code=1)
    assert stage.read(ref("v1", "Namespace", space))["metadata"]["labels"][stage.mark] == "b"
    with impatient:
        admin.run("apply --yes", *files("b", "a", "b", cordoned=True), code=3)
        admin.run("apply --yes", *files("c", "c", cordoned=True), code=3)
    assert stage.read(ref("v1", "Namespace", space))["metadata"]["labels"][stage.mark] == "c"
    stage.catch_up()
    admin.run("apply --yes", *files("c", "c"))
    metadata = stage.read(claim)["metadata"]
    assert (metadata["uid"], metadata.get("deletionTimestamp")) == (claim["metadata"]["uid"], None)


def test_a_deletion_shows_that_the_copies_of_a_copy_stay(stage, admin):
    first, second = stage.namespace("first"), stage.namespace("second")
    stage.manager()
    parent = parent_of(stage, first, A)
    admin.run("apply --yes", parent)
    admin.run(f"copy configmap/a -n {first} --to {second} --name {stage.name('copy')} --yes")
    assert "stay as they are" in admin.run("delete --dry-run", parent)


def test_a_tenant_of_the_files_is_not_reported_as_missing(stage, admin):
    stage.manager()
    space, tenant = stage.name("team"), ref(VERSION, "Tenant", stage.name("solar"))
    member = ref("v1", "Namespace", space) | {"metadata": {"name": space, "labels": {TENANT_LABEL: stage.name("solar")}}}
    stage.made.append(tenant)
    assert "no Tenant" not in admin.run("apply --yes", parent_of(stage, space, A, scope="Namespace"), member, tenant)


def test_nothing_is_written_until_the_roles_of_a_computed_binding_are_listed(stage, admin):
    stage.manager()
    space = stage.namespace("team", role="view")
    binding = ref(f"{RBAC}/v1", "RoleBinding", "team") | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "{{ namespace.metadata.labels.role }}"},
        "subjects": [{"apiGroup": RBAC, "kind": "Group", "name": "team"}],
    }
    parent = parent_of(stage, space, binding)
    name, value = re.search(r"`(copyhold.dev/\S+): (\S+)`", admin.run("apply --yes", parent, code=1)).groups()
    assert generated(stage) == []
    parent["metadata"]["annotations"] = {name: value}
    admin.run("apply --yes", parent)
    assert stage.read(ref(f"{RBAC}/v1", "RoleBinding", "team", space))["roleRef"]["name"] == "view"


def reading(stage, space, source, target, word="app"):
    """A parent whose target needs the key `v` of a ConfigMap."""
    query = {"index": "found", "apiVersion": "v1", "kind": "ConfigMap", "name": source, "optional": False}
    parent = parent_of(stage, space, config_map(target, {"v": "x{{ context.found[0].data.v }}"}))
    parent["spec"]["resources"][0]["context"] = {"resources": [query]}
    return parent | {"metadata": {"name": stage.name(word)}}


def without_source_watches(stage):
    stage.wrapped_manager(lambda inner: LaggingWatches(inner, lambda resource, _: resource.kind == "ConfigMap"))


def test_a_changed_source_decides_the_result(stage, admin, impatient):
    space = stage.namespace("team")
    without_source_watches(stage)
    parent = reading(stage, space, "source", "a")
    admin.run("apply --yes", parent, config_map("source", {"v": "1"}, space))
    with impatient:
        assert "is Ready" not in admin.run("apply --yes", parent, config_map("source", {"w": "1"}, space), code=1)

    stage.api.merge_patch(config_map("source", None, space), {"data": {"v": "2"}})
    assert "is Ready" in admin.run(f"reconcile gtr/{stage.name('app')}").splitlines()[-1]
    assert stage.read(config_map("a", None, space))["data"] == {"v": "x2"}
    metadata = stage.read(parent)["metadata"]
    assert metadata["generation"] == 1
    assert [each["operation"] for each in metadata["managedFields"] if REQUEST_RECONCILE in str(each)] == ["Update"]


def test_a_parent_that_reads_the_target_of_another_is_reported_after_it(stage, admin, impatient):
    space = stage.namespace("team")
    without_source_watches(stage)
    parents = reading(stage, space, "a", "b", "second"), reading(stage, space, "source", "a", "first")
    for value in "12":
        admin.run("apply --yes", *parents, config_map("source", {"v": value}, space))
        assert stage.read(config_map("b", None, space))["data"] == {"v": f"xx{value}"}


def test_an_older_controller_gets_no_request(stage, admin):
    stage.manager()
    parent = parent_of(stage, stage.namespace("team"), A)
    with patch("copyhold.manager.reconcile.report.status.takes_requests", return_value=False):
        admin.run("apply --yes", parent)
        assert "upgrade the CRDs" in admin.run(f"reconcile gtr/{stage.name('app')}", code=1)
    assert REQUEST_RECONCILE not in str(stage.read(parent))


def test_reconcile_names_what_it_cannot_reconcile(stage, admin):
    stage.manager()
    stage.ready(stage.create(parent_of(stage, stage.namespace("team"), A, cordoned=True)), "False")
    assert "spec.cordoned" in admin.run(f"reconcile gtr/{stage.name('app')}", code=3)
    assert "does not exist" in admin.run("reconcile gtr/missing", code=1)
    assert "takes no request" in admin.run("reconcile globalresourcepermittemplate/a", code=1)


def test_reconcile_makes_a_cordoned_parent_compare(stage, admin):
    shop = stage.namespace("shop")
    manager = stage.manager()
    parent = parent_of(stage, shop, config_map("a"), policy={"protect": False})
    admin.run("apply --yes", parent)
    admin.run("apply --yes", parent | {"spec": parent["spec"] | {"cordoned": True}}, code=3)
    stage.api.delete(config_map("a", namespace=shop)).expect(200)
    manager.idle()
    assert f"1 target missing (ConfigMap {shop}/a)" in admin.run(f"reconcile gtr/{parent['metadata']['name']}", code=3)
