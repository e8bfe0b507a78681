"""The regular expression functions. As in Go, they use RE2 syntax and match bytes in linear time."""

import re
from collections.abc import Callable, Iterator
from functools import lru_cache
from typing import Any, Final

from copyhold.apis.values import value_class
from copyhold.manager.render.gotemplate.bounds import LONGEST, ExecutionBudget
from copyhold.manager.render.gotemplate.errors import CallError
from copyhold.manager.render.gotemplate.function import Functions, TemplateFunction
from copyhold.manager.render.gotemplate.quote import quote, raw_quotable
from copyhold.manager.render.gotemplate.sprig.table import INT, STRING, growing
from copyhold.manager.render.gotemplate.value import Slice, encoded, string, strings

MEMORY: Final = 4 << 20  # bytes that one compiled pattern may take: `[\\pL\\pN]{1,63}` takes more than one MiB
KEPT: Final = 32  # the size of the pattern cache
REFUSED: Final = 20_000  # steps for an invalid pattern; finding that one is too large takes this long
SOURCE: Final = 1024  # the maximum length of a pattern
SMALL: Final = 64  # up to this many states, RE2 almost always reads each byte only once
STEPS: Final = 8192  # for a small pattern, the states times text bytes that cost one step
STEPS_LARGE: Final = 512  # the same for a large pattern, which may visit each state for each byte
_REFERENCE: Final = re.compile(r"\$(?:\$|\{(\w+)\}|(\w+))?")
_SPECIAL: Final = frozenset(r"\.+*?()|[]{}^$")


