"""The command `copyhold console`."""

import click

from manager.cli.common import context_option, failing_plainly, in_loop, kubeconfig_option
from manager.cli.permit.options import keys_namespace_option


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
    "--port", type=click.IntRange(0, 65535), default=0, show_default="a free port", metavar="N", help="The port on 127.0.0.1."
)
@keys_namespace_option
@kubeconfig_option
@context_option
@failing_plainly
def console(namespaces: tuple[str, ...], port: int, keys_namespace: str, kubeconfig: str | None, context: str | None) -> int:
    """Serve a web console for permits and resources on this computer.

    In the console, you can request, review and end permits, and see which namespace has which targets. It sends every request
    with your kubeconfig, so it has only your permissions. The command prints an address, which opens the console in one browser.

    \b
    Examples:
      copyhold console
      copyhold console --context production -n shop -n payments

    \b
    Exit codes:
      0  stopped by SIGINT or SIGTERM
      1  an error
      2  wrong usage
    """
    import asyncio

    from manager.cli.common import say, say_warning, until_signal
    from manager.cli.console.server import serving
    from manager.cli.console.viewer import Viewer
    from manager.kube.config import load
    from manager.telemetry.log import configure

    async def work() -> None:
        endpoint = await load(kubeconfig, context, allow_as=True, warn=say_warning)
        viewer = Viewer(endpoint, namespaces, keys_namespace)
        async with serving({"": viewer}, click.echo, port) as guard:
            await viewer.check_connection()
            click.echo(guard.address)
            say(f"Open this address to use {endpoint.authority} as {viewer.actor['name']}. It works once. Press Ctrl-C to stop.")
            await asyncio.Event().wait()

    configure("error")
    in_loop(until_signal(work()))
    return 0
