"""The inventory records before and after a write always cover every object that may exist."""

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import Creation, Deletion
from copyhold.apis.problems import Blocked, Conflict, Forbidden, Gone, Invalid, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import MESSAGE_LIMIT, Record
from copyhold.apis.seen import RemovalDigest
from copyhold.policy.plan.conflicts import conflict_basis
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.plan.order import block_prunes
from copyhold.policy.plan.peers import Proof
from copyhold.policy.state.records import DELETED_NAMESPACE, first_record, joined_record, pending_record, settle
from tests.support.build import OWNER, hold, item, live, policy, record, want

WANT = want()
MINE = live(hold())
THEIRS = live()
ORPHAN = policy(deletion="Orphan")
LOST = Unavailable("the answer was lost", maybe_done=True)
NEVER_SENT = Unavailable("the connection was refused")


def settled(of: Item, problem: Problem | None = None) -> Record | None:
    """The record after the decision on this item, or after that decision failed."""
    return settle(decide(of, OWNER), OWNER, problem)


# Before a write.


@pytest.mark.parametrize(
    ("of", "why"),
    [
        pytest.param(item(WANT), "a create may succeed although its response is lost", id="create"),
        pytest.param(item(want(creation="Merge"), THEIRS), "an adoption may succeed although its response is lost", id="adopt"),
        pytest.param(
            item(WANT, MINE), "the inventory was lost, so the target must be recorded again", id="apply without an inventory"
        ),
        pytest.param(
            item(WANT, live(hold("uid-kin")), managed_by=(hold("uid-kin"),), proof=Proof.JOINABLE),
            "the parent becomes a co-owner",
            id="joining another parent",
        ),
        pytest.param(item(WANT, None, record(WANT, uid="", reason=Reason.FORBIDDEN)), "it was never created", id="failed before"),
    ],
)
def test_unrecorded_target_is_recorded_before_the_write(of: Item, why: str) -> None:
    announced = pending_record(decide(of, OWNER), OWNER)
    assert announced is not None, why
    assert (announced.pending, announced.account, announced.uid) == (True, "platform/distributor", ""), why


@pytest.mark.parametrize(
    ("of", "why"),
    [
        pytest.param(item(WANT, MINE, record(WANT, payload="old")), "the inventory has its UID", id="apply"),
        pytest.param(item(WANT, None, record(WANT)), "the inventory already lists it", id="recreate"),
        pytest.param(
            item(WANT, None, record(WANT, uid="", pending=True)), "it is already recorded as pending", id="already pending"
        ),
        pytest.param(item(None, MINE, record()), "a removal creates nothing", id="remove"),
        pytest.param(item(WANT, MINE, record(WANT)), "no request is sent", id="skip"),
        pytest.param(item(WANT, THEIRS), "no request is sent", id="conflict"),
    ],
)
def test_recorded_target_is_not_recorded_again(of: Item, why: str) -> None:
    assert pending_record(decide(of, OWNER), OWNER) is None, why


def test_a_first_record_has_the_wanted_policy_without_its_condition() -> None:
    """Cleanup evaluates no conditions."""
    first = first_record(want(condition="object == null", deletion="Orphan"))
    assert (first.policy.deletion, first.policy.condition, first.uid) == (Deletion.ORPHAN, None, "")


# After a decision that wrote nothing.

