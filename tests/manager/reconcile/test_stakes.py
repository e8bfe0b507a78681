"""The reads and the requeues on which the rules for data depend, in memory."""

from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest

from copyhold.apis.intent import Policy
from copyhold.apis.meta import ORPHANED, PARENT_PREFIX
from copyhold.apis.problems import Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.current_tenancy import current_tenancy
from copyhold.manager.kube.resources import CAPSULE_TENANTS, NAMESPACES
from copyhold.manager.reconcile.plan.contents import OtherContents
from copyhold.manager.reconcile.prune.all_targets import prune_all
from copyhold.manager.reconcile.prune.evidence import gather, pass_gates
from copyhold.manager.reconcile.prune.step import prune
from copyhold.manager.reconcile.prune.waits import poll_removals
from copyhold.manager.reconcile.read.bindings import FEW_BINDINGS, read_subjects
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.manager.reconcile.write.removal_actions import orphan
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.subjects import Person
from copyhold.policy.prune.confirmations import confirm, is_confirmed
from copyhold.policy.prune.containers import Stay
from copyhold.policy.prune.evidence import NO_APPLIES, InventoryView
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.tenancy import TenantSource, tenancy
from tests.support.build import OTHER, OWNER, hold, item, live, parent, record
from tests.support.objects import Objects
from tests.support.policy.tenancy import WORLD
from tests.support.pruning import BINDING, CONTROLLER, ENDED, MAP, NOW, Scene, save_nothing
from tests.support.removals import CRD, DATABASE, SPACE, Read, RemovalScene, binding


@pytest.fixture
def scene(monkeypatch):
    return RemovalScene(monkeypatch)


async def test_the_parents_that_reach_a_namespace_are_asked_for_its_contents():
    async def records_of(_other):
        return {MAP.key: record().orphaning()}

    scene = Scene()
    other = scene.add_parent(parent("other", uid=OTHER))
    plan_ctx = replace(scene.plan_ctx, records_of=records_of, reaching=lambda names: [other] if names == {"solar-dev"} else [])
    [content] = await OtherContents(plan_ctx, parent(), None, NOW).recorded({SPACE.key})
    assert (content.container, content.stay) == (SPACE.key, Stay.ORPHAN)


async def test_an_orphan_that_has_lost_its_labels_is_labelled():
    scene = Scene()
    found = scene.add_target(MAP)
    decision = Decision(item(None, observe(found), record()), Verb.ORPHAN, Reason.NOT_WANTED, labels_orphan=True)
    await orphan(ExecuteOptions(scene.cluster, lambda: NOW), OWNER, decision)
    assert scene.read(MAP)["metadata"]["labels"] == {ORPHANED: "true"}


async def test_a_target_that_an_api_group_takes_out_of_the_plan_is_not_pruned():
    scene = Scene()
    state = await scene.state(parent(), record())
    scene.add_target(MAP, state.parent)
    await prune_all(scene.ctx, state, save_nothing, adjust=lambda plan: plan.having(()))
    assert scene.read(MAP) is not None
    await prune_all(scene.ctx, state, save_nothing)
    assert scene.read(MAP) is None


@pytest.mark.parametrize(
    ("target", "reason", "polled"),
    [
        (MAP, Reason.TERMINATING, True),
        (SPACE, Reason.CONTENTS_PENDING, True),
        (SPACE, Reason.CONFIRMATION_PENDING, True),
        (MAP, Reason.CONFIRMATION_PENDING, False),
    ],
)
async def test_a_wait_that_no_event_ends_is_polled(target, reason, polled):
    scene = Scene()
    state = await scene.state(parent(), record(target, reason=reason))
    assert poll_removals(scene.ctx, state).after == ({"solar-dev": 1.0} if polled else {})


async def test_a_newer_status_of_a_capsule_tenant_replaces_the_cached_one():
    cluster = Objects(NAMESPACES, CAPSULE_TENANTS)
    cached = cluster.put(CAPSULE_TENANTS, {"metadata": {"name": "solar", "uid": "t"}})
    cache = Cache(tenants={"solar": cached}, tenant_source=TenantSource.CAPSULE)
    assert await current_tenancy(cluster, cache, None, all_tenants=True) is cache.tenancy
    cluster.put(CAPSULE_TENANTS, cached | {"status": {"size": 1}})
    world = await current_tenancy(cluster, cache, None, all_tenants=True)
    assert (world.source, world.tenants["solar"]["status"]) == (TenantSource.CAPSULE, {"size": 1})


async def test_unknown_tenants_stay_unknown_when_a_namespace_is_corrected():
    cluster = Objects(NAMESPACES)
    cluster.put(NAMESPACES, {"metadata": {"name": "new"}})
    world = await current_tenancy(cluster, Cache(tenants_unknown="not served"), {"new"}, all_tenants=True)
    assert (list(world.namespaces), world.unknown) == (["new"], "not served")


