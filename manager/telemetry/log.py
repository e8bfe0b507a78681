"""Structured logging, one event per line. These filters run in order and keep object content out of the log, whatever is passed:

_withhold    removes keys that carry content or credentials, at any depth, and lists their names under `withheld`
_plain       keeps strings, numbers and identities, and replaces other values with their type (a repr could show a Secret)
_exception   keeps the type and the frames, and the text only for exception types whose text never has object content
"""

import json as jsonlib
import logging
import math
import sys
import traceback
from collections.abc import Mapping, MutableMapping
from enum import Enum
from pathlib import PurePath
from typing import Any, TextIO

import structlog
from structlog.typing import EventDict, Processor, WrappedLogger

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Key, Ref
from copyhold.apis.problems import Problem

_CONTENT = "data stringdata binarydata body manifest manifests object objects content context params snapshot value values"
_CREDENTIALS = "token accesstoken bearertoken idtoken authorization headers cookie password passwd secret"
_FILES = "privatekey clientkeydata kubeconfig"
WITHHELD = frozenset(f"{_CONTENT} {_CREDENTIALS} {_FILES}".split())
"""The keys that are never logged. The comparison ignores case, `-` and `_`."""

LEVELS = {"debug": logging.DEBUG, "info": logging.INFO, "warning": logging.WARNING, "error": logging.ERROR}
TEXT_BOUND = 2048
"""The maximum number of characters in one text value."""
ITEMS_BOUND = 50
"""The maximum number of entries in one list or mapping."""
DEPTH_BOUND = 4
FRAMES_BOUND = 20

# The exceptions whose text is logged. It is an error number and a file name, or is written never to contain object content.
_SAFE_ERRORS = (Problem, OSError)
_IDENTITIES = (Key, Ref, PurePath, Problem)


def configure(level: str = "info", json: bool | None = None, *, stream: TextIO | None = None) -> None:
    """Send the log of this process to `stream` (default: stderr). `level` is debug, info, warning or error.

    If `json` is None, the format is JSON unless the stream is a terminal. Libraries that use `logging` pass the same filters.
    They always log from warning upwards, because some of them log request bodies at debug. Raises ValueError for another level.
    """
    if level not in LEVELS:
        raise ValueError(f"log level {level!r} is not one of {', '.join(LEVELS)}")
    out = stream or sys.stderr
    as_json = not out.isatty() if json is None else json
    structlog.configure(
        processors=[*CHAIN, _json_line if as_json else _console(colors=out.isatty())],
        wrapper_class=structlog.make_filtering_bound_logger(LEVELS[level]),
        logger_factory=structlog.WriteLoggerFactory(file=out),
        cache_logger_on_first_use=False,
    )
    logging.basicConfig(handlers=[_Forward()], level=logging.WARNING, force=True)


class _Forward(logging.Handler):
    """Forwards the log records of libraries to structlog."""

    def emit(self, record: logging.LogRecord) -> None:
        level = min(max(record.levelno, logging.WARNING), logging.ERROR)
        # The arguments are left out, because an exception or an object among them would be formatted with its content.
        logger = structlog.get_logger(library=record.name)
        logger.log(level, str(record.msg).split("\n", 1)[0], exc_info=record.exc_info)


def _withhold(_: WrappedLogger, __: str, event: EventDict) -> EventDict:
    """Remove the keys that may carry content or credentials, and list their names."""
    names: list[str] = []
    kept = _without(event, names)
    if names:
        kept["withheld"] = sorted(set(names))
    return kept


def _without(value: Mapping[str, Any], names: list[str]) -> dict[str, Any]:
    kept: dict[str, Any] = {}
    for key, inner in value.items():
        if str(key).replace("-", "").replace("_", "").lower() in WITHHELD:
            names.append(_text(str(key), 64))
        else:
            # `exc_info` can be a tuple, which only `_exception` handles.
            kept[key] = inner if key == "exc_info" else _without_inside(inner, names)
    return kept