KEPT = [
    pytest.param(
        item(want(deletion="Orphan"), MINE, record(WANT, ok=False, message="m", seen=RemovalDigest("s"), reason=Reason.STALE)),
        {
            "ok": True,
            "reason": Reason.SUCCEEDED,
            "message": "",
            "seen": None,
            "policy": first_record(want(deletion="Orphan")).policy,
        },
        "an up-to-date target is recorded as a success with the current policy",
        id="unchanged",
    ),
    pytest.param(
        item(WANT, THEIRS),
        {"uid": "", "created": False, "ok": False, "reason": Reason.FOREIGN, "seen": conflict_basis(WANT, THEIRS)},
        "the conflict is reported, and no ownership is recorded",
        id="unmanaged, never owned",
    ),
    pytest.param(
        item(WANT, live(uid="u2"), record(WANT)),
        {"uid": "", "created": False, "pending": False, "ok": False, "reason": Reason.FOREIGN},
        "an unmanaged object replaced the target: the UID is cleared, so Copyhold cannot delete the object",
        id="unmanaged, replaces an owned target",
    ),
    pytest.param(
        item(WANT, None, condition=False),
        {"uid": "", "ok": True, "reason": Reason.CONDITION_NOT_MET, "message": "ConditionNotMet: apply skipped"},
        "a false condition is not a failure",
        id="condition false, absent",
    ),
    pytest.param(
        item(want(deletion="Orphan"), MINE, record(WANT), condition=False),
        {"uid": "u1", "created": True, "policy": ORPHAN},
        "Copyhold's labels and annotations follow the policy, so the inventory does too",
        id="condition false, owned",
    ),
    pytest.param(
        item(WANT, MINE, record(WANT, uid="", created=False, fields="", pending=True), condition=False),
        {"uid": "u1", "created": True, "fields": MINE.holdings[0].fields, "pending": False, "ok": True},
        "the create response was lost, and the managedFields entry proves that Copyhold created the object",
        id="condition false, owned by proof",
    ),
    pytest.param(
        item(WANT, live(uid="u2"), record(WANT), condition=False),
        {"created": False, "ok": True},
        "another object has the name now, and Copyhold did not create it",
        id="condition false, replaced",
    ),
    pytest.param(
        item(WANT, None, record(WANT, uid="", pending=True), condition=False),
        {"pending": True},
        "the result of the create request is still unknown",
        id="condition false, pending",
    ),
    pytest.param(
        item(WANT, MINE, record(WANT), namespace_terminating=True),
        {"uid": "u1", "ok": True, "reason": Reason.TERMINATING, "message": ""},
        "the target is deleted with its namespace: this is not a failure, and the record stays until then",
        id="namespace terminating, owned",
    ),
    pytest.param(
        item(WANT, live(hold(), terminating=True), record(WANT)),
        {"uid": "u1", "ok": False, "reason": Reason.TERMINATING},
        "a desired target is being deleted",
        id="object terminating",
    ),
    pytest.param(
        item(WANT, MINE, record(WANT), condition=Blocked(Reason.CONDITION_FAILED, "no such key")),
        {"uid": "u1", "created": True, "ok": False, "reason": Reason.CONDITION_FAILED, "message": "no such key"},
        "the error is reported, and the record is kept",
        id="condition failed",
    ),
]


@pytest.mark.parametrize(("of", "expected", "why"), KEPT)
def test_record_of_a_wanted_target_is_kept(of: Item, expected: dict[str, Any], why: str) -> None:
    after = settled(of)
    assert after is not None, why
    assert {name: getattr(after, name) for name in expected} == expected, why


@pytest.mark.parametrize(
    ("of", "why"),
    [
        pytest.param(item(None, None, record()), "the object is deleted", id="absent"),
        pytest.param(item(None, live(uid="u2"), record()), "another object has the name", id="replaced"),
        pytest.param(
            item(WANT, None, namespace_terminating=True), "it was never created and cannot be created", id="never created"
        ),
    ],
)
def test_record_of_a_deleted_target_is_dropped(of: Item, why: str) -> None:
    assert settled(of) is None, why


@pytest.mark.parametrize(
    ("of", "ok", "reason"),
    [
        pytest.param(item(None, live(hold(), terminating=True), record()), True, Reason.TERMINATING, id="being deleted"),
        pytest.param(
            item(None, MINE, record(), namespace_terminating=True), True, Reason.TERMINATING, id="namespace terminating"
        ),
        pytest.param(item(None, MINE, record(), known=False), True, Reason.SUCCEEDED, id="unresolved: unchanged"),
    ],
)
def test_record_is_kept_until_the_target_is_deleted(of: Item, ok: bool, reason: Reason) -> None:
    after = settled(of)
    assert after is not None
    assert (after.uid, after.ok, after.reason) == ("u1", ok, reason)


def test_removal_blocked_by_the_delete_budget_is_recorded_as_a_failure() -> None:
    (held,) = block_prunes([decide(item(None, MINE, record()), OWNER)], "annotate the parent")
    after = settle(held, OWNER)
    assert after == record(ok=False, reason=Reason.PRUNE_BLOCKED, message="annotate the parent")


def test_a_slowed_repair_is_shown() -> None:
    drifted = decide(item(WANT, live(hold(fields="x")), record(WANT)), OWNER)
    contested = replace(drifted, verb=Verb.SKIP, reason=Reason.CONTESTED, message="slowed down")
    assert settle(contested, OWNER) == record(WANT, ok=False, reason=Reason.CONTESTED, message="slowed down")


