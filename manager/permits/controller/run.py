"""One reconcile of a permit: what its steps read, and the only write of its status."""

from datetime import datetime

from copyhold.apis.meta import Manifest
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.permits.controller.context import Permits
from copyhold.manager.permits.notifications.notifier import CURSOR
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.state.inventory import without_inventory
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.trail import append, head
from copyhold.policy.permits.status.transition import Transition
from copyhold.policy.tenancy import Tenancy, terminating


class PermitRun:
    """The permit that is being reconciled. `result` collects the requeue delays of the steps."""

    def __init__(self, ctx: ReconcileContext, state: ParentState, permits: Permits) -> None:
        self.ctx = ctx
        self.state = state
        self.permits = permits
        self.result = Result()

    @property
    def permit(self) -> Manifest:
        """The object as it was last read or written."""
        return self.state.parent.object

    @property
    def status(self) -> Manifest:
        """The permit's status without the inventory fields."""
        return without_inventory(self.state.parent.status)

    @property
    def tenancy(self) -> Tenancy:
        """The Tenants and namespaces in the cache."""
        return self.ctx.scheduler.plan_context(self.state.parent).tenancy

    def namespace_is_terminating(self) -> bool:
        """Whether the permit's namespace is being deleted."""
        return terminating(self.tenancy.namespaces.get(self.state.parent.namespace))

    def has_targets(self) -> bool:
        """Whether any target still exists.

        The record of a deleted target is kept only because a write of the previous replica may still arrive.
        """
        return any(not record.gone for record in self.state.records.values())

    async def resource(self) -> Resource:
        """The API resource of permits."""
        kind = self.state.parent.kind
        return await self.ctx.cluster.resource(kind.api_version, kind.kind)

    async def read_permit(self, name: str) -> Manifest | None:
        """Read a permit of the same namespace from the API server."""
        return await self.ctx.cluster.get(await self.resource(), self.state.parent.namespace, name)

    def requeue_at(self, at: datetime | None) -> None:
        """Reconcile the permit again at this time. None requests nothing."""
        if at is not None:
            self.result.requeue_after(WHOLE, max((at - self.ctx.clock.now()).total_seconds(), 0.0))

    async def save_inventory(self) -> None:
        """Save the records with an unchanged status."""
        await self.write(self.status)

    async def write(self, status: Manifest, step: Transition | None = None, *, at: datetime | None = None) -> None:
        """Save the signed transition, the status and the records in one write, if anything has changed.

        New transitions are reported to the observer after the write.
        """
        now = self.ctx.clock.now()
        notifier = self.permits.notifier
        if step is not None:
            status = append(status, self.state.parent.uid, step, at or now, self.permits.keyring.sign)
        status = self._with_cursor(status)
        unreported = unreported_transitions(status)
        if unreported:
            status = _with_event_times(status, now)
        if account := (status.get("request") or {}).get("impersonation"):
            status = status | {"serviceAccount": account}

        await self.state.save(status)

        if notifier is not None:
            notifier.submit(self.permit)
        if step is not None:
            self.permits.heads[self.state.parent.uid] = head(self.status)
        for transition in unreported:
            self.permits.observer.transition(self.permit, transition)
            self._measure_approval(transition)

    def _with_cursor(self, status: Manifest) -> Manifest:
        """Return the status with the notifier's current cursor, or without a cursor if there is none."""
        notifier = self.permits.notifier
        cursor = None if notifier is None else notifier.cursor(self.state.parent.uid, status)
        rest = {key: value for key, value in status.items() if key != CURSOR}
        return rest if cursor is None else rest | {CURSOR: cursor}

    def _measure_approval(self, transition: Manifest) -> None:
        """Report how long the last review took, if this transition is its approval."""
        if transition["type"] != "Approved" or not transition["reason"].startswith("ApprovedBy"):
            return
        earlier = self.status["transitions"][: transition["index"]]
        reviews = [entry for entry in earlier if entry["reason"] == TransitionReason.PENDING_REVIEW]
        if reviews:
            waited = parse_time(transition["timestamp"]) - parse_time(reviews[-1]["timestamp"])
            self.permits.observer.approved(waited.total_seconds())


def unreported_transitions(status: Manifest) -> list[Manifest]:
    """The entries of the audit trail that the observer has not received."""
    return [entry for entry in status.get("transitions") or () if not entry.get("eventTime")]


def _with_event_times(status: Manifest, now: datetime) -> Manifest:
    entries = [entry if entry.get("eventTime") else entry | {"eventTime": format_time(now)} for entry in status["transitions"]]
    return status | {"transitions": entries}
