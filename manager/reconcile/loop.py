"""The loop of a reconcile: asks `next_step` what to do, and starts that step.

`PlanBatch`, `Write` and `Prune` run as tasks, so that several batches overlap. Their results arrive in one queue, together
with the units that a watch has triggered meanwhile. `next_step` gets one arrival at a time.
"""

import asyncio
from collections.abc import Awaitable, Callable

from copyhold.apis.record import SHARED
from copyhold.manager.reconcile.context import Scheduler
from copyhold.manager.reconcile.interruption import Stopped
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.agenda.results import Failed, Interrupted, StepResult, Triggered
from copyhold.policy.agenda.state import Agenda, Extent, after
from copyhold.policy.agenda.steps import CheckBudget, PlanBatch, Report, Wait, Widen, Work, Write, next_step

Perform = Callable[[Work, Stopped], Awaitable[StepResult]]
"""Performs one step."""


class Loop:
    """Runs the steps of one reconcile."""

    def __init__(self, scheduler: Scheduler, state: ParentState, perform: Perform, interrupted: Stopped, extent: Extent) -> None:
        self._scheduler = scheduler
        self._state = state
        self._perform = perform
        self._interrupted = interrupted
        self._agenda = Agenda(extent)
        self._tasks: set[asyncio.Task[StepResult]] = set()
        self._arrivals: asyncio.Queue[asyncio.Task[StepResult] | Triggered] = asyncio.Queue()

    async def run(self) -> Report:
        """Perform all steps but the last, and return that one."""
        result: StepResult | None = None
        try:
            while True:
                self._agenda, step = next_step(self._with_interruption(), result)
                match step:
                    case Report():
                        return step
                    case Wait():
                        result = await self._next_result()
                    case Widen() | CheckBudget():
                        result = await self._attempt(step)
                    case _:  # it runs in the background, so ask for another step at once
                        self._start(step)
                        result = None
        finally:
            await self._cancel_tasks()

    def _with_interruption(self) -> Agenda:
        return after(self._agenda, Interrupted()) if self._interrupted() else self._agenda

    def _start(self, step: Work) -> None:
        task = asyncio.create_task(self._attempt(step))
        task.add_done_callback(self._arrivals.put_nowait)
        self._tasks.add(task)

    async def _attempt(self, step: Work) -> StepResult:
        try:
            return await self._perform(step, self._before_write)
        except Exception as error:  # the reconciler raises it after the other steps have completed
            return Failed(error, step.batch if isinstance(step, PlanBatch | Write) else None)

    async def _next_result(self) -> StepResult:
        # Triggers are collected before each write. Collect them here too, because a batch may have no write at all.
        if self._arrivals.empty() and any(batch.is_one_of_several for batch in self._agenda.running):
            self._collect_triggers()

        arrival = await self._arrivals.get()
        if isinstance(arrival, Triggered):
            return arrival
        self._tasks.remove(arrival)
        return arrival.result()

    def _before_write(self) -> bool:
        """The `Stopped` of the steps. Each call is also a chance to notice urgent units."""
        self._collect_triggers()
        return self._interrupted()

    def _collect_triggers(self) -> None:
        """Take those triggered units from the controller's queue that may start now. The others wait for the next reconcile."""
        if not self._agenda.accepts_triggers:
            return
        if units := self._scheduler.urgent(self._state.parent, self._may_start):
            self._arrivals.put_nowait(Triggered(units))

    def _may_start(self, unit: str) -> bool:
        """Whether no running batch has the unit, and none of its targets and no shared target is being written."""
        state = self._state
        return self._agenda.is_free(unit) and state.in_flight.isdisjoint(state.records.of((unit, SHARED)))

    async def _cancel_tasks(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
