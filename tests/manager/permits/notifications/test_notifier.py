"""From a stored permit to the receiver, one step at a time and with a clock that the test moves."""

import asyncio
import json
from datetime import timedelta
from email.utils import format_datetime
from random import Random

import pytest
from structlog.testing import capture_logs

from copyhold.apis.problems import Unavailable
from copyhold.manager.controller.cache import Cache
from copyhold.manager.permits.notifications.notifier import CURSOR
from copyhold.manager.permits.notifications.outbox import REJECTED_LABEL, Outbox
from copyhold.policy.permits.notifications import delivery
from copyhold.policy.permits.notifications.formats import CHATS
from tests.manager.permits.lifecycle import BOB
from tests.support.api import ref
from tests.support.permit.notifier import Setup, setup
from tests.support.receiver import TOKEN

__all__ = ["setup"]


async def test_a_failing_receiver_gets_every_message_later_and_shows_in_the_metrics(setup: Setup) -> None:
    hashes = await setup.store(setup.life().requested())
    setup.receiver.respond = lambda _request: (500, {})
    setup.clock.forward(hours=1)
    with capture_logs() as lines:
        assert [await setup.deliver() for _ in range(3)] == [1, 2, 4]
    assert (setup.metric("notifications_pending"), setup.metric("notifications_total", result="failed")) == (2, 3)
    assert (setup.metric("notification_delay_seconds") or 0) >= 3599
    assert "status 500" in str(lines)
    assert TOKEN not in str(lines) + setup.metrics.text().decode()
    setup.receiver.respond = lambda _request: (204, {})
    assert [await setup.deliver() for _ in range(2)] == [0, 0]
    assert ([request.id for request in setup.receiver.accepted], setup.metric("notifications_pending")) == (hashes, 0)


@pytest.mark.parametrize("date", [False, True])
async def test_retry_after_is_obeyed_across_a_restart(setup: Setup, date: bool) -> None:
    hashes = await setup.store(setup.life().created())
    header = format_datetime(setup.clock() + timedelta(hours=1), usegmt=True) if date else "3600"
    setup.receiver.respond = lambda _request: (429, {"Retry-After": header})
    await setup.deliver()
    setup.receiver.respond = lambda _request: (200, {})
    setup.restart()
    hashes += await setup.store(setup.life("b").created())
    setup.clock.forward(minutes=50)
    await setup.deliver()
    assert len(setup.receiver.requests) == 1
    setup.clock.forward(minutes=11)
    await setup.deliver()
    assert setup.receiver.ids() == hashes


async def test_a_rejected_message_is_kept_and_blocks_nothing(setup: Setup) -> None:
    first, second = await setup.store(setup.life().requested())
    setup.receiver.respond = lambda request: (400 if request.id == first else 200, {})
    with capture_logs() as lines:
        await setup.deliver()
        await setup.deliver()
    assert ([request.id for request in setup.receiver.requests], setup.metric("notifications_rejected")) == ([first, second], 1)
    [(*_, namespace, name, label)] = [line["message"].split() for line in lines if line["event"] == "notification rejected"]
    setup.api.merge_patch(ref("v1", "Secret", name, namespace), {"metadata": {"labels": {REJECTED_LABEL: None}}}).expect(200)
    setup.receiver.respond = lambda _request: (200, {})
    await setup.deliver()
    assert (label, setup.receiver.ids()) == (f"{REJECTED_LABEL}-", [second, first])


async def test_a_message_that_always_fails_blocks_only_its_own_permit(setup: Setup) -> None:
    """The later messages of that permit wait, so that they stay in order."""
    poison, _ = await setup.store(setup.life("a").requested())
    others = await setup.store(setup.life("b").requested())
    setup.receiver.respond = lambda request: (500 if request.id == poison else 200, {})
    await setup.deliver()
    await setup.deliver()
    assert setup.receiver.ids() == others


