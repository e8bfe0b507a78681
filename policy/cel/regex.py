"""Matches regular expressions in linear time with RE2 and a limited cache. The cost depends on text and pattern size."""

import re
from typing import Any, Final

from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.error import CelError

MEMORY = 1 << 20  # bytes that one compiled pattern may take
LONGEST = 4096  # the maximum length of a pattern
CACHED = 512
CLASSES = 64  # the maximum number of Unicode classes (`\pL`); RE2 needs 0.1 ms to parse each
COMPILING = 500  # units for compiling a pattern, in addition to its length
STATE: Final = 20  # units for each state of a compiled pattern
TOO_LARGE: Final = 500_000  # units for a failed attempt to compile a pattern that needs more than MEMORY
STEPS: Final = 7  # pattern states times characters per unit, in the worst case
SMALL: Final = 10  # up to this many states, RE2 caches every combination and needs one step per character

_ANY_BYTE = re.compile(r"(?<!\\)(?:\\\\)*\\C")  # `\C`, but not a C after an escaped backslash


def pattern(text: str, *, groups: bool = False) -> Any:
    """Return the compiled `re2` pattern. Groups cost time, so they capture only if `groups` is set.

    Raises CelError for an invalid pattern.
    """
    found = _compiled.get((text, groups))
    if found is None:
        if len(text) > LONGEST:
            raise CelError(f"a regular expression has at most {LONGEST} characters")
        if len(_compiled) >= CACHED:
            _compiled.clear()  # an expression keeps generating new patterns; other patterns are compiled again
        found = _compiled[text, groups] = _compile(text, groups)
    return found


_compiled: dict[tuple[str, bool], Any] = {}


class _TooLarge(CelError):
    """RE2 rejected the pattern as too large, which takes a long time."""


def _compile(text: str, groups: bool) -> Any:
    import re2  # type: ignore[import-untyped]  # imported late, because most expressions have no pattern

    if _ANY_BYTE.search(text):
        raise CelError(r"a regular expression cannot use \C, because it can match part of a character")
    if text.count(r"\p") + text.count(r"\P") > CLASSES:
        raise CelError(f"a regular expression has at most {CLASSES} classes of Unicode")
    options = re2.Options()
    options.log_errors = False
    options.max_mem = MEMORY
    options.never_capture = not groups
    try:
        return re2.compile(text, options)
    except re2.error as error:
        kind = _TooLarge if "too large" in str(error) else CelError
        raise kind("the regular expression is malformed or too large") from error


def ready(budget: Budget, text: str, source: str, *, groups: bool = False) -> Any:
    """Return the compiled pattern `source`, and charge for running it once over `text`.

    Kubernetes charges a tenth of the text length times a quarter of the pattern length. A large pattern costs more here, because
    matching takes the text length times the number of states, and `a{900}` has 900 states. Compiling an uncached pattern is
    charged too. Literal patterns are cached when their expression is compiled.
    """
    budget.charge((len(text) // 10 + 1) * (len(source) // 4 + 1))
    found = _compiled.get((source, groups)) or _compile_and_charge(budget, source, groups)
    if groups or found.programsize > SMALL:
        budget.charge(len(text) * int(found.programsize) // STEPS)
    return found


def _compile_and_charge(budget: Budget, source: str, groups: bool) -> Any:
    """Compile a new pattern. Charge for its length first, and for its states when their number is known."""
    budget.charge(COMPILING + 20 * len(source))
    try:
        found = pattern(source, groups=groups)
    except _TooLarge:
        budget.charge(TOO_LARGE)
        raise
    budget.charge(STATE * int(found.programsize))
    return found


def matches(budget: Budget, text: str, source: str) -> bool:
    """Return True if the pattern matches anywhere in the text."""
    return ready(budget, text, source).search(text) is not None
