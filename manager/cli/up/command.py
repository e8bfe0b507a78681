"""The arguments and the help text of `copyhold up`."""

from pathlib import Path
from typing import Any

import click

from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.controller_options import (
    default_account_option,
    impersonation_option,
    namespace_option,
    with_settings,
)
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.family_options import (
    chart_addresses_option,
    digest_mismatch_option,
    family_option,
    helm_option,
    template_account_option,
    template_steps_option,
    template_v2_account_option,
    tenants_option,
)
from copyhold.manager.cli.shared.options import FILE


@click.command()
@click.option(
    "--load",
    multiple=True,
    metavar="PATH",
    type=FILE,
    help="A file or folder of manifests to apply, or - for standard input. Can be repeated.",
)
@click.option(
    "--data",
    metavar="DIR",
    type=click.Path(path_type=Path),
    help="Store the cluster in this folder, and continue with its content on the next start. Default: in memory.",
)
@click.option(
    "--port",
    type=click.IntRange(0, 65535),
    default=0,
    show_default="a free port",
    metavar="N",
    help="The port of the API server.",
)
@click.option(
    "--kubeconfig",
    metavar="FILE",
    type=click.Path(path_type=Path),
    help="Write the kubeconfig to this file. Default: a file below $XDG_RUNTIME_DIR or ~/.local/state.",
)
@family_option
@tenants_option
@template_account_option
@template_v2_account_option
@helm_option
@chart_addresses_option
@digest_mismatch_option
@template_steps_option
@default_account_option
@impersonation_option
@namespace_option
@failing_plainly
@with_settings()
def up(**given: Any) -> int:
    """Start a local cluster with Copyhold, to try it with kubectl.

    The cluster is an API server inside this process. It needs no Docker and runs no containers. When the files are loaded, the
    command prints `export KUBECONFIG=...` for a second terminal. Another line has the address of a web console, in which you can
    act as each user of the loaded files. After that, the command shows what the controller does, until you press Ctrl-C.

    --load reads folders recursively, applies Namespaces and CRDs first, and reports each file that it skips.

    \b
    Examples:
      copyhold up
      copyhold up --load demo
      copyhold up --load demo --data demo-cluster

    \b
    Exit codes:
      0  stopped by SIGINT or SIGTERM
      1  an error
      2  wrong usage
    """
    from copyhold.manager.cli.up.steps import UpSettings
    from copyhold.manager.cli.up.steps import up as work
    from copyhold.manager.telemetry.log import configure

    configure("error")
    return in_loop(work(UpSettings(**given)))