def _without_inside(value: Any, names: list[str]) -> Any:
    if isinstance(value, Mapping):
        return _without(value, names)
    if isinstance(value, list | tuple | set | frozenset) and not isinstance(value, Key):
        return [_without_inside(inner, names) for inner in value]
    return value


def _plain(_: WrappedLogger, __: str, event: EventDict) -> EventDict:
    """Convert every value to plain data of limited size."""
    return {key: inner if key == "exc_info" else _value(inner, DEPTH_BOUND) for key, inner in event.items()}


def _value(value: Any, depth: int) -> Any:
    if isinstance(value, Enum):
        return _value(value.value, depth)
    if value is None or isinstance(value, bool | int):
        return value
    if isinstance(value, float):
        return value if math.isfinite(value) else str(value)
    if isinstance(value, str):
        return _text(value)
    if isinstance(value, Identity):
        return _text(value.user)
    if isinstance(value, _IDENTITIES):
        return _text(str(value))
    if isinstance(value, bytes | bytearray | memoryview):
        return f"<{len(value)} bytes>"
    if depth and isinstance(value, Mapping):
        return {_text(str(key), 128): _value(inner, depth - 1) for key, inner in list(value.items())[:ITEMS_BOUND]}
    if depth and isinstance(value, list):
        return [_value(inner, depth - 1) for inner in value[:ITEMS_BOUND]]
    return f"<{type(value).__name__}>"


def _text(text: str, bound: int = TEXT_BOUND) -> str:
    """One line of printable text, so that a line break or an escape sequence in a name cannot forge a second event."""
    cut = text if len(text) <= bound else f"{text[:bound]}... ({len(text)} characters)"
    if cut.isprintable():
        return cut
    return "".join(char if char.isprintable() else char.encode("unicode_escape").decode("ascii") for char in cut)


def _exception(_: WrappedLogger, __: str, event: EventDict) -> EventDict:
    """Log an exception's type, its text if that is safe, its causes, and its frames without source lines and variables."""
    given = event.pop("exc_info", None)
    error = sys.exception() if given is True else given[1] if isinstance(given, tuple) else given
    if not isinstance(error, BaseException):
        return event
    frames = traceback.extract_tb(error.__traceback__)[-FRAMES_BOUND:]
    event["raised"] = " from ".join(_describe_error(each) for each in _causes(error))
    event["frames"] = [f"{frame.filename}:{frame.lineno} {frame.name}" for frame in frames]
    return event


def _causes(error: BaseException) -> list[BaseException]:
    chain = [error]
    while (cause := chain[-1].__cause__ or chain[-1].__context__) is not None and cause not in chain and len(chain) < 5:
        chain.append(cause)
    return chain


def _describe_error(error: BaseException) -> str:
    name = type(error).__name__
    return f"{name}: {_text(str(error))}" if isinstance(error, _SAFE_ERRORS) else name


def _json_line(_: WrappedLogger, __: str, event: EventDict) -> str:
    return jsonlib.dumps(event, ensure_ascii=False, separators=(",", ":"))


def _console(*, colors: bool) -> Processor:
    # The default formatter would print local variables, which can contain object content.
    return structlog.dev.ConsoleRenderer(
        colors=colors, timestamp_key="time", exception_formatter=structlog.dev.plain_traceback, pad_event_to=24
    )


def _order_keys(_: WrappedLogger, __: str, event: MutableMapping[str, Any]) -> EventDict:
    """Put the time, the level and the event first, so that raw lines are easy to read."""
    first = {key: event[key] for key in ("time", "level", "event") if key in event}
    return first | {key: value for key, value in event.items() if key not in first}


CHAIN: tuple[Processor, ...] = (
    structlog.contextvars.merge_contextvars,
    structlog.processors.add_log_level,
    structlog.processors.TimeStamper(fmt="iso", utc=True, key="time"),
    _withhold,
    _plain,
    _exception,
    _order_keys,
)
