"""The options that choose the inputs of `plan`, `render`, `explain` and `rbac`."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import TYPE_CHECKING, Any

import click

from copyhold.apis.problems import Invalid
from copyhold.manager.cli.plan.sources import PlanSources, ValuesFile
from copyhold.manager.cli.shared.connection import cluster_options, impersonation
from copyhold.manager.cli.shared.controller_options import with_settings
from copyhold.manager.cli.shared.exit_codes import Misused
from copyhold.manager.cli.shared.family_options import chart_addresses_option, helm_option
from copyhold.manager.cli.shared.options import FILE, file_options
from copyhold.manager.common.frontends import plain
from copyhold.policy.defaults import IMPERSONATION

if TYPE_CHECKING:
    from copyhold.policy.settings import ControllerSettings


files_option = file_options(
    "With a cluster, the objects in the files, including sources and items, count as if they were applied."
)
files_namespace_option = click.option(
    "-n",
    "--namespace",
    "files_namespace",
    default="",
    metavar="NAMESPACE",
    help="The namespace of the objects in the files that name none. As in kubectl, an object in another namespace is an error. "
    "Default: the namespace of the kubeconfig context, or `default`.",
)
validate_option = click.option(
    "--validate/--no-validate",
    default=True,
    show_default=True,
    help="Without a cluster, check the rendered objects against the built-in schemas and the CRDs in the files.",
)

_values_option = click.option(
    "--values",
    "values_file",
    type=FILE,
    metavar="FILE",
    help="A file of values for Copyhold's Helm chart, from which the controller's settings are taken. An omitted value has the "
    "chart's default. Default: the settings that the controller has published in the cluster.",
)

_PLACES = ("paths", "kubeconfig", "context")


def source_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options from which a `PlanSources` is built."""

    @wraps(command)
    def checked(controller: ControllerSettings, values_file: str | None, **given: Any) -> None:
        if impersonation()[0] is not None and PlanSources(**{name: given[name] for name in _PLACES}).offline:
            raise Misused("--as needs a cluster, but -f alone reads none: add --context")
        if values_file == "-" and "-" in given["paths"]:
            raise Misused("--values and -f cannot both read standard input: name a file for one of them")
        values = None if values_file is None else _read_values(values_file)
        command(controller=controller.with_defaults(impersonation=IMPERSONATION), values=values, **given)

    decorated: Callable[..., None] = with_settings(assumed=True)(checked)
    for option in reversed((files_option, cluster_options, _values_option, helm_option, chart_addresses_option)):
        decorated = option(decorated)
    return decorated


def _read_values(path: str) -> ValuesFile:
    from copyhold.manager.dryrun.files import name_of, parse_one, read_text
    from copyhold.policy.chart_values import chart_values

    try:
        text = read_text(path).removeprefix("USER-SUPPLIED VALUES:")  # the first line of `helm get values`
        return ValuesFile(path, chart_values(name_of(path), parse_one(name_of(path), text)))
    except Invalid as problem:
        raise Misused(f"--values: {plain(str(problem))}") from problem
