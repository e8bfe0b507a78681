"""The functions of cel-go's optional library, which create, test, unwrap and chain optional values."""

from typing import Any

from copyhold.policy.cel import macros
from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.library import Function, Library, globally, member
from copyhold.policy.cel.times import Duration
from copyhold.policy.cel.types import BOOL, T, list_of, optional_of
from copyhold.policy.cel.values import ABSENT, Optional, UInt


def _is_zero_value(value: Any) -> bool:
    if value is None or value is False:
        return True
    if isinstance(value, str | bytes | list | tuple):
        return not value
    if type(value) in (int, UInt, float):
        return bool(value == 0)
    if isinstance(value, Duration):
        return value.nanos == 0
    if isinstance(value, Optional):
        return not value.present
    try:
        return len(value) == 0
    except TypeError:
        return False


def _require_value(value: Optional) -> Any:
    if not value.present:
        raise CelError("an optional value that is absent has no value")
    return value.value


def _unwrap_all(budget: Budget, items: list[Any]) -> list[Any]:
    budget.charge(len(items))
    if not all(isinstance(item, Optional) for item in items):
        raise CelError("no such overload: only a list of optional values can be unwrapped")
    return [item.value for item in items if item.present]


MAYBE = optional_of(T)
OPTIONAL = Library(
    "optional",
    functions=(
        Function("optional.of", globally((T,), MAYBE, lambda value: Optional(True, value))),
        Function("optional.none", globally((), MAYBE, lambda: ABSENT)),
        Function(
            "optional.ofNonZeroValue",
            globally((T,), MAYBE, lambda value: ABSENT if _is_zero_value(value) else Optional(True, value)),
        ),
        Function("optional.unwrap", globally((list_of(MAYBE),), list_of(T), _unwrap_all, budget=True)),
        Function("unwrapOpt", member((list_of(MAYBE),), list_of(T), _unwrap_all, budget=True)),
        Function("hasValue", member((MAYBE,), BOOL, lambda value: value.present)),
        Function("value", member((MAYBE,), T, _require_value)),
        Function("or", member((MAYBE, MAYBE), MAYBE, lambda value, other: value if value.present else other)),
        Function("orValue", member((MAYBE, T), T, lambda value, other: value.value if value.present else other)),
        Function("first", member((list_of(T),), MAYBE, lambda items: Optional(True, items[0]) if items else ABSENT)),
        Function("last", member((list_of(T),), MAYBE, lambda items: Optional(True, items[-1]) if items else ABSENT)),
    ),
    macros=macros.OPTIONALS,
    types=(optional_of(),),
)
