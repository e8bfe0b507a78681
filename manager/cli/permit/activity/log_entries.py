"""Splits the text of a log into its entries: JSON values, YAML documents or CSV rows. One entry is in memory at a time."""

import csv
import json
import re
from collections.abc import Iterator
from typing import NamedTuple

from copyhold.apis.problems import Invalid
from copyhold.manager.dryrun.files import parse
from copyhold.policy.permits.audit.audit_exports import BATCHES, MESSAGES

LONGEST_ENTRY = 16 * 1024 * 1024
"""In characters. A longer entry counts as unreadable."""

_LOOKAHEAD = 16 * 1024  # the longest text that a pattern must see
_BOM = "\ufeff"
_BLANKS = re.compile(r"[\s\ufeff]+")
_YAML_START = re.compile(r"(?:#.*\n+)*(?:---\n|insertId: )")
_CSV_HEADER = re.compile(rf'(?:[^{{\n]*[,;\t])?"?(?:AuditId|{"|".join(MESSAGES)})"?[,;\t\n]')
_BETWEEN_VALUES = re.compile(
    r"""
    \t\d+\n | EVENTS\t(?:[\w-]+\t)+(?=\{)                # the other columns of `aws logs --output text`
    | \d{4}-\d\d-\d\dT[\d:.+Z-]+\ (?:[\w-]+\s+)?(?=\{)   # the time and stream of `aws logs tail` and of an export task
    | [\s,\ufeff]+
    """,
    re.VERBOSE,
)
_LIST_START = re.compile(rf'(\{{\s*"(?:{"|".join(BATCHES)})"\s*:\s*)?\[(?=\s*[]["{{])')
_STRING = r'"(?:[^"\\]|\\.)*+"'
_SMALL_MEMBER = rf"\s*{_STRING}\s*:\s*(?:{_STRING}|[\w.+-]+|\{{[^{{}}]*\}}|\[[^][]*\])\s*,"
_LATER_LIST_START = re.compile(rf'(\{{(?:{_SMALL_MEMBER})+?\s*"(?:{"|".join(BATCHES)})"\s*:\s*)\[(?=\s*["[{{])')
_LIST_END = re.compile(r"\]")
_INDENTED_OBJECT = re.compile(r"\{\n([ \t]+)")
_LINE_END = re.compile(r"\n")
_COMPACT_END = re.compile(r'\n|\}(?=\{"\w)')
_JSON = json.JSONDecoder()


class Entry(NamedTuple):
    """An entry with the number of its first line. `value` is None if the entry is unreadable."""

    line: int
    value: object


class _TooLong(ValueError):
    """A value exceeds `LONGEST_ENTRY`."""


