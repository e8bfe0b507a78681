"""Removes the values of Secrets from a message that other code has written."""

from base64 import b64encode
from collections.abc import Iterable


def withhold(text: str, values: Iterable[str]) -> str:
    """Replace each value with "(withheld)", and also each of its lines and its base64. Parts of two characters or fewer stay."""
    parts = {
        part
        for whole in values
        for part in (whole, *whole.splitlines(), b64encode(whole.encode()).decode())
        if len(part.strip()) > 2
    }
    for part in sorted(parts, key=len, reverse=True):
        text = text.replace(part, "(withheld)")
    return text
