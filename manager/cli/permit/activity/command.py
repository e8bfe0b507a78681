"""`copyhold permit activity`: list the requests that were made under a permit, from the API server's audit log."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from copyhold.apis.problems import Gone
from copyhold.manager.cli.permit.filter_options import filter_options, filters_of
from copyhold.manager.cli.permit.options import DONE, Access, Named, everywhere_option, permit_command
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.options import FILE

if TYPE_CHECKING:
    from copyhold.apis.meta import Manifest


@click.command(cls=Named)
@click.argument("permit", type=FILE, required=False, metavar="[NAME|FILE]")
@click.option(
    "--audit-log",
    "logs",
    type=FILE,
    multiple=True,
    required=True,
    metavar="FILE",
    help="The audit log, or its export from EKS, GKE or AKS: a file, a folder, or - for standard input. Can be repeated.",
)
@click.option("--name", default="", metavar="NAME", help="The permit to use, if FILE contains several.")
@everywhere_option
@filter_options
@click.option("-o", "--output", type=click.Choice(["text", "json"]), default="text", show_default=True, help="The output format.")
@permit_command
def activity(
    access: Access, /, permit: str | None, logs: tuple[str, ...], name: str, output: str, *, everywhere: bool, **filters: str
) -> int:
    """List the requests that were made under a permit.

    Refused requests, writes, reads of Secrets, exec, impersonation and uses after the end come first. The list includes the uses
    of tokens and bindings that were created under the permit. The audit log needs the level Metadata or higher. A warning says
    if it does not cover the permit's time, or has unreadable entries.

    Without NAME, it covers the permits that `report` lists with the same flags. For several permits of FILE, add -A or a filter.

    FILE is the output of `export`, and needs no cluster. An argument that contains a slash or names an existing file is read as
    a file.

    \b
    Examples:
      copyhold permit activity incident-7 -n shop --audit-log audit.log
      copyhold permit activity -n shop --since 30d --audit-log audit/
      copyhold permit activity ./archive.jsonl --name incident-7 --audit-log audit.log.gz -o json
    """
    from copyhold.manager.cli.permit.activity.audit_log import AuditLog
    from copyhold.manager.cli.permit.activity.output import print_report
    from copyhold.manager.cli.permit.activity.requests import access_of, collect
    from copyhold.manager.cli.permit.activity.review import review
    from copyhold.manager.client.permits.export import STANDARD_INPUT, is_file

    if (permit, *logs).count(STANDARD_INPUT) > 1:
        raise click.UsageError("standard input can be read only once: replace one - with a file")
    log = AuditLog(logs)
    if permit is None or everywhere or any(filters.values()):
        if name or (permit is not None and not is_file(permit)):
            raise click.UsageError("NAME and FILE --name select one permit: remove the name, or use one of them without filters")
        return review(access, permit, filters_of(filters), log, output, everywhere=everywhere)
    if name and not is_file(permit):
        raise click.UsageError(f"--name selects a permit in a file, but {permit} is no file: correct the path, or remove --name")
    found = _exported(permit, access.namespace, name) if is_file(permit) else in_loop(_fetch(access, permit))
    with collect([access_of(found)], log.read()) as (collected,):
        print_report(found, log, collected, output)
    return DONE


async def _fetch(access: Access, name: str) -> Manifest:
    from copyhold.manager.client.permits import records

    async with access.connect(needs_controller=False) as connection:
        return await records.fetch(connection, name)


def _exported(path: str, namespace: str, name: str) -> Manifest:
    """The selected permit of a file. If an archive has several versions of it, this is the one with the longest audit trail."""
    from copyhold.manager.client.permits.export import permits_in, read

    named = [each for each in permits_in(read(path)) if name in ("", each["metadata"].get("name"))]
    found = [each for each in named if namespace in ("", each["metadata"].get("namespace"))]
    if not found:
        raise Gone(f"{path} contains no such ResourcePermit: pass a file from `permit export`, and check --name and --namespace")
    if len(found) > 1:
        remedy = "select one with --name and --namespace, or several with -A or --since"
        raise click.UsageError(f"{path} contains {len(found)} matching ResourcePermits: {remedy}")
    return found[0]
