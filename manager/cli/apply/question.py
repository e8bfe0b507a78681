"""Asks for the confirmation while the event loop runs."""

import signal

from copyhold.manager.cli.common import at_terminal, confirm


def ask(question: str, *, yes: bool) -> bool:
    """Like `confirm`. The event loop's handler of Ctrl-C would only cancel the task, and leave the prompt open."""
    if yes or not at_terminal():
        return confirm(question, yes=yes)
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        return confirm(question, yes=False)
    finally:
        signal.signal(signal.SIGINT, previous)
