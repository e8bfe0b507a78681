"""`plan --delete` predicts what the controller and Kubernetes delete."""

from datetime import UTC, datetime

import pytest

from copyhold.apis import capsule
from copyhold.apis.meta import Key, Ref
from copyhold.apis.problems import Invalid
from copyhold.manager.dryrun.deletions import without_objects
from copyhold.manager.dryrun.folder import Folder, Found
from copyhold.policy.tenancy import TenantSource
from tests.support.api import ref
from tests.support.capsule import capsule_manager, capsule_tenant, member_namespace
from tests.support.stage import VERSION, config_map, group
from tests.support.user_plans import CLAIM, copies, in_tenant, planned, viewer

NOW = datetime(2026, 1, 1, tzinfo=UTC)
TEMPLATE = ref("templates.stakater.com/v1alpha1", "Template", "base")
OBJECTS = (
    config_map("twice", {}, "a"),
    config_map("twice", {}, "b"),
    ref(VERSION, "TenantResource", "local", "a"),
    ref(VERSION, "ResourcePermit", "debug", "a"),
    ref(VERSION, "Tenant", "solar"),
    ref(capsule.API_VERSION, "Tenant", "solar"),
    ref("v1", "Namespace", "b") | {"metadata": {"name": "b", "labels": {capsule.TENANT_LABEL: "solar"}}},
    TEMPLATE,
)
FILES = Folder(Found(each, "file") for each in OBJECTS)


@pytest.mark.parametrize(
    ("names", "namespace", "positions"),
    [
        ("cm/a/twice", "b", {0}),
        ("configmaps/twice", "b", {1}),
        ("tr/local ConfigMap/b/twice tr/local", "", {1, 2}),
        ("ns/a", "b", {0, 2, 3}),
        ("tenant.copyhold.dev/solar", "", {4}),
        ("tenants.capsule.clastix.io/solar", "", {1, 5, 6}),
        ("template/base", "", {7}),
    ],
)
async def test_names_are_those_of_kubectl(names, namespace, positions):
    reader = await without_objects(FILES, names.split(), namespace, NOW)
    assert {position for position, each in enumerate(OBJECTS) if reader.deletes(Ref.of(each).key)} == positions


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("twice", "write KIND/NAME"),
        ("cm//twice", "write KIND/NAME"),
        ("ConfigMop/twice", "is unknown: .*ConfigMap"),
        ("cm/a/none", "no ConfigMap in namespace a has the name none"),
        ("cm/twice", "ConfigMap/a/twice.*ConfigMap/b/twice"),
        ("tenant/solar", "Tenant.capsule.clastix.io/solar.*Tenant.copyhold.dev/solar"),
        ("ns/a/b", "has no namespace: write ns/b"),
        ("resourcepermit/debug", "permits are not planned"),
    ],
)
async def test_wrong_name_gets_a_remedy(name, message):
    with pytest.raises(Invalid, match=f"--delete {name}: .*{message}"):
        await without_objects(FILES, [name], "", NOW)


async def test_template_stays_for_its_instances():
    reader = await without_objects(FILES, ["template/base"], "", NOW)
    found = await reader.get(await reader.resource(TEMPLATE["apiVersion"], "Template"), "", "base")
    assert "deletionTimestamp" in found["metadata"]


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("what", "removed"),
    [
        ("parent", {"copy", "plain"}),
        ("tenant", {"copy", "plain"}),
        ("source", {"copy"}),
        ("namespace of the source", {"copy"}),
        ("namespace", {"copy", "plain", "kept"}),
    ],
)
def test_predicted_removals_happen(stage, kubeconfig, what, removed):
    stage.manager()
    tenant = stage.tenant(of=stage.mark)
    space, origin = stage.namespace("shop", tenant), stage.namespace("origin")
    source = stage.create(config_map("copy", {"a": "1"}, origin))
    parent = in_tenant(
        stage, copies(source), group(config_map("plain")), group(config_map("kept"), policy={"deletion": "Orphan"})
    )
    deleted = {
        "parent": parent,
        "tenant": ref(VERSION, "Tenant", tenant),
        "source": source,
        "namespace of the source": ref("v1", "Namespace", origin),
        "namespace": ref("v1", "Namespace", space),
    }[what]

    result = planned(kubeconfig, parent, deleted=(f"{deleted['kind']}/{deleted['metadata']['name']}",), files_namespace=origin)
    assert (result.code, {name for verb, _, name in result.changes if verb == "remove"}) == (2, removed), result.messages
    stage.api.delete(deleted).expect(200)
    for name in removed:
        stage.gone(config_map(name, {}, space))
    for name in {"copy", "plain", "kept"} - removed:
        stage.read(config_map(name, {}, space))


@pytest.mark.e2e
def test_parent_is_deleted_with_its_namespace(stage, kubeconfig):
    stage.manager()
    tenant = stage.tenant()
    home, other = stage.namespace("first", tenant), stage.namespace("second", tenant)
    stage.service_account("default", home, cluster_admin=True)
    parent = stage.tenant_resource("local", home, group(config_map("plain")))
    stage.ready(parent)
    assert planned(kubeconfig, parent, deleted=(f"ns/{home}",)).changes == {("remove", each, "plain") for each in (home, other)}
    stage.api.delete(ref("v1", "Namespace", home)).expect(200)
    stage.gone(config_map("plain", {}, other))


@pytest.mark.e2e
def test_deleted_target_is_created_again(stage, kubeconfig):
    stage.manager()
    space = stage.namespace("shop", stage.tenant(of=stage.mark))
    result = planned(kubeconfig, in_tenant(stage, group(config_map("plain"))), deleted=(f"cm/{space}/plain",))
    assert result.changes == {("remove", space, "plain"), ("create", space, "plain")}, result.messages


@pytest.mark.e2e
def test_deleted_namespace_is_created_again_by_its_parent(stage, kubeconfig):
    stage.manager()
    name = stage.name("made")
    parent = stage.global_resource("parent", group(ref("v1", "Namespace", name)), scope="None")
    stage.ready(parent)
    assert planned(kubeconfig, parent, deleted=(f"ns/{name}",)).changes == {("remove", "", name), ("create", "", name)}


@pytest.mark.e2e
def test_capsule_tenant_deletes_the_data_in_its_namespaces_despite_a_cordon(stage, kubeconfig):
    tenant = capsule_tenant(stage, of=stage.mark)
    space = member_namespace(stage, "shop", tenant)
    capsule_manager(stage)
    parent = in_tenant(stage, group(CLAIM, policy={"confirmDeletion": True}))
    stage.edit(parent, cordoned=True)
    result = planned(kubeconfig, parent, deleted=(f"tenant/{tenant['metadata']['name']}",), tenants=TenantSource.CAPSULE)
    assert [each.decision.key for each in result.report.targets if each.deletes_data] == [Key("", CLAIM["kind"], space, "data")]


@pytest.mark.e2e
def test_tenant_is_found_if_the_user_may_not_read_those_of_capsule(stage, tmp_path):
    space = stage.namespace("shop", tenant := stage.tenant(of=stage.mark))
    stage.manager()
    parent = in_tenant(stage, group(config_map("settings")))
    other = capsule_tenant(stage, "other")["metadata"]["name"]
    kubeconfig = viewer(stage, tmp_path, "copyhold-platform")
    assert planned(kubeconfig, parent, deleted=(f"tenant/{tenant}",)).changes == {("remove", space, "settings")}
    with pytest.raises(Invalid, match=r"you may not get tenants\.capsule"):
        planned(kubeconfig, parent, deleted=(f"tenant/{other}",))
