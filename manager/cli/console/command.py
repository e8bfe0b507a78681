"""The command `copyhold console`."""

from collections.abc import Sequence
from contextlib import suppress
from ipaddress import ip_address
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource

from copyhold.manager.cli.shared.connection import cluster_options, impersonation, in_loop
from copyhold.manager.cli.shared.controller_options import console_url
from copyhold.manager.cli.shared.exit_codes import failing_plainly

REQUIRED = ("oidc_issuer", "oidc_client_id", "external_url")
"""The options that are required for a shared console."""

OPTIONAL = ("oidc_client_secret_file", "oidc_ca_file", "oidc_scope", "oidc_token", "max_sessions")
"""The options that only a shared console has."""


def _ip(text: str) -> str:
    with suppress(ValueError):
        return str(ip_address(text))
    raise click.BadParameter(f"{text!r} is not an IP address: use one such as 127.0.0.1, or :: for all addresses")


@click.command()
@click.option(
    "-n",
    "--namespace",
    "namespaces",
    multiple=True,
    metavar="NAME",
    help="A namespace to read if you may not read all. Can be repeated. Default: the namespace of the context.",
)
@click.option(
    "--port", type=click.IntRange(0, 65535), default=0, show_default="a free port", metavar="N", help="The port to listen on."
)
@click.option("--cluster-name", default="", metavar="NAME", help="The cluster's name on the pages. Default: its address.")
@click.option("--oidc-issuer", metavar="URL", help="Share the console: users sign in at this OIDC provider.")
@click.option("--oidc-client-id", metavar="ID", help="The console's client ID at the provider.")
@click.option("--external-url", type=console_url, metavar="URL", help="The address that users open, without a path.")
@click.option("--oidc-client-secret-file", type=Path, metavar="FILE", help="The client's secret. A public client has none.")
@click.option("--oidc-ca-file", type=Path, metavar="FILE", help="The provider's CA. Default: the CAs of the system.")
@click.option(
    "--oidc-scope", multiple=True, metavar="SCOPE", help="A scope besides openid. Can be repeated. Default: email and profile."
)
@click.option(
    "--oidc-token",
    type=click.Choice(["id", "access"]),
    default="id",
    show_default=True,
    help="The token that the API server gets.",
)
@click.option(
    "--max-sessions",
    type=click.IntRange(1),
    default=200,
    show_default=True,
    metavar="N",
    help="Beyond this number, a sign-in ends the least recently used session.",
)
@click.option(
    "--address",
    type=_ip,
    default="127.0.0.1",
    show_default=True,
    metavar="IP",
    help="The address of a shared console. :: stands for all addresses.",
)
@click.option(
    "--keys-namespace",
    default="",
    metavar="NAME",
    help="The controller's namespace, which contains the public keys. Default: that of the installation, or copyhold-system.",
)
@cluster_options
@failing_plainly
def console(**options: Any) -> int:
    """Serve a web console for permits and resources.

    In the console, you can request, review and end permits, and see which namespace has which targets. It sends every request
    with your kubeconfig, so it has only your permissions. The command prints an address, which opens the console in one browser.

    With --oidc-issuer, --oidc-client-id and --external-url, a team shares the console. Each user signs in, and the console sends
    that user's token. It then takes only the server from the kubeconfig, and needs a proxy that serves it with TLS.

    \b
    Examples:
      copyhold console
      copyhold console --context production -n shop -n payments
      copyhold console --oidc-issuer https://sso.example --oidc-client-id console --external-url https://permits.example

    \b
    Exit codes:
      0  stopped by SIGINT or SIGTERM
      1  an error
      2  wrong usage
    """
    from copyhold.manager.cli.shared.signals import until_signal
    from copyhold.manager.telemetry.log import configure

    source = click.get_current_context().get_parameter_source
    given = [name for name in REQUIRED + OPTIONAL if source(name) is not ParameterSource.DEFAULT]
    missing = [name for name in REQUIRED if not options[name]]
    if given and missing:
        raise click.UsageError(f"{_flags(given[:1])} is for a shared console: add {_flags(missing)}")
    if missing and options["address"] != "127.0.0.1":
        why = "without a sign-in, the console acts with your kubeconfig, so it listens only on 127.0.0.1"
        raise click.UsageError(f"{why}: remove --address, or add {_flags(missing)}")
    if not missing and impersonation()[0] is not None:
        raise click.UsageError("a shared console acts as the user who signs in: remove --as")
    configure("error" if missing else "info")
    in_loop(until_signal(_serve_local(options) if missing else _serve_shared(options)))
    return 0


def _flags(names: Sequence[str]) -> str:
    return ", ".join(f"--{name.replace('_', '-')}" for name in names)


async def _serve_local(options: dict[str, Any]) -> None:
    import asyncio

    from copyhold.manager.cli.console.server import serving
    from copyhold.manager.cli.console.viewer import Viewer
    from copyhold.manager.cli.shared.connection import load_endpoint
    from copyhold.manager.cli.shared.controller_settings import find_controllers
    from copyhold.manager.cli.shared.terminal import say

    endpoint = await load_endpoint(options["kubeconfig"], options["context"], allow_as=True)
    viewer = Viewer(endpoint, options["namespaces"], options["keys_namespace"])
    async with serving({"": viewer}, click.echo, options["port"], options["cluster_name"]) as guard:
        await viewer.check_connection()
        await find_controllers(viewer.cluster)  # for its warnings
        click.echo(guard.address)
        say(f"Open this address to use {endpoint.authority} as {viewer.actor['name']}. It works once. Press Ctrl-C to stop.")
        await asyncio.Event().wait()


async def _serve_shared(options: dict[str, Any]) -> None:
    import asyncio
    from time import time

    import structlog

    from copyhold.apis.problems import Unavailable
    from copyhold.manager.cli.console.oidc import OidcClient
    from copyhold.manager.cli.console.server import listen, serving_shared
    from copyhold.manager.cli.console.sessions import Sessions
    from copyhold.manager.cli.console.sign_in import CALLBACK, SignIn
    from copyhold.manager.kube.config import load_server

    client = OidcClient(
        issuer=options["oidc_issuer"],
        client_id=options["oidc_client_id"],
        secret_file=options["oidc_client_secret_file"],
        ca_file=options["oidc_ca_file"],
        scopes=options["oidc_scope"],
        forward=options["oidc_token"],
    )
    endpoint, url, log = load_server(options["kubeconfig"], options["context"]), options["external_url"], structlog.get_logger()
    sessions = Sessions(endpoint, options["namespaces"], options["keys_namespace"], options["max_sessions"], time)
    sign_in = SignIn(url, client, sessions, options["cluster_name"], time)
    with listen(options["address"], options["port"]) as listener:
        async with serving_shared(listener, sign_in):
            log.info("serving the console", url=url, redirect_uri=url + CALLBACK, port=listener.getsockname()[1])
            try:
                await sign_in.provider.configuration()  # a wrong issuer ends the command
            except Unavailable as problem:
                log.warning("users cannot sign in until the provider responds", problem=problem)
            await asyncio.Event().wait()
