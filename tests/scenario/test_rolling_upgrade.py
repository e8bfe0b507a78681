"""Runs replicas of each release from git's history beside today's, in the order of a rolling upgrade and of a rollback."""

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.compatibility.recordings import ROOT
from tests.support.api import eventually
from tests.support.process import Place, Replica, lasts

pytestmark = pytest.mark.soak

OUTDATED = ["9dc2ae4", "7e1067e", "8806eb9"]
"""Releases 0.1.0 to 0.3.0, which replace generated passwords when they gain a shard."""
LATER = ["5d52c2d6", "e447070a", "53780f8"]


@pytest.fixture
def release(request: pytest.FixtureRequest, place: Place, tmp_path: Path) -> Iterator[Path]:
    """The checkout of a release. No replica runs before or after the test."""
    words = ["git", "archive", request.param, "apis", "policy", "manager", "deploy"]
    packed = subprocess.run(words, cwd=ROOT, capture_output=True, check=False)
    if packed.returncode:
        pytest.skip("this checkout has no history")
    subprocess.run(["tar", "x"], cwd=tmp_path, input=packed.stdout, check=True)
    place.end()
    yield tmp_path
    place.end()


def started(place: Place, source: Path = ROOT) -> Replica:
    """A replica whose readiness probe has succeeded."""
    replica = place.replica(source=source)
    replica.ready()
    eventually(lambda: replica.probe("/readyz")[0] == 200)
    return replica


def gains(*replicas: Replica) -> int:
    """How often these replicas have gained a shard."""
    return sum(len(replica.lines("lease gained")) for replica in replicas)


@pytest.mark.parametrize("release", LATER, indirect=True)
def test_no_shard_moves_from_a_running_new_replica_to_an_old_one(place: Place, release: Path) -> None:
    old = started(place, release)
    place.settled(old)

    new = started(place)
    eventually(lambda: new.lines("waiting until the outdated replicas have stopped"))
    assert (place.members(new), gains(new)) == (set(), 0)
    old.terminate()
    place.settled(new)

    rolled_back = started(place, release)
    lasts(3, lambda: _assert_no_gain(rolled_back))
    new.terminate()
    place.settled(rolled_back)


def _assert_no_gain(replica: Replica) -> None:
    assert not gains(replica)


@pytest.mark.parametrize("release", OUTDATED, indirect=True)
def test_a_new_replica_does_not_join_replicas_that_replace_passwords(place: Place, release: Path) -> None:
    old = [started(place, release), started(place, release)]
    place.settled(*old)
    before = gains(*old)

    new = place.replica()
    new.ready()
    eventually(lambda: "upgrade to 0.7.0 first" in new.probe("/readyz")[1])
    assert (new.probe("/readyz")[0], place.members(new), gains(*old)) == (503, set(), before)
    assert new.lines("this replica does not join the others")

    for replica in old:
        replica.terminate()
    place.settled(new)
