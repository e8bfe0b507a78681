"""The evaluation frame that closures share, and the source positions of errors.

For speed, a frame is a plain list: the budget, the bindings, and one slot for each comprehension variable.
"""

from bisect import bisect_right
from collections.abc import Callable
from typing import Any

from copyhold.policy.cel.error import CelError

Frame = list[Any]
Closure = Callable[[Frame], Any]

BUDGET = 0
BINDINGS = 1


class SourceText:
    """The text of an expression. It converts offsets to lines and columns."""

    __slots__ = ("_starts", "text")

    def __init__(self, text: str) -> None:
        self.text = text
        self._starts: list[int] | None = None

    def place(self, at: int) -> tuple[int, int]:
        """Return the line and column of an offset. Both start at 1."""
        if self._starts is None:
            self._starts = [0, *(position + 1 for position, character in enumerate(self.text) if character == "\n")]
        line = bisect_right(self._starts, at)
        return line, at - self._starts[line - 1] + 1

    def located(self, error: CelError, at: int) -> CelError:
        """Set the position of the error unless it already has one, and return the error."""
        if not error.line:
            error.line, error.column = self.place(at)
        return error

    def error(self, message: str, at: int) -> CelError:
        """An error at an offset."""
        return CelError(message, *self.place(at))
