"""Builds the closures for comprehension macros. Each step is charged, and errors are absorbed where CEL requires it."""

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from copyhold.apis.values import value_class
from copyhold.policy.cel.budget import FAILURE, MESSAGE, Budget
from copyhold.policy.cel.error import CelError, Exhausted
from copyhold.policy.cel.frame import BUDGET, Closure, Frame
from copyhold.policy.cel.values import LISTS, Key, as_key, key_of


@value_class
class Parts:
    """A compiled comprehension: its collection, the slots of its variables, its test and body, and the cost of a step."""

    over: Closure
    slots: tuple[int, ...]
    test: Closure | None
    body: Closure
    cost: int
    fail: Callable[[str], CelError]


Range = Callable[[Frame], Iterable[Any]]
NO_BOOL = "no such overload: the test of a comprehension is not a bool"


def ranged(parts: Parts) -> Range:
    """Build the iteration. It yields list items or map keys for one variable, and pairs for two."""
    over, fail, pairs = parts.over, parts.fail, len(parts.slots) == 2

    def run(frame: Frame) -> Iterable[Any]:
        value = over(frame)
        if type(value) in LISTS:
            return enumerate(value) if pairs else value
        if isinstance(value, Mapping):
            if pairs:
                return [(key_of(key), value[key]) for key in value]
            return [key_of(key) if type(key) is Key else key for key in value]
        raise fail("no such overload: a comprehension requires a list or a map")

    return run


def _variable_slots(parts: Parts) -> tuple[int, int | None]:
    return (parts.slots[0], parts.slots[1]) if len(parts.slots) == 2 else (parts.slots[0], None)


def _quantifier(parts: Parts, decisive: bool) -> Closure:
    """Build `all` or `exists`. The first decisive result is returned, even if an earlier step failed."""
    items, body, cost, fail = ranged(parts), parts.body, parts.cost, parts.fail
    slot, second = _variable_slots(parts)

    def run(frame: Frame) -> Any:
        budget: Budget = frame[BUDGET]
        failed: CelError | None = None
        for item in items(frame):
            budget.left -= cost
            if budget.left < 0:
                raise Exhausted(MESSAGE)
            if second is None:
                frame[slot] = item
            else:
                frame[slot], frame[second] = item
            try:
                answer = body(frame)
            except Exhausted:
                raise
            except CelError as error:
                failed = failed or error
                budget.charge(FAILURE)
                continue
            if answer is decisive:
                return decisive
            if answer is not (not decisive):
                failed = failed or fail(NO_BOOL)
        if failed is not None:
            raise failed
        return not decisive

    return run


def all_of(parts: Parts) -> Closure:
    """`all`."""
    return _quantifier(parts, decisive=False)


def exists(parts: Parts) -> Closure:
    """`exists`."""
    return _quantifier(parts, decisive=True)


def _steps(parts: Parts) -> Callable[[Frame], Iterable[Any]]:
    """Build an iteration that charges each step, sets the variables, and yields the items that pass the test."""
    items, test, cost, fail = ranged(parts), parts.test, parts.cost, parts.fail
    slot, second = _variable_slots(parts)

    def run(frame: Frame) -> Iterable[Any]:
        budget: Budget = frame[BUDGET]
        for item in items(frame):
            budget.left -= cost
            if budget.left < 0:
                raise Exhausted(MESSAGE)
            if second is None:
                frame[slot] = item
            else:
                frame[slot], frame[second] = item
            if test is not None:
                answer = test(frame)
                if answer is False:
                    continue
                if answer is not True:
                    raise fail(NO_BOOL)
            yield item

    return run


def exists_one(parts: Parts) -> Closure:
    """`exists_one`, which always evaluates every item."""
    steps, body, fail = _steps(parts), parts.body, parts.fail

    def run(frame: Frame) -> bool:
        count = 0
        for _ in steps(frame):
            answer = body(frame)
            if answer is True:
                count += 1
            elif answer is not False:
                raise fail(NO_BOOL)
        return count == 1

    return run


def filtered(parts: Parts) -> Closure:
    """`filter`."""
    items, body, cost, fail = ranged(parts), parts.body, parts.cost, parts.fail
    (slot,) = parts.slots

    def run(frame: Frame) -> list[Any]:
        budget: Budget = frame[BUDGET]
        kept = []
        for item in items(frame):
            budget.left -= cost
            if budget.left < 0:
                raise Exhausted(MESSAGE)
            frame[slot] = item
            answer = body(frame)
            if answer is True:
                kept.append(item)
            elif answer is not False:
                raise fail(NO_BOOL)
        return kept

    return run


def mapped(parts: Parts) -> Closure:
    """`map` and `transformList`."""
    steps, body = _steps(parts), parts.body
    return lambda frame: [body(frame) for _ in steps(frame)]


def transformed(parts: Parts) -> Closure:
    """`transformMap`, which keeps the keys."""
    steps, body = _steps(parts), parts.body
    return lambda frame: {as_key(key): body(frame) for key, _ in steps(frame)}


def entered(parts: Parts) -> Closure:
    """`transformMapEntry`. Each step returns map entries, and a duplicate key is an error."""
    steps, body, fail = _steps(parts), parts.body, parts.fail

    def run(frame: Frame) -> dict[Any, Any]:
        budget: Budget = frame[BUDGET]
        made: dict[Any, Any] = {}
        for _ in steps(frame):
            entries = body(frame)
            if not isinstance(entries, Mapping):
                raise fail("no such overload: an entry must be a map")
            budget.charge(len(entries))
            for key in entries:
                if key in made:
                    raise fail("a key is duplicated")
                made[key] = entries[key]
        return made

    return run


LOOPS: Mapping[str, Callable[[Parts], Closure]] = {
    "all": all_of,
    "exists": exists,
    "exists_one": exists_one,
    "filter": filtered,
    "map": mapped,
    "transformMap": transformed,
    "transformMapEntry": entered,
}