# After a failure.


def test_failed_change_keeps_the_deletion_policy_of_the_last_success() -> None:
    before = record(WANT)
    changed = want(deletion="Orphan", body={"data": {"a": "2"}})
    after = settled(item(changed, MINE, before), Invalid(Reason.INVALID, "data: expected string"))
    assert after == replace(before, ok=False, reason=Reason.INVALID, message="data: expected string")


@pytest.mark.parametrize(
    ("of", "problem", "pending"),
    [
        pytest.param(item(WANT), LOST, True, id="create, response lost"),
        pytest.param(item(WANT, None, record(WANT)), LOST, True, id="recreate, response lost"),
        pytest.param(item(WANT), NEVER_SENT, False, id="create, never arrived"),
        pytest.param(item(WANT), Stale("somebody was first"), False, id="create, already exists"),
        pytest.param(item(WANT), Forbidden("may not create"), False, id="create, refused"),
        pytest.param(
            item(WANT, None, record(WANT, uid="", pending=True)), NEVER_SENT, True, id="an earlier write is still pending"
        ),
        pytest.param(item(want(creation="Merge"), THEIRS), LOST, True, id="adopt, response lost"),
        pytest.param(item(WANT, MINE, record(WANT, payload="old")), LOST, False, id="apply, with a recorded UID"),
    ],
)
def test_write_with_an_unknown_result_stays_pending(of: Item, problem: Problem, pending: bool) -> None:
    after = settled(of, problem)
    assert after is not None
    assert after.pending is pending


@pytest.mark.parametrize(
    ("problem", "reason"),
    [
        (Invalid(Reason.APPLY_UNSUPPORTED, "m"), Reason.APPLY_UNSUPPORTED),
        (Blocked(Reason.REFUSED, "m"), Reason.REFUSED),
        (Forbidden("m"), Reason.FORBIDDEN),
        (Unavailable("m"), Reason.UNAVAILABLE),
        (Stale("m"), Reason.STALE),
        (Gone("m"), Reason.STALE),
    ],
)
def test_a_failure_has_the_reason_of_its_problem(problem: Problem, reason: Reason) -> None:
    after = settled(item(WANT), problem)
    assert after is not None
    assert (after.ok, after.reason, after.message, after.account) == (False, reason, "m", "platform/distributor")


def test_a_conflict_names_field_and_manager_and_waits() -> None:
    problem = Conflict("conflict", {".spec.replicas": "hpa", ".data.a": "kubectl"})
    after = settled(item(WANT, MINE, record(WANT, payload="old")), problem)
    assert after is not None
    assert after.message == (
        ".data.a is owned by field manager 'kubectl'; .spec.replicas is owned by field manager 'hpa': "
        "remove the field from the template, or set policy.force: true to overwrite it"
    )
    assert (after.reason, after.seen) == (Reason.FIELD_TAKEN, conflict_basis(WANT, MINE))


@pytest.mark.parametrize("managers", ["kubectl, copyhold.dev/tenantresource/u", "copyhold.dev/tenantresource/u, kubectl"])
def test_force_is_not_advised_if_a_parent_is_among_the_owners_of_a_field(managers):
    after = settled(item(WANT, MINE, record(WANT, payload="old")), Conflict("conflict", {".data.a": managers}))
    assert after.message.endswith("set the same value in both parents, or remove the field from one")


@pytest.mark.parametrize(
    "of",
    [
        pytest.param(item(WANT, MINE, record(WANT, payload="old")), id="apply"),
        pytest.param(item(want(creation="Merge"), THEIRS), id="adopt"),
        pytest.param(item(WANT, live(hold("uid-kin")), managed_by=(hold("uid-kin"),), proof=Proof.JOINABLE), id="join"),
    ],
)
def test_a_conflict_is_not_tried_again_before_something_changes(of: Item) -> None:
    after = settled(of, Conflict("conflict", {".data.a": "kubectl"}))
    again = decide(replace(of, record=after), OWNER)
    assert (again.verb, again.reason, again.writes) == (Verb.CONFLICT, Reason.FIELD_TAKEN, False)
    assert settle(again, OWNER) == after


