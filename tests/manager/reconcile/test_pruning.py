"""The guards between a planned removal and its request: other parents, a change to Orphan, edits, and finalizing."""

from dataclasses import replace
from datetime import timedelta
from unittest.mock import AsyncMock

import pytest

from copyhold.apis.intent import Deletion, ScopeKind, WriteOptions
from copyhold.apis.meta import FINALIZER
from copyhold.apis.problems import Blocked, Forbidden, Invalid, QuotaExceeded, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED
from copyhold.manager.library.expiry import note_ends, prune_ended
from copyhold.manager.library.scheduler import SingleCall
from copyhold.manager.reconcile.finalize import give_up_without_account, prune_without_finalizer
from copyhold.manager.reconcile.plan.orphan_groups import match_orphans
from copyhold.manager.reconcile.plan.peers import Peers, _can_join
from copyhold.manager.reconcile.plan.unresolved import is_certainly_unwanted
from copyhold.manager.reconcile.prune.all_targets import prune_all
from copyhold.manager.reconcile.prune.step import prune, record_choices
from copyhold.manager.reconcile.prune.subjects import _remove_people
from copyhold.manager.reconcile.prune.unfinished_bindings import unrendered_bindings
from copyhold.manager.reconcile.prune.waits import OUTDATED_DELAY
from copyhold.manager.reconcile.reconciler import reconcile
from copyhold.manager.reconcile.render.rendering import Rendering
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.policy.account import Accounts
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.subjects import Person
from copyhold.policy.prune.evidence import NO_APPLIES, Claim
from copyhold.policy.prune.handover import SHORT_WAIT
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.ssa.ownership import observe
from tests.support.build import ME, OTHER, OWNER, hold, item, live, parent, record, want
from tests.support.policy.tenancy import WORLD, intent
from tests.support.pruning import ACCOUNT, BINDING, ENDED, LATER, MAP, NOW, Scene, save_nothing
from tests.support.stage import config_map, group

SETTINGS = config_map("settings")
BROKEN = config_map("broken")
SLOW = config_map("slow")
ORPHAN = {"deletion": "Orphan"}
DELETING = {"deletionTimestamp": ENDED, "finalizers": [FINALIZER]}
TENANT = {"kind": "TenantResource", "namespace": "solar-prod"}


async def render_literally(plan_ctx, inputs, intent, owner, units, records, now):
    """Render without a worker process. A template fails, and so do the targets BROKEN and SLOW."""
    assert now == NOW
    rendering = Rendering()
    for unit in units:
        for rendered in intent.groups:
            names = [target["metadata"]["name"] for target in rendered.targets]
            if "slow" in names:
                raise TimeoutError
            if "broken" in names or rendered.template:
                rendering.fail(unit.key, Invalid(Reason.INVALID, "the template is broken"))
                continue
            targets = (replace(want(name, namespace=unit.key), policy=rendered.policy) for name in names)
            rendering.desired |= {target.key: target for target in targets}
    return rendering


@pytest.fixture
def scene(monkeypatch):
    monkeypatch.setattr("copyhold.manager.reconcile.render.sample.render", render_literally)
    return Scene()


def other(*groups, **fields):
    return parent("other", uid=OTHER, spec={"resources": list(groups or [group(SETTINGS)])}, **fields)


def removal(scene, *sharing):
    found = observe(scene.add_target(MAP, parent(), *sharing))
    return Plan(OWNER, (decide(item(None, found, record(), managed_by=found.others(OWNER.manager)), OWNER),))


async def claims(scene, *sharing):
    found = await Peers(scene.plan_ctx, scene.add_parent(parent()), NOW).claims(removal(scene, *sharing))
    return found.get(MAP.key, [])


