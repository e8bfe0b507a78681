"""What differs between the families in a pass over a parent: what it inherits, how its status is told, how it ends."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from apis.meta import Manifest
from manager.reconcile.apply import prune_all
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.state import ParentState
from manager.reconcile.status import StatusInput, report

Finalize = Callable[[ReconcileContext, ParentState, Result, Callable[[], Awaitable[None]]], Awaitable[None]]
"""Gives back what a parent holds, from memory alone. What `tenure.records` has left afterwards is tried again later."""

Adopt = Callable[[ReconcileContext, ParentState], Awaitable[None]]
"""Puts on record what others have made for a parent, before it is decided what becomes of that."""


async def nothing(_ctx: ReconcileContext, _state: ParentState) -> None:
    """Nobody but us has ever made anything for a parent of this family."""


@dataclass(frozen=True, slots=True)
class Hooks:
    """`report` makes the status without the fields of memory; one of its conditions is Ready."""

    report: Callable[[StatusInput], Manifest] = report
    finalize: Finalize = prune_all
    adopt: Adopt = nothing


NATIVE = Hooks()
"""The course of the native family."""
