"""Represents Go values in Python: their types, kinds, truth values and printed form.

None            a nil interface, such as JSON's null
MISSING         no value, such as a missing map entry; prints `<no value>`
bool str float  bool, string, float64. A Go string is bytes: invalid UTF-8 is stored as lone surrogates (`surrogateescape`)
int             int; `Int64`, `Int32`, `Uint8`, ... are the sized integers
list  Slice     []interface {}; a slice of another type, or a nil slice
dict  Map       map[string]interface {}; a map of another type, or a nil map
Named           a value of a named type, with its own text and methods
NamedInt        a named integer, such as a month
Object          any other named value, such as a time or a version
"""

import math
import re
from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping
from enum import Enum
from typing import Any, ClassVar, Final, Literal

from copyhold.manager.render.gotemplate.bounds import NESTED, ExecutionBudget
from copyhold.manager.render.gotemplate.errors import Exceeded
from copyhold.manager.render.gotemplate.function import Functions

ANY: Final = "interface {}"
STRINGS: Final = "[]string"
LIST: Final = "[]interface {}"
DICT: Final = "map[string]interface {}"


class Missing(Enum):
    """No value."""

    VALUE = "<no value>"


MISSING: Final = Missing.VALUE


class Sized(int):
    """An integer of a type other than `int`. Arithmetic on it returns a plain `int`."""

    gotype: ClassVar[str]
    bits: ClassVar[int]
    signed: ClassVar[bool] = True


class Int64(Sized):
    """int64, the type of JSON integers."""

    gotype = "int64"
    bits = 64


class Int32(Sized):
    """int32, also known as rune."""

    gotype = "int32"
    bits = 32


class Uint8(Sized):
    """uint8, also known as byte. Indexing a string returns it."""

    gotype = "uint8"
    bits = 8
    signed = False


class Uint64(Sized):
    """uint64."""

    gotype = "uint64"
    bits = 64
    signed = False


class Slice(list[Any]):
    """A slice whose elements have a static type."""

    __slots__ = ("element", "nil")

    def __init__(self, items: Iterable[Any] = (), element: str = ANY, *, nil: bool = False) -> None:
        super().__init__(items)
        self.element = element
        self.nil = nil


class Map(dict[str, Any]):
    """A map with string keys whose values have a static type."""

    __slots__ = ("element", "nil")

    def __init__(
        self, items: Mapping[str, Any] | Iterable[tuple[str, Any]] = (), element: str = ANY, *, nil: bool = False
    ) -> None:
        super().__init__(items)
        self.element = element
        self.nil = nil


class Named(ABC):
    """A value of a named Go type."""

    gotype: ClassVar[str]
    kind: ClassVar[str]
    methods: ClassVar[Functions] = {}
    """The methods by name. Each is called as `call(context, value, *arguments)`, and its `takes` omits the value."""

    @abstractmethod
    def text(self) -> str:
        """Return the output of `%v`."""


class NamedInt(Sized, Named):
    """An integer of a named type. It computes and compares as an integer, but prints as its text."""


class Object(Named):
    """A struct, or a pointer to one. It is compared with Python's `==`."""

    kind: ClassVar[str] = "struct"

    def __bool__(self) -> bool:
        return True  # in Go, every struct is true

    def fields(self) -> Mapping[str, Any]:
        """Return the fields that a template can read, by name. If there are any, printf prints the object as these fields."""
        return {}


def strings(items: Iterable[str]) -> Slice:
    """A []string."""
    return Slice(items, "string")


def gotype(value: Any) -> str:
    """The Go type, as `%T` prints it."""
    if name := _EXACT.get(type(value)):
        return name
    if value is None or value is MISSING:
        return "<nil>"
    if isinstance(value, Sized | Named):
        return value.gotype
    if isinstance(value, Slice):
        return f"[]{value.element}"
    if isinstance(value, Map):
        return f"map[string]{value.element}"
    for python, name in _TYPES:
        if isinstance(value, python):
            return name
    raise TypeError(f"no Go value: {type(value).__name__}")


# bool before int, of which it is a subclass
_TYPES: tuple[tuple[type, str], ...] = (
    (bool, "bool"),
    (str, "string"),
    (int, "int"),
    (float, "float64"),
    (list, LIST),
    (dict, DICT),
)
_EXACT: Final = dict(_TYPES)


def kind(value: Any) -> str:
    """The kind, as Go's reflection names it; `invalid` for no value and nil."""
    if value is None or value is MISSING:
        return "invalid"
    if isinstance(value, Named):
        return value.kind
    if isinstance(value, list):
        return "slice"
    return "map" if isinstance(value, dict) else gotype(value)


def basic(value: Any) -> Literal["bool", "int", "uint", "float", "string", ""]:
    """Return the basic kind that comparisons use, or "" for other values."""
    if isinstance(value, bool):
        return "bool"
    if isinstance(value, str):
        return "string"
    if isinstance(value, Sized):
        return "int" if value.signed else "uint"
    if isinstance(value, int):
        return "int"
    return "float" if isinstance(value, float) else ""


def truth(value: Any) -> bool:
    """Return True if `if` treats the value as true: it is not false, zero, nil, missing or empty."""
    return value is not MISSING and bool(value)


def is_nil(value: Any) -> bool:
    """Return True for a nil of any type, and for a missing value."""
    return value is None or value is MISSING or (isinstance(value, Slice | Map) and value.nil)


def nillable(gotype: str) -> bool:
    """Return True if a value of this type can be nil."""
    return gotype == ANY or gotype.startswith(("[]", "map[", "*"))


