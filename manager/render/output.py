"""The output of a Go template, with the template line that produced each output line."""

import re
from bisect import bisect_left
from collections.abc import Iterable, Sequence

MOST = 20_000
"""The maximum number of output lines for which template lines are recorded."""


class RenderedText(str):
    """Template output. `lines[n]` is the template line (from 1) that starts output line n. `lines` is empty if unknown."""

    lines: Sequence[int]
    inputs: int  # the bytes of the template's data
    uses_time = False  # the template has read the time, other than for the validity of a certificate
    uses_random = False

    def __new__(cls, text: str, lines: Sequence[int] = (), inputs: int = 0) -> RenderedText:
        """Create the text, like `str`."""
        made = super().__new__(cls, text)
        made.lines = lines
        made.inputs = inputs
        return made


class LineMap:
    """Finds the template line of each output line, while the output is written."""

    def __init__(self, source: str) -> None:
        self._source = source
        self._breaks = _breaks(source)
        self._lines: list[int] = []
        self._fresh = True

    @property
    def lines(self) -> Sequence[int]:
        """The value of `RenderedText.lines`."""
        return self._lines if len(self._lines) <= MOST else ()

    def add(self, pieces: Iterable[tuple[int, str]]) -> None:
        """Add pieces of output, each with its offset in the source. All lines that an action writes get the action's line."""
        for at, piece in pieces:
            if len(self._lines) > MOST:
                return
            if not piece or not (self._fresh or "\n" in piece):
                continue
            literal = self._source.startswith(piece, at)
            starts = [0] if self._fresh else []
            starts += [place + 1 for place in _breaks(piece[:-1])]
            self._lines += [bisect_left(self._breaks, at + start if literal else at) + 1 for start in starts]
            self._fresh = piece.endswith("\n")


def output(source: str, pieces: Iterable[tuple[int, str]]) -> RenderedText:
    """The text of these pieces, with the template line of each of its lines."""
    written, lines = list(pieces), LineMap(source)
    lines.add(written)
    return RenderedText("".join(piece for _, piece in written), lines.lines)


def _breaks(text: str) -> list[int]:
    return [found.start() for found in re.finditer("\n", text)]
