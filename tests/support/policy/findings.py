"""The statuses that are findings."""

from datetime import UTC, datetime, timedelta

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import GROUP, PAUSE_ROLLOUT, Ref
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.state.items import status_items
from tests.support.stage import VERSION, config_map, group

NOW = datetime(2026, 1, 1, 12, tzinfo=UTC)


def ago(minutes):
    return format_time(NOW - timedelta(minutes=minutes))


def subject(*conditions, kind="GlobalTenantResource", age=5, spec=None, metadata=None, **status):
    """Each condition is `TYPE STATUS REASON`."""
    parsed = [dict(zip(("type", "status", "reason"), text.split(), strict=True)) for text in conditions]
    status = {
        "observedGeneration": 1,
        "conditions": [each | {"lastTransitionTime": ago(age), "message": "why"} for each in parsed],
    } | status
    head = {"name": "p", "namespace": "home", "generation": 1, "creationTimestamp": ago(age)} | (metadata or {})
    manifest = {"apiVersion": VERSION, "kind": kind, "metadata": head, "spec": spec or {}, "status": status}
    return Parent(find(GROUP, kind), manifest)


def items(unit="", **reasons):
    """One target in each namespace."""
    refs = {Ref("", "v1", "ConfigMap", space, "x"): Reason(reason) for space, reason in reasons.items()}
    return status_items([Record(ref, "", False, unit, "", ok=why == "Succeeded", reason=why) for ref, why in refs.items()])


def rollout(ready="Ready Unknown Progressing", metadata=None, **fields):
    spec = {"rollout": {}, "resources": [group(config_map("x"))]}
    return subject(ready, age=60, spec=spec, metadata=metadata, rollout={"phase": "Progressing", "pending": ["b"]} | fields)


def permit(phase, ready="Ready True Succeeded", reason="incident", **more):
    spec = {"requester": {"name": "ann"}, "template": {"name": "admin"}, "reason": reason}
    return subject(ready, kind="ResourcePermit", spec=spec, phase=phase, **more)


