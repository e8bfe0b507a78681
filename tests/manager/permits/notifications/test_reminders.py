"""Reminders from the cached permits to the receiver, with a clock that the test moves."""

import pytest
from structlog.testing import capture_logs

from copyhold.apis.problems import Forbidden
from copyhold.manager.permits.notifications.outbox import Outbox
from tests.manager.permits.lifecycle import BOB, Life
from tests.support.permit.notifier import Setup, setup

__all__ = ["setup"]


@pytest.fixture
def life(setup: Setup) -> Life:
    """A cached request whose reminder is due."""
    setup.configure(remindAfter="10m")
    made = setup.life()
    made.now = setup.clock()
    setup.cache(made.requested())
    setup.clock.forward(minutes=11)
    return made


async def entries(setup: Setup) -> int:
    """The number of Secrets in the outbox."""
    return len(await setup.notifier.senders["hook"].outbox.entries())


async def test_a_reminder_is_sent_once_across_restarts(setup: Setup, life: Life) -> None:
    for delay in ("10m", "10m", "1h", "5m"):
        setup.configure(remindAfter=delay)
        setup.restart()
        setup.cache(life)
        await setup.deliver()
    [request] = setup.receiver.requests
    assert (request.json["type"], request.id) == ("permit.reminder", f"{life.status['transitions'][1]['hash']}-reminder")
    assert (request.signed, setup.metric("notifications_pending"), setup.metric("notifications_rejected")) == (True, 0, 0)
    setup.cache(life.ask("Denied", BOB))
    await setup.deliver()
    assert await entries(setup) == 0


@pytest.mark.parametrize("change", ["denied", "deleted", "disabled"])
async def test_a_reminder_that_waited_is_not_sent_when_it_is_out_of_date(setup: Setup, life: Life, change: str) -> None:
    setup.receiver.respond = lambda _request: (500, {})
    await setup.deliver()
    assert await entries(setup) == 1
    setup.receiver.respond = lambda _request: (200, {})
    if change == "disabled":
        setup.configure(remindAfter="")
    else:
        setup.cache(*([life.ask("Denied", BOB)] if change == "denied" else []))
    await setup.deliver()
    assert (setup.receiver.accepted, await entries(setup)) == ([], 0)


async def test_a_reminder_follows_its_request_and_has_the_current_digest(setup: Setup, life: Life) -> None:
    setup.receiver.respond = lambda _request: (500, {})
    await setup.deliver()
    hashes = await setup.store(life)
    setup.cache(life.ask("Approved", BOB, request={"duration": "5m"}))
    setup.receiver.respond = lambda _request: (200, {})
    await setup.deliver()
    assert setup.receiver.ids() == [*hashes, f"{hashes[1]}-reminder"]
    assert setup.receiver.accepted[-1].json["data"]["transition"]["digest"] == life.status["request"]["digest"]


@pytest.mark.parametrize("forged", [{"grants": []}, {"request": {"approvals": {"deadline": "never"}}}])
async def test_a_forged_permit_gets_no_reminder_and_blocks_nothing(setup: Setup, life: Life, forged: dict[str, object]) -> None:
    life.status.update(forged)
    hashes = await setup.store(setup.life("b").created())
    with capture_logs() as lines:
        await setup.deliver()
    assert (setup.receiver.ids(), await entries(setup), "inc-1042" in str(lines)) == (hashes, 0, True)


@pytest.mark.usefixtures("life")
async def test_a_reminder_that_cannot_be_stored_blocks_nothing(setup: Setup, monkeypatch: pytest.MonkeyPatch) -> None:
    """If a ResourceQuota refuses the reminder, only sending the other messages frees the quota."""

    async def refuse(*_: object) -> None:
        raise Forbidden("exceeded quota")

    hashes = await setup.store(setup.life("b").created())
    with monkeypatch.context() as patch:
        patch.setattr(Outbox, "add_reminder", refuse)
        await setup.deliver()
    assert (setup.receiver.ids(), setup.metric("notifications_total", result="not_stored")) == (hashes, 1)
    await setup.deliver()
    assert setup.receiver.accepted[-1].json["type"] == "permit.reminder"
