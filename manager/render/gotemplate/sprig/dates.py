"""The date and duration functions. The local time zone is always UTC."""

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any, Final

from copyhold.apis import go_duration
from copyhold.manager.render.gotemplate.errors import CallError, Exceeded
from copyhold.manager.render.gotemplate.function import CallContext, Functions, TemplateFunction
from copyhold.manager.render.gotemplate.sprig import layouts, readings
from copyhold.manager.render.gotemplate.sprig.moments import ZERO, Moment
from copyhold.manager.render.gotemplate.sprig.numbers import parsed, wrapped
from copyhold.manager.render.gotemplate.sprig.table import STRING, TIME, plain, slow
from copyhold.manager.render.gotemplate.sprig.times import Time
from copyhold.manager.render.gotemplate.value import ANY, Int32, Int64

_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_LONGEST: Final = 1024
_SECOND: Final = 1_000_000_000
_DAY: Final = "2006-01-02"


def now(context: CallContext) -> Time:
    """The time of the execution."""
    since = context.now() - _EPOCH
    context.budget.uses_time = True
    return Time(Moment(since // timedelta(seconds=1), since.microseconds * 1000))


def _moment(context: CallContext, value: Any, *types: type[int]) -> Moment:
    """Convert a time, or an integer of Unix seconds. Any other value means the time of the execution."""
    if isinstance(value, Time):
        return value.moment
    return Moment(int(value)) if type(value) in types else now(context).moment


def date_in_zone(context: CallContext, layout: str, value: Any, zone: str) -> str:
    """Format the date with a layout, in a time zone."""
    context.budget.step(24)  # the zone database may be read
    return layouts.written(_moment(context, value, Int64, int, Int32).within(zone), layout)


def date(context: CallContext, layout: str, value: Any) -> str:
    """Format the date with a layout, in UTC."""
    return date_in_zone(context, layout, value, "Local")


def _html_date(context: CallContext, value: Any) -> str:
    return date(context, _DAY, value)


def _html_date_in_zone(context: CallContext, value: Any, zone: str) -> str:
    return date_in_zone(context, _DAY, value, zone)


def _check_length(*texts: str) -> None:
    """Raise Exceeded for a very long date, layout or duration, because parsing them is slow."""
    if max(map(len, texts)) > _LONGEST:
        raise Exceeded(f"a date, a layout or a duration can have at most {_LONGEST} characters")


def _modify(span: str, time: Time) -> Time:
    _check_length(span)
    try:
        return Time(time.moment.moved(go_duration.read(span)))
    except ValueError as error:
        raise CallError(str(error)) from None


def _modify_or_keep(span: str, time: Time) -> Time:
    try:
        return _modify(span, time)
    except CallError:
        return time


def _since(context: CallContext, moment: Moment) -> int:
    span = now(context).moment.total - moment.total
    return min(max(span, -(1 << 63)), (1 << 63) - 1)


def ago(context: CallContext, value: Any) -> str:
    """Return the time elapsed since the value, rounded to seconds."""
    span = _since(context, _moment(context, value, Int64, int))
    seconds, rest = divmod(abs(span), _SECOND)
    whole = (seconds + (2 * rest >= _SECOND)) * _SECOND
    return go_duration.written(whole if span >= 0 else -whole)


def duration(value: Any) -> str:
    """Format a number of seconds as a duration. As in sprig, only a string or an int64 counts; an `int` gives `0s`."""
    seconds = 0
    if isinstance(value, str):
        number = parsed(value, 10) or 0
        seconds = min(max(number, -(1 << 63)), (1 << 63) - 1)
    elif isinstance(value, Int64):
        seconds = value
    return go_duration.written(wrapped(seconds * _SECOND))


_ROUND: Final = (("y", 365 * 86_400), ("mo", 30 * 86_400), ("d", 86_400), ("h", 3600), ("m", 60), ("s", 1))


def duration_round(context: CallContext, value: Any) -> str:
    """Format a duration in its largest unit, without a sign. The value is a string, nanoseconds, or a time to count from."""
    size = abs(_span(context, value))
    for unit, seconds in _ROUND:
        if size > seconds * _SECOND:
            return f"{size // (seconds * _SECOND)}{unit}"
    return "0s"


def _span(context: CallContext, value: Any) -> int:
    if isinstance(value, Time):
        return _since(context, value.moment)
    if isinstance(value, Int64):
        return value
    if not isinstance(value, str):
        return 0
    _check_length(value)
    try:
        return go_duration.read(value)
    except ValueError:
        return 0


def _read(layout: str, text: str) -> Time:
    _check_length(layout, text)
    try:
        return Time(readings.read(layout, text))
    except readings.Unread as error:
        raise CallError(str(error)) from None


def _read_or_zero(layout: str, text: str) -> Time:
    try:
        return _read(layout, text)
    except CallError:
        return Time(ZERO)


def _clock_function(name: str, call: Callable[..., Any], *takes: str) -> TemplateFunction:
    """Declare a function that uses the time of the execution. It is charged for its string arguments and its result."""

    def charged(context: CallContext, *arguments: Any) -> Any:
        context.budget.step(sum(len(argument) for argument in arguments if isinstance(argument, str)))
        made = call(context, *arguments)
        context.budget.take(len(made) if isinstance(made, str) else 0)
        return made

    return TemplateFunction(name, charged, takes)


FUNCTIONS: Functions = {
    function.name: function
    for function in (
        _clock_function("now", now),
        _clock_function("date", date, STRING, ANY),
        _clock_function("dateInZone", date_in_zone, STRING, ANY, STRING),
        _clock_function("date_in_zone", date_in_zone, STRING, ANY, STRING),
        _clock_function("htmlDate", _html_date, ANY),
        _clock_function("htmlDateInZone", _html_date_in_zone, ANY, STRING),
        _clock_function("ago", ago, ANY),
        _clock_function("durationRound", duration_round, ANY),
        plain("duration", duration, ANY),
        plain("dateModify", _modify_or_keep, STRING, TIME),
        plain("date_modify", _modify_or_keep, STRING, TIME),
        plain("mustDateModify", _modify, STRING, TIME),
        plain("must_date_modify", _modify, STRING, TIME),
        slow("toDate", _read_or_zero, STRING, STRING),
        slow("mustToDate", _read, STRING, STRING),
        plain("unixEpoch", lambda time: str(time.moment.seconds), TIME),
    )
}
