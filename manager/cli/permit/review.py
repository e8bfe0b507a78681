"""`copyhold permit approve`, `deny`, `expire` and `retry`: request a phase transition."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from apis.problems import Problem
from manager.cli.common import confirm, in_loop, plain, say, yes_option
from manager.cli.permit.options import (
    DONE,
    FAILED,
    USAGE,
    Access,
    Named,
    Session,
    duration_option,
    keys_namespace_option,
    length,
    permit_command,
    program,
    start_option,
    wait_option,
)
from manager.cli.permit.show import present

if TYPE_CHECKING:
    from apis.meta import Manifest

message_option = click.option("-m", "--message", metavar="TEXT", help="A comment, which is stored in the audit trail.")


@click.command(cls=Named)
@click.argument("name")
@click.option("--digest", metavar="DIGEST", help="Approve only if the request has this digest, which `show` prints.")
@message_option
@duration_option
@click.option(
    "--keep-for",
    type=length,
    metavar="DURATION",
    help="How long the permit is kept after it ends. This can only lengthen the retention.",
)
@start_option
@keys_namespace_option
@wait_option
@yes_option
@permit_command
def approve(
    access: Access,
    name: str,
    digest: str | None,
    message: str | None,
    duration: str | None,
    keep_for: str | None,
    start: str | None,
    keys_namespace: str,
    wait: bool,
    yes: bool,
) -> int:
    """Show a request and approve it.

    If the request changes before you confirm, the approval is refused. --duration, --keep-for and --start change the request,
    which cancels the earlier approvals of other reviewers.

    \b
    Example:
      copyhold permit approve pod-reader-x7k2p -n shop -m "agreed in the incident call"
    """
    from apis.copyhold.permitstatus import Phase
    from manager.cli.permit import client
    from manager.cli.permit.transition import request_transition
    from manager.cli.permit.wait import wait_for_decision
    from manager.permits.status import approval_objection, count_approvals, digest_of, phase_of

    changes = {"duration": duration, "keepFor": keep_for, "startTime": start}

    async def work() -> int:
        async with access.connect() as connection:
            found = await client.fetch(connection, name)
            await present(connection, found, keys_namespace)
            shown = digest_of(found)
            title = f"ResourcePermit {connection.namespace}/{name}"
            against = approval_objection(found, digest)
            if against:
                say(f"copyhold: {title}: {against}")
                return FAILED
            for field, value in changes.items():
                if value is not None:
                    click.echo(f"with {field} {value}")
            if not confirm("Approve this?", yes=yes):
                return USAGE
            connection.paused()
            now = await request_transition(
                connection, name, Phase.APPROVED, review={"digest": shown, "message": message}, request=changes
            )
            if phase_of(now) == Phase.REQUESTED:
                click.echo(
                    f"{title}: your approval is recorded, {count_approvals(now)}: it stays Requested until it has all approvals"
                )
            else:
                click.echo(f"{title}: {phase_of(now)}")
            return await wait_for_decision(connection, now) if wait else DONE

    return in_loop(work())


@click.command(cls=Named)
@click.argument("name")
@message_option
@permit_command
def deny(access: Access, name: str, message: str | None) -> int:
    """Deny a request.

    Copyhold keeps the permit for the time in its keepFor, and then deletes it.

    \b
    Example:
      copyhold permit deny pod-reader-x7k2p -n shop -m "use the dashboard"
    """
    return _transition(access, name, "Denied", message)


@click.command(cls=Named)
@click.argument("name")
@message_option
@permit_command
def expire(access: Access, name: str, message: str | None) -> int:
    """End a permit now, or withdraw a request that is not decided yet.

    Copyhold revokes the access. A requester needs only the requester role to end their own permit.

    \b
    Example:
      copyhold permit expire pod-reader-x7k2p -n shop
    """
    return _transition(access, name, "Expired", message)


@click.command(cls=Named)
@click.argument("name")
@message_option
@wait_option
@permit_command
def retry(access: Access, name: str, message: str | None, wait: bool) -> int:
    """Retry a Failed permit.

    The permit keeps its rendered manifests. The template is not rendered again.

    \b
    Example:
      copyhold permit retry pod-reader-x7k2p -n shop --wait
    """
    return _transition(access, name, "Retrying", message, wait=wait)


def _transition(access: Access, name: str, phase: str, message: str | None, *, wait: bool = False) -> int:
    from apis.copyhold.permitstatus import Phase
    from manager.cli.permit.transition import request_transition
    from manager.cli.permit.wait import wait_for_decision
    from manager.permits.status import phase_of, place_of, was_withdrawn

    async def work() -> int:
        async with access.connect() as connection:
            found = await request_transition(connection, name, Phase(phase), review={"message": message})
            withdrawn = " (you withdrew the request)" if was_withdrawn(found) else ""
            click.echo(plain(f"ResourcePermit {place_of(found)}: {phase_of(found)}{withdrawn}"))
            if phase == Phase.EXPIRED:
                await _warn_of_remaining_access(connection, found)
            return await wait_for_decision(connection, found) if wait else DONE

    return in_loop(work())


async def _warn_of_remaining_access(connection: Session, ended: Manifest) -> None:
    from manager.cli.permit import client
    from manager.permits.status import remaining_access

    try:
        permits = await client.list_permits(connection, everywhere=False)
    except Problem as problem:
        say(f"copyhold: could not check whether a follow-up permit is Active: {problem}")
        return
    for name, warning in remaining_access(ended, permits):
        say(f"copyhold: {warning}: end it with `{program()} expire {name} -n {connection.namespace}`")
