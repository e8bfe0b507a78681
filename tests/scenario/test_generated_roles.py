"""The output of `copyhold rbac` after the first day: a removal together with its parent, and namespaces that return."""

from datetime import UTC, datetime

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import GENERATED, Ref
from copyhold.policy.findings.collect import findings
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.rbac.generated import ENDS_WITH_PARENT, FINALIZER, LABELS, MANAGED_BY
from copyhold.policy.rbac.permissions import PRUNING, permissions_of
from tests.support.api import eventually, ref
from tests.support.edits import BINDING
from tests.support.embedded import beside
from tests.support.printed_rbac import apply_printed, printed_rbac
from tests.support.process import place as places
from tests.support.process import uninstalled
from tests.support.scenario.generated_roles import are_guarded, ends, folder, is_checked, prune_roles, quick_checks, remove
from tests.support.stage import VERSION, config_map

__all__ = ["quick_checks"]


@pytest.mark.e2e
@pytest.mark.parametrize("tool", ["git", "kubectl"])
def test_a_revert_prunes_its_target_long_after_the_roles_were_narrowed(stage, tool):
    space = stage.namespace("team")
    manager = stage.manager()
    deny = ref("networking.k8s.io/v1", "NetworkPolicy", "deny-all", space) | {"spec": {"podSelector": {}}}
    parent, before = folder(stage, space, targets=[config_map("a"), deny])
    groups = [parent["spec"]["resources"][0] | {"targets": [config_map("a")]}]
    reverted = ref(VERSION, parent["kind"], parent["metadata"]["name"]) | {"spec": parent["spec"] | {"resources": groups}}
    after = apply_printed(stage, printed_rbac(given=[reverted])).objects
    old = [each for each in before if Ref.of(each) not in map(Ref.of, after)]
    remove(stage, tool, old if tool == "git" else ())
    for _ in range(3):  # the controller checks the old role at later and later times
        manager.clock.forward(minutes=20)
        is_checked(manager, old[-1])

    stage.edit(parent, resources=groups)
    stage.gone(deny)
    ends(stage, manager, *old)
    assert not any("deletionTimestamp" in stage.read(each)["metadata"] for each in after)


@pytest.mark.essential(only="roles first-kubectl")
@pytest.mark.e2e(but="roles first-kubectl")
@pytest.mark.parametrize("tool", ["git", "kubectl"])
@pytest.mark.parametrize(("scope", "order"), [("cluster", 1), ("namespace", -1)], ids=["roles first", "parent first"])
def test_a_removed_folder_leaves_nothing(stage, scope, order, tool):
    space = stage.namespace("team")
    manager = stage.manager()
    targets = [BINDING, *(config_map(f"c{at}") for at in range(10))]
    parent, printed = folder(stage, space, f"--scope={scope}", targets=targets)
    remove(stage, tool, [*printed, parent][::order])
    for each in (parent, *(each | {"metadata": each["metadata"] | {"namespace": space}} for each in targets)):
        stage.gone(each)
    ends(stage, manager, *printed)


@pytest.mark.e2e
def test_the_roles_of_an_earlier_output_end_if_kubectl_deletes_the_next_one_at_once(stage):
    manager = stage.manager()
    parent, before = folder(stage, stage.namespace("team"), targets=[config_map("a")])
    groups = [parent["spec"]["resources"][0] | {"targets": [config_map("b")]}]
    edited = ref(VERSION, parent["kind"], Ref.of(parent).name) | {"spec": parent["spec"] | {"resources": groups}}
    after = apply_printed(stage, printed_rbac(given=[edited])).objects
    remove(stage, "kubectl", [*after, parent])
    ends(stage, manager, *before, *after)


def test_only_the_prune_roles_outlive_their_removal(stage):
    manager = stage.manager()
    space = stage.namespace("team")
    parent, printed = folder(stage, space, targets=[config_map("a")])
    manager.stop()
    remove(stage, "git", printed)
    assert [each for each in printed if stage.api.get(each).status == 200] == prune_roles(printed)
    assert not any("deletionTimestamp" in stage.read(each)["metadata"] for each in prune_roles(printed))
    stage.api.delete(parent).expect(200, 202)
    ends(stage, stage.manager(), config_map("a", None, space), parent, *printed)


@pytest.mark.e2e
@pytest.mark.essential(only="orphaned")
@pytest.mark.parametrize("case", ["orphaned", "shared"])
def test_the_prune_roles_alone_can_release_a_role_and_a_binding(stage, case):
    """RBAC requires `bind`, or the permissions of the role, even for a change of the labels."""
    space = stage.namespace("team")
    manager = stage.manager()
    role = ref(BINDING["apiVersion"], "Role", "pods") | {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}]}
    fields = {"targets": [role, BINDING], "policy": {"deletion": "Orphan"} if case == "orphaned" else {}}
    parent, printed = folder(stage, space, **fields)
    if case == "shared":
        stage.ready(stage.global_resource("next", {"namespaceNames": {"include": [space]}, **fields}, scope="AllNamespaces"))
    remove(stage, "git", [*printed, parent])
    stage.gone(parent)
    for each in (role, BINDING):
        assert parent["metadata"]["uid"] not in str(stage.read(each | {"metadata": each["metadata"] | {"namespace": space}}))
    ends(stage, manager, *printed)


