"""Converts the values of a record that the status and the shards store in the same way."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import cache

import orjson

from copyhold.apis.intent import Creation, Deletion, Pace, Policy
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange, Record
from copyhold.policy.kube.timestamps import parse_time

MESSAGE = 1_024  # bytes of one message, as JSON
MESSAGES = 256 * 1_024  # bytes of all messages in one status or one shard

REASONS = {reason.value: reason for reason in Reason}

Records = Mapping[Key, Record]

_CHANGE_KEYS = {name: name for name in PendingChange._fields} | {"next_parents": "heirs", "transfer_since": "offered"}
"""The stored key of each field of a pending change."""


def unreadable(what: str) -> Blocked:
    """The problem for an inventory that cannot be read. Such an inventory must never be treated as empty."""
    remedy = (
        "nothing is applied or removed until you restore it from a backup; without a backup, delete the parent with "
        "--cascade=orphan, remove Copyhold's finalizer from it, and unlock its targets with `copyhold release --all`"
    )
    return Blocked(Reason.UNRESOLVED, f"{what}; {remedy}")


def encode_change(change: PendingChange) -> Manifest:
    """The stored form of a pending change."""
    values: Manifest = change._asdict() | {"next_parents": list(change.next_parents)}
    return non_empty(**{key: values[name] for name, key in _CHANGE_KEYS.items()})


def decode_change(stored: Manifest) -> PendingChange:
    """Parse a pending change. Fields of a newer version are ignored."""
    known = {name: stored[key] for name, key in _CHANGE_KEYS.items() if key in stored}
    known["next_parents"] = tuple(known.get("next_parents", ()))
    return PendingChange(**known)


def with_until(record: Record, until: str) -> Record:
    """The record with the stored `policy.until`, the time at which its target ends."""
    parse_time(until)  # raises ValueError, like any other damage
    return replace(record, policy=replace(record.policy, until=until))


@cache
def shared_policy(
    creation: str, protect: bool, force: bool, deletion: str, immediate: bool, confirms: bool, disposable: bool
) -> Policy:
    """A cached Policy, so that records share it. Their repeated strings are shared through `intern`."""
    pace = Pace.IMMEDIATE if immediate else Pace.WAVES
    return Policy(
        Creation(creation), protect, force, Deletion(deletion), rollout=pace, confirm_deletion=confirms, disposable=disposable
    )


def non_empty(**values: str | bool) -> Manifest:
    """The values that are worth storing."""
    return {name: value for name, value in values.items() if value}


def parse_reason(word: str) -> Reason:
    """Parse a stored reason. An unknown one from another version is harmless, because it does not identify the target."""
    return REASONS.get(word, Reason.WAITING)


def cut(message: str, limit: int) -> str:
    """The message, truncated with an ellipsis to `limit` bytes of JSON."""
    message = message.encode("utf-8", "replace").decode()
    if _json_size(message) <= limit:
        return message

    # Search for the longest prefix that fits, because a character can take several bytes.
    low = 0
    high = min(len(message), limit)
    while low < high:
        middle = (low + high + 1) // 2
        if _json_size(message[:middle] + "…") <= limit:
            low = middle
        else:
            high = middle - 1
    return message[:low] + "…"


def _json_size(message: str) -> int:
    return len(orjson.dumps(message)) - 2  # without the quotes


def message_limit(records: Iterable[Record]) -> int:
    """The bytes that each message of these records may take."""
    with_message = sum(1 for record in records if record.message)
    return min(MESSAGE, MESSAGES // max(with_message, 1))
