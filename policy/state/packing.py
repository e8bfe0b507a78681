"""Packs the typed parts of a record into the strings that the status and the shards store, and unpacks them.

An absent part is the empty string. Any stored text is packed again unchanged, even one that another release has written.

| Part | Stored forms |
| --- | --- |
| `fields`: what the parent owned after its apply | `DIGEST`, `ENTRY+EXCEPTIONS`, `ENDING/DIGEST` |
| `seen`: what the reason depends on | `PAYLOAD:VERSION:FORCING`, `DIGEST`, `generation N`, `Missing` |
| `restart` | `DIGEST:STAGE:VERSION:WITNESSES:WRITTEN:created:cached`, without trailing colons |
| `exclusive`, `people`, `sharers` | entries with spaces between them |

`DIGEST` is the usual form of `fields`: a digest of the parent's managedFields entry. The second form is for an apply that has
left fields to a permit, and the third for a Job that has finished and was deleted. The forms of `seen` are, in order: the state
in which a conflict arose, the digest that confirms a removal, the generation for which a target is kept after an upgrade, and a
target that was deleted while it waited for its wave. `restart` has the fields of the class `Restart`.
"""

import re
from collections.abc import Sequence
from functools import lru_cache
from sys import intern

from copyhold.apis.record import AppliedFields, Digests, FinishedJob, Sharer, Sharers, YieldedFields
from copyhold.apis.restart import Restart, Stage
from copyhold.apis.seen import ConflictBasis, KeptGeneration, MissingTarget, RemovalDigest, Seen

_NUMBER = re.compile(r"0|[1-9][0-9]{0,18}")  # only the form that `str` gives back
_GENERATION = "generation"
_MISSING = "Missing"
_NO_PEOPLE = "none"
_STAGES = {stage.value: stage for stage in Stage}

_CACHED = 256  # many records have the same value, and share one object


def pack_fields(fields: AppliedFields) -> str:
    """The stored form of `Record.fields`."""
    if isinstance(fields, str):
        return fields
    if isinstance(fields, YieldedFields):
        return f"{fields.entry}+{fields.exceptions}"
    return f"{fields.ending}/{fields.digest}"


def unpack_fields(text: str) -> AppliedFields:
    """Parse `Record.fields`. An unknown text counts as a digest, which matches no entry."""
    if "+" in text:
        return YieldedFields(*text.split("+", 1))
    if "/" in text[1:]:
        return FinishedJob(*text.rsplit("/", 1))
    return text


def unpack_all_fields(texts: Sequence[str]) -> Sequence[AppliedFields]:
    """Parse a column of a shard. It usually has only digests, which one search shows."""
    joined = "".join(texts)
    return list(map(unpack_fields, texts)) if "+" in joined or "/" in joined else texts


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


@lru_cache(_CACHED)
def pack_restart(restart: Restart) -> str:
    """The stored form of `Record.restart`."""
    if restart.unknown_text is not None:
        return restart.unknown_text
    witnesses = "" if restart.witnesses is None else restart.witnesses
    flags = f"{'created' if restart.is_create else ''}:{'cached' if restart.may_be_cached else ''}"
    return f"{restart.digest}:{restart.stage}:{restart.version}:{witnesses}:{restart.written or ''}:{flags}".rstrip(":")


@lru_cache(_CACHED)
def unpack_restart(text: str) -> Restart | None:
    """Parse `Record.restart`. An unknown stage counts as done."""
    if text == "":
        return None
    digest, stage, version, count, time, created, cached, *_ = (text + ":" * 6).split(":")  # empty ends are not stored
    witnesses = int(count) if _NUMBER.fullmatch(count) else None
    written = int(time) if _NUMBER.fullmatch(time) else 0
    restart = Restart(
        digest, _STAGES.get(stage, Stage.DONE), version, witnesses, written, created == "created", cached == "cached"
    )
    return restart if pack_restart(restart) == text else restart._replace(unknown_text=text)


def pack_digests(digests: Digests) -> str:
    """The stored form of `Record.exclusive`."""
    return " ".join(digests)


@lru_cache(_CACHED)
def unpack_digests(text: str) -> Digests | None:
    """Parse `Record.exclusive`."""
    return None if text == "" else tuple(map(intern, text.split(" ")))


def pack_people(people: Digests) -> str:
    """The stored form of `Record.people`."""
    return pack_digests(people) if people else _NO_PEOPLE


def unpack_people(text: str) -> Digests | None:
    """Parse `Record.people`."""
    return () if text == _NO_PEOPLE else unpack_digests(text)


def pack_sharers(sharers: Sharers) -> str:
    """The stored form of `Record.sharers`: `TENANT/NAMESPACE/ITEM` for each."""
    return " ".join(["/".join(sharer) if isinstance(sharer, Sharer) else sharer for sharer in sharers])


@lru_cache(_CACHED)
def unpack_sharers(text: str) -> Sharers | None:
    """Parse `Record.sharers`."""
    return None if text == "" else tuple(map(_unpack_sharer, text.split(" ")))


def _unpack_sharer(entry: str) -> Sharer | str:
    return Sharer(*map(intern, entry.split("/"))) if entry.count("/") == 2 else entry
