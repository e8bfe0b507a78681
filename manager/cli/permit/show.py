"""`copyhold permit list` and `show`: list permits, and show one in detail."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from copyhold.manager.cli.permit.options import (
    DONE,
    Access,
    Named,
    everywhere_option,
    keys_namespace_option,
    permit_command,
    print_document,
    verbose_option,
)
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.terminal import put, say, say_warning
from copyhold.manager.client.permits.session import Session

if TYPE_CHECKING:
    from copyhold.apis.meta import Manifest

PHASES = ("Created", "Requested", "Pending", "Denied", "Approved", "Active", "Failed", "Retrying", "Expired")
"""The values of `apis.copyhold.permitstatus.Phase`. That module is too slow to import for `--help`."""


@click.command("list", cls=Named)
@everywhere_option
@click.option("--mine", is_flag=True, help="Only permits that you requested.")
@click.option("--to-review", is_flag=True, help="Only permits that you can approve now.")
@click.option(
    "--phase",
    "phases",
    multiple=True,
    type=click.Choice(PHASES, case_sensitive=False),
    help="Only permits in this phase. Can be repeated.",
)
@click.option(
    "-o",
    "--output",
    type=click.Choice(["text", "wide", "json", "yaml"]),
    default="text",
    show_default=True,
    help="The output format. text shortens or omits columns to fit 100 characters, and wide does not.",
)
@permit_command
def list_(
    access: Access, everywhere: bool, phases: tuple[str, ...], output: str, mine: bool = False, to_review: bool = False
) -> int:
    """List permits.

    A permit must match all filters. Below the table, standard error says why a permit is not ready.

    If you may not list permits cluster-wide, -A with --mine or --to-review reads the namespaces that you have access to.
    It finds those of the offers that you approve, even if you may not list namespaces.

    \b
    Examples:
      copyhold permit list -n shop --mine
      copyhold permit list -A --to-review
    """
    from copyhold.manager.cli.permit.table import table
    from copyhold.manager.client.permits import client
    from copyhold.manager.permits.status import is_requester, obstacle, phase_of, place_of
    from copyhold.policy.permits.status.actors import actor_of

    async def work() -> int:
        async with access.connect() as connection:
            if everywhere and (mine or to_review):
                found, scope = await _list_readable(connection)
            else:
                found = await client.list_permits(connection, everywhere=everywhere)
                scope = "" if everywhere else f"namespace {connection.namespace}"
            found = [one for one in found if not phases or phase_of(one) in phases]
            if mine:
                from copyhold.manager.client.permits.identity import comparable  # it loads all kinds

                me = await comparable(connection.cluster, actor_of(await connection.cluster.user_info()))
                found = [one for one in found if is_requester(one, me)]
            if to_review:
                found = [one for one in found if await client.may_approve(connection, one)]
            if output in ("json", "yaml"):
                print_document({"apiVersion": "v1", "kind": "List", "items": found}, output)
            elif not found:
                nothing = "no matching permits" if phases or mine or to_review else "no permits"
                say(f"{nothing} in {scope}" if scope else nothing)
            else:
                for line in table(found, connection.now(), namespaces=everywhere, wide=output == "wide"):
                    click.echo(line)
                for one in filter(obstacle, found):
                    say(f"ResourcePermit {place_of(one)} is not ready: {obstacle(one)}")
            return DONE

    return in_loop(work())


async def _list_readable(connection: Session) -> tuple[list[Manifest], str]:
    """Return the permits that the user may list. If only some namespaces are readable, also warn and return their names."""
    from copyhold.manager.client.permits import client

    found = await client.readable_permits(connection)
    if not found.only:
        return found.permits, ""
    scope = f"{'namespaces' if len(found.only) > 1 else 'namespace'} {', '.join(found.only)}"
    rest = (
        "You may not list them in any other namespace"
        if found.exhaustive
        else "No other namespace was tried: name one with -n NAMESPACE"
    )
    say_warning(f"you may not list ResourcePermits across the cluster, so this list covers only {scope}. {rest}")
    return found.permits, scope


@click.command(cls=Named)
@click.argument("name")
@keys_namespace_option
@verbose_option
@permit_command
def show(access: Access, name: str, keys_namespace: str, verbose: bool = False) -> int:
    """Show what a permit grants, who requested and approved it, and whether its audit trail is intact.

    The values of Secrets are shown as digests.

    \b
    Example:
      copyhold permit show pod-reader-x7k2p -n shop
    """
    from copyhold.manager.client.permits import records

    async def work() -> int:
        async with access.connect() as connection:
            await present(connection, await records.fetch(connection, name), keys_namespace, verbose=verbose)
            return DONE

    return in_loop(work())


async def present(connection: Session, found: Manifest, keys_namespace: str, *, verbose: bool = True) -> None:
    """Print the description of a permit. If the audit trail cannot be verified, print that instead of raising."""
    from copyhold.manager.cli.permit.describe import whole
    from copyhold.manager.cli.permit.trail import trail

    put(whole(found, connection.now(), verbose=verbose))
    put(await trail(connection.cluster, found, keys_namespace))
