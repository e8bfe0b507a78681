"""The command `copyhold up`: runs an embedded cluster."""

import os
import shlex
import sys
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path

import click

from apis.intent import Family, Identity
from apis.kind import NATIVE
from apis.meta import Ref
from apis.problems import Invalid
from apis.reasons import Reason
from apis.values import value_class
from manager.app.connect import endpoint
from manager.cli.common import say, until_signal
from manager.cli.up_stack import live
from manager.client.examples.example import Setup
from manager.client.examples.load import Load, example_tenants, example_users, load
from manager.client.examples.roles import user_roles
from manager.controller.controller import Options
from manager.embedded import kubeconfig
from manager.embedded.cluster import Embedded
from manager.embedded.storage.journal import InUse
from manager.render.helm.charts import Charts
from manager.render.wire import TEMPLATE_STEPS
from manager.transport.endpoint import As, Endpoint
from policy.account import Accounts, by_family
from policy.chart_addresses import Network
from policy.tenancy import TenantSource


@value_class
class UpSettings:
    """The options of `copyhold up`. If `port` is 0, a free port is chosen. If `data` is None, everything is kept in memory."""

    load: tuple[str, ...] = ()
    data: Path | None = None
    port: int = 0
    kubeconfig: Path | None = None
    default_account: Identity | None = None
    namespace: str = "copyhold-system"
    families: frozenset[Family] = NATIVE
    template_account: Identity | None = None
    template_v2_account: Identity | None = None
    helm: tuple[str, ...] = ()
    chart_addresses: tuple[Network, ...] = ()
    allow_chart_digest_mismatch: bool = False
    max_template_steps: int = TEMPLATE_STEPS
    tenants: TenantSource | None = None
    confirm_data_deletion: bool = False

    @property
    def accounts(self) -> Accounts:
        """The ServiceAccount settings."""
        families = by_family(self.template_account, self.template_v2_account)
        return Accounts(self.default_account, self.namespace, families=families)


async def up(settings: UpSettings) -> int:
    """Run until SIGINT or SIGTERM, and return the exit code. Raises a Problem if the cluster cannot start."""
    loaded = load(settings.load)
    place = settings.kubeconfig or kubeconfig.default()
    kubeconfig.check(place)
    await until_signal(_work(settings, loaded, place))
    return 0


async def _work(settings: UpSettings, loaded: Load, place: Path) -> None:
    is_new = settings.data is None or not any(settings.data.glob("*"))  # in a stored cluster, a role could widen access
    setups = [Setup(Path(), user_roles(), ()), loaded.setup] if is_new else [loaded.setup]
    async with _embedded_cluster(settings) as cluster, _kubeconfig_file(settings, cluster, place):
        for note in loaded.notes:
            say(f"copyhold: {note}")
        for family in sorted(loaded.families - settings.families):
            say(f"copyhold: enabled --family {family}, because the files contain its kinds")
        where = endpoint(cluster.url, cluster.ca, cluster.token)
        charts = Charts(
            settings.helm,
            allowed=settings.chart_addresses,
            allow_digest_mismatch=settings.allow_chart_digest_mismatch,
            servers=[where.host],
        )
        try:
            accounts = replace(settings.accounts, families={**loaded.accounts, **settings.accounts.families})
            tenants = settings.tenants or example_tenants(settings.load)
            options = Options(
                accounts,
                families=settings.families | loaded.families,
                tenants=tenants,
                confirm_data_deletion=settings.confirm_data_deletion,
            )
            head = f"{_export(place)}   {cluster.url}"
            async with _console(settings, loaded, where) as console_line:
                announce = partial(_announce, settings, cluster, place, console_line)
                await live(
                    head,
                    where,
                    options,
                    setups,
                    charts,
                    settings.max_template_steps,
                    console_line,
                    announce,
                    allow_chart_digest_mismatch=settings.allow_chart_digest_mismatch,
                )
        finally:
            await charts.close()


@asynccontextmanager
async def _console(settings: UpSettings, loaded: Load, where: Endpoint) -> AsyncIterator[Callable[[], str]]:
    """Serve the console for the administrator and the example's users. Yields a function for the line with its address."""
    from manager.client.web.server import serving
    from manager.client.web.viewer import Viewer

    endpoints = {"": where}
    for user, groups in example_users(settings.load, loaded.setup).items():
        try:
            endpoints[user] = replace(where, credentials=As(where.credentials, user, groups))
        except Invalid:
            say(f"copyhold: the console cannot switch to the user {user}, because the name or a group is not printable ASCII")
    namespaces = [ref.namespace for ref in map(Ref.of, loaded.setup.objects) if ref.kind == "RoleBinding" and ref.namespace]
    viewers = {user: Viewer(each, namespaces, settings.namespace) for user, each in endpoints.items()}
    line = "# web console: {}".format
    async with serving(viewers, lambda address: click.echo(line(address), sys.stdout)) as guard:  # the live view wraps stdout
        yield lambda: line(guard.address)


@asynccontextmanager
async def _embedded_cluster(settings: UpSettings) -> AsyncIterator[Embedded]:
    """Start the cluster. Raises Invalid if the port or the data folder is not available."""
    cluster = Embedded(data=settings.data, port=settings.port)
    async with AsyncExitStack() as stack:
        try:
            await stack.enter_async_context(cluster)
        except InUse as error:
            remedy = "stop that process, or name another folder with --data"
            raise Invalid(Reason.INVALID, f"{settings.data}: another process has this cluster open: {remedy}") from error
        except OSError as error:
            said = os.strerror(error.errno) if error.errno else type(error).__name__
            why = f"cannot start the cluster on 127.0.0.1:{settings.port} ({said})"
            raise Invalid(Reason.INVALID, f"{why}: choose another --port, or leave it out for a free one") from error
        yield cluster


@asynccontextmanager
async def _kubeconfig_file(settings: UpSettings, cluster: Embedded, place: Path) -> AsyncIterator[None]:
    """Write a kubeconfig for the cluster. It is removed on exit, unless the cluster keeps its data in a folder."""
    config = kubeconfig.document(cluster.url, cluster.ca, cluster.token)
    kubeconfig.write(place, config)
    try:
        yield
    finally:
        if settings.data is None:
            kubeconfig.remove(place, config)


def _announce(settings: UpSettings, cluster: Embedded, place: Path, console_line: Callable[[], str]) -> None:
    kept = f"in {settings.data}" if settings.data is not None else "in memory"
    click.echo(_export(place))
    click.echo(f"# an embedded cluster at {cluster.url}, {kept}, with the Copyhold controller; press Ctrl-C to stop it")
    click.echo(console_line())


def _export(place: Path) -> str:
    return f"export KUBECONFIG={shlex.quote(os.path.abspath(place))}"
