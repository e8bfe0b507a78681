"""The lives of permits, and their notifications."""

from collections.abc import Callable
from datetime import timedelta
from typing import Any

from copyhold.policy.permits.audit.summary import summarize
from copyhold.policy.permits.lifecycle import controller_steps
from copyhold.policy.permits.notifications.chat import chat_lines
from copyhold.policy.permits.notifications.notification import Notification
from copyhold.policy.permits.notifications.slack import slack_message
from tests.manager.permits.lifecycle import ALICE, BOB, CAROL, MALLORY, Life, snapshot


def notification(life: Life, index: int = -1, **data: Any) -> Notification:
    """The notification about one transition in the cluster `prod`."""
    return Notification.of(summarize(life.permit, life.status["transitions"][index]) | {"cluster": "prod"} | data)


def text(message: Notification) -> str:
    """The message as Slack gets it."""
    return str(slack_message(chat_lines(message), ())["text"])


def expire(life: Life, reason: str) -> Life:
    """The controller ends the permit."""
    return life.take(controller_steps.expire(life.status, reason, life.now))


def activate(life: Life) -> Life:
    """The controller grants the access."""
    life.take(controller_steps.begin(life.status, life.now))
    return life.take(controller_steps.activate(life.status, life.now))


def fail(life: Life, reason: str, **kind: Any) -> Life:
    """The dry run or the activation fails."""
    return life.take(controller_steps.fail(life.status, reason, "the cause", life.now, snapshot(**kind)))


def retry(life: Life) -> Life:
    """A retry succeeds."""
    life.ask("Retrying", BOB)
    return life.take(controller_steps.retry(life.status, life.now))


def send_back(life: Life, reason: str) -> Life:
    """The approved permit needs another review."""
    return life.take(controller_steps.send_back(life.status, reason, "a role has changed", snapshot(), life.now))


def next_week(life: Life) -> Life:
    """Advance the clock until the approvals have expired."""
    life.now += timedelta(weeks=1)
    return life


def approve_by_condition(life: Life) -> Life:
    """The controller approves, although `approvals.auto` is false."""
    return life.take(controller_steps.auto_approve(life.status, snapshot(required=1), life.now))


REVIEW, BOTH, AUTOMATIC = "*Review needed*", "*Approved* by `bob, carol`", "*Approved automatically*"
EARLY, LATE = "*Failed before its review*", "*Failed at activation*"
LIVES: dict[str, tuple[Callable[[Life], Life], list[str]]] = {
    "quorum": (lambda life: expire(life.active(), "ExpiredBySystem"), [REVIEW, BOTH, "*Ended*"]),
    "automatic": (lambda life: activate(life.auto()).ask("Expired", BOB), [AUTOMATIC, "*Ended* by `bob`"]),
    "by a condition": (lambda life: approve_by_condition(life.created()), [AUTOMATIC]),
    "denied and ended": (
        lambda life: life.requested().ask("Approved", BOB).ask("Denied", CAROL).ask("Expired", ALICE),
        [REVIEW, "*Denied* by `carol`"],
    ),
    "withdrawn": (lambda life: life.requested().ask("Expired", ALICE), [REVIEW, "*Ended without access* by `alice`"]),
    "deadline": (lambda life: expire(life.requested(), "DeadlineExceeded"), [REVIEW, "*Ended without access*"]),
    "dry run": (lambda life: retry(fail(life.created(), "ResourceDryRunFailed")), [EARLY, REVIEW]),
    "automatic dry run": (lambda life: retry(fail(life.created(), "ResourceDryRunFailed", auto=True)), [EARLY, AUTOMATIC]),
    "activation": (lambda life: activate(retry(life.failed())), [REVIEW, BOTH, LATE, "*Retried*, as approved by `bob, carol`"]),
    "requester": (lambda life: fail(life.approved(), "RequesterNotPermitted"), [REVIEW, BOTH, LATE]),
    "second review": (
        lambda life: send_back(life.approved(), "ApprovalRulesChanged").ask("Approved", MALLORY).ask("Approved", BOB),
        [REVIEW, BOTH, "*Review needed again*", "*Approved* by `mallory, bob`"],
    ),
    "lapsed approval": (
        lambda life: next_week(life.requested().ask("Approved", MALLORY)).ask("Approved", BOB).ask("Approved", CAROL),
        [REVIEW, BOTH],
    ),
    "discarded approval": (
        lambda life: (
            life.requested().ask("Approved", MALLORY).ask("Approved", BOB, request={"duration": "5m"}).ask("Approved", CAROL)
        ),
        [REVIEW, BOTH],
    ),
}
