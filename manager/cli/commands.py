"""The `copyhold` command group. Each command parses its options and calls one module to do the work.

An error is one line on stderr that includes the fix; `copyhold --debug COMMAND` adds the traceback. Usage errors exit with 2. In
`plan`, where 2 means that there are changes, and when no command is recognized, every error exits with 1.
"""

from __future__ import annotations

import sys
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from copyhold.manager.cli.apply.commands import apply, copy, delete, reconcile
from copyhold.manager.cli.common import (
    FILE,
    Commands,
    context_option,
    default_account_option,
    failing_plainly,
    in_loop,
    namespace_option,
    say_warning,
    timeout_option,
)
from copyhold.manager.cli.completion import completion
from copyhold.manager.cli.console_command import console
from copyhold.manager.cli.explain import explain
from copyhold.manager.cli.family_options import (
    chart_addresses_option,
    digest_mismatch_option,
    family_option,
    helm_option,
    template_account_option,
    template_steps_option,
    template_v2_account_option,
    tenants_option,
)
from copyhold.manager.cli.impersonation_option import impersonation_option
from copyhold.manager.cli.import_capsule import import_
from copyhold.manager.cli.init import init
from copyhold.manager.cli.permit.main import permit
from copyhold.manager.cli.plan import plan
from copyhold.manager.cli.rbac import rbac
from copyhold.manager.cli.release import release
from copyhold.manager.cli.render import render
from copyhold.manager.cli.rollout import rollout
from copyhold.manager.cli.run import run
from copyhold.manager.cli.schemas import schemas
from copyhold.manager.cli.settings_flags import with_settings
from copyhold.manager.cli.status.commands import confirm, status
from copyhold.manager.cli.uninstall import uninstall

if TYPE_CHECKING:
    from copyhold.policy.settings import ControllerSettings


def own_version() -> str:
    """The version of the installed package."""
    from importlib.metadata import PackageNotFoundError, version

    try:
        return version("copyhold")
    except PackageNotFoundError:
        return "unknown (the package is not installed)"


def _print_version(context: click.Context, _param: click.Parameter, wanted: bool) -> None:
    if wanted and not context.resilient_parsing:
        click.echo(f"copyhold, version {own_version()}")
        context.exit()


# The commands.


@click.group(cls=Commands, context_settings={"help_option_names": ["-h", "--help"]})
@click.option(
    "--version", is_flag=True, is_eager=True, expose_value=False, callback=_print_version, help="Show the version and exit."
)
@click.option("--debug", is_flag=True, help="Show the traceback of an error.")
def main(debug: bool) -> None:
    """Copyhold distributes Kubernetes objects to namespaces, keeps them in sync, and grants temporary access.

    A parent is a resource that manages other objects, such as a GlobalTenantResource. A target is an object that a parent
    manages. Run `copyhold COMMAND --help` for the options of a command.

    \b
    Examples:
      copyhold copy secret/registry -n platform --to-all
      copyhold apply -f parent.yaml
      copyhold status
      copyhold init demo
      copyhold render -f demo
      copyhold up --load demo
    """


@main.command()
@click.argument("groups", nargs=-1, metavar="[GROUP ...]")
@failing_plainly
def crds(groups: tuple[str, ...]) -> int:
    """Print Copyhold's CustomResourceDefinitions as YAML.

    The default GROUP is copyhold.dev. The API groups of Stakater's Template Operator are templates.stakater.com,
    tenantoperator.stakater.com and templates.v2.stakater.com.

    \b
    Examples:
      copyhold crds | kubectl apply --server-side -f -
      copyhold crds templates.stakater.com
    """
    from copyhold.apis.crd import crd
    from copyhold.apis.kind import EVERY, kinds
    from copyhold.manager.common.yaml_writer import compact_yaml

    known = {kind.group for kind in kinds(EVERY)}
    unknown = sorted(set(groups) - known)
    if unknown:
        raise click.UsageError(f"Copyhold has no kinds in {', '.join(unknown)}: its API groups are {', '.join(sorted(known))}")
    wanted = set(groups) or {kind.group for kind in kinds()}
    for kind in kinds(EVERY):
        if kind.group in wanted:
            click.echo("---")
            click.echo(compact_yaml(crd(kind), width=120), nl=False)
    return 0


@main.command()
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
    from copyhold.manager.cli.up import UpSettings
    from copyhold.manager.cli.up import up as work
    from copyhold.manager.telemetry.log import configure

    configure("error")
    return in_loop(work(UpSettings(**given)))


@main.command()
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
    from copyhold.manager.cli.test import read_all, run_examples
    from copyhold.manager.client.examples.runner import ExampleOptions
    from copyhold.manager.telemetry.log import configure

    configure("error")
    examples = read_all(folders)
    admission = serving(admission_url or "", "", "", "") or LOOPBACK
    run_options = ExampleOptions(controller, keep, admission, say_warning, leaving=timeout)
    return in_loop(run_examples(examples, output, run_options, kubeconfig, context))


@main.command()
@click.argument("expression")
@click.option(
    "--var",
    "assignments",
    multiple=True,
    metavar="NAME=VALUE",
    help="Set a variable to a YAML value. NAME=@FILE reads a file, and NAME=@- reads standard input. Can be repeated.",
)
@click.option(
    "--type",
    "declarations",
    multiple=True,
    metavar="NAME=TYPE",
    help="Declare the type of a variable, such as int, timestamp or list(string). Default: dyn. Can be repeated.",
)
@click.option("-o", "--output", type=click.Choice(["yaml", "json"]), default="yaml", show_default=True, help="The output format.")
@failing_plainly
def cel(expression: str, assignments: tuple[str, ...], declarations: tuple[str, ...], output: str) -> int:
    """Evaluate a CEL expression, and show its type, its value and its cost.

    Use it to try a policy.condition. The variable `now` is predefined, and you set `object` with --var. Write `--` before an
    expression that starts with a minus sign.

    \b
    Example:
      copyhold cel 'object.spec.replicas == 3' --var object=@deployment.yaml

    \b
    Exit codes:
      0  success
      1  the evaluation failed, or exceeded the cost limit
      2  the expression does not compile, or wrong usage
    """
    from copyhold.manager.cli.cel import answer, complaint, failure, parse_variables, serialize, to_document
    from copyhold.policy import cel as language

    def failed(error: language.CelError, code: int) -> int:
        for line in complaint(error, expression):
            click.echo(line, err=True)
        if output == "json":
            click.echo(serialize(failure(error), output))
        return code

    variables = parse_variables(assignments, declarations, datetime.now(UTC), sys.stdin.buffer.read)
    try:
        program = language.compile(expression, variables.kinds)
    except language.CelError as error:
        return failed(error, 2)
    try:
        found = answer(program, variables.values)
    except language.CelError as error:
        return failed(error, 1)
    click.echo(serialize(to_document(found), output))
    return 0


for command in (
    apply,
    completion,
    confirm,
    console,
    copy,
    delete,
    explain,
    import_,
    init,
    permit,
    plan,
    rbac,
    reconcile,
    release,
    render,
    rollout,
    run,
    schemas,
    status,
    uninstall,
):
    main.add_command(command)
