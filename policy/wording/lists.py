"""Formats counts and lists of names."""

from collections.abc import Sequence

MAX_NAMES = 3
"""How many targets or namespaces are named for one cause."""


def counted(count: int, noun: str) -> str:
    """`1 target`, `2 targets`."""
    return f"{count} {noun}" if count == 1 else f"{count} {noun}s"


def some(names: Sequence[str], most: int = MAX_NAMES) -> str:
    """The first names, and the number of the others."""
    return ", ".join(names[:most]) + (f" and {len(names) - most} more" if len(names) > most else "")