def zero(gotype: str) -> Any:
    """Return the zero value of a type, or None for interfaces, pointers and unsupported types."""
    if gotype.startswith("[]"):
        return Slice(element=gotype[2:], nil=True)
    if gotype.startswith("map[string]"):
        return Map(element=gotype.removeprefix("map[string]"), nil=True)
    return _ZEROS.get(gotype)


_ZEROS: dict[str, Any] = {"string": "", "bool": False, "int": 0, "int64": Int64(0), "float64": 0.0}


def element(container: list[Any] | dict[str, Any]) -> str:
    """Return the static element type of a slice or a map."""
    return container.element if isinstance(container, Slice | Map) else ANY


def encoded(text: str) -> bytes:
    """The bytes of a Go string."""
    return text.encode("utf-8", "surrogateescape")


def string(data: bytes) -> str:
    """The Go string of these bytes."""
    return data.decode("utf-8", "surrogateescape")


def decoded(data: Any, *, integers: type[Int64] | type[float] = Int64) -> Any:
    """Return a copy of JSON data with the types that Go decodes it to.

    Integers are int64 if they fit, as in Kubernetes, or float64, as in encoding/json. A lone surrogate becomes U+FFFD.
    """
    if isinstance(data, str):
        return data if data.isascii() else _LONE.sub("\ufffd", data)
    if type(data) is dict or isinstance(data, Mapping):  # the first check is faster
        return {key if key.isascii() else decoded(key): decoded(item, integers=integers) for key, item in data.items()}
    if isinstance(data, bool) or data is None:
        return data
    if isinstance(data, int):
        return Int64(data) if integers is Int64 and -(1 << 63) <= data < 1 << 63 else float(data)
    if isinstance(data, list | tuple):
        return [decoded(item, integers=integers) for item in data]
    return data


_LONE = re.compile("[\ud800-\udfff]")


def text(value: Any, budget: ExecutionBudget) -> str:
    """Return the output of `%v`. Raises Exceeded."""
    if isinstance(value, str):
        return value
    pieces: list[str] = []
    _print(value, pieces, budget, NESTED)
    made = "".join(pieces)
    budget.take(len(made))
    return made


def _print(value: Any, into: list[str], budget: ExecutionBudget, depth: int) -> None:
    budget.step()
    if isinstance(value, list | dict):
        if depth == 0:
            raise Exceeded(f"a value is nested more than {NESTED} levels deep")
        into.append("[" if isinstance(value, list) else "map[")
        for number, item in enumerate(sorted(value) if isinstance(value, dict) else value):
            if number:
                into.append(" ")
            if isinstance(value, dict):
                into.append(f"{item}:")
                item = value[item]
            _print(item, into, budget, depth - 1)
        into.append("]")
    else:
        into.append(scalar(value))


def scalar(value: Any) -> str:
    """Return the output of `%v` for a value that is not a slice or a map."""
    if value is MISSING:
        return "<no value>"
    if value is None:
        return "<nil>"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, str):
        return value
    if isinstance(value, Named):
        return value.text()
    if isinstance(value, int):
        return int.__repr__(value)
    if isinstance(value, float):
        return shortest(value)
    raise TypeError(f"no Go value: {type(value).__name__}")


def shortest(number: float, *, least: int = -4, most: int = 6) -> str:
    """The shortest decimal that reads back as the same float64, with an exponent below 10**`least` and from 10**`most` on."""
    if not math.isfinite(number):
        return "NaN" if math.isnan(number) else "+Inf" if number > 0 else "-Inf"
    sign = "-" if math.copysign(1, number) < 0 else ""
    digits, exponent = _shortest_digits(abs(number))
    if number != 0 and not least <= exponent < most:
        fraction = f".{digits[1:]}" if len(digits) > 1 else ""
        return f"{sign}{digits[0]}{fraction}e{'-' if exponent < 0 else '+'}{abs(exponent):02}"
    if exponent < 0:
        return f"{sign}0.{'0' * (-exponent - 1)}{digits}"
    whole, fraction = digits[: exponent + 1].ljust(exponent + 1, "0"), digits[exponent + 1 :]
    return f"{sign}{whole}.{fraction}" if fraction else f"{sign}{whole}"


def _shortest_digits(number: float) -> tuple[str, int]:
    """The significant digits, without trailing zeros, and the exponent of the first one."""
    mantissa, _, exponent = f"{number!r}".partition("e")
    whole, _, fraction = mantissa.partition(".")
    digits = (whole + fraction).lstrip("0")
    if not digits:
        return "0", 0
    leading = len(whole) - 1 if whole.strip("0") else -(len(fraction) - len(fraction.lstrip("0")) + 1)
    return digits.rstrip("0") or "0", leading + int(exponent or 0)


def assignable(value: Any, to: str) -> bool:
    """Return True if the value, which is neither nil nor missing, can be an argument of this Go type."""
    return to in (ANY, "reflect.Value") or gotype(value) == to


__all__ = [
    "ANY",
    "DICT",
    "LIST",
    "MISSING",
    "STRINGS",
    "Int32",
    "Int64",
    "Map",
    "Missing",
    "Named",
    "NamedInt",
    "Object",
    "Sized",
    "Slice",
    "Uint8",
    "Uint64",
    "assignable",
    "basic",
    "decoded",
    "element",
    "encoded",
    "gotype",
    "is_nil",
    "kind",
    "nillable",
    "scalar",
    "shortest",
    "string",
    "strings",
    "text",
    "truth",
    "zero",
]
