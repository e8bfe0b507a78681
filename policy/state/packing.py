"""Packs the typed parts of a record into the strings that the status and the shards store, and unpacks them.

An absent part is the empty string. Any stored text is packed again unchanged, even one that another release has written.
"""

import re

from copyhold.apis.seen import ConflictBasis, KeptGeneration, MissingTarget, RemovalDigest, Seen

_NUMBER = re.compile(r"0|[1-9][0-9]{0,18}")  # only the form that `str` gives back
_GENERATION = "generation"
_MISSING = "Missing"


def pack_seen(seen: Seen | None) -> str:
    """The stored form of `Record.seen`."""
    match seen:
        case None:
            return ""
        case ConflictBasis():
            return f"{seen.payload}:{seen.version}:{seen.forcing}"
        case RemovalDigest():
            return seen.digest
        case KeptGeneration():
            return f"{_GENERATION} {seen.generation}"
        case MissingTarget():
            return _MISSING


def unpack_seen(text: str) -> Seen | None:
    """Parse `Record.seen`. An unknown text counts as a removal digest, which confirms nothing by itself."""
    if not text:
        return None
    if text.count(":") >= 2:
        return ConflictBasis(*text.split(":", 2))
    if text == _MISSING:
        return MissingTarget()
    word, _, number = text.partition(" ")
    if word == _GENERATION and _NUMBER.fullmatch(number):
        return KeptGeneration(int(number))
    return RemovalDigest(text)
