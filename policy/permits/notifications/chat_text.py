"""The lines of a chat message, independent of the service. A plain `str` is Copyhold's own text, and has no markup.

The text of users is escaped and shortened, but a chat client may still link a bare host name.
"""

from collections.abc import Callable, Mapping, Sequence
from itertools import accumulate

from copyhold.apis.values import value_class
from copyhold.policy.permits.status.wording import shorten


@value_class
class Bold:
    """Copyhold's own text, with emphasis."""

    text: str


@value_class
class Quote:
    """Text that a user can influence. The limits in bytes keep the largest message within the size that each service accepts."""

    text: str
    limit: int = 120

    def escaped(self, escapes: Mapping[str, str]) -> str:
        """One printable line with `escapes` applied. It is never blank, because that would break a code span."""
        return shorten(self.text.strip() or '""', self.limit, lambda char: escapes.get(char, char))


@value_class
class Link:
    """A link with Copyhold's own text. The URL has no character that is markup, and is never shortened."""

    text: str
    url: str


Line = tuple[str | Bold | Quote, ...]

LINES_BEFORE_LINK = 2
"""The link follows the headline and the request, because a phone collapses the rest of a long message."""

HTML = {"&": "&amp;", "<": "&lt;", ">": "&gt;"}
BREAK = "\u200b"
"""A zero-width space. It keeps a service from recognizing markup that has no escape."""


def listed(words: Sequence[str], limit: int = 120) -> Line:
    """The first words that fit, and the number of the others."""
    count = max(sum(size <= limit + 2 for size in accumulate(len(word) + 2 for word in words)), 1)
    shown = Quote(", ".join(words[:count]), limit)
    return (shown, f" and {len(words) - count} more") if count < len(words) else (shown,)


def marked_up(line: Line, bold: Callable[[str], str], quote: Callable[[Quote], str]) -> str:
    """A line in the markup of a service."""
    return "".join(
        quote(part) if isinstance(part, Quote) else bold(part.text) if isinstance(part, Bold) else part for part in line
    )


def title_of(lines: Sequence[Line]) -> str:
    """The text for a client that cannot show cards. It has no text of users."""
    return "Copyhold: " + "".join(part.text for part in lines[0] if isinstance(part, Bold))