async def test_many_namespaces_are_corrected_from_one_list():
    cluster = Objects(NAMESPACES)
    for name in "abcdef":
        cluster.put(NAMESPACES, {"metadata": {"name": name}})
    world = await current_tenancy(cluster, Cache(tenants_unknown="not served"), set("abcde"), all_tenants=True)
    assert sorted(world.namespaces) == list("abcde")


async def test_a_confirmation_is_recorded_while_its_removal_is_delayed():
    scene = Scene()
    state = await scene.state(parent(), record())
    removal = Decision(item(None, live(hold()), confirm(record(), Reason.PRUNE_BLOCKED)), Verb.REMOVE, Reason.NOT_WANTED)
    await prune(
        replace(scene.ctx, settings=ControllerSettings(patience=1.0)), state, Plan(OWNER, (removal,)), save_nothing, NO_APPLIES
    )
    assert is_confirmed(state.records[MAP.key], Reason.PRUNE_BLOCKED)


@pytest.mark.parametrize("confirms_data", [True, False])
async def test_data_of_another_parent_keeps_its_namespace_if_it_needs_a_confirmation(confirms_data):
    async def records_of(_other):
        return {DATABASE.key: record(DATABASE, policy=Policy(disposable=not confirms_data))}

    scene = Scene()
    scene.add_parent(parent("other", uid=OTHER))
    plan_ctx = replace(scene.plan_ctx, records_of=records_of)
    contents = await OtherContents(plan_ctx, parent(), None, NOW).recorded({SPACE.key})
    assert [content.stay for content in contents] == ([Stay.RENDERED] if confirms_data else [])


async def test_an_unrecorded_orphan_in_a_crd_is_reported_by_name():
    scene = Scene()
    reader = Mock(spec=["doubt"], list=scene.cluster.list, served=AsyncMock(return_value=[resource_of(DATABASE)]))
    scene.add_target(DATABASE, labels={ORPHANED: "true"})
    contents = await OtherContents(replace(scene.plan_ctx, reader=reader), parent(), None, NOW).unrecorded({CRD.key})
    assert contents == [(CRD.key, Stay.ORPHAN, str(DATABASE.key))]


async def judged(plan_ctx, plan, records, leaving):
    evidence = await gather(plan_ctx, plan, InventoryView(parent(), RecordIndex(records), leaving, {}), NO_APPLIES, NOW)
    return (await pass_gates(plan_ctx, plan, replace(evidence, tenancy=WORLD))).plan


async def protected_removal(plan_ctx, verb, **policy):
    recorded = record(DATABASE, policy=Policy(**policy))
    plan = Plan(OWNER, (Decision(item(None, live(hold()), recorded), verb, Reason.NOT_WANTED, created=True),))
    [decision] = (await judged(plan_ctx, plan, {DATABASE.key: recorded}, {DATABASE.key})).decisions
    return decision


@pytest.mark.parametrize(("confirms_data", "reason"), [(True, Reason.CONFIRMATION_PENDING), (False, Reason.NOT_WANTED)])
async def test_only_disposable_data_is_deleted_without_a_confirmation(confirms_data, reason):
    decision = await protected_removal(Scene().plan_ctx, Verb.REMOVE, disposable=not confirms_data)
    assert (decision.reason, decision.writes) == (reason, not confirms_data)


@pytest.mark.parametrize("created", [True, False])
async def test_an_orphan_is_labelled_if_another_parent_has_created_its_crd(created):
    scene = Scene()
    scene.add_target(CRD, parent("other", uid=OTHER), created=created)
    scene.cluster.forbid(CONTROLLER)  # the ServiceAccount must read the CRD
    assert (await protected_removal(scene.plan_ctx, Verb.ORPHAN)).labels_orphan is created


@pytest.mark.parametrize("forbidden", [[], [CONTROLLER]])
async def test_access_is_at_stake_only_in_a_removed_binding_that_has_only_people(scene, forbidden):
    replaced, deleted = binding("replaced", "bob"), binding("deleted", "bob")
    orphaned = orphaning(binding("orphaned", "bob"))
    plan = scene.removal(BINDING, binding("mixed", "bob", accounts=["app"]), orphaned, replaced, deleted, MAP)
    scene.add_target(replaced, uid="u2")
    del scene.cluster.stored["rolebindings", "solar-dev", "deleted"]
    scene.cluster.forbid(*forbidden)
    evidence = await gather(scene.plan_ctx, plan, InventoryView(parent(), RecordIndex(), (), {}), NO_APPLIES, NOW)
    assert evidence.people == {BINDING.key: {Person("User", "alice")}}


@pytest.mark.parametrize(
    ("count", "forbidden", "listed"),
    [(FEW_BINDINGS, CONTROLLER, False), (FEW_BINDINGS + 1, CONTROLLER, True), (FEW_BINDINGS + 1, "list", False)],
)
async def test_many_bindings_are_read_with_one_list_if_that_is_allowed(scene, count, forbidden, listed):
    targets = [binding(f"team-{number}", "alice") for number in range(count)]
    scene.add_target(binding("wanted", "bob"), parent())
    scene.cluster.forbid(forbidden)
    subjects = await read_subjects(scene.cluster, OWNER, scene.removal(*targets).decisions)
    assert {key: found.people for key, found in subjects.items()} == {target.key: {Person("User", "alice")} for target in targets}
    by_name = {Read("RoleBinding", "solar-dev", target.key.name) for target in targets}
    assert set(scene.cluster.reads) == ({Read("RoleBinding", labels=f"{PARENT_PREFIX}{OWNER.parent}")} if listed else by_name)


