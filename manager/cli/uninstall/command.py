"""The command `copyhold uninstall`."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import field
from datetime import UTC, datetime
from time import monotonic
from typing import TYPE_CHECKING

import click

from copyhold.apis.problems import Problem
from copyhold.apis.values import value_class
from copyhold.manager.cli.shared.connection import cluster_options, connect, in_loop
from copyhold.manager.cli.shared.controller_options import namespace_option
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.family_options import FAMILIES
from copyhold.manager.cli.shared.options import timeout_option, yes_option
from copyhold.manager.cli.shared.terminal import Progress, confirm, say, say_warning

if TYPE_CHECKING:
    from copyhold.apis.intent import Family
    from copyhold.manager.cli.uninstall.steps import UninstallFailure
    from copyhold.manager.kube.client import ApiCluster

ORPHAN, KEEP_PARENTS, REMOVE, HAND_OVER = "orphan", "keep-parents", "remove", "hand-over"


@click.command()
@click.option(
    "--keep-parents",
    "mode",
    flag_value=KEEP_PARENTS,
    help="Keep all parents and targets, so that a new installation continues to manage them. No controller may run.",
)
@click.option(
    "--orphan",
    "mode",
    flag_value=ORPHAN,
    help="Delete all parents, and keep the targets without Copyhold's labels and annotations. No controller may run.",
)
@click.option(
    "--remove",
    "mode",
    flag_value=REMOVE,
    help="Delete all parents, and let the running controller prune the targets. Data stays, unless it is disposable. Retained"
    " permits are first exported to a file in the working directory.",
)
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
    help="With --orphan or --hand-over: uninstall only this API group of Template Operator. Can be repeated.",
)
@click.option("--crds", is_flag=True, help="Also delete the CRDs. This deletes all Tenants.")
@click.option(
    "--stop",
    "deployment",
    metavar="NAME",
    help="Scale this Deployment of the controller's namespace to zero: first, or with --remove after the targets are pruned.",
)
@click.option(
    "--keep-permits",
    is_flag=True,
    help="With --orphan and --keep-parents: do not end the active permits. Their access then outlasts its duration.",
)
@click.option(
    "--hook-job",
    metavar="NAME",
    help="For the chart's hook: the Job that runs this command. The command deletes the Job's ClusterRoleBinding. It"
    " exports permits to ConfigMaps. It uninstalls nothing if the Job is older than the installation, or if Argo CD deletes the"
    " Application without cascade.",
)
@click.option(
    "--ignore-running-controller", is_flag=True, help="Except with --remove: continue although a controller seems to run."
)
@timeout_option(600, "How long to wait for the controller to prune the targets (--remove) or to stop (--stop).")
@namespace_option
@cluster_options
@yes_option
@failing_plainly
def uninstall(
    mode: str | None,
    words: tuple[str, ...],
    crds: bool,
    deployment: str | None,
    ignore_running_controller: bool,
    timeout: float,
    namespace: str,
    kubeconfig: str | None,
    context: str | None,
    yes: bool,
    keep_permits: bool = False,
    hook_job: str | None = None,
) -> int:
    """Remove Copyhold's finalizers and admission policies, and optionally all parents.

    Choose what happens to the parents and targets with --keep-parents, --orphan, --remove or --hand-over. The command ends all
    active permits, unless you add --keep-permits or --family. If it was interrupted, run it again. Without --namespace, it
    looks for the controller in the namespace that the installed roles name.

    \b
    Examples:
      copyhold uninstall --keep-parents --stop copyhold
      copyhold uninstall --remove --stop copyhold --crds

    \b
    Exit codes:
      0  success
      1  an error, or some objects are left
      2  wrong usage, or not confirmed
    """
    from copyhold.apis.intent import Family
    from copyhold.manager.kube.clock import ServerTime
    from copyhold.manager.telemetry.log import configure

    families = frozenset(Family(word) for word in words)
    _check_usage(mode, families, crds=crds, deployment=deployment, keep_permits=keep_permits)
    configure("error")
    is_given = click.get_current_context().get_parameter_source("namespace") is not click.core.ParameterSource.DEFAULT

    async def work() -> int:
        from copyhold.manager.cli.uninstall.hook import stays_installed
        from copyhold.manager.cli.uninstall.steps import check_crds_unused
        from copyhold.manager.kube.published_settings import installed_namespace

        clock = ServerTime(lambda: datetime.now(UTC), monotonic)
        async with connect(kubeconfig, context, heard=clock.heard) as cluster, _as_hook(cluster, namespace, hook_job):
            if hook_job and await stays_installed(cluster, namespace, hook_job, say_warning):
                click.echo("nothing changed: Argo CD deletes the Application without cascade, so Copyhold stays installed")
                return 0
            home = namespace if is_given or hook_job else await installed_namespace(cluster) or namespace
            run = _Uninstall(cluster, mode, home, families, deployment, timeout, clock, keep_permits, yes, bool(hook_job))
            if crds:
                await check_crds_unused(cluster)
            if deployment is not None and mode != REMOVE:
                if not await run.confirm(f"scale Deployment {home}/{deployment} to zero"):
                    return 2
                await run.stop()
            if mode != REMOVE and not ignore_running_controller and await _report_running_controller(cluster, home, families):
                return 1
            if mode == HAND_OVER:
                return await _hand_over(cluster, families, yes=yes)
            return await (run.keep_parents() if mode == KEEP_PARENTS else run.delete_parents(crds=crds))

    return in_loop(work())


@asynccontextmanager
async def _as_hook(cluster: ApiCluster, namespace: str, job: str | None) -> AsyncIterator[None]:
    from copyhold.manager.cli.shared.signals import aborting_on_signals
    from copyhold.manager.cli.uninstall.hook_binding import bound_to_installation

    if not job:
        yield
        return
    with aborting_on_signals():  # the Job's deadline sends SIGTERM, and the binding must still be deleted
        async with bound_to_installation(cluster, namespace, job, say_warning):
            yield


@value_class
class _Uninstall:
    """The steps of one uninstall. A method that returns a number returns the exit code."""

    cluster: ApiCluster
    mode: str | None
    namespace: str
    families: frozenset[Family]
    deployment: str | None
    timeout: float
    now: Callable[[], datetime]
    keep_permits: bool
    yes: bool
    is_hook: bool = False
    announced: set[str] = field(default_factory=set)  # the UIDs of the permits that a warning has named

    @property
    def ends_permits(self) -> bool:
        return not (self.keep_permits or self.families)

    async def confirm(self, what: str) -> bool:
        """Warn once about each active permit, and ask for confirmation."""
        from copyhold.manager.cli.uninstall.permits import grants
        from copyhold.manager.cli.uninstall.steps import every
        from copyhold.policy.permits.request.extension import data_keys
        from copyhold.policy.wording.lists import some

        for permit in (
            () if self.families else await every(self.cluster, lambda one: grants(one) and one.uid not in self.announced)
        ):
            self.announced.add(permit.uid)
            kept = "does not end until Copyhold is installed again" if self.mode == KEEP_PARENTS else "never ends"
            effect = f"{kept}, unless a timer ends it"
            if self.ends_permits:
                data = [str(key) for key in data_keys(permit.status)]
                effect = "the uninstall revokes" + (f"; that can delete the data in {some(data)}" if data else "")
            say(f"copyhold: warning: {permit} grants access, which {effect}")
        return confirm(f"This will {what}. Continue?", yes=self.yes)

    async def stop(self) -> None:
        from copyhold.manager.cli.uninstall.permits import ask_controller
        from copyhold.manager.cli.uninstall.steps import managers, stop

        if self.deployment is None:
            return
        with Progress() as tell:
            if self.ends_permits and await managers(self.cluster, self.namespace, datetime.now(UTC)):
                await ask_controller(self.cluster, tell)
            await stop(self.cluster, self.namespace, self.deployment, tell, self.timeout)

    async def access_remains(self) -> bool:
        """End the permits, and report the targets that could not be revoked."""
        from copyhold.manager.cli.uninstall.permits import end_access

        if not self.ends_permits or not _print_uninstall_failures(
            await end_access(self.cluster, self.namespace, self.now, say_warning)
        ):
            return False
        say("copyhold: the uninstall has stopped, because this access would never end: fix the cause, and uninstall again")
        return True

    async def removal_would_stop(self) -> bool:
        """Report the known causes for which `--remove` could not finish. The parents may have changed during the prompt."""
        from copyhold.manager.cli.uninstall.obstacles import obstacles
        from copyhold.manager.cli.uninstall.steps import every

        if not _print_uninstall_failures(await obstacles(self.cluster, self.namespace, await every(self.cluster), self.now())):
            return False
        say("copyhold: nothing was deleted or revoked, because the uninstall could not finish")
        return True

    async def export_retained_permits(self) -> None:
        """Save the permits that outlast their deletion or their namespace, and then delete them."""
        from copyhold.manager.cli.uninstall import retained
        from copyhold.manager.cli.uninstall.steps import drop_parent, every, is_retained
        from copyhold.manager.permits.controller.records import delete_record, list_records
        from copyhold.policy.wording.lists import counted

        permits = await every(self.cluster, is_retained)
        records = [] if self.families else await list_records(self.cluster)
        if not (kept := [*(permit.object for permit in permits), *(record["permit"] for record in records)]):
            return
        lines = await retained.export_lines(self.cluster, self.namespace, kept)
        if self.is_hook:
            place = await retained.save_config_maps(self.cluster, self.namespace, lines, self.now())
        else:
            place = retained.save_file(lines, self.now())
        click.echo(f"exported: {counted(len(kept), 'retained permit')} and the public keys, to {place}")
        for permit in permits:
            await drop_parent(self.cluster, permit)
        for record in records:
            await delete_record(self.cluster, record)

    async def keep_parents(self) -> int:
        from copyhold.manager.cli.uninstall.detach import detach
        from copyhold.manager.cli.uninstall.steps import every
        from copyhold.manager.client.leftovers.unlock import whoami

        if not await self.confirm("remove Copyhold's admission policies and finalizers; parents and targets stay"):
            return 2
        if await self.access_remains():
            return 1
        kept = await every(self.cluster, lambda parent: not parent.deleting)
        with Progress() as tell:
            failures = await detach(self.cluster, await whoami(self.cluster), tell)
        if _print_uninstall_failures(failures):
            return 1
        click.echo(f"kept: {len(kept)} parents and their targets, which are unprotected until Copyhold is installed again")
        click.echo("to delete the parents and remove Copyhold's labels from the targets, run: copyhold uninstall --orphan")
        return 0

    async def delete_parents(self, *, crds: bool) -> int:
        from copyhold.apis.kind import EVERY
        from copyhold.manager.cli.uninstall import steps
        from copyhold.manager.client.leftovers.unlock import whoami

        cluster, families, only = self.cluster, self.families, steps.of(self.families or EVERY)
        found, prune = await steps.every(cluster, only), self.mode == REMOVE
        count, permits = len(found), sum(parent.traits.temporary for parent in found)
        what = f"{'remove' if prune else 'release'} all targets of {count} parents and delete the parents"
        trails = "1 permit with its audit trail" if permits == 1 else f"{permits} permits with their audit trails"
        exported = "; retained permits are exported first" if prune else ""
        if not await self.confirm(f"{what}, among them {trails}{exported}" if permits else what):
            return 2
        administrator = await whoami(cluster)
        if prune:
            if await self.removal_would_stop():
                return 1
            with Progress() as tell:
                failures = await steps.remove(cluster, only, tell, say, self.timeout)
            if _print_uninstall_failures(failures):
                return 1
            await self.export_retained_permits()
            await self.stop()
        if await self.access_remains():
            return 1
        with Progress() as tell:
            failures = [] if prune else await steps.keep(cluster, administrator, only, tell)
            if not failures:
                failures = await (
                    steps.clean_up_after(cluster, families)
                    if families
                    else steps.clean(cluster, administrator, tell, say_warning)
                )
        if _print_uninstall_failures(failures):
            return 1
        if families:
            click.echo(f"removed: {count} instances, their labels and records, and the admission rules for {_names(families)}")
            return 0
        click.echo(f"removed: {count} parents, their labels and records, and the admission policies")
        if crds:
            await self.export_retained_permits()
            click.echo(f"deleted {len(await steps.delete_crds(cluster))} CustomResourceDefinitions")
        elif prune and self.deployment is None:
            say_warning("a running controller creates the admission policies again; they are deleted with the CRDs")
        for line in steps.farewell(self.namespace, crds=not crds):
            click.echo(f"to delete the rest, run: {line}")
        return 0


def _check_usage(
    mode: str | None, families: frozenset[Family], *, crds: bool, deployment: str | None, keep_permits: bool
) -> None:
    """Raise UsageError for options that cannot be combined."""
    if mode is None:
        raise click.UsageError(
            "choose what happens to the targets: --keep-parents, --orphan or --remove; for Template Operator also --hand-over"
        )
    if deployment is not None and mode == HAND_OVER:
        raise click.UsageError("--stop works only with --orphan, --keep-parents and --remove: leave it out")
    if keep_permits and mode == REMOVE:
        raise click.UsageError("--remove deletes all permits: leave out --keep-permits")
    if mode == KEEP_PARENTS and (crds or families):
        raise click.UsageError("--keep-parents keeps all parents and their CRDs: leave out --crds and --family")
    if mode == HAND_OVER and not families:
        raise click.UsageError("--hand-over needs an API group: add --family")
    if mode == REMOVE and families:
        raise click.UsageError("--family works only with --orphan and --hand-over: to remove targets, delete their instances")
    if crds and families:
        raise click.UsageError("--crds deletes the CRDs of all API groups, not only those of --family: leave out --crds")


async def _report_running_controller(cluster: ApiCluster, namespace: str, families: frozenset[Family]) -> bool:
    """Print an error and return True if a running controller would undo the uninstall. `families` limits the check."""
    from copyhold.apis.kind import NATIVE
    from copyhold.manager.cli.uninstall.steps import managers

    running = ", ".join(await managers(cluster, namespace, datetime.now(UTC), families or NATIVE))
    if running and families:
        say(
            f"copyhold: a controller serves {_names(families)} ({running}) and would undo this: start it without --family "
            f"{_names(families)}, or add --ignore-running-controller"
        )
    elif running:
        say(
            f"copyhold: a controller is running ({running}) and would apply the targets again: "
            "stop it, or add --stop with the name of its Deployment, or add --ignore-running-controller"
        )
    return bool(running)


async def _hand_over(cluster: ApiCluster, families: frozenset[Family], *, yes: bool) -> int:
    from copyhold.manager.stakater.handover import hand_over

    what = f"remove Copyhold's webhooks, policies and finalizers for {_names(families)}; instances and targets stay"
    if not confirm(f"This will {what}. Continue?", yes=yes):
        return 2
    if _print_failures(await hand_over(cluster, families)):
        return 1
    click.echo(f"handed over: {_names(families)}; instances, Templates and targets are unchanged")
    return 0


def _print_uninstall_failures(failures: list[UninstallFailure]) -> bool:
    return _print_failures([(failure.what, failure.problem) for failure in failures])


def _print_failures(failures: list[tuple[str, Problem]]) -> bool:
    """Return True if there are any."""
    for what, problem in failures:
        say(f"copyhold: {what}: {problem}")
    return bool(failures)


def _names(families: frozenset[Family]) -> str:
    return ", ".join(sorted(families))
