"""Prints the activity under a permit as a table or as JSON, one request at a time."""

from collections.abc import Iterator, Sequence
from itertools import chain, islice

import click
from rich.cells import cell_len

from copyhold.apis.meta import Manifest
from copyhold.manager.cli.permit.activity.audit_log import AuditLog
from copyhold.manager.cli.permit.activity.requests import Activity
from copyhold.manager.cli.permit.options import as_json
from copyhold.manager.cli.shared.terminal import say, say_warning
from copyhold.manager.common.frontends import plain
from copyhold.manager.permits.status import place_of
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.permits.audit.activity import Flag, Granted, coverage_gaps

COLUMNS = ("TIME", "FLAGS", "USER", "VERB", "RESOURCE", "NAMESPACE", "NAME", "CODE", "VIA")
_MAX_WIDTH = 64  # a longer cell is printed in full, but does not widen its column
_MAX_GAPS = 10


def print_report(permit: Manifest, log: AuditLog, activity: Activity, output: str) -> None:
    """Print the requests on standard output, and the warnings on standard error."""
    if output == "json":
        _print_json(_summary(permit, log, activity), activity)
    else:
        say(_title(permit, activity.granted))
        say(_log_title(log, activity))
        _print_table(activity)
    for warning in chain(_permit_warnings(activity), _log_warnings(log)):
        say_warning(warning)


def print_reports(found: Sequence[tuple[Manifest, Activity]], log: AuditLog, notes: Sequence[str], output: str) -> None:
    """Print one section for each permit. `notes` say which permits may be missing."""
    if output == "json":
        click.echo(as_json({"notes": notes}, indent=2).removesuffix("\n}") + ',\n  "permits": [')
        for index, (permit, activity) in enumerate(found):
            click.echo("," if index else "", nl=False)
            _print_json(_summary(permit, log, activity), activity)
        click.echo("]}")
    else:
        say(_log_title(log, found[0][1]) if found else "No matching permit has granted access.")
        for permit, activity in found:
            click.echo(plain(_title(permit, activity.granted)))
            _print_table(activity)
            click.echo()
    for permit, activity in found:
        for warning in _permit_warnings(activity):
            say_warning(f"ResourcePermit {place_of(permit)}: {warning}")
    for warning in _log_warnings(log):
        say_warning(warning)
    for note in notes:
        say(note)


def _title(permit: Manifest, granted: Granted) -> str:
    end = f"to {format_time(granted.end)}" if granted.end else "without an end"
    return f"ResourcePermit {place_of(permit)}: from {format_time(granted.start)} {end}"


def _log_title(log: AuditLog, activity: Activity) -> str:
    first, last = map(format_time, activity.period())
    return f"Audit log: from {first} to {last}, events: {log.events}"


def _summary(permit: Manifest, log: AuditLog, activity: Activity) -> Manifest:
    granted = activity.granted
    first, last = map(format_time, activity.period())
    identity = {field: permit["metadata"].get(field) for field in ("namespace", "name", "uid")}
    covers = not any(coverage_gaps(granted, activity.spans())) and not log.damaged
    return {
        "permit": identity | {"from": format_time(granted.start), "until": format_time(granted.end) if granted.end else None},
        "log": {"from": first, "until": last, "events": log.events, "unreadableLines": log.unreadable, "coversPermit": covers},
        "warnings": [*_permit_warnings(activity), *_log_warnings(log)],
    }


def _log_warnings(log: AuditLog) -> Iterator[str]:
    yield from sorted(log.limits)
    for damage in log.damaged:
        yield f"{damage}, and was read only in part: copy it again"
    if log.unreadable:
        yield f"unreadable lines: {log.unreadable}; the first is {log.first_unreadable}"


def _permit_warnings(activity: Activity) -> Iterator[str]:
    granted = activity.granted
    for gap in islice(coverage_gaps(granted, activity.spans()), _MAX_GAPS):
        yield f"the audit log does not cover the permit's time: {gap}: add the missing files with --audit-log"
    if not granted.bindings and not granted.grants:
        yield "the permit grants no RBAC permissions, so the audit log links no request to it"
    own = {binding for binding, _ in granted.bindings}
    for binding in sorted(
        {each["via"] for each in activity.requests() if each["via"] in own and Flag.AFTER_END in each["flags"]}
    ):
        yield f"{binding} was used after the end: check whether a follow-up or a later permit has a binding of that name"


def _print_json(summary: Manifest, activity: Activity) -> None:
    click.echo("{")
    for key, value in summary.items():
        click.echo(f'  "{key}": {as_json(value)},')
    click.echo('  "requests": [', nl=False)
    for index, request in enumerate(activity.requests()):
        click.echo(f"{',' if index else ''}\n    {as_json(request)}", nl=False)
    click.echo("\n  ]\n}")


def _print_table(activity: Activity) -> None:
    if not any(activity.requests()):
        say("the audit log has no request that was made under the permit")
        return
    widths = [len(title) for title in COLUMNS]
    for row in map(_cells, activity.requests()):
        widths = [max(width, min(cell_len(cell), _MAX_WIDTH)) for width, cell in zip(widths, row, strict=True)]
    for row in chain([COLUMNS], map(_cells, activity.requests())):
        click.echo("   ".join(cell + " " * (width - cell_len(cell)) for cell, width in zip(row, widths, strict=True)).rstrip())


def _cells(request: Manifest) -> Sequence[str]:
    cells = (
        format_time(parse_time(request["time"])),
        ",".join(request["flags"]),
        " as ".join(filter(None, (request["user"], request["impersonatedUser"]))),
        request["verb"],
        "/".join(filter(None, (request["resource"], request["subresource"]))),
        request["namespace"],
        request["name"],
        request["code"],
        request["via"],
    )
    return [plain(str(cell or "-")) for cell in cells]
