"""Recognises the takeovers of release 0.3.0, which took only the applied fields and wrote no annotation TAKEN_FROM."""

from enum import StrEnum

from copyhold.apis.intent import Creation
from copyhold.apis.record import Record


class Role(StrEnum):
    """What a managedFields entry reveals about an object that counts as created by a parent."""

    CREATOR = "creator"  # the client had written the object before any parent
    TOOL = "tool"  # it may have done so
    OTHER = "other"


def may_be_taken(record: Record | None) -> bool:
    """Whether the policy allowed a takeover, and the record does not rule one out."""
    return record is not None and record.policy.creation is Creation.TAKE_OVER and not record.original


def unfinished_roles(record: Record | None, taken_from: str) -> tuple[Role, ...]:
    """The roles of the clients whose fields a takeover has yet to inherit. There are none after a complete takeover."""
    if taken_from:
        return ()
    return (Role.CREATOR, Role.TOOL) if may_be_taken(record) else (Role.CREATOR,)
