"""Tracks untrusted strings, so that they cannot inject YAML structure through a text template.

The values of `params`, `request`, `context` and `namespace` are tainted, with everything that they contain. The result of an
operator, filter or call on a tainted value is tainted too (see `jinja.TextEnvironment`). The output of a template keeps
tainted values apart from the author's text, and `insertion` adds them after YAML is parsed.

    Tainted         one value
    └── CheckedText the author's text with values in it: the output of a template, a macro, a `set` block, `tojson` or `toyaml`
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, SupportsIndex

import orjson

_JSON_STRING = re.compile(r'("[^"\\]*(?:\\.[^"\\]*)*")')


class Tainted(str):
    """An untrusted string, or a string that is derived from one."""

    __slots__ = ()

    def __str__(self) -> str:
        return self

    def __format__(self, spec: str) -> str:
        return Tainted(str.__format__(self, spec))

    def __iter__(self) -> Iterator[str]:
        return map(Tainted, str.__iter__(self))

    def __getitem__(self, key: SupportsIndex | slice) -> str:
        return Tainted(str.__getitem__(self, key))

    def __add__(self, other: str) -> str:
        return Tainted(str.__add__(self, other))

    def __radd__(self, other: str) -> str:
        return Tainted(str.__add__(other, self))

    def __mul__(self, count: SupportsIndex) -> str:
        return Tainted(str.__mul__(self, count))

    __rmul__ = __mul__

    def __mod__(self, values: Any) -> str:
        return Tainted(str.__mod__(self, values))


@dataclass(slots=True)
class Slot:
    """An untrusted value in the output of a template."""

    text: str
    json: str = ""  # the data, if the text is the result of `tojson` or `toyaml`
    yaml: bool = False  # the result of `toyaml`
    margin: str = ""  # the prefix that `indent` adds to each line except the first
    escaped: bool = False  # the text is a JSON string without its quotes

    def unescaped(self) -> str:
        """The text as YAML reads it between double quotes."""
        try:
            return str(orjson.loads(f'"{self.text}"')) if self.escaped else self.text
        except orjson.JSONDecodeError:  # `trim` has cut an escape sequence
            return self.text

    def pieces(self) -> Sequence[Part]:
        """The result of `tojson` as its punctuation and its strings. Any other value is one piece."""
        if not self.json or self.yaml:
            return (self,)
        pieces = _JSON_STRING.split(self.text)
        return [Slot(piece, json=piece) if index % 2 else piece for index, piece in enumerate(pieces) if piece]


Part = str | Slot


class CheckedText(Tainted):
    """Text whose `parts` separate the author's text from the values. Filters see plain text, and their result is one value."""

    __slots__ = ("parts",)
    parts: Sequence[Part]

    def __new__(cls, text: str, parts: Sequence[Part] | None = None) -> CheckedText:
        """Without `parts`, the whole text is one value."""
        made = super().__new__(cls, text)
        made.parts = (Slot(str.__str__(text)),) if parts is None else parts
        return made


def parts_of(text: str) -> Sequence[Part]:
    """The author's text and the values in any string."""
    if isinstance(text, CheckedText):
        return text.parts
    return (Slot(str.__str__(text)),) if isinstance(text, Tainted) else (text,)


def concat(pieces: Iterable[str]) -> str:
    """Join pieces of output. The result is tainted only if it contains a value."""
    pieces = list(pieces)
    parts: list[Part] = []
    for piece in pieces:
        parts += (piece,) if type(piece) is str else parts_of(piece)
    return composed("".join(pieces), parts)


def composed(text: str, parts: Iterable[Part]) -> str:
    """The text with these parts, of which adjacent strings are joined."""
    joined: list[Part] = []
    run: list[str] = []
    for part in parts:
        if isinstance(part, str):
            run.append(part)
            continue
        if between := "".join(run):
            joined.append(between)
        joined.append(part)
        run = []
    rest = "".join(run)
    return CheckedText(text, [*joined, rest] if rest else joined) if joined else rest


class TaintedBytes(bytes):
    """The result of `encode()` on a tainted string."""

    __slots__ = ()

    def __getitem__(self, key: Any) -> Any:
        return taint(bytes.__getitem__(self, key))


class TaintedMap(dict[Any, Any]):
    """A map of which every key and value is tainted."""

    __slots__ = ()


class TaintedList(list[Any]):
    """A list of which every item is tainted."""

    __slots__ = ()


def taint(value: Any) -> Any:
    """Taint the value and everything in it. Numbers, booleans and None contain no text and are unchanged."""
    if isinstance(value, Tainted | TaintedMap | TaintedList | TaintedBytes | int | float | None):
        return value
    if isinstance(value, str):
        return Tainted(value)
    if isinstance(value, bytes):
        return TaintedBytes(value)
    if isinstance(value, Mapping):
        return TaintedMap((taint(key), taint(item)) for key, item in value.items())
    if isinstance(value, tuple):
        items = [taint(item) for item in value]
        return value._make(items) if hasattr(value, "_make") else tuple(items)
    if isinstance(value, Iterator):
        return map(taint, value)
    if isinstance(value, Iterable) and not isinstance(value, range) and type(value).__module__ in _PLAIN:
        return TaintedList(taint(item) for item in value)
    return value  # macros, loops, namespaces and undefined: their contents are tainted separately


_PLAIN = frozenset({"builtins", "collections.abc", "_collections_abc"})


def is_tainted(value: Any) -> bool:
    """Return True if the value contains anything tainted. The caller must convert iterators to lists first."""
    if isinstance(value, Tainted | TaintedMap | TaintedList | TaintedBytes):
        return True
    if isinstance(value, str):
        return False
    if isinstance(value, Mapping):
        return any(is_tainted(key) or is_tainted(item) for key, item in value.items())
    if isinstance(value, list | tuple | set | frozenset) or type(value).__name__ in _VIEWS:
        return any(map(is_tainted, value))
    return False


_VIEWS = frozenset({"dict_keys", "dict_values", "dict_items"})
