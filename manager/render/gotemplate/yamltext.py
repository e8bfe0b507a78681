"""Writes YAML with the same bytes as Go's yaml.v3 at an indentation of 4. A checksum of the text must survive a migration."""

import base64
import calendar
import re
from collections.abc import Iterator
from functools import cmp_to_key, partial
from os.path import commonprefix
from typing import Any, Final

from copyhold.manager.common import yaml_reader
from copyhold.manager.render.gotemplate.bounds import LONGEST, NESTED, ExecutionBudget
from copyhold.manager.render.gotemplate.errors import Exceeded
from copyhold.manager.render.gotemplate.sprig.objects import JsonObject
from copyhold.manager.render.gotemplate.value import MISSING, NamedInt, Object, encoded, scalar

_INDENT: Final = 4
_LONGEST_KEY: Final = 128  # bytes; a longer key is written after `?`
_BREAKS: Final = "\n\r\x85\u2028\u2029"
_PRINTABLE: Final = "\x20-\x7e\xa0-\ud7ff\ue000-\ufefe\uff00-\ufffd"

_BREAK: Final = re.compile(f"[{_BREAKS}]")
_LINE_START: Final = re.compile(f"(?<=[{_BREAKS}])(?=[^{_BREAKS}])")
_NEEDS_ESCAPES: Final = re.compile(f"[^\t\n{_PRINTABLE}]| [{_BREAKS}]")
_NEEDS_DOUBLE_QUOTES: Final = re.compile(f"\t|[{_BREAKS}] ")
_NEEDS_QUOTES: Final = re.compile(rf"""^(?:---|\.\.\.|[ #,\[\]{{}}&*!|>'"%@`]|[-?](?: |$))|: | #|[: ]$|[{_BREAKS}]""")
_ESCAPED: Final = re.compile(rf'[^{_PRINTABLE}]|["\\{_BREAKS}]')
_ESCAPES: Final = dict(zip('\0\a\b\t\n\v\f\r\x1b"\\\x85\xa0\u2028\u2029', '0abtnvfre"\\N_LP', strict=True))
_NOT_UTF8: Final = re.compile("[\udc80-\udcff]")
_OTHER_NUMBER: Final = re.compile(r"[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?|0b[-+][01]+|0o[-+][0-7]+", re.ASCII)
_TIME: Final = r"(?:[01]?\d|2[0-3])(?::[0-5]?\d){2}(?:[.,]\d+)?"
_ZONE: Final = r"(?:Z|[-+](?:[01]\d|2[0-4]):(?:[0-5]\d|60))"
_TIMESTAMP: Final = re.compile(rf"(\d{{4}})-(0?[1-9]|1[0-2])-(\d\d?)(?:[Tt]{_TIME}{_ZONE}| +{_TIME})?", re.ASCII)
_NOT_FINITE: Final = {"+Inf": ".inf", "-Inf": "-.inf", "NaN": ".nan"}


def to_yaml(budget: ExecutionBudget, value: Any) -> str:
    """The YAML text without its last newline. Raises CallError and Exceeded."""
    pieces, size = [], 0
    for piece in _node(budget, value, 0, "", NESTED):
        size += len(piece)
        if size > LONGEST:
            break  # `take` raises
        pieces.append(piece)
    budget.take(size)
    return "".join(pieces).removesuffix("\n")