async def test_messages_wait_for_a_missing_secret(setup: Setup) -> None:
    setup.api.delete(ref("v1", "Secret", "hook", setup.namespace)).expect(200)
    life = setup.life().requested()
    setup.cache(life)
    await setup.store(life)
    with capture_logs() as lines:
        await setup.deliver()
    assert f"Secret {setup.namespace}/hook does not exist" in str(lines)
    assert setup.metric("notification_secret_valid") == 0
    setup.configure(format="slack")
    await setup.deliver()
    assert ["*Review needed*" in request.json["text"] for request in setup.receiver.accepted] == [True]
    assert setup.metric("notification_secret_valid") == 1


@pytest.mark.parametrize("name", ["prod", ""])
async def test_a_message_names_the_cluster(setup: Setup, name: str) -> None:
    setup.restart(name)
    await setup.store(setup.life().created())
    await setup.deliver()
    uid = setup.api.get(ref("v1", "Namespace", "kube-system")).expect(200).body["metadata"]["uid"]
    assert [request.json["data"]["cluster"] for request in setup.receiver.accepted] == [name or uid]


@pytest.mark.parametrize("console", ["https://permits.example.com", ""])
async def test_a_message_links_to_the_permit_if_there_is_a_console(setup: Setup, console: str) -> None:
    """The link is added when the message is sent, so a waiting message gets the current URL."""
    life = setup.life().created()
    await setup.store(life)
    setup.restart(console_url=console)
    await setup.deliver()
    (request,) = setup.receiver.accepted
    page = "/permits/{namespace}/{name}?uid={uid}".format_map(life.permit["metadata"])
    assert request.json["data"].get("url", "absent") == (console + page if console else "absent")


@pytest.mark.parametrize("form", CHATS)
async def test_a_chat_gets_three_messages_for_a_permit(setup: Setup, form: str) -> None:
    setup.configure(format=form)
    hashes = await setup.store(setup.life().active().ask("Expired", BOB))
    assert len(await setup.notifier.senders["hook"].outbox.entries()) == 3
    await setup.deliver()
    assert setup.receiver.ids() == [hashes[index] for index in (1, 3, 6)]
    assert (setup.metric("notifications_total", result="skipped"), await setup.notifier.senders["hook"].outbox.entries()) == (
        4,
        [],
    )


@pytest.mark.parametrize("then", ["Approved", "Expired", "deleted"])
async def test_a_delayed_request_calls_the_group_only_if_the_review_is_open(setup: Setup, then: str) -> None:
    """One approval does not complete the quorum."""
    setup.configure(format="slack", mention="<!here>")
    life = setup.life().requested()
    await setup.store(life)
    if then != "deleted":
        setup.cache(life.ask(then, BOB))
    await setup.deliver()
    [text] = [request.json["text"] for request in setup.receiver.accepted]
    assert {part in text for part in ("<!here>", "Review needed", "permit approve")} == {then == "Approved"}


@pytest.mark.parametrize(
    ("user", "mentioned"), [("a@example.com", True), ("oidc:a@example.com", True), ("a", False), ("</at>a@example.com", False)]
)
async def test_teams_mentions_the_requester_in_the_decision(setup: Setup, user: str, mentioned: bool) -> None:
    setup.configure(format="teams")
    await setup.store(setup.life(requester=BOB | {"name": user, "seal": {}}).requested().ask("Denied", BOB))
    await setup.deliver()
    cards = [request.json["attachments"][0]["content"] for request in setup.receiver.accepted]
    ids = [[each["mentioned"]["id"] for each in card["msteams"]["entities"]] for card in cards]
    assert ids == [[], ["a@example.com"] if mentioned else []]


async def test_messages_wait_while_a_key_is_misspelt(setup: Setup) -> None:
    setup.configure(event="requested")
    _, requested = await setup.store(setup.life().requested())
    with capture_logs() as lines:
        await setup.deliver()
    assert [(line["log_level"], line["message"]) for line in lines] == [
        ("error", f"Secret {setup.namespace}/hook: `event` is unknown: rename it to `events`, or remove it")
    ]
    setup.configure(events="requested")
    await setup.deliver()
    assert setup.receiver.ids() == [requested]


