"""Formats an access report as JSON and as CSV, which have the same fields for a permit."""

import csv
import io
import re
from collections.abc import Callable

from copyhold.apis.meta import Manifest
from copyhold.manager.client.permits.report import Report, Trail
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.permits.audit.report import Row

Value = str | bool | list[str] | None

_FIELDS: dict[str, Callable[[Row], Value]] = {
    "namespace": lambda row: row.namespace,
    "name": lambda row: row.name,
    "template": lambda row: row.template,
    "requester": lambda row: row.requester,
    "subjects": lambda row: row.subjects,
    "roles": lambda row: row.roles,
    "objects": lambda row: row.objects,
    "risks": lambda row: [risk.label for risk in row.risks],
    "where": lambda row: row.where or ["*"],
    "reason": lambda row: row.reason,
    "approvers": lambda row: row.approvers,
    "automatic": lambda row: not row.approvers,
    "phase": lambda row: row.phase,
    "start": lambda row: format_time(row.start),
    "end": lambda row: format_time(row.end) if row.end else None,
    "plannedEnd": lambda row: format_time(row.planned_end) if row.planned_end else None,
    "findings": lambda row: [str(each.reason) for each in row.findings],
    "uid": lambda row: row.uid,
}

# A program may read the columns by their position, so new ones come last.
_AFTER_TRAIL: dict[str, Callable[[Row], Value]] = {
    "changes": lambda row: row.changes,
    "ending": lambda row: row.ending.summary,
    "endedBy": lambda row: row.ending.by,
    "endReason": lambda row: row.ending.reason,
    "endMessage": lambda row: row.ending.message,
    "remains": lambda row: list(row.ending.remains),
    "unchecked": lambda row: list(row.ending.unchecked),
    "untraceable": lambda row: row.untraceable,
}

# Depending on its locale, a spreadsheet also starts a cell after a semicolon, and then ignores the quotes around the field.
_FORMULA = re.compile(r"""(^|;)(?=[ "]*[-=+@\uff0b\uff0d\uff1d\uff20])""")


def as_document(report: Report) -> Manifest:
    """The report as a JSON object."""
    permits = [_fields(*each) for each in report.rows]
    return {"permits": permits, "failures": report.failures, "notes": report.notes, "gaps": report.gaps}


def as_csv(report: Report) -> str:
    """A header, and one line for each permit. An apostrophe precedes text that a spreadsheet would read as a formula.

    CSV has no place for a note, so each line has the gaps of the whole report. Without a permit, one line has only them.
    """
    text = io.StringIO()
    writer = csv.writer(text, quoting=csv.QUOTE_ALL, lineterminator="\n")
    columns = [*_FIELDS, "trail", *_AFTER_TRAIL]
    lines = [_fields(*each) for each in report.rows] or ([dict.fromkeys(columns)] if report.gaps else [])
    writer.writerow([*columns, "gaps"])
    writer.writerows(map(_cell, [*line.values(), " ".join(report.gaps)]) for line in lines)
    return text.getvalue()


def _fields(row: Row, trail: Trail) -> dict[str, Value]:
    return {name: read(row) for name, read in (_FIELDS | {"trail": lambda _: str(trail)} | _AFTER_TRAIL).items()}


def _cell(value: Value) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    text = ", ".join(value) if isinstance(value, list) else value or ""
    return _FORMULA.sub(r"\1'", "".join(each if each.isprintable() else " " for each in text))
