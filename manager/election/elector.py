"""Decides which parents this replica reconciles and for how long: all of them, or those of the shards whose Leases it holds.

With the default timings, an idle replica with all four shards sends about 40 Lease writes and 20 reads a minute.
"""

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from time import monotonic
from typing import Protocol

from copyhold.manager.election.lease import Fence
from copyhold.manager.kube.interfaces import WRITE_TIMEOUT
from copyhold.policy.election.membership import shard_of


class Elector(Protocol):
    """Decides which parents this replica reconciles, and for how long."""

    def holds(self, uid: str) -> bool:
        """True while this replica may write for the object with this UID."""
        ...

    def young(self, uid: str) -> float:
        """The seconds for which a write of the previous replica may still arrive, or 0.0."""
        ...

    def writing(self, uid: str) -> AbstractContextManager[None]:
        """Within this block and the tasks that it starts, every write first checks that this replica still has the Lease."""
        ...


class NoElection:
    """The elector for a single replica, which always reconciles all parents."""

    def holds(self, uid: str) -> bool:  # noqa: ARG002 - the protocol's signature
        """Always True."""
        return True

    def young(self, uid: str) -> float:  # noqa: ARG002 - the protocol's signature
        """Always 0.0, because there is no previous replica."""
        return 0.0

    def writing(self, uid: str) -> AbstractContextManager[None]:  # noqa: ARG002 - the protocol's signature
        """Writes have no time limit."""
        return nullcontext()


class ShardedElection:
    """Elects this replica for the parents in the shards whose Leases it holds. `lease` is the Lease duration in seconds."""

    def __init__(self, fence: Fence, shards: int, lease: float, clock: Callable[[], float] = monotonic) -> None:
        self._fence = fence
        self._shards = shards
        self._grace = lease + WRITE_TIMEOUT
        self._clock = clock

    def holds(self, uid: str) -> bool:
        """True until the monotonic deadline of the shard's Lease."""
        return self._fence.remaining(self._shard(uid)) > 0

    def young(self, uid: str) -> float:
        """After a takeover, a write of the previous holder can arrive for one Lease duration plus `WRITE_TIMEOUT`."""
        acquired = self._fence.inherited_at(self._shard(uid))
        return 0.0 if acquired is None else max(0.0, acquired + self._grace - self._clock())

    def writing(self, uid: str) -> AbstractContextManager[None]:
        """Allow writes only until this replica's current tenure of the shard ends."""
        return self._fence.writing(self._shard(uid))

    def _shard(self, uid: str) -> int:
        return shard_of(uid, self._shards)
