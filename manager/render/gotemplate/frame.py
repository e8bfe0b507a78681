"""The frame of a running template, and the compiler's record of which variable has which index in it.

A frame is a list, because an index is the fastest access that Python has. Each `template` call gets a new frame.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, Final

type Frame = list[Any]
type Code = Callable[[Frame], Any]

# The first entries of a frame. The others are variables, dots and intermediate results.
EXECUTION: Final = 0
CONTEXT: Final = 1
BUDGET: Final = 2
MISSING_KEY: Final = 3
LAST_NODE: Final = 4  # the node that was evaluated last, where the compiler cannot know it
DOLLAR: Final = 5  # `$`
DOT: Final = 7

UNSET: Final = object()
"""The value of a variable whose declaration was skipped."""


@dataclass(slots=True)
class _Variable:
    name: str
    index: int
    certain: bool = True  # whether its declaration is always evaluated


class Scope:
    """The variables that are visible at the node that is being compiled.

    A variable or a dot takes two entries: its value, and whether Go keeps that value in an interface (`Slot.boxed`).
    """

    def __init__(self) -> None:
        self.size = DOT + 2
        self._visible = [_Variable("$", DOLLAR)]

    def allocate(self) -> int:
        """The index of two new entries."""
        self.size += 2
        return self.size - 2

    def declare(self, name: str) -> int:
        """The index of a new variable, which hides earlier ones of that name."""
        self._visible.append(_Variable(name, self.allocate()))
        return self._visible[-1].index

    def find(self, name: str) -> tuple[list[int], bool]:
        """The indexes that a name can refer to, innermost first, and whether the last of them is always set."""
        found = []
        for variable in reversed(self._visible):
            if variable.name == name:
                found.append(variable.index)
                if variable.certain:
                    return found, True
        return found, False

    @contextmanager
    def block(self) -> Iterator[None]:
        """The variables that are declared inside are not visible afterwards."""
        count = len(self._visible)
        yield
        del self._visible[count:]

    @contextmanager
    def optional(self) -> Iterator[list[int]]:
        """For code that can be skipped, as in `and $a ($b := 1)`. Afterwards, the list has the indexes that it declares."""
        count = len(self._visible)
        indexes: list[int] = []
        yield indexes
        for variable in self._visible[count:]:
            variable.certain = False
            indexes.append(variable.index)


def unsetting(indexes: list[int], code: Code) -> Code:
    """Wrap `code` so that it first discards the values that these variables have from an earlier iteration."""

    def run(frame: Frame) -> Any:
        for index in indexes:
            frame[index] = UNSET
        return code(frame)

    return run if indexes else code
