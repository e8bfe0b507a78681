"""What the record of a withdrawn or changed target contains."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Deletion, GroupRef, Pace
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange
from copyhold.policy.plan.changes import is_replaced, number_plan, with_pending_change
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan
from tests.support.build import OWNER, hold, item, live, record, want
from tests.support.policy.removal_guards import index

FIFTH = Plan(OWNER, (), number=5)


def withdrawn(old, *wanted, **options):
    """The record of `old` in a plan that renders only `wanted`."""
    decisions = tuple(decide(one, OWNER) for one in (*wanted, item(None, live(hold()), old)))
    [removal] = number_plan(Plan(OWNER, decisions), index(old), **options).removals
    return removal.item.record


def in_group(group_id, name, **rules):
    return replace(want(name, **rules), groups=(GroupRef("spec.resources[0]", id=group_id),))


@pytest.mark.parametrize(("present", "group_id"), [("", "old"), ("aa", "a"), ("ab", "old")])
def test_a_withdrawn_target_follows_its_edited_group_if_the_remaining_targets_agree(present, group_id):
    targets = [in_group(group, f"target-{at}") for at, group in enumerate(present)]
    remaining = [item(target, live(hold()), record(target, group_id="old")) for target in targets]
    assert withdrawn(record(group_id="old"), *remaining).group_id == group_id


@pytest.mark.parametrize(
    ("old", "new", "group_id", "replaced"),
    [
        (Pace.IMMEDIATE, Pace.WAVES, "other", False),
        (Pace.IMMEDIATE, Pace.WAVES, "same", True),
        (Pace.IMMEDIATE, Pace.IMMEDIATE, "other", True),
        (Pace.WAVES, Pace.WAVES, "other", True),
    ],
)
def test_another_group_with_waves_does_not_replace_an_immediate_target(old, new, group_id, replaced):
    recorded = record(want(rollout=old), group_id="same")
    assert is_replaced(withdrawn(recorded, item(in_group(group_id, "new", rollout=new)))) is replaced


def test_a_target_keeps_its_replacement_after_that_is_applied():
    new = want("new")
    first = withdrawn(record(want("a-5f7h2k9m")), item(want("generated", condition="object == null")), item(new))
    assert withdrawn(first, item(new, live(hold()), record(new))).change.replacement == "new"


def test_a_withdrawal_records_that_it_follows_another_object():
    assert withdrawn(record(basis="b"), follows=lambda one: one.basis == "b").change.follows


@pytest.mark.parametrize("wait", [True, False])
def test_an_applied_change_is_unfinished_only_if_its_health_is_awaited(wait):
    target = want(kind="Deployment", api="apps/v1", wait=wait)
    assert bool(with_pending_change(decide(item(target), OWNER), record(target), FIFTH).change) is wait


@pytest.mark.parametrize("deletion", Deletion)
def test_a_change_to_orphan_is_recorded_although_the_apply_has_failed(deletion):
    decision = decide(item(want(deletion=deletion), None, record(payload="old")), OWNER)
    assert with_pending_change(decision, record(ok=False), FIFTH).policy.deletion is deletion


@pytest.mark.parametrize(
    ("condition", "verb", "uid", "number"),
    [("true", Verb.CREATE, "", 3), ("true", Verb.SKIP, "u1", 3), ("true", Verb.APPLY, "u1", 5), (None, Verb.CREATE, "", 5)],
)
def test_generated_values_are_a_new_change_only_if_they_update_an_object(condition, verb, uid, number):
    failed = record(uid=uid, ok=False, payload="old", change=PendingChange(3, 3, "earlier"))
    decision = Decision(item(want(condition=condition), None, failed), verb, Reason.CHANGED)
    assert with_pending_change(decision, failed, FIFTH).change.number == number


def test_a_failed_removal_keeps_its_change():
    failed = record(ok=False, change=PendingChange(3))
    assert with_pending_change(decide(item(None, live(hold()), failed), OWNER), failed, FIFTH) == failed
