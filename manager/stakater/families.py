"""The reconciler of Template Operator's instances, and the status loop for the Templates of each API group."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

import structlog

from copyhold.apis.intent import Family
from copyhold.apis.kind import Kind, Parent, kinds
from copyhold.apis.kind_definition import UNOBSERVED
from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem, Stale
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.hooks import NATIVE
from copyhold.manager.reconcile.reconciler import ResourceReconciler, reconcile
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.stakater.generated.store import delete_renderings
from copyhold.manager.stakater.library import TemplateLoop
from copyhold.manager.stakater.v1.hooks import HOOKS
from copyhold.manager.stakater.v1.templates import V1TemplateLoop
from copyhold.manager.stakater.v2 import reconciler as v2
from copyhold.manager.stakater.v2.templates import V2TemplateLoop
from copyhold.policy.ssa.entries import pinned
from copyhold.policy.stakater.generated.status import STORED
from copyhold.policy.state.layout import is_of_predecessor

log = structlog.get_logger("copyhold")

DROP_IN = frozenset(Family) - {Family.NATIVE}
"""The API groups that `--family` can enable."""

LOOPS: Mapping[Family, Callable[..., TemplateLoop[Any]]] = {
    Family.V1: V1TemplateLoop,
    Family.LEGACY: V1TemplateLoop,
    Family.V2: V2TemplateLoop,
}


async def reconcile_any(ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None) -> Result:
    """Reconcile a parent with the reconciler of its API group."""
    family = state.parent.kind.family
    if family in DROP_IN and is_of_predecessor(state.parent.uid, state.parent.status):
        await _reset_status(ctx, state.parent)
        raise Stale(f"the status of {state.parent} came from a backup, and is built again")
    if state.parent.deleting and state.parent.status.get(STORED):
        await _delete_renderings(ctx, state.parent)
    if family is Family.V2:
        return await v2.reconcile(ctx, state)
    return await reconcile(ctx, state, units, HOOKS if family in DROP_IN else NATIVE)


async def _delete_renderings(ctx: ReconcileContext, parent: Parent) -> None:
    """A failure must not delay the deletion of the targets. The periodic sweep deletes the rest."""
    try:
        await delete_renderings(ctx.cluster, ctx.scheduler.plan_context(parent).accounts.manager_namespace, parent.uid)
    except Problem as problem:
        log.warning("stored renderings not deleted", parent=str(parent), reason=str(problem.reason), message=str(problem))


async def _reset_status(ctx: ReconcileContext, parent: Parent) -> None:
    """Clear a restored status, which would freeze the instance before it has taken over its targets."""
    resource = await ctx.cluster.resource(parent.kind.api_version, parent.kind.kind)
    reset = pinned(parent.object, [{"op": "add", "path": "/status", "value": {"observedGeneration": UNOBSERVED}}])
    await ctx.cluster.json_patch(resource, parent.namespace, parent.name, reset, subresource="status")


class InstanceReconciler(ResourceReconciler):
    """The `Reconciler` of all kinds of instances."""

    reconcile = staticmethod(reconcile_any)

    async def inventory_lost(self, parent: Parent) -> bool:
        """A status from Stakater's Template Operator does not mean a lost inventory: Copyhold has applied nothing yet."""
        return await super().inventory_lost(parent) and (parent.deleting or not parent.status)


class StatusLoops:
    """One status loop for each enabled API group, so that a slow one delays no other."""

    def __init__(self, made: Mapping[Family, TemplateLoop[Any]]) -> None:
        self._of = {kind.group: made[kind.family] for kind in templates(made)}

    def changed(self, key: Key) -> None:
        """Queue a Template in the loop of its API group."""
        if key.group in self._of:
            self._of[key.group].changed(key)

    def __iter__(self) -> Iterator[TemplateLoop[Any]]:
        return iter(self._of.values())


def templates(families: Iterable[Family]) -> list[Kind]:
    """The Template kinds of these API groups."""
    return [kind for kind in kinds(frozenset(families) & DROP_IN) if not kind.is_parent]
