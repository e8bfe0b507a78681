"""Arranges the targets of a parent as a grid of namespaces by targets, failures first."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import NamedTuple

from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.apis.values import value_class
from copyhold.policy.overview.states import Standing, State, state_of


class Column(NamedTuple):
    """A column: the corresponding targets in all namespaces. `name` may contain `<namespace>` or `<tenant>`."""

    kind: str
    name: str
    group: str


class Cell(NamedTuple):
    """One target."""

    record: Record
    state: State


@value_class
class Row:
    """The targets in one namespace, or the cluster-scoped ones of one unit. `standing` is the state of their unit."""

    namespace: str
    cells: Mapping[Column, Cell]
    standing: Standing | None = None


def rows_of(records: Collection[Record], units: Mapping[str, Standing], *, units_are_namespaces: bool) -> list[Row]:
    """The rows, the worst first. A namespace or a failed Tenant among the `units` has a row even without a target."""
    votes = Counter(column for record in records for column in _candidates(record))
    found: defaultdict[str, dict[Column, Cell]] = defaultdict(dict, {unit: {} for unit in units if unit and units_are_namespaces})
    for record in sorted(records, key=lambda candidate: candidate.key):
        cells = found[record.ref.namespace or _cluster_row(record)]
        column = max(
            (candidate for candidate in _candidates(record) if candidate not in cells), key=votes.__getitem__, default=None
        )
        # RBAC names may contain `<`, so even the literal name can be taken. No name contains a slash.
        cells[column or Column(record.ref.kind, f"/{record.ref.name}", record.ref.group)] = Cell(record, state_of(record))
    rows = []
    for namespace, cells in found.items():
        own = {cell.record.unit for cell in cells.values()} | ({namespace} if units_are_namespaces else set())
        rows.append(Row(namespace, cells, min((units[unit] for unit in own if unit in units), default=None)))
    if not units_are_namespaces:
        empty = units.keys() - {record.unit for record in records} - {""}
        rows += [Row(f"{unit} (tenant)", {}, units[unit]) for unit in empty if units[unit].state is State.FAILED]
    return sorted(rows, key=_urgency)


def _cluster_row(record: Record) -> str:
    return "(cluster-scoped)" if record.unit in ("", SHARED) else f"{record.unit} (cluster-scoped)"


def _candidates(record: Record) -> list[Column]:
    """The columns that a target fits, its literal name first. Without patterns, each `<namespace>-quota` would get a column."""
    ref = record.ref
    parts = ("<tenant>", record.tenant), ("<namespace>", ref.namespace or record.unit)
    names = [ref.name.replace(part, mark, 1) for mark, part in parts if part and part in ref.name]
    return [Column(ref.kind, name, ref.group) for name in (ref.name, *names)]


def _urgency(row: Row) -> tuple[State, str, str]:
    standing = row.standing or Standing(State.APPLIED, "")
    return min([standing.state, *(cell.state for cell in row.cells.values())]), standing.label, row.namespace


def matching(rows: Iterable[Row], query: str, state: State | None) -> list[Row]:
    """The rows with only the cells that have this state, and each word in their namespace, tenant, kind, name or reason."""
    words = query.lower().split()
    if not words and state is None:
        return list(rows)

    def fits(found: State, *texts: str) -> bool:
        text = " ".join(texts).lower()
        return state in (None, found) and all(word in text for word in words)

    kept = []
    for row in rows:
        cells = {
            column: cell
            for column, cell in row.cells.items()
            if fits(cell.state, str(cell.record.key), cell.record.tenant, str(cell.record.reason))
        }
        if cells or (row.standing and fits(row.standing.state, row.namespace, row.standing.label)):
            kept.append(replace(row, cells=cells))
    return sorted(kept, key=_urgency)


def columns_of(rows: Iterable[Row]) -> list[Column]:
    """The columns that these rows use, the worst first."""
    worst: dict[Column, State] = {}
    for row in rows:
        for column, cell in row.cells.items():
            worst[column] = min(cell.state, worst.get(column, cell.state))
    return sorted(worst, key=lambda column: (worst[column], column))


def fits_grid(rows: Collection[Row]) -> bool:
    """Whether a grid is easier to read than a list: it has several rows and columns, and more cells than gaps."""
    columns = len({column for row in rows for column in row.cells})
    return min(len(rows), columns) > 1 and 2 * sum(len(row.cells) for row in rows) > len(rows) * columns


def as_list(rows: Collection[Row]) -> list[tuple[Row, Cell | None]]:
    """The targets, the worst first. A row with a message or without a target has an entry of its own, without a cell."""
    entries: list[tuple[State, Row, Cell | None]] = []
    for row in rows:
        if row.standing and (row.standing.message or not row.cells):
            entries.append((row.standing.state, row, None))
        entries += [(cell.state, row, cell) for cell in row.cells.values()]
    return [(row, cell) for _, row, cell in sorted(entries, key=lambda entry: entry[0])]


def hides_failure(parent: Standing, units: Mapping[str, Standing], cells: Collection[Cell]) -> bool:
    """Whether the parent has a failure that no row or cell shows. The cells may then be outdated."""
    if "" in units and len(units) > 1:
        return True
    if parent.state is not State.FAILED or parent.label in (Reason.PRUNE_BLOCKED, Reason.ROLLOUT_HALTED):
        return False
    if parent.label == Reason.FAILED and any(not cell.record.ok for cell in cells):
        return False
    return not any(cell.state is State.FAILED for cell in cells) and not any(unit.message for unit in units.values())
