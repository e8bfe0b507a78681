"""Formats the names and the selectors in a hint."""

from collections.abc import Sequence

from copyhold.policy.kube.conditions import cut

MAX_NAMES = 5
"""How many names a hint lists."""


MAX_QUOTE = 120
"""How many characters of a selector or a source name a hint quotes."""


def format_names(names: Sequence[str]) -> str:
    """The first names, and the number of the others."""
    return ", ".join(names[:MAX_NAMES]) + (f" and {len(names) - MAX_NAMES} more" if len(names) > MAX_NAMES else "")


def quote(value: object) -> str:
    """A selector or a name in quotes, cut to `MAX_QUOTE` characters."""
    return f"'{cut(str(value), MAX_QUOTE)}'"
