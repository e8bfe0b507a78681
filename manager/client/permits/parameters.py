"""Parses permit parameters by their types in `paramSchema`. Validation is left to the server."""

import re
from collections.abc import Callable, Mapping
from typing import Any

from copyhold.apis.values import value_class
from copyhold.manager.common.frontends import plain
from copyhold.manager.common.yaml_reader import Unreadable, document, whole

LARGEST = 1_000_000
"""The maximum length of a value. An object has at most 1.5 MB."""


class InvalidValue(ValueError):
    """The text is not a value of the parameter's type. The message describes the expected value."""


@value_class
class SchemaProperty:
    """One property of a `paramSchema`."""

    name: str
    schema: Mapping[str, Any]
    required: bool

    @property
    def type(self) -> str:
        """The schema type, such as `string` or `integer`. Empty if any type is allowed."""
        return "" if self.schema.get("x-kubernetes-int-or-string") else str(self.schema.get("type") or "")

    @property
    def has_default(self) -> bool:
        """Whether it has a default, so that it may be omitted even if it is required."""
        return self.schema.get("default") is not None

    @property
    def needed(self) -> bool:
        """Whether the user must provide a value."""
        return self.required and not self.has_default

    @property
    def choices(self) -> tuple[Any, ...]:
        """The values of its `enum`; empty when there is none."""
        return tuple(self.schema.get("enum") or ())

    def __str__(self) -> str:
        words = ", ".join(map(format_value, self.choices)) or self.type or "any value"
        return plain(f"{self.name} ({words})")


def parameters(schema: Mapping[str, Any] | None) -> tuple[SchemaProperty, ...]:
    """The parameters of a template: the required ones first, in the order of the schema."""
    properties: Mapping[str, Any] = (schema or {}).get("properties") or {}
    required = (schema or {}).get("required") or ()
    found = [SchemaProperty(name, each or {}, name in required) for name, each in properties.items()]
    return tuple(sorted(found, key=lambda each: not each.required))


def open_ended(schema: Mapping[str, Any] | None) -> bool:
    """Whether the schema allows parameters that it does not name."""
    schema = schema or {}
    return bool(schema.get("x-kubernetes-preserve-unknown-fields") or schema.get("additionalProperties"))


def parse_value(parameter: SchemaProperty, text: str) -> Any:
    """Parse a text as a value of the parameter's type. Raises InvalidValue."""
    return _READERS.get(parameter.type, _parse_yaml)(text)


def format_value(value: Any) -> str:
    """Format a value as a user would type it."""
    return ("false", "true")[value] if isinstance(value, bool) else str(value)


def _integer(text: str) -> int:
    if not re.fullmatch(r"[-+]?[0-9]{1,19}", text):
        raise InvalidValue(f"{text!r} is not an integer")
    return int(text)


def _number(text: str) -> int | float:
    if not re.fullmatch(r"[-+]?[0-9]{1,300}(\.[0-9]+)?", text):
        raise InvalidValue(f"{text!r} is not a number")
    return whole(float(text))


def _boolean(text: str) -> bool:
    if text not in ("true", "false"):
        raise InvalidValue(f"{text!r} is neither true nor false")
    return text == "true"


def _parse_yaml(text: str) -> Any:
    try:
        return document(text, LARGEST)
    except Unreadable as error:
        raise InvalidValue(f"line {error.line}: {error.message}") from None


def _yaml_parser_for(kind: type, words: str) -> Callable[[str], Any]:
    def read(text: str) -> Any:
        value = _parse_yaml(text)
        if not isinstance(value, kind):
            raise InvalidValue(f"write {words}, as YAML or JSON")
        return value

    return read


_READERS: Mapping[str, Callable[[str], Any]] = {
    "string": str,
    "integer": _integer,
    "number": _number,
    "boolean": _boolean,
    "array": _yaml_parser_for(list, "a list such as [a, b]"),
    "object": _yaml_parser_for(dict, "a map such as {a: b}"),
}
