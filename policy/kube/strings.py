"""Finds the strings in a JSON value."""

from collections.abc import Iterator
from typing import Any


def strings_in(value: Any) -> Iterator[str]:
    """The string values at any depth, in their order. Keys do not count."""
    waiting = [value]  # a user's value can be deeper than Python's recursion limit
    while waiting:
        item = waiting.pop()
        if isinstance(item, str):
            yield item
        elif isinstance(item, dict):
            waiting += reversed(item.values())
        elif isinstance(item, list):
            waiting += reversed(item)
