"""Emits an Event when the Ready condition changes."""

from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.state.parent_state import ParentState


def emit_ready_event(ctx: ReconcileContext, state: ParentState, status: Manifest, success: Reason | None = None) -> bool:
    """Emit an Event if the Ready condition changed, and return whether it did. `success` replaces the reason of Ready=True.

    A reconcile of single units emits none while the parent stays Ready. Each new namespace would cause one for each parent.
    """
    ready = next(condition for condition in status["conditions"] if condition["type"] == "Ready")
    is_ready = ready["status"] == "True"
    was_ready = state.ready[0] == "True"
    stays_ready = is_ready and was_ready and state.is_fully_reconciled
    if ready["status"] == "Unknown":
        return False
    has_changed = state.note_ready(ready["status"], ready["message"])
    if not has_changed or stays_ready:
        return False

    reason = success if is_ready and success else Reason(ready["reason"])
    ctx.observer.event(state.parent, "Normal" if is_ready else "Warning", reason, ready["message"])
    return True