async def test_an_adopted_binding_grants_nothing_to_the_people_of_another_client(scene):
    scene.add_target(BINDING, parent(), created=False)
    unobserved = Decision(item(None, None, record(BINDING, created=False)), Verb.RELEASE, Reason.NOT_WANTED)
    assert not (await read_subjects(scene.cluster, OWNER, [unobserved]))[BINDING.key].people


@pytest.mark.parametrize("deleted", [None, ENDED])
@pytest.mark.parametrize("terminating", [{}, {"deletionTimestamp": ENDED}])
async def test_a_deleted_parent_blocks_only_a_terminating_namespace(scene, deleted, terminating):
    local = parent(kind="TenantResource", namespace="home", deletionTimestamp=deleted)
    scene.configure(tenancy=tenancy([], [{"metadata": {"name": local.namespace} | terminating}]))
    evidence = await gather(scene.plan_ctx, Plan(OWNER, ()), InventoryView(local, RecordIndex(), (), {}), NO_APPLIES, NOW)
    assert evidence.blocks_namespace == bool(deleted and terminating)


async def protected(scene, removed, staying=(), leaving=()):
    """The decision about the first removed target."""
    records = {target.key: record(target) for target in (*removed, *staying)}
    unwanted = {target.key for target in (*removed, *leaving)}
    plan = await judged(scene.plan_ctx, scene.removal(*removed), records, unwanted)
    return next(decision for decision in plan.decisions if decision.key == removed[0].key)


def orphaning(target):
    return replace(target, policy=record().orphaning().policy)


@pytest.mark.parametrize("container", [SPACE, CRD])
async def test_a_container_is_deleted_together_with_its_targets(scene, container):
    assert (await protected(scene, [container, DATABASE])).verb == Verb.REMOVE


@pytest.mark.parametrize("container", [SPACE, CRD])
@pytest.mark.parametrize(
    ("content", "leaving", "reason"),
    [
        (DATABASE, [], Reason.CONFIRMATION_PENDING),
        (DATABASE, [DATABASE], Reason.CONTENTS_PENDING),
        (orphaning(DATABASE), [], Reason.CONTAINS_ORPHAN),
    ],
)
async def test_a_target_that_stays_keeps_its_container_without_a_search(scene, container, content, leaving, reason):
    decision = await protected(scene, [container], [content], leaving)
    assert decision.reason == reason
    assert str(DATABASE.key) in decision.message
    assert all(read.name for read in scene.cluster.reads if read.kind == "Database")


async def test_a_namespace_is_orphaned_if_its_service_account_finds_an_orphan_in_it(scene):
    scene.add_target(DATABASE, labels={ORPHANED: "true"})
    scene.cluster.forbid(f"Database {CONTROLLER}")
    assert (await protected(scene, [SPACE])).verb == Verb.ORPHAN


@pytest.mark.parametrize("kind", ["GlobalTenantResource", "Database"])
async def test_a_namespace_waits_while_its_contents_cannot_be_checked(scene, kind, monkeypatch):
    monkeypatch.setattr(
        "copyhold.manager.reconcile.plan.peers.Peers.claims", AsyncMock(return_value={})
    )  # the outage begins later
    scene.cluster.problems[kind] = Unavailable("no response")
    decision = await protected(scene, [SPACE])
    assert (decision.reason, decision.writes) == (Reason.CONTENTS_PENDING, False)
    assert "no response" in decision.message


@pytest.mark.parametrize("problems", [{}, {"Database": Unavailable("no response")}])
async def test_the_search_of_another_container_does_not_end_the_wait_of_a_namespace(scene, problems):
    scene.cluster.problems |= problems
    assert (await protected(scene, [SPACE, CRD], [MAP])).reason == Reason.CONFIRMATION_PENDING


@pytest.mark.parametrize(
    ("removed", "staying", "labelled"),
    [
        pytest.param([orphaning(MAP)], [SPACE], True, id="may be deleted"),
        pytest.param([orphaning(MAP)], [orphaning(SPACE)], False, id="never deleted"),
        pytest.param([orphaning(MAP), SPACE], [], False, id="orphaned too"),
        pytest.param([orphaning(BINDING)], [SPACE], False, id="no data"),
        pytest.param([MAP], [SPACE], False, id="no orphan"),
    ],
)
async def test_an_orphan_is_labelled_only_if_its_namespace_may_be_deleted_later(scene, removed, staying, labelled):
    scene.configure(tenancy=tenancy([], [scene.add_target(SPACE, parent())]))
    assert (await protected(scene, removed, staying)).labels_orphan is labelled
