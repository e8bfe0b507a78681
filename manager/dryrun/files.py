"""Reads a YAML or JSON file of a user. Every command and every option that takes a file uses this module.

As in kubectl, the content decides between JSON and YAML, and the file name does not. Errors never quote a value.
"""

import json
import math
import re
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import nullcontext
from io import IncrementalNewlineDecoder
from pathlib import Path
from typing import Any

import orjson

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.common.decoding import decode_text, decoder_for
from copyhold.manager.common.yaml_reader import Unreadable, documents, value_limit, whole
from copyhold.manager.dryrun.syntax_errors import diagnose, duplicate_key

STDIN = "-"
LARGEST = 64 * 1024 * 1024
"""The maximum number of characters in one document, with aliases expanded."""

_CHUNK = 64 * 1024
_BLANKS = re.compile(r"[ \t\r\n\ufeff]*")


def name_of(path: str) -> str:
    """The name of a file in messages."""
    return "standard input" if path == STDIN else path


def read_text(path: str) -> str:
    """The text of a file, or of standard input for `-`. Raises Invalid."""
    try:
        data = sys.stdin.buffer.read() if path == STDIN else Path(path).read_bytes()
    except OSError as error:
        raise _read_error(path, error) from error
    return decode(name_of(path), data)


def read_lines(path: str) -> Iterator[str]:
    """The lines of `read_text`, for a file that may not fit in memory. Raises Invalid."""
    number, line = 1, ""
    try:
        with nullcontext(sys.stdin.buffer) if path == STDIN else Path(path).open("rb") as source:
            data = source.read(_CHUNK)
            decoder = IncrementalNewlineDecoder(decoder_for(data), translate=True)
            while True:
                first, *others = decoder.decode(data, final=not data).split("\n")
                line += first
                for other in others:
                    yield line.lstrip("\ufeff")
                    number, line = number + 1, other
                if not data:
                    break
                data = source.read(_CHUNK)
    except OSError as error:
        raise _read_error(path, error) from error
    except UnicodeDecodeError as error:
        raise _decode_error(name_of(path), error, number) from None
    yield line.lstrip("\ufeff").removesuffix("\x1a")


def _read_error(path: str, error: OSError) -> Invalid:
    return Invalid(Reason.INVALID, f"{name_of(path)}: cannot be read: {error.strerror}")


def _decode_error(name: str, error: UnicodeDecodeError, first_line: int = 1) -> Invalid:
    line = first_line + error.object[: error.start].decode(error.encoding).count("\n")
    return Invalid(Reason.INVALID, f"{name} line {line}: is not text in {error.encoding.upper()}: save the file as UTF-8")


def decode(name: str, data: bytes) -> str:
    """Decode UTF-8, UTF-16 or UTF-32, and normalize the line endings. Raises Invalid."""
    try:
        text = decode_text(data)
    except UnicodeDecodeError as error:
        raise _decode_error(name, error) from None
    # `cat` leaves the byte order mark of each file at the start of a line. `copy` on Windows appends Ctrl-Z.
    return re.sub(r"(?m)^\ufeff+", "", re.sub(r"\r\n?", "\n", text)).removesuffix("\x1a")


def parse(name: str, text: str, most: int = LARGEST) -> list[tuple[int, Any]]:
    """The documents of a YAML or JSON stream, each with its first line. Raises Invalid, with the name, the line and the cause."""
    try:
        return _parse(text, most)
    except Unreadable as error:
        raise Invalid(Reason.INVALID, f"{name} line {error.line}: {error.message}") from None


def parse_one(name: str, text: str, most: int = LARGEST) -> Any:
    """The only document of a text that is not empty, or None if there is none. Raises Invalid."""
    found = [(line, value) for line, value in parse(name, text, most) if value is not None]
    if len(found) > 1:
        raise Invalid(Reason.INVALID, f"{name} line {found[1][0]}: more than one document: keep only one")
    return found[0][1] if found else None


def _parse(text: str, most: int) -> list[tuple[int, Any]]:
    not_json = None
    if text.lstrip().startswith(("{", "[")):
        try:
            return list(_json_stream(text))
        except json.JSONDecodeError as error:
            not_json = error  # it may be YAML in flow style
    try:
        return list(documents(text.removesuffix("\n") + "\n", most, limit=value_limit(text)))  # kubectl adds the newline too
    except Unreadable as error:
        if not_json is None or not re.match(r'[\s\[]*\{\s*["/]', text) or "\n---" in text:
            raise diagnose(text, error) from None
    comment = text.startswith(("//", "/*"), not_json.pos)
    cause = "remove the comment" if comment else not_json.msg.removesuffix(" at").removesuffix(" starting").lower()
    raise Unreadable(not_json.lineno, f"invalid JSON at column {not_json.colno}: {cause}")


def _json_stream(text: str) -> Iterator[tuple[int, Any]]:
    """JSON values that follow each other, as `jq` prints them. Raises JSONDecodeError and Unreadable."""
    decoder = json.JSONDecoder(object_pairs_hook=_unique, parse_float=_number, parse_constant=_number)
    start, end, line = 0, 0, 1
    while (following := _skip_blanks(text, end)) < len(text):
        line += text.count("\n", start, following)
        start = following
        try:
            value, end = decoder.raw_decode(text, start)
            orjson.dumps(value)
        except Unreadable as error:
            found = duplicate_key(text[start:]) or error
            raise Unreadable(line + found.line - 1, error.message) from None
        except json.JSONDecodeError:
            raise
        except TypeError, ValueError, RecursionError:
            cause = "the JSON has an integer above 64 bits, an incomplete \\u escape or too many levels: correct it"
            raise Unreadable(line, cause) from None
        yield line, value


def _skip_blanks(text: str, position: int) -> int:
    blanks = _BLANKS.match(text, position)
    return blanks.end() if blanks else position


def _unique(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    found = dict(pairs)
    if len(found) < len(pairs):
        key = Counter(key for key, _ in pairs).most_common(1)[0][0]
        raise Unreadable(1, f"duplicate key {json.dumps(key[:80])}: remove one of them")
    return found


def _number(text: str) -> int | float:
    if not math.isfinite(number := float(text)):
        raise Unreadable(1, "a number is infinite or NaN: quote it, or use a finite number")
    return whole(number)
