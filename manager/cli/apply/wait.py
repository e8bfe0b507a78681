"""Follows parents until each is Ready or deleted, has failed, or waits for a user."""

import asyncio
from collections.abc import Callable, Collection, Sequence
from time import monotonic

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.manager.cli.apply.reconcile_requests import Requests
from copyhold.manager.cli.apply.rules.progress import Outcome, State, may_affect_others, outcome_of
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.client.overview.controller_health import check_can_start
from copyhold.policy.agenda.requests import gets_answers
from copyhold.policy.write.backoff import FORBIDDEN_CAP

FIRST_DELAY = 0.05
LONGEST_DELAY = 1.0
PATIENCE = 5.0
"""Seconds for which a failure must last if no answer to a request proves it. The API server may not enforce a new role yet."""

MAX_ROUNDS = 5
"""The longest chain of parents that is followed, in which each reads a target of the previous one."""

_RETRY = Outcome(State.WORKING, "its last attempt has failed, and the controller will try again")
_ENDED = {State.READY, State.DELETED}
_STOPPED = {State.FAILED, State.NEEDS_USER}
_BUSY = {State.UNOBSERVED, State.WORKING}

Show = Callable[[Parent, Outcome], None]


async def follow(session: Session, parents: Sequence[Parent], seconds: float, show: Show) -> list[Outcome]:
    """The last outcome of each parent, at the latest after `seconds`. `show` gets each new one that is not an end."""
    follower = _Follower(session, parents, seconds, show)
    await follower.wait(None)
    return follower.outcomes


async def reconcile(
    session: Session, parents: Sequence[Parent], seconds: float, show: Show, repaired: Collection[Key] = ()
) -> list[Outcome]:
    """Like `follow`, but it requests a reconcile of each parent, and ignores the status until that is complete.

    The `repaired` parents are expected to work, so their failure is requested again for a while.
    """
    follower = _Follower(session, parents, seconds, show, repaired)
    await follower.read()
    rounds = 0
    first_answer = 0.0
    while True:
        before = list(follower.live)
        await follower.wait(Requests(session))
        rounds += 1
        first_answer = first_answer or monotonic()
        if follower.is_late or not any(map(gets_answers, follower.live)):
            return follower.outcomes

        # A parent may have read a target that another one has changed in this round.
        if rounds < min(len(parents), MAX_ROUNDS) and any(map(may_affect_others, before, follower.live, strict=False)):
            continue

        # The API server may not enforce a new role yet, so an unexpected failure gets further requests.
        if not follower.has_unexpected_failure or monotonic() - first_answer >= PATIENCE:
            return follower.outcomes
        await asyncio.sleep(LONGEST_DELAY)
        if follower.is_late:
            return follower.outcomes


class _Follower:
    """The last version and the last outcome of each parent."""

    def __init__(
        self, session: Session, parents: Sequence[Parent], seconds: float, show: Show, repaired: Collection[Key] = ()
    ) -> None:
        self.live = list(parents)
        self.outcomes = [Outcome(State.WORKING)] * len(parents)
        self._session = session
        self._show = show
        self._shown: dict[str, Outcome] = dict.fromkeys((parent.uid for parent in parents), Outcome(State.WORKING))
        self._started = monotonic()
        self._deadline = self._started + seconds
        self._repaired = {parent.uid for parent in parents if parent.ref.key in repaired}
        self._failed_before = {parent.uid for parent in parents if outcome_of(parent).state is State.FAILED}

    @property
    def is_late(self) -> bool:
        return monotonic() >= self._deadline

    @property
    def has_unexpected_failure(self) -> bool:
        failed = (parent for parent, outcome in zip(self.live, self.outcomes, strict=True) if outcome.state is State.FAILED)
        return any(parent.uid in self._repaired and gets_answers(parent) for parent in failed)

    async def read(self, skipped: Collection[int] = ()) -> None:
        """Read the parents, except for those at the `skipped` positions."""
        for position, parent in enumerate(self.live):
            if position in skipped:
                continue
            live = await self._session.read(parent)
            if live is None or live.uid != parent.uid:
                self.outcomes[position] = Outcome(State.DELETED)
            else:
                self.live[position] = live

    async def wait(self, requests: Requests | None) -> None:
        """Read the parents until none can be expected to change, or until the deadline."""
        ended: set[int] = set()
        last_progress = monotonic()
        delay = FIRST_DELAY
        while True:
            earlier = list(self.outcomes)
            await self.read(ended)
            for position, live in enumerate(self.live):
                if position not in ended and self.outcomes[position].state is not State.DELETED:
                    self.outcomes[position] = await self._outcome(live, requests)
            ended = {position for position, outcome in enumerate(self.outcomes) if outcome.state in _ENDED}

            states = {outcome.state for outcome in self.outcomes} - _ENDED
            is_resting = bool(states & _STOPPED) and not states & _BUSY
            remaining = (live for position, live in enumerate(self.live) if position not in ended)
            is_proven = requests is not None and all(map(gets_answers, remaining))
            if is_resting and is_proven:
                return
            # Without an answer to a request, a failure counts only after it has lasted for a while.
            if self.outcomes != earlier or not is_resting:
                last_progress = monotonic()
            elif monotonic() - last_progress >= PATIENCE:
                return
            if not states or self.is_late:
                return

            if delay == LONGEST_DELAY and self.outcomes == earlier:
                await check_can_start(self._session.cluster)
            await asyncio.sleep(delay)
            delay = min(1.5 * delay, LONGEST_DELAY)

    async def _outcome(self, live: Parent, requests: Requests | None) -> Outcome:
        """Send the request if it is due, and return the outcome. An outcome that is new and not final is shown."""
        outcome = outcome_of(live)
        if requests is not None and gets_answers(live):
            request = await requests.send(live)
            outcome = request.outcome(live)
        elif outcome.state is State.FAILED and self._awaits_retry(live):
            outcome = _RETRY
        if outcome != self._shown[live.uid] and outcome.state not in _ENDED | _STOPPED:
            self._show(live, outcome)
            self._shown[live.uid] = outcome
        return outcome

    def _awaits_retry(self, parent: Parent) -> bool:
        """Whether a failure may be from before the change. New permissions trigger no reconcile, so only a retry can tell."""
        is_outdated = parent.uid in self._repaired and parent.uid in self._failed_before
        return is_outdated and monotonic() - self._started < FORBIDDEN_CAP
