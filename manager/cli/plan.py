"""The command `copyhold plan` and its inputs: files, a cluster, or a cluster overlaid with files."""

import json
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any

import click
import yaml
from rich.console import Console
from rich.text import Text

from apis.intent import Identity
from manager.cli.common import (
    Progress,
    Strict,
    allowed_accounts_option,
    connect,
    context_option,
    default_account_option,
    failing_plainly,
    in_loop,
    kubeconfig_option,
    namespace_option,
    plain,
)
from manager.cli.family_options import chart_addresses_option, helm_option, template_account_option, template_v2_account_option
from policy.chart_addresses import Network

# What planning needs beyond this is imported by it: `copyhold crds` shall not load an HTTP client.
if TYPE_CHECKING:
    from manager.inspect.plan import Planner
    from manager.inspect.plan_report import PlanReport
    from policy.account import Accounts

files_option = click.option(
    "-f",
    "--file",
    "paths",
    multiple=True,
    metavar="PATH",
    help="A file or folder of manifests, or - for standard input. May be given several times. Without a server, what the files "
    "hold is what is there; with one, parents, Templates, Tenants, namespaces and CustomResourceDefinitions count as if applied.",
)


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanSources:
    """What a command that only looks is given by its options."""

    paths: tuple[str, ...] = ()
    kubeconfig: str | None = None
    context: str | None = None
    default_account: Identity | None = None
    allowed_accounts: tuple[Identity, ...] = ()
    namespace: str = "copyhold-system"
    template_account: Identity | None = None
    template_v2_account: Identity | None = None
    helm: tuple[str, ...] = ()
    chart_addresses: tuple[Network, ...] = ()

    @property
    def accounts(self) -> "Accounts":
        """What policy wants to know of accounts."""
        from policy.account import Accounts, by_family

        families = by_family(self.template_account, self.template_v2_account)
        return Accounts(self.default_account, self.namespace, frozenset(self.allowed_accounts), families)

    @property
    def offline(self) -> bool:
        """True when the files alone are looked at."""
        return bool(self.paths) and self.kubeconfig is None and self.context is None


@asynccontextmanager
async def looking(view: PlanSources, progress: Callable[[str], None]) -> AsyncIterator["Planner"]:
    """What looks at files, a server, or both, within the block. Raises problems."""
    from manager.dryrun.folder import Folder, openapi, read
    from manager.dryrun.overlay import Overlay
    from manager.dryrun.preview import DryRun, OfflinePreview, Previewer
    from manager.inspect.plan import Planner
    from manager.kube.interfaces import ClusterReader
    from manager.render.coercion import Schemas
    from manager.render.helm.charts import Charts
    from manager.render.pool import Renderer

    folder = Folder(read(view.paths))
    async with AsyncExitStack() as stack:
        renderer = Renderer()
        stack.push_async_callback(renderer.close)
        reader: ClusterReader
        preview: Previewer
        if view.offline:
            reader, schemas, preview = folder, Schemas(openapi(folder)), OfflinePreview(folder)
        else:
            progress("connecting")
            cluster = await stack.enter_async_context(connect(view.kubeconfig, view.context))
            reader, schemas, preview = Overlay(cluster, folder), Schemas(cluster.get_raw), DryRun(cluster)
        charts = Charts(view.helm, allowed=view.chart_addresses)
        stack.push_async_callback(charts.close)
        yield Planner(reader, renderer, schemas, view.accounts, preview, datetime.now(UTC), progress, charts)


@click.command(cls=Strict)
@files_option
@kubeconfig_option
@context_option
@default_account_option
@allowed_accounts_option
@namespace_option
@template_account_option
@template_v2_account_option
@helm_option
@chart_addresses_option
@click.option("-o", "--output", type=click.Choice(["text", "json", "yaml"]), default="text", show_default=True)
@click.argument("names", nargs=-1, metavar="[KIND/NAME ...]")
@failing_plainly
def plan(output: str, names: tuple[str, ...], **given: Any) -> int:
    """Show what would happen to every target; nothing is written.

    With -f alone no cluster is asked. With --kubeconfig or --context (or without -f: in the current context) a server is asked,
    and every change is tried there as a dry run in the name of the parent's account. Both together answer: what would this
    change do?

    \b
    Exit codes, whatever the output:
      0  nothing to do
      2  changes
      1  error: a parent is held, a source fails, a target is in conflict or refused, or the command could not do its work
    """
    from manager.cli.plan_output import document, lines
    from manager.inspect.plan_report import exit_code

    async def work() -> "Sequence[PlanReport]":
        with Progress() as progress:
            return await run_plan(PlanSources(**given), names, progress)

    reports = in_loop(work())
    if output == "json":
        click.echo(json.dumps(document(reports), indent=2, ensure_ascii=False))
    elif output == "yaml":
        click.echo(yaml.safe_dump(document(reports), sort_keys=False, width=120, allow_unicode=True), nl=False)
    else:
        console = Console(highlight=False, soft_wrap=True)
        for line in lines(reports):
            console.print(Text(plain(line.text), style=line.style))
    return exit_code(reports)


async def run_plan(view: PlanSources, names: Sequence[str], progress: Callable[[str], None]) -> "Sequence[PlanReport]":
    """The sheets of a plan over files, a server, or both. Raises problems."""
    from manager.inspect.plan import plan as make

    async with looking(view, progress) as planner:
        return await make(planner, names)
