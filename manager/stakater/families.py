"""What differs between the families of Template Operator while they run: the pass over a parent, and who keeps Templates."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from apis.intent import Family
from apis.kind import Kind, kinds
from apis.meta import Key
from manager.controller.status_loop import StatusLoop
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.reconciler import reconcile
from manager.reconcile.state import ParentState
from manager.stakater.v1 import templates as v1
from manager.stakater.v1.hooks import HOOKS
from manager.stakater.v2 import templates as v2
from manager.stakater.v2.reconciler import reconcile as conduct

DROP_IN = frozenset(Family) - {Family.NATIVE}
"""The families that are asked for."""


async def reconcile_any(ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None) -> Result:
    """One pass over a parent of any family, or over some of its units. Raises what `reconcile` raises."""
    match state.parent.kind.family:
        case Family.V1 | Family.LEGACY:
            return await reconcile(ctx, state, units, HOOKS)
        case Family.V2:
            return await conduct(ctx, state)
        case Family.NATIVE:
            return await reconcile(ctx, state, units)


KEEPERS: Mapping[Family, type[v1.V1TemplateLoop] | type[v2.V2TemplateLoop]] = {
    Family.V1: v1.V1TemplateLoop,
    Family.LEGACY: v1.V1TemplateLoop,
    Family.V2: v2.V2TemplateLoop,
}
"""Who looks after the Templates of a family: their finalizer, and their status where they have one."""


class StatusLoops:
    """Those of the families that run here, each with the Templates of its own group: a slow one holds up no other."""

    def __init__(self, made: Mapping[Family, StatusLoop[Any]]) -> None:
        self._made = made
        self._of = {kind.group: made[kind.family] for kind in templates(made)}

    def changed(self, key: Key) -> None:
        """A Template is not what it was, or is gone, or other instances name it."""
        keeper = self._of.get(key.group)
        if keeper is not None:
            keeper.changed(key)

    def __iter__(self) -> Iterator[StatusLoop[Any]]:
        return iter(self._made.values())


def templates(families: Iterable[Family]) -> list[Kind]:
    """The kinds of Templates of these families."""
    return [kind for kind in kinds(frozenset(families) & DROP_IN) if kind.lower is None]