@pytest.mark.parametrize(
    ("scope", "tenants", "failed", "unit", "known"),
    [
        (ScopeKind.NAMESPACE, {}, {"solar-dev"}, "solar-dev", False),
        (ScopeKind.NAMESPACE, {}, {"solar-prod"}, "solar-dev", True),
        (ScopeKind.NAMESPACE, {}, {"solar-prod"}, SHARED, False),
        (ScopeKind.NAMESPACE, {"unclear": {"solar"}}, set(), "solar-dev", False),
        (ScopeKind.NONE, {"unclear": {"solar"}}, set(), "", True),
        (ScopeKind.ALL_NAMESPACES, {"unknown": "forbidden"}, set(), SHARED, False),
        (ScopeKind.ALL_NAMESPACES, {}, set(), SHARED, True),
    ],
)
def test_a_target_is_not_unwanted_after_an_error_in_its_unit_or_in_a_tenant(scope, tenants, failed, unit, known):
    assert is_certainly_unwanted(Rendering(unknown=failed), intent(scope), replace(WORLD, **tenants), record(unit=unit)) is known


async def test_only_a_deleted_parent_prunes_without_the_list_of_the_other_parents(scene):
    scene.cluster.resource = AsyncMock(side_effect=Blocked(Reason.KIND_UNKNOWN, "not served"))
    assert await Peers(scene.plan_ctx, parent(**DELETING), NOW).claims(removal(scene)) == {}
    with pytest.raises(Blocked):
        await claims(scene)


@pytest.mark.parametrize("cached", [True, False])
@pytest.mark.parametrize(
    ("peer", "claim"),
    [
        pytest.param(other(), {}, id="renders it"),
        pytest.param(other(**TENANT), {}, id="a tenant renders it"),
        pytest.param(other(group(SETTINGS, policy={"condition": "object == null"})), {}, id="would create it"),
        pytest.param(other(group(SETTINGS, policy={"condition": "object != null"})), None, id="would not create it"),
        pytest.param(other(group(SETTINGS, BROKEN)), {"rendered": False}, id="names it and fails"),
        pytest.param(other(group(template="{{ x }}")), None, id="does not name it and fails"),
        pytest.param(other(group(SLOW, template="{{ x }}")), {"rendered": False, "named": False}, id="times out"),
        pytest.param(other(group(config_map("unrelated"))), None, id="renders another target"),
        pytest.param(other(group(SETTINGS, policy={"deletion": "Never"})), None, id="is invalid"),
        pytest.param(other(**DELETING), None, id="is being deleted"),
    ],
)
async def test_a_parent_that_may_want_a_target_claims_it(scene, peer, claim, cached):
    scene.add_parent(peer, cached=cached)
    assert await claims(scene) == ([] if claim is None else [Claim(OTHER, str(peer), bool(peer.namespace), **claim)])


@pytest.mark.parametrize(
    ("ready", "observed", "template", "claimed"),
    [
        ("True", 1, "kind: ConfigMap, name: settings", True),
        ("True", 1, "{{ x }}", False),
        ("True", 0, "{{ x }}", True),
        ("False", 1, "{{ x }}", True),
    ],
)
async def test_all_units_of_a_ready_parent_are_rendered_only_for_a_target_that_it_names(
    scene, ready, observed, template, claimed
):
    status = {"conditions": [{"type": "Ready", "status": ready, "observedGeneration": observed}]}
    spec = {"scope": "Tenant", "resources": [group(SLOW, template=template)]}
    scene.add_parent(parent("other", uid=OTHER, spec=spec, status=status))
    assert bool(await claims(scene)) is claimed


@pytest.mark.parametrize(
    ("desired", "controller", "related", "joins"),
    [
        (MAP, "operator", True, True),
        (MAP, "", False, False),
        (want(creation="Merge"), "", False, True),
        (want(creation="TakeOver"), "", False, False),
        (want(creation="Merge", condition="true"), "", False, False),
        (want(write_options=WriteOptions(owner={"uid": OTHER})), "", True, True),
        (want(write_options=WriteOptions(owner={"uid": OTHER})), "instance", True, True),
    ],
)
def test_a_target_is_kept_only_for_a_parent_that_can_take_it_over(desired, controller, related, joins):
    decision = decide(item(None, replace(live(hold()), controller=controller), record()), OWNER)
    assert _can_join(desired, decision, related=related) is joins


