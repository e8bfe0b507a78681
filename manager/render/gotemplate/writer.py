"""Collects the output of a template. If it is too long, the runs of blank lines that untrimmed actions leave are shortened.

A loop of 900,000 iterations with a few untrimmed actions writes tens of megabytes of whitespace. Output within the limit is
never changed. Longer output is accepted only if YAML reads the same values with and without those lines.
"""

import re
from collections.abc import Iterator
from itertools import zip_longest
from operator import itemgetter
from typing import Final

import yaml
from yaml.cyaml import CParser  # type: ignore[attr-defined]  # the stubs leave it out

from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import Exceeded
from copyhold.manager.render.output import LineMap, RenderedText

BLANK: Final = " \t\r\n"

_RUN: Final = re.compile(f"\n[{BLANK}]{{64,}}")
_SHORTEST: Final = 256  # characters of a run that is shortened


class Writer:
    """The output of one execution. The template appends to `pieces`: an offset in its source, and a text."""

    def __init__(self, source: str, budget: ExecutionBudget) -> None:
        self.pieces: list[tuple[int, str]] = []
        self._budget = budget
        self._lines = LineMap(source)
        self._parts: list[str] = []
        self._gaps: set[int] = set()  # the indexes of the parts that replace a run of blank lines
        self._checked = 0  # this many parts are already shortened

    def flush(self) -> None:
        """Charge the pieces to the budget, and join them to save memory. Raises Exceeded."""
        self._lines.add(self.pieces)
        self._keep("".join(map(itemgetter(1), self.pieces)))
        self.pieces.clear()
        if self._gaps or self._budget.output < 0:
            self._shorten()
        self._budget.write(0)

    def text(self) -> RenderedText:
        """The whole output. Raises Exceeded."""
        self.flush()
        text = "".join(self._parts)
        if not self._gaps:
            return RenderedText(text, self._lines.lines)
        # If a second copy of each gap changes no value, then no gap is a part of a string.
        doubled = "".join(part * 2 if index in self._gaps else part for index, part in enumerate(self._parts))
        for one, other in zip_longest(_events(text), _events(doubled)):
            self._budget.stretch = self._budget.steps
            self._budget.step(8)  # about the time of two events
            if one != other:
                raise Exceeded("the template's output is too long, and a YAML string contains blank lines: trim them with {{-")
        return RenderedText(text)

    def _keep(self, part: str) -> None:
        self._budget.output -= _size(part)
        self._parts.append(part)

    def _shorten(self) -> None:
        """Keep one of each different line of a run, because the indentation of a blank line can matter in YAML."""
        text = "".join(self._parts[self._checked :])
        del self._parts[self._checked :]
        self._budget.output += _size(text)
        kept = 0
        for run in _RUN.finditer(text):
            start, end = run.start() + 1, text.rfind("\n", *run.span())
            if end - start >= _SHORTEST:
                self._keep(text[kept:start])
                self._gaps.add(len(self._parts))
                self._keep("\n".join(dict.fromkeys(text[start:end].split("\n"))) + "\n")
                kept = end + 1
        self._keep(text[kept:])
        self._checked = len(self._parts)


def _size(text: str) -> int:
    return len(text) if text.isascii() else len(text.encode("utf-8", "surrogateescape"))


def _events(text: str) -> Iterator[tuple[type, str]]:
    """The YAML events of a text, up to its first syntax error."""
    parser = CParser(text.encode("utf-8", "surrogateescape"))
    try:
        while (event := parser.get_event()) is not None:
            yield type(event), getattr(event, "value", "")
    except yaml.YAMLError:
        return  # the error is reported when the documents are read
    finally:
        parser.dispose()
