"""Inserts untrusted values into the output of a text template after YAML has parsed it.

YAML parses a draft in which a placeholder of letters and digits stands for each value. The values then replace the placeholders
in the parsed scalars, so the structure never depends on their characters. Templates cannot see a placeholder.

    MARK 3 v        a value; JSON or YAML becomes data if it is a whole unquoted scalar, and is text elsewhere
    MARK 3 m: 0     the entries of a map from `toyaml` on a line of its own, which join the entries around them
    - MARK 3 l      the items of such a list
"""

import re
import secrets
from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Any

import orjson
from yaml.events import MappingEndEvent, MappingStartEvent, ScalarEvent, SequenceEndEvent, SequenceStartEvent

from copyhold.manager.common import yaml_reader
from copyhold.manager.render.taint import Part, Slot, parts_of

MARK = f"z{secrets.token_hex(6)}z"  # random, so that the author's own text does not contain it

_PLACEHOLDER = re.compile(rf"- {MARK}(\d+)l|{MARK}(\d+)(?:v|m: 0)")
_WHOLE = re.compile(rf"{MARK}(\d+)([vml])")
_UNREPLACED = re.compile(rf"(?<!- ){MARK}\d+l|{MARK}\d+m(?!: 0)")
_OWN_LINE = re.compile(r" *(?:- +)*")
_LINE_END = re.compile(r"[ \t]*[\r\n]|[ \t]+#|[ \t]*\Z")
_LINE_BREAK = re.compile("\r\n|[\n\r\x85\u2028\u2029]")
_KEEPING = re.compile(r"[|>]\d?\+")
_WITHIN_A_WORD = re.compile(rf"(?:[\w/.@-]|\w:){MARK}(\d+)v|{MARK}(\d+)v[\w/.@-]")
_BETWEEN_QUOTED = re.compile(r"""["'], *["']""")
_BLOCK = ("|", ">")

_MISPLACED = "the line after the result of `toyaml` is indented more than that result: indent it the same, or less"


