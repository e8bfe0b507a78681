"""Follows parents until each is Ready or deleted, has failed, or waits for a user."""

import asyncio
from collections.abc import Callable, Collection, Sequence
from time import monotonic

from apis.kind import Parent
from apis.meta import Key
from manager.apply.session import Session
from policy.apply.progress import Outcome, State, outcome_of
from policy.plan.writing.backoff import FORBIDDEN_CAP

FIRST_DELAY = 0.05
LONGEST_DELAY = 1.0
PATIENCE = 5.0
"""Seconds for which a failure or a wait must stay the same. The status may be older than a new role or a confirmation."""

_RETRY = Outcome(State.WORKING, "its last attempt has failed, and the controller will try again")
_ENDED = {State.READY, State.DELETED}
_STOPPED = {State.FAILED, State.NEEDS_USER}


async def follow(
    session: Session,
    parents: Sequence[Parent],
    seconds: float,
    show: Callable[[Parent, Outcome], None],
    repaired: Collection[Key] = (),
) -> list[Outcome]:
    """The last outcome of each parent, at the latest after `seconds`. `show` gets each new one that is not an end.

    A change of permissions triggers no reconcile, so the earlier failure of a `repaired` parent counts only after its retry.
    """
    outdated = {each.uid for each in parents if each.ref.key in repaired and outcome_of(each).state is State.FAILED}
    outcomes = [Outcome(State.WORKING)] * len(parents)
    started = last_progress = monotonic()
    delay = FIRST_DELAY
    while True:
        earlier = list(outcomes)
        for position, parent in enumerate(parents):
            if outcomes[position].state in _ENDED:
                continue
            live = await session.read(parent)
            outcome = Outcome(State.DELETED) if live is None or live.uid != parent.uid else outcome_of(live)
            if outcome.state is State.FAILED and parent.uid in outdated and monotonic() - started < FORBIDDEN_CAP:
                outcome = _RETRY
            if outcome != outcomes[position] and outcome.state not in _ENDED | _STOPPED:
                show(parent, outcome)
            outcomes[position] = outcome

        states = {outcome.state for outcome in outcomes} - _ENDED
        if outcomes != earlier or not states & _STOPPED or states & {State.UNOBSERVED, State.WORKING}:
            last_progress = monotonic()
        elif monotonic() - last_progress >= PATIENCE:
            return outcomes
        if not states or monotonic() - started >= seconds:
            return outcomes
        await asyncio.sleep(delay)
        delay = min(1.5 * delay, LONGEST_DELAY)
