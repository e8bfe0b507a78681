"""The arguments and the help text of `copyhold reconcile`."""

from typing import Any

import click

from copyhold.manager.cli.apply.options import Options
from copyhold.manager.cli.shared.connection import cluster_options, in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.options import timeout_option


@click.command()
@click.argument("name", metavar="KIND/NAME")
@click.option(
    "-n", "--namespace", default="", metavar="NAME", help="The namespace of a TenantResource. Default: that of the context."
)
@timeout_option(300, "How long to wait for the controller.")
@cluster_options
@failing_plainly
def reconcile(name: str, **given: Any) -> int:
    """Reconcile a TenantResource or GlobalTenantResource now, and wait for the result.

    The controller reads the current sources, namespaces and Tenants, and retries what has failed. It rewrites no unchanged
    object, and does not promote or resume a rollout. A cordoned resource only reports its drift.
    You need the permissions to get and to patch the resource.

    \b
    Examples:
      copyhold reconcile gtr/baseline
      copyhold reconcile tr/settings -n shop

    \b
    Exit codes:
      0  the resource is Ready, or its deletion is complete
      1  an error, a failed resource, or a timeout
      2  wrong usage
      3  the resource waits for a user, for example because it is cordoned
    """
    from copyhold.manager.cli.reconcile.steps import reconcile_parent

    return in_loop(reconcile_parent(name, Options(yes=True, dry_run=False, skip_rbac=True, **given)))