@pytest.mark.parametrize(
    ("fields", "compared"), [({}, False), ({"payload": "old"}, True), ({"reason": Reason.FIELD_TAKEN}, True)]
)
async def test_a_shared_target_is_compared_with_its_other_parents_after_a_change_or_a_conflict(scene, fields, compared):
    peer = scene.add_parent(other())
    shared = item(MAP, live(hold()), record(**fields), managed_by=(hold("deleted"), hold(OTHER)))
    _, found = await Peers(scene.plan_ctx, parent(), NOW).compare([item(want("unshared")), shared])
    assert found.desired.peers == (((peer.manager, ()),) if compared else ())


async def test_a_parent_with_another_condition_does_not_count_as_agreeing(scene):
    scene.add_parent(other(group(config_map("generated"), policy={"condition": "object == null"}), group(SETTINGS)))
    shared = [
        item(target, live(hold()), record(target, payload="old"), managed_by=(hold(OTHER),))
        for target in (want("generated"), MAP)
    ]
    compared = await Peers(scene.plan_ctx, parent(), NOW).compare(shared)
    assert [bool(target.desired.peers) for target in compared] == [False, True]


@pytest.mark.parametrize("few_namespaces", [0, 100])
async def test_an_edit_that_the_watch_has_not_delivered_claims_a_target(scene, monkeypatch, few_namespaces):
    monkeypatch.setattr("copyhold.manager.reconcile.plan.peers.FEW_NAMESPACES", few_namespaces)
    scene.add_parent(other(group(config_map("unrelated")), **TENANT))
    scene.add_parent(other(generation=2, **TENANT), cached=False)
    assert await claims(scene)


@pytest.mark.parametrize("readable", [True, False])
async def test_the_claim_of_a_tenant_is_checked_by_a_dry_run_as_its_service_account(scene, readable):
    scene.add_parent(other(**TENANT))
    scene.cluster.forbid("get controller" if readable else "get")
    await claims(scene)
    assert scene.cluster.sent == [("dry run", "solar-prod/default", OTHER)]
    [(manifest, sensitive)] = scene.cluster.checked
    assert ("data" in manifest, sensitive) == (readable, True)


@pytest.mark.parametrize(("refusal", "verb"), [(Forbidden("denied"), "delete"), (QuotaExceeded("quota", {}), "apply")])
async def test_a_shared_target_stays_only_for_a_tenant_that_could_create_it(scene, refusal, verb):
    scene.cluster.problems["dry run"] = refusal
    plan = removal(scene, scene.add_parent(other(**TENANT)))
    await prune(scene.ctx, await scene.state(parent(), record()), plan, save_nothing, NO_APPLIES)
    assert scene.cluster.sent == [(verb, ACCOUNT, ME)]


async def test_a_claimed_target_is_kept_and_checked_again(scene):
    scene.add_parent(other())
    state = await scene.state(parent(), record())
    result = await prune(scene.ctx, state, removal(scene), save_nothing, NO_APPLIES)
    assert (scene.cluster.sent, result.after[WHOLE]) == ([], SHORT_WAIT)
    kept = state.records[MAP.key]
    assert (kept.reason, kept.change.next_parents, kept.change.transfer_since) == (Reason.HANDOVER_PENDING, (OTHER,), ENDED)


@pytest.mark.parametrize(("fields", "after"), [({}, None), (TENANT, SHORT_WAIT)])
async def test_a_watched_target_is_polled_only_for_a_claim_with_a_time_limit(scene, fields, after):
    scene.plan_ctx.index.mark_synced("", "ConfigMap")
    scene.add_parent(other(**fields))
    result = await prune(scene.ctx, await scene.state(parent(), record()), removal(scene), save_nothing, NO_APPLIES)
    assert result.after.get(WHOLE) == after


