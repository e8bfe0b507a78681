"""With several replicas, access ends on time and is recorded once, even if a replica is killed."""

import threading
from datetime import UTC, datetime

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.manager.permits.signing import verify
from copyhold.manager.permits.signing.keys import NAME as KEYS
from copyhold.manager.permits.signing.keys import public_keys
from copyhold.policy.kube.timestamps import parse_time
from tests.support.api import eventually, ref
from tests.support.permit.replicas import ask, bindings, in_phase, replicas, space, template
from tests.support.process import Place, Replica
from tests.support.proxy import NAMESPACE
from tests.support.stage import VERSION

__all__ = ["replicas", "space"]

pytestmark = pytest.mark.soak

PERMITS = 20
TRAIL = [
    ("Created", "CreatedByUser"),
    ("Approved", "ApprovedBySystem"),
    ("Approved", "ActivationBegun"),
    ("Active", "ActivatedBySystem"),
    ("Expired", "ExpiredBySystem"),
]
TAKEOVER = 60.0
"""Seconds in which the Leases of a dead replica expire, and another replica records the ends, on a busy machine."""


def reached(time: datetime) -> None:
    """Wait until a time of day."""
    tick = threading.Event()
    while (left := (time - datetime.now(UTC)).total_seconds()) > 0:
        tick.wait(left)


def test_access_ends_when_the_responsible_replica_is_killed_at_the_end_time(
    place: Place, replicas: list[Replica], space: str
) -> None:
    """The killed replica also serves admission. The other replica revokes the access before it takes over the shards."""
    _, victim = replicas
    template(place, space, "30s")
    for _ in range(PERMITS):
        ask(place, space)
    active = eventually(lambda: in_phase(place, space, "Active"), timeout=25)
    assert len(bindings(place, space)) == PERMITS
    reached(min(parse_time(permit["status"]["active"]["until"]) for permit in active))
    victim.kill()
    reached(max(parse_time(permit["status"]["active"]["until"]) for permit in active))
    eventually(lambda: not bindings(place, space))
    assert len(place.shards(victim)) == 2, "access ended only after the takeover"
    over = eventually(lambda: in_phase(place, space, "Expired"), timeout=TAKEOVER)
    keys = public_keys(place.api.get(ref("v1", "ConfigMap", KEYS, NAMESPACE)).expect(200).body)
    for permit in over:
        assert [(each["type"], each["reason"]) for each in permit["status"]["transitions"]] == TRAIL
        assert verify.check({"apiVersion": VERSION, "kind": KIND.kind} | permit, keys) == []
