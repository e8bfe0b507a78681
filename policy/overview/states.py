"""Reduces the status of a parent, of its units and of its targets to a few states."""

from enum import IntEnum
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.rollout.progress import Progress


class State(IntEnum):
    """The state of a parent, unit or target, the most urgent first."""

    FAILED = 0
    WAITING = 1
    SKIPPED = 2
    APPLIED = 3


class Standing(NamedTuple):
    """A state, its label and its explanation."""

    state: State
    label: str
    message: str = ""


_WAITING = frozenset(
    {
        Reason.AWAITING_RESTORE,
        Reason.CONFIRMATION_PENDING,
        Reason.CONTENTS_PENDING,
        Reason.DELETING,
        Reason.HANDOVER_PENDING,
        Reason.NAMESPACE_CORDONED,
        Reason.PROGRESSING,
        Reason.PRUNE_BLOCKED,
        Reason.RECREATE_BLOCKED,
        Reason.REPLACEMENT_PENDING,
        Reason.ROLLOUT_PENDING,
        Reason.SOURCE_PENDING,
        Reason.STALE,
        Reason.TERMINATING,
        Reason.UNAVAILABLE,
        Reason.WAITING,
    }
)
_SKIPPED = frozenset({Reason.CLEANED_UP, Reason.CONDITION_NOT_MET, Reason.KEPT_SINCE_UPGRADE})


def state_of(record: Record) -> State:
    """The state of a target."""
    if record.gone or record.reason in _WAITING:
        return State.WAITING
    if record.reason in _SKIPPED:
        return State.SKIPPED
    return State.APPLIED if record.ok else State.FAILED


def parent_standing(parent: Parent) -> Standing:
    """The state of a parent. A Ready condition for an earlier generation does not count."""
    ready = ready_of(parent.status)
    reason = ready.get("reason") or ""
    message = ready.get("message") or ""
    if parent.deleting:
        return Standing(State.WAITING, Reason.DELETING, message)
    if parent.cordoned:
        return Standing(State.SKIPPED, Reason.CORDONED, f"spec.cordoned is set, so nothing is applied or pruned; {message}")
    if not ready or parent.status.get("observedGeneration", parent.generation) != parent.generation:
        return Standing(State.WAITING, Reason.WAITING, "the controller has not observed the latest change yet")
    if ready.get("status") == "True":
        return Standing(State.APPLIED, "Ready", message)
    return Standing(State.FAILED if ready.get("status") == "False" else State.WAITING, reason, message)


def unit_standings(status: Manifest) -> dict[str, Standing]:
    """The states of whole units, from the status. Records do not show a failure to render.

    The unit "" is that of scope None. With another scope, it represents the units that the status does not list.
    """
    progress = Progress.of(status)
    return {
        **dict.fromkeys(progress.pending, Standing(State.WAITING, "later wave")),
        **dict.fromkeys(progress.position.current, Standing(State.WAITING, "current wave")),
        **dict.fromkeys(progress.failures, Standing(State.FAILED, "rollout failed")),
        **{
            unit: Standing(State.FAILED, "render failed", entry["message"])
            for entry in reversed(status.get("renderFailures") or ())
            for unit in entry.get("units") or ("",)
        },
        **{
            unit: Standing(State.FAILED, entry.get("reason") or Reason.FAILED, entry.get("message") or "")
            for unit, entry in (status.get("deployedNamespaces") or {}).items()
            if entry.get("status") == Reason.FAILED
        },
    }
