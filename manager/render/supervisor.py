"""Watches one Go template while a worker executes it: its memory, its time, and whether it must let other requests run."""

from collections.abc import Callable
from time import monotonic, process_time

from copyhold.manager.common.confine import resident_memory
from copyhold.manager.render import wire
from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import Exceeded

SLICE = 0.02
"""Seconds that a long render runs before it pauses."""

SLOWEST_STEP = 50e-6
"""The maximum CPU seconds for each step.

This is about 100 times the usual time, so only work that the steps do not count can be this slow.
"""


class Supervisor:
    """Provides the budget of one execution, and acts at its checkpoints.

    With `pause`, the execution is a long render. Without it, the execution is stopped as soon as it turns out to be long.
    """

    def __init__(self, limits: wire.WorkerLimits, pause: Callable[[], None] | None) -> None:
        self.budget = ExecutionBudget(steps=limits.template_steps, checkpoint=self._checkpoint)
        self.stopped_as_long = False
        self._limits = limits
        self._pause = pause
        self._resumed = monotonic()
        # The usage that does not belong to this execution. Memory is measured at the first checkpoint, when the inputs are
        # loaded.
        self._other_cpu = process_time()
        self._other_memory: int | None = None

    def _checkpoint(self) -> None:
        limits, used = self._limits, self.budget.limit - self.budget.steps
        memory, cpu = resident_memory(), process_time()
        if self._other_memory is None:
            self._other_memory = memory
        if memory - self._other_memory > limits.memory // 4:
            raise Exceeded(
                f"the template's values need more than {limits.memory // 4 // wire.MIB} MiB: keep fewer or smaller ones"
            )
        if cpu - self._other_cpu > limits.cpu + used * SLOWEST_STEP:
            raise Exceeded("the template takes too long for its number of steps: use smaller values in its loops")
        running = monotonic() - self._resumed
        if self._pause is None:
            if used > limits.short_steps or running > limits.wall / 5:
                self.stopped_as_long = True
                raise Exceeded("the template is a long render")
        elif running > SLICE:
            self._pause()
            self._other_memory += resident_memory() - memory
            self._other_cpu += process_time() - cpu
            self._resumed = monotonic()