def test_parent_that_joins_a_created_target_owns_it_despite_a_field_conflict() -> None:
    before, after = live(hold("uid-kin")), live(hold("uid-kin"), hold(), version="11")
    decision = decide(item(WANT, before, managed_by=before.holdings, proof=Proof.JOINABLE), OWNER)
    assert decision.joins
    remembered = joined_record(
        decision, OWNER, Conflict("taken", {".data.a": "copyhold.dev/globaltenantresource/uid-kin"}), after
    )
    assert (remembered.uid, remembered.created, remembered.pending, remembered.ok) == (after.uid, True, False, False)
    assert (remembered.reason, remembered.seen) == (Reason.FIELD_TAKEN, conflict_basis(WANT, after))
    assert decide(item(WANT, after, remembered), OWNER).verb is Verb.CONFLICT
    assert decide(item(WANT, live(hold(), version="12"), remembered), OWNER).verb is Verb.APPLY


def test_a_refused_create_in_a_terminating_namespace_is_no_failure() -> None:
    going = Forbidden("namespace is being terminated", namespace_terminating=True)
    assert settled(item(WANT), going) is None
    after = settled(item(WANT, None, record(WANT)), going)
    assert after is not None
    assert (after.ok, after.reason) == (True, Reason.TERMINATING)


def test_failed_removal_keeps_the_record() -> None:
    after = settled(item(None, MINE, record()), Forbidden("may not delete"))
    assert after == record(ok=False, reason=Reason.FORBIDDEN, message="may not delete")


def test_message_length_is_limited() -> None:
    after = settled(item(WANT), Blocked(Reason.REFUSED, "x" * 100_000))
    assert after is not None
    assert len(after.message) == MESSAGE_LIMIT
    assert after.message.endswith(" ...")


PROBLEMS = st.sampled_from([LOST, NEVER_SENT, Stale("s"), Gone("g"), Forbidden("f"), Invalid(Reason.INVALID, "i")])
ITEMS = st.builds(
    item,
    st.builds(want, creation=st.sampled_from(Creation), deletion=st.sampled_from(Deletion)),
    st.sampled_from([None, MINE, THEIRS, live(hold(), uid="u2")]),
    st.none() | st.builds(record, uid=st.sampled_from(["", "u1"]), pending=st.booleans(), created=st.booleans()),
    condition=st.booleans(),
)


@given(ITEMS, PROBLEMS)
def test_failure_never_drops_a_record(of: Item, problem: Problem) -> None:
    decision: Decision = decide(of, OWNER)
    after = settle(decision, OWNER, problem)
    assert after is not None
    before = of.record or first_record(want())
    assert (after.uid, after.created, after.key) == (before.uid, before.created, of.key)
    assert after.pending or not before.pending


@pytest.mark.parametrize(
    ("problem", "namespace", "hint"),
    [(Forbidden("no"), "solar-dev", f"; {DELETED_NAMESPACE}"), (Forbidden("no"), "", ""), (NEVER_SENT, "solar-dev", "")],
)
def test_the_library_reports_an_unwanted_target_that_it_cannot_read(problem: Problem, namespace: str, hint: str) -> None:
    library = replace(OWNER, manager=hold(kind="example.com/widget").manager)
    before = record(want(namespace=namespace))
    after = settle(decide(item(None, None, before, condition=problem, known=False), library), library)
    assert after == replace(before, ok=False, reason=problem.reason, message=f"{problem}{hint}")


@pytest.mark.parametrize(
    ("before", "reason", "ok"),
    [
        (record(), Reason.ROLLOUT_PENDING, True),
        (record(ok=False, reason=Reason.PRUNE_BLOCKED), Reason.ROLLOUT_PENDING, True),
        (record(ok=False, reason=Reason.FORBIDDEN), Reason.ROLLOUT_PENDING, False),
        (record(), Reason.HANDOVER_PENDING, True),
    ],
)
def test_a_waiting_removal_is_no_failure_but_a_wave_does_not_hide_one(before: Record, reason: Reason, ok: bool) -> None:
    assert settle(Decision(item(None, MINE, before), Verb.SKIP, reason), OWNER) == replace(before, ok=ok, reason=reason)


@pytest.mark.parametrize("blocks", [{"blocks_namespace": True}, {"blocks": frozenset({WANT.key})}])
def test_a_parent_that_blocks_a_deletion_does_not_wait_for_a_terminating_target(blocks: dict[str, Any]) -> None:
    owner = replace(OWNER, **blocks)
    assert settle(decide(item(None, live(hold(), terminating=True), record()), owner), owner) is None