async def test_suspicious_key_is_logged_once_and_delays_nothing(setup: Setup) -> None:
    """A Secret of an earlier release may have any key, and a selected namespace may be created later."""
    setup.configure(channel=TOKEN, url2=TOKEN, namespaces=f"solar, {TOKEN}")
    setup.notifier.permits.cache = Cache(namespaces={"solar": {}})
    hashes = await setup.store(setup.life().created())
    with capture_logs() as lines:
        await setup.deliver()
        await setup.deliver()
    assert sorted(line["message"].split(": ")[1] for line in lines) == [
        "`channel` is unknown, and is ignored",
        "`url2` is unknown, and is ignored",
        "entry 2 of `namespaces` matches nothing that exists",
    ]
    assert (TOKEN in str(lines), setup.receiver.ids()) == (False, hashes)


async def test_a_permit_that_fails_verification_is_not_announced(setup: Setup) -> None:
    life = setup.life().requested()
    life.status["grants"][0]["verbs"] = ["*"]
    await setup.store(life)
    await setup.deliver()
    assert (setup.receiver.requests, setup.metric("notifications_total", result="unverified")) == ([], 1)
    assert setup.notifier.cursor("a", life.status | {CURSOR: 0}) is None


async def test_a_failed_delete_does_not_repeat_a_message(setup: Setup, monkeypatch: pytest.MonkeyPatch) -> None:
    """A chat channel would otherwise get the message at every attempt."""

    async def fail(*_: object) -> None:
        raise Unavailable("the API server is busy")

    await setup.store(setup.life().created())
    monkeypatch.setattr(Outbox, "remove", fail)
    assert ([await setup.deliver() for _ in range(2)], len(setup.receiver.requests)) == ([1, 2], 1)


async def test_a_full_outbox_keeps_the_export(setup: Setup, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(delivery, "MAX_MESSAGES", 1)
    await setup.store(setup.life().requested().ask("Denied", BOB))
    await setup.deliver()
    [request] = setup.receiver.accepted
    assert (request.json["type"], request.json["data"]["export"]["kind"]) == ("permit.denied", "List")
    assert setup.metric("notifications_total", result="dropped") == 2


@pytest.mark.soak
async def test_an_export_that_exceeds_a_secret_is_counted_and_blocks_nothing(setup: Setup) -> None:
    life = setup.life(params={"noise": Random(0).randbytes(1_100_000).hex()}).requested().ask("Denied", BOB)
    hashes = await setup.store(life)
    await setup.deliver()
    assert (setup.receiver.ids(), setup.metric("notifications_total", result="dropped")) == (hashes[:2], 1)


async def test_deeply_nested_parameters_do_not_suppress_a_message(setup: Setup) -> None:
    """The API server accepts more levels than some JSON encoders."""
    hashes = await setup.store(setup.life(params={"deep": json.loads("[" * 260 + "]" * 260)}).created())
    await setup.deliver()
    assert setup.receiver.ids() == hashes


async def test_only_the_replica_with_the_shard_sends_and_reports(setup: Setup) -> None:
    """A gauge of the previous owner would keep an alert firing."""
    await setup.deliver()
    await setup.store(setup.life().created())
    await setup.notifier.senders["hook"].deliver(lambda: False)
    assert (setup.receiver.requests, setup.metric("notifications_pending")) == ([], None)


async def test_a_sender_stops_although_a_message_arrives_at_that_moment(setup: Setup) -> None:
    sender, waiting = setup.notifier.senders["hook"], asyncio.Event()
    task = asyncio.create_task(sender.run(lambda: bool(waiting.set())))
    await waiting.wait()
    sender.wake.set()
    task.cancel()
    stopped, _ = await asyncio.wait([task], timeout=5)
    task.cancel()
    assert stopped
