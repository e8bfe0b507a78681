"""A decorator for the value classes that are constructed for each target or request."""

from dataclasses import dataclass, field
from typing import TypeVar, dataclass_transform

T = TypeVar("T")


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
def value_class(cls: type[T]) -> type[T]:
    """Like `dataclass(frozen=True, slots=True)`, but only the type checker refuses an assignment.

    The constructor of a frozen dataclass calls `object.__setattr__` for each field, and takes several times as long.
    """
    made = dataclass(slots=True, unsafe_hash=True)(cls)
    vars(made)["__dataclass_params__"].frozen = True  # a subclass may be a frozen dataclass
    return made
