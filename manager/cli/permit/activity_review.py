"""Lists the activity under all permits that `permit report` selects with the same flags."""

from collections.abc import Mapping
from datetime import UTC, datetime

import click

from apis.meta import Manifest
from apis.problems import Forbidden, Gone, Invalid
from manager.cli.common import in_loop
from manager.cli.permit.activity_report import print_reports
from manager.cli.permit.options import DONE, FAILED, Access
from manager.permit_client import client, export
from manager.permit_client.activity import access_of, collect
from manager.permit_client.audit_log import AuditLog
from manager.permit_client.report import OTHER_NAMESPACES, RETENTION, Checker
from manager.permit_client.trail import transitions_of
from manager.permits.status import place_of
from policy.permits.report import Filters, parse_period


def review(access: Access, path: str | None, flags: Mapping[str, str], log: AuditLog, output: str, *, everywhere: bool) -> int:
    """Return the exit code. A damaged permit fails the command, but does not hide the others."""
    try:
        since, until = parse_period(flags["since"], flags["until"], datetime.now(UTC))
    except ValueError as error:
        raise click.UsageError(f"--{error}") from None
    permits, home, gaps = (_exported(path), access.namespace, []) if path else in_loop(_listed(access, everywhere=everywhere))
    namespace = "" if everywhere else home
    filters = Filters(
        namespace=namespace,
        user=flags["holder"],
        approver=flags["approver"],
        template=flags["template"],
        since=since,
        until=until,
    )
    known, failures = [], []
    for permit in permits:
        checked = Checker()(permit)
        if checked.error:
            failures.append(f"ResourcePermit {place_of(permit)}: {checked.error}")
        elif checked.row:
            try:
                known.append((permit, checked.row, access_of(permit)))
            except Invalid as problem:
                failures.append(str(problem))
    known.sort(key=lambda each: (each[1].start, place_of(each[0])))
    selected = [(permit, granted) for permit, row, granted in known if filters.match(permit, row)]
    with collect([granted for _, granted in selected], log.read(), [granted for _, _, granted in known]) as activities:
        found = [(permit, activity) for (permit, _), activity in zip(selected, activities, strict=True)]
        print_reports(found, log, [RETENTION, *gaps, *failures], output)
    return FAILED if failures else DONE


async def _listed(access: Access, *, everywhere: bool) -> tuple[list[Manifest], str, list[str]]:
    """The permits, the selected namespace, and a note if permits of other namespaces are missing."""
    async with access.connect() as connection:
        try:
            return await client.list_permits(connection, everywhere=True), connection.namespace, []
        except Forbidden:
            if everywhere:
                raise
        return await client.list_permits(connection, everywhere=False), connection.namespace, [OTHER_NAMESPACES]


def _exported(path: str) -> list[Manifest]:
    """The latest version of each permit in the file."""
    versions = sorted(export.permits_in(export.read(path)), key=lambda each: len(transitions_of(each)))
    if not versions:
        raise Gone(f"{path} contains no ResourcePermit: pass a file from `permit export`")
    return list({(place_of(each), str(each["metadata"].get("uid"))): each for each in versions}.values())
