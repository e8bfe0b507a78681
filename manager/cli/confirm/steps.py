"""Lists the removals of a parent, asks, and waits until the controller has taken the confirmation.

The data that a deleted parent has left behind has no controller, so the command deletes it.
"""

import asyncio
from collections.abc import Iterator
from contextlib import suppress

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.rollout.status import find_parent, parent_named
from copyhold.manager.cli.shared.connection import connect
from copyhold.manager.cli.shared.exit_codes import NEEDS_USER
from copyhold.manager.cli.shared.outage import server_time, warn_of_outage
from copyhold.manager.cli.shared.signals import ask
from copyhold.manager.cli.shared.terminal import put, say
from copyhold.manager.cli.shared.watch import first_version
from copyhold.manager.client.leftovers.left_data import LeftData, deletable, delete_left, find_left_data
from copyhold.manager.client.overview.confirmation import confirm, read_confirmations
from copyhold.manager.client.overview.controller_health import check_can_start
from copyhold.manager.common.frontends import MANAGER
from copyhold.manager.controller.cache import is_ready
from copyhold.manager.kube.client import ApiCluster
from copyhold.policy.overview.pending_removals import Confirmation, left_confirmation
from copyhold.policy.prune.cleanup import delete_command
from copyhold.policy.prune.confirmations import confirm_command
from copyhold.policy.wording.lists import counted, some


@value_class
class Request:
    """The arguments of `copyhold confirm`."""

    name: str
    namespace: str
    yes: bool
    dry_run: bool
    digest: str
    timeout: float


async def run_confirm(request: Request, kubeconfig: str | None, context: str | None) -> int:
    """Confirm one list of removals, and return the exit code."""
    now = server_time()
    async with connect(kubeconfig, context, allow_as=True, heard=now.heard) as cluster:
        try:
            parent = await find_parent(cluster, request.name, request.namespace)
        except (Gone, Forbidden) as problem:
            return await _confirm_left(cluster, request, problem)
        await warn_of_outage(cluster, now)
        waiting = await read_confirmations(cluster, parent)
        chosen = next((each for each in waiting if request.digest in ("", each.digest)), None)
        if chosen is None:
            return await _confirm_left(cluster, request, None)
        put(_lines(parent, chosen))
        if request.dry_run:
            return 0
        if request.yes and not chosen.is_required and not request.digest:
            say(f"copyhold: not confirmed: these targets wait for their replacements, so add --digest {chosen.digest}")
            return 1
        removals = counted(len(chosen.removals), "removal")
        if not ask(f"Confirm {removals}?", yes=request.yes):
            return 1
        annotated = await confirm(cluster, parent, chosen.digest, MANAGER)
        put([(f"{parent}: confirmed {removals}", "green")])
        return await _finish(cluster, annotated, chosen.digest, request.timeout)


async def _confirm_left(cluster: ApiCluster, request: Request, unread: Problem | None) -> int:
    """Delete the data that deleted parents of this name have left behind. `unread` says why there is no present parent."""
    parent = parent_named(cluster, request.name, request.namespace)
    left = await _read_left(cluster, request, parent)
    if unread is not None and not (left.objects or left.kept):
        raise unread
    chosen = left_confirmation(left.objects)
    if request.digest not in ("", chosen.digest):
        remedy = f"review the present ones with `{confirm_command(parent)} --dry-run`"
        raise Blocked(Reason.STALE, f"{parent}: no waiting removals have the digest {request.digest}: {remedy}")
    if not (left.objects or left.kept):
        put([(f"{parent}: no removal waits for a confirmation", "")])
        return 0

    put(_lines(parent, chosen) if left.objects else ())
    if left.failures:
        say("copyhold: note: it may have left further targets, in the namespaces and kinds that you cannot list")
    for container, contents in left.kept.items():
        remedy = f"to delete it with all its contents, run `{delete_command(container)}`"
        say(f"copyhold: {container} stays, because it contains {some(sorted(map(str, contents)))}: {remedy}")
    if request.dry_run:
        return 0
    if left.objects and not await _delete_left(cluster, request, parent, left):
        return 1
    return NEEDS_USER if left.kept else 0


async def _read_left(cluster: ApiCluster, request: Request, parent: Parent) -> LeftData:
    """The data of a name. Raises Blocked while a present parent of that name may still take it back."""
    namespace = "" if request.namespace == parent.namespace else request.namespace
    home = parent.namespace or cluster.client.endpoint.namespace or "default"
    left = (await find_left_data(cluster, namespace, home)).of(parent)
    if left.objects:
        with suppress(Gone, Forbidden):  # a user who cannot read the parent deletes only what they may delete anyway
            present = await find_parent(cluster, request.name, request.namespace)
            if not present.deleting and (present.cordoned or not is_ready(present)):
                fault = f"it is not Ready, and may still take back {some([str(each.key) for each in left.objects])}"
                raise Blocked(Reason.WAITING, f"{parent}: {fault}: first follow `copyhold status {parent.argument}`")
    return await deletable(cluster, left)


async def _delete_left(cluster: ApiCluster, request: Request, parent: Parent, left: LeftData) -> bool:
    """Ask, and delete the listed objects. Returns whether all are deleted."""
    chosen = left_confirmation(left.objects)
    if not ask(f"Confirm {counted(len(chosen.removals), 'removal')}?", yes=request.yes):
        return False
    if not request.yes:  # the question may have been open for a long time
        left = await _read_left(cluster, request, parent)
        if left_confirmation(left.objects).digest != chosen.digest:
            raise Blocked(Reason.STALE, f"{parent}: nothing was confirmed, because the removals have changed: review them again")
    failures = await delete_left(cluster, left.objects)
    for key, problem in failures:
        say(f"copyhold: {key} is not deleted: {problem}")
    put([(f"{parent}: deleted {counted(len(left.objects) - len(failures), 'target')}", "red" if failures else "green")])
    return not failures


def _lines(parent: Parent, confirmation: Confirmation) -> Iterator[tuple[str, str]]:
    yield f"{parent} (digest {confirmation.digest})", "bold"
    yield confirmation.cause, ""
    for removal in confirmation.removals:
        yield f"  {removal.verb:<9}{removal.key}" + (f", {removal.loss}" if removal.loss else ""), "red" if removal.loss else ""


async def _finish(cluster: ApiCluster, parent: Parent, digest: str, seconds: float) -> int:
    """Wait until no condition asks for the digest. An earlier second confirmation would overwrite this one."""
    if parent.is_paused:
        say(f"copyhold: {parent} is cordoned: the targets are removed when you set spec.cordoned to false")
        return 0
    await check_can_start(cluster)
    resource = await cluster.resource(parent.kind.api_version, parent.kind.kind)
    try:
        async with asyncio.timeout(seconds):
            live = await first_version(
                cluster, resource, parent.object, lambda each: digest not in str(each["status"]["conditions"])
            )
        waiting = await read_confirmations(cluster, Parent(parent.kind, live)) if live else []
    except TimeoutError:
        late = f"the confirmation is stored, but the controller has not acted within {seconds:g}s"
        raise Unavailable(f"{parent}: {late}: follow it with `copyhold status {parent.argument}`") from None
    except Gone:  # the confirmation has completed the deletion of the parent
        return 0
    if any(each.is_required for each in waiting):
        say(f"copyhold: further removals wait: run `{confirm_command(parent)}` again")
        return NEEDS_USER
    return 0
