"""The filters `indent`, `trim` and `join` for text with untrusted values. They keep the author's text and the values apart.

Each function takes the arguments of its filter, and returns the parts of the filter's result.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from copyhold.manager.render.functions import indent
from copyhold.manager.render.taint import CheckedText, Part, Slot, Tainted, is_tainted, parts_of

_WORD = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.+-]*|-[0-9.]+")


def _indent(s: str, width: int | str = 4, first: bool = False, blank: bool = False) -> list[Part]:
    margin = width if isinstance(width, str) else " " * width
    parts = parts_of(s)
    made: list[Part] = [margin] if first else []
    for index, part in enumerate(parts):
        if isinstance(part, str):
            # The dots stand for the values on both sides, whose lines are not blank.
            after = "." if index + 1 < len(parts) else ""
            made.append(indent(f".{part}{after}", margin, blank=blank)[1:].removesuffix(after))
        else:
            made.append(replace(part, margin=margin + part.margin))
    return made


def _trim(value: str, chars: str | None = None) -> list[Part]:
    parts = list(parts_of(value))
    if chars is not None:  # `trim("[]")` leaves the items of a JSON list
        parts = [piece for part in parts for piece in (part.pieces() if isinstance(part, Slot) else (part,))]
    for strip, indexes in ((str.lstrip, range(len(parts))), (str.rstrip, reversed(range(len(parts))))):
        for index in indexes:
            part = parts[index]
            rest = strip(part if isinstance(part, str) else part.text, chars)
            parts[index] = rest if isinstance(part, str) else _cut(part, rest)
            if rest:
                break
    return parts


def _cut(slot: Slot, rest: str) -> Part:
    if rest == slot.text:
        return slot
    escaped = slot.escaped or (bool(slot.json) and not slot.yaml)
    if escaped and _WORD.fullmatch(rest):
        return rest  # with `tojson | trim('"')`, the author wants YAML to infer the type
    return Slot(rest, margin=slot.margin, escaped=escaped)


def _join(_: object, value: Sequence[str], d: str = "") -> list[Part]:
    return [part for item in value for part in (str(d), *parts_of(item))][1:]


def keeping(name: str, args: Sequence[Any], kwargs: dict[str, Any]) -> Callable[..., list[Part]] | None:
    """The function for this call of a filter, or None if the result is one value."""
    if name == "join":  # its first argument is Jinja2's evaluation context
        plain = len(args) <= 3 and kwargs.keys() <= {"d"} and not is_tainted((args[2:], kwargs))
        return _join if plain and isinstance(args[1], list) and set(map(type, args[1])) == {CheckedText} else None
    if name not in ("indent", "trim") or is_tainted((args[1:], kwargs)):
        return None
    if name == "indent":
        return _indent if isinstance(args[0], Tainted) else None
    return _trim if isinstance(args[0], CheckedText) else None
