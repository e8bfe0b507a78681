"""`copyhold permit expire --user`: ends every permit of one user, and reports what remains."""

import asyncio
from collections.abc import AsyncIterator, Iterator, Sequence
from dataclasses import replace

import click

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Gone, Problem
from copyhold.manager.cli.permit import grants
from copyhold.manager.cli.permit.options import DONE, FAILED, USAGE, program, warn_once
from copyhold.manager.cli.permit.table import table
from copyhold.manager.cli.shared.outage import error_lines
from copyhold.manager.cli.shared.terminal import confirm, say
from copyhold.manager.client.permits import client, records
from copyhold.manager.client.permits.identity import preset_for
from copyhold.manager.client.permits.session import Session
from copyhold.manager.client.permits.transition import request_transition
from copyhold.manager.client.permits.watch import watch_until
from copyhold.manager.common.frontends import plain
from copyhold.manager.permits.status import obstacle, phase_of, place_of, status_of
from copyhold.policy.permits.audit.ending import ending_of
from copyhold.policy.permits.end.offboarding import (
    approved_before_start,
    binding_queries,
    in_ending_order,
    may_reach_anybody,
    other_grants,
    outlives,
    permits_of,
)
from copyhold.policy.permits.end.outcome import is_open
from copyhold.policy.permits.end.remains import Query
from copyhold.policy.permits.end.sessions import session_warning
from copyhold.policy.permits.status.fields import ENDED, active_of, holds
from copyhold.policy.wording.lists import counted, some

ROUNDS = 5
"""How many times new permits are listed and ended. A user who keeps requesting permits must not keep the command running."""

REVOKE_SECONDS = 20.0
"""How long the command waits until the targets of the ended permits are deleted, and the search for what remains is done."""

SHOWN_GRANTS = 5
"""The grants to other subjects that are shown for one permit."""


async def expire_user(connection: Session, user: str, message: str | None, *, everywhere: bool, yes: bool) -> int:
    """End the user's permits. The exit code depends on the final list of permits, not on the responses to the requests."""
    confirmed: dict[str, str] = {}  # by UID: why the permit was not ended
    permits, declined = await client.list_permits(connection, everywhere=everywhere), False
    preset = await preset_for(connection.cluster, (each["spec"].get("requester") or {} for each in permits))
    for _ in range(ROUNDS):
        new = [each for each in in_ending_order(permits_of(user, permits, preset)) if each["metadata"]["uid"] not in confirmed]
        if not new:
            break
        if confirmed:
            click.echo("These permits have appeared in the meantime:")
        for line in _listing(connection, user, new, everywhere=everywhere):
            click.echo(plain(line))
        if declined := not confirm(f"End {counted(len(new), 'permit')}?", yes=yes):
            break
        connection.paused()
        for permit in new:
            confirmed[permit["metadata"]["uid"]] = await _end(_in_namespace_of(connection, permit), permit, message)
        permits = await client.list_permits(connection, everywhere=everywhere)
    if declined and not confirmed:
        return USAGE
    uids = {each["metadata"]["uid"] for each in permits_of(user, permits, preset)} | confirmed.keys()
    own = [each for each in permits if each["metadata"]["uid"] in uids]
    unseen = "it was not confirmed" if declined else f"{user} keeps receiving permits: remove the requester's roles first"
    problems = [
        f"ResourcePermit {place_of(each)} was not ended: {confirmed.get(each['metadata']['uid'], unseen)}"
        for each in in_ending_order(own)
    ]
    settled = await asyncio.gather(
        *(_settled(_in_namespace_of(connection, each), each) for each in own if phase_of(each) in ENDED)
    )
    recorded, gap = await records.recorded_permits(connection, "" if everywhere else connection.namespace)
    ended = records.with_records([permit for permit, _ in settled], permits_of(user, recorded, preset))
    problems += [problem for _, problem in settled if problem]
    problems += [problem async for problem in _lasting_bindings(connection, user, ended)]
    where = "any namespace" if everywhere else f"namespace {connection.namespace} (add -A for all namespaces)"
    if problems:
        problems.append(f"{user} may still have access")
    else:
        click.echo(plain(f"{user} has no {'remaining ' if confirmed else ''}permit in {where}"))
    others = [each for each in in_ending_order(permits) if each["metadata"]["uid"] not in uids]
    for line in (*_remains(ended), *problems, *_caveats(user, others), *filter(None, [gap])):
        say(f"copyhold: {line}")
    return FAILED if problems else DONE


