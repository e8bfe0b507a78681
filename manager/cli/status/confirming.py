"""Lists the removals of a parent, asks, and waits until the controller has taken the confirmation."""

import asyncio
from collections.abc import Iterator

from apis.kind import Parent
from apis.problems import Blocked, Gone, Unavailable
from apis.reasons import Reason
from apis.values import value_class
from manager.cli.apply.question import ask
from manager.cli.common import MANAGER, NEEDS_USER, connect, put, say
from manager.cli.rollout_status import find_parent
from manager.cli.watching import first_version
from manager.client.overview.confirming import confirm, read_confirmations
from manager.kube.client import ApiCluster
from policy.overview.confirming import Confirmation
from policy.plan.messages.failures import counted
from policy.removal.confirmations import confirm_command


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
    async with connect(kubeconfig, context, allow_as=True) as cluster:
        parent = await find_parent(cluster, request.name, request.namespace)
        waiting = await read_confirmations(cluster, parent)
        chosen = _choose(parent, waiting, request.digest)
        if chosen is None:
            put([(f"{parent}: no removal waits for a confirmation", "")])
            return 0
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


def _choose(parent: Parent, waiting: list[Confirmation], digest: str) -> Confirmation | None:
    chosen = next((each for each in waiting if digest in ("", each.digest)), None)
    if digest and chosen is None:
        remedy = f"review the present ones with `{confirm_command(parent)} --dry-run`"
        raise Blocked(Reason.STALE, f"{parent}: no waiting removals have the digest {digest}: {remedy}")
    return chosen


def _lines(parent: Parent, confirmation: Confirmation) -> Iterator[tuple[str, str]]:
    yield f"{parent} (digest {confirmation.digest})", "bold"
    yield confirmation.cause, ""
    for removal in confirmation.removals:
        yield f"  {removal.verb:<9}{removal.key}" + (f", {removal.loss}" if removal.loss else ""), "red" if removal.loss else ""


async def _finish(cluster: ApiCluster, parent: Parent, digest: str, seconds: float) -> int:
    """Wait until no condition asks for the digest. An earlier second confirmation would overwrite this one."""
    if parent.cordoned and not parent.deleting:
        say(f"copyhold: {parent} is cordoned: the targets are removed when you set spec.cordoned to false")
        return 0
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
