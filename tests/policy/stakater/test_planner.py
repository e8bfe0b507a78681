"""The planner's guarantees also apply to Template instances, with a shared field manager and all write options."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.intent import Creation, WriteOptions
from copyhold.apis.problems import Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.apply_body import to_apply
from copyhold.policy.plan.conflicts import conflict_basis
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import PRUNES, Decision, Item, Owner, Verb
from copyhold.policy.plan.peers import Proof
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.state.records import settle
from tests.support.build import FIELDS, INSTANCE, ME, OTHER, OWNER, SHARED_MANAGER, hold, item, live, record, want

MANNERS = st.builds(
    WriteOptions, retain=st.booleans(), take=st.booleans(), repair=st.booleans(), ignore=st.sampled_from([(), ("a",)])
)
DESIRED = st.builds(
    want,
    creation=st.just(Creation.MERGE),
    protect=st.just(False),
    force=st.just(True),
    write_options=MANNERS,
    body=st.sampled_from([{}, None]),
)
HOLDS = st.builds(
    hold,
    st.sampled_from([ME, OTHER, "uid-dead"]),
    st.sampled_from(["created", "adopted"]),
    fields=st.sampled_from([FIELDS, "x"]),
    manager_prefix=st.sampled_from([SHARED_MANAGER, "copyhold.dev/templateinstance", "copyhold.dev/globaltenantresource"]),
)
LIVES = st.builds(
    lambda holds, **rest: live(*holds, **rest),
    st.lists(HOLDS, max_size=3, unique_by=lambda one: one.manager),
    uid=st.sampled_from(["u1", "u2"]),
    version=st.sampled_from(["10", "11"]),
    terminating=st.booleans(),
    finalizers=st.sampled_from([(), (OUTPUT_FINALIZER,), ("example.com/keep", OUTPUT_FINALIZER)]),
)
RECORDS = st.builds(
    record,
    DESIRED,
    uid=st.sampled_from(["", "u1", "u2"]),
    created=st.booleans(),
    pending=st.booleans(),
    fields=st.sampled_from([FIELDS, "x"]),
    reason=st.sampled_from([Reason.SUCCEEDED, Reason.CONTROLLER_TAKEN, Reason.TAKEN_OVER, Reason.TERMINATING]),
    seen=st.sampled_from([None, conflict_basis(want(force=True), live())]),
)
OWNERS = st.sampled_from([INSTANCE, OWNER, replace(OWNER, manager=f"copyhold.dev/templateinstance/{ME}")])


@st.composite
def cases(draw: st.DrawFn) -> tuple[Item, Owner]:
    """Any item, and the parent that decides about it."""
    owner = draw(OWNERS)
    desired, remembered = draw(st.none() | DESIRED), draw(st.none() | RECORDS)
    if desired is None and remembered is None:
        remembered = draw(RECORDS)
    there = draw(st.none() | LIVES)
    living = tuple(one for one in there.others(owner.manager) if one.parent == OTHER) if there else ()
    of = item(
        desired,
        there,
        remembered,
        condition=draw(st.just(True) | st.just(Unavailable("the server is gone"))),
        known=desired is not None or draw(st.booleans()),
        proof=Proof.JOINABLE if living and draw(st.booleans()) else None,
        managed_by=living,
        namespace_terminating=draw(st.booleans()),
    )
    return of, owner


def _mine(of: Item, owner: Owner) -> bool:
    return of.live is not None and of.live.held_by(owner.manager) is not None


def _lets_go(decision: Decision) -> bool:
    """Whether the decision only removes Copyhold's finalizer from an object that another client has deleted."""
    return decision.verb is Verb.REMOVE and decision.reason is Reason.TERMINATING


@given(cases())
def test_only_an_object_with_proven_ownership_is_removed(case: tuple[Item, Owner]) -> None:
    of, owner = case
    decision = decide(of, owner)
    if decision.verb is Verb.REMOVE:
        recorded = of.record is not None and of.live is not None and of.record.uid == of.live.uid
        assert _mine(of, owner) or recorded
        assert _lets_go(decision) or not of.managed_by


