"""The logging setup of a test. It is global, and commands that run in the test's process change it."""

import logging
import sys
from collections.abc import Iterator
from contextlib import contextmanager

import structlog

_DEFAULTS = structlog.get_config()
# The default tracebacks print all local variables, which blocks a controller for minutes.
_PROCESSORS = [*_DEFAULTS["processors"][:-1], structlog.dev.ConsoleRenderer(exception_formatter=structlog.dev.plain_traceback)]


@contextmanager
def isolated() -> Iterator[None]:
    """Log every level to stderr, and undo what the block configures. Not to stdout, where tests read a command's output."""
    root = logging.getLogger()
    handlers, level = root.handlers[:], root.level
    _reset()
    try:
        yield
    finally:
        _reset()
        root.handlers[:] = handlers
        root.setLevel(level)


def _reset() -> None:
    # Not `reset_defaults()`: a thread that logs right after it would print to stdout.
    structlog.configure(**_DEFAULTS | {"processors": _PROCESSORS, "logger_factory": lambda *_: structlog.PrintLogger(sys.stderr)})
