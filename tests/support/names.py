"""Unique names, even across concurrent test runs."""

from secrets import token_hex


def fresh(beginning: str = "test") -> str:
    """Return `beginning` with a random suffix. The result is a valid DNS label if `beginning` is one."""
    return f"{beginning}-{token_hex(4)}"
