"""The reconciler hooks for v1 and legacy instances."""

from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.hooks import Hooks
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.stakater.v1.adopt import adopt
from copyhold.manager.stakater.v1.finalize import finalize
from copyhold.manager.stakater.v1.kept import disown_kept
from copyhold.manager.stakater.v1.report import report


async def _prepare(ctx: ReconcileContext, state: ParentState) -> None:
    await disown_kept(ctx, state)
    await adopt(ctx, state)


HOOKS = Hooks(report, finalize, _prepare)
"""They write Template Operator's status format, leave owned objects to garbage collection, and adopt its leftovers."""
