"""Builds the status of a native parent: its conditions, and the fields that later reconciles and other parents read."""

from collections.abc import Mapping

from copyhold.apis.kind import Parent
from copyhold.apis.meta import CONFIRM_PRUNE, Key, Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.status_format import OldBehaviour, still_waiting
from copyhold.manager.reconcile.report.causes import item_failures, unit_failures
from copyhold.manager.reconcile.report.conditions import conditions
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.policy.agenda.requests import HANDLED, handled_token, takes_requests
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.plan.dependencies import (
    is_applied,
    is_satisfying,
    spec_digest,
)
from copyhold.policy.prune.budget import Pruned
from copyhold.policy.record_index import indexed
from copyhold.policy.report.drift import Drift
from copyhold.policy.report.summary import summary
from copyhold.policy.rotation.requests import FIELD as ROTATIONS
from copyhold.policy.rotation.requests import rotations_field
from copyhold.policy.wording.causes import (
    item_render_failures,
    render_failures,
)

MAX_CONFIRMATION = 64
"""How many characters of a confirmation the status stores. A digest is shorter."""


def report(status_input: StatusInput) -> Manifest:
    """The status, without the inventory's fields."""
    parent = status_input.parent
    before = parent.status
    status: Manifest = {
        "observedGeneration": parent.generation,
        "conditions": conditions(status_input, before.get("conditions") or []),
    }
    ready = status["conditions"][0]
    status |= summary_field(parent, _headline(ready, status_input.drift))

    if status_input.identity is not None:
        status["serviceAccount"] = {"namespace": status_input.identity.namespace, "name": status_input.identity.name}
    elif "serviceAccount" in before:
        status["serviceAccount"] = before["serviceAccount"]
    if status_input.tenants is not None and not parent.kind.namespaced:
        status["selectedTenants"] = list(status_input.tenants)
    if status_input.pruned:
        status["pruned"] = list(map(_pruned_count, status_input.pruned))

    status["appliedSpec"] = _applied_spec(status_input, status)
    status |= still_waiting(parent.object, ended=_ended_behaviours(status))
    if takes_requests(parent):  # only a final status answers a request to reconcile
        answered = "" if status_input.working else status_input.answered
        status[HANDLED] = answered or handled_token(parent)

    optional = {
        "expiredConfirmation": _expired_confirmation(status_input),
        "orphanGroups": status_input.orphan_groups,
        "orphans": list(status_input.orphans),
        "renderFailures": _render_failures(status_input),
        "heirs": next_parents(status_input.records),
        ROTATIONS: _rotations(status_input),
    }
    status |= {name: value for name, value in optional.items() if value}
    if status_input.rollout is not None:
        status["rollout"] = status_input.rollout.stored()
    return status


def _rotations(status_input: StatusInput) -> list[Manifest]:
    """The requests of `copyhold rotate`. Only a complete reconcile ends one."""
    rollout = status_input.rollout
    return rotations_field(
        status_input.parent,
        status_input.records,
        status_input.rotated,
        may_end=not (status_input.working or status_input.cordoned or status_input.parent_problem),
        is_rolling_out=rollout is not None and bool(rollout.unfinished_id),
    )


def _applied_spec(status_input: StatusInput, status: Manifest) -> str:
    """The digest of the spec, once it has worked well enough for the parents that depend on this one."""
    parent = status_input.parent
    if is_satisfying(status) or is_applied(parent):
        return spec_digest(parent)

    # While the new spec waits, the previous digest stays, so that a reverted spec counts as applied at once.
    problem = status_input.parent_problem
    waits_for_dependency = problem is not None and problem.reason == Reason.DEPENDENCY_NOT_READY
    earlier: str = parent.status.get("appliedSpec", "")
    return earlier if status_input.cordoned or waits_for_dependency else ""


def _ended_behaviours(status: Manifest) -> set[OldBehaviour]:
    """The behaviours from before an upgrade that end with this status. The others last until the next edit."""
    ended = {OldBehaviour.KEEPS_DEPARTED_TARGETS, OldBehaviour.KEEPS_DEPARTED_TARGETS_IN_TENANT}
    if ready_of(status)["status"] == "True":
        # Until it is Ready, such a parent waits for every failure of a dependency, and replaces no binding.
        ended.add(OldBehaviour.STRICT_WAITS)
    if all(entry["type"] != Reason.CLOSED_SINCE_UPGRADE for entry in status["conditions"]):
        ended.add(OldBehaviour.SKIPS_NAMED_SYSTEM_NAMESPACES)
    return ended


def _pruned_count(entry: Pruned) -> Manifest:
    return {"at": int(entry.at), "count": entry.count} | ({"data": entry.data} if entry.data else {})


def next_parents(records: Mapping[Key, Record]) -> list[str]:
    """The UIDs of the parents that may take over one of these targets. The status lists them as `heirs`."""
    waiting = indexed(records).with_reason(Reason.HANDOVER_PENDING)
    return sorted({uid for record in waiting if record.change for uid in record.change.next_parents})


def _headline(ready: Manifest, drift: Drift | None) -> str:
    """The text for `kubectl get`: the Ready message, or the drift of a cordoned parent, whose Ready message stays unchanged."""
    found = (drift.listing or drift.unknown) if drift else ""
    return f"cordoned: {found}" if found and ready["status"] == "True" else str(ready["message"])


def summary_field(parent: Parent, message: str) -> Manifest:
    """The field that `kubectl get` shows in place of the Ready message. Only the two tenant resource kinds have it."""
    return {"summary": summary(message, str(parent), parent.namespace + parent.name)} if parent.traits.has_groups else {}


def _render_failures(status_input: StatusInput) -> list[Manifest]:
    """The field `renderFailures`. A cordoned parent keeps the stored one."""
    if status_input.cordoned:
        return list(status_input.parent.status.get("renderFailures") or ())
    if not status_input.parent.traits.has_groups:
        return []
    return render_failures(unit_failures(status_input), status_input.noun) + item_render_failures(item_failures(status_input))


def _expired_confirmation(status_input: StatusInput) -> str:
    """The digest in the annotation that confirms a deletion, once it has expired.

    It expires when a reconcile ends with nothing left to remove. Until then, the stored value stays.
    """
    parent = status_input.parent
    blocked = any(indexed(status_input.records).with_reason(Reason.RECREATE_BLOCKED))
    unfinished = blocked or status_input.leaving or status_input.working
    stopped = status_input.cordoned or status_input.parent_problem is not None
    if unfinished or stopped:
        return str(parent.status.get("expiredConfirmation", ""))
    return parent.annotations.get(CONFIRM_PRUNE, "")[:MAX_CONFIRMATION]
