"""What differs between the families in a pass over a parent: what it inherits, how its status is told, how it ends."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from apis.meta import Manifest
from manager.reconcile.apply import take_back
from manager.reconcile.context import Desk, Next
from manager.reconcile.state import Tenure
from manager.reconcile.status import Standing, report

TakeDown = Callable[[Desk, Tenure, Next, Callable[[], Awaitable[None]]], Awaitable[None]]
"""Gives back what a parent holds, from memory alone. What `tenure.records` has left afterwards is tried again later."""

Inherit = Callable[[Desk, Tenure], Awaitable[None]]
"""Puts on record what others have made for a parent, before it is decided what becomes of that."""


async def nothing(_desk: Desk, _tenure: Tenure) -> None:
    """Nobody but us has ever made anything for a parent of this family."""


@dataclass(frozen=True, slots=True)
class Course:
    """`report` makes the status without the fields of memory; one of its conditions is Ready."""

    report: Callable[[Standing], Manifest] = report
    take_down: TakeDown = take_back
    inherit: Inherit = nothing


NATIVE = Course()
"""The course of the native family."""
