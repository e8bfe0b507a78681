"""The options and the option types that many commands have."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from copyhold.manager.cli.shared.exit_codes import Misused
from copyhold.manager.common.frontends import plain

if TYPE_CHECKING:
    from copyhold.apis.intent import Identity


FILE = click.Path(readable=False, allow_dash=True)
"""The type of a path: a shell completes it, and the command itself reports a file that cannot be read."""


def account(text: str) -> Identity:
    """A ServiceAccount as NAMESPACE/NAME."""
    from copyhold.apis.intent import Identity

    namespace, _, name = text.partition("/")
    if not (namespace and name) or "/" in name:
        raise click.BadParameter(f"{text!r} is not NAMESPACE/NAME")
    return Identity(namespace, name)


yes_option = click.option("--yes", is_flag=True, help="Do not ask for confirmation.")


def file_options(more_help: str = "") -> Callable[[Callable[..., None]], Callable[..., None]]:
    """The options -f and -k. The command gets the argument `paths`. `more_help` continues the help text of -f."""
    text = "A file of manifests, a folder that is read recursively, or - for standard input. Can be repeated."
    files = click.option(
        "-f", "--filename", "paths", multiple=True, type=FILE, metavar="PATH", help=f"{text} {more_help}".strip()
    )
    folders = click.option(
        "-k",
        "--kustomize",
        multiple=True,
        type=FILE,
        metavar="DIR",
        help="A folder with a kustomization.yaml, which is read as with -f. Can be repeated.",
    )

    def decorate(command: Callable[..., None]) -> Callable[..., None]:
        @wraps(command)
        def with_paths(paths: tuple[str, ...], kustomize: tuple[str, ...], **given: Any) -> None:
            from copyhold.manager.dryrun.kustomize import kustomizations_in

            for folder in kustomize:
                if not (folder and kustomizations_in(Path(folder))):
                    raise Misused(f"-k {plain(folder)}: is not a folder with a kustomization.yaml: correct the path, or use -f")
            command(paths=paths + kustomize, **given)

        return files(folders(with_paths))

    return decorate


def dry_run_option[**P, T](what: str) -> Callable[[Callable[P, T]], Callable[P, T]]:
    """The flag `--dry-run`. `what` is its help text."""
    return click.option("--dry-run", is_flag=True, help=f"{what} --dry-run=server means the same.")


class Duration(click.FloatRange):
    """Seconds, from a number or from a Go duration such as `5m`."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """The number of seconds."""
        try:
            number = float(value)
        except ValueError:
            from copyhold.apis.copyhold.duration import seconds

            try:
                number = seconds(f"{value}s" if value[-1:].isdigit() else value)
            except ValueError as error:
                self.fail(f"{value!r} {error}", param, ctx)
        return super().convert(number, param, ctx)


def timeout_option[**P, T](
    default: float | None, what: str, *, shortest: float = 1
) -> Callable[[Callable[P, T]], Callable[P, T]]:
    """The option `--timeout DURATION`, in seconds. `what` is its help text."""
    text = f"{what} Write seconds, or a duration such as 5m."
    return click.option(
        "--timeout", type=Duration(min=shortest), default=default, show_default=True, metavar="DURATION", help=text
    )


verbose_option = click.option("--verbose", is_flag=True, help="List each object of the plan, instead of grouping equal ones.")
