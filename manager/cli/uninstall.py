"""The command `copyhold uninstall`."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import TYPE_CHECKING

import click

from apis.problems import Problem
from manager.cli.common import (
    Progress,
    confirm,
    connect,
    context_option,
    failing_plainly,
    in_loop,
    kubeconfig_option,
    namespace_option,
    say,
    timeout_option,
    yes_option,
)
from manager.cli.family_options import FAMILIES

if TYPE_CHECKING:
    from apis.intent import Family
    from manager.kube.client import ApiCluster

KEEP, KEEP_PARENTS, REMOVE, HAND_OVER = "keep", "keep-parents", "remove", "hand-over"


@click.command()
@click.option(
    "--keep-parents",
    "mode",
    flag_value=KEEP_PARENTS,
    help="Keep all parents and targets, so that a new installation continues to manage them. No controller may run.",
)
@click.option(
    "--keep",
    "mode",
    flag_value=KEEP,
    help="Delete all parents, and keep the targets without Copyhold's labels and annotations. No controller may run.",
)
@click.option("--remove", "mode", flag_value=REMOVE, help="Delete all parents, and let the running controller prune the targets.")
@click.option(
    "--hand-over",
    "mode",
    flag_value=HAND_OVER,
    help="With --family: keep the instances, Templates and targets, and remove Copyhold's webhooks, policies and finalizers, so"
    " that Template Operator can manage them. No controller may serve that API group.",
)
@click.option(
    "--family",
    "words",
    type=click.Choice(FAMILIES),
    multiple=True,
    help="With --keep or --hand-over: uninstall only this API group of Template Operator. Can be repeated.",
)
@click.option("--crds", is_flag=True, help="Also delete the CRDs. This deletes all Tenants.")
@click.option(
    "--stop",
    "deployment",
    metavar="NAME",
    help="With --keep and --keep-parents: first scale this Deployment of the controller's namespace to zero.",
)
@click.option("--force", is_flag=True, help="Except with --remove: continue although a controller seems to run.")
@timeout_option(600, "How long to wait for the controller to prune the targets (--remove) or to stop (--stop).")
@namespace_option
@kubeconfig_option
@context_option
@yes_option
@failing_plainly
def uninstall(
    mode: str | None,
    words: tuple[str, ...],
    crds: bool,
    deployment: str | None,
    force: bool,
    timeout: float,
    namespace: str,
    kubeconfig: str | None,
    context: str | None,
    yes: bool,
) -> int:
    """Remove Copyhold's finalizers and admission policies, and optionally all parents.

    Choose what happens to the parents and targets with --keep-parents, --keep, --remove or --hand-over. If the command was
    interrupted, run it again.

    \b
    Examples:
      copyhold uninstall --keep-parents --stop copyhold
      copyhold uninstall --remove --crds

    \b
    Exit codes:
      0  success
      1  an error, or some objects are left
      2  wrong usage, or not confirmed
    """
    from apis.intent import Family
    from apis.kind import EVERY
    from manager.install import uninstall as steps
    from manager.install.release import whoami

    families = frozenset(Family(word) for word in words)
    _check_usage(mode, families, crds=crds, deployment=deployment)

    async def work() -> int:
        async with connect(kubeconfig, context) as cluster:
            if crds:
                await steps.check_crds_unused(cluster)
            if deployment is not None:
                if not confirm(f"This will scale Deployment {namespace}/{deployment} to zero. Continue?", yes=yes):
                    return 2
                with Progress() as tell:
                    await steps.stop(cluster, namespace, deployment, tell, timeout)
            if mode != REMOVE and not force and await _runs(cluster, namespace, families):
                return 1
            if mode == HAND_OVER:
                return await _hand_over(cluster, families, yes=yes)
            if mode == KEEP_PARENTS:
                return await _keep_parents(cluster, yes=yes)
            only = steps.of(families or EVERY)
            parents = await steps.every(cluster, only)
            what = "release all targets of" if mode == KEEP else "remove all targets of"
            if not confirm(f"This will {what} {len(parents)} parents and delete the parents. Continue?", yes=yes):
                return 2
            administrator = await whoami(cluster)
            with Progress() as tell:
                if mode == KEEP:
                    failures = await steps.keep(cluster, administrator, only, tell)
                else:
                    failures = await steps.remove(cluster, only, tell, say, timeout)
                if not failures and families:
                    failures = await steps.clean_up_after(cluster, families)
                elif not failures:
                    failures = await steps.clean(cluster, administrator, tell)
            if _told([(failure.what, failure.problem) for failure in failures]):
                return 1
            if families:
                click.echo(
                    f"removed: {len(parents)} instances, their labels and records, and the admission rules for {_named(families)}"
                )
                return 0
            click.echo(f"removed: {len(parents)} parents, their labels and records, and the admission policies")
            if crds:
                click.echo(f"deleted {len(await steps.delete_crds(cluster))} CustomResourceDefinitions")
            for line in steps.farewell(namespace, crds=not crds):
                click.echo(f"to delete the rest, run: {line}")
            return 0

    return in_loop(work())


def _check_usage(mode: str | None, families: frozenset[Family], *, crds: bool, deployment: str | None) -> None:
    """Raise UsageError for what does not go together."""
    if mode is None:
        raise click.UsageError(
            "choose what happens to the targets: --keep-parents, --keep or --remove; for Template Operator also --hand-over"
        )
    if deployment is not None and mode not in (KEEP, KEEP_PARENTS):
        raise click.UsageError("--stop works only with --keep and --keep-parents: leave it out")
    if mode == KEEP_PARENTS and (crds or families):
        raise click.UsageError("--keep-parents keeps all parents and their CRDs: leave out --crds and --family")
    if mode == HAND_OVER and not families:
        raise click.UsageError("--hand-over needs an API group: add --family")
    if mode == REMOVE and families:
        raise click.UsageError("--family works only with --keep and --hand-over: to remove targets, delete their instances")
    if crds and families:
        raise click.UsageError("--crds deletes the CRDs of all API groups: leave out --family")


async def _runs(cluster: ApiCluster, namespace: str, families: frozenset[Family]) -> bool:
    """Does a manager run (of these families, if there are any) that would undo what is done? It is said then."""
    from apis.kind import NATIVE
    from manager.install.uninstall import managers

    running = ", ".join(await managers(cluster, namespace, datetime.now(UTC), families or NATIVE))
    if running and families:
        say(
            f"copyhold: a controller serves {_named(families)} ({running}) and would undo this: start it without --family "
            f"{_named(families)}, or add --force"
        )
    elif running:
        say(
            f"copyhold: a controller is running ({running}) and would apply the targets again: stop it "
            f"(kubectl -n {namespace} scale deployment --all --replicas=0), or add --force"
        )
    return bool(running)


async def _keep_parents(cluster: ApiCluster, *, yes: bool) -> int:
    from manager.install.detach import detach, granting
    from manager.install.release import whoami
    from manager.install.uninstall import every

    parents = await every(cluster)
    for permit in granting(parents):
        say(f"copyhold: warning: {permit} grants access, which does not end until Copyhold is installed again")
    if not confirm("This will remove Copyhold's admission policies and finalizers; parents and targets stay. Continue?", yes=yes):
        return 2
    with Progress() as tell:
        failures = await detach(cluster, await whoami(cluster), tell)
    if _told([(failure.what, failure.problem) for failure in failures]):
        return 1
    kept = sum(not parent.deleting for parent in parents)
    click.echo(f"kept: {kept} parents and their targets, which are unprotected until Copyhold is installed again")
    click.echo("to delete the parents and remove Copyhold's labels from the targets, run: copyhold uninstall --keep")
    return 0


async def _hand_over(cluster: ApiCluster, families: frozenset[Family], *, yes: bool) -> int:
    from manager.stakater.handover import hand_over

    what = f"remove Copyhold's webhooks, policies and finalizers for {_named(families)}; instances and targets stay"
    if not confirm(f"This will {what}. Continue?", yes=yes):
        return 2
    if _told(await hand_over(cluster, families)):
        return 1
    click.echo(f"handed over: {_named(families)}; instances, Templates and targets are unchanged")
    return 0


def _told(failures: list[tuple[str, Problem]]) -> bool:
    """Say what could not be done; was there anything?"""
    for what, problem in failures:
        say(f"copyhold: {what}: {problem}")
    return bool(failures)


def _named(families: frozenset[Family]) -> str:
    return ", ".join(sorted(families))
