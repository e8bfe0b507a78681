"""A permit's access ends despite missing permissions, finalizers and removed API versions."""

from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest

from copyhold.apis.meta import RBAC
from copyhold.apis.problems import Forbidden, Gone, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.permits.controller import reconciler, verification
from copyhold.manager.permits.controller.revoke import RECHECK_DELAY, describe_remaining, empty, revoke
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.policy.kube.conditions import ready_of
from tests.support.build import ME, OTHER, OWNER, parent, record, want
from tests.support.pruning import ACCOUNT, BINDING, CONTROLLER, ENDED, LATER, MAP, TERMINATING, Scene, permit, save_nothing

RECORD = record(BINDING)


@pytest.fixture
def scene():
    return Scene()


async def remaining_after_revoke(scene, recorded=RECORD):
    state = await scene.state(permit(ME), recorded)
    result = await revoke(scene.ctx, state, save_nothing)
    if state.records:
        assert result.after[WHOLE] <= RECHECK_DELAY
    return state.records.get(recorded.key)


@pytest.mark.parametrize("user", [ACCOUNT, CONTROLLER])
@pytest.mark.parametrize(
    ("until", "recorded", "verb"),
    [
        pytest.param(LATER, True, "apply", id="a successor"),
        pytest.param(LATER, False, "delete", id="forged managedFields"),
        pytest.param(ENDED, True, "delete", id="an ended permit"),
    ],
)
async def test_a_shared_binding_stays_only_for_a_successor(scene, user, until, recorded, verb):
    scene.cluster.forbid(*{ACCOUNT} - {user})
    scene.add_target(BINDING, permit(ME), scene.add_parent(permit(OTHER, until)))
    if recorded:
        scene.created.add((OTHER, BINDING.key))
    assert await remaining_after_revoke(scene) is None
    assert scene.cluster.sent == [(verb, user, ME)]
    assert all(manager == permit(ME).manager for manager, _ in scene.cluster.applied)
    warning = (ME, "Warning", Reason.REMOVED_BY_MANAGER)
    assert [(about.uid, type_, reason) for about, type_, reason, _ in scene.events] == ([warning] if user == CONTROLLER else [])


@pytest.mark.parametrize(
    ("template", "kind", "uid", "created", "releases"),
    [
        pytest.param("GlobalResourcePermitTemplate", "GlobalTenantResource", "u1", False, True, id="recorded by the platform"),
        pytest.param("ResourcePermitTemplate", "GlobalTenantResource", "u1", False, False, id="a local permit"),
        pytest.param("GlobalResourcePermitTemplate", "TenantResource", "u1", False, False, id="a tenant's parent"),
        pytest.param("GlobalResourcePermitTemplate", "GlobalTenantResource", "u2", False, False, id="another object"),
        pytest.param("GlobalResourcePermitTemplate", "GlobalTenantResource", "u1", True, False, id="a deletion"),
    ],
)
async def test_a_parents_service_account_only_releases_its_own_target(scene, template, kind, uid, created, releases):
    ended = permit(ME)
    ended = replace(ended, object=ended.object | {"spec": {"template": {"kind": template, "name": "more"}}})
    other = parent("baseline", kind=kind, namespace="" if kind.startswith("Global") else "solar-dev", uid=OTHER)
    scene.add_target(MAP, ended, scene.add_parent(other), created=created)
    scene.configure(records_of=AsyncMock(return_value={MAP.key: record(MAP, uid=uid, account="platform/baseline")}))
    scene.cluster.forbid(ACCOUNT, f"apply {CONTROLLER}", f"patch {CONTROLLER}", f"delete {CONTROLLER}")
    await revoke(scene.ctx, await scene.state(ended, record(MAP, created=created)), save_nothing)
    assert scene.cluster.sent == ([("apply", "platform/baseline", ME)] if releases else [])


async def test_a_permit_that_fails_verification_is_revoked_before_its_end(scene, monkeypatch):
    monkeypatch.setattr(verification, "verification_errors", AsyncMock(return_value="a signature is invalid"))
    scene.add_target(BINDING, permit(ME))
    state = await scene.state(permit(ME, LATER), RECORD)
    await reconciler.reconcile(scene.ctx, state, Mock(notifier=None))
    ready = ready_of(state.parent.status)
    assert (ready["status"], ready["reason"]) == ("False", Reason.TRAIL_BROKEN)
    assert scene.read(BINDING) is None


@pytest.mark.parametrize("verb", ["delete", "metadata"])
async def test_a_binding_that_cannot_be_revoked_stays_recorded(scene, verb):
    scene.add_target(BINDING, permit(ME))
    scene.cluster.forbid(verb)
    assert await remaining_after_revoke(scene)
    assert scene.events == []