async def test_a_claimed_target_that_changed_after_the_plan_is_planned_again_at_once(scene):
    scene.add_parent(other())
    plan = removal(scene)
    scene.plan_ctx.index.put("", "ConfigMap", scene.add_target(MAP, parent(), other()))
    result = await prune(scene.ctx, await scene.state(parent(), record()), plan, save_nothing, NO_APPLIES)
    assert result.after[MAP.unit] == 0


@pytest.mark.parametrize("newer", [parent(generation=2), parent(uid="recreated", **DELETING)])
async def test_an_outdated_parent_prunes_nothing(scene, newer):
    state = await scene.state(parent(), record())
    scene.add_parent(newer, cached=False)
    result = await prune(scene.ctx, state, removal(scene), save_nothing, NO_APPLIES)
    assert (scene.cluster.sent, result.after) == ([], {WHOLE: OUTDATED_DELAY})


async def test_a_removal_is_delayed_unless_the_parent_prunes_everything(scene):
    ctx = replace(scene.ctx, settings=ControllerSettings(patience=5.0))
    state = await scene.state(parent(), record())
    result = await prune(ctx, state, removal(scene), save_nothing, NO_APPLIES)
    assert (scene.cluster.sent, result.after) == ([], {MAP.unit: 5.0})
    await prune_all(ctx, state, save_nothing)
    assert scene.read(MAP) is None


async def test_a_stale_removal_is_planned_again_without_the_other_targets(scene):
    wanted = want("wanted")
    scene.add_target(wanted, parent())
    plan = removal(scene)
    scene.plan_ctx.index.mark_synced("", "ConfigMap")
    scene.plan_ctx.index.put("", "ConfigMap", scene.read(MAP))
    scene.add_target(MAP, parent())
    await prune(scene.ctx, await scene.state(parent(), record(), record(wanted)), plan, save_nothing, NO_APPLIES)
    assert scene.read(MAP) is None
    assert scene.read(wanted)


@pytest.mark.parametrize("stale", [True, False])
async def test_the_library_prunes_only_the_targets_that_have_ended(scene, stale):
    targets = [want("ended", until=ENDED), want("active", until=LATER), want("permanent")]
    for target in targets:
        scene.add_target(target, parent())
    state = await scene.state(parent(), *map(record, targets))
    plan = await note_ends(scene.plan_ctx, state, (), NOW)
    if stale:
        scene.add_target(targets[0], parent())
    await prune_ended(scene.ctx, state, plan)
    assert [target.key.name for target in targets if scene.read(target)] == ["active", "permanent"]


@pytest.mark.parametrize(
    ("groups", "namespace", "orphaned", "cause"),
    [
        ([group(SETTINGS, policy=ORPHAN)], "solar-dev", True, ""),
        ([group(SETTINGS, BROKEN, policy=ORPHAN), group(config_map("x"))], "solar-dev", True, ""),
        ([group(template="{{ x }}", policy=ORPHAN)], "solar-dev", True, ""),
        ([group(template="{{ x }}", policy=ORPHAN), group(SETTINGS)], "solar-dev", False, ""),
        ([group(SETTINGS, BROKEN, policy=ORPHAN), group(SETTINGS, BROKEN)], "solar-dev", False, "the template is broken"),
        ([group(config_map("{{ x }}"), policy=ORPHAN)], "solar-dev", False, ""),
        ([group(config_map("{{ x }}"), policy=ORPHAN)], "free", True, ""),
        ([group(SETTINGS, policy=ORPHAN), group(SETTINGS)], "free", False, "names it too"),
        ([group(SETTINGS, policy=ORPHAN | {"creation": "Never"})], "solar-dev", False, "creation"),
    ],
)
@pytest.mark.parametrize("written", [{}, {"uid": "", "pending": True}])
async def test_a_change_to_orphan_reaches_the_records_of_its_group(scene, groups, namespace, orphaned, cause, written):
    recorded = record(want(namespace=namespace, unit=namespace), **written)
    matched, unmatched = await match_orphans(scene.plan_ctx, other(*groups), {recorded.key: recorded}, NOW)
    assert [found.policy.deletion for found in matched.values()] == ([Deletion.ORPHAN] if orphaned else [])
    assert [cause in message for message in unmatched.values()] == ([True] if cause else [])


