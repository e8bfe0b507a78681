"""The command `copyhold rbac`."""

from __future__ import annotations

from contextlib import AsyncExitStack
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any

import click

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.plan.options import files_namespace_option, source_options
from copyhold.manager.cli.plan.sources import PlanSources, read_objects, with_custom_namespaces
from copyhold.manager.cli.shared.connection import connect, in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.options import account
from copyhold.manager.cli.shared.terminal import say

if TYPE_CHECKING:
    from copyhold.manager.cli.rbac.roles import RbacOutput

_NO_INVENTORY = (
    "no cluster is read: after an edit, add --context, "
    "which names the obsolete roles and covers the targets that an edit has removed"
)


@click.command()
@source_options
@files_namespace_option
@click.option(
    "--scope",
    type=click.Choice(["auto", "cluster", "namespace"]),
    default="auto",
    show_default=True,
    help="How to grant permissions in the namespaces that a cluster-scoped parent names. cluster uses ClusterRoleBindings, "
    "which cover a namespace that is created later. namespace uses RoleBindings, which grant less. auto means cluster for a "
    "ServiceAccount in copyhold-accounts, and namespace for any other.",
)
@click.option(
    "--grant-watch-to",
    "source_watcher",
    type=account,
    metavar="NAMESPACE/NAME",
    help="The ServiceAccount of a controller that may not list Secrets, such as copyhold-system/copyhold. It gets list and watch "
    "on each Secret that a parent names as a source. With a cluster, the command finds that out itself.",
)
@click.argument("names", nargs=-1, metavar="[KIND/NAME ...]")
@failing_plainly
def rbac(names: tuple[str, ...], scope: str, **given: Any) -> int:
    """Print the ServiceAccounts, roles and bindings that parents need.

    A parent is a resource that manages other objects, such as a GlobalTenantResource. The command covers the parents and permit
    templates that KIND/NAME names, or else those in the files. A permit stands for its template. With only -f, no cluster is
    needed. With a cluster, the roles also cover the targets that still have to be pruned.

    Each parent must name its ServiceAccount, and gets its own roles, without wildcards. Warnings on standard error say what the
    command cannot know, and what to review before you apply the output. The command changes nothing.

    \b
    Examples:
      copyhold rbac -f parent.yaml | kubectl apply -f -
      copyhold rbac -f parent.yaml --context staging
      copyhold rbac gtr/baseline tr/shop/settings

    \b
    Exit codes:
      0  success, also with warnings
      1  an error
      2  wrong usage
    """
    from copyhold.manager.common.yaml_writer import to_yaml

    sources = PlanSources(**given)
    if not (names or sources.paths):
        raise click.UsageError("name a parent, as in `copyhold rbac gtr/baseline`, or a file, as in `copyhold rbac -f FILE`")
    output = in_loop(_build(sources, names, scope))
    for warning in dict.fromkeys(output.warnings + output.notes):
        say(f"copyhold: warning: {warning}")
    if sources.offline and output.without_status:
        say(f"copyhold: note: {_NO_INVENTORY}")
    click.echo("".join(f"---\n{to_yaml(manifest)}" for manifest in output.objects.values()), nl=False)
    return 0


async def _build(sources: PlanSources, names: tuple[str, ...], scope: str) -> RbacOutput:
    from copyhold.apis.kind import EVERY
    from copyhold.apis.meta import Ref
    from copyhold.manager.cli.rbac import roles as builder
    from copyhold.manager.client.planner.inputs import check_namespace
    from copyhold.manager.client.planner.planner import Planner
    from copyhold.manager.dryrun.files import name_of
    from copyhold.manager.dryrun.folder import Folder, openapi
    from copyhold.manager.dryrun.overlay import Overlay
    from copyhold.manager.dryrun.preview import no_preview
    from copyhold.manager.kube.capabilities import CapabilityReader
    from copyhold.manager.kube.interfaces import ClusterReader
    from copyhold.manager.render.coercion import Schemas
    from copyhold.manager.render.helm.charts import Charts
    from copyhold.manager.render.pool import Renderer
    from copyhold.manager.render.wire import WorkerLimits
    from copyhold.policy.rbac.needs import RoleScope

    found = read_objects(sources, needs_parent=False)
    if sources.files_namespace:
        check_namespace(found, sources.files_namespace)
    in_files = [item.manifest for item in found if builder.takes(item.manifest)]
    if not (names or in_files):
        remedy = "add a GlobalTenantResource, TenantResource, permit template or Template instance with -f"
        raise Invalid(Reason.INVALID, f"{', '.join(map(name_of, sources.paths))}: contains no parent: {remedy}")
    folder = Folder(found)
    async with AsyncExitStack() as stack:
        reader: ClusterReader = folder
        schemas = Schemas(openapi(folder))
        capabilities = None
        if not sources.offline:
            cluster = await stack.enter_async_context(connect(sources.kubeconfig, sources.context, allow_as=True))
            sources = await sources.with_settings_of(cluster)
            folder = Folder(await with_custom_namespaces(found, sources, cluster, strict=True))
            reader, schemas = Overlay(cluster, folder), Schemas(cluster.get_raw, fallback=schemas)
            capabilities = CapabilityReader(cluster)
        settings = sources.settings.with_flags(families=EVERY)  # the roles may be needed before an API group is enabled
        renderer = Renderer(limits=WorkerLimits.of(settings))
        stack.push_async_callback(renderer.close)
        charts = Charts.of(settings)
        stack.push_async_callback(charts.close)
        planner = Planner(
            reader, renderer, schemas, settings, no_preview, datetime.now(UTC), charts=charts, capabilities=capabilities
        )
        wanted = [await builder.named(reader, name) for name in names] or in_files
        return await builder.rbac(planner, [Ref.of(manifest) for manifest in wanted], RoleScope(scope))
