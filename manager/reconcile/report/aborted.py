"""Reports on a parent why its reconcile stopped before the status was written.

For example, a TargetRecord is missing, or the API server has refused the status. Only a few fields are patched then,
and the stored records stay as they are.
"""

import structlog

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.report.failures import blocked, has_failures_field
from copyhold.manager.reconcile.report.status import summary_field
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.agenda.requests import HANDLED, gets_answers, handled_token, requested_token
from copyhold.policy.kube.conditions import not_ready, unsaved
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.report.failure_parts import FIELD

log = structlog.get_logger("copyhold")


async def report_aborted(ctx: ReconcileContext, parent: Parent, state: ParentState | None, problem: Problem) -> None:
    """Emit a Warning Event, and set Ready=False if the API server accepts that. `state` is None if loading failed."""
    is_save_failure = state is not None and state.inventory.failure is problem
    reason = Reason.STATUS_NOT_WRITTEN if is_save_failure else problem.reason
    message = unsaved(problem) if is_save_failure else str(problem)
    ctx.observer.event(parent, "Warning", reason, message)

    if parent.traits.signed_status and reason not in (Reason.STATUS_NOT_WRITTEN, Reason.UNRESOLVED):
        return  # the Ready condition of a permit belongs to its phase

    # An empty status is the only sign of a lost inventory, so it must stay empty until the recovered records are saved.
    has_no_targets = state is not None and not any(record.uid for record in state.records.values())
    if not parent.status and not has_no_targets:
        return

    # Template Operator's kinds observe a generation only when it is rendered.
    sets_generation = parent.traits.native_status and (has_no_targets or "observedGeneration" in parent.status)
    try:
        inventory = state.inventory if state is not None else await Inventory.unread(ctx.cluster, parent)
        now = format_time(ctx.clock.now())
        fields = not_ready(inventory.status, reason, message, generation=parent.generation, now=now)
        fields |= summary_field(parent, message)
        if has_failures_field(parent):
            fields[FIELD] = [blocked(parent, reason, message, problem.remedy).stored()]
        if sets_generation:
            fields["observedGeneration"] = parent.generation
        if gets_answers(parent) and not isinstance(problem, Unavailable):  # the failure answers a request to reconcile
            fields[HANDLED] = requested_token(parent) or handled_token(parent)
        await inventory.amend(fields)
    except Problem as failure:
        log.warning("Ready condition not written", parent=str(parent), reason=str(failure.reason), message=str(failure))
        return

    if state is not None:
        state.use(inventory.after(state.parent))
        state.note_ready("False", message)
