"""The platform and a tenant render the same object. `roles/` has the attempts that protection refuses."""

import pytest

from copyhold.apis.meta import ORIGIN_PREFIX, TAKEN_FROM, TARGET_PREFIX
from copyhold.apis.stakater.v2templateinstance import KIND as V2_INSTANCE
from copyhold.manager.admission.protection import NAME as PROTECTION
from tests.support.api import eventually, ref
from tests.support.edits import BINDING, ORPHAN
from tests.support.ownership import hold_of, holders, manager_of
from tests.support.policies import refused
from tests.support.scenario.rivals import EVERYTHING, FIELDS, MERGE, Rivals, settings
from tests.support.stage import RBAC, config_map, group

TAKE_OVER = {"creation": "TakeOver"}

CLOSED = ref("networking.k8s.io/v1", "NetworkPolicy", "default-deny") | {"spec": {"podSelector": {}, "policyTypes": ["Ingress"]}}
OPEN = CLOSED | {"spec": CLOSED["spec"] | {"ingress": [{}]}}


@pytest.fixture
def it(stage):
    return Rivals(stage)


@pytest.mark.essential
def test_a_tenant_resource_writes_nothing_until_the_platform_protects_only_its_fields(stage, it):
    platform = it.parent("platform", group(settings(a="1")))
    before = it.live(settings())
    local = it.local(group(settings(b="2")), ready="False")
    it.reports(local, settings(), "Protected")
    assert f"GlobalTenantResource {platform['metadata']['name']} protects" in stage.ready(local, "False")["message"]
    assert it.live(settings()) == before

    it.edit(platform, group(settings(a="1"), policy=FIELDS))
    stage.ready(local)
    assert it.live(settings())["data"] == {"a": "1", "b": "2"}
    it.team.merge_patch(it.at(settings()), {"data": {"c": "3"}}).expect(200)
    refused(it.team.merge_patch(it.at(settings()), {"data": {"a": "0"}}), PROTECTION)
    refused(it.team.delete(it.at(settings())), PROTECTION)


@pytest.mark.essential
def test_the_platform_reports_the_object_of_a_tenant_and_takes_it_over_on_request(stage, it):
    local = it.local(group(OPEN))
    before = it.live(OPEN)
    platform = it.parent("platform", group(CLOSED), ready="False")
    message = stage.ready(platform, "False")["message"]
    assert f"Foreign: TenantResource {it.space}/{local['metadata']['name']} manages the object: set policy.creation" in message
    assert it.live(OPEN) == before

    it.edit(platform, group(CLOSED, policy=TAKE_OVER))
    it.reports(local, OPEN, "Protected")
    live = it.live(CLOSED)
    assert (live["metadata"]["uid"], live["spec"]) == (before["metadata"]["uid"], CLOSED["spec"])
    assert local["metadata"]["uid"] not in str(live)
    stage.delete(local)
    assert it.live(CLOSED) == live


