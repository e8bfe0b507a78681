"""The decorator for immutable value classes."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, fields, is_dataclass
from operator import attrgetter
from reprlib import recursive_repr
from typing import Any, dataclass_transform

FROZEN = False
"""Whether the classes that are declared from now on refuse an assignment at run time. The tests set it."""


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
def value_class[T](cls: type[T]) -> type[T]:
    """Like `dataclass(frozen=True, slots=True)`, but only the type checker and the tests refuse an assignment.

    A frozen dataclass compiles six methods at each import, and its constructor takes several times as long.
    Here, only the constructor is compiled. The class still reports `frozen=True`, because `dataclass` would otherwise refuse
    a user's frozen subclass.
    """
    made: Any = dataclass(frozen=FROZEN or is_dataclass(cls), slots=True, eq=False, repr=False)(cls)
    made.__dataclass_params__.frozen = True
    values = _reader([each.name for each in fields(made) if each.compare])

    def equals(self: object, other: object) -> bool:
        return values(self) == values(other) if type(other) is type(self) else NotImplemented

    def hashed(self: object) -> int:
        return hash(values(self))

    for name, method in {"__eq__": equals, "__hash__": hashed, "__repr__": _described}.items():
        if vars(made).get(name) is None:
            setattr(made, name, method)
    return made  # type: ignore[no-any-return]


def _reader(names: Sequence[str]) -> Callable[[object], tuple[Any, ...]]:
    if len(names) > 1:
        return attrgetter(*names)
    return lambda value: tuple([getattr(value, name) for name in names])


@recursive_repr()
def _described(value: Any) -> str:
    shown = (f"{each.name}={getattr(value, each.name)!r}" for each in fields(value) if each.repr)
    return f"{type(value).__qualname__}({', '.join(shown)})"
