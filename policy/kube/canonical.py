"""Canonical JSON, so that a hash depends on a value and not on its formatting.

Keys are sorted by code point, there are no spaces, and strings are UTF-8 with only the escapes that JSON requires. Numbers are
formatted as in Python, but a whole float becomes an integer, because the API server does not distinguish 1.0 from 1.
"""

import json
from typing import Any


def canonical(value: Any) -> bytes:
    """The canonical JSON of a value."""
    text = json.dumps(whole(value), ensure_ascii=False, sort_keys=True, separators=(",", ":"))
    return text.encode(errors="surrogatepass")  # a lone surrogate is not valid Unicode, but must still encode uniquely


def whole(value: Any) -> Any:
    """The value as the API server stores it: a float that is a whole number is an integer."""
    if isinstance(value, dict):
        return {key: whole(each) for key, each in value.items()}
    if isinstance(value, list | tuple):
        return [whole(each) for each in value]
    return int(value) if isinstance(value, float) and value.is_integer() else value
