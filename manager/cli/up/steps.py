"""The steps of `copyhold up`: start an embedded cluster and its console, and run until a signal."""

import os
import shlex
import sys
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import field, replace
from functools import partial
from pathlib import Path

import click

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.app.connect import endpoint
from copyhold.manager.cli.shared.signals import until_signal
from copyhold.manager.cli.shared.terminal import say
from copyhold.manager.cli.up.stack import live
from copyhold.manager.client.examples.example import Setup
from copyhold.manager.client.examples.load import Load, example_tenants, example_users, load
from copyhold.manager.client.examples.roles import restarter_roles, user_roles
from copyhold.manager.embedded import kubeconfig
from copyhold.manager.embedded.cluster import Embedded
from copyhold.manager.embedded.storage.journal import InUse
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.transport.endpoint import As, Endpoint
from copyhold.policy.settings import ControllerSettings


@value_class
class UpSettings:
    """The options of `copyhold up`. If `port` is 0, a free port is chosen. If `data` is None, everything is kept in memory."""

    load: tuple[str, ...] = ()
    data: Path | None = None
    port: int = 0
    kubeconfig: Path | None = None
    controller: ControllerSettings = field(default_factory=ControllerSettings, kw_only=True)


async def up(settings: UpSettings) -> int:
    """Run until SIGINT or SIGTERM, and return the exit code. Raises a Problem if the cluster cannot start."""
    loaded = load(settings.load)
    place = settings.kubeconfig or kubeconfig.default()
    kubeconfig.check(place)
    await until_signal(_work(settings, loaded, place))
    return 0


async def _work(settings: UpSettings, loaded: Load, place: Path) -> None:
    is_new = settings.data is None or not any(settings.data.glob("*"))  # in a stored cluster, a role could widen access
    roles = (*user_roles(), *restarter_roles(settings.controller.namespace))
    setups = [Setup(Path(), roles, ()), loaded.setup] if is_new else [loaded.setup]
    async with _embedded_cluster(settings) as cluster, _kubeconfig_file(settings, cluster, place):
        for note in loaded.notes:
            say(f"copyhold: {note}")
        for family in sorted(loaded.families - settings.controller.families):
            say(f"copyhold: enabled --family {family}, because the files contain its kinds")
        where = endpoint(cluster.url, cluster.ca, cluster.token)
        controller = settings.controller.with_example(loaded.accounts, example_tenants(settings.load))
        controller = replace(controller, accounts=replace(controller.accounts, enforced=True))
        controller = controller.with_flags(families=controller.families | loaded.families)
        charts = Charts.of(controller, servers=[where.host])
        try:
            head = f"{_export(place)}   {cluster.url}"
            async with _console(settings, loaded, where) as console_line:
                announce = partial(_announce, settings, cluster, place, console_line)
                await live(head, where, controller, setups, charts, console_line, announce)
        finally:
            await charts.close()


@asynccontextmanager
async def _console(settings: UpSettings, loaded: Load, where: Endpoint) -> AsyncIterator[Callable[[], str]]:
    """Serve the console for the administrator and the example's users. Yields a function for the line with its address."""
    from copyhold.manager.cli.console.server import serving
    from copyhold.manager.cli.console.viewer import Viewer

    endpoints = {"": where}
    for user, groups in example_users(settings.load, loaded.setup).items():
        try:
            endpoints[user] = replace(where, credentials=As(where.credentials, user, groups))
        except Invalid:
            say(f"copyhold: the console cannot switch to the user {user}, because the name or a group is not printable ASCII")
    namespaces = [ref.namespace for ref in map(Ref.of, loaded.setup.objects) if ref.kind == "RoleBinding" and ref.namespace]
    viewers = {user: Viewer(each, namespaces, settings.controller.namespace) for user, each in endpoints.items()}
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