def test_the_prune_role_of_other_targets_can_neither_bind_nor_create_nor_read_sources():
    context = {"resources": [{"index": "a", "apiVersion": "v1", "kind": "Secret", "namespace": "a", "name": "a"}]}
    spec = {"serviceAccount": {"name": "app"}, "resources": [{"context": context, "targets": [BINDING, config_map("a")]}]}
    printed = printed_rbac(given=[ref(VERSION, "GlobalTenantResource", "app") | {"spec": spec}]).objects
    roles = [{(each.resource, each.verb) for each in permissions_of(role)} for role in prune_roles(printed) if "rules" in role]
    assert roles == [
        {("configmaps", verb) for verb in PRUNING},
        {("rolebindings", verb) for verb in PRUNING} | {("clusterroles", "bind")},
    ]


@pytest.mark.e2e
def test_the_controller_knows_the_roles_of_release_0_6_0_in_a_chart(stage):
    manager = stage.manager()
    space = stage.namespace("team")
    parent, printed = folder(stage, space, targets=[config_map("a")])
    manager.stop()
    for each in printed[:-1]:
        metadata = {"labels": {GENERATED: None, MANAGED_BY: "Helm"}, "finalizers": [FINALIZER]}
        stage.api.merge_patch(each, {"metadata": metadata}).expect(200)
    remove(stage, "kubectl", [*printed, parent])
    ends(stage, stage.manager(), config_map("a", None, space), parent, *printed)


def test_a_removed_folder_leaves_its_unconfirmed_target_without_its_service_account(stage):
    space = stage.namespace("team")
    stage.manager()
    parent, printed = folder(stage, space, targets=[config_map("a")], policy={"confirmDeletion": True})
    for each in (*printed, parent):
        stage.api.delete(each).expect(200, 202)
    stage.gone(parent)
    assert "copyhold.dev/left-behind" in stage.read(config_map("a", None, space))["metadata"]["labels"]


@pytest.mark.parametrize("tool", ["git", "kubectl"])
def test_roles_that_are_deleted_long_before_their_parent_still_prune(stage, tool):
    space = stage.namespace("team")
    manager = stage.manager()
    parent, printed = folder(stage, space, "--scope=cluster", targets=[config_map("a")], policy={"protect": True})
    waiting = prune_roles(printed)
    remove(stage, tool, reversed(printed))
    ends(stage, manager, *(each for each in printed if each not in waiting))
    for _ in range(3):
        manager.clock.forward(minutes=20)
        is_checked(manager, waiting[0])
    eventually(lambda: Ref.of(waiting[0]).name in stage.condition(parent, "RoleDeletionPending")["message"])
    assert "RoleDeletionPending" in [each.reason for each in findings([Parent(KIND, stage.read(parent))], datetime.now(UTC))]

    stage.api.delete(parent).expect(200, 202)
    ends(stage, manager, config_map("a", None, space), parent, *printed)


@pytest.mark.e2e
def test_a_tenant_resource_that_is_deleted_two_minutes_after_its_roles_leaves_nothing(stage):
    space = stage.namespace("team", stage.tenant())
    manager = stage.manager()
    spec = {"serviceAccount": {"name": "app"}, "resources": [{"targets": [config_map("a")], "policy": {"protect": True}}]}
    parent = ref(VERSION, "TenantResource", stage.name("app"), space) | {"spec": spec}
    printed = apply_printed(stage, printed_rbac(given=[parent])).objects
    stage.ready(stage.create(parent))
    are_guarded(stage, printed)
    for each in printed:
        stage.api.delete(each).expect(200, 202)
    manager.clock.forward(minutes=2)
    for each in (each for each in printed if each not in prune_roles(printed)):
        stage.gone(each)
    stage.api.delete(parent).expect(200, 202)
    for each in (config_map("a", None, space), parent, *printed):
        stage.gone(each)


@pytest.mark.e2e
@pytest.mark.essential(only="kubectl")
@pytest.mark.parametrize("tool", ["git", "kubectl"])
def test_a_removed_prune_role_that_a_tenant_can_use_ends_in_spite_of_its_targets(stage, tool):
    space = stage.namespace("team", stage.tenant())
    manager = stage.manager()
    parent, printed = folder(stage, space, home=space, targets=[config_map("a")])
    assert "Tenant solar" in stage.condition(parent, "AccountExposed")["message"]
    remove(stage, tool, printed)
    manager.clock.forward(minutes=2)
    is_checked(manager, prune_roles(printed)[0])
    for each in prune_roles(printed):
        stage.read(each)
    manager.clock.forward(minutes=10)
    ends(stage, manager, *printed)
    stage.read(config_map("a", None, space))


