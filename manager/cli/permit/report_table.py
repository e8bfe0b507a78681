"""Formats an access report as a table."""

from collections.abc import Iterator

from copyhold.manager.cli.shared.columns import aligned
from copyhold.manager.client.permits.report import Report, Trail
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.permits.audit.report import Row
from copyhold.policy.wording.lists import some

_COLUMNS = ("PERMIT", "WHO", "WHAT", "WHERE", "APPROVED BY", "START", "END", "TRAIL", "FINDINGS", "ENDING", "REMAINS", "REASON")


def report_table(report: Report) -> Iterator[str]:
    """A header, and one line for each permit."""
    return aligned([_COLUMNS, *(_cells(*each) for each in report.rows)])


def untraceable_notes(report: Report) -> Iterator[str]:
    """One line for all permits with the same note, which is too long for a column."""
    places: dict[str, list[str]] = {}
    for row, _ in report.rows:
        if row.untraceable:
            places.setdefault(row.untraceable, []).append(f"{row.namespace}/{row.name}")
    return (f"{note}: {some(names)}" for note, names in places.items())


def _cells(row: Row, trail: Trail) -> tuple[str, ...]:
    return (
        f"{row.namespace}/{row.name}",
        ", ".join(row.holders),
        some(row.access) or "-",
        some(row.where) or "(whole cluster)",
        ", ".join(row.approvers) or "(automatic)",
        format_time(row.start),
        format_time(row.end) if row.end else "(not ended)",
        trail,
        ", ".join(each.label for each in row.findings) or "-",
        str(row.ending) or "-",
        some(row.ending.remains) or "-",
        row.reason,
    )
