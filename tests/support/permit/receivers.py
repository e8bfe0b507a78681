"""A controller that sends notifications, and its receivers."""

import asyncio
from typing import Any

import pytest

from copyhold.manager.permits.notifications.outbox import RECEIVER_LABEL
from copyhold.manager.permits.status import place_of
from tests.support.api import Manifest, eventually
from tests.support.controller import RunningController
from tests.support.controller_rbac import NAMESPACE
from tests.support.faults import Faulty, Send
from tests.support.permits import Permits
from tests.support.receiver import Receiver, hashes_in


def add_receiver(permits: Permits, word: str, **fields: str) -> Receiver:
    """A receiver that does not listen yet. It keeps its port until the controllers have stopped."""
    receiver = permits.stage.stack.enter_context(Receiver())
    permits.stage.create(receiver.secret(permits.stage.name(word), **fields))
    return receiver


@pytest.fixture
def archive(permits: Permits) -> Receiver:
    """A JSON receiver. Messages that a test leaves in the outboxes are deleted."""

    def clean_up() -> None:
        for secret in outbox(permits):
            permits.stage.api.delete(secret | {"apiVersion": "v1", "kind": "Secret"}).expect(200, 404)

    permits.stage.stack.callback(clean_up)
    return add_receiver(permits, "archive")


def controller(permits: Permits, *receivers: str) -> RunningController:
    """A controller that sends to these receivers, and is not started yet."""
    made = permits.stage.stopped_manager(permits=True)
    made.receivers = tuple(map(permits.stage.name, receivers))
    permits.stage.stack.callback(made.stop)
    return made


def outbox(permits: Permits) -> list[Manifest]:
    """The undelivered messages of this test."""
    items = permits.stage.api.list("v1", "Secret", NAMESPACE, labelSelector=RECEIVER_LABEL).expect(200).body["items"]
    return [item for item in items if permits.stage.mark in item["metadata"]["name"]]


def complete(receiver: Receiver, permit: Manifest) -> Manifest:
    """Wait for the export of a permit, and check that each of its transitions arrived, in order. Returns the export."""

    def messages() -> list[Manifest]:
        found = [request.json["data"] for request in receiver.accepted]
        found = [data for data in found if data["permit"]["uid"] == permit["metadata"]["uid"]]
        return found if any("export" in data for data in found) else []

    found = eventually(messages)
    export: Manifest = next(data["export"] for data in found if "export" in data)
    assert list(dict.fromkeys(data["transition"]["hash"] for data in found)) == hashes_in(export)
    return export


def deliver(manager: RunningController) -> None:
    """Make the senders process their outboxes now."""

    async def wake(running: Any) -> None:
        for sender in running.permits.notifier.senders.values():
            sender.wake.set()

    manager.call(wake)


def headlines(manager: RunningController, chat: Receiver, permit: Manifest, count: int) -> list[str]:
    """Wait for this many Slack messages about a permit. Returns what precedes its name in each."""

    def found() -> list[str]:
        deliver(manager)
        parts = (each.json["text"].partition(f": permit `{place_of(permit)}`") for each in chat.accepted)
        texts = [before for before, name, _ in parts if name]
        return texts if len(texts) >= count else []

    return eventually(found)


async def hang(_faulty: Faulty, _send: Send) -> None:
    """The request gets no response."""
    await asyncio.Event().wait()
