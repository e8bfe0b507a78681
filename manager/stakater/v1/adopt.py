"""Records the objects that Stakater's Template Operator left in namespaces that are no longer selected, so that they are pruned.

That operator keeps no inventory. Its objects are found by their controller reference, in `status.deployedNamespaces`.
"""

import asyncio

import structlog

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Forbidden, Gone
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.stakater.instance import POLICY
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Resource
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.account import account
from copyhold.policy.ssa.ownership import controller_of
from copyhold.policy.stakater.frozen import left_by_template_operator

log = structlog.get_logger("copyhold")

MAX_CONCURRENT_LISTS = 8
"""How many lists are read at the same time."""

NEEDED = frozenset({"list", "get", "delete"})


async def adopt(ctx: ReconcileContext, state: ParentState) -> None:
    """Record the objects that Template Operator created in namespaces that are no longer selected.

    Their metadata is read as the ServiceAccount. A kind that it may not list is skipped and logged. Other read errors are raised,
    so that the status keeps the namespaces that must still be searched.
    """
    parent, plan_ctx = state.parent, ctx.scheduler.plan_context(state.parent)
    intent = parent.intent()
    left = left_by_template_operator(parent, intent, plan_ctx.tenancy)
    if not left:
        return
    identity = account(intent, parent.namespace, plan_ctx.accounts)
    actor, who = Actor(identity, parent.uid), f"{identity.namespace}/{identity.name}"
    kinds = [kind for kind in await ctx.cluster.served() if kind.namespaced and kind.verbs >= NEEDED]
    pairs = [(kind, space) for space in left for kind in kinds]
    gate = asyncio.Semaphore(MAX_CONCURRENT_LISTS)

    async def listed(kind: Resource, space: str) -> list[Manifest] | None:
        async with gate:
            return await _list_controlled(plan_ctx.reader, kind, space, actor, parent)

    answers = list(zip(pairs, await asyncio.gather(*(listed(*pair) for pair in pairs)), strict=True))
    unread = sorted({kind.plural for (kind, _), found in answers if found is None})
    log.info("searched for objects that Template Operator created", parent=str(parent), namespaces=left, forbidden=unread)
    records = (_record(one, kind, space, who) for (kind, space), found in answers for one in found or ())
    state.put_all({record.key: record for record in records if record.key not in state.records})


async def _list_controlled(
    reader: ClusterReader, kind: Resource, space: str, actor: Actor, parent: Parent
) -> list[Manifest] | None:
    """The objects of a kind whose controller reference is this parent. None if listing them is forbidden."""
    try:
        found = (await reader.list(kind, space, actor=actor, metadata=True)).items
    except Gone:
        return []
    except Forbidden:
        return None
    return [one for one in found if (controller_of(one) or {}).get("uid") == parent.uid]


def _record(found: Manifest, kind: Resource, space: str, who: str) -> Record:
    """The object is recorded as created by the instance, because the instance is its controller."""
    return Record(
        ref=Ref.of(found),
        resource=kind.plural,
        cluster_scoped=False,
        unit=space,
        tenant="",
        policy=POLICY.kept,
        account=who,
        uid=found["metadata"]["uid"],
        created=True,
        ok=True,
        reason=Reason.SUCCEEDED,
    )
