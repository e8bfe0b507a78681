"""Collects type errors and unknown fields while a request body is decoded into Go types."""

from dataclasses import dataclass, field
from typing import Any, Protocol

MOST_UNKNOWN = 100
"""The maximum number of unknown fields that are reported."""

type At = tuple[At, str, str, str] | None
"""The position of a value: the parent position, the struct name, the Go name of the step and its JSON name.

For a list item, the struct name and the Go name are empty, because Go's errors omit indexes.
"""


class Undecodable(Exception):
    """The body cannot be decoded into the Go type. The message is Go's."""


class GoType(Protocol):
    """The name and the reflect kind of a Go type, for error messages."""

    name: str
    kind: str


@dataclass(slots=True)
class Reading:
    """The errors found while a body is decoded.

    With `storing`, the object is about to be stored, and an empty list becomes null or is omitted. Before that, an empty list is
    kept: a field manager can own it, and an empty managedFields clears the entries.
    """

    mismatch: str = ""
    unknown: list[str] = field(default_factory=list)
    storing: bool = False

    def wrong(self, value: Any, of: GoType, at: At, *, literal: bool = False) -> None:
        """Record a value of the wrong type. Only the first is reported. `literal` is set for a number that does not fit."""
        self.mismatch = self.mismatch or mismatch(value, of.name, at, literal=literal)

    def whole(self, value: Any) -> Any:
        """Return the value for an integer field. JSON decoding does not convert it."""
        return value

    def at(self, at: At) -> At:
        """Return the position for the errors of a type with its own UnmarshalJSON."""
        return at

    def stray(self, at: At, name: str) -> None:
        """Record an unknown field."""
        path = json_path((at, "", "", name))
        if len(self.unknown) < MOST_UNKNOWN and path not in self.unknown:
            self.unknown.append(path)


_GO = {str: "string", bool: "bool", int: "int64", float: "float64", list: "slice", dict: "map"}
_CONVERTIBLE = {"int64": ("string", "float64"), "float64": ("int", "int16", "int32", "int64", "uint16", "uint32", "uint8")}


@dataclass(slots=True)
class Converting(Reading):
    """Decodes the result of a strategic merge patch. The server uses a converter for this, which has different messages.

    https://pkg.go.dev/k8s.io/apimachinery/pkg/runtime#DefaultUnstructuredConverter
    """

    def wrong(self, value: Any, of: GoType, at: At, *, literal: bool = False) -> None:
        """Record a value that cannot be converted."""
        del at, literal
        given = _GO.get(type(value), "<nil>")
        if of.kind in ("slice", "map"):
            said = f"cannot restore {of.kind} from {given}"
        elif of.kind == "struct":
            said = f"cannot restore struct from: {given}"
        elif of.kind in _CONVERTIBLE.get(given, ()):
            said = f"cannot convert {given} to {of.name}"
        else:
            said = f"unrecognized type: {of.kind}"
        self.mismatch = self.mismatch or said

    def whole(self, value: Any) -> Any:
        """Convert a float without a fraction to an integer."""
        return int(value) if isinstance(value, float) and value.is_integer() else value

    def at(self, at: At) -> At:
        """Return None, because the converter's errors have no position."""
        del at
        return None


def mismatch(value: Any, go_type: str, at: At, *, literal: bool = False) -> str:
    """Return the message of encoding/json for a value of the wrong type. `literal` is set for a number that does not fit."""
    described = f"number {_literal(value)}" if literal else _json_type(value)
    if at is None:
        return f"json: cannot unmarshal {described} into Go value of type {go_type}"
    return f"json: cannot unmarshal {described} into Go struct field {_struct(at)}.{_go_path(at)} of type {go_type}"


def _literal(value: float) -> str:
    """Format a number as it was written. One that is too large for an integer was parsed as a float."""
    return str(int(value)) if isinstance(value, float) and abs(value) >= 2**63 else str(value)


def _json_type(value: Any) -> str:
    match value:
        case bool():
            return "bool"
        case int() | float():
            return "number"
        case str():
            return "string"
        case list():
            return "array"
        case None:
            return "null"
    return "object"


def _struct(at: At) -> str:
    while at is not None:
        if at[1]:
            return at[1]
        at = at[0]
    return ""


def _go_path(at: At) -> str:
    steps = []
    while at is not None:
        if at[2]:
            steps.append(at[2])
        at = at[0]
    return ".".join(reversed(steps))


def json_path(at: At) -> str:
    """The path of a value in the object, such as `spec.ports[0].port`."""
    path = ""
    while at is not None:
        step = at[3]
        path = step + (f".{path}" if path and not path.startswith("[") else path)
        at = at[0]
    return path
