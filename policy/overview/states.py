"""Reduces the status of a parent, of its units and of its targets to a few states, and names the remedy for a target."""

from collections.abc import Mapping
from enum import IntEnum
from typing import NamedTuple

from apis.kind import Parent
from apis.meta import Manifest
from apis.reasons import AUTHOR, Reason
from apis.record import Record
from policy.kube.conditions import ready_of
from policy.rollout.progress import Progress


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


_RETRIED = State.WAITING, "None. Copyhold tries again."
_DELETED = State.WAITING, "Wait for the deletion. If it lasts, check the finalizers of the object and of its namespace."
_FORGOTTEN = State.WAITING, "None. The target no longer exists, and Copyhold removes it from the inventory."
_REASONS: Mapping[Reason, tuple[State, str]] = {
    **dict.fromkeys(AUTHOR, (State.FAILED, "Correct the parent or its Template. Copyhold does not retry until then.")),
    Reason.INVALID: (State.FAILED, "Correct the parent or its Template, or the live object if the message offers that."),
    Reason.FOREIGN: (State.FAILED, "Rename the target, or set policy.creation: Merge if the message offers that."),
    Reason.PROTECTED: (State.FAILED, "Rename or remove the target, because another parent protects the object."),
    Reason.FIELD_TAKEN: (State.FAILED, "Stop applying the field, or set policy.force: true if the message offers that."),
    Reason.FORBIDDEN: (State.FAILED, "Follow the message. It names the missing permission, or the `copyhold rbac` command."),
    Reason.ACCOUNT_MISSING: (State.FAILED, "Create the ServiceAccount, or set spec.serviceAccount."),
    Reason.NAMESPACE_MISSING: (State.FAILED, "Create the namespace."),
    Reason.REFUSED: (State.FAILED, "Change the target, or the admission rule or quota that refuses it."),
    Reason.KIND_UNKNOWN: (State.FAILED, "Correct kind or apiVersion, or install the CRD."),
    Reason.CONTESTED: (
        State.FAILED,
        "Stop the other client, or fix the template. kubectl get --show-managed-fields shows who writes.",
    ),
    Reason.CONDITION_FAILED: (State.FAILED, "Correct policy.condition. copyhold cel evaluates it for an object."),
    Reason.UNHEALTHY: (State.FAILED, "Run kubectl describe on the target, and correct the failure that it reports."),
    Reason.PRUNE_BLOCKED: (State.FAILED, "Revert the change, or confirm the removal with `copyhold confirm`."),
    Reason.RECREATE_BLOCKED: (State.FAILED, "Revert the change, or confirm the deletion with `copyhold confirm`."),
    Reason.ORPHAN_UNMATCHED: (State.FAILED, "Correct the group that fails to render, or set one deletion policy in all groups."),
    Reason.REPLACEMENT_PENDING: (State.WAITING, "Correct the new or changed target. Copyhold then prunes this one."),
    Reason.SOURCE_PENDING: (State.WAITING, "To keep the target, restore its source or its Tenant."),
    Reason.CONTENTS_PENDING: (State.WAITING, "Check the targets in it."),
    Reason.CONFIRMATION_PENDING: (State.WAITING, "Confirm the deletion with `copyhold confirm`."),
    Reason.HANDOVER_PENDING: (State.WAITING, "Check the status of the other parent, or remove the target from it."),
    Reason.KEPT_SINCE_UPGRADE: (State.SKIPPED, "Edit the spec of the parent to remove what an earlier release kept."),
    Reason.CONTROLLER_TAKEN: (State.FAILED, "Remove the other controller from the owner references, or rename the target."),
    Reason.TAKEN_OVER: (State.FAILED, "Use another name, because another instance manages the object."),
    Reason.WAITING: (State.WAITING, "Wait. Copyhold has not applied the target yet."),
    Reason.PROGRESSING: (State.WAITING, "Wait. If the target does not become healthy, run kubectl describe on it."),
    Reason.ROLLOUT_PENDING: (
        State.WAITING,
        "Wait for its wave. Promote a manual stage, and resume a paused rollout. If it is halted, correct, revert or resume it.",
    ),
    Reason.NAMESPACE_CORDONED: (State.WAITING, "Set spec.cordoned: false on the Capsule Tenant."),
    Reason.AWAITING_RESTORE: (State.WAITING, "Wait. A restore from a backup may still create the target."),
    Reason.UNAVAILABLE: _RETRIED,
    Reason.STALE: _RETRIED,
    Reason.TERMINATING: _DELETED,
    Reason.DELETING: _DELETED,
    Reason.OVERRIDDEN: (State.APPLIED, "None. The fields return to the parent when the permit ends."),
    Reason.CLEANED_UP: (State.SKIPPED, "None. Copyhold creates the Job again when its manifest changes."),
    Reason.CONDITION_NOT_MET: (State.SKIPPED, "None. Copyhold applies the target when policy.condition is true."),
}


def assess(record: Record) -> tuple[State, str]:
    """The state of a target, and the remedy for the user."""
    other = (State.APPLIED, "") if record.ok else (State.FAILED, "Follow the message, and read the parent's Ready condition.")
    state, remedy = _FORGOTTEN if record.gone else _REASONS.get(record.reason, other)
    return other if state is State.APPLIED and not record.ok else (state, remedy)


def remedy_for(reason: str) -> str:
    """The remedy for the reason of a condition."""
    return next((remedy for known, (_, remedy) in _REASONS.items() if known == reason), "Follow the message.")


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
