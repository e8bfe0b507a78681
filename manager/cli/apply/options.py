"""The options that `apply`, `copy` and `delete` share."""

from collections.abc import Callable
from dataclasses import dataclass

import click

from manager.cli.common import FILE, context_option, kubeconfig_option, timeout_option, yes_option


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """The values of `shared_options` and of `scope_option`."""

    namespace: str
    kubeconfig: str | None
    context: str | None
    yes: bool
    dry_run: bool
    skip_rbac: bool
    force: bool
    timeout: float
    scope: str = "auto"
    verbose: bool = False


files_option = click.option(
    "-f",
    "--file",
    "--filename",
    "paths",
    multiple=True,
    type=FILE,
    metavar="PATH",
    help="A file or folder of manifests, or - for standard input. Can be repeated.",
)
verbose_option = click.option("--verbose", is_flag=True, help="List each object of the plan, instead of grouping equal ones.")
scope_option = click.option(
    "--scope",
    type=click.Choice(["auto", "cluster", "namespace"]),
    default="auto",
    show_default=True,
    help="Whether the permissions for named namespaces apply only there, or in the whole cluster, as in `copyhold rbac`.",
)


def shared_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options from which `Options` is built."""
    namespace = "The namespace of the objects that name none. Default: the namespace of the kubeconfig context."
    options = (
        click.option("-n", "--namespace", default="", metavar="NAME", help=namespace),
        yes_option,
        verbose_option,
        click.option("--dry-run", is_flag=True, help="Show the plan and the permissions, and write nothing."),
        click.option("--skip-rbac", is_flag=True, help="Leave the ServiceAccount and its roles to an administrator."),
        click.option(
            "--force",
            is_flag=True,
            help="Also change objects that Flux, Argo CD or Helm manages, and accept a ServiceAccount that a team can use.",
        ),
        timeout_option(300, "How long to wait for the controller."),
        kubeconfig_option,
        context_option,
    )
    for option in reversed(options):
        command = option(command)
    return command