class _Text:
    """A position in a text that arrives in pieces."""

    def __init__(self, pieces: Iterator[str]) -> None:
        self._pieces = pieces
        self._buffer = ""
        self._at = 0
        self.line = 1

    def has(self, count: int) -> bool:
        """Read until that many characters are ahead. False if the text ends earlier."""
        missing = count - len(self._buffer) + self._at
        added = []
        while missing > 0 and (piece := next(self._pieces, None)) is not None:
            added.append(piece)
            missing -= len(piece)
        if added:
            self._buffer, self._at = "".join((self._buffer[self._at :], *added)), 0
        return missing <= 0

    def peek(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        self.has(_LOOKAHEAD)
        return pattern.match(self._buffer, self._at)

    def take(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        if found := self.peek(pattern):
            self._move(found.end())
        return found

    def insert(self, text: str) -> None:
        self._buffer, self._at = text + self._buffer[self._at :], 0

    def through(self, pattern: re.Pattern[str]) -> str:
        """Take the text up to the end of the next match. A result that is too long is cut off."""
        taken = ""
        while True:
            continues = self.has(2 * _LOOKAHEAD)
            found = pattern.search(self._buffer, self._at)
            end = found.end() if found else len(self._buffer) - (_LOOKAHEAD if continues else 0)
            if len(taken) <= LONGEST_ENTRY:
                taken += self._buffer[self._at : end]
            self._move(end)
            if found or not continues:
                return taken

    def value(self) -> object:
        """Take one JSON value. Raises ValueError or RecursionError, and does not move then."""
        continues = True
        while True:
            try:
                value, end = _JSON.raw_decode(self._buffer, self._at)
            except json.JSONDecodeError as error:
                ahead = len(self._buffer) - self._at
                # No token spans lines, so more text can only repair an error in the last line.
                if not continues or self._buffer.find("\n", error.pos) >= 0:
                    raise
                if ahead > LONGEST_ENTRY:
                    raise _TooLong from None
                continues = self.has(2 * ahead)
            else:
                if end - self._at > LONGEST_ENTRY:
                    raise _TooLong
                if not isinstance(value, dict | list | str):
                    raise ValueError("the value is not an entry")
                self._move(end)
                return value

    def _move(self, to: int) -> None:
        self.line += self._buffer.count("\n", self._at, to)
        self._at = to


def entries_in(pieces: Iterator[str]) -> Iterator[Entry]:
    """The entries of one file. Its start decides the syntax."""
    text = _Text(pieces)
    text.take(_BLANKS)
    if text.peek(_YAML_START):
        return _yaml_documents(text)
    return _csv_rows(text) if text.peek(_CSV_HEADER) else _json_values(text)


def _json_values(text: _Text) -> Iterator[Entry]:
    """An outer list is read item by item, because it can be the whole export."""
    opened: re.Match[str] | None = None
    while text.has(1):
        if text.take(_BETWEEN_VALUES):
            continue
        if opened and text.take(_LIST_END):
            if opened[1]:
                text.insert("".join(opened[1].split()) + "[]")  # the rest of the batch may name a next page
                yield Entry(text.line, _json_value(text))
            opened = None
        elif not opened and (start := text.take(_LIST_START)):
            opened = start
        else:
            line = text.line
            try:
                yield Entry(line, text.value())
            except (ValueError, RecursionError) as error:
                # The keys before a list can change its meaning, so such a batch is split only if it is too long.
                if isinstance(error, _TooLong) and not opened and (start := text.take(_LATER_LIST_START)):
                    opened = start
                else:
                    _skip_value(text)
                    yield Entry(line, None)
    if opened:
        yield Entry(text.line, None)


def _json_value(text: _Text) -> object:
    try:
        return text.value()
    except ValueError, RecursionError:
        _skip_value(text)
        return None


def _skip_value(text: _Text) -> None:
    indented = text.peek(_INDENTED_OBJECT)
    # An indented object ends where a bracket is further left than its keys.
    text.through(re.compile(rf"\n[ \t]{{,{len(indented[1]) - 1}}}(?:\}}|(?=[{{[]))") if indented else _COMPACT_END)


def _yaml_documents(text: _Text) -> Iterator[Entry]:
    end = re.compile(r"\n(?=\ufeff|---\n)")
    while text.has(1):
        line = text.line
        try:
            documents = parse("", text.through(end).removeprefix(_BOM), LONGEST_ENTRY)
            yield from (Entry(line, document) for _, document in documents)
        except Invalid, UnicodeError:
            yield Entry(line, None)


def _csv_rows(text: _Text) -> Iterator[Entry]:
    csv.field_size_limit(LONGEST_ENTRY)
    header = text.through(_LINE_END)
    delimiter = max(",;\t", key=header.count)
    columns = [name.strip('"\n').removesuffix(" [UTC]") for name in header.split(delimiter)]
    lines = iter(lambda: text.through(_LINE_END), "")
    rows = csv.reader((line for line in lines if line.removeprefix(_BOM) != header), delimiter=delimiter)
    while text.has(1):
        line = text.line
        try:
            if any(cells := next(rows, [])):
                yield Entry(line, dict(zip(columns, cells, strict=True)))
        except csv.Error, ValueError:
            yield Entry(line, None)
