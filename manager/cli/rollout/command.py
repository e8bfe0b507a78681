"""The command group `copyhold rollout`."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING

import click

from copyhold.manager.cli.shared.connection import cluster_options, connect, in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.group import Group
from copyhold.manager.cli.shared.options import timeout_option
from copyhold.manager.cli.shared.outage import server_time, warn_of_outage

if TYPE_CHECKING:
    from copyhold.manager.kube.client import ApiCluster


@asynccontextmanager
async def _connected(kubeconfig: str | None, context: str | None) -> AsyncIterator[ApiCluster]:
    now = server_time()
    async with connect(kubeconfig, context, allow_as=True, heard=now.heard) as cluster:
        await warn_of_outage(cluster, now)
        yield cluster


@click.group(cls=Group)
def rollout() -> None:
    """Follow, promote, pause or resume the rollout of a GlobalTenantResource or TenantResource.

    \b
    Examples:
      copyhold rollout status baseline
      copyhold rollout promote baseline
    """


_name = click.argument("name", metavar="[KIND/]NAME")
_namespace = click.option("-n", "--namespace", default="", metavar="NAMESPACE", help="The namespace of a TenantResource.")
_timeout = timeout_option(30, "How long to wait for the controller.", shortest=0)


@rollout.command()
@_name
@_namespace
@timeout_option(None, "How long to wait. Default: no limit.", shortest=0)
@cluster_options
@failing_plainly
def status(name: str, namespace: str, timeout: float | None, kubeconfig: str | None, context: str | None) -> int:
    """Show the progress of a rollout until it ends.

    NAME is a GlobalTenantResource, or a TenantResource if you use -n. For a parent without spec.rollout, the command waits for
    the Ready condition. You need the permissions get, list and watch on the parent.

    The command keeps waiting during a pause and at a manual stage. While namespaces wait, it prints the ID of the change, for
    `copyhold rollout promote --change`.

    \b
    Examples:
      copyhold rollout status baseline --timeout 30m
      copyhold rollout status tr/settings -n solar-dev

    \b
    Exit codes:
      0  the parent is Ready
      1  the rollout has halted or has ended with failures, the parent is blocked or cordoned, a timeout, or an error
      2  wrong usage
    """
    from copyhold.manager.cli.rollout.status import find_parent, follow_rollout

    async def work() -> int:
        async with _connected(kubeconfig, context) as cluster:
            return await follow_rollout(cluster, await find_parent(cluster, name, namespace), timeout or None)

    return in_loop(work())


@rollout.command()
@_name
@_namespace
@click.option("-o", "--output", type=click.Choice(["text", "json"]), default="text", show_default=True, help="The output format.")
@cluster_options
@failing_plainly
def history(name: str, namespace: str, output: str, kubeconfig: str | None, context: str | None) -> int:
    """List the last five changes, with their causes and results.

    NAME is a GlobalTenantResource, or a TenantResource if you use -n. The newest change is last. Copyhold stores no earlier
    manifests: to go back, revert the edit of the spec or the source. You need the permission get on the parent.

    \b
    Examples:
      copyhold rollout history baseline
      copyhold rollout history tr/settings -n solar-dev -o json

    \b
    Exit codes:
      0  the history was printed, or it is empty
      1  the parent has no spec.rollout or is being deleted, or an error
      2  wrong usage
    """
    from copyhold.manager.cli.rollout.history import print_history
    from copyhold.manager.cli.rollout.status import find_parent

    async def work() -> int:
        async with _connected(kubeconfig, context) as cluster:
            print_history(await find_parent(cluster, name, namespace), output)
        return 0

    return in_loop(work())


@rollout.command()
@_name
@_namespace
@click.option("--full", is_flag=True, help="Update all waiting namespaces at once, in spite of stages, health and a pause.")
@click.option("--change", metavar="ID", help="Promote only this change. `copyhold rollout status` shows the ID.")
@_timeout
@cluster_options
@failing_plainly
def promote(
    *, name: str, namespace: str, full: bool, change: str | None, timeout: float, kubeconfig: str | None, context: str | None
) -> int:
    """Start the stage that waits for its promotion, or end the current interval.

    NAME is a GlobalTenantResource, or a TenantResource if you use -n. A promotion is valid only for the change that the command
    reads, and it never ends a halt. The command sets the annotation copyhold.dev/promote-rollout. You need the permissions get,
    list, watch and patch on the parent.

    \b
    Examples:
      copyhold rollout promote baseline
      copyhold rollout promote baseline --change 5f1d0c7be2a94c36
      copyhold rollout promote tr/settings -n solar-dev --full

    \b
    Exit codes:
      0  the controller has accepted the promotion, or with --full no namespace waits
      1  nothing was promoted, the controller has not answered in time, or an error
      2  wrong usage
    """
    from copyhold.manager.cli.rollout.status import find_parent
    from copyhold.manager.cli.rollout.steer import caught_up, perform
    from copyhold.policy.rollout import steering

    async def work() -> int:
        async with _connected(kubeconfig, context) as cluster:
            parent = await caught_up(cluster, await find_parent(cluster, name, namespace), timeout)
            return await perform(cluster, parent, steering.promote(parent, full=full, change=change), timeout)

    return in_loop(work())


@rollout.command()
@_name
@_namespace
@_timeout
@cluster_options
@failing_plainly
def pause(name: str, namespace: str, timeout: float, kubeconfig: str | None, context: str | None) -> int:
    """Start no further wave until the rollout is resumed.

    NAME is a GlobalTenantResource, or a TenantResource if you use -n. Repairs and new namespaces go on. A pause also applies to
    later changes. The command sets the annotation copyhold.dev/pause-rollout. You need the permissions get, list, watch and patch
    on the parent.

    \b
    Examples:
      copyhold rollout pause baseline

    \b
    Exit codes:
      0  the rollout is paused
      1  the parent has no spec.rollout or is being deleted, the controller has not answered in time, or an error
      2  wrong usage
    """
    from copyhold.manager.cli.rollout.status import find_parent
    from copyhold.manager.cli.rollout.steer import perform
    from copyhold.policy.rollout import steering

    async def work() -> int:
        async with _connected(kubeconfig, context) as cluster:
            parent = await find_parent(cluster, name, namespace)
            return await perform(cluster, parent, steering.pause(parent), timeout)

    return in_loop(work())


@rollout.command()
@_name
@_namespace
@click.option("--change", metavar="ID", help="Resume only if this is the present change. `copyhold rollout status` shows the ID.")
@_timeout
@cluster_options
@failing_plainly
def resume(
    name: str, namespace: str, timeout: float, kubeconfig: str | None, context: str | None, change: str | None = None
) -> int:
    """End a pause, or continue a halted rollout in spite of its failures.

    NAME is a GlobalTenantResource, or a TenantResource if you use -n. If the rollout is both paused and halted, the command ends
    only the pause. It removes the annotation copyhold.dev/pause-rollout, or sets copyhold.dev/resume-rollout. You need the
    permissions get, list, watch and patch on the parent.

    \b
    Examples:
      copyhold rollout resume baseline

    \b
    Exit codes:
      0  the pause or the halt has ended, or there was neither
      1  the rollout cannot be resumed, the controller has not answered in time, or an error
      2  wrong usage
    """
    from copyhold.manager.cli.rollout.status import find_parent
    from copyhold.manager.cli.rollout.steer import caught_up, perform
    from copyhold.policy.rollout import steering

    async def work() -> int:
        async with _connected(kubeconfig, context) as cluster:
            parent = await caught_up(cluster, await find_parent(cluster, name, namespace), timeout)
            return await perform(cluster, parent, steering.resume(parent, change=change), timeout)

    return in_loop(work())
