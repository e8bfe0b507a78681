"""The arguments and the help text of `copyhold rotate`."""

import click

from copyhold.manager.cli.shared.connection import cluster_options, in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.options import dry_run_option, timeout_option, yes_option


@click.command()
@click.argument("subject", metavar="KIND/NAME")
@click.option("-n", "--namespace", default="", metavar="NAME", help="The namespace of the Secret, or of a TenantResource.")
@click.option("--name", default="", metavar="SECRET", help="With a parent: the name of the Secret in each namespace.")
@click.option("--undo", is_flag=True, help="Exchange the data with its saved previous version, without waves.")
@yes_option
@dry_run_option("Show the plan, and change nothing.")
@timeout_option(60, "How long to wait for the controller.")
@cluster_options
@failing_plainly
def rotate(
    *,
    subject: str,
    namespace: str,
    name: str,
    undo: bool,
    yes: bool,
    dry_run: bool,
    timeout: float,
    kubeconfig: str | None,
    context: str | None,
) -> int:
    """Replace the values of a generated Secret, or restore the previous ones.

    KIND/NAME is one Secret, which changes at once. With a GlobalTenantResource or TenantResource and --name, the Secret changes
    in all namespaces, in the waves of the parent, or with -n only there. Its group must have a policy.condition, and use
    random values or the time.
    The condition is evaluated with object as null, so a time window still applies. Copyhold saves the previous data for seven
    days. For a Template instance, the command prints the annotation to set.

    The command sets the annotation copyhold.dev/rotate. You need the permissions get, list, watch and patch on the parent, and
    get on a Secret that you name as KIND/NAME.

    \b
    Examples:
      copyhold rotate secret/db -n team-shop
      copyhold rotate gtr/baseline --name db
      copyhold rotate secret/db -n team-shop --undo

    \b
    Exit codes:
      0  the data has changed, the rollout has started, or the rotation is cancelled
      1  no Secret has changed, the request has not ended in time, or an error
      2  wrong usage
    """
    from copyhold.manager.cli.rotate.steps import Arguments, run_rotate

    return in_loop(run_rotate(Arguments(subject, namespace, name, undo, yes, dry_run, timeout), kubeconfig, context))
