"""Finds the request that a generated Secret has not received yet, and what the planner then applies.

A rotation is the usual rendering, with a condition that also holds if it holds for a missing object. An undo is an apply of the
fields that the parent owns, with their live values. The step "write" then puts the saved data into that manifest.
"""

from collections.abc import Sequence
from dataclasses import replace

from copyhold.apis.meta import ROTATION_PREFIX, Manifest, text_at
from copyhold.apis.record import Record
from copyhold.apis.rotation import Action, Request, Rotation, Stamp
from copyhold.policy.ssa.ownership import entry_of, extract, extract_at
from copyhold.policy.ssa.payload import Desired, digest_of, normalise


def is_generated_secret(desired: Desired, record: Record | None) -> bool:
    """Whether a write may replace values that exist nowhere else. That includes the write that follows a removed condition."""
    return desired.ref.kind == "Secret" and (desired.generated or (record is not None and record.generated))


def _stamp(live: Manifest, record: Record | None, manager: str) -> Stamp:
    """The stamp that the parent has applied. If another client has changed or removed it, only the record has it."""
    fields = entry_of(live, manager)
    owned = extract_at(live, fields) if fields else {}
    if text := text_at(owned, "metadata", "annotations", ROTATION_PREFIX + manager.rpartition("/")[2]):
        return Stamp.parse(text)
    return Stamp.parse(record.stamp if record and record.uid == live["metadata"].get("uid") else "")


def with_rotation(
    desired: Desired, found: Manifest | None, record: Record | None, manager: str, requests: Sequence[Request]
) -> Desired:
    """The target with its `Rotation`. `found` is the live Secret, and `requests` are the running ones of the parent."""
    live = found or {"metadata": {}}
    stamp = _stamp(live, record, manager)
    fields = entry_of(live, manager)
    owned_keys = (fields or {}).get("f:data") or {}
    rendered = desired.manifest.get("data") or {}
    live_data = {key: value for key, value in (live.get("data") or {}).items() if key in rendered or f"f:{key}" in owned_keys}

    named = [request for request in requests if request.covers(desired.key)]
    can = {
        Action.ROTATE: desired.generated and desired.write_options.varies,
        Action.UNDO: desired.generated and fields is not None,
    }
    possible = [request for request in named if can[request.action]]
    rotation = Rotation(
        stamp,
        live_data,
        due=possible[-1] if possible and possible[-1].number > stamp.request else None,
        seen=named[-1].number if named else 0,
        in_waves=max((request.number for request in possible if request.follows_waves), default=0),
    )
    return replace(desired, rotation=rotation)


def is_rotating(desired: Desired) -> bool:
    """Whether the condition must also be evaluated with `object` as null."""
    rotation = desired.rotation
    return rotation is not None and rotation.due is not None and rotation.undo is None


def as_undo(desired: Desired, found: Manifest, manager: str, *, hides_change: bool) -> Desired:
    """The target whose manifest changes nothing in the live Secret."""
    assert desired.rotation is not None  # noqa: S101 - only a due request is undone
    owned = normalise(extract(found, entry_of(found, manager) or {}))
    owned["metadata"] |= {"name": desired.ref.name, "namespace": desired.ref.namespace}
    return replace(
        desired,
        manifest=owned,
        digest=digest_of([found["metadata"]["uid"], found["metadata"]["resourceVersion"]]),
        write_options=replace(desired.write_options, secret=True),
        rotation=replace(desired.rotation, live_data=owned.get("data") or {}, hides_change=hides_change),
    )
