"""Handles the texts that contain a generated value, such as a URL with a password."""

import re
from base64 import b64decode
from typing import Any

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.stakater.generated.values import encode

MIN_SEARCHED_LENGTH = 8
"""A shorter value is not searched in other fields, because it could be there by chance."""

MAX_SEARCHED_VALUES = 64
"""The number of values that are searched in other fields. It limits the time for a template with thousands of them."""

MAX_GROWTH = 4 << 20
"""The characters that longer values may add to the fields that quote them. A tenant can choose both the value and the quotes."""

MAX_WORD_GROWTH = 1024
"""A text that is longer than twice the rendered one by this much is not split into words. A tenant can choose its length."""

_WORD = re.compile(r"([\w+/=.$-]+)")  # base64, a UUID and a password hash are one word each


class Substitution:
    """Replaces generated values, and their base64, inside other values."""

    def __init__(self) -> None:
        self._pairs: dict[str, str] = {}
        self._growth = 0

    def add(self, old: Any, new: Any) -> None:
        """Replace `old` from now on, if it is a text that is long enough."""
        if not isinstance(old, str) or not isinstance(new, str):
            return
        if len(old) >= MIN_SEARCHED_LENGTH and len(self._pairs) < 2 * MAX_SEARCHED_VALUES:
            self._pairs.setdefault(old, new)
            self._pairs.setdefault(encode(old), encode(new))

    def affects(self, value: Any) -> bool:
        """Whether a value quotes one of the added values."""
        return isinstance(value, str) and (self._occurs_in(value) or self._occurs_in(_decode(value)))

    def apply(self, value: Any) -> Any:
        """The value with all replacements. Raises Invalid if the values grow too much."""
        if not self.affects(value):
            return value
        text = _decode(value)
        return encode(self._replace(text)) if self._occurs_in(text) else self._replace(value)

    def _occurs_in(self, text: str) -> bool:
        return any(old in text for old in self._pairs)

    def _replace(self, text: str) -> str:
        for old, new in reversed(self._pairs.items()):  # the later ones are longer, and may contain the earlier ones
            self._growth += text.count(old) * (len(new) - len(old))
            if self._growth > MAX_GROWTH:
                raise Invalid(Reason.INVALID, "a kept value is too long for the fields that quote it: shorten it in its object")
            text = text.replace(old, new)
        return text


def _decode(value: str) -> str:
    try:
        return b64decode(value, validate=True).decode()
    except ValueError:  # most values are not the base64 of a text
        return ""


def split(text: str) -> list[str]:
    """The parts of a text: separators at the even positions, and words at the odd ones."""
    return _WORD.split(text)


def differing_words(first: Any, second: Any) -> tuple[int, ...] | None:
    """The positions of the words in which two texts differ. None if they differ in more than words."""
    if not isinstance(first, str) or not isinstance(second, str):
        return None
    if len(second) > 2 * len(first) + MAX_WORD_GROWTH:
        return None
    first_parts = split(first)
    second_parts = split(second)
    if first_parts[::2] != second_parts[::2]:
        return None
    return tuple(position for position, part in enumerate(first_parts) if part != second_parts[position])


def generated_words(first: Any, second: Any) -> tuple[int, ...]:
    """The positions of the generated words in two renderings of a text. Empty if the text has no fixed word."""
    words = differing_words(first, second)
    if not words or "-----BEGIN" in first:  # two keys or certificates have lines in common, but those are generated too
        return ()
    return words if len(words) < len(split(first)) // 2 else ()


def with_earlier_words(text: str, words: tuple[int, ...], earlier: Any) -> str | None:
    """The text with the generated words of an earlier one. None if it is unclear which of its words those are.

    If the fixed words have changed around several generated ones, a user could get the password of another.
    """
    differing = differing_words(text, earlier)
    if differing is None or (len(words) > 1 and not set(words).issuperset(differing)):
        return None
    parts = split(text)
    earlier_parts = split(earlier)
    if words[-1] >= len(parts):  # the positions are those of another rendering
        return None
    if len(words) == 1 and differing not in ((), words) and len(parts[words[0]]) != len(earlier_parts[words[0]]):
        return None  # the generated word may have moved
    for position in words:
        parts[position] = earlier_parts[position]
    return "".join(parts)
