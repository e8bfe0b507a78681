"""Notices that a user has cordoned, deleted or edited a parent during its reconcile."""

from apis.kind import Parent
from manager.reconcile.context import Scheduler
from policy.agenda.interruption import interrupts


class Interruption:
    """Compares the parent of one reconcile with its later versions. An interruption lasts until the reconcile ends."""

    def __init__(self, scheduler: Scheduler, parent: Parent, *, yields_to_edits: bool) -> None:
        self._scheduler = scheduler
        self._started = parent
        self._yields_to_edits = yields_to_edits
        self._compared: Parent | None = parent
        self._is_due = False

    def is_due(self) -> bool:
        """Whether no further write may start. This runs before each write, and sends no request."""
        cached = self._scheduler.latest(self._started)
        if cached is not self._compared:
            self._compared = cached
            self.see(cached)
        return self._is_due

    def see(self, latest: Parent | None) -> None:
        """Compare another version of the parent. A call of the library is never interrupted, because none may follow it."""
        if self._started.traits.in_controller and interrupts(self._started, latest, yields_to_edits=self._yields_to_edits):
            self._is_due = True
