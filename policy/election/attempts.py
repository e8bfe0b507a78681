"""Decides from the results of Lease requests whether a replica can hold Leases. A healthy replica may have no shard."""

from collections.abc import Mapping
from dataclasses import field, replace
from typing import NamedTuple

from copyhold.apis.values import value_class


class Streak(NamedTuple):
    """The consecutive failures to write one Lease."""

    first: float
    last: float
    cause: str


@value_class
class Attempts:
    """The results since the replica began to compete for shards. `lease` is always the duration of a Lease."""

    since: float  # the last successful write, or the beginning
    written: bool = False
    cause: str = ""  # the cause of the last failure after that time
    streaks: Mapping[str, Streak] = field(default_factory=dict)

    def succeeded(self, name: str, now: float) -> Attempts:
        """The state after a Lease was written."""
        return Attempts(now, written=True, streaks={other: each for other, each in self.streaks.items() if other != name})

    def failed(self, name: str, cause: str, now: float, lease: float) -> Attempts:
        """The state after a write has failed for a reason other than a conflict."""
        before = self.streaks.get(name)
        first = before.first if before is not None and now - before.last <= lease else now
        return replace(self, cause=cause, streaks={**self.streaks, name: Streak(first, now, cause)})

    def failing(self, now: float, lease: float) -> list[str]:
        """One line for each lasting failure. Before the first success every failure counts, so that a broken rollout stops."""
        if now - self.since > lease or (self.cause and not self.written):
            return [f"no Lease has been written for {now - self.since:.0f} s: {self.cause or 'every write conflicts'}"]
        lasting = ((name, each) for name, each in self.streaks.items() if each.last - each.first > lease >= now - each.last)
        return [f"the Lease {name} cannot be written: {each.cause}" for name, each in lasting]
