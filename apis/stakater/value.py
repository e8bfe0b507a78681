"""Parameter values of v2. An instance sets scalars, and the default in a Template can also be a list or a map."""

from typing import Annotated, Any

from pydantic import PlainValidator, WithJsonSchema
from pydantic_core import PydanticCustomError

_SCALAR = {
    "description": "A string, a number or a boolean.",
    "x-kubernetes-preserve-unknown-fields": True,
    # A structural schema has no union types. No object or list can satisfy these limits, and they do not apply to scalars.
    "minProperties": 1,
    "maxProperties": 0,
    "minItems": 1,
    "maxItems": 0,
}

EXACT = 2**53
"""Whole numbers below this limit are formatted without an exponent."""


def _scalar(value: object) -> str | bool | int | float:
    if isinstance(value, str | bool | int | float):
        return value
    raise PydanticCustomError("rule", "must be a string, a number or a boolean")


Scalar = Annotated[str | bool | int | float, PlainValidator(_scalar), WithJsonSchema(_SCALAR)]
"""Templates see the value as a string, formatted as in JSON."""

Value = Annotated[Any, WithJsonSchema({"x-kubernetes-preserve-unknown-fields": True})]
"""A scalar, a list or a map."""


def text(value: str | bool | int | float | None) -> str | None:
    """Format a value as a string, such as `3`, `1.5` or `true`. None stays None."""
    match value:
        case None | str():
            return value
        case bool():
            return "true" if value else "false"
        case float() if value.is_integer() and abs(value) < EXACT:
            return str(int(value))
        case _:
            return str(value)