def _node(budget: ExecutionBudget, value: Any, column: int, after: str, depth: int) -> Iterator[str]:
    """A value and its line break. It follows a `key`, a `-` or an `indicator` (`?`, `:`) in `column`, or nothing."""
    budget.step(2 + (len(value) >> 4 if isinstance(value, str) else 0))
    if depth == 0:
        raise Exceeded(f"a value is nested more than {NESTED} levels deep")
    if isinstance(value, Object) and value.fields():
        value = {name.lower(): item for name, item in value.fields().items()}
    inner = column + 2 if after == "-" else (column // _INDENT + 1) * _INDENT
    if not isinstance(value, list | dict) or not value:
        written = _scalar(budget, value, inner)
        yield (" " if after else "") + written + ("" if written[-1] in _BREAKS else "\n")
        return
    inner = inner if after else 0
    margin = "\n" + " " * inner if after == "key" else " " * (inner - column - 1)
    for item in value if isinstance(value, list) else sorted(value, key=cmp_to_key(partial(_compare, budget))):
        yield margin
        margin = " " * inner
        if isinstance(value, list):
            yield "-"
            yield from _node(budget, item, inner, "-", depth - 1)
        elif len(encoded(item)) <= _LONGEST_KEY and not _BREAK.search(item):
            yield f"{_scalar(budget, item, inner)}:"
            yield from _node(budget, value[item], inner, "key", depth - 1)
        else:
            for indicator, part in (("?", item), (f"{margin}:", value[item])):
                yield indicator
                yield from _node(budget, part, inner, "indicator", depth - 1)


def _compare(budget: ExecutionBudget, left: str, right: str) -> int:
    """Keys are in natural order: `a2` is before `a10`."""
    budget.step(1 + (len(left) + len(right) >> 4))
    common = commonprefix((left, right))  # noqa: RUF071 - keys are compared by character
    return -1 if _rank(common, left[len(common) :]) < _rank(common, right[len(common) :]) else 1


def _rank(common: str, rest: str) -> tuple[Any, ...]:
    if not rest:
        return (0,)
    if rest[0].isalpha():
        return (1 if common[-1:].isdecimal() else 3, rest[0])
    digits = rest[: len(rest) - len(rest.lstrip("0123456789"))]
    continued = common.rstrip("0")[-1:].isdecimal()  # leading zeros count in the middle of a number
    number = (int(f"{continued:d}{digits}"[-64:]) + (1 << 63)) % (1 << 64)  # in the order of an int64 that overflows
    return (2, number, len(digits), rest[0])


def _scalar(budget: ExecutionBudget, value: Any, indent: int) -> str:
    if isinstance(value, str):
        budget.take(len(value) + indent * sum(map(value.count, _BREAKS)))
        return _string(value, " " * indent)
    if isinstance(value, list | dict):
        return "[]" if isinstance(value, list) else "{}"
    if isinstance(value, JsonObject):  # a time or a version
        return str(value.json())
    if isinstance(value, NamedInt) and value.gotype != "time.Duration":  # a month or a weekday
        value = int(value)
    written = "null" if value is None or value is MISSING else scalar(value)
    return _NOT_FINITE.get(written, written)


def _string(text: str, margin: str) -> str:
    if _NOT_UTF8.search(text):
        lines = re.findall(".{1,70}", base64.b64encode(encoded(text)).decode())
        return "!!binary " + (_block("\n".join([*lines, ""]), margin) if lines[1:] else lines[0])
    if _NEEDS_ESCAPES.search(text):
        return _double_quoted(text)
    if "\n" in text:
        return _double_quoted(text) if text.endswith(" ") else _block(text, margin)
    if _NEEDS_DOUBLE_QUOTES.search(text) or _reads_as_other_type(text):
        return _double_quoted(text)
    return "'" + _LINE_START.sub(margin, text.replace("'", "''")) + "'" if _NEEDS_QUOTES.search(text) else text


def _reads_as_other_type(text: str) -> bool:
    if date := _TIMESTAMP.fullmatch(text):
        year, month, day = map(int, date.groups())
        return 1 <= day <= calendar.monthrange(year, month)[1]
    return _OTHER_NUMBER.fullmatch(text) is not None or not isinstance(yaml_reader.scalar(text), str)


def _block(text: str, margin: str) -> str:
    indentation = _INDENT if text[0] in f" {_BREAKS}" else ""
    chomping = "-" if text[-1] not in _BREAKS else "+" if text[-2:][0] in _BREAKS else ""
    return _LINE_START.sub(margin, f"|{indentation}{chomping}\n{text}")


def _double_quoted(text: str) -> str:
    # Go escapes every character of a string that starts with a byte order mark.
    return '"' + re.sub("(?s)." if text.startswith("\ufeff") else _ESCAPED, _escape, text) + '"'


def _escape(found: re.Match[str]) -> str:
    code = ord(found[0])
    return "\\" + _ESCAPES.get(found[0], f"x{code:02X}" if code < 0x100 else f"u{code:04X}" if code < 0x10000 else f"U{code:08X}")