@value_class
class Pattern:
    """A pattern and its compiled `re2` program."""

    source: str
    program: Any

    def find(self, budget: ExecutionBudget, data: bytes) -> Iterator[Any]:
        """Yield the matches from left to right. An empty match directly after another match is skipped."""
        at, end, states = 0, -1, int(self.program.programsize)
        while at <= len(data):
            # Charge for all remaining text, because some patterns read beyond their match.
            budget.step(1 + (len(data) - at) * states // (STEPS if states <= SMALL else STEPS_LARGE))
            found = self.program.search(data, at)
            if found is None:
                return
            if found.end() > found.start() or found.start() != end:
                yield found
            end = found.end()
            at = end if end > at else at + _width(data, at)


def _width(data: bytes, at: int) -> int:
    """Return the size in bytes of the character at `at`, or 1 for an invalid byte or the end."""
    length = next((size for size, least in ((4, 0xF0), (3, 0xE0), (2, 0xC0)) if data[at : at + 1] >= bytes([least])), 1)
    try:
        data[at : at + length].decode()
    except UnicodeDecodeError:
        return 1
    return length


def pattern(budget: ExecutionBudget, source: str) -> Pattern:
    """The compiled pattern. Raises CallError with a text like Go's."""
    budget.step(len(source))
    if len(source) > SOURCE:
        raise CallError(f"error parsing regexp: a pattern has at most {SOURCE} characters")
    made = _compile(source)
    if isinstance(made, str):
        budget.step(REFUSED)
        raise CallError(f"error parsing regexp: {made}")
    budget.step(int(made.program.programsize) >> 3)  # charge for compiling, even if it was cached
    return made


@lru_cache(maxsize=KEPT)
def _compile(source: str) -> Pattern | str:
    """Return the compiled pattern, or an error message."""
    import re2  # type: ignore[import-untyped]  # imported late, because most templates have no pattern

    whole = encoded(source)
    try:
        whole.decode()
    except UnicodeDecodeError as error:
        return f"invalid UTF-8: `{string(whole[error.start :])}`"
    if _any_byte(source):
        return r"invalid escape sequence: `\C`"
    options = re2.Options()
    options.log_errors = False
    options.max_mem = MEMORY
    try:
        return Pattern(source, re2.compile(whole, options))
    except re2.error as error:
        said = error.args[0] if error.args else ""
        reason = said.decode(errors="replace") if isinstance(said, bytes) else str(said)
        return _reason(reason)


def _any_byte(source: str) -> bool:
    """Return True if the pattern contains the escape that matches a single byte, which could split a character."""
    return "\\C" in source.replace("\\\\", "")


_WORDS: Final = {
    "missing )": "missing closing )",
    "missing ]": "missing closing ]",
    "bad repetition operator": "invalid nested repetition operator",
    "no argument for repetition operator": "missing argument to repetition operator",
    "invalid repetition size": "invalid repeat count",
    "invalid named capture group": "invalid named capture",
    "invalid perl operator": "invalid or unsupported Perl syntax",
    "trailing \\": "trailing backslash at end of expression",
}


def _reason(said: str) -> str:
    """Convert RE2's error message to Go's, such as `missing )` to `missing closing )`."""
    what, _, where = said.partition(": ")
    return f"{_WORDS.get(what, what)}: `{where}`"


def _must_compile(budget: ExecutionBudget, source: str) -> Pattern:
    """Compile the pattern. For an invalid one, raise the panic message of Go's `MustCompile`."""
    try:
        return pattern(budget, source)
    except CallError as error:
        raise CallError(f"regexp: Compile({_quote_pattern(source)}): {error.message}") from None


def _quote_pattern(source: str) -> str:
    return f"`{source}`" if raw_quotable(source) else quote(source)


def _must_variant(name: str, call: Callable[..., Any], *takes: str) -> TemplateFunction:
    """Declare a function that returns an error in Go for an invalid pattern."""

    def failing(budget: ExecutionBudget, source: str, *arguments: Any) -> Any:
        return call(budget, pattern(budget, source), *arguments)

    return growing(name, failing, *takes)


def _with_must_variant(name: str, call: Callable[..., Any], *takes: str) -> tuple[TemplateFunction, TemplateFunction]:
    """Declare a function that panics in Go for an invalid pattern, and its `must` variant that returns an error."""

    def panicking(budget: ExecutionBudget, source: str, *arguments: Any) -> Any:
        return call(budget, _must_compile(budget, source), *arguments)

    return growing(name, panicking, *takes), _must_variant(f"must{name[0].upper()}{name[1:]}", call, *takes)


def _match(budget: ExecutionBudget, regex: Pattern, text: str) -> bool:
    return next(regex.find(budget, encoded(text)), None) is not None


def _match_or_false(budget: ExecutionBudget, source: str, text: str) -> bool:
    try:
        regex = pattern(budget, source)
    except CallError:
        return False
    return _match(budget, regex, text)


def _first(budget: ExecutionBudget, regex: Pattern, text: str) -> str:
    found = next(regex.find(budget, encoded(text)), None)
    return string(found.group()) if found else ""


def _spans(budget: ExecutionBudget, regex: Pattern, data: bytes, most: int) -> Iterator[tuple[int, int]]:
    for number, found in enumerate(regex.find(budget, data)):
        if number == most:
            return
        yield found.span()


def _all(budget: ExecutionBudget, regex: Pattern, text: str, most: int) -> Slice:
    data = encoded(text)
    found = strings(string(data[start:end]) for start, end in _spans(budget, regex, data, most))
    return found or Slice(element=STRING, nil=True)


def _split(budget: ExecutionBudget, regex: Pattern, text: str, most: int) -> Slice:
    if most == 0:
        return Slice(element=STRING, nil=True)
    data = encoded(text)
    if regex.source and not data:
        return strings([""])
    parts: list[str] = []
    begin = end = 0
    for start, stop in _spans(budget, regex, data, most):
        if most > 0 and len(parts) == most - 1:
            break
        end = start
        if stop != 0:
            parts.append(string(data[begin:end]))
        begin = stop
    if end != len(data):
        parts.append(string(data[begin:]))
    return strings(parts)


def _replace_literally(budget: ExecutionBudget, regex: Pattern, text: str, replacement: str) -> str:
    return _substitute(budget, regex, text, [encoded(replacement)])


def _replace(budget: ExecutionBudget, regex: Pattern, text: str, replacement: str) -> str:
    return _substitute(budget, regex, text, _template(replacement))


def _substitute(budget: ExecutionBudget, regex: Pattern, text: str, parts: list[bytes | str]) -> str:
    """Replace each match with `parts`, in which bytes are literal text and strings are group names."""
    groups = dict(regex.program.groupindex)
    data = encoded(text)
    pieces: list[bytes] = []
    size = last = 0
    for found in regex.find(budget, data):
        budget.step(len(parts))
        made = (part if isinstance(part, bytes) else _group(found, groups, part) for part in parts)
        pieces += [data[last : found.start()], *made]
        size += sum(map(len, pieces[-1 - len(parts) :]))
        if size > LONGEST:
            break
        last = found.end()
    budget.take(size)
    return string(b"".join([*pieces, data[last:]]))


def _group(found: Any, groups: dict[Any, int], name: str) -> bytes:
    number = int(name) if name.isdecimal() and len(name) < 10 else groups.get(name, groups.get(name.encode(), -1))
    if not 0 <= number <= found.re.groups:
        return b""
    return bytes(found.group(number) or b"")


def _template(text: str) -> list[bytes | str]:
    """Split a replacement into literal text (bytes) and the names of groups such as `$1` or `${name}` (strings)."""
    parts: list[bytes | str] = []
    last = 0
    for found in _REFERENCE.finditer(text):
        parts.append(encoded(text[last : found.start()]))
        name = found[1] or found[2]
        parts.append(name or b"$")
        last = found.end()
    return [*parts, encoded(text[last:])]


def _quote_meta(budget: ExecutionBudget, text: str) -> str:
    budget.take(2 * len(text))
    budget.step(len(text))
    return "".join(f"\\{character}" if character in _SPECIAL else character for character in text)


FUNCTIONS: Functions = {
    function.name: function
    for function in (
        growing("regexMatch", _match_or_false, STRING, STRING),
        _must_variant("mustRegexMatch", _match, STRING, STRING),
        *_with_must_variant("regexFind", _first, STRING, STRING),
        *_with_must_variant("regexFindAll", _all, STRING, STRING, INT),
        *_with_must_variant("regexReplaceAll", _replace, STRING, STRING, STRING),
        *_with_must_variant("regexReplaceAllLiteral", _replace_literally, STRING, STRING, STRING),
        *_with_must_variant("regexSplit", _split, STRING, STRING, INT),
        growing("regexQuoteMeta", _quote_meta, STRING),
    )
}
