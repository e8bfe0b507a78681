"""The arguments and the help text of `copyhold status`."""

import click

from copyhold.manager.cli.shared.connection import cluster_options, in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly


@click.command()
@click.argument("name", required=False, default="", metavar="[KIND/NAME]")
@click.option("-n", "--namespace", default="", metavar="NAME", help="Show the parents of this namespace, and its findings.")
@click.option("-A", "--all-namespaces", "everywhere", is_flag=True, help="Show the findings of all namespaces, as without -n.")
@click.option("-w", "--watch", is_flag=True, help="Print the status again after each change, until you press Ctrl-C.")
@click.option("-o", "--output", type=click.Choice(["text", "json"]), default="text", show_default=True, help="The output format.")
@cluster_options
@failing_plainly
def status(
    name: str, namespace: str, everywhere: bool, watch: bool, output: str, kubeconfig: str | None, context: str | None
) -> int:
    """Show what has failed or waits for a person, with the next command.

    The command reads parents, permits, templates, Tenants and the objects that deleted parents have left behind. It prints the
    most urgent finding first, and names the kinds that you may not read. With KIND/NAME, it shows one object with its whole
    messages.

    \b
    Examples:
      copyhold status
      copyhold status -n solar-dev --watch
      copyhold status gtr/baseline -o json

    \b
    Exit codes:
      0  nothing that you may read needs a person
      1  an error, such as no permission for any kind
      2  wrong usage
      3  something waits for a decision
      4  something has failed, access remains after its end, or the controller is down
    """
    from copyhold.manager.cli.status.steps import Request, show_status

    if everywhere and name:
        raise click.UsageError("KIND/NAME cannot be searched in all namespaces: remove -A")
    return in_loop(show_status(Request(name, "" if everywhere else namespace, watch, output), kubeconfig, context))
