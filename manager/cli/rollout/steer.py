"""Sends the annotation of `copyhold rollout promote`, `pause` or `resume`, and waits for the controller's answer."""

import asyncio
from collections.abc import Callable
from contextlib import suppress

import click

from copyhold.apis.kind import Parent
from copyhold.apis.meta import PROMOTE_ROLLOUT, Manifest
from copyhold.apis.problems import Gone, Unavailable
from copyhold.manager.cli.shared.watch import first_version
from copyhold.manager.client.overview.controller_health import check_can_start
from copyhold.manager.client.overview.decisions import annotate
from copyhold.manager.common.frontends import MANAGER, plain
from copyhold.manager.kube.client import ApiCluster
from copyhold.policy.rollout.progress import Progress
from copyhold.policy.rollout.steering import Action, command, is_current, promotion_result


async def caught_up(cluster: ApiCluster, parent: Parent, seconds: float) -> Parent:
    """The parent once its status is current, or its latest version after `seconds`. Raises Gone and Forbidden."""
    return (await _wait_until(cluster, parent, lambda one: one.deleting or is_current(one), seconds))[-1]


async def perform(cluster: ApiCluster, parent: Parent, action: Action, seconds: float) -> int:
    """Patch the annotation, print the result, and return the exit code. Raises Blocked, Stale and Unavailable."""
    promotion = action.annotations.get(PROMOTE_ROLLOUT)
    message = action.message

    def is_answered(one: Parent) -> bool:
        return Progress.of(one.status).handled.promoted == promotion if promotion else is_current(one)

    if action.annotations:
        annotated = await annotate(cluster, parent, action.annotations, MANAGER)
        before, after = await _wait_until(cluster, annotated, is_answered, seconds)
        if not is_answered(after):
            ((key, value),) = action.annotations.items()
            effect = f"the annotation {key} is {'set' if value else 'removed'} and will take effect"
            unless = ", unless the rollout moves to another change or step first" if promotion else ""
            late = f"the controller has not answered within {seconds:g}s"
            raise Unavailable(f"{parent}: {late}; {effect}{unless}: follow it with `{command('status', parent)}`")
        if promotion:  # if the response has the answer already, an earlier command has set the same value
            message += f": {promotion_result(parent if before is after else before, after, promotion)}"
    click.echo(plain(f"{parent}: {message}"))
    return 0


async def _wait_until(
    cluster: ApiCluster, parent: Parent, done: Callable[[Parent], bool], seconds: float
) -> tuple[Parent, Parent]:
    """The last two versions of the parent, when `done` is true or after `seconds`."""
    versions = parent, parent

    def ended(version: Manifest) -> bool:
        nonlocal versions
        versions = versions[1], Parent(parent.kind, version)
        return done(versions[1])

    if not done(parent):
        await check_can_start(cluster)
        resource = await cluster.resource(parent.kind.api_version, parent.kind.kind)
        with suppress(TimeoutError):  # the caller checks the latest version
            async with asyncio.timeout(seconds):
                if await first_version(cluster, resource, parent.object, ended) is None:
                    raise Gone(f"{parent} was deleted")
    return versions