async def test_a_target_that_may_have_changed_to_orphan_is_kept(scene):
    groups = [group(SETTINGS, BROKEN, policy=ORPHAN), group(SETTINGS, BROKEN)]
    state = await scene.state(parent(spec={"resources": groups}), record())
    await record_choices(scene.ctx, state)
    result = await prune(scene.ctx, state, removal(scene), save_nothing, NO_APPLIES)
    assert (scene.cluster.sent, result.after[WHOLE]) == ([], SHORT_WAIT)


@pytest.mark.parametrize("forbidden", [[], ["delete"]])
async def test_the_finalizer_stays_as_long_as_a_target(scene, forbidden):
    scene.add_target(MAP, parent())
    scene.cluster.forbid(*forbidden)
    result = await reconcile(scene.ctx, await scene.state(parent(**DELETING), record()))
    assert result.finished == (scene.read(MAP) is None) == (not forbidden)


async def test_a_parent_whose_finalizer_a_user_has_removed_prunes_nothing(scene):
    scene.add_target(MAP, parent())
    state = await scene.state(parent(deletionTimestamp=ENDED, finalizers=["example.com/keep"]), record())
    assert (await reconcile(scene.ctx, state)).finished
    assert scene.cluster.sent == []


@pytest.mark.parametrize(("finalizers", "verb"), [([], "delete"), (["orphan"], "patch")])
async def test_a_parent_that_never_had_its_finalizer_respects_cascade_orphan(scene, finalizers, verb):
    scene.add_target(MAP, parent())
    await prune_without_finalizer(scene.ctx, await scene.state(parent(), record()), parent(finalizers=finalizers), prune_all)
    assert (scene.cluster.sent, scene.events) == ([(verb, ACCOUNT, ME)], [])


@pytest.mark.parametrize(
    ("deletion", "finalizers", "deletable"), [("Remove", [], True), ("Orphan", [], False), ("Remove", ["orphan"], False)]
)
async def test_targets_are_left_behind_after_the_grace_period_of_a_missing_account(scene, deletion, finalizers, deletable):
    written = [record(want(deletion=deletion)), record(want("pending"), uid="", pending=True)]
    absent = [record(want("refused"), uid=""), record(want("deleted"), reason=Reason.TERMINATING)]
    state = await scene.state(parent(finalizers=finalizers), *written, *absent)
    result = await give_up_without_account(scene.ctx, state)
    waiting = state.records[MAP.key]
    assert (waiting.ok, waiting.reason, ACCOUNT in waiting.message) == (False, Reason.ACCOUNT_MISSING, True)
    assert result.after == {WHOLE: scene.ctx.settings.account_grace}

    scene.now += timedelta(seconds=scene.ctx.settings.account_grace)
    await give_up_without_account(scene.ctx, state)
    [(*event, note)] = scene.events
    assert not state.records
    assert event == [state.parent, "Warning", Reason.TARGETS_LEFT_BEHIND]
    assert note.startswith(f"ServiceAccount {ACCOUNT} does not exist, so Copyhold left 2 targets")
    assert note.endswith(f"--parent {ME}")
    assert ("--delete" in note) is deletable


