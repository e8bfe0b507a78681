"""The record of a target whose change waits for its wave."""

from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.rollout.targets import pending_record
from tests.support.build import OWNER, record, want

EARLIER = "2026-01-01T00:00:00Z"


def test_a_target_that_is_wanted_again_loses_its_confirmation_and_its_waits():
    withdrawn = record(
        change=PendingChange(1, next_parents=("other",), transfer_since=EARLIER, confirmed="PruneBlocked", missing=EARLIER)
    )
    decision = Decision(Item(withdrawn.key, want(), None, withdrawn), Verb.APPLY, Reason.CHANGED)
    assert pending_record(decision, OWNER, restored=False).change == PendingChange(1)
