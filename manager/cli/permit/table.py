"""Formats permits as a table."""

from collections.abc import Iterable, Iterator
from datetime import datetime

from apis.meta import Manifest
from manager.cli.columns import aligned
from manager.permits.status import count_approvals, digest_of, phase_of, time_left, who

COLUMNS = ("NAME", "PHASE", "LEFT", "APPROVALS", "REQUESTER", "TEMPLATE", "REASON")
_MAX_REASON_LENGTH = 60


def table(permits: Iterable[Manifest], now: datetime, *, namespaces: bool) -> Iterator[str]:
    """Format the permits as a table with a header. With `namespaces`, the first column is the namespace."""
    rows = [("NAMESPACE", *COLUMNS)] + [_row(permit, now) for permit in permits]
    return aligned(row if namespaces else row[1:] for row in rows)


def _row(permit: Manifest, now: datetime) -> tuple[str, ...]:
    spec = permit.get("spec") or {}
    template = spec.get("template") or {}
    reason = str(spec.get("reason") or "")
    return (
        permit["metadata"].get("namespace", ""),
        permit["metadata"]["name"],
        phase_of(permit) or "-",
        time_left(permit, now) or "-",
        str(count_approvals(permit)) if digest_of(permit) else "-",
        who(spec.get("requester")) if spec.get("requester") else "-",
        str(template.get("name") or ""),
        reason if len(reason) <= _MAX_REASON_LENGTH else reason[: _MAX_REASON_LENGTH - 1] + "…",
    )
