"""The exceptions of Go templates.

Callers of `parse` and `execute` see `TemplateError`, with Go's message and position. The evaluator adds the position to
`CallError` (a function rejects its arguments) and `Exceeded` (a limit is exceeded), and the function's name to `CallError`.
"""

import re

_BYTES = re.compile("[\udc80-\udcff]")


class TemplateError(Exception):
    """A template fails to parse or to execute.

    `message` is Go's message and may quote a value. `safe` quotes no value. `line` starts at 1, and `column` counts bytes from 0,
    in the text of the template `name`. Line 0 and column -1 mean unknown.
    """

    def __init__(self, message: str, line: int = 0, column: int = -1, name: str = "", *, safe: str = "") -> None:
        # A message may quote invalid UTF-8. Replace it, because the message is logged and written to the status.
        self.message = _BYTES.sub("\ufffd", message)
        self.safe = _BYTES.sub("\ufffd", safe or message)
        super().__init__(self.message)
        self.line = line
        self.column = column
        self.name = name


class CallError(Exception):
    """A function failed. This is the `error` or the panic of the Go function, without a position."""

    def __init__(self, message: str) -> None:
        super().__init__(message)
        self.message = message


class NeedsClock(CallError):
    """A function needs the time or random values, and the execution has none."""


class Exceeded(Exception):
    """A template exceeded its limit on steps, output, depth or value size."""

    def __init__(self, message: str) -> None:
        super().__init__(message)
        self.message = message


__all__ = ["CallError", "Exceeded", "NeedsClock", "TemplateError"]
