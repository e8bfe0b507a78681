"""The arguments and the help text of `copyhold test`."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from copyhold.manager.cli.shared.connection import context_option, in_loop
from copyhold.manager.cli.shared.controller_options import default_account_option, namespace_option, with_settings
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.family_options import (
    chart_addresses_option,
    digest_mismatch_option,
    helm_option,
    template_account_option,
    template_steps_option,
    template_v2_account_option,
    tenants_option,
)
from copyhold.manager.cli.shared.options import FILE, timeout_option
from copyhold.manager.cli.shared.terminal import say_warning

if TYPE_CHECKING:
    from copyhold.policy.settings import ControllerSettings


@click.command()
@click.argument("folders", nargs=-1, required=True, metavar="DIR ...", type=click.Path())
@click.option(
    "-o", "--output", type=click.Choice(["text", "junit"]), default="text", show_default=True, help="The output format."
)
@click.option("--keep", is_flag=True, help="On your own cluster: accept existing objects, and delete nothing at the end.")
@timeout_option(300, "How long the cleanup waits for the deletion of the parents, and then of the other objects.")
@default_account_option
@template_account_option
@template_v2_account_option
@helm_option
@chart_addresses_option
@digest_mismatch_option
@template_steps_option
@tenants_option
@namespace_option
@click.option(
    "--kubeconfig",
    type=FILE,
    metavar="FILE",
    help="Run on the cluster of this kubeconfig. Default: a temporary embedded cluster.",
)
@context_option
@click.option(
    "--admission-url",
    metavar="URL",
    help="For permits on your own cluster: the https://HOST:PORT at which its API server reaches this machine. Default: a free"
    " port on 127.0.0.1.",
)
@failing_plainly
@with_settings()
def test(
    controller: ControllerSettings,
    folders: tuple[str, ...],
    output: str,
    keep: bool,
    timeout: float,
    admission_url: str | None,
    kubeconfig: str | None,
    context: str | None,
) -> int:
    """Test parents by running the steps in a folder's expect.yaml.

    DIR contains parent.yaml, expect.yaml, and the other objects in cluster/. `copyhold init` writes such a folder. Each folder
    runs on a new embedded cluster, with a controller inside this process. On your own cluster, the test creates its objects and
    deletes them at the end.

    \b
    Examples:
      copyhold test demo
      copyhold test demo -o junit > report.xml

    \b
    Exit codes:
      0  all steps passed
      1  a step failed
      2  wrong usage, or a folder or an expect.yaml is invalid
    """
    from copyhold.manager.admission.serve import serving
    from copyhold.manager.app.local_webhook import LOOPBACK
    from copyhold.manager.cli.test.runner import ExampleOptions
    from copyhold.manager.cli.test.steps import read_all, run_examples
    from copyhold.manager.telemetry.log import configure

    configure("error")
    examples = read_all(folders)
    admission = serving(admission_url or "", "", "", "") or LOOPBACK
    run_options = ExampleOptions(controller, keep, admission, say_warning, leaving=timeout)
    return in_loop(run_examples(examples, output, run_options, kubeconfig, context))
