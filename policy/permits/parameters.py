"""Reads the names that a permit's parameters may contain. Before the permit is rendered, they are the only sign of a grantee."""

from typing import Any

from apis.meta import Manifest


def strings_in_params(permit: Manifest) -> set[str]:
    """The string values in `spec.params`, at any depth."""
    values: list[Any] = [permit["spec"].get("params")]
    for value in values:
        if isinstance(value, dict | list):
            values += value.values() if isinstance(value, dict) else value
    return {value for value in values if isinstance(value, str)}
