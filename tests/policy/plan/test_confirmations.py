"""The conditions of delayed deletions, and the confirmation in a record."""

import pytest

from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange
from copyhold.policy.prune.confirmations import confirm, delays
from tests.support.build import parent, record
from tests.support.policy.removal_guards import index


@pytest.mark.parametrize(
    ("reason", "condition"),
    [("SourcePending", "SourcePending"), ("KeptSinceUpgrade", "KeptSinceUpgrade"), ("ConfirmationPending", "PruneBlocked")],
)
def test_a_delayed_deletion_has_a_condition_that_names_the_target(reason, condition):
    assert "settings" in dict(delays(parent(), index(record(reason=Reason(reason)))))[condition]


@pytest.mark.parametrize(
    ("before", "check", "after"),
    [
        (PendingChange(3, 3, "p"), Reason.PRUNE_BLOCKED, PendingChange(confirmed="PruneBlocked")),
        (PendingChange(3, 3, "p"), Reason.RECREATE_BLOCKED, PendingChange(3, 3, "p", confirmed="RecreateBlocked")),
        (
            PendingChange(3, confirmed="ConfirmationPending"),
            Reason.PRUNE_BLOCKED,
            PendingChange(3, confirmed="ConfirmationPending"),
        ),
    ],
)
def test_a_confirmation_belongs_to_its_change_and_does_not_undo_a_wider_one(before, check, after):
    assert confirm(record(change=before), check).change == after


def test_an_empty_expired_confirmation_does_not_change_the_digest():
    waiting = index(record(reason=Reason.CONFIRMATION_PENDING))
    assert list(delays(parent(), waiting)) == list(delays(parent(status={"expiredConfirmation": ""}), waiting))
