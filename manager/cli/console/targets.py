"""Reads the inventory of a parent for a page, as its user."""

import asyncio
from collections import Counter
from collections.abc import Collection
from typing import NamedTuple

from copyhold.apis.intent import ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import text_at
from copyhold.apis.problems import Blocked, Forbidden
from copyhold.apis.record import Record
from copyhold.manager.cli.console.rules.grid import Row, hides_failure, rows_of
from copyhold.manager.cli.console.rules.namespaces import Tally, tally_of
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.policy.findings.finding import UNREADABLE
from copyhold.policy.findings.places import ListedTargets
from copyhold.policy.overview.states import State, parent_standing, unit_standings
from copyhold.policy.wording.causes import target_causes
from copyhold.policy.wording.lists import counted


class Targets(NamedTuple):
    """The targets of a parent. `gap` says why some are missing. `unexplained` is set if they do not show a failure."""

    rows: list[Row]
    counts: Counter[State]
    causes: list[str]
    gap: str
    unexplained: bool


def is_by_tenant(parent: Parent) -> bool:
    """Whether its units are tenants."""
    return text_at(parent.object, "spec", "scope") == ScopeKind.TENANT


async def read_targets(viewer: Viewer, parent: Parent) -> Targets:
    """The targets of this version of the parent."""

    async def load() -> Targets:
        return await asyncio.to_thread(_arranged, parent, *await _records(viewer, parent))

    return await viewer.cached((parent.uid, "targets"), load, version=parent.resource_version)


async def read_tally(viewer: Viewer, parent: Parent) -> Tally:
    """The targets of this version of the parent, counted by namespace."""

    async def load() -> Tally:
        records, gap = await _records(viewer, parent)
        try:
            return tally_of(parent, records, is_complete=not gap)
        except UNREADABLE:  # the parent has a finding for that
            return Tally({}, {}, is_complete=False)

    return await viewer.cached((parent.uid, "tally"), load, version=parent.resource_version)


async def may_reach(viewer: Viewer, parent: Parent, namespace: str) -> bool:
    """Whether the parent is in the namespace, or has a target or a failure there. An unreadable inventory may have one."""
    tally = await read_tally(viewer, parent)
    return namespace == parent.namespace or namespace in tally.states or not tally.is_complete


async def _records(viewer: Viewer, parent: Parent) -> tuple[Collection[Record], str]:
    try:
        return (await Inventory.load(viewer.cluster, parent)).records.values(), ""
    except Blocked as problem:
        records = ListedTargets(parent).records
        denied = "You may not read TargetRecords: ask for the role copyhold-auditor"
        total = counted(parent.status.get("size") or 0, "target")
        return records, f"{denied if isinstance(problem, Forbidden) else problem}. This page has only {len(records)} of {total}."


def _arranged(parent: Parent, records: Collection[Record], gap: str) -> Targets:
    units = unit_standings(parent.status)
    rows = rows_of(records, units, units_are_namespaces=not is_by_tenant(parent))
    cells = [cell for row in rows for cell in row.cells.values()]
    causes = target_causes(cell.record for cell in cells if cell.state is State.FAILED)
    return Targets(rows, Counter(cell.state for cell in cells), causes, gap, hides_failure(parent_standing(parent), units, cells))
