"""The options and the help of `copyhold status` and `copyhold confirm`."""

import click

from copyhold.manager.cli.common import cluster_options, dry_run_option, failing_plainly, in_loop, timeout_option, yes_option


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
    from copyhold.manager.cli.status.showing import Request, show_status

    if everywhere and name:
        raise click.UsageError("KIND/NAME cannot be searched in all namespaces: remove -A")
    return in_loop(show_status(Request(name, "" if everywhere else namespace, watch, output), kubeconfig, context))


@click.command()
@click.argument("name", metavar="KIND/NAME")
@click.option(
    "-n", "--namespace", default="", metavar="NAME", help="The namespace of a TenantResource, or of data that was left behind."
)
@yes_option
@dry_run_option("List the removals, and confirm nothing.")
@click.option(
    "--digest", default="", metavar="DIGEST", help="Confirm only the removals with this digest, which you have reviewed."
)
@timeout_option(30, "How long to wait for the controller.")
@cluster_options
@failing_plainly
def confirm(
    name: str, namespace: str, yes: bool, dry_run: bool, digest: str, timeout: float, kubeconfig: str | None, context: str | None
) -> int:
    """List the removals that wait for a confirmation, and confirm exactly those.

    KIND/NAME is a GlobalTenantResource or a TenantResource, which you must be allowed to patch. Data is listed first. If the
    removals change before you answer, nothing is confirmed. Removals with different causes are confirmed one list at a time.

    The command also deletes the data that a deleted parent of this name has left behind. It uses your permissions for that.

    \b
    Examples:
      copyhold confirm gtr/baseline
      copyhold confirm tr/settings -n solar-dev --yes

    \b
    Exit codes:
      0  the removals are confirmed, or none is waiting
      1  nothing was confirmed, or an error
      2  wrong usage
      3  further removals wait for a confirmation
    """
    from copyhold.manager.cli.status.confirming import Request, run_confirm

    return in_loop(run_confirm(Request(name, namespace, yes, dry_run, digest, timeout), kubeconfig, context))
