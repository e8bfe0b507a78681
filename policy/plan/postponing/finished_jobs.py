"""Keeps a Job with `ttlSecondsAfterFinished` from running again after Kubernetes has deleted it.

A deleted Job has no managedFields, so `Record.fields` is a `FinishedJob` instead. Its digest covers the manifest and the
namespace's UID. Unlike the payload digest, it does not change with the policy or the ServiceAccount.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace

from copyhold.apis.meta import FAIL_SAFE_PREFIX, Manifest, text_at
from copyhold.apis.reasons import Reason
from copyhold.apis.record import FinishedJob, Record
from copyhold.policy.kube.jobs import JOB, Ending
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.ssa.payload import Desired, digest_of

_AGAIN = "to run it again, change its manifest, such as an annotation"

_MESSAGES = {
    Ending.COMPLETE: "the Job is complete, and Kubernetes has deleted it",
    Ending.FAILED: "the Job has failed, and Kubernetes has deleted it",
    Ending.UNKNOWN: "the Job was deleted while no watch was running, so its result is unknown",
}
_STORED = {ending.value: ending for ending in Ending}  # a later release may store other words
_NOT_HEALTHY = {Ending.FAILED: Reason.UNHEALTHY, Ending.UNKNOWN: Reason.PROGRESSING}


def unless_cleaned_up(decision: Decision, endings: Callable[[str], Ending], namespaces: Mapping[str, Manifest]) -> Decision:
    """The decision, or Skip CleanedUp for a Job that has run. `endings` returns the result that the watch has seen for a UID."""
    item = decision.item
    desired = item.desired
    record = item.record
    live = item.live

    # 1. Has an expiring Job of this parent been deleted, and not together with its namespace?
    if item.key[:2] != JOB or desired is None or record is None:
        return decision
    is_timer = item.key.name.startswith(FAIL_SAFE_PREFIX)  # a permit needs it until its end
    if not record.uid or not _expires(desired) or is_timer:
        return decision

    being_deleted = live is not None and live.terminating and live.uid == record.uid
    if decision.verb != Verb.CREATE and not being_deleted:
        return decision
    if item.namespace_terminating or record.reason == Reason.TERMINATING:
        return decision

    # 2. Another manifest or a new namespace runs the Job again.
    namespace_uid = text_at(namespaces.get(item.key.namespace, {}), "metadata", "uid")
    digest = digest_of([desired.manifest, namespace_uid])
    finished = record.fields if isinstance(record.fields, FinishedJob) else None
    changed = finished.digest != digest if finished else record.payload != desired.digest
    if changed:
        return replace(decision, reason=Reason.CHANGED) if decision.verb == Verb.CREATE else decision

    # 3. Record how it has ended. A Job that was deleted before its end runs again too.
    stored = _STORED.get(finished.ending, Ending.UNKNOWN) if finished else Ending.UNKNOWN
    ending = _ending(desired, record, endings(record.uid), stored)
    item = replace(item, record=replace(record, fields=FinishedJob(ending.value, digest), payload=desired.digest))
    if ending is Ending.UNFINISHED:
        return replace(decision, item=item)

    # 4. Report the result. Only with `policy.wait` does a failure count.
    reason = _NOT_HEALTHY.get(ending, Reason.CLEANED_UP) if desired.policy.wait else Reason.CLEANED_UP
    verb = Verb.REMOVE if decision.verb == Verb.REMOVE else Verb.SKIP  # Copyhold's finalizer must still be removed
    return Decision(item, verb, reason, f"{_MESSAGES[ending]}: {_AGAIN}", record.created)


def _expires(desired: Desired) -> bool:
    """Whether Kubernetes deletes the Job after its run."""
    spec = desired.manifest.get("spec")
    return isinstance(spec, dict) and "ttlSecondsAfterFinished" in spec and not spec.get("suspend")


def _ending(desired: Desired, record: Record, seen: Ending, stored: Ending) -> Ending:
    """The stored result, or else the one that the watch has seen. With `wait`, an earlier health check may have seen it."""
    if stored is not Ending.UNKNOWN:
        return stored
    if seen is Ending.UNFINISHED or not desired.policy.wait:
        return seen
    if record.ok and record.reason in (Reason.SUCCEEDED, Reason.CONDITION_NOT_MET):
        return Ending.COMPLETE
    return Ending.FAILED if seen is Ending.UNKNOWN and record.reason == Reason.UNHEALTHY else seen
