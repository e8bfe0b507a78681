"""The Kubernetes `format.*` library. It accepts the same strings as the API server, but its error messages differ."""

import re
from calendar import monthrange
from collections.abc import Callable, Mapping
from types import MappingProxyType
from typing import ClassVar, Final

from copyhold.apis.values import value_class
from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.ext import url
from copyhold.policy.cel.library import Function, Library, globally, member
from copyhold.policy.cel.types import STRING, Type, list_of, opaque, optional_of
from copyhold.policy.cel.values import ABSENT, Opaque, Optional

TYPE = opaque("kubernetes.NamedFormat")

LABEL: Final = 63  # bytes
SUBDOMAIN: Final = 253

_LABEL = re.compile(r"[a-z0-9](?:[-a-z0-9]*[a-z0-9])?")
_DNS1035_LABEL = re.compile(r"[a-z](?:[-a-z0-9]*[a-z0-9])?")
_SUBDOMAIN = re.compile(r"[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*")
_NAME = re.compile(r"(?:[A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]")
_UUID = re.compile(r"[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}", re.IGNORECASE | re.ASCII)
_BASE64 = re.compile(r"[A-Za-z0-9+/]+={0,2}")
_DATE = re.compile(r"(\d{4})-(\d\d)-(\d\d)", re.ASCII)
_TIME = re.compile(r"(\d\d):(\d\d):(\d\d)(?:.\d+)?(?:z|[+-]\d\d:\d\d)", re.ASCII)

Check = Callable[[str], tuple[str, ...]]


def _pattern_check(pattern: re.Pattern[str], longest: int, sentence: str) -> Check:
    """Build a check for a maximum length in bytes and a pattern. The pattern is not run on a string that is too long."""

    def check(text: str) -> tuple[str, ...]:
        if len(text) > longest or len(text.encode(errors="replace")) > longest:
            return (f"has more than {longest} characters",)
        return () if pattern.fullmatch(text) else (sentence,)

    return check


def _prefix_check(check: Check) -> Check:
    """Adapt a check to a name prefix, which may end with a hyphen."""

    def masked(text: str) -> tuple[str, ...]:
        raw = text.encode(errors="replace")
        # Like the API server, replace the hyphen and the byte before it with `a`. So `a-` and `--` are both valid.
        return check((raw[:-2] + b"a").decode(errors="replace") if len(raw) > 1 and raw.endswith(b"-") else text)

    return masked


def _predicate_check(test: Callable[[str], bool], sentence: str) -> Check:
    return lambda text: () if test(text) else (sentence,)


_label = _pattern_check(_LABEL, LABEL, "is not made of a-z, 0-9 and hyphens, with a letter or digit at both ends")
_dns1035_label = _pattern_check(
    _DNS1035_LABEL, LABEL, "is not made of a-z, 0-9 and hyphens, with a letter first and no hyphen last"
)
_subdomain = _pattern_check(_SUBDOMAIN, SUBDOMAIN, "is not made of labels of a-z, 0-9 and hyphens between dots")
_name = _pattern_check(_NAME, LABEL, "is not made of letters, digits, `-`, `_` and `.`, with a letter or digit at both ends")


def _qualified_name(text: str) -> tuple[str, ...]:
    parts = text.split("/", 2)
    if len(parts) > 2:
        return ("has more than one slash",)
    problems = tuple(f"the part before the slash {problem}" for problem in _subdomain(parts[0])) if len(parts) > 1 else ()
    return problems + tuple(f"the name {problem}" for problem in _name(parts[-1]))


def _label_value(text: str) -> tuple[str, ...]:
    return _name(text) if text else ()


def _uri(text: str) -> tuple[str, ...]:
    found = url.problem(text)
    return () if found is None else (found,)


def is_base64(text: str) -> bool:
    """Return True for non-empty base64 with correct padding."""
    return len(text) % 4 == 0 and _BASE64.fullmatch(text) is not None


def is_date(text: str) -> bool:
    """Return True for a valid date such as 2006-01-02."""
    found = _DATE.fullmatch(text)
    if found is None:
        return False
    year, month, day = map(int, found.groups())
    # Python has no year 0. Like 2000, it is a leap year.
    return 1 <= month <= 12 and 1 <= day <= monthrange(year or 2000, month)[1]


def is_datetime(text: str) -> bool:
    """Return True for a date, a `T` and a time with a zone. Like the API server, ignore the text after a second `T`."""
    parts = text.lower().split("t", 2)
    if len(parts) < 2 or not is_date(parts[0]):
        return False
    found = _TIME.fullmatch(parts[1])
    return found is not None and found[1] <= "23" and found[2] <= "59" and found[3] <= "59"


CHECKS: Final[Mapping[str, Check]] = MappingProxyType(
    {
        "byte": _predicate_check(is_base64, "is not valid base64"),
        "date": _predicate_check(is_date, "is not a valid date"),
        "datetime": _predicate_check(is_datetime, "is not a valid date and time"),
        "dns1035Label": _dns1035_label,
        "dns1035LabelPrefix": _prefix_check(_dns1035_label),
        "dns1123Label": _label,
        "dns1123LabelPrefix": _prefix_check(_label),
        "dns1123Subdomain": _subdomain,
        "dns1123SubdomainPrefix": _prefix_check(_subdomain),
        "labelValue": _label_value,
        "qualifiedName": _qualified_name,
        "uri": _uri,
        "uuid": _predicate_check(lambda text: _UUID.fullmatch(text) is not None, "is not a valid UUID"),
    }
)
"""The check of each format, by name. A check returns the problems that it finds."""


@value_class
class Format(Opaque):
    """A named format as a CEL value."""

    cel: ClassVar[Type] = TYPE

    name: str

    def __str__(self) -> str:
        return self.name


FORMATS: Final = MappingProxyType({name: Format(name) for name in CHECKS})


def named(name: str) -> Optional:
    """The format of this name, if there is one."""
    found = FORMATS.get(name)
    return ABSENT if found is None else Optional(True, found)


def validate(budget: Budget, kind: Format, text: str) -> Optional:
    """Return an optional list of the problems with the text, which is absent if the text is valid."""
    budget.grow(2 * len(text))
    problems = CHECKS[kind.name](text)
    return Optional(True, list(problems)) if problems else ABSENT


def _constant(kind: Format) -> Callable[[], Format]:
    return lambda: kind


LIBRARY = Library(
    "formats",
    functions=(
        *(Function(f"format.{name}", globally((), TYPE, _constant(kind))) for name, kind in FORMATS.items()),
        Function("format.named", globally((STRING,), optional_of(TYPE), named)),
        Function("validate", member((TYPE, STRING), optional_of(list_of(STRING)), validate, budget=True)),
    ),
)
