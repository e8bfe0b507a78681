"""Removes null fields from JSON. Render workers use it, so it imports no model."""

from typing import Any


def without_nulls(value: Any) -> Any:
    """A copy without the keys whose value is null."""
    if isinstance(value, dict):
        return {key: one if type(one) is str else without_nulls(one) for key, one in value.items() if one is not None}
    if isinstance(value, list):
        return [without_nulls(inner) for inner in value]
    return value