@pytest.mark.e2e
@pytest.mark.parametrize("remedy", ["apply again", "remove the finalizer"])
def test_a_deleted_prune_role_can_be_ended_while_its_parent_stays(stage, remedy):
    """Git creates a role only after its deletion is complete."""
    manager = stage.manager()
    parent, printed = folder(stage, stage.namespace("team"), targets=[config_map("a")])
    waiting = prune_roles(printed)
    for each in printed[:-1]:
        stage.api.delete(each).expect(200, 202)
    ends(stage, manager, *(each for each in printed[:-1] if each not in waiting))
    eventually(lambda: FINALIZER in stage.condition(parent, "RoleDeletionPending")["message"])

    deleted = max(stage.read(each)["metadata"]["deletionTimestamp"] for each in waiting)
    if remedy == "apply again":
        eventually(lambda: format_time(datetime.now(UTC)) > deleted)  # the API server stores whole seconds
        for each in (each for each in printed if each not in waiting):
            stage.api.apply(each, manager="kubectl").expect(200, 201)
    else:
        for each in waiting:  # without its role, the controller may release the binding first
            stage.api.merge_patch(each, {"metadata": {"finalizers": None}}).expect(200, 404)
    ends(stage, manager, *waiting)
    eventually(lambda: "RoleDeletionPending" not in str(stage.read(parent)["status"]))


def test_the_roles_of_a_deleted_parent_lose_their_finalizer(stage):
    stage.manager()
    parent, printed = folder(stage, stage.namespace("team"), targets=[config_map("a")])
    stage.delete(parent)
    eventually(lambda: not any(stage.read(each)["metadata"].get("finalizers") for each in printed))


@pytest.mark.e2e
def test_a_role_that_ends_with_its_parent_waits_for_a_restore_of_that_parent(stage):
    manager = stage.manager()
    roles = [ref(BINDING["apiVersion"], "ClusterRole", f"copyhold:globaltenantresource:{stage.name(word)}") for word in "ab"]
    roles[0]["metadata"] |= {"labels": LABELS, "annotations": {ENDS_WITH_PARENT: "true"}}
    roles[1]["metadata"] |= {"labels": LABELS}
    ending, of_git = map(stage.create, roles)
    eventually(lambda: len([key for key in manager.controller.cache.roles if stage.mark in key.name]) == 2)
    manager.idle()
    stage.read(ending)
    manager.clock.forward(hours=1)
    manager.restart()
    stage.gone(ending)
    manager.idle()
    stage.read(of_git)


def test_a_named_namespace_may_be_created_later(stage):
    stage.manager()
    folder(stage, stage.name("late"), "--scope=cluster", targets=[config_map("a")])
    stage.there(config_map("a", None, stage.namespace("late")))


@pytest.mark.essential
def test_a_copied_binding_gets_bind_and_a_fixed_name_can_be_recreated(stage):
    space = stage.namespace("team")
    source = BINDING | {"metadata": {"name": "team", "namespace": stage.home}}
    stage.create(source)
    stage.manager()
    items = [{"apiVersion": BINDING["apiVersion"], "kind": "RoleBinding", **source["metadata"]}]
    fixed = config_map("fixed", {"v": "1"}) | {"immutable": True}
    parent, _ = folder(stage, space, sources=[source], namespacedItems=items, targets=[fixed], policy={"recreate": True})
    stage.ready(stage.edit(parent, resources=[parent["spec"]["resources"][0] | {"targets": [fixed | {"data": {"v": "2"}}]}]))
    assert stage.read(config_map("fixed", None, space))["data"] == {"v": "2"}
    assert stage.read(source | {"metadata": {"name": "team", "namespace": space}})["roleRef"] == BINDING["roleRef"]


@pytest.mark.soak
@pytest.mark.parametrize("mode", ["--orphan", "--keep-parents"])
def test_an_uninstall_releases_a_deleted_role(server, tmp_path, mode):
    with beside(server) as own, places(own, tmp_path) as place:
        metadata = {"name": "copyhold:globaltenantresource:app", "labels": LABELS, "finalizers": [FINALIZER]}
        role = (
            place.api.create({"apiVersion": BINDING["apiVersion"], "kind": "ClusterRole", "metadata": metadata}).expect(201).body
        )
        place.api.delete(role).expect(200, 202)
        code, output = uninstalled(place.kubeconfig(token=own.access.token), mode, "--yes")
        assert code == 0, output
        place.api.get(role).expect(404)
