"""Prints to the terminal, asks for a confirmation, and shows the progress of a slow command."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from typing import TYPE_CHECKING

import click

from copyhold.manager.common.frontends import plain

if TYPE_CHECKING:
    from asyncio import TimerHandle

    from rich.status import Status
    from rich.text import Text

PROGRESS_DELAY = 1.0
"""Seconds before a slow command shows its progress on a terminal."""


def say(text: str) -> None:
    """Print one line on stderr."""
    click.echo(plain(text), err=True)


def put(lines: Iterable[tuple[str, str]]) -> None:
    """Print styled lines on stdout, with control characters replaced."""
    if not sys.stdout.isatty() and "FORCE_COLOR" not in os.environ:  # rich takes long to import, and to print many lines
        for text, _ in lines:
            click.echo(plain(text))
        return
    from rich.console import Console
    from rich.text import Text

    console = Console(highlight=False, soft_wrap=True)
    for text, style in lines:
        console.print(Text(plain(text), style=style))


def at_terminal() -> bool:
    """Whether standard input is a terminal, so that the user can be prompted."""
    return sys.stdin.isatty()


def confirm(question: str, *, yes: bool) -> bool:
    """Ask for confirmation, unless `yes` is set. Without a terminal, print an error and return False."""
    if yes:
        return True
    if not at_terminal():
        say("copyhold: not confirmed: standard input is not a terminal, so add --yes")
        return False
    return click.confirm(question, default=False, err=True)


class Progress:
    """Shows the current step on stderr if a command is slow. It prints nothing unless stderr is a terminal."""

    def __init__(self) -> None:
        self._text = ""
        self._timer: TimerHandle | None = None
        self._status: Status | None = None

    def __call__(self, text: str) -> None:
        """Set the text of the current step."""
        self._text = text

    def __rich__(self) -> Text:
        from rich.text import Text

        return Text(plain(self._text))

    def _show(self) -> None:
        from rich.console import Console

        self._status = Console(stderr=True, highlight=False).status(self)
        self._status.start()

    def __enter__(self) -> Progress:
        import asyncio

        if sys.stderr.isatty():
            self._timer = asyncio.get_running_loop().call_later(PROGRESS_DELAY, self._show)
        return self

    def __exit__(self, *_: object) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if self._status is not None:
            self._status.stop()


def say_warning(text: str) -> None:
    """Show a warning about the kubeconfig or from the API server, as kubectl does."""
    say(f"Warning: {text}")
