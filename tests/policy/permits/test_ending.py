"""Who has ended a permit, why, and what remains of it."""

from datetime import timedelta

import pytest

from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.permits.audit.ending import Ending, ending_of
from copyhold.policy.permits.lifecycle import controller_steps
from copyhold.policy.permits.status.period import period_of
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.transition import Transition
from tests.manager.permits.lifecycle import ALICE, BOB, Life


def by_controller(life: Life, reason: str) -> Life:
    """The permit after the controller has ended it."""
    return life.take(controller_steps.expire(life.status, reason, life.now))


@pytest.mark.parametrize(
    ("life", "text", "by"),
    [
        (Life().active(), "", ""),
        (Life().active().ask("Expired", BOB, review={"message": "left"}), "revoked by bob: left", "bob"),
        (Life().active().ask("Expired", ALICE), "ended by alice", "alice"),
        (Life().requested().ask("Expired", ALICE), "withdrawn by alice", "alice"),
        (Life().requested().ask("Expired", BOB), "ended by bob", "bob"),
        (Life().requested().ask("Denied", BOB).ask("Expired", ALICE), "denied by bob", "bob"),
        (by_controller(Life().active(), TransitionReason.EXPIRED), "ended on time", ""),
        (by_controller(Life().requested(), TransitionReason.DEADLINE_EXCEEDED), "not reviewed in time", ""),
        (by_controller(Life().active(), "OfALaterRelease"), "OfALaterRelease", ""),
    ],
)
def test_the_end_names_its_cause_and_its_user(life: Life, text: str, by: str) -> None:
    ending = ending_of(life.permit)
    assert (str(ending), ending.by) == (text, by)


@pytest.mark.parametrize(("seconds", "text"), [(10, "ended on time"), (86, "overdue, revocation confirmed 1m26s late")])
def test_a_late_revocation_is_not_called_on_time(seconds: int, text: str) -> None:
    life = by_controller(Life().active(), TransitionReason.EXPIRED)
    life.status["active"]["until"] = format_time(
        parse_time(life.status["transitions"][-1]["timestamp"]) - timedelta(seconds=seconds)
    )
    assert str(ending_of(life.permit)) == text


def test_an_outcome_does_not_replace_the_end_and_everything_that_remains_is_named() -> None:
    life = Life().active().ask("Expired", BOB)
    life.take((life.status, Transition(life.status["phase"], {"name": "copyhold", "type": "System"}, "RevocationIncomplete")))
    binding = {"kind": "RoleBinding", "namespace": "solar", "name": "readers"}
    life.status["processedItems"] = [binding]
    life.status["active"]["remains"] = {
        "count": 3,
        "objects": [binding | {"name": "extra", "change": "Created"}],
        "unchecked": ["x"],
    }
    remains = ("RoleBinding solar/readers (not revoked)", "RoleBinding solar/extra (created)", "2 more objects")
    assert ending_of(life.permit) == Ending(
        "targets not revoked yet, revoked by bob", "bob", "ExpiredByUser", "", remains, ("x",)
    )


def test_nothing_is_confirmed_while_a_target_remains() -> None:
    life = Life().active()
    life.now += timedelta(minutes=32)
    by_controller(life, TransitionReason.EXPIRED).status["processedItems"] = [{"kind": "RoleBinding", "name": "readers"}]
    assert (str(ending_of(life.permit)), period_of(life.status).end) == ("targets not revoked yet, time over", "")
