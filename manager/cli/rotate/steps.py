"""The steps of `copyhold rotate`: show the plan, ask, send the request, and report its result."""

import asyncio

from copyhold.apis.kind import Parent
from copyhold.apis.meta import ROTATE, Manifest
from copyhold.apis.problems import Gone, Stale, Unavailable
from copyhold.apis.rotation import Action, Request
from copyhold.apis.values import value_class
from copyhold.manager.cli.rollout.status import find_parent
from copyhold.manager.cli.rotate.subject import find_subject
from copyhold.manager.cli.shared.connection import connect
from copyhold.manager.cli.shared.outage import server_time, warn_of_outage
from copyhold.manager.cli.shared.signals import ask
from copyhold.manager.cli.shared.terminal import put, say
from copyhold.manager.cli.shared.watch import first_version
from copyhold.manager.client.overview.controller_health import check_can_start
from copyhold.manager.client.overview.decisions import annotate
from copyhold.manager.common.frontends import MANAGER
from copyhold.manager.kube.client import ApiCluster
from copyhold.policy.rotation.commands import next_request, plan_lines, result_of
from copyhold.policy.rotation.requests import format_request

ATTEMPTS = 10
"""How often the annotation is sent while the controller keeps writing the status of the parent."""


@value_class
class Arguments:
    """The arguments of `copyhold rotate`."""

    subject: str
    namespace: str
    name: str
    undo: bool
    yes: bool
    dry_run: bool
    timeout: float


async def run_rotate(arguments: Arguments, kubeconfig: str | None, context: str | None) -> int:
    """Rotate or restore the named Secrets, and return the exit code."""
    now = server_time()
    async with connect(kubeconfig, context, allow_as=True, heard=now.heard) as cluster:
        subject = await find_subject(cluster, arguments.subject, arguments.namespace, arguments.name)
        await warn_of_outage(cluster, now)
        action = Action.UNDO if arguments.undo else Action.ROTATE
        request = next_request(subject.parent, action, subject.namespace, subject.name)
        put((line, "") for line in plan_lines(subject.parent, request, subject.namespaces))
        if arguments.dry_run:
            return 0
        if not ask("Restore the previous data?" if arguments.undo else "Replace the data?", yes=arguments.yes):
            return 1
        parent = await _send(cluster, subject.parent, request)
        succeeded, message = await _await_result(cluster, parent, request, arguments.timeout)
        if succeeded:
            put([(f"{parent}: {message}", "green")])
        else:
            say(f"copyhold: {parent}: {message}")
        return int(not succeeded)


async def _send(cluster: ApiCluster, planned: Parent, request: Request) -> Parent:
    """Set the annotation, unless another request has arrived since the plan. Two users then cannot overwrite each other."""
    for _ in range(ATTEMPTS):
        parent = await find_parent(cluster, planned.argument, planned.namespace)
        if next_request(parent, request.action, request.namespace, request.name) != request:
            break
        try:
            return await annotate(cluster, parent, {ROTATE: format_request(request)}, MANAGER, pinned=True)
        except Stale:  # the parent is read again
            continue
    raise Stale(f"{planned} has changed since the plan, so nothing was requested: run the command again")


async def _await_result(cluster: ApiCluster, parent: Parent, request: Request, seconds: float) -> tuple[bool, str]:
    def has_result(version: Manifest) -> bool:
        return result_of(Parent(parent.kind, version), request) is not None

    await check_can_start(cluster)
    resource = await cluster.resource(parent.kind.api_version, parent.kind.kind)
    try:
        async with asyncio.timeout(seconds):
            live = await first_version(cluster, resource, parent.object, has_result)
    except TimeoutError:
        late = f"the request is stored, but has not ended within {seconds:g}s"
        remedy = f"`copyhold status {parent.argument}` shows a failure or a stopped controller; a time window also delays it"
        raise Unavailable(f"{parent}: {late}: {remedy}") from None
    if live is None or (result := result_of(Parent(parent.kind, live), request)) is None:
        raise Gone(f"{parent} was deleted")
    return result
