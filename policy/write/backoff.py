"""Delays, in seconds, for retries, for fields that two writers contest, and for sources that keep changing."""

from collections.abc import Sequence

from copyhold.apis.problems import Blocked, Invalid, Problem, Stale, Unavailable
from copyhold.policy.delays import exponential

# For `backoff`: the longest delays, and the first one after Stale.
FORBIDDEN_CAP = 30.0
UNAVAILABLE_CAP = 60.0
STALE_STEP = 0.1
STALE_CAP = 6.4

# For `repair_delay`: FIGHT_LIMIT repairs within FIGHT_WINDOW are normal, and FIGHT_CAP is the longest delay.
FIGHT_WINDOW = 60.0
FIGHT_LIMIT = 5
FIGHT_CAP = 60.0

# For `follow`: FOLLOW_BURST changes are not delayed, and then one passes every FOLLOW_EVERY seconds.
FOLLOW_BURST = 20
FOLLOW_EVERY = 1.0


def backoff(problem: Problem, attempt: int, jitter: float) -> float | None:
    """Return the delay before the next retry, or None if there is no retry until something changes.

    `attempt` counts consecutive failures from 0. `jitter` in [0, 1) spreads out retries that failed together. RBAC changes
    produce no event, so Blocked is retried after 1, 2, 4 ... 30 s. A delay that the server requested is honoured.
    """
    match problem:
        case Invalid():
            return None
        case Blocked():
            return exponential(attempt, 1.0, FORBIDDEN_CAP)
        case Unavailable(retry_after=float() as wanted) if wanted > 0:  # a delay of 0 would cause a hot loop
            return wanted * (1 + jitter / 2)
        case Stale():
            return exponential(attempt, STALE_STEP, STALE_CAP) * (1 + jitter)
        case _:
            return exponential(attempt, 0.5, UNAVAILABLE_CAP) * (0.5 + jitter / 2)


def repair_delay(repairs: Sequence[float], now: float) -> float:
    """Return the delay before repairing a target again, given its past repairs. It is 0.0 unless the target is contested.

    Up to five repairs within a minute are normal. After that, each repair waits twice as long as the previous one.
    """
    recent = [at for at in repairs if now - at < FIGHT_WINDOW + FIGHT_CAP]
    excess = len(recent) - FIGHT_LIMIT
    if excess < 0 or not recent:
        return 0.0
    return max(0.0, recent[-1] + exponential(excess, 1.0, FIGHT_CAP) - now)


def follow(mark: float, now: float) -> tuple[float, float]:
    """Rate-limit the reconciles that source changes trigger. Return the next `mark` (initially 0.0) and the delay.

    Twenty consecutive changes are handled immediately, and further ones once a second. Without this limit, a parent that reads
    its own output, directly or through another parent, would reconcile in a hot loop.
    """
    # Each change moves the mark ahead by one interval. It waits as long as the mark is more than a burst ahead of now.
    furthest = now + (FOLLOW_BURST + 1) * FOLLOW_EVERY
    ahead = min(max(mark, now) + FOLLOW_EVERY, furthest)
    return ahead, max(0.0, ahead - now - FOLLOW_BURST * FOLLOW_EVERY)
