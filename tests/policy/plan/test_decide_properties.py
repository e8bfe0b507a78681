"""The rules that the planner's decision follows for every item."""

from dataclasses import replace

from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import Creation, Deletion
from copyhold.apis.problems import Unavailable
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.conflicts import conflict_basis
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import PRUNES, Item, Verb
from copyhold.policy.plan.peers import Proof
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.state.records import settle
from tests.support.build import FIELDS, ME, OTHER, OWNER, hold, item, live, record, want

UNREADABLE = Unavailable("the server is gone")

DESIRED = st.builds(
    want,
    creation=st.sampled_from(Creation),
    deletion=st.sampled_from(Deletion),
    protect=st.booleans(),
    force=st.booleans(),
    body=st.sampled_from([{"data": {"a": "1"}}, {"data": {"a": "2"}}]),
)
HOLDS = st.builds(
    hold, st.sampled_from([ME, OTHER, "uid-dead"]), st.sampled_from(["created", "adopted"]), fields=st.sampled_from([FIELDS, "x"])
)
LIVES = st.builds(
    lambda holds, **rest: live(*holds, **rest),
    st.lists(HOLDS, max_size=3, unique_by=lambda one: one.manager),
    uid=st.sampled_from(["u1", "u2"]),
    version=st.sampled_from(["10", "11"]),
    terminating=st.booleans(),
)
RECORDS = st.builds(
    record,
    DESIRED,
    uid=st.sampled_from(["", "u1", "u2"]),
    created=st.booleans(),
    pending=st.booleans(),
    fields=st.sampled_from([FIELDS, "x"]),
    ok=st.booleans(),
    reason=st.sampled_from([Reason.SUCCEEDED, Reason.FIELD_TAKEN, Reason.FOREIGN, Reason.TERMINATING, Reason.UNAVAILABLE]),
    seen=st.sampled_from([None, *(conflict_basis(want(force=force), live()) for force in (False, True))]),
)


@st.composite
def items(draw: st.DrawFn) -> Item:
    """Any item: a desired or recorded target, with any live object and any circumstances."""
    desired, remembered = draw(st.none() | DESIRED), draw(st.none() | RECORDS)
    if desired is None and remembered is None:
        remembered = draw(RECORDS)
    there = draw(st.none() | LIVES)
    living = tuple(one for one in there.others(OWNER.manager) if one.parent == OTHER) if there else ()
    return item(
        desired,
        there,
        remembered,
        condition=draw(st.booleans() | st.just(UNREADABLE)),
        known=desired is not None or draw(st.booleans()),
        proof=Proof.JOINABLE if living and draw(st.booleans()) else None,
        managed_by=living,
        namespace_terminating=draw(st.booleans()),
    )


def _proven(of: Item) -> bool:
    return of.live is not None and of.live.held_by(OWNER.manager) is not None


def _is_managed(of: Item) -> bool:
    answered = of.record is not None and of.live is not None and bool(of.record.uid) and of.record.uid == of.live.uid
    return _proven(of) or answered


@given(items())
def test_every_item_has_a_deterministic_decision(of: Item) -> None:
    assert decide(of, OWNER) == decide(of, OWNER)


@given(items())
def test_only_an_unshared_created_target_is_removed(of: Item) -> None:
    if decide(of, OWNER).verb is not Verb.REMOVE:
        return
    mine = of.live.held_by(OWNER.manager) if of.live else None
    remembered = of.record is not None and of.live is not None and of.record.uid == of.live.uid and of.record.created
    assert of.desired is None
    assert of.known
    assert _is_managed(of)
    assert not of.managed_by
    assert remembered or (mine is not None and mine.mark == "created")
    assert of.record is None or of.record.policy.deletion is Deletion.REMOVE


@given(items())
def test_only_a_managed_object_is_removed_released_or_orphaned(of: Item) -> None:
    assert decide(of, OWNER).verb not in PRUNES or (_is_managed(of) and of.desired is None and of.known)


@given(items())
def test_nothing_is_created_over_a_live_object(of: Item) -> None:
    verb = decide(of, OWNER).verb
    assert verb is not Verb.CREATE or of.live is None
    assert verb not in (Verb.ADOPT, Verb.APPLY, *PRUNES) or of.live is not None


@given(items())
def test_unmanaged_object_is_written_only_if_the_policy_allows_it(of: Item) -> None:
    decision = decide(of, OWNER)
    if decision.writes and of.live is not None and not _is_managed(of):
        assert of.desired is not None
        creation = of.desired.policy.creation
        assert of.is_joinable or creation is Creation.MERGE or (creation is Creation.TAKE_OVER and not of.managed_by)


@given(items())
def test_false_or_failed_condition_writes_no_content(of: Item) -> None:
    if of.desired is None or of.condition is True:
        return
    decision = decide(of, OWNER)
    assert decision.verb is Verb.SKIP
    assert not decision.metadata_only or (of.condition is False and _is_managed(of))  # the recorded UID is a proof too


@given(items())
def test_nothing_is_removed_while_the_desired_state_is_unresolved(of: Item) -> None:
    unknown = replace(of, desired=None, known=False, record=of.record or record())
    decision = decide(unknown, OWNER)
    assert (decision.verb, decision.reason) == (Verb.SKIP, Reason.UNRESOLVED)
    assert unknown.record is not None
    never_created = not unknown.record.uid and not unknown.record.pending and of.condition is UNREADABLE
    assert settle(decision, OWNER) == (None if never_created else unknown.record)


@given(items())
def test_nothing_is_written_to_a_terminating_object_or_namespace(of: Item) -> None:
    decision = decide(of, OWNER)
    assert not (of.namespace_terminating and decision.writes)
    assert not (of.live is not None and of.live.terminating and decision.writes)


@given(items(), DESIRED, LIVES)
def test_record_that_matches_the_live_and_desired_state_gives_skip(of: Item, desired: Desired, there: Live) -> None:
    created = decide(of, OWNER).created or desired.policy.creation is Creation.TAKE_OVER
    mine = hold(mark="created" if created else "adopted")
    there = replace(there, terminating=False, holdings=(mine, *there.others(OWNER.manager)))
    remembered = record(desired, uid=there.uid, created=mine.mark == "created", fields=mine.fields)
    decision = decide(item(desired, there, remembered), OWNER)
    assert (decision.verb, decision.reason, decision.writes) == (Verb.SKIP, Reason.UNCHANGED, False)


@given(items())
def test_decision_without_a_write_is_stable(of: Item) -> None:
    decision = decide(of, OWNER)
    if decision.writes:
        return
    memory = settle(decision, OWNER)
    if memory is None and of.desired is None:
        return
    again = decide(replace(of, record=memory), OWNER)
    assert (again.verb, again.reason, again.writes) == (decision.verb, decision.reason, False)
    assert settle(again, OWNER) == memory
