"""Revokes the overdue permits of other shards, because a failed replica keeps its Leases for half a minute.

That needs no Lease: a removal can be repeated, and is pinned to the UID and the resourceVersion of a target that the permit
provably owns. The permit itself is not written. The next holder of its shard records the end.
"""

from dataclasses import dataclass, field, replace

import structlog

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Problem
from copyhold.manager.permits.controller.revoke import revoke
from copyhold.manager.permits.controller.verification import requested_change
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.reconcile.context import Observer, ReconcileContext
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.permits.lifecycle import annotation
from copyhold.policy.permits.status.fields import holds
from copyhold.policy.permits.status.schedule import needs_revocation, seconds_left, standby_delay
from copyhold.policy.record_index import RecordIndex

log = structlog.get_logger("copyhold")


@dataclass(slots=True)
class PermitStandby:
    """The controller's `Standby` for permits."""

    keyring: Keyring
    _overdue: dict[str, tuple[int, float]] = field(default_factory=dict)  # by UID: the attempts, and when the next is due

    async def __call__(self, ctx: ReconcileContext, uid: str, permit: Parent | None) -> float | None:
        """Wait until a permit ends and its own replica has had time to act. Then revoke until the status has no targets."""
        if permit is None or not permit.traits.temporary:
            self._overdue.pop(uid, None)
            return None
        now = ctx.clock.now()  # read once, or the end could fall between two checks
        left = seconds_left(permit.object, now)
        if not needs_revocation(permit.object, now) and not (holds(permit.status) and annotation.pending(permit.object)):
            self._overdue.pop(uid, None)
            return left
        attempts, due = self._overdue.setdefault(uid, (0, ctx.clock.monotonic() + standby_delay(0)))
        if ctx.clock.monotonic() >= due:
            try:
                await self._revoke(ctx, permit)
            except Problem as problem:
                log.warning("overdue permit not revoked", permit=str(permit), reason=str(problem.reason), message=str(problem))
            attempts, due = self._overdue[uid] = attempts + 1, ctx.clock.monotonic() + standby_delay(attempts + 1)
        wait = due - ctx.clock.monotonic()
        if left is not None and left < wait:  # an annotation that ends nothing must not delay the regular end
            del self._overdue[uid]
            return seconds_left(permit.object, ctx.clock.now()) or 0.0
        return wait

    async def _revoke(self, ctx: ReconcileContext, cached: Parent) -> None:
        """Decide on the live permit, because a failed one may have been retried since it was cached."""
        resource = await ctx.cluster.resource(cached.kind.api_version, cached.kind.kind)
        found = await ctx.cluster.get(resource, cached.namespace, cached.name)
        if found is None or found["metadata"]["uid"] != cached.uid:
            return
        permit = Parent(cached.kind, found)
        if not await self._has_ended(ctx, permit):
            return
        inventory = await Inventory.load(ctx.cluster, permit)
        state = ParentState(permit, inventory, RecordIndex(inventory.records))
        await revoke(replace(ctx, observer=Observer(event=ctx.observer.event, settled=_report)), state, _save_nothing)

    async def _has_ended(self, ctx: ReconcileContext, permit: Parent) -> bool:
        """Whether the access is over, or a user has ended it with a signed annotation."""
        if needs_revocation(permit.object, ctx.clock.now()):
            return True
        change = await requested_change(self.keyring, permit, ctx.clock.now())
        return change is not None and needs_revocation(permit.object | {"status": permit.status | change.status}, ctx.clock.now())


def _report(state: ParentState, outcome: Outcome) -> None:
    fields = {"permit": str(state.parent), "target": str(outcome.decision.key)}
    if outcome.wrote:
        log.info("target of an overdue permit revoked without its Lease", **fields)
    elif outcome.problem is not None and not outcome.stale:
        log.warning("overdue permit not revoked", **fields, reason=str(outcome.problem.reason), message=str(outcome.problem))


async def _save_nothing() -> None:
    """Only the holder of the shard writes the status."""
