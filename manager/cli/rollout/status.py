"""Follows a rollout. A terminal shows a live progress bar, and any other output gets one line for each step."""

import asyncio
from contextlib import nullcontext

import click
from rich.console import Console
from rich.live import Live
from rich.text import Text

from copyhold.apis.copyhold import globaltenantresource, tenantresource
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Gone, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.shared.watch import first_version
from copyhold.manager.client.overview.controller_health import check_can_start
from copyhold.manager.common.frontends import plain
from copyhold.manager.kube.client import ApiCluster
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.rollout.messages import stage_name, user_step
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.steering import is_current

BAR = 20
"""The width of the progress bar, in characters."""

STYLES = {None: "", 0: "green", 1: "red"}
KINDS = (globaltenantresource.KIND, tenantresource.KIND)


def parent_named(cluster: ApiCluster, text: str, namespace: str) -> Parent:
    """The name of the parent in `[KIND/]NAME` and `-n`, or in `KIND/NAMESPACE/NAME`."""
    rest, _, name = text.rpartition("/")
    word, _, stated = rest.partition("/")
    namespace = stated or namespace
    kind = next((candidate for candidate in KINDS if candidate.is_called(word or ("tr" if namespace else "gtr"))), None)
    if kind is None or not name:
        raise click.UsageError(f"{text!r} names no GlobalTenantResource or TenantResource: write NAME, gtr/NAME or tr/NAME")
    return Parent.named(kind, namespace or cluster.client.endpoint.namespace or "default", name)


async def find_parent(cluster: ApiCluster, text: str, namespace: str) -> Parent:
    """The parent that `parent_named` names. Raises Gone."""
    named = parent_named(cluster, text, namespace)
    kind, namespace, name = named.kind, named.namespace, named.name
    found = await cluster.get(await cluster.resource(kind.api_version, kind.kind), namespace, name)
    if found is None:
        other = "the namespace" if namespace else "add -n NAMESPACE for a TenantResource"
        raise Gone(f"{kind.kind} {f'{namespace}/{name}'.lstrip('/')} does not exist: correct the name, or {other}")
    return Parent(kind, found)


def outcome(parent: Parent) -> tuple[int | None, str]:
    """The exit code, or None while the rollout is in progress, and the line to show."""
    ready = ready_of(parent.status)
    progress = Progress.of(parent.status)
    if parent.deleting:
        return 1, f"{parent} is being deleted"
    if parent.cordoned:
        return 1, f"{parent} is cordoned: set spec.cordoned to false to continue"
    if not is_current(parent):
        return None, "waiting for the controller to observe the change"
    line = f"{_bar(progress)}{_stage(parent, progress)}: {ready['message']}" if "rollout" in parent.status else ready["message"]
    tolerated = progress.phase is Phase.PROGRESSING and ready["reason"] in (Reason.FAILED, Reason.UNHEALTHY)
    if ready["status"] == "Unknown" or tolerated or ready["reason"] in (Reason.DEPENDENCY_NOT_READY, Reason.UNAVAILABLE):
        return None, line
    return int(ready["status"] != "True"), line


def _bar(progress: Progress) -> str:
    filled = BAR * progress.updated // progress.total if progress.total else BAR
    failed = f", {len(progress.failures)} failed" if progress.failures else ""
    return f"[{'#' * filled:-<{BAR}}] {progress.updated}/{progress.total} updated{failed}"


def _stage(parent: Parent, progress: Progress) -> str:
    """The current stage of a parent that has stages, unless the Ready message names it."""
    named = ready_of(parent.status)["reason"] in (Reason.PROGRESSING, Reason.ROLLOUT_HALTED)
    return f", stage {progress.position.stage}" if stage_name(progress, parent) and not named else ""


def _step(parent: Parent) -> tuple[object, ...]:
    """The values whose change prints a new line. The Ready message is excluded, because it changes with every Pod."""
    status = parent.status
    progress = Progress.of(parent.status)
    if not is_current(parent):
        return ()
    position = (
        progress.digests.rendered,
        progress.position.wave,
        progress.position.stage,
        progress.summary.next_stage,
        progress.waiting_for,
    )
    return status.get("observedGeneration"), ready_of(status).get("reason"), *position, _bar(progress)


async def follow_rollout(cluster: ApiCluster, parent: Parent, seconds: float | None) -> int:
    """Show the progress until the rollout ends, and return the exit code. Raises Gone, Forbidden and Unavailable."""
    console = Console(highlight=False)
    latest = parent
    step = None
    change = ""
    live = Live(console=console, auto_refresh=False) if console.is_terminal else None

    def ended(version: Manifest) -> bool:
        nonlocal latest, step, change
        latest = Parent(parent.kind, version)
        (code, line) = outcome(latest)
        progress = Progress.of(latest.status)
        if progress.full_promotion and progress.digests.rendered != change and is_current(latest):
            change = progress.digests.rendered
            console.print(Text(plain(f"change {change}")))
        if live is not None:
            live.update(Text(plain(line), style=STYLES[code]), refresh=True)
        elif code is not None or _step(latest) != step:
            click.echo(plain(line))
        step = _step(latest)
        return code is not None

    if outcome(parent)[0] is None:
        await check_can_start(cluster)
    resource = await cluster.resource(parent.kind.api_version, parent.kind.kind)
    try:
        with live or nullcontext():
            async with asyncio.timeout(seconds):
                last = await first_version(cluster, resource, parent.object, ended)
    except TimeoutError:
        if live is None:
            click.echo(plain(outcome(latest)[1]))
        steps = user_step(Progress.of(latest.status), parent) if is_current(latest) else []
        remedy = steps[0] if steps else "is still in progress: raise --timeout to wait longer"
        raise Unavailable(f"{parent}: the rollout has not ended within {seconds:g}s, and {remedy}") from None
    if last is None:
        raise Gone(f"{parent} was deleted before its rollout ended")
    return outcome(Parent(parent.kind, last))[0] or 0