@pytest.mark.parametrize(
    ("existing", "reason", "problems"),
    [
        pytest.param("distributor", Reason.FORBIDDEN, {}, id="the ServiceAccount of the spec exists"),
        pytest.param("former", Reason.FORBIDDEN, {}, id="the recorded ServiceAccount exists"),
        pytest.param("unrelated", Reason.UNAVAILABLE, {}, id="a retry may succeed"),
        pytest.param("unrelated", Reason.FORBIDDEN, {"metadata": Unavailable("no response")}, id="unknown"),
    ],
)
async def test_a_target_that_may_still_be_pruned_is_not_left_behind(scene, existing, reason, problems):
    scene.add_target(want(existing, kind="ServiceAccount", namespace="platform"))
    state = await scene.state(parent(), record(account="platform/former", reason=reason))
    scene.cluster.problems = problems
    await give_up_without_account(replace(scene.ctx, settings=ControllerSettings(account_grace=0, patience=0.0)), state)
    assert MAP.key in state.records


async def test_a_target_without_a_known_service_account_is_not_left_behind(scene):
    scheduler = SingleCall(replace(scene.plan_ctx, settings=ControllerSettings(Accounts())))
    state = await scene.state(parent(), record(account=""))
    await give_up_without_account(
        replace(scene.ctx, scheduler=scheduler, settings=ControllerSettings(account_grace=0, patience=0.0)), state
    )
    assert state.records[MAP.key] == record(account="")


async def test_each_target_is_given_up_by_its_own_service_accounts(scene):
    scene.add_target(want("existing", kind="ServiceAccount", namespace="platform"))
    records = [record(want(name), account=f"platform/{name}") for name in ("existing", "missing", "also-missing")]
    state = await scene.state(parent(), *records)
    await give_up_without_account(replace(scene.ctx, settings=ControllerSettings(account_grace=0, patience=0.0)), state)
    assert [key.name for key in state.records] == ["existing"]


@pytest.mark.parametrize("shared", [False, True])
async def test_a_failed_dry_run_delays_only_its_own_target(scene, shared):
    scene.cluster.problems["dry run"] = Unavailable("the webhook has failed")
    peer = scene.add_parent(other(**TENANT))
    unclaimed = want("unclaimed")
    found = observe(scene.add_target(unclaimed, parent()))
    plan = removal(scene, *[peer] * shared)
    plan = plan.having((*plan.decisions, decide(item(None, found, record(unclaimed)), OWNER)))
    state = await scene.state(parent(), record(), record(unclaimed))

    await prune(scene.ctx, state, plan, save_nothing, NO_APPLIES)
    assert scene.cluster.sent == [("delete", ACCOUNT, ME)]
    assert f"it is kept {'' if shared else 'for up to 30 s '}until a dry run" in state.records[MAP.key].message
    assert not state.records[MAP.key].change.next_parents


@pytest.mark.parametrize(("applied", "claimed"), [({}, True), ({"f:data": {"f:theirs": {}}}, False)])
async def test_a_release_does_not_wait_for_a_broken_parent_that_has_applied_its_fields(scene, applied, claimed):
    plan = removal(scene, scene.add_parent(other(group(SETTINGS, BROKEN))))
    mine, theirs = scene.read(MAP)["metadata"]["managedFields"]
    mine["fieldsV1"]["f:data"] = {"f:mine": {}}
    theirs["fieldsV1"] |= applied
    assert bool(await Peers(scene.plan_ctx, parent(), NOW).claims(plan)) is claimed


def test_the_bindings_of_a_parent_that_cannot_render_are_still_judged():
    (decision,) = unrendered_bindings([record(), record(BINDING)])
    assert (decision.key, decision.item.known) == (BINDING.key, False)


async def test_a_failed_revocation_reports_its_people_and_its_reason(scene):
    scene.cluster.problems["get"] = Unavailable("no response")
    state = await scene.state(parent(), record(BINDING))
    [decision] = unrendered_bindings([record(BINDING)])
    people = frozenset({Person("User", "alice")})
    failed = await _remove_people(scene.ctx, state, OWNER, [(decision, people)])
    assert (failed[BINDING.key].people, failed[BINDING.key].reason) == (people, Reason.UNAVAILABLE)
