"""The command `copyhold import capsule`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import click

from copyhold.apis.values import value_class
from copyhold.manager.cli.shared.connection import cluster_options, connect, in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.group import Group
from copyhold.manager.cli.shared.options import account, dry_run_option, file_options, timeout_option
from copyhold.manager.cli.shared.terminal import say
from copyhold.manager.common.frontends import plain

if TYPE_CHECKING:
    from collections.abc import Sequence

    from copyhold.apis.intent import Identity
    from copyhold.manager.dryrun.manifests import Found
    from copyhold.manager.kube.interfaces import Resource
    from copyhold.manager.render.pool import Renderer


@click.group("import", cls=Group)
def import_() -> None:
    """Convert the manifests of another tool, and take over its objects.

    \b
    Examples:
      copyhold import capsule -f replications.yaml
    """


@value_class
class _Options:
    names: tuple[str, ...]
    paths: tuple[str, ...]
    namespace: str
    service_account: Identity | None
    rbac: bool
    rbac_only: bool
    hand_over: bool
    dry_run: bool
    timeout: float
    kubeconfig: str | None
    context: str | None


@import_.command()
@click.argument("names", nargs=-1, metavar="[KIND/NAME ...]")
@file_options("With --hand-over: converted manifests that you have edited.")
@click.option("-n", "--namespace", default="", metavar="NAMESPACE", help="Read the TenantResources of this namespace.")
@click.option(
    "--service-account",
    type=account,
    metavar="NAMESPACE/NAME",
    help="The ServiceAccount for replications and permit templates that name none. A namespaced one uses it only if it is in "
    "the same namespace.",
)
@click.option("--rbac", is_flag=True, help="Also print the ServiceAccounts, ClusterRoles and bindings that the parents need.")
@click.option("--rbac-only", is_flag=True, help="Print only the objects of --rbac. Apply them before a hand-over.")
@click.option(
    "--hand-over",
    multiple=True,
    metavar="KIND/NAME",
    help="Replace this replication in the cluster with a Copyhold parent, and keep its objects. Can be repeated.",
)
@dry_run_option("Run the checks of the hand-over and show its steps, but change nothing.")
@timeout_option(900, "How long a step of the hand-over waits for Capsule or Copyhold.")
@cluster_options
@failing_plainly
def capsule(names: tuple[str, ...], hand_over: tuple[str, ...], **given: Any) -> int:
    """Convert Capsule's GlobalTenantResources, TenantResources and permit templates.

    The command reads the files of -f, or else the replications in the cluster, and prints Copyhold's manifests. A permit of
    Capsule is an error. Other objects in the files are printed unchanged. Each dropped field and each change of behaviour causes
    a warning. After an error, no manifest is printed. KIND/NAME selects a replication in the cluster: gtr/NAME or
    tr/NAMESPACE/NAME.

    Only --hand-over changes the cluster. Pause the tool that syncs the replication from Git first. If the hand-over is
    interrupted, run it again.

    \b
    Examples:
      copyhold import capsule -f replications/ --service-account copyhold-accounts/replicator --rbac
      copyhold import capsule -f permit-templates/
      copyhold import capsule gtr/team --service-account copyhold-accounts/team --rbac-only
      copyhold import capsule --hand-over gtr/team --service-account copyhold-accounts/team --dry-run

    \b
    Exit codes:
      0  everything was converted or handed over
      1  a field cannot be converted, the hand-over was refused or has stopped, or an error
      2  wrong usage
    """
    from copyhold.manager.render.pool import Renderer

    options = _Options(names=hand_over + names, hand_over=bool(hand_over), **given)
    if hand_over and (options.rbac or options.rbac_only):
        raise click.UsageError("--hand-over creates no permissions: print them with --rbac-only, and apply them first")
    if not hand_over and options.paths and (names or options.namespace):
        raise click.UsageError("KIND/NAME and --namespace select replications in the cluster: omit them, or omit -f")

    async def work() -> int:
        renderer = Renderer()
        try:
            return await (_hand_over if hand_over else _convert)(options, renderer)
        finally:
            await renderer.close()

    return in_loop(work())


def _warn(message: str) -> None:
    say(f"copyhold: warning: {message}")


async def _convert(options: _Options, renderer: Renderer) -> int:
    from copyhold.manager.cli.import_capsule.documents import import_all
    from copyhold.manager.common.yaml_writer import to_yaml

    found, served = await _read(options)
    result = await import_all(found, options.service_account, renderer, served)
    for message in result.warnings:
        _warn(message)
    for message in result.errors:
        say(f"copyhold: {message}")
    if result.errors:
        return 1
    for manifest in ([] if options.rbac_only else result.documents) + result.rbac:
        click.echo(f"---\n{to_yaml(manifest)}", nl=False)
    return 0


async def _read(options: _Options) -> tuple[Sequence[Found], Sequence[Resource]]:
    """The objects to convert, and the known kinds if RBAC objects are to be printed."""
    from copyhold.manager.cli.import_capsule import replications
    from copyhold.manager.client.planner.inputs import check_served
    from copyhold.manager.dryrun.builtin_kinds import well_known
    from copyhold.manager.dryrun.folder import declared_kinds, is_crd
    from copyhold.manager.dryrun.manifests import Found, read

    rbac = options.rbac or options.rbac_only
    if options.paths:
        found = read(options.paths)
        check_served(definitions := [item for item in found if is_crd(item.manifest)])
        return found, (*well_known(), *declared_kinds(item.manifest for item in definitions)) if rbac else ()
    names = [replications.named(name, options.namespace) for name in dict.fromkeys(options.names)]
    async with connect(options.kubeconfig, options.context, allow_as=True) as cluster:
        parents = [] if names else await replications.list_replications(cluster, options.namespace)
        for name in names:
            if (parent := await replications.read(cluster, name)) is None:
                raise replications.missing(name)
            parents.append(parent)
        return [Found(parent.object, "") for parent in parents], await cluster.served() if rbac else ()


async def _hand_over(options: _Options, renderer: Renderer) -> int:
    from copyhold.apis.kind import Parent
    from copyhold.manager.cli.import_capsule.hand_over import HandOver
    from copyhold.manager.cli.import_capsule.replications import named
    from copyhold.manager.client.planner.inputs import copyhold_objects
    from copyhold.manager.dryrun.manifests import read

    names = [named(name, options.namespace) for name in options.names]
    edited = [Parent(kind, item.manifest) for item, kind in copyhold_objects(read(options.paths))]
    if options.paths and not edited:
        raise click.UsageError("with --hand-over, -f names converted manifests, but the files have none: omit -f")

    def show(line: str) -> None:
        click.echo(plain(line))

    async with connect(options.kubeconfig, options.context) as cluster:
        hand_over = HandOver(cluster, renderer, show, _warn, options.timeout, options.service_account, edited)
        await hand_over.run(names, dry_run=options.dry_run)
    return 0
