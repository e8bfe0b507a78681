"""Go's `time.Time` and the types that its methods return: months, weekdays and durations."""

from collections.abc import Callable
from typing import Any, ClassVar, Final

from copyhold.apis import go_duration
from copyhold.apis.values import value_class
from copyhold.manager.render.gotemplate.function import CallContext, Functions, TemplateFunction
from copyhold.manager.render.gotemplate.sprig import layouts
from copyhold.manager.render.gotemplate.sprig.moments import MONTHS, WEEKDAYS, ZERO, Moment
from copyhold.manager.render.gotemplate.sprig.objects import JsonObject
from copyhold.manager.render.gotemplate.sprig.table import INT, STRING, TIME, method
from copyhold.manager.render.gotemplate.value import Int64, NamedInt

SPAN: Final = "time.Duration"
_SECOND: Final = 1_000_000_000
_LONGEST: Final = (1 << 63) - 1


class Month(NamedInt):
    """A `time.Month`; January is 1."""

    gotype = "time.Month"
    kind = "int"
    bits = 64

    def text(self) -> str:
        """Its English name."""
        return MONTHS[self - 1] if 1 <= self <= 12 else f"%!Month({int(self) % (1 << 64)})"


class Weekday(NamedInt):
    """A `time.Weekday`; Sunday is 0."""

    gotype = "time.Weekday"
    kind = "int"
    bits = 64

    def text(self) -> str:
        """Its English name."""
        return WEEKDAYS[self] if 0 <= self <= 6 else f"%!Weekday({int(self) % (1 << 64)})"


class GoDuration(NamedInt):
    """A `time.Duration`, in nanoseconds."""

    gotype = SPAN
    kind = "int64"
    bits = 64

    def text(self) -> str:
        """As `1h2m3.5s`."""
        return go_duration.written(self)


@value_class
class Time(JsonObject):
    """A `time.Time`."""

    moment: Moment

    gotype: ClassVar[str] = "time.Time"

    def text(self) -> str:
        """The time in Go's default format."""
        return layouts.written(self.moment, "2006-01-02 15:04:05.999999999 -0700 MST")

    def json(self) -> str:
        """In the format of RFC 3339."""
        return layouts.written(self.moment, "2006-01-02T15:04:05.999999999Z07:00")


def _text(name: str) -> TemplateFunction:
    return method(name, lambda value: value.text())


def _on_moments(call: Callable[..., Any]) -> Callable[..., Any]:
    """Adapt a function of Moments to a function of Times."""
    return lambda time, *others: call(time.moment, *(other.moment for other in others))


def _format(context: CallContext, time: Time, layout: str) -> str:
    context.budget.step(len(layout))
    made = layouts.written(time.moment, layout)
    context.budget.take(len(made))
    return made


def _whole_units(size: int, unit: int) -> int:
    """Divide by `unit`, rounding toward zero."""
    return abs(size) // unit * (-1 if size < 0 else 1)


def _in_units(unit: int) -> Callable[[GoDuration], float]:
    """Build the method that returns a duration in units of `unit` seconds."""

    def parts(span: GoDuration) -> float:
        whole = _whole_units(span, unit * _SECOND)
        return whole + (int(span) - whole * unit * _SECOND) / (unit * _SECOND)

    return parts


def _clamp_duration(size: int) -> GoDuration:
    return GoDuration(min(max(size, -_LONGEST - 1), _LONGEST))


def _round_to_unit(size: int, unit: int) -> int:
    """Round to the nearest multiple of `unit`, with halves rounded up."""
    rest = size % unit
    return size - rest + (unit if 2 * rest >= unit else 0)


def _truncate_span(span: GoDuration, unit: int) -> GoDuration:
    return GoDuration(_whole_units(span, unit) * unit) if unit > 0 else span


def _round_span(span: GoDuration, unit: int) -> GoDuration:
    return _clamp_duration(_round_to_unit(abs(span), unit) * (-1 if span < 0 else 1)) if unit > 0 else span


def _truncate(time: Time, unit: int) -> Time:
    return Time(time.moment.moved(-((time.moment.total - ZERO.total) % unit))) if unit > 0 else time


def _round(time: Time, unit: int) -> Time:
    since = time.moment.total - ZERO.total
    return Time(time.moment.moved(_round_to_unit(since, unit) - since)) if unit > 0 else time


def _compare(one: Moment, other: Moment) -> int:
    return (one.total > other.total) - (one.total < other.total)


def _by_name(*methods: TemplateFunction) -> Functions:
    return {each.name: each for each in methods}


Month.methods = Weekday.methods = _by_name(_text("String"))

GoDuration.methods = _by_name(
    _text("String"),
    method("Hours", _in_units(3600)),
    method("Minutes", _in_units(60)),
    method("Seconds", _in_units(1)),
    method("Milliseconds", lambda span: Int64(_whole_units(span, 1_000_000))),
    method("Microseconds", lambda span: Int64(_whole_units(span, 1000))),
    method("Nanoseconds", Int64),
    method("Abs", lambda span: _clamp_duration(abs(span))),
    method("Round", _round_span, SPAN),
    method("Truncate", _truncate_span, SPAN),
)

Time.methods = _by_name(
    _text("String"),
    method("Year", _on_moments(lambda moment: moment.date.year)),
    method("Month", _on_moments(lambda moment: Month(moment.date.month))),
    method("Day", _on_moments(lambda moment: moment.date.day)),
    method("Weekday", _on_moments(lambda moment: Weekday(moment.weekday))),
    method("YearDay", _on_moments(lambda moment: moment.yearday)),
    method("Hour", _on_moments(lambda moment: moment.clock[0])),
    method("Minute", _on_moments(lambda moment: moment.clock[1])),
    method("Second", _on_moments(lambda moment: moment.clock[2])),
    method("Nanosecond", _on_moments(lambda moment: moment.nanos)),
    method("Unix", _on_moments(lambda moment: Int64(moment.seconds))),
    method("UnixMilli", _on_moments(lambda moment: Int64(moment.total // 1_000_000))),
    method("UnixMicro", _on_moments(lambda moment: Int64(moment.total // 1000))),
    method("UnixNano", _on_moments(lambda moment: Int64(moment.total))),
    method("UTC", _on_moments(lambda moment: Time(Moment(moment.seconds, moment.nanos)))),
    method("Local", _on_moments(lambda moment: Time(Moment(moment.seconds, moment.nanos)))),
    method("IsZero", _on_moments(lambda moment: moment.total == ZERO.total)),
    TemplateFunction("Format", _format, (STRING,)),
    method("Add", lambda time, span: Time(time.moment.moved(span)), SPAN),
    method("AddDate", lambda time, *count: Time(time.moment.later(*count)), INT, INT, INT),
    method("Sub", _on_moments(lambda moment, other: _clamp_duration(moment.total - other.total)), TIME),
    method("Before", _on_moments(lambda moment, other: moment.total < other.total), TIME),
    method("After", _on_moments(lambda moment, other: moment.total > other.total), TIME),
    method("Equal", _on_moments(lambda moment, other: moment.total == other.total), TIME),
    method("Compare", _on_moments(_compare), TIME),
    method("Round", _round, SPAN),
    method("Truncate", _truncate, SPAN),
)

__all__ = ["SPAN", "GoDuration", "Month", "Time", "Weekday"]