@pytest.mark.essential
def test_a_tenant_cannot_have_a_protected_object_collected(stage, it):
    it.parent("platform", group(settings(a="1"), policy=FIELDS))
    before = it.live(settings())
    owners = {"ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "missing", "uid": "f00d"}]}
    message = refused(it.team.merge_patch(it.at(settings()), {"metadata": owners}), PROTECTION)
    assert "ask for the verb delete on configmaps in all namespaces" in message

    target = settings(b="2")
    local = it.local(group(target | {"metadata": target["metadata"] | owners}), ready="False")
    assert "leave metadata.ownerReferences unchanged" in stage.ready(local, "False")["message"]
    assert it.live(settings()) == before


def test_the_platform_needs_force_to_adopt_a_field_of_a_tenant(stage, it):
    local = it.local(group(settings(a="team")))
    platform = it.parent("platform", group(settings(a="1"), policy=MERGE | FIELDS), ready="False")
    assert "set policy.force: true to overwrite it" in stage.ready(platform, "False")["message"]
    it.edit(platform, group(settings(a="1"), policy=MERGE | FIELDS | {"force": True}))
    it.reports(local, settings(), "FieldTaken")
    assert it.live(settings())["data"] == {"a": "1"}


@pytest.mark.e2e
def test_a_takeover_keeps_the_fields_that_a_claim_cannot_lose(stage, it):
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim = ref("v1", "PersistentVolumeClaim", "data") | {"spec": spec}
    local = it.local(group(claim | {"spec": spec | {"storageClassName": "fast"}}))
    uid = it.uid(claim)
    it.parent("platform", group(claim, policy=TAKE_OVER))
    stage.delete(local)
    assert (it.uid(claim), it.live(claim)["spec"]["storageClassName"]) == (uid, "fast")


@pytest.mark.e2e
@pytest.mark.parametrize("policy", [FIELDS, {"protect": False}], ids=["Fields", "unprotected"])
def test_force_overwrites_the_fields_of_other_clients_but_not_those_of_the_platform(stage, it, policy):
    platform = it.parent("platform", group(settings(a="1"), policy=policy))
    stage.api.merge_patch(it.at(settings()), {"data": {"b": "by hand"}}).expect(200)
    local = it.local(group(settings(b="2"), policy={"force": True}))
    assert it.live(settings())["data"] == {"a": "1", "b": "2"}

    message = it.edit(local, group(settings(a="0", b="2"), policy={"force": True}), ready="False")
    assert f"FieldTaken: .data.a is owned by field manager '{manager_of(platform)}'" in message
    assert it.live(settings())["data"] == {"a": "1", "b": "2"}


def test_an_identical_manifest_does_not_stop_a_change_of_the_platform(stage, it):
    platform = it.parent("platform", group(settings(a="1", b="1"), policy=FIELDS))
    local = it.local(group(settings(a="1", b="1", c="1")))
    it.edit(platform, group(settings(a="2"), policy=FIELDS))
    it.reports(local, settings(), "FieldTaken")
    assert it.live(settings())["data"] == {"a": "2", "c": "1"}


@pytest.mark.essential(only="kubectl")
@pytest.mark.parametrize("manager", ["kubectl", V2_INSTANCE.field_manager])
def test_a_user_who_applies_the_same_values_stops_neither_a_change_nor_a_deletion(stage, it, manager):
    platform = it.parent("platform", group(OPEN, settings(a="1"), config_map("old")))
    for target in (OPEN, settings(), config_map("old")):
        live = it.live(target)
        it.team.apply(live | {"metadata": live["metadata"] | {"managedFields": None}}, manager=manager).expect(200)
    it.edit(platform, group(CLOSED, settings(a="2")))
    assert (it.live(CLOSED)["spec"], it.live(settings())["data"]) == (CLOSED["spec"], {"a": "2"})
    stage.gone(it.at(config_map("old")))


def test_admission_refuses_a_merge_that_would_take_a_list_from_the_platform(stage, it):
    it.parent("platform", group(BINDING, policy=FIELDS))
    local = it.local(group(BINDING))
    before = it.live(BINDING)
    more = BINDING | {"subjects": [{"apiGroup": RBAC, "kind": "User", "name": "mallory"}]}
    message = it.edit(local, group(more, policy={"mergeLists": [".subjects"]}), ready="False")
    assert "a parent of a tenant cannot change what the platform protects" in message
    assert it.live(BINDING)["subjects"] == before["subjects"]
    stage.delete(local)
    assert it.live(BINDING)["subjects"] == before["subjects"]


def test_the_platform_and_a_tenant_merge_into_one_list(stage, it):
    def account(secret):
        return ref("v1", "ServiceAccount", "default") | {"imagePullSecrets": [{"name": secret}]}

    policy = MERGE | FIELDS | {"mergeLists": [".imagePullSecrets"]}
    platform = it.parent("platform", group(account("platform"), policy=policy))
    local = it.local(group(account("team"), policy=policy))
    it.edit(platform, group(account("rotated"), policy=policy))
    stage.ready(local)
    assert it.live(account(""))["imagePullSecrets"] == [{"name": "team"}, {"name": "rotated"}]
    stage.delete(local)
    assert it.live(account(""))["imagePullSecrets"] == [{"name": "rotated"}]


def test_the_platform_merges_into_the_object_of_a_tenant(stage, it):
    local = it.local(group(settings(b="1")))
    platform = it.parent("platform", group(settings(a="1"), policy=MERGE | FIELDS))
    it.edit(local, group(settings(b="2")))
    live = it.live(settings())
    assert (live["data"], hold_of(live, platform)) == ({"a": "1", "b": "2"}, "adopted")
    stage.delete(platform)
    assert it.live(settings())["data"] == {"b": "2"}


def test_a_tenant_resource_whose_object_is_locked_fails_only_when_it_has_to_write(stage, it):
    local = it.local(group(settings(b="1")))
    platform = it.parent("platform", group(settings(a="1"), policy=MERGE))
    assert "has fields in the protected object" in stage.condition(platform, "OtherWriters")["message"]
    assert stage.nudge(local)["status"] == "True"
    assert "Protected" in it.edit(local, group(settings(b="2")), ready="False")
    stage.delete(platform)
    stage.ready(local)
    assert it.live(settings())["data"] == {"b": "2"}


@pytest.mark.e2e
@pytest.mark.parametrize("remedy", ["TakeOver", "Fields", "the tenant leaves"])
def test_both_parents_name_the_fields_of_a_tenant_in_a_locked_object(stage, it, remedy):
    platform = it.parent("platform", group(settings(a="1"), policy=FIELDS))
    local = it.local(group(settings(b="2"), policy=ORPHAN))
    message = it.edit(platform, group(settings(a="1")))
    assert f"TenantResource {it.space}/{local['metadata']['name']} has fields in the protected object" in message
    assert "remove the target from this parent" in stage.ready(local, "False")["message"]
    assert it.live(settings())["data"] == {"a": "1", "b": "2"}

    if remedy == "the tenant leaves":
        stage.delete(local)
    else:
        it.edit(platform, group(settings(a="1"), policy=FIELDS if remedy == "Fields" else TAKE_OVER))
    eventually(lambda: stage.ready(platform)["message"] == "reconciled 1 target")
    assert it.live(settings())["data"] == ({"a": "1", "b": "2"} if remedy == "Fields" else {"a": "1"})


def test_a_protected_object_moves_to_a_tenant_resource_and_back(stage, it):
    platform = it.parent("platform", group(settings(a="1")))
    uid = it.uid(settings())
    local = it.local(group(settings(b="2")), ready="False")
    stage.delete(platform)
    stage.ready(local)
    assert (it.uid(settings()), it.live(settings())["data"]) == (uid, {"b": "2"})

    platform = it.parent("again", group(settings(a="1")), ready="False")
    stage.delete(local)
    stage.ready(platform)
    live = it.live(settings())
    assert (live["metadata"]["uid"], live["data"], holders(live)) == (uid, {"a": "1"}, {manager_of(platform)})
    assert live["metadata"]["annotations"][TAKEN_FROM] == f"TenantResource {it.space}/{local['metadata']['name']}"


@pytest.mark.e2e
def test_a_tenant_cannot_intercept_a_move_within_the_platform(stage, it):
    old = it.parent("old", group(CLOSED))
    local = it.local(group(OPEN), ready="False")
    new = it.parent("new", group(CLOSED), cordoned=True, ready=None)
    it.edit(old, group(config_map("other")))
    it.reports(old, CLOSED, "HandoverPending")
    assert stage.read(old)["status"]["heirs"] == [new["metadata"]["uid"]]
    it.edit(new, group(CLOSED), cordoned=False)
    live = stage.becomes(it.at(CLOSED), lambda live: holders(live) == {manager_of(new)})
    assert live["spec"] == CLOSED["spec"]
    it.reports(local, OPEN, "Protected")


def test_a_tenant_cannot_lock_out_an_administrator(stage, it):
    stage.create(it.at(BINDING))
    local = it.local(group(BINDING, policy=MERGE))
    stage.edit(local, cordoned=True)
    stage.ready(local)
    disguises = {f"{ORIGIN_PREFIX}{local['metadata']['uid']}": None}, {f"{TARGET_PREFIX}invented": f"RoleBinding.{RBAC}/team"}
    for annotations in disguises:
        refused(it.team.merge_patch(it.at(BINDING), {"metadata": {"annotations": annotations}}), PROTECTION)

    owner = stage.name("owner")
    stage.grant_user(owner, EVERYTHING, it.space)
    refused(stage.api.as_user(owner).delete(it.at(BINDING)), PROTECTION)
    stage.api.delete(it.at(BINDING)).expect(200)


def test_an_administrator_is_still_bound_by_the_platform(stage, it):
    it.local(group(settings(b="1")), group(config_map("other")))
    it.parent("platform", group(settings(a="1"), policy=MERGE | FIELDS))
    stage.api.merge_patch(it.at(settings()), {"data": {"b": "2"}}).expect(200)
    refused(stage.api.merge_patch(it.at(settings()), {"data": {"a": "2"}}), PROTECTION)
    refused(stage.api.delete(it.at(settings())), PROTECTION)
