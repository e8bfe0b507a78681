"""Notifications of `copyhold run` processes that are killed while the receiver fails."""

from collections.abc import Iterator

import pytest

from copyhold.manager.permits.notifications.notifier import SENDER
from copyhold.policy.election.membership import shard_of
from tests.support.api import eventually
from tests.support.names import fresh
from tests.support.permit.receivers import complete
from tests.support.permit.replicas import ask, bindings, in_phase, space, template, unregister
from tests.support.process import SHORT_LEASES, Place, Replica
from tests.support.receiver import TOKEN, WRITTEN_KEY, Receiver

__all__ = ["space"]

pytestmark = pytest.mark.soak


@pytest.fixture
def receiver(place: Place) -> Iterator[Receiver]:
    """A receiver that does not listen yet, on a control plane without replicas."""
    place.end()
    with Receiver() as made:
        yield made
        place.end()
    unregister(place)


def test_every_transition_arrives_although_the_receiver_fails_and_the_sender_is_killed(
    place: Place, receiver: Receiver, space: str
) -> None:
    name = fresh("archive")
    place.api.create(receiver.secret(name)).expect(201)

    def start() -> Replica:
        options = ("--admission-url", "https://127.0.0.1:0", "--notification-secret", name, "--log-level", "debug")
        replica = place.replica(*options, *SHORT_LEASES)
        replica.ready()
        return replica

    def kill_sender(replicas: list[Replica]) -> None:
        [sender] = [each for each in replicas if f"copyhold-shard-{shard_of(SENDER, 4)}" in place.shards(each)]
        sender.kill()

    replicas = [start(), start()]
    place.settled(*replicas)
    template(place, space, "1h")
    permits = [ask(place, space) for _ in range(4)]
    for permit in eventually(lambda: in_phase(place, space, "Active")):
        place.api.merge_patch(permit, {"status": {"phase": "Expired"}}, subresource="status").expect(200)
    eventually(lambda: not bindings(place, space))
    eventually(lambda: sum(each.metric("copyhold_notifications_pending", receiver=name) for each in replicas) == 20, timeout=40)
    assert sum(each.metric("copyhold_notifications_total", result="failed") for each in replicas) > 0

    receiver.respond = receiver.hang
    receiver.listen()
    eventually(lambda: receiver.requests, timeout=40)
    failures = iter([(429, {"Retry-After": "2"}), (500, {})])
    receiver.respond = lambda _request: next(failures, (200, {}))
    kill_sender(replicas)

    eventually(lambda: len(receiver.ids()) == 20, timeout=60)
    for permit in permits:
        complete(receiver, permit)
    lines = [line for each in replicas for line in each.lines("permit")]
    assert sorted(line["trail"] for line in lines) == sorted(receiver.ids())
    assert {line["template"] for line in lines} == {"viewer"}
    assert not any(secret in each.text() for each in replicas for secret in (TOKEN, WRITTEN_KEY))
