"""The list functions. None of them modifies its argument."""

import math
from collections.abc import Callable
from typing import Any

from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import CallError
from copyhold.manager.render.gotemplate.function import CallContext, Functions, TemplateFunction
from copyhold.manager.render.gotemplate.sprig.equality import contained, same
from copyhold.manager.render.gotemplate.sprig.numbers import to_integer
from copyhold.manager.render.gotemplate.sprig.table import INT, NIL_POINTER, growing, instant, plain
from copyhold.manager.render.gotemplate.value import ANY, LIST, Slice, element, kind, truth

Items = list[Any]


def _require_list(value: Any, refusal: str) -> Items:
    """Return the value if it is a list. Otherwise raise CallError with `refusal`, in which `%s` is the value's kind."""
    if isinstance(value, list):
        return value
    raise CallError(NIL_POINTER if value is None else refusal % kind(value))


def _nil() -> Slice:
    return Slice(nil=True)


def append(value: Any, item: Any) -> Items:
    """Return a copy of the list with the item at the end."""
    return [*_require_list(value, "Cannot push on type %s"), item]


def prepend(value: Any, item: Any) -> Items:
    """Return a copy of the list with the item at the start."""
    return [item, *_require_list(value, "Cannot prepend on type %s")]


def first(value: Any) -> Any:
    """Return the first element, or nil for an empty list."""
    return next(iter(_require_list(value, "Cannot find first on type %s")), None)


def last(value: Any) -> Any:
    """Return the last element, or nil for an empty list."""
    return next(reversed(_require_list(value, "Cannot find last on type %s")), None)


def rest(value: Any) -> Items:
    """Return all elements except the first, or a nil list for an empty list."""
    items = _require_list(value, "Cannot find rest on type %s")
    return list(items[1:]) if items else _nil()


def initial(value: Any) -> Items:
    """Return all elements except the last, or a nil list for an empty list."""
    items = _require_list(value, "Cannot find initial on type %s")
    return list(items[:-1]) if items else _nil()


def reverse(value: Any) -> Items:
    """Return the elements in reverse order."""
    return list(reversed(_require_list(value, "Cannot find reverse on type %s")))


def compact(value: Any) -> Items:
    """The elements that are not empty."""
    return list(filter(truth, _require_list(value, "Cannot compact on type %s")))


def uniq(budget: ExecutionBudget, value: Any) -> Items:
    """Return the elements without duplicates."""
    found: Items = []
    for item in _require_list(value, "Cannot find uniq on type %s"):
        if not contained(budget, found, item):
            found.append(item)
    return found


def without(budget: ExecutionBudget, value: Any, *omitted: Any) -> Items:
    """Return the elements that are not in `omitted`."""
    return [item for item in _require_list(value, "Cannot find without on type %s") if not contained(budget, omitted, item)]


def has(budget: ExecutionBudget, needle: Any, value: Any) -> bool:
    """Return True if the list contains `needle`."""
    return value is not None and contained(budget, _require_list(value, "Cannot find has on type %s"), needle)


def part(value: Any, *bounds: Any) -> Any:
    """Return the elements from the first index (inclusive) to the second (exclusive), or nil for an empty list."""
    items = _require_list(value, "list should be type of slice or array but %s")
    if not items:
        return None
    start = to_integer(bounds[0]) if bounds else 0
    end = to_integer(bounds[1]) if len(bounds) > 1 else len(items)
    if not 0 <= start <= end <= len(items):
        raise CallError("reflect.Value.Slice: slice index out of bounds")
    return Slice(items[start:end], element(items))


def concat(budget: ExecutionBudget, *values: Any) -> Items:
    """Concatenate the lists. An empty result is a nil list."""
    budget.take(sum(len(value) for value in values if isinstance(value, list)))
    joined = [item for value in values for item in _require_list(value, "Cannot concat type %s as list")]
    return joined or _nil()


def chunk(size: int, value: Any) -> Slice:
    """Split the list into lists of `size` elements."""
    items = _require_list(value, "Cannot chunk type %s")
    count = math.floor((len(items) - 1) / size) + 1 if size else -1
    if size < -1 and count == len(items) == 1:
        size = 1
    if count < 0 or (size < 0 and count):
        raise CallError("runtime error: makeslice: len out of range")
    return Slice((items[at * size : (at + 1) * size] for at in range(count)), LIST)


def _extending(name: str, function: Callable[[Any, Any], Items], *takes: str, rest: str = "") -> TemplateFunction:
    """A function that copies a list to add one element. It is charged for the copy, and not for the size of the element."""

    def call(context: CallContext, value: Any, item: Any) -> Items:
        context.budget.take(len(value) + 1 if isinstance(value, list) else 0)
        return function(value, item)

    return TemplateFunction(name, call, takes, rest)


def _with_must_variant(
    name: str, makes: Callable[..., TemplateFunction], call: Callable[..., Any], *takes: str, rest: str = ""
) -> list[TemplateFunction]:
    """Declare a function and its `must` variant. In Go, one panics and the other returns an error, with the same message."""
    must = f"must{name[0].upper()}{name[1:]}"
    return [makes(name, call, *takes, rest=rest), makes(must, call, *takes, rest=rest)]


FUNCTIONS: Functions = {
    function.name: function
    for function in (
        instant("list", lambda *items: list(items), rest=ANY),
        instant("tuple", lambda *items: list(items), rest=ANY),
        *_with_must_variant("append", _extending, append, ANY, ANY),
        *_with_must_variant("push", _extending, append, ANY, ANY),
        *_with_must_variant("prepend", _extending, prepend, ANY, ANY),
        *_with_must_variant("first", instant, first, ANY),
        *_with_must_variant("last", instant, last, ANY),
        *_with_must_variant("rest", plain, rest, ANY),
        *_with_must_variant("initial", plain, initial, ANY),
        *_with_must_variant("reverse", plain, reverse, ANY),
        *_with_must_variant("compact", plain, compact, ANY),
        *_with_must_variant("uniq", growing, uniq, ANY),
        *_with_must_variant("without", growing, without, ANY, rest=ANY),
        *_with_must_variant("has", growing, has, ANY, ANY),
        *_with_must_variant("slice", plain, part, ANY, rest=ANY),
        *_with_must_variant("chunk", plain, chunk, INT, ANY),
        growing("concat", concat, rest=ANY),
        growing("deepEqual", same, ANY, ANY),
    )
}
