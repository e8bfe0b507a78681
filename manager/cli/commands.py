"""The `copyhold` command group. Each command parses its options and calls one module to do the work.

An error is one line on stderr that includes the fix; `copyhold --debug COMMAND` adds the traceback. Usage errors exit with 2. In
`plan`, where 2 means that there are changes, and when no command is recognized, every error exits with 1.
"""

import click

from copyhold.manager.cli.apply.command import apply
from copyhold.manager.cli.cel.command import cel
from copyhold.manager.cli.completion import completion
from copyhold.manager.cli.confirm.command import confirm
from copyhold.manager.cli.console.command import console
from copyhold.manager.cli.copy.command import copy
from copyhold.manager.cli.crds import crds
from copyhold.manager.cli.delete.command import delete
from copyhold.manager.cli.explain.command import explain
from copyhold.manager.cli.import_capsule.command import import_
from copyhold.manager.cli.init.command import init
from copyhold.manager.cli.permit.command import permit
from copyhold.manager.cli.plan.command import plan
from copyhold.manager.cli.rbac.command import rbac
from copyhold.manager.cli.reconcile.command import reconcile
from copyhold.manager.cli.release.command import release
from copyhold.manager.cli.render.command import render
from copyhold.manager.cli.rollout.command import rollout
from copyhold.manager.cli.rotate.command import rotate
from copyhold.manager.cli.run.command import run
from copyhold.manager.cli.schemas import schemas
from copyhold.manager.cli.shared.group import Commands
from copyhold.manager.cli.status.command import status
from copyhold.manager.cli.test.command import test
from copyhold.manager.cli.uninstall.command import uninstall
from copyhold.manager.cli.up.command import up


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


for command in (
    apply,
    cel,
    completion,
    confirm,
    console,
    copy,
    crds,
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
    rotate,
    run,
    schemas,
    status,
    test,
    uninstall,
    up,
):
    main.add_command(command)
