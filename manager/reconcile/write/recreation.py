"""Reads what `policy.recreate` must know before it deletes a target: the current parent, and the contents of a CRD."""

import asyncio
from collections.abc import Mapping
from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Unavailable
from copyhold.apis.record import Record
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.plan.contents import OtherContents, recorded_in
from copyhold.manager.reconcile.plan.dependents import staying_dependents
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.objects import read_parent
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.attempts import RecreateGuard
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.prune.containers import is_container, why_own_stays
from copyhold.policy.write.recreation import check_empty


def guard_batch(ctx: ReconcileContext, state: ParentState) -> RecreateGuard:
    """The check before each recreation in one batch: the target contains nothing that must stay, and the parent is current.

    A newer spec may have `deletion: Orphan`. The parent is read only once, for the first recreation.
    """
    parent = state.parent
    plan_ctx = ctx.scheduler.plan_context(parent)
    reading = asyncio.Lock()
    is_current: bool | None = None

    async def check(owner: Owner, decision: Decision) -> None:
        nonlocal is_current
        await check_contents(plan_ctx, parent, state.records, owner, decision.key, ctx.clock.now())
        async with reading:
            if is_current is None:
                live = await read_parent(ctx.cluster, parent)
                is_current = live is not None and live.generation == parent.generation
        if not is_current:
            raise Unavailable(f"{decision.key} is not recreated until the latest generation of {parent} is reconciled")

    return RecreateGuard(check)


async def check_contents(
    plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], owner: Owner, key: Key, now: datetime
) -> None:
    """Raise Blocked if the target contains or owns an object that must stay, and the problems of reading."""
    # `check_empty` raises if it gets any name: first of the dependents, then of the contents of a Namespace or CRD.
    check_empty(map(str, await staying_dependents(plan_ctx.reader, owner, records, key)))
    if not is_container(key):
        return
    check_empty(str(record.key) for _, record in recorded_in(records, {key}) if why_own_stays(record, None, ()))

    others = OtherContents(plan_ctx, parent, actor_for(owner), now)
    check_empty(content.name for content in await others.recorded({key}))
    check_empty(content.name for content in await others.unrecorded({key}))
