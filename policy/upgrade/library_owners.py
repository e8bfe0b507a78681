"""Attributes an inventory of the library to a caller. Releases before 0.4.0 stored no condition type with it."""

from collections.abc import Sequence


def presumed_writer(caller: str, reported: Sequence[str], *, has_condition: bool) -> str | None:
    """The condition type of such an inventory. `reported` are the types of the conditions that have a reason of Copyhold.

    The inventory belongs to any caller that has a condition.
    """
    return caller if has_condition else next(iter(reported), None)
