"""The string functions of cel-go's `ext.Strings`: substrings, search, case, joining and quoting. Indexes count characters."""

from collections.abc import Sequence
from typing import Any, Final

from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.ext.formatting import formatted
from copyhold.policy.cel.library import Function, Library, globally, member
from copyhold.policy.cel.types import DYN, INT, STRING, list_of

SPACES: Final = (
    "\t\n\v\f\r \x85\xa0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000"
)
"""The characters that `trim` removes: Unicode's White_Space. Python's `strip` also removes four control characters."""

_KEEP = "surrogatepass"
_ESCAPES = str.maketrans(
    {"\a": "\\a", "\b": "\\b", "\f": "\\f", "\n": "\\n", "\r": "\\r", "\t": "\\t", "\v": "\\v", "\\": "\\\\", '"': '\\"'}
    | {chr(code): "\ufffd" for code in range(0xD800, 0xE000)}
)
PART = 4  # units for each part of a split string, which takes more memory than its characters
_SHORT = 256  # a backward search for a shorter string is always fast


def char_at(text: str, index: int) -> str:
    """Return the character at `index`, or an empty string if `index` equals the length."""
    if not 0 <= index <= len(text):
        raise CelError("the index is out of range")
    return text[index : index + 1]


def index_of(budget: Budget, text: str, wanted: str, start: int = 0) -> int:
    """Return the first index of `wanted` at or after `start`: -1 if it is not found, and `start` if it is empty.

    A `start` beyond the end is an error, as in the specification. The API server returns -1.
    """
    if not wanted:
        return start
    if not 0 <= start <= len(text):
        raise CelError("the index is out of range")
    budget.read(len(text) + len(wanted))
    return text.find(wanted, start)


def last_index_of(budget: Budget, text: str, wanted: str) -> int:
    """Return the last index of `wanted`, or -1."""
    return last_index_of_until(budget, text, wanted, max(len(text) - 1, 0)) if wanted else len(text)


def last_index_of_until(budget: Budget, text: str, wanted: str, start: int) -> int:
    """Return the last index of `wanted` at or before `start`, or `start` if `wanted` is empty."""
    if not wanted:
        return start
    if not 0 <= start <= len(text):
        raise CelError("the index is out of range")
    if start == len(text):
        return -1
    budget.read(len(text) + len(wanted))
    if len(wanted) < _SHORT:
        return text.rfind(wanted, 0, start + len(wanted))
    # Python searches backwards in quadratic time at worst, and forwards in linear time.
    budget.grow(len(text) + len(wanted))
    found = text[: start + len(wanted)][::-1].find(wanted[::-1])
    return -1 if found < 0 else min(start + len(wanted), len(text)) - found - len(wanted)


def lower_ascii(budget: Budget, text: str) -> str:
    """Convert the letters A to Z to lower case."""
    budget.grow(2 * len(text))
    return text.encode(errors=_KEEP).lower().decode(errors=_KEEP)  # `bytes.lower` changes only ASCII letters


def upper_ascii(budget: Budget, text: str) -> str:
    """Convert the letters a to z to upper case."""
    budget.grow(2 * len(text))
    return text.encode(errors=_KEEP).upper().decode(errors=_KEEP)


def replace(budget: Budget, text: str, old: str, new: str, limit: int = -1) -> str:
    """Replace `old` with `new`, at most `limit` times unless it is negative. An empty `old` matches at every position."""
    budget.read(len(text))
    found = text.count(old)
    times = found if limit < 0 else min(found, limit)
    budget.grow(len(text) + times * max(len(new) - len(old), 0))
    return text.replace(old, new, times)


def split(budget: Budget, text: str, separator: str, limit: int = -1) -> list[str]:
    """Split into at most `limit` parts, unless it is negative. An empty separator splits into characters."""
    if limit == 0:
        return []
    budget.read(len(text))
    parts = text.count(separator) + 1 if separator else len(text)
    parts = parts if limit < 0 else min(parts, limit)
    budget.charge(PART * parts)
    budget.grow(len(text))
    if separator:
        return text.split(separator, parts - 1)
    return [*text[: parts - 1], text[parts - 1 :]] if parts else []


def substring(budget: Budget, text: str, start: int) -> str:
    """Return the characters from `start` to the end."""
    return substring_between(budget, text, start, len(text))


def substring_between(budget: Budget, text: str, start: int, end: int) -> str:
    """Return the characters from `start` (inclusive) to `end` (exclusive)."""
    if start > end:
        raise CelError("a substring cannot end before it starts")
    if start < 0 or end > len(text):
        raise CelError("the index is out of range")
    budget.grow(end - start)
    return text[start:end]


def trim(budget: Budget, text: str) -> str:
    """Remove white space at both ends."""
    budget.grow(len(text))
    return text.strip(SPACES)


def reverse(budget: Budget, text: str) -> str:
    """Return the characters in reverse order."""
    budget.grow(len(text))
    return text[::-1]


def join(budget: Budget, parts: Sequence[Any], separator: str = "") -> str:
    """Join a list of strings with the separator."""
    budget.charge(len(parts))
    if not all(isinstance(part, str) for part in parts):
        raise CelError("only strings can be joined")
    budget.grow(sum(map(len, parts)) + len(separator) * max(len(parts) - 1, 0))
    return separator.join(parts)


def quote(budget: Budget, text: str) -> str:
    """Return the text as a CEL string literal in double quotes."""
    budget.grow(2 * len(text) + 2)
    return f'"{text.translate(_ESCAPES)}"'


_TEXT_INT = (STRING, STRING, INT)

LIBRARY = Library(
    "strings",
    functions=(
        Function("charAt", member((STRING, INT), STRING, char_at)),
        Function("format", member((STRING, list_of(DYN)), STRING, formatted, budget=True)),
        Function(
            "indexOf",
            member((STRING, STRING), INT, index_of, budget=True),
            member(_TEXT_INT, INT, index_of, budget=True),
        ),
        Function(
            "join",
            member((list_of(STRING),), STRING, join, budget=True),
            member((list_of(STRING), STRING), STRING, join, budget=True),
        ),
        Function(
            "lastIndexOf",
            member((STRING, STRING), INT, last_index_of, budget=True),
            member(_TEXT_INT, INT, last_index_of_until, budget=True),
        ),
        Function("lowerAscii", member((STRING,), STRING, lower_ascii, budget=True)),
        Function(
            "replace",
            member((STRING, STRING, STRING), STRING, replace, budget=True),
            member((STRING, STRING, STRING, INT), STRING, replace, budget=True),
        ),
        Function("reverse", member((STRING,), STRING, reverse, budget=True)),
        Function(
            "split",
            member((STRING, STRING), list_of(STRING), split, budget=True),
            member(_TEXT_INT, list_of(STRING), split, budget=True),
        ),
        Function("strings.quote", globally((STRING,), STRING, quote, budget=True)),
        Function(
            "substring",
            member((STRING, INT), STRING, substring, budget=True),
            member((STRING, INT, INT), STRING, substring_between, budget=True),
        ),
        Function("trim", member((STRING,), STRING, trim, budget=True)),
        Function("upperAscii", member((STRING,), STRING, upper_ascii, budget=True)),
    ),
)
