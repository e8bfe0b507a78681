"""Formats permits as a table."""

from collections.abc import Iterable, Iterator
from datetime import datetime

from rich.cells import cell_len, set_cell_size

from copyhold.apis.meta import Manifest
from copyhold.manager.cli.shared.columns import GAP, aligned
from copyhold.manager.common.frontends import plain
from copyhold.manager.permits.status import count_approvals, digest_of, phase_of, status_of, time_left, who
from copyhold.policy.permits.audit.ending import ending_of, is_overdue
from copyhold.policy.permits.audit.excess import excess_of
from copyhold.policy.permits.audit.report import holders_of
from copyhold.policy.wording.lists import some

COLUMNS = ("NAME", "PHASE", "FINDINGS", "LEFT", "APPROVALS", "REQUESTER", "FOR", "TEMPLATE", "ENDING", "REMAINS", "REASON")
WIDTH = 100

_OPTIONAL = ("FINDINGS", "ENDING", "REMAINS")
"""The columns that are shown only if a permit has a value."""

_REDUCTIONS = (
    ("REMAINS", 0),
    ("REASON", 16),
    ("REQUESTER", 24),
    ("FOR", 24),
    ("ENDING", 24),
    ("TEMPLATE", 12),
    ("REASON", 0),
    ("APPROVALS", 0),
    ("TEMPLATE", 0),
    ("REQUESTER", 12),
    ("FOR", 12),
    ("ENDING", 16),
    ("LEFT", 0),
    ("REQUESTER", 0),
    ("ENDING", 0),
    ("FOR", 0),
)
"""The steps that make a table fit: a column and its least width, or 0 to omit it. Commands need the whole names."""


def table(permits: Iterable[Manifest], now: datetime, *, namespaces: bool, wide: bool = False) -> Iterator[str]:
    """Format the permits as a table with a header. With `namespaces`, the first column is the namespace."""
    rows = [("NAMESPACE", *COLUMNS)] + [_row(permit, now) for permit in permits]
    columns = {cells[0]: list(map(plain, cells)) for cells in zip(*rows, strict=True)}
    if not namespaces:
        del columns["NAMESPACE"]
    if columns["FOR"][1:] == columns["REQUESTER"][1:]:
        del columns["FOR"]
    columns = {name: cells for name, cells in columns.items() if name not in _OPTIONAL or set(cells[1:]) - {"-"}}
    widths = {name: max(map(cell_len, cells)) for name, cells in columns.items()}
    shown = [[_cut(cell, width) for cell in columns[name]] for name, width in (widths if wide else _fitted(widths)).items()]
    return aligned(zip(*shown, strict=True))


def _fitted(widths: dict[str, int]) -> dict[str, int]:
    fitted = dict(widths)
    for name, least in (step for step in _REDUCTIONS if step[0] in widths):
        over = sum(fitted.values()) + len(GAP) * (len(fitted) - 1) - WIDTH
        if over <= 0:
            break
        if least:
            fitted[name] = min(fitted[name], max(least, fitted[name] - over))
        else:
            del fitted[name]
    return fitted


def _cut(cell: str, width: int) -> str:
    return cell if cell_len(cell) <= width else set_cell_size(cell, width - 1) + "…"


def _row(permit: Manifest, now: datetime) -> tuple[str, ...]:
    spec = permit.get("spec") or {}
    template = spec.get("template") or {}
    requester, holders, ending = spec.get("requester"), holders_of(permit), ending_of(permit, now)
    asked = who(requester) if requester else "-"
    # A narrow table omits LEFT and ENDING, but never FINDINGS.
    findings = [*(["overdue"] if is_overdue(permit, now) else []), *(each.label for each in excess_of(status_of(permit)))]
    return (
        permit["metadata"].get("namespace", ""),
        permit["metadata"]["name"],
        phase_of(permit) or "-",
        ", ".join(findings) or "-",
        time_left(permit, now) or "-",
        str(count_approvals(permit)) if digest_of(permit) else "-",
        asked,
        asked if holders in ([], [(requester or {}).get("name")]) else some(holders),
        str(template.get("name") or ""),
        str(ending) or "-",
        some(ending.remains) or "-",
        str(spec.get("reason") or ""),
    )
