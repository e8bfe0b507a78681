"""Turns the result or the error of a command into its exit code."""

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import wraps

import click

from copyhold.apis.problems import Problem
from copyhold.manager.cli.shared.outage import error_lines
from copyhold.manager.cli.shared.terminal import say

NEEDS_USER = 3
"""The exit code of `apply`, `status` and `confirm` for a parent that waits for a user."""


class Misused(click.UsageError):
    """A usage error that exits with 1, for commands in which 2 has another meaning."""

    exit_code = 1


@contextmanager
def usage_is_1() -> Iterator[None]:
    """Within the block, a usage error exits with 1 instead of 2."""
    try:
        yield
    except click.UsageError as error:
        raise Misused(error.format_message(), error.ctx) from error


class Strict(click.Command):
    """A command in which a usage error exits with 1, because 2 means something else."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments, and exit with 1 on a usage error."""
        with usage_is_1():
            return super().parse_args(ctx, args)


def failing_plainly[**P](command: Callable[P, int]) -> Callable[P, None]:
    """Exit with the command's return value. A Problem is printed as one line on stderr, and exits with 1."""

    @wraps(command)
    def wrapped(*args: P.args, **options: P.kwargs) -> None:
        debug = bool(click.get_current_context().find_root().params.get("debug"))
        try:
            code = command(*args, **options)
        except Problem as problem:
            if debug:
                raise
            for line in (*error_lines(problem), *getattr(problem, "__notes__", ())):
                say(f"copyhold: {line}")
            code = 1
        except click.ClickException, click.Abort, click.exceptions.Exit, BrokenPipeError:
            raise  # click handles these: usage errors, Ctrl-C, --help and a closed pipe
        except Exception as error:
            if debug:
                raise
            say(f"copyhold: internal error ({type(error).__name__}): run `copyhold --debug ...` for the traceback, and report it")
            code = 1
        sys.exit(code)

    return wrapped
