"""The options that `apply`, `copy`, `delete` and `permit offer` share."""

from collections.abc import Callable
from dataclasses import dataclass

import click

from copyhold.manager.cli.shared.connection import cluster_options, connection_options
from copyhold.manager.cli.shared.options import dry_run_option, file_options, timeout_option, verbose_option, yes_option


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """The values of the options in this module."""

    namespace: str
    kubeconfig: str | None
    context: str | None
    yes: bool
    dry_run: bool
    skip_rbac: bool
    timeout: float
    scope: str = "auto"
    verbose: bool = False
    allow_externally_managed: bool = False
    allow_exposed_service_account: bool = False
    allow_unlisted_service_account: bool = False
    allow_key_removal: bool = False


files_option = file_options()
_namespace_option = click.option(
    "-n",
    "--namespace",
    default="",
    metavar="NAME",
    help="The namespace of the objects that name none. Default: the namespace of the kubeconfig context.",
)
scope_option = click.option(
    "--scope",
    type=click.Choice(["auto", "cluster", "namespace"]),
    default="auto",
    show_default=True,
    help="Whether the permissions for named namespaces apply only there, or in the whole cluster, as in `copyhold rbac`.",
)
key_removal_option = click.option(
    "--allow-key-removal",
    is_flag=True,
    help="With --yes: remove the keys that `kubectl create` has written to a Secret, if the file lacks them.",
)


def account_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options that accept a ServiceAccount which the command would refuse."""
    exposed = click.option(
        "--allow-exposed-service-account",
        is_flag=True,
        help="Accept a ServiceAccount that a team can use. The team then has its permissions.",
    )
    unlisted = click.option(
        "--allow-unlisted-service-account",
        is_flag=True,
        help="Accept a ServiceAccount that the chart value `impersonation` does not list.",
    )
    return exposed(unlisted(command))


def shared_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options from which `Options` is built."""
    return _namespace_option(change_options(cluster_options(command)))


def copy_options(command: Callable[..., None]) -> Callable[..., None]:
    """Like `shared_options`, without impersonation: in `copy`, --as names the copies."""
    return _namespace_option(change_options(connection_options(command)))


def split_commas(_context: click.Context, _param: click.Parameter, values: tuple[str, ...]) -> tuple[str, ...]:
    """The callback of an option that takes a list, and can be repeated."""
    words = tuple(word.strip() for value in values for word in value.split(","))
    if not all(words):
        raise click.BadParameter("a value is empty")
    return words


def change_options(command: Callable[..., None]) -> Callable[..., None]:
    """The options of `shared_options` that choose neither the cluster nor the namespace."""
    options = (
        yes_option,
        verbose_option,
        dry_run_option("Show the plan and the permissions, and write nothing."),
        click.option("--skip-rbac", is_flag=True, help="Leave the ServiceAccount and its roles to an administrator."),
        click.option(
            "--allow-externally-managed",
            is_flag=True,
            help="Also change or delete the objects that Flux, Argo CD or Helm manages. That tool may undo it.",
        ),
        timeout_option(300, "How long to wait for the controller."),
    )
    for option in reversed(options):
        command = option(command)
    return command
