"""Shortens texts and lists to a number of bytes, for the status, the audit trail and notifications."""

from collections.abc import Callable, Sequence
from itertools import accumulate

_ELLIPSIS = "..."


def shorten(text: str, limit: int, escape: Callable[[str], str]) -> str:
    """One printable line of at most `limit` bytes. `escape` is applied to each printable character, and is never cut in half."""
    pieces = [escape(char) if char.isprintable() else char.encode("unicode_escape").decode() for char in text[: limit + 1]]
    size = len("".join(pieces).encode())
    if size <= limit:
        return "".join(pieces)
    while size > limit - len(_ELLIPSIS):
        size -= len(pieces.pop().encode())
    return "".join(pieces) + _ELLIPSIS


def join_within(texts: Sequence[str], limit: int, total: int = 0) -> str:
    """The first texts that fit in about `limit` bytes, and the number of the others. `total` includes texts that are omitted."""
    short = [shorten(text, min(limit, 400), str) for text in texts]
    count = sum(size <= limit + 2 for size in accumulate(len(text.encode()) + 2 for text in short))
    more = max(total, len(texts)) - count
    return ", ".join(short[:count]) + (f" and {more} more" if more else "")