def _listing(connection: Session, user: str, permits: Sequence[Manifest], *, everywhere: bool) -> Iterator[str]:
    yield from table(permits, connection.now(), namespaces=everywhere)
    for permit in permits:
        if rows := other_grants(user, permit):
            subjects = ", ".join(sorted({row["subject"] for row in rows}))
            yield f"ResourcePermit {place_of(permit)} also grants access to {subjects}, which ends too:"
            yield from (f"  {line}" for line in grants.lines(rows[:SHOWN_GRANTS]))
            if rows[SHOWN_GRANTS:]:
                yield f"  and {len(rows) - SHOWN_GRANTS} more, which `{_show_command(permit)}` lists"


async def _end(connection: Session, permit: Manifest, message: str | None) -> str:
    """End the permit that was shown. Returns the message to print if a later list shows that it has not ended."""
    name, title = permit["metadata"]["name"], f"ResourcePermit {place_of(permit)}"
    try:
        live = await client.fetch(connection, name)
        if live["metadata"]["uid"] != permit["metadata"]["uid"] or phase_of(live) in ENDED:
            click.echo(f"{title}: has ended in the meantime")
        else:
            ended = await request_transition(connection, name, Phase.EXPIRED, review={"message": message})
            click.echo(f"{title}: Expired")
            if sessions := session_warning(status_of(ended)):
                warn_once(sessions)
    except Problem as problem:
        click.echo(f"{title}: {'no longer exists' if isinstance(problem, Gone) else 'failed'}")
        return ": ".join(error_lines(problem))
    return f"check it with `{_show_command(permit)}`"


async def _settled(connection: Session, permit: Manifest) -> tuple[Manifest, str]:
    """Wait for the revocation and the search of an ended permit. Returns its last version, and why it still has targets."""
    versions = [permit]
    try:
        if not _is_settled(permit):
            async with asyncio.timeout(REVOKE_SECONDS):
                await watch_until(connection, permit, _is_settled, versions.append)
    except Gone:  # the controller deletes a permit only after its targets
        return versions[-1], ""
    except (TimeoutError, Problem) as error:
        if holds(status_of(last := versions[-1])):
            why = obstacle(last) or str(error) or f"the controller has not deleted them within {REVOKE_SECONDS:.0f} seconds"
            remedy = f"check it with `{_show_command(permit)}`"
            return last, f"ResourcePermit {place_of(permit)} has ended, but still has targets: {why}: {remedy}"
    return versions[-1], ""


def _is_settled(permit: Manifest) -> bool:
    status = status_of(permit)
    return not holds(status) and ("remains" in active_of(status) or not is_open(status))


async def _lasting_bindings(connection: Session, user: str, ended: Sequence[Manifest]) -> AsyncIterator[str]:
    """The status says neither whom a binding names nor whether it still exists, so the bindings are read."""
    wanted: dict[Query, list[Manifest]] = {}
    for permit in ended:
        for query in binding_queries(permit):
            wanted.setdefault(query, []).append(permit)
    for query, permits in wanted.items():
        try:
            listing = await connection.cluster.list(
                await connection.cluster.any_version(query.group, query.kind), query.namespace
            )
        except Problem as problem:
            yield f"the {query} could not be checked for {user} ({problem}): run the command as a user who may list them"
            continue
        for live in listing.items:
            if during := [place_of(each) for each in permits if outlives(user, status_of(each), query, live)]:
                key = Key("", query.kind, live["metadata"].get("namespace", ""), live["metadata"]["name"])
                yield f"{key} still names {user}, and was written since {some(during)} started: remove {user}, or delete it"


def _remains(ended: Sequence[Manifest]) -> Iterator[str]:
    for permit in ended:
        ending = ending_of(permit)
        if ending.remains:
            yield f"ResourcePermit {place_of(permit)} left these objects at its end: {', '.join(ending.remains)}"
        if ending.unchecked:
            yield f"after ResourcePermit {place_of(permit)}, Copyhold could not check: {', '.join(ending.unchecked)}"


def _caveats(user: str, others: Sequence[Manifest]) -> Iterator[str]:
    yield f"access through a group is not found: remove {user} from their groups and from role bindings that no permit created"
    if approved := [place_of(each) for each in others if approved_before_start(user, each)]:
        yield f"{user} has approved these permits, which have not started and were not ended: {', '.join(approved)}"
    if unclear := [place_of(each) for each in others if may_reach_anybody(each)]:
        yield f"these permits of other users are for a group or for unknown subjects, and were not ended: {some(unclear, 10)}"


def _in_namespace_of(connection: Session, permit: Manifest) -> Session:
    return replace(connection, namespace=permit["metadata"]["namespace"])


def _show_command(permit: Manifest) -> str:
    return f"{program()} show {permit['metadata']['name']} -n {permit['metadata']['namespace']}"
