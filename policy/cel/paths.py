"""Builds the closures that read a variable, a frame slot or another value, followed by a chain of fields."""

from datetime import datetime
from typing import Any

from copyhold.policy.cel import operators
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.frame import BINDINGS, Closure, Frame, SourceText
from copyhold.policy.cel.times import from_datetime
from copyhold.policy.cel.values import normal

_FAILURES = (KeyError, TypeError, IndexError)  # after these errors of a lookup, the slow path decides


def converted(name: str, source: SourceText, at: int) -> Closure:
    """Build the closure that reads a timestamp or duration variable, which may be bound to a datetime or timedelta."""

    def run(frame: Frame) -> Any:
        try:
            value = frame[BINDINGS][name]
        except KeyError:
            raise source.error(f"the variable `{name}` has no value", at) from None
        return from_datetime(value) if type(value) is datetime else normal(value)

    return run


def path(root: Closure | str | int, fields: tuple[str, ...], source: SourceText, at: int) -> Closure:
    """Build the closure that reads a chain of fields. The lookups are unrolled for common path lengths."""

    def slow(frame: Frame) -> Any:
        value = _read_root(root, frame, source, at)
        try:
            for field in fields:
                value = operators.select(value, field)
        except CelError as error:
            raise source.located(error, at) from None
        return value

    if isinstance(root, str):
        return _path_of_variable(root, fields, slow)
    if isinstance(root, int):
        return _path_of_slot(root, fields, slow)
    return _path_of_value(root, fields, source, at)


def _read_root(root: Closure | str | int, frame: Frame, source: SourceText, at: int) -> Any:
    if isinstance(root, int):
        return frame[root]
    if isinstance(root, str):
        try:
            return frame[BINDINGS][root]
        except KeyError:
            raise source.error(f"the variable `{root}` has no value", at) from None
    return root(frame)


def _path_of_variable(name: str, fields: tuple[str, ...], slow: Closure) -> Closure:
    match fields:
        case ():

            def run(frame: Frame) -> Any:
                try:
                    return frame[1][name]
                except KeyError:
                    return slow(frame)

        case (a,):

            def run(frame: Frame) -> Any:
                try:
                    return frame[1][name][a]
                except _FAILURES:
                    return slow(frame)

        case (a, b):

            def run(frame: Frame) -> Any:
                try:
                    return frame[1][name][a][b]
                except _FAILURES:
                    return slow(frame)

        case (a, b, c):

            def run(frame: Frame) -> Any:
                try:
                    return frame[1][name][a][b][c]
                except _FAILURES:
                    return slow(frame)

        case _:

            def run(frame: Frame) -> Any:
                try:
                    value = frame[1][name]
                    for field in fields:
                        value = value[field]
                except _FAILURES:
                    return slow(frame)
                return value

    return run


def _path_of_slot(slot: int, fields: tuple[str, ...], slow: Closure) -> Closure:
    match fields:
        case ():

            def run(frame: Frame) -> Any:
                return frame[slot]

        case (a,):

            def run(frame: Frame) -> Any:
                try:
                    return frame[slot][a]
                except _FAILURES:
                    return slow(frame)

        case (a, b):

            def run(frame: Frame) -> Any:
                try:
                    return frame[slot][a][b]
                except _FAILURES:
                    return slow(frame)

        case _:

            def run(frame: Frame) -> Any:
                try:
                    value = frame[slot]
                    for field in fields:
                        value = value[field]
                except _FAILURES:
                    return slow(frame)
                return value

    return run


def _path_of_value(root: Closure, fields: tuple[str, ...], source: SourceText, at: int) -> Closure:
    def run(frame: Frame) -> Any:
        value = root(frame)
        try:
            for field in fields:
                value = value[field] if type(value) is dict and field in value else operators.select(value, field)
        except CelError as error:
            raise source.located(error, at) from None
        return value

    return run
