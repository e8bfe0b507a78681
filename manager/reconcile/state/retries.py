"""The failure counts and the throttles of one parent.

Three things are slowed down: a unit that keeps failing, the *repair* of a target that another client keeps changing,
and the *rewrite* of a target that is also a source of its own parent, so that each write may trigger the next.
A removal also waits for a moment, in which another parent can adopt the target.
"""

from collections.abc import Iterable, Iterator, Mapping, Set
from contextlib import contextmanager
from dataclasses import dataclass, field

from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.postponing.settling import LONGEST_DELAY, SETTLED, Rewrites, is_rewrite
from copyhold.policy.write.backoff import FIGHT_CAP, FIGHT_WINDOW

TIMER_SLACK = 0.01
"""Seconds by which a timer may fire early."""

POLL_CAP = 30.0
"""The maximum seconds between two checks of a wait that no event ends."""

_AFTER_DELAY = (Reason.HANDOVER_PENDING, Reason.CONFIRMATION_PENDING, Reason.CONTENTS_PENDING)
"""The reasons that a removal gets only after its delay."""


@dataclass(slots=True)
class Retries:
    """The failure counts of units, and the throttles of targets. Times are monotonic seconds."""

    attempts: dict[str, int] = field(default_factory=dict)  # consecutive failures, by unit
    repairs: dict[Key, list[float]] = field(default_factory=dict)  # the times of the recent repairs
    unwanted: dict[Key, float] = field(default_factory=dict)  # the targets that wait for their removal, and since when
    polling_since: float | None = None
    rewrites: dict[Key, Rewrites] = field(default_factory=dict)  # the oldest first

    def poll_delay(self, now: float, *, waiting: bool) -> float | None:
        """Seconds until the next check of a wait that no event ends. The delay doubles while the parent is `waiting`."""
        if not waiting:
            self.polling_since = None
            return None
        if self.polling_since is None:
            self.polling_since = now
        return min(max(now - self.polling_since, 1.0), POLL_CAP)

    def failed(self, unit: str) -> int:
        """Count a failure of a unit. Returns the number of earlier failures."""
        self.attempts[unit] = self.attempts.get(unit, 0) + 1
        return self.attempts[unit] - 1

    def reset(self, unit: str) -> None:
        """Forget the failures of a unit."""
        self.attempts.pop(unit, None)

    def reset_unchanged(self, earlier: Mapping[str, int], units: Iterable[str]) -> None:
        """Forget the failures of the units that have not failed again since the `earlier` counts.

        A write normally resets the count, but a deleted item has no write.
        """
        for unit in units:
            if self.attempts.get(unit) == earlier.get(unit):
                self.reset(unit)

    @contextmanager
    def counting_from(self, earlier: Mapping[str, int], units: Iterable[str]) -> Iterator[None]:
        """Within the block, let these units count their failures from the `earlier` counts.

        One reconcile may apply and then prune in the same unit, and a success of either must not reset the other's back-off.
        So the earlier counts are restored before the block, and the counts that had risen are restored after it.
        """
        failed_meanwhile = {unit: count for unit, count in self.attempts.items() if count > earlier.get(unit, 0)}
        self.attempts |= {unit: earlier[unit] for unit in units if unit in earlier}
        yield
        self.attempts |= failed_meanwhile

    def keep(self, keys: Set[Key]) -> None:
        """These targets no longer wait for their removal."""
        for key in self.unwanted.keys() & keys:
            del self.unwanted[key]

    def postpone(self, keys: Iterable[Key], since: float) -> None:
        """These targets have waited for their removal since this time."""
        self.unwanted |= dict.fromkeys(keys, since)

    def repaired(self, key: Key, now: float) -> None:
        """Record a drift repair, and drop the repairs that no longer count."""
        recent = [at for at in self.repairs.get(key, ()) if now - at < FIGHT_WINDOW + FIGHT_CAP]
        self.repairs[key] = [*recent, now]

    def rewrote(self, key: Key, generation: int, now: float) -> None:
        """Count a rewrite. The count outlasts a removal, because a target may be rendered only while it is absent."""
        earlier = self.rewrites.pop(key, None)
        writes = earlier.writes if earlier is not None and earlier.generation == generation else 0
        self.rewrites[key] = Rewrites(writes + 1, now, generation)

        # Forget the targets whose last rewrite is well past the longest delay between two rewrites.
        while now - self.rewrites[oldest := next(iter(self.rewrites))].last > 2 * LONGEST_DELAY:
            del self.rewrites[oldest]

    def rewrite_wait(self, decision: Decision, generation: int, now: float) -> float:
        """Seconds until a decision may rewrite a target that is also a source. Its count ends when it no longer changes."""
        rewrites = self.rewrites.get(decision.key)
        if rewrites is None:
            return 0.0
        if decision.reason in SETTLED:
            del self.rewrites[decision.key]
            return 0.0
        return rewrites.wait(generation, now) if is_rewrite(decision) else 0.0

    def removal_wait(self, decision: Decision, now: float, delay: float) -> float:
        """Seconds until a decision may be executed: a removal waits for `delay`, counted from when it was first planned."""
        since = self.unwanted.pop(decision.key, now)
        has_waited = decision.item.record is not None and decision.item.record.reason in _AFTER_DELAY
        is_delayed = decision.verb in (Verb.REMOVE, Verb.RELEASE) and not has_waited
        remaining = since + delay - now
        if not is_delayed or remaining <= TIMER_SLACK:
            return 0.0
        self.unwanted[decision.key] = since
        return remaining