class Draft:
    """The output of a template with placeholders. Parse `text`, and pass the parser's events through `events`.

    `quoted` then has the lines at which the quotes of `tojson` became part of a string that does not look like JSON or code.
    `joined` has those at which one item in brackets looks like a whole list.
    """

    def __init__(self, rendered: str) -> None:
        self.quoted: list[int] = []
        self.joined: list[int] = []
        self._slots: list[Slot] = []
        parts = parts_of(rendered)
        pieces: list[str] = []
        for index, part in enumerate(parts):
            if isinstance(part, str):
                pieces.append(part)
            else:
                pieces.append(self._placeholder(part, parts, index) if part.json else self._add(part))
        self.text = "".join(pieces)

    def _add(self, slot: Slot, form: str = "v") -> str:
        self._slots.append(slot)
        return f"{MARK}{len(self._slots) - 1}{form}"

    def _placeholder(self, slot: Slot, parts: Sequence[Part], index: int) -> str:
        following = parts[index + 1] if index + 1 < len(parts) else ""
        after = following if isinstance(following, str) else MARK
        if slot.yaml and slot.json[0] in "{[" and _LINE_END.match(after) and _OWN_LINE.fullmatch(_line_before(parts, index)):
            return f"{self._add(slot, 'm')}: 0" if slot.json[0] == "{" else f"- {self._add(slot, 'l')}"
        if not slot.yaml and (after[:1] == "#" or (after[:1] == ":" and not after[1:2].isspace())):
            # As in `{"a":1}`: YAML needs no space there only after a quote or a bracket, so the draft keeps those.
            return "".join(
                piece if isinstance(piece, str) else f'"{self._add(Slot(piece.text[1:-1], escaped=True))}"'
                for piece in slot.pieces()
            )
        return self._add(slot)

    def events(self, events: Iterator[Any]) -> Iterator[Any]:
        """The events with the values in place of their placeholders. Raises Unreadable."""
        return self._fill(self._find_joined(events)) if self._slots else events

    def _find_joined(self, events: Iterator[Any]) -> Iterator[Any]:
        in_brackets = [False]  # for each open map or list
        for event in events:
            kind = type(event)
            if kind in (MappingStartEvent, SequenceStartEvent):
                in_brackets.append(kind is SequenceStartEvent and event.flow_style)
            elif kind in (MappingEndEvent, SequenceEndEvent):
                in_brackets.pop()
            elif in_brackets[-1] and kind is ScalarEvent and self._looks_joined(event):
                self.joined.append(yaml_reader.line(event))
            yield event

    def _looks_joined(self, event: Any) -> bool:
        whole = _WHOLE.fullmatch(event.value)
        if whole is None or (slot := self._slots[int(whole[1])]).json:
            return False
        if event.style:
            return _BETWEEN_QUOTED.search(slot.text) is not None
        return "," in slot.text or not slot.text

    def _fill(self, events: Iterator[Any]) -> Iterator[Any]:
        for event in events:
            if getattr(event, "anchor", None):
                event.anchor = _PLACEHOLDER.sub(lambda found: self._slot(found).text, event.anchor)
            if type(event) is not ScalarEvent or MARK not in event.value:
                yield event
            elif not event.style and (whole := _WHOLE.fullmatch(event.value)) and (slot := self._slots[int(whole[1])]).json:
                if whole[2] == "m" and getattr(next(events), "value", "") != "0":
                    raise yaml_reader.Unreadable(yaml_reader.line(event), _MISPLACED)
                yield from _data(slot.json, event, entries=whole[2] != "v")
            else:
                event.value, event.implicit = self._string(event), (False, True)
                yield event

    def _slot(self, found: re.Match[str]) -> Slot:
        return self._slots[int(found[1] or found[2])]

    def _string(self, event: Any) -> str:
        if _UNREPLACED.search(event.value):
            raise yaml_reader.Unreadable(yaml_reader.line(event), _MISPLACED)

        def value(found: re.Match[str]) -> str:
            slot = self._slot(found)
            if slot.json.startswith('"') and slot.text[0] in "\"'" and _quotes_look_wrong(found, event.style):
                self.quoted.append(self._places[found[1] or found[2]][0] + 1)
            written = slot.unescaped() if event.style == '"' else slot.text
            if not slot.margin or "\n" not in slot.text:
                return written
            if event.style in _BLOCK:
                return self._in_block(slot, found, event)
            return _indent(written, slot.margin.lstrip(" "))

        return _PLACEHOLDER.sub(value, event.value)

    def _in_block(self, slot: Slot, found: re.Match[str], event: Any) -> str:
        """A value after the filter `indent`, as YAML would read its lines in a block scalar."""
        block = found.string
        kept = _spaces(block[block.rfind("\n", 0, found.start()) + 1 : found.start()])
        removed = self._places[found[1] or found[2]][1] - kept
        written = _indent(slot.text, slot.margin[min(removed, _spaces(slot.margin)) :])
        is_last = block.count("\n", found.end()) == len(block) - found.end()
        return written.rstrip("\n") if is_last and not _KEEPING.search(self._lines[event.start_mark.line]) else written

    @cached_property
    def _lines(self) -> list[str]:
        return _LINE_BREAK.split(self.text)

    @cached_property
    def _places(self) -> dict[str, tuple[int, int]]:
        """The line of each placeholder, from 0, and the indentation of that line."""
        lines = enumerate(self._lines)
        return {found[1]: (at, _spaces(line)) for at, line in lines if MARK in line for found in _WHOLE.finditer(line)}


def _line_before(parts: Sequence[Part], index: int) -> str:
    """The text between the start of the line and this part, or MARK if that text has another value."""
    before = ""
    while index and "\n" not in before:
        index -= 1
        part = parts[index]
        if not isinstance(part, str):
            return MARK
        before = part + before
    return before.rpartition("\n")[2]


def _data(json: str, place: Any, *, entries: bool) -> Iterator[Any]:
    """The events of a JSON value at the place of a scalar. With `entries`, only those inside the outermost brackets."""
    if json[0] == '"':  # the common case, which is much faster without a parser
        place.value, place.implicit = orjson.loads(json), (False, True)
        yield place
        return
    events = yaml_reader.parse(json)
    next(events), next(events)  # the stream and the document begin
    depth = 0
    for event in events:
        event.start_mark = place.start_mark
        if depth == 0:
            event.anchor, event.tag = place.anchor, place.tag
        outermost = depth == 0
        if not isinstance(event, ScalarEvent):
            depth += 1 if isinstance(event, MappingStartEvent | SequenceStartEvent) else -1
        if not (entries and (outermost or depth == 0)):
            yield event
        if depth == 0:
            return


def _quotes_look_wrong(found: re.Match[str], style: str) -> bool:
    """Quotes are normal in JSON, and around a whole word of a script or a configuration file."""
    if style in _BLOCK:
        return _WITHIN_A_WORD.search(found.string, max(found.start() - 2, 0), found.end() + 1) is not None
    return not found.string.startswith(("{", "["))


def _indent(lines: str, margin: str) -> str:
    return re.sub(r"\n(?=[^\r\n])", lambda _: f"\n{margin}", lines) if margin else lines


def _spaces(line: str) -> int:
    return len(line) - len(line.lstrip(" "))
