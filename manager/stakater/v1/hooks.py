"""The reconciler hooks for v1 and legacy instances."""

from manager.reconcile.context import ReconcileContext
from manager.reconcile.hooks import Hooks
from manager.reconcile.state import ParentState
from manager.stakater.v1.adopt import adopt
from manager.stakater.v1.finalize import finalize
from manager.stakater.v1.kept import disown_kept
from manager.stakater.v1.report import report


async def _prepare(ctx: ReconcileContext, state: ParentState) -> None:
    await disown_kept(ctx, state)
    await adopt(ctx, state)


HOOKS = Hooks(report, finalize, _prepare)
"""They write Template Operator's status format, leave owned objects to garbage collection, and adopt its leftovers."""
