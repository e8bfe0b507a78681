"""Reads an argument that may be an iterator. A consumed iterator looks empty, which would prune all targets."""

from collections.abc import Iterable, Iterator
from inspect import GEN_CREATED, getgeneratorstate, isgenerator
from typing import Any

from copyhold.manager.library.errors import InvalidInput

_OF_SEQUENCES: tuple[type, ...] = (type(iter([])), type(iter(())))


def listed[T](values: Iterable[T], name: str) -> tuple[T, ...]:
    """All values. Raises InvalidInput for an iterator that has been used, or that is empty and may have been."""
    iterator = iter(values)
    used = _is_used(iterator)
    if used:
        raise InvalidInput(f"{name}: this iterator has been used before, so values are missing: convert it to a list first")
    result = tuple(iterator)
    if used is None and not result and iterator is iter(values):
        raise InvalidInput(f"{name}: this iterator is empty, and may have been used before: convert it to a list first")
    return result


def _is_used(iterator: Iterator[Any]) -> bool | None:
    """Whether an iterator has been used, or None if that is unknown. `__reduce__` shows the state of built-in iterators."""
    if isgenerator(iterator):
        return getgeneratorstate(iterator) != GEN_CREATED
    if type(iterator) in _OF_SEQUENCES:
        return iterator.__reduce__()[2:] != (0,)
    if type(iterator) in (map, filter):
        found = [_is_used(source) for source in iterator.__reduce__()[1] if isinstance(source, Iterator)]
        return None if None in found else all(found)  # one source may be shared, such as a counter
    return None
