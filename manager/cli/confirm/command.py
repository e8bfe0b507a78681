"""The arguments and the help text of `copyhold confirm`."""

import click

from copyhold.manager.cli.shared.connection import cluster_options, in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.options import dry_run_option, timeout_option, yes_option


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
    from copyhold.manager.cli.confirm.steps import Request, run_confirm

    return in_loop(run_confirm(Request(name, namespace, yes, dry_run, digest, timeout), kubeconfig, context))
