"""`copyhold permit request` and `extend`: create a permit from a template, or a follow-up to an Active permit."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from copyhold.manager.cli.permit.options import (
    DONE,
    FAILED,
    Access,
    Named,
    duration_option,
    length,
    permit_command,
    point_in_time,
    print_document,
    program,
    start_option,
    wait_option,
    warn_once,
)
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.options import FILE, dry_run_option
from copyhold.manager.cli.shared.terminal import at_terminal, say
from copyhold.manager.client.permits.session import Session
from copyhold.policy.kube.timestamps import parse_time

if TYPE_CHECKING:
    from copyhold.apis.meta import Manifest

name_option = click.option(
    "--name", metavar="NAME", help="The name of the new permit. Default: generated from the template's name."
)
check_option = dry_run_option("Let the API server check the request, and print the manifest. Nothing is created.")
form_option = click.option("-o", "--output", type=click.Choice(["yaml", "json"]), help="Print the permit in this format.")


@click.command(cls=Named)
@click.argument("template")
@click.option("--global", "cluster_wide", is_flag=True, help="Use the global template, even if a local one has the same name.")
@name_option
@click.option(
    "--param", "assignments", multiple=True, metavar="NAME=VALUE", help="Set a parameter of the template. Can be repeated."
)
@click.option(
    "--params",
    "file",
    type=FILE,
    metavar="FILE",
    help="A YAML or JSON file with parameters, or - for standard input. --param overrides it.",
)
@click.option("--reason", metavar="TEXT", help="The justification for reviewers.")
@duration_option
@start_option
@click.option("--until", type=point_in_time, metavar="TIME", help="With --start, the planned end, in place of --duration.")
@check_option
@form_option
@wait_option
@permit_command
def request(
    access: Access,
    template: str,
    cluster_wide: bool,
    name: str | None,
    assignments: tuple[str, ...],
    file: str | None,
    reason: str | None,
    duration: str | None,
    start: str | None,
    dry_run: bool,
    output: str | None,
    wait: bool,
    until: str | None = None,
) -> int:
    """Request the access that a template defines.

    TEMPLATE is a template in the namespace or, if there is none with that name, a global template. On a terminal, the command
    asks for missing parameters. It warns if another permit grants the same access.

    \b
    Examples:
      copyhold permit request pod-reader -n shop --duration 30m --reason "debug checkout" --wait
      copyhold permit request pod-reader -n shop --params params.yaml --dry-run
      copyhold permit request pod-reader -n shop --start 2030-05-04T22:00:00Z --until 2030-05-05T02:00:00Z
    """
    from copyhold.manager.cli.permit import find_template, prompts

    _check_usage(dry_run=dry_run, output=output, wait=wait)
    if until is not None:
        duration = _duration_until(start, until, duration)

    async def work() -> int:
        async with access.connect() as connection:
            kind, schema = await find_template.find(connection, template, cluster_wide=cluster_wide)
            params = prompts.collect(schema, assignments, file, interactive=at_terminal())
            connection.paused()
            reference = {"kind": kind, "name": template}
            spec = {"template": reference, "params": params or None, "reason": reason, "duration": duration, "startTime": start}
            return await _submit(connection, name, spec, dry_run=dry_run, output=output, wait=wait)

    return in_loop(work())


@click.command(cls=Named)
@click.argument("permit", metavar="NAME")
@click.option(
    "--duration", type=length, required=True, metavar="DURATION", help="How long access continues after NAME ends: 30m, 8h, 7d."
)
@click.option("--reason", metavar="TEXT", help="The justification for reviewers. Default: the reason of NAME.")
@name_option
@check_option
@form_option
@wait_option
@permit_command
def extend(
    access: Access,
    permit: str,
    duration: str,
    reason: str | None,
    name: str | None,
    dry_run: bool,
    output: str | None,
    wait: bool,
) -> int:
    """Request a follow-up to your Active permit NAME, with the same template and parameters.

    The follow-up needs approval like any other permit. It starts when NAME ends, so that access has no gap.
    It fails if it cannot continue an object with data.

    \b
    Example:
      copyhold permit extend pod-reader-x7k2p -n shop --duration 1h
    """
    from copyhold.manager.client.permits import client
    from copyhold.policy.permits.request.extension import data_keys

    _check_usage(dry_run=dry_run, output=output, wait=wait)

    async def work() -> int:
        async with access.connect() as connection:
            extended = await client.fetch(connection, permit)
            spec, has_data = client.follow_up_spec(extended, duration, reason), bool(data_keys(extended.get("status") or {}))
            return await _submit(connection, name, spec, dry_run=dry_run, output=output, wait=wait, has_data=has_data)

    return in_loop(work())


def _duration_until(start: str | None, until: str, duration: str | None) -> str:
    """A permit has a duration and no fixed end. Without a start, it would always outlast `until` by the time of its review."""
    if start is None or duration is not None:
        raise click.UsageError(
            "--until needs --start, and replaces --duration: for access from its approval, use only --duration"
        )
    seconds = int((parse_time(until) - parse_time(start)).total_seconds())
    if seconds <= 0:
        raise click.UsageError(f"--until {until} must be later than --start {start}")
    parts = {"h": seconds // 3600, "m": seconds // 60 % 60, "s": seconds % 60}
    duration = "".join(f"{count}{unit}" for unit, count in parts.items() if count)
    say(f"copyhold: note: the access lasts {duration}: if it is approved after {start}, it ends that much later")
    return duration


def _check_usage(*, dry_run: bool, output: str | None, wait: bool) -> None:
    if wait and (output or dry_run):
        raise click.UsageError("--wait cannot be combined with -o or --dry-run: remove one of them")


async def _submit(
    connection: Session,
    name: str | None,
    spec: Manifest,
    *,
    dry_run: bool,
    output: str | None,
    wait: bool,
    has_data: bool = False,
) -> int:
    """Create a permit with the fields of `spec` that are not None, and return the exit code.

    With `has_data`, the permit must continue data, so the command waits for its dry run.
    """
    from copyhold.manager.cli.permit.wait import wait_for_decision
    from copyhold.manager.client.permits import client
    from copyhold.manager.client.permits.overlap import wait_until_rendered, warnings_about
    from copyhold.manager.permits.status import place_of, status_of

    manifest = client.new_permit(connection.namespace, name, spec)
    made = await client.create(connection, manifest, dry_run=dry_run)
    if dry_run or output:
        # The response to a dry run has fields that the server set, which do not belong in a manifest for `kubectl create`.
        print_document(manifest if dry_run else made, output or "yaml")
    else:
        click.echo(f"ResourcePermit {place_of(made)}: requested")
    if has_data and not (dry_run or wait):
        made = await wait_until_rendered(connection, made)
        if failure := status_of(made).get("failure"):
            say(f"copyhold: ResourcePermit {place_of(made)} has failed: {failure['message']}")
            return FAILED
    for warning in await warnings_about(connection, made, stored=not dry_run):
        warn_once(warning)
    if wait:
        return await wait_for_decision(connection, made)
    if not (dry_run or output):
        click.echo(f"to see its status, run: {program()} show {made['metadata']['name']} -n {connection.namespace}")
    return DONE
