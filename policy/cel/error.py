"""`CelError`, raised for an invalid expression or a failed evaluation."""


class CelError(Exception):
    """An invalid expression or a failed evaluation. `line` and `column` start at 1; 0 means unknown.

    The message of a failed evaluation never contains a value, which could come from a Secret. Functions raise the error with only
    a message, and the compiler adds the position of the call. `others` are the remaining errors, in source order.
    """

    def __init__(self, message: str, line: int = 0, column: int = 0, others: tuple[CelError, ...] = ()) -> None:
        super().__init__(message)
        self.message = message
        self.line = line
        self.column = column
        self.others = others

    def __str__(self) -> str:
        return f"line {self.line}, column {self.column}: {self.message}" if self.line else self.message


class Exhausted(CelError):
    """The budget is used up. Unlike other errors, this one is never absorbed by `&&`, `||` or a comprehension."""
