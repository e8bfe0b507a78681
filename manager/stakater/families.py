"""What differs between the families of Template Operator while they run: the pass over a parent, and who keeps Templates."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from apis.intent import Family
from apis.kind import Kind, kinds
from apis.meta import Key
from manager.controller.status_loop import Shelf
from manager.reconcile.context import Desk, Next
from manager.reconcile.reconciler import reconcile
from manager.reconcile.state import Tenure
from manager.stakater.v1 import templates as v1
from manager.stakater.v1.hooks import COURSE
from manager.stakater.v2 import templates as v2
from manager.stakater.v2.reconciler import conduct

DROP_IN = frozenset(Family) - {Family.NATIVE}
"""The families that are asked for."""


async def turn(desk: Desk, tenure: Tenure, units: frozenset[str] | None) -> Next:
    """One pass over a parent of any family, or over some of its units. Raises what `reconcile` raises."""
    match tenure.parent.kind.family:
        case Family.V1 | Family.LEGACY:
            return await reconcile(desk, tenure, units, COURSE)
        case Family.V2:
            return await conduct(desk, tenure)
        case Family.NATIVE:
            return await reconcile(desk, tenure, units)


KEEPERS: Mapping[Family, type[v1.Templates] | type[v2.Templates]] = {
    Family.V1: v1.Templates,
    Family.LEGACY: v1.Templates,
    Family.V2: v2.Templates,
}
"""Who looks after the Templates of a family: their finalizer, and their status where they have one."""


class Keepers:
    """Those of the families that run here, each with the Templates of its own group: a slow one holds up no other."""

    def __init__(self, made: Mapping[Family, Shelf[Any]]) -> None:
        self._made = made
        self._of = {kind.group: made[kind.family] for kind in templates(made)}

    def changed(self, key: Key) -> None:
        """A Template is not what it was, or is gone, or other instances name it."""
        keeper = self._of.get(key.group)
        if keeper is not None:
            keeper.changed(key)

    def __iter__(self) -> Iterator[Shelf[Any]]:
        return iter(self._made.values())


def templates(families: Iterable[Family]) -> list[Kind]:
    """The kinds of Templates of these families."""
    return [kind for kind in kinds(frozenset(families) & DROP_IN) if kind.lower is None]
