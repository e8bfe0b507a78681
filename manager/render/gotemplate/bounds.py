"""Limits the steps, output, depth and value size of one template execution, with errors that name the template line.

`manager.render.supervisor` and the worker process limit time and memory.
"""

from collections.abc import Callable
from dataclasses import dataclass, field

from copyhold.manager.render.gotemplate.errors import Exceeded
from copyhold.manager.render.wire import WorkerLimits

SOURCE = WorkerLimits().document
"""The maximum size of a template in bytes, the same as for a manifest."""

LONGEST = WorkerLimits().job
"""The maximum bytes of a string, or elements of a list or map, that a function returns."""

NESTED = 100
"""The maximum nesting depth of a value that is printed, compared or copied."""

SLOW = 1_000_000
"""Steps that one execution can use for keys, certificates and password hashes, whatever its step limit is."""

STRETCH = 1_000_000
"""Steps that function calls can use before the next block or iteration begins. This limits the time and memory of one call."""

INTERVAL = 10_000
"""Steps between two calls of `ExecutionBudget.checkpoint`."""


@dataclass(slots=True)
class ExecutionBudget:
    """Counts what one execution uses, and raises `Exceeded` at a limit.

    A step is about one action, function call or iteration. A function adds steps for the size of the values that it handles.
    """

    steps: int = WorkerLimits().template_steps
    output: int = LONGEST  # bytes
    depth: int = 64  # the remaining depth of nested template calls
    checkpoint: Callable[[], None] = field(default=lambda: None, kw_only=True)  # can wait, or raise Exceeded
    uses_time: bool = field(default=False, init=False)
    uses_random: bool = field(default=False, init=False)
    limit: int = field(init=False)
    due: int = field(init=False)  # `check` is called when `steps` falls below this
    stretch: int = field(init=False)  # `steps` when the latest block or iteration began
    _slow: int = field(default=SLOW, init=False)

    def __post_init__(self) -> None:
        self.limit = self.stretch = self.steps
        self.due = max(self.steps - INTERVAL, 0)

    @property
    def repeatable(self) -> bool:
        """Whether the same data gives the same output."""
        return not (self.uses_time or self.uses_random)

    def step(self, count: int = 1) -> None:
        """Charge `count` steps."""
        self.steps -= count
        if self.steps < self.due:
            self.check()

    def check(self) -> None:
        """Enforce the limits on steps, and call the checkpoint."""
        if self.steps < 0:
            raise Exceeded(
                f"the template needs too many steps: the limit is {self.limit}; shorten its loops, or ask an administrator"
                " to raise --max-template-steps (chart value maxTemplateSteps)"
            )
        if self.stretch - self.steps > STRETCH:
            raise Exceeded(f"function calls need too many steps: the limit is {STRETCH} for one block; pass smaller values")
        self.due = max(self.steps - INTERVAL, 0)
        self.checkpoint()

    def slow(self, count: int) -> None:
        """Charge `count` steps of a cryptographic function."""
        self._slow -= count
        if self._slow < 0:
            raise Exceeded(f"keys, certificates and password hashes need too many steps: the limit is {SLOW}; generate fewer")
        self.step(count)

    def write(self, size: int) -> None:
        """Charge `size` bytes of output."""
        self.output -= size
        if self.output < 0:
            raise Exceeded("the template's output is too long")

    def take(self, size: int) -> None:
        """Charge for a new value of `size` bytes or elements, before it is created."""
        if size > LONGEST:
            raise Exceeded(f"a value would have {size} bytes or elements; {LONGEST} are allowed")
        self.step(size >> 6)

    def look(self, size: int) -> None:
        """Charge for reading a value of `size` bytes or elements."""
        self.step(size >> 10)

    def enter(self) -> None:
        """Enter a nested template call."""
        self.depth -= 1
        if self.depth < 0:
            raise Exceeded("exceeded maximum template depth")

    def leave(self) -> None:
        """Return from a nested template call."""
        self.depth += 1


__all__ = ["LONGEST", "NESTED", "SOURCE", "ExecutionBudget"]
