"""Decides whether a write brings new data, so that a restart becomes due, and what must be recorded before that write.

The record has a digest of the data that the parent has last applied. A parent that creates or takes over an object has none.
A repair, a restore, an upgrade, and setting `policy.restart` bring no new data.
"""

from dataclasses import replace
from enum import Enum, auto
from typing import NamedTuple

from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.restart import Restart, Stage
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.restart.workloads import entry_time
from copyhold.policy.ssa.entries import entries_of, is_own
from copyhold.policy.ssa.ownership import DATA_FIELDS
from copyhold.policy.ssa.payload import Desired, digest_of

_UNKNOWN = "0" * 16
"""A digest that matches no data and no manifest. In a record, it means that a write with new data may have happened."""

_UNRENDERED = "1" * 16
"""The digest of data that is no longer rendered, such as a generated password. It matches no data either."""

NO_RESTART = Restart()


class Effect(Enum):
    """What a write does to the data that Pods may have read."""

    NOTHING = auto()
    CREATES = auto()  # a Pod may have read an earlier object of this name
    CHANGES = auto()
    TAKES_OVER = auto()  # only the live object shows whether the data changes


class Write(NamedTuple):
    """A write that has succeeded."""

    effect: Effect
    time: int = 0  # `Restart.written`


def restart_of(record: Record | None) -> Restart:
    """The state of a target's restart, as far as this release understands it. It is done if none is recorded."""
    if record is None or record.restart is None:
        return NO_RESTART
    return record.restart if record.restart.unknown_text is None else record.restart._replace(unknown_text=None)


def data_digest(desired: Desired) -> str:
    """A digest of the data alone. That of the payload also changes with a label."""
    return digest_of([desired.manifest.get("data") or {}, desired.manifest.get("binaryData") or {}])


def effect_of(decision: Decision) -> Effect:
    """The effect of a decision, as far as its record shows it."""
    desired = decision.item.desired
    record = decision.item.record
    applies = decision.verb in (Verb.CREATE, Verb.ADOPT, Verb.APPLY) and not decision.metadata_only
    if desired is None or not desired.policy.restart or not applies:
        return Effect.NOTHING

    restart = restart_of(record)
    if decision.verb is Verb.CREATE:
        return _recorded_effect(desired, restart) if restart.digest else Effect.CREATES
    needs_live_data = desired.rotation and (desired.rotation.due or not (restart.digest or decision.lost_entry_of))
    if desired.rotation and needs_live_data and restart.digest != _UNKNOWN:
        # A Secret that was generated before `policy.restart` was set has no digest, but its plan has read the live data.
        return Effect.NOTHING if (desired.manifest.get("data") or {}) == desired.rotation.live_data else Effect.CHANGES
    is_first_apply = (record is None or not record.uid or decision.item.transfer_from) and not decision.lost_entry_of
    return Effect.TAKES_OVER if is_first_apply and restart.digest != _UNKNOWN else _recorded_effect(desired, restart)


def _recorded_effect(desired: Desired, restart: Restart) -> Effect:
    if restart.digest == _UNKNOWN and restart.is_create:  # an earlier attempt may have created the object
        return Effect.CREATES
    return Effect.NOTHING if restart.digest in ("", data_digest(desired)) else Effect.CHANGES


def takeover_effect(desired: Desired, found: Manifest | None, *, inherits: bool) -> Effect:
    """The effect of the first apply to the object `found`, or to one that cannot be read.

    If the parent `inherits` the fields of the previous writer, the apply also removes keys.
    """
    if found is None:
        return Effect.CREATES
    for field in DATA_FIELDS:
        live, wanted = found.get(field) or {}, desired.manifest.get(field) or {}
        if live != (wanted if inherits else live | wanted):
            return Effect.CHANGES
    return Effect.NOTHING


def write_time(applied: Manifest, holder: str) -> int:
    """The API server's time of the parent's last change of an object."""
    return max((entry_time(entry) for entry in entries_of(applied) if is_own(entry, holder)), default=0)


def before_write(decision: Decision, record: Record | None) -> Record | None:
    """The record to store before a write that may bring new data, and to keep if its response is lost. Otherwise None.

    A crash can lose the record of the restart. A revert would then match the stored digests, and repair no Pod.
    """
    restart = restart_of(record)
    effect = effect_of(decision)
    if record is None or restart.digest == _UNKNOWN or effect is Effect.NOTHING:
        return None
    marked = restart._replace(digest=_UNKNOWN, is_create=effect is Effect.CREATES)
    return replace(record, payload=record.payload and _UNKNOWN, restart=marked)


def has_rendered_data(desired: Desired, record: Record, version: str) -> bool:
    """Whether the live target, which has this resourceVersion, is known to have all of the rendered data."""
    return record.reason is Reason.SUCCEEDED and record.payload == desired.digest and bool(version)


def due_restart(desired: Desired, before: Record | None, record: Record, version: str, write: Write | None) -> Restart | None:
    """The restart that an apply or a skip makes due, if any.

    `before` is the previous record, and `version` the resourceVersion of the live target.
    """
    restart = restart_of(before)
    # After a failed restart, the new data needs as many witnesses. Otherwise a second bad value would pass.
    witnesses = restart.witnesses if before is not None and not before.ok else None
    was_replaced = before is not None and before.uid not in ("", record.uid)
    due = Restart(stage=Stage.DUE, version=version, witnesses=witnesses)
    due = due._replace(may_be_cached=was_replaced or desired.manifest.get("immutable") is True)

    if has_rendered_data(desired, record, version):
        effect, time = write or Write(_recorded_effect(desired, restart))
        has_new_data = effect is not Effect.NOTHING
        return (
            due._replace(digest=data_digest(desired), written=time, is_create=effect is Effect.CREATES) if has_new_data else None
        )
    # The write itself can make `policy.condition` false, so no apply follows one whose result was not recorded.
    if restart.digest == _UNKNOWN and record.reason is Reason.CONDITION_NOT_MET and record.uid and version:
        return due._replace(digest=_UNRENDERED, is_create=restart.is_create)
    return None
