"""`copyhold permit approve`, `deny`, `expire` and `retry`: request a phase transition."""

from dataclasses import replace

import click

from copyhold.manager.cli.permit.options import (
    DONE,
    FAILED,
    USAGE,
    Access,
    Named,
    duration_option,
    everywhere_option,
    keys_namespace_option,
    length,
    permit_command,
    start_option,
    verbose_option,
    wait_option,
    warn_once,
)
from copyhold.manager.cli.permit.show import present
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.options import yes_option
from copyhold.manager.cli.shared.terminal import confirm, say
from copyhold.manager.common.frontends import plain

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
@verbose_option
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
    verbose: bool = False,
) -> int:
    """Show a request and approve it.

    If the request changes before you confirm, the approval is refused. --duration, --keep-for and --start change the request,
    which cancels the earlier approvals of other reviewers.

    \b
    Example:
      copyhold permit approve pod-reader-x7k2p -n shop -m "agreed in the incident call"
    """
    from copyhold.apis.copyhold.permitstatus import Phase
    from copyhold.manager.cli.permit.wait import wait_for_decision
    from copyhold.manager.client.permits import client
    from copyhold.manager.client.permits.transition import request_transition
    from copyhold.manager.permits.status import approval_objection, count_approvals, digest_of, phase_of, status_of
    from copyhold.policy.permits.status.fields import rules_of

    changes = {"duration": duration, "keepFor": keep_for, "startTime": start}

    async def work() -> int:
        async with access.connect() as connection:
            found = await client.fetch(connection, name)
            await present(connection, found, keys_namespace, verbose=verbose)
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
            comment = message
            if not comment and not yes and rules_of(status_of(found)).get("requireComment"):
                comment = click.prompt("The template requires a comment", err=True)
            connection.paused()
            # The digest covers neither the requester nor the reason.
            if (await client.fetch(connection, name))["metadata"]["uid"] != found["metadata"]["uid"]:
                say(f"copyhold: {title} was replaced by another request, so nothing was approved: review the new one")
                return FAILED
            now = await request_transition(
                connection, name, Phase.APPROVED, review={"digest": shown, "message": comment}, request=changes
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

    Copyhold keeps the permit for the time in its keepFor, or for a day if it has no keepFor, and then deletes it.

    \b
    Example:
      copyhold permit deny pod-reader-x7k2p -n shop -m "use the dashboard"
    """
    return _transition(access, name, "Denied", message)


@click.command(cls=Named)
@click.argument("name", required=False)
@click.option("--user", "leaver", metavar="USER", help="End every permit that this user requested, or that names this user.")
@everywhere_option
@message_option
@yes_option
@permit_command
def expire(
    access: Access, name: str | None, message: str | None, leaver: str | None = None, everywhere: bool = False, yes: bool = False
) -> int:
    """End a permit now, or withdraw a request that is not decided yet.

    Copyhold revokes the access. A requester needs only the requester role to end their own permit. The command warns if another
    permit grants the same access.

    With --user in place of NAME, it lists the user's permits, asks for confirmation, and ends them. It fails if one remains, or
    if a binding that was written during one still names the user. It does not find access through a group.

    \b
    Examples:
      copyhold permit expire pod-reader-x7k2p -n shop
      copyhold permit expire --user alice -A -m "left the company"
    """
    if name and leaver is None and not everywhere:
        return _transition(access, name, "Expired", message)
    if name is not None or not leaver:
        raise click.UsageError("pass either the NAME of a permit, or --user USER with an optional -A")
    from copyhold.manager.cli.permit.offboard import expire_user

    async def work(user: str) -> int:
        async with replace(
            access, quiet=True
        ).connect() as connection:  # the webhook would warn of the permits that are ended next
            return await expire_user(connection, user, message, everywhere=everywhere, yes=yes)

    return in_loop(work(leaver))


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
    from copyhold.apis.copyhold.permitstatus import Phase
    from copyhold.manager.cli.permit.wait import wait_for_decision
    from copyhold.manager.client.permits.overlap import warnings_about
    from copyhold.manager.client.permits.transition import request_transition
    from copyhold.manager.permits.status import phase_of, place_of, status_of, was_withdrawn
    from copyhold.policy.permits.end.sessions import session_warning

    async def work() -> int:
        async with access.connect() as connection:
            found = await request_transition(connection, name, Phase(phase), review={"message": message})
            withdrawn = " (you withdrew the request)" if was_withdrawn(found) else ""
            click.echo(plain(f"ResourcePermit {place_of(found)}: {phase_of(found)}{withdrawn}"))
            if phase == Phase.EXPIRED:
                for warning in await warnings_about(connection, found):
                    warn_once(warning)
            if sessions := session_warning(status_of(found)):
                warn_once(sessions)
            return await wait_for_decision(connection, found) if wait else DONE

    return in_loop(work())