async def test_the_controller_revokes_a_target_whose_recorded_version_is_not_served(scene, monkeypatch):
    get = scene.cluster.get

    async def get_only_v1(resource, *arguments, **options):
        if resource.version == "v1beta1":
            raise Gone("not served", what="kind")
        return await get(resource, *arguments, **options)

    monkeypatch.setattr(scene.cluster, "get", get_only_v1)
    scene.add_target(BINDING, permit(ME))
    scene.cluster.forbid(ACCOUNT)
    await remaining_after_revoke(scene, replace(RECORD, ref=replace(BINDING.ref, version="v1beta1")))
    assert scene.read(BINDING) is None


@pytest.mark.parametrize(("forbidden", "user"), [(ACCOUNT, CONTROLLER), (CONTROLLER, ACCOUNT)])
async def test_a_binding_that_a_finalizer_keeps_is_emptied(scene, forbidden, user):
    scene.add_target(BINDING, permit(ME), finalizers=["example.com/keep"])
    scene.cluster.forbid(forbidden)
    assert (await remaining_after_revoke(scene)).reason == Reason.TERMINATING
    assert scene.cluster.sent == [("delete", user, ME), ("patch", user, ME)]
    assert scene.read(BINDING)["subjects"] == []


@pytest.mark.parametrize(("problem", "stays"), [(Forbidden("needs bind"), False), (Unavailable("no response"), True)])
async def test_a_binding_loses_its_finalizers_if_no_identity_may_empty_it(scene, monkeypatch, problem, stays):
    json_patch = scene.cluster.json_patch

    async def keep_subjects(resource, namespace, name, patch, **options):
        if patch[-1]["path"] == "/subjects":
            raise problem
        return await json_patch(resource, namespace, name, patch, **options)

    monkeypatch.setattr(scene.cluster, "json_patch", keep_subjects)
    scene.add_target(BINDING, permit(ME), **TERMINATING)
    await remaining_after_revoke(scene)
    assert bool(scene.read(BINDING)) is stays
    assert scene.cluster.sent == ([] if stays else [("patch", CONTROLLER, ME)])


@pytest.mark.parametrize(
    ("problem", "reported"), [(Unavailable("no response"), True), (Forbidden("no"), True), (Stale("changed"), False)]
)
async def test_a_binding_that_could_not_be_emptied_stays_recorded(scene, problem, reported):
    scene.add_target(BINDING, permit(ME), **TERMINATING)
    scene.cluster.problems["patch"] = problem
    assert (str(problem) in (await remaining_after_revoke(scene)).message) is reported


@pytest.mark.parametrize(
    ("kind", "body", "field"),
    [
        ("Role", {"rules": [{}]}, "rules"),
        ("ClusterRole", {"rules": [], "aggregationRule": {}}, "rules"),
        ("ClusterRoleBinding", {"subjects": [{}]}, "subjects"),
    ],
)
async def test_emptying_removes_all_that_grants_access_in_one_write(scene, kind, body, field):
    target = want(kind=kind, api=f"{RBAC}/v1", body=body)
    scene.add_target(target, **TERMINATING)
    for _ in range(2):
        await empty(scene.cluster, record(target), OWNER)
    assert scene.read(target)[field] == []
    assert "aggregationRule" not in scene.read(target)
    assert len(scene.cluster.sent) == 1


@pytest.mark.parametrize(("group", "uid"), [(RBAC, "u2"), ("example.com", "u1")])
async def test_another_object_or_a_role_of_another_api_group_is_not_emptied(scene, group, uid):
    target = want(kind="Role", api=f"{group}/v1", body={"rules": [{}]})
    scene.add_target(target, uid=uid, **TERMINATING)
    await empty(scene.cluster, record(target), OWNER)
    assert scene.cluster.sent == []


@pytest.mark.parametrize(("names", "more"), [("abc", ""), ("abcd", " and 1 more")])
def test_the_status_names_three_remaining_targets(names, more):
    records = [record(want("deleted"), gone=ENDED), *(record(want(name)) for name in names)]
    shown = "; ".join(f"{want(name).key} (Succeeded)" for name in "abc")
    assert describe_remaining({remaining.key: remaining for remaining in records}) == shown + more


async def test_the_controller_confirms_an_absence_that_the_service_account_may_not_read(scene):
    scene.cluster.forbid(ACCOUNT)
    assert await remaining_after_revoke(scene) is None
    assert scene.cluster.sent == scene.events == []
