"""The entry, the Event, the notification and the finding of a permit whose value another client has changed."""

from datetime import timedelta

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.manager.cli.permit.describe import facts
from copyhold.manager.permits.controller.events import notice
from copyhold.policy.findings.collect import findings
from copyhold.policy.findings.finding import Urgency
from copyhold.policy.permits.audit.activity import granted_by
from copyhold.policy.permits.lifecycle.controller_steps import supersede
from copyhold.policy.permits.notifications.chat import calls_group
from copyhold.policy.permits.notifications.formats import Format
from copyhold.policy.permits.notifications.notification import Event
from copyhold.policy.permits.notifications.reminders import anchor_of
from copyhold.policy.permits.notifications.subscription import parse_subscription
from copyhold.policy.permits.request.extension import start_of
from copyhold.policy.permits.status.conditions import with_ready
from copyhold.policy.permits.status.period import period_of
from tests.manager.permits.lifecycle import BOB, Life
from tests.support.permit.chat import notification, text

MESSAGE = "Deployment solar/web: field manager 'kubectl' has changed .spec.replicas, so the permit no longer sets it"


def superseded(message: str = MESSAGE, duration: str | None = "30m") -> Life:
    """An Active permit with the condition and the entry."""
    life = Life().active(duration=duration)
    return life.take((with_ready(life.status, life.now, "False", "Superseded", message), supersede(life.status, message)))


@pytest.mark.parametrize("duration", ["30m", None])
def test_the_entry_verifies_and_is_appended_once(duration: str | None) -> None:
    life = superseded(duration=duration)
    entry = life.status["transitions"][-1]
    assert (entry["type"], entry["reason"], entry["message"], life.found()) == ("Active", "Superseded", MESSAGE, [])
    assert supersede(life.status, "another field") is None


def test_the_entry_changes_neither_the_period_nor_the_reminder() -> None:
    before, after = Life().active(), superseded()
    assert (period_of(after.status), granted_by(after.status)) == (period_of(before.status), granted_by(before.status))
    assert (anchor_of(after.permit) or {})["reason"] == "ActivatedBySystem"


def test_the_permit_can_be_extended_and_expired() -> None:
    life = superseded()
    follow_up = life.permit | {"spec": life.permit["spec"] | {"extends": "inc-1042"}}
    assert start_of(follow_up, life.permit, life.now) == life.status["active"]["until"]
    assert (life.ask("Expired", BOB).status["phase"], life.found()) == ("Expired", [])


def test_the_event_is_a_warning_and_show_has_the_message() -> None:
    life = superseded()
    event = notice(life.permit, life.status["transitions"][-1])
    assert (event.type, event.reason) == ("Warning", "Superseded")
    assert MESSAGE in next(facts(life.permit, life.now)).text


@pytest.mark.parametrize("form", Format)
def test_each_receiver_gets_it_by_default(form: Format) -> None:
    message = notification(superseded())
    assert (message.event, parse_subscription({}, form).wants(message), calls_group(message)) == (Event.SUPERSEDED, True, False)


def test_a_chat_gets_the_message_once_and_the_remedy() -> None:
    said = text(notification(superseded()))
    assert said.startswith("*Superseded*: permit `solar/inc-1042`")
    assert (said.count(MESSAGE), f"Finding: `{MESSAGE}`" in said) == (1, True)
    assert said.endswith("request the permit again.")


def test_the_name_of_the_field_manager_stays_text() -> None:
    plain, marked = (text(notification(superseded(f"field manager '{name}'"))) for name in ("a", "`\n<!channel>"))
    assert [marked.count(each) for each in "`\n<"] == [plain.count(each) for each in "`\n<"]


@pytest.mark.parametrize(
    ("seconds", "expected"),
    [
        pytest.param(60, [("Superseded", "If the value is still needed, request the permit again.")], id="active"),
        pytest.param(1805, [], id="a moment after the end"),
    ],
)
def test_status_lists_the_permit_until_its_end(seconds: int, expected: list[tuple[str, str]]) -> None:
    life = superseded()
    permit = life.permit | {"status": life.status | {"records": {"count": 1}}}
    found = findings([Parent(KIND, permit)], life.now + timedelta(seconds=seconds))
    assert [(each.reason, each.remedy) for each in found] == expected
    assert all(each.urgency is Urgency.NOTE for each in found)
