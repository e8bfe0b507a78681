"""Prints the activity under a permit as a table or as JSON, one request at a time."""

from collections.abc import Iterator, Sequence
from itertools import chain, islice

import click
from rich.cells import cell_len

from apis.meta import Manifest
from manager.cli.common import plain, say, say_warning
from manager.cli.permit.options import as_json
from manager.permit_client.activity import Activity
from manager.permit_client.audit_log import AuditLog
from manager.permits.status import place_of
from policy.kube.timestamps import format_time, parse_time
from policy.permits.activity import Flag, Granted, coverage_gaps

COLUMNS = ("TIME", "FLAGS", "USER", "VERB", "RESOURCE", "NAMESPACE", "NAME", "CODE", "VIA")
_MAX_WIDTH = 64  # a longer cell is printed in full, but does not widen its column
_MAX_GAPS = 10


def print_report(permit: Manifest, granted: Granted, log: AuditLog, activity: Activity, output: str) -> None:
    """Print the requests on standard output, and the warnings on standard error."""
    gaps = list(islice(coverage_gaps(granted, activity.spans()), _MAX_GAPS))
    warnings = list(_warnings(granted, log, activity, gaps))
    first, last = map(format_time, activity.period())
    start = format_time(granted.start)
    end = format_time(granted.end) if granted.end else None
    if output == "json":
        identity = {field: permit["metadata"].get(field) for field in ("namespace", "name", "uid")}
        read = {"events": log.events, "unreadableLines": log.unreadable, "coversPermit": not gaps and not log.damaged}
        summary = {"permit": identity | {"from": start, "until": end}, "log": {"from": first, "until": last} | read}
        _print_json(summary | {"warnings": warnings}, activity)
    else:
        say(f"ResourcePermit {place_of(permit)}: from {start} " + (f"to {end}" if end else "without an end"))
        say(f"Audit log: from {first} to {last}, events: {log.events}")
        _print_table(activity)
    for warning in warnings:
        say_warning(warning)


def _warnings(granted: Granted, log: AuditLog, activity: Activity, gaps: Sequence[str]) -> Iterator[str]:
    for gap in gaps:
        yield f"the audit log does not cover the permit's time: {gap}: add the missing files with --audit-log"
    yield from sorted(log.limits)
    for damage in log.damaged:
        yield f"{damage}, and was read only in part: copy it again"
    if log.unreadable:
        yield f"unreadable lines: {log.unreadable}; the first is {log.first_unreadable}"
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