@pytest.mark.parametrize(
    ("there", "verb", "reason"),
    [
        pytest.param(live(finalizers=()), Verb.SKIP, Reason.REPLACED, id="neither ownership proof nor finalizer"),
        pytest.param(live(finalizers=(OUTPUT_FINALIZER,)), Verb.REMOVE, Reason.NOT_WANTED, id="only the finalizer"),
        pytest.param(live(hold(manager_prefix=SHARED_MANAGER)), Verb.REMOVE, Reason.NOT_WANTED, id="only the ownership proof"),
    ],
)
def test_orphan_without_ownership_metadata_is_left_alone(there: Live, verb: Verb, reason: Reason) -> None:
    """In Template Operator's documentation, ownership needs the labels and the finalizer. A record is not enough."""
    known = record(want(), uid=there.uid, created=True)
    decision = decide(item(None, there, known), INSTANCE)
    assert (decision.verb, decision.reason) == (verb, reason)


@given(cases())
def test_render_failure_removes_nothing(case: tuple[Item, Owner]) -> None:
    of, owner = case
    decision = decide(of, owner)
    if not of.known and not _lets_go(decision):
        assert decision.verb not in PRUNES
        never_created = of.record and not of.record.uid and not of.record.pending and isinstance(of.condition, Problem)
        assert settle(decision, owner) == (None if never_created else of.record)


@given(cases())
def test_object_of_another_instance_with_the_same_field_manager_is_not_written(case: tuple[Item, Owner]) -> None:
    """An apply with the same field manager would silently end the other instance's ownership."""
    of, owner = case
    if any(one.manager == f"{SHARED_MANAGER}/{OTHER}" for one in of.managed_by) and owner is INSTANCE:
        assert not decide(of, owner).writes or _mine(of, owner)


@given(cases())
def test_only_terminating_or_unwanted_objects_are_deleted(case: tuple[Item, Owner]) -> None:
    of, owner = case
    decision = decide(of, owner)
    if decision.verb in PRUNES and of.desired is not None:
        assert _lets_go(decision)
        assert of.live is not None
        assert of.live.terminating


@given(cases())
def test_only_a_parent_with_an_output_finalizer_releases_a_terminating_object(case: tuple[Item, Owner]) -> None:
    of, owner = case
    if _lets_go(decide(of, owner)):
        assert owner.finalizer
        assert of.live is not None
        assert owner.finalizer in of.live.finalizers


@given(cases(), LIVES)
def test_second_reconcile_writes_nothing(case: tuple[Item, Owner], there: Live) -> None:
    of, owner = case
    if of.desired is None:
        return
    mine = replace(hold(), manager=owner.manager)
    there = replace(there, terminating=False, holdings=(mine,))
    decision = decide(item(of.desired, there, record(of.desired, uid=there.uid)), owner)
    assert (decision.verb, decision.reason, decision.writes) == (Verb.SKIP, Reason.UNCHANGED, False)


@given(cases())
def test_decision_without_a_write_is_stable(case: tuple[Item, Owner]) -> None:
    of, owner = case
    decision = decide(of, owner)
    memory = settle(decision, owner) if not decision.writes else None
    if decision.writes or (memory is None and of.desired is None):
        return
    again = decide(replace(of, record=memory), owner)
    assert (again.verb, again.reason) == (decision.verb, decision.reason)
    assert settle(again, owner) == memory


@given(cases())
def test_drift_alone_causes_no_write_if_repair_is_off(case: tuple[Item, Owner]) -> None:
    of, owner = case
    if of.desired is not None and not of.desired.write_options.repair:
        assert decide(of, owner).reason is not Reason.DRIFTED


def test_takeover_is_pinned_to_the_observed_version() -> None:
    """If two instances find the same object, the server refuses the second, which then sees the first."""
    of = item(want(write_options=WriteOptions(take=True), creation="Merge"), live(version="7"))
    assert to_apply(decide(of, INSTANCE), INSTANCE, pinned=True)["metadata"]["resourceVersion"] == "7"
    ours = replace(of, live=live(hold(manager_prefix=SHARED_MANAGER), version="7"))
    assert "resourceVersion" not in to_apply(decide(ours, INSTANCE), INSTANCE, pinned=True)["metadata"]
