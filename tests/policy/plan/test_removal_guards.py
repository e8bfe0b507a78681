"""The pure guards against a wrong removal: the removal rule, departures, changes and confirmations."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Group, ScopeKind
from copyhold.apis.meta import CONFIRM_PRUNE
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, PendingChange
from copyhold.apis.seen import RemovalDigest
from copyhold.apis.selector import Selector
from copyhold.policy.plan.changes import number_plan, with_pending_change
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.budget import within_budget
from copyhold.policy.prune.confirmations import confirmed_records, delays
from copyhold.policy.prune.evidence import Claim
from copyhold.policy.prune.expiry import with_ends
from copyhold.policy.prune.handover import needs_poll
from copyhold.policy.prune.orphaning import orphan_groups
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.ssa.origin import Origin
from copyhold.policy.write.recreation import may_recreate
from tests.support.build import OTHER, OWNER, hold, item, live, parent, record, want
from tests.support.evidence import evidence
from tests.support.policy.removal_guards import CASCADE_ORPHAN, index, judged
from tests.support.policy.tenancy import RESERVED, WORLD, intent
from tests.support.pruning import ENDED, MAP, NOW
from tests.support.stage import config_map, group

GOLD = Selector.of({"plan": "gold"})


@pytest.mark.parametrize(
    ("target", "facts", "verb", "reason"),
    [
        (MAP, {"parent": CASCADE_ORPHAN}, Verb.ORPHAN, Reason.NOT_WANTED),
        (want(until=ENDED), {"parent": CASCADE_ORPHAN}, Verb.REMOVE, Reason.NOT_WANTED),
        (MAP, {"parent": parent(finalizers=["orphan"])}, Verb.REMOVE, Reason.NOT_WANTED),
        (MAP, {"parent": CASCADE_ORPHAN, "terminating": True}, Verb.SKIP, Reason.TERMINATING),
        (MAP, {"unmatched": {MAP.key: "unclear"}}, Verb.SKIP, Reason.ORPHAN_UNMATCHED),
        (want(deletion="Orphan"), {"unmatched": {MAP.key: "unclear"}}, Verb.ORPHAN, Reason.NOT_WANTED),
        (MAP, {"postponed": lambda decision: decision.key == MAP.key}, Verb.SKIP, Reason.ROLLOUT_PENDING),
        (MAP, {"managed_by": (hold(OTHER),), "claims": {MAP.key: [Claim(OTHER, "", False)]}}, Verb.SKIP, Reason.HANDOVER_PENDING),
        (MAP, {"managed_by": (hold(OTHER),)}, Verb.RELEASE, Reason.HELD_BY_ANOTHER),
    ],
)
def test_the_removal_rule_orphans_postpones_or_allows(target, facts, verb, reason):
    decision = judged(record(target), **facts)
    assert (decision.verb, decision.reason) == (verb, reason)


@pytest.mark.parametrize(
    ("claim", "polls"),
    [
        (Claim(OTHER, "", tenant=False), False),
        (Claim(OTHER, "", tenant=False, rendered=False), True),
        (Claim(OTHER, "", tenant=True), True),
        (Claim(OTHER, "", tenant=True, permitted=False), False),
        (Claim(OTHER, "", tenant=True, permitted=None), True),
    ],
)
def test_only_a_claim_that_can_end_without_an_event_is_polled(claim, polls):
    assert needs_poll(judged(record(), claims={MAP.key: [claim]}), evidence(claims={MAP.key: [claim]})) is polls


def test_a_target_whose_claims_have_ended_is_not_polled():
    waiting = judged(record(), claims={MAP.key: [Claim(OTHER, "", tenant=True)]})
    assert not needs_poll(waiting, evidence())


@pytest.mark.parametrize(("name", "allowed"), [("copyhold-system", False), ("other", True)])
def test_the_namespace_of_the_controller_is_not_recreated(name, allowed):
    owner = replace(OWNER, title="parent", controller_namespace="copyhold-system")
    target = item(want(name, kind="Namespace", namespace=""), live(hold()))
    assert may_recreate(Decision(target, Verb.APPLY, Reason.CHANGED, created=True), owner) is allowed


@pytest.mark.parametrize(
    ("scope", "namespace", "unit", "tenant", "left"),
    [
        (intent(), "solar-dev", "solar-dev", "solar", False),
        (intent(), "free", "free", "solar", True),
        (intent(), "free", SHARED, "", True),
        (intent(), "copyhold-system", "copyhold-system", "solar", True),
        (intent(), "", "free", "solar", True),
        (intent(), "", "free", "free", True),
        (intent(), "", "solar-dev", "solar", False),
        (intent(), "", "solar", "solar", False),
        (intent(), "", SHARED, "solar", False),
        (intent(), "", "", "solar", False),
        (intent(home="solar-dev"), "free", "free", "solar", True),
        (intent(home="uncached"), "free", "free", "solar", False),
        (intent(ScopeKind.NONE), "free", "free", "solar", False),
        (intent(ScopeKind.TENANT, tenants=GOLD), "", "solar", "solar", False),
        (intent(ScopeKind.TENANT, tenants=GOLD), "", "lunar", "lunar", True),
        (intent(ScopeKind.TENANT), "", "deleted", "deleted", True),
        (intent(ScopeKind.TENANT), "", "", "", False),
    ],
)
def test_a_target_has_left_only_if_that_is_certain(scope, namespace, unit, tenant, left):
    scope = replace(scope, groups=(Group(""),))
    recorded = record(want(namespace=namespace, unit=unit), tenant=tenant)
    assert departures(scope, WORLD, RESERVED)(recorded) is left
    assert not departures(scope, replace(WORLD, unknown="forbidden"), RESERVED)(recorded)
    assert not departures(scope, replace(WORLD, unclear=frozenset({"solar"})), RESERVED)(recorded)


@pytest.mark.parametrize(
    ("known", "unit", "before", "after"),
    [
        pytest.param(True, "other", None, PendingChange(5), id="withdrawn"),
        pytest.param(True, "other", PendingChange(2), PendingChange(2), id="withdrawn earlier"),
        pytest.param(True, "other", PendingChange(2, 2, "p"), PendingChange(5), id="withdrawn after a failure"),
        pytest.param(False, "solar-dev", None, PendingChange(5), id="a render error in a unit that changes"),
        pytest.param(False, "other", None, None, id="a render error in another unit"),
        pytest.param(False, "solar-dev", PendingChange(2, 2, "p"), PendingChange(2, 2, "p"), id="a render error after a failure"),
    ],
)
def test_a_target_keeps_the_number_of_the_plan_that_withdrew_it(known, unit, before, after):
    old = record(want(unit=unit), change=before)
    decisions = decide(item(None, live(hold()), old, known=known), OWNER), decide(item(want(kind="Secret")), OWNER)
    plan = number_plan(Plan(OWNER, decisions), index(old, record(want("latest"), change=PendingChange(4))))
    assert plan.decisions[0].item.record.change == after


@pytest.mark.parametrize(
    ("before", "after"),
    [
        pytest.param(None, PendingChange(5, 5, MAP.digest), id="new"),
        pytest.param(record(), None, id="unchanged"),
        pytest.param(record(payload="old"), PendingChange(5, 5, MAP.digest), id="changed"),
        pytest.param(record(payload="", ok=False), PendingChange(5, 5, MAP.digest), id="never applied"),
        pytest.param(record(payload="old", ok=False), PendingChange(5, 0, MAP.digest), id="failed before"),
        pytest.param(record(payload="old", fields="other"), PendingChange(5, 0, MAP.digest), id="drifted before"),
        pytest.param(
            record(payload="old", change=PendingChange(3, 2, MAP.digest)), PendingChange(3, 2, MAP.digest), id="retried"
        ),
        pytest.param(record(payload="old", change=PendingChange(3, 2, "p")), PendingChange(5, 2, MAP.digest), id="changed again"),
        pytest.param(record(payload="old", change=PendingChange(3)), PendingChange(5, 5, MAP.digest), id="rendered again"),
    ],
)
def test_a_failed_target_keeps_the_number_of_the_plan_that_first_tried_its_manifest(before, after):
    decision = Decision(item(MAP, live(hold()), before), Verb.APPLY, Reason.CHANGED)
    assert with_pending_change(decision, record(ok=False), Plan(OWNER, (), number=5)).change == after


@pytest.mark.parametrize(("uid", "confirmed"), [("u1", Reason.RECREATE_BLOCKED), ("u2", "")])
def test_a_confirmation_does_not_pass_to_the_recreated_object(uid, confirmed):
    before = record(change=PendingChange(3, 3, MAP.digest, confirmed=Reason.RECREATE_BLOCKED))
    decision = Decision(item(MAP, live(hold()), before), Verb.APPLY, Reason.CHANGED)
    assert with_pending_change(decision, record(ok=False, uid=uid), Plan(OWNER, (), number=5)).change.confirmed == confirmed


@pytest.mark.parametrize("reason", [Reason.REPLACEMENT_PENDING, Reason.RECREATE_BLOCKED])
def test_an_annotation_confirms_exactly_the_reported_deletions_once(reason):
    waiting = record(reason=reason, change=PendingChange(3))
    [(_, message)] = delays(parent(), index(waiting))
    digest = message.rpartition("=")[2]
    annotated = parent(annotations={CONFIRM_PRUNE: digest})
    confirmed = replace(waiting, seen=RemovalDigest(digest), change=PendingChange(3, confirmed=reason))
    assert confirmed_records(annotated, index(waiting)) == {MAP.key: confirmed}

    assert not confirmed_records(annotated, index(confirmed))
    assert not confirmed_records(annotated, index(replace(waiting, uid="u2")))
    assert not confirmed_records(annotated, index(waiting, record(want("more"), reason=reason)))
    expired = parent(annotations={CONFIRM_PRUNE: digest}, status={"expiredConfirmation": digest})
    assert not confirmed_records(expired, index(waiting))


def test_without_a_delete_budget_a_confirmation_ends_with_its_generation():
    waiting = index(record(reason=Reason.RECREATE_BLOCKED))
    first, second = (list(delays(parent(kind="ResourcePermit", generation=number), waiting)) for number in (1, 2))
    assert first != second


def test_the_delete_budget_accepts_the_annotation_until_it_has_expired():
    records = index(*(record(want(f"target-{number}")) for number in range(11)))
    plan = Plan(OWNER, tuple(decide(item(None, live(hold()), known), OWNER) for known in records.values()))
    digest = within_budget(plan, parent(), records, (), NOW, bool).message.rpartition("=")[2]

    def allowed(**status):
        annotated = parent(annotations={CONFIRM_PRUNE: digest}, status=status)
        return len(within_budget(plan, annotated, records, (), NOW, bool).plan.removals)

    assert allowed() == allowed(expiredConfirmation="") == 11
    assert allowed(expiredConfirmation=digest) == 0


@pytest.mark.parametrize(
    ("fields", "replacement"),
    [
        pytest.param({"uid": ""}, "new", id="never tried"),
        pytest.param({"change": PendingChange(1)}, "new", id="rendered again"),
        pytest.param({"uid": "", "change": PendingChange(1, 1, "p")}, "", id="failed earlier"),
    ],
)
def test_a_target_that_failed_earlier_exempts_no_removal_from_the_budget(fields, replacement):
    new = record(want("new"), **fields)
    decisions = decide(item(None, live(hold()), record()), OWNER), decide(item(want("new"), None, new), OWNER)
    [removal] = number_plan(Plan(OWNER, decisions), index(record(), new)).removals
    assert removal.item.record.change.replacement == replacement


def test_a_second_change_to_orphan_is_noticed():
    def digest(*deletions):
        groups = [group(config_map(f"target-{at}"), policy={"deletion": deletion}) for at, deletion in enumerate(deletions)]
        return orphan_groups(parent(spec={"resources": groups}))

    assert digest("Remove") == ""
    assert digest("Orphan") == digest("Orphan", "Remove") != digest("Orphan", "Orphan")


@pytest.mark.parametrize("deletion", ["Remove", "Orphan"])
def test_a_cluster_scoped_target_that_states_a_namespace_ends_with_the_policy_of_its_group(deletion):
    stated = want(kind="ClusterRoleBinding", until=ENDED, deletion=deletion)
    recorded = record(want(kind="ClusterRoleBinding", namespace=""))
    ended = with_ends(index(recorded), [Group("", stated.policy, rendered=(stated.manifest,))], NOW)[recorded.key]
    assert (ended.policy.until, ended.policy.deletion) == (ENDED, deletion)


@pytest.mark.parametrize(
    ("holder", "exists", "verb"),
    [
        pytest.param(hold(OTHER), False, Verb.REMOVE, id="a deleted parent of the same kind"),
        pytest.param(hold(OTHER), True, Verb.SKIP, id="an existing parent"),
        pytest.param(hold(OTHER, kind="tenantresource"), False, Verb.SKIP, id="a parent of another kind"),
    ],
)
def test_a_restored_target_without_a_title_is_pruned_only_if_a_predecessor_wrote_it(holder, exists, verb):
    origin = Origin(OTHER, "ConfigMap./settings", created=True, user="system:serviceaccount:platform:distributor")
    restored = replace(live(holder, uid="u2"), origins=(origin,))
    target = item(None, restored, record(), managed_by=(holder,) if exists else ())
    assert decide(target, replace(OWNER, title="parent")).verb == verb


@pytest.mark.parametrize(
    ("kind", "blocks", "verb"),
    [("Secret", False, Verb.REMOVE), ("PersistentVolumeClaim", False, Verb.SKIP), ("PersistentVolumeClaim", True, Verb.ORPHAN)],
)
def test_only_data_waits_without_a_limit_for_a_failing_dry_run(kind, blocks, verb):
    offered = record(want(kind=kind), change=PendingChange(1, transfer_since="2000-01-01T00:00:00Z"))
    claims = {offered.key: [Claim(OTHER, "", tenant=True, permitted=None)]}
    assert judged(offered, records=index(offered), claims=claims, blocks_namespace=blocks).verb == verb


def test_people_lose_their_access_without_a_second_dry_run():
    claims = {MAP.key: [Claim(OTHER, "", tenant=True, permitted=None)]}
    assert judged(record(), claims=claims, people={MAP.key: frozenset()}).verb == Verb.REMOVE


def test_a_limited_wait_for_a_tenant_warns_of_the_deletion_of_data():
    data = record(want(kind="PersistentVolumeClaim"))
    assert "deleted with its data" in judged(data, claims={data.key: [Claim(OTHER, "", tenant=True)]}).message
