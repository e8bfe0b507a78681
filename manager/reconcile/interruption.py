"""Notices that a user has cordoned, deleted or edited a parent during its reconcile."""

from collections.abc import Callable

from copyhold.apis.kind import Parent
from copyhold.manager.reconcile.context import Scheduler
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.agenda.interruption import interrupts


class Interruption:
    """Compares the parent of one reconcile with its later versions. An interruption lasts until the reconcile ends."""

    def __init__(self, scheduler: Scheduler, state: ParentState) -> None:
        self._scheduler = scheduler
        self._started = state.parent
        self._was_interrupted = state.was_interrupted  # the previous reconcile
        self._compared: Parent | None = state.parent  # the cached version that `is_due` has seen last
        self._is_due = False

    def is_due(self) -> bool:
        """Whether no further write may start. This runs before each write, and sends no request."""
        cached = self._scheduler.latest(self._started)
        if cached is not self._compared:
            self._compared = cached
            self.see(cached)
        return self._is_due

    def see(self, latest: Parent | None) -> None:
        """Compare another version of the parent."""
        if interrupts(self._started, latest, was_interrupted=self._was_interrupted):
            self._is_due = True

    def insist(self) -> None:
        """Interrupt for a newer spec, even if the previous reconcile was interrupted too."""
        self._is_due = True


Stopped = Callable[[], bool]
"""Called before each write. Once it is true, the writes in flight complete, and no other starts."""


def never() -> bool:
    """The `Stopped` of work that must complete, such as a revocation."""
    return False