READY, BROKEN, BLOCKED = "Ready True Succeeded", "Ready False Failed", "PruneBlocked True PruneBlocked"
TERMINATING = "Terminating True Terminating"
KEPT = {"generation": 2, "finalizers": ["example.com/keep"]}
PAUSED = {"annotations": {PAUSE_ROLLOUT: "true"}}
GRANTED = {"processedItems": items(home="Succeeded")}
ROW = {"kind": "ResourceQuota", "namespace": "shop", "name": "q", "overrides": [".spec.hard.pods: 10 to 50"]}
EXCEPTION = GRANTED | {"preview": [ROW]}
CASES = {
    "ready": (subject(READY), ""),
    "just created": (subject(age=0), "NOTE Unobserved"),
    "never reconciled": (subject(), "FAILED Unobserved"),
    "just edited": (subject(BROKEN, metadata={"generation": 2, "managedFields": [{"time": ago(0)}]}), "NOTE Unobserved"),
    "edit not observed": (subject(READY, metadata={"generation": 2}), "FAILED Unobserved"),
    "just started": (subject("Ready Unknown Progressing", age=0), ""),
    "working": (subject("Ready Unknown Progressing"), "NOTE Progressing"),
    "just deleted": (subject("Ready False Deleting", age=0), ""),
    "deleting": (subject("Ready False Deleting", age=1), "NOTE Deleting"),
    "just pruned": (subject(READY, TERMINATING, age=0), ""),
    "finalizer of a target": (subject(READY, TERMINATING, age=1, processedItems=items(a="Terminating")), "NOTE Terminating a"),
    "just finalized": (subject(READY, metadata=KEPT | {"deletionTimestamp": ago(0)}), ""),
    "finalizer of the parent": (subject(READY, BLOCKED, metadata=KEPT | {"deletionTimestamp": ago(1)}), "NOTE Deleting"),
    "finalizer for long": (subject(READY, age=20, metadata=KEPT | {"deletionTimestamp": ago(15)}), "FAILED Deleting"),
    "missing source": (subject(READY, "SourceMissing True SourceMissing"), "NOTE SourceMissing"),
    "unknown phase": (rollout(phase="Newer"), "FAILED StatusUnreadable"),
    "working for long": (subject("Ready Unknown Progressing", age=15), "FAILED Progressing"),
    "deleting for long": (subject("Ready False Deleting", age=15), "FAILED Deleting"),
    "deletion to confirm": (subject("Ready False Deleting", BLOCKED, age=15), "WAITING PruneBlocked"),
    "blocked": (subject("Ready False AccountMissing"), "FAILED AccountMissing"),
    "failed target": (subject(BROKEN, processedItems=items(a="Succeeded", b="Foreign")), "FAILED Failed b"),
    "failed rendering": (subject(BROKEN, renderFailures=[{"message": "m", "units": ["a"]}]), "FAILED Failed a"),
    "damaged inventory": (subject(BROKEN, processedItems=[{}]), "FAILED Failed"),
    "budget": (subject(BROKEN, BLOCKED, processedItems=items(a="PruneBlocked")), "WAITING PruneBlocked a"),
    "budget and failure": (
        subject(BROKEN, BLOCKED, processedItems=items(a="PruneBlocked", b="Refused")),
        "FAILED Failed b; WAITING PruneBlocked a",
    ),
    "cordoned with access": (
        subject(READY, "RevocationPending True RevocationPending", spec={"cordoned": True}),
        "ACCESS RevocationPending; NOTE Cordoned",
    ),
    "rolling out": (rollout(appliedAt=ago(10), current=["a"]), "NOTE RolloutProgressing a b"),
    "rolling out with a failure": (rollout(BROKEN, appliedAt=ago(1)), "FAILED Failed"),
    "stalled": (rollout(appliedAt=ago(11), current=["a"]), "FAILED RolloutStalled a b"),
    "halted": (rollout("Ready False RolloutHalted", phase="Halted", failures=["a"]), "FAILED RolloutHalted a b"),
    "manual stage": (rollout(waitingFor="Promotion", appliedAt=ago(60)), "WAITING RolloutPromotionNeeded b"),
    "blocked at a stage": (rollout("Ready False AccountMissing", waitingFor="Promotion"), "FAILED AccountMissing"),
    "paused": (rollout(metadata=PAUSED), "WAITING RolloutPaused b"),
    "paused without a change": (rollout(READY, PAUSED, phase="Complete", pending=[]), "NOTE RolloutPaused"),
    "request": (permit("Requested"), "WAITING ReviewNeeded home"),
    "active": (permit("Active", active={"until": ago(-1)}, **GRANTED), ""),
    "just ended": (permit("Active", active={"until": ago(0)}, **GRANTED), ""),
    "overdue": (permit("Active", active={"until": ago(1)}, **GRANTED), "ACCESS RevocationIncomplete home"),
    "exception": (permit("Active", active={"until": ago(-1)}, **EXCEPTION), "NOTE Overridden shop"),
    "exception just ended": (permit("Active", active={"until": ago(0)}, **EXCEPTION), "NOTE Overridden shop"),
    "exception just expired": (permit("Expired", "Ready Unknown Progressing", age=0, **EXCEPTION), "NOTE Overridden shop"),
    "exception overdue": (permit("Active", active={"until": ago(1)}, **EXCEPTION), "ACCESS RevocationIncomplete home shop"),
    "not revoked": (permit("Expired", "Ready False RevocationIncomplete", age=0, **GRANTED), "ACCESS RevocationIncomplete home"),
    "revoked": (permit("Expired", "Ready True Expired"), ""),
    "denied": (permit("Denied", "Ready False Denied"), ""),
    "failed permit": (permit("Failed", BROKEN), "FAILED Failed home"),
    "usable template": (subject(READY, kind="ResourcePermitTemplate"), ""),
    "unusable template": (subject(BROKEN, kind="ResourcePermitTemplate"), "FAILED Failed home"),
}
