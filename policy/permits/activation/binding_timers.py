"""The timers of a permit without `spec.failSafe`: a finished Job in each namespace owns the permit's RoleBindings.

The controller creates these Jobs at the activation, so they are neither in the snapshot nor in the inventory. A timer is never
a condition for the access. A binding without a timer is owned by its Namespace, so that the timer of another permit that shares
the binding cannot delete it.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import datetime, timedelta

from copyhold.apis.intent import Creation, Deletion, Group, Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import (
    FAIL_SAFE_PREFIX,
    LOCAL_PREFIX,
    ORIGIN_PREFIX,
    PARENT_PREFIX,
    PROTECTED,
    TARGET_PREFIX,
    Key,
    Manifest,
    Ref,
    text_at,
)
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.kube.velero import EXCLUDE_LABEL
from copyhold.policy.permits.activation.fail_safe import DELAY, finished_at, timer_job, ttl_for
from copyhold.policy.permits.templates.job_quota import job_places
from copyhold.policy.ssa.origin import PERMIT_TITLE, origin_value
from copyhold.policy.ssa.payload import target_annotation

ALTERED = "an admission policy changes the Job of its timer"

_NOT_COMPLETE = "Kubernetes has not completed the Job of its timer"
_SHARED = "a permit without a timer shares it"
_NOT_OWNABLE = "a timer can own only a protected RoleBinding that the permit has created"


def timed_bindings(intent: Intent, created: Collection[Key]) -> frozenset[Key]:
    """The RoleBindings that a timer may own. `created` has the targets that the permit has created so far.

    A Role has no timer, because another binding may use it.
    """
    return frozenset(key for key, group, target in _bindings(intent) if _can_be_timed(key, group, target, created))


def _bindings(intent: Intent) -> Iterator[tuple[Key, Group, Manifest]]:
    """The bindings that end with the permit."""
    for group in intent.groups:
        if group.policy.deletion is Deletion.ORPHAN:
            continue
        for target in group.rendered:
            if is_binding(key := Ref.of(target).key):
                yield key, group, target


def _can_be_timed(key: Key, group: Group, target: Manifest, created: Collection[Key]) -> bool:
    is_created = group.policy.creation is Creation.OWNER or key in created
    would_stay = any(target["metadata"].get(field) for field in ("ownerReferences", "finalizers"))
    return bool(key.namespace) and is_created and group.policy.protect and not would_stay


def timer_namespaces(status: Manifest) -> set[str]:
    """The namespaces in which a permit may have a timer. A permit without an end has none."""
    if not text_at(status, "active", "until"):
        return set()
    groups = (status.get("request") or {}).get("resources") or ()
    bindings = (target for group in groups for target in group["targets"] if target.get("kind") == "RoleBinding")
    return {text_at(binding, "metadata", "namespace") for binding in bindings} - {""}


def timer_selector(permit: Parent) -> str:
    """The label selector of a permit's timers. A user's Job can match it too."""
    return f"{PARENT_PREFIX}{permit.uid},{PROTECTED}"


def new_timer(permit: Parent, namespace: str, suffix: str, until: datetime, now: datetime) -> Manifest:
    """A protected Job. The caller draws `suffix` at random, so that a user cannot take the name first.

    It lacks the label of managed objects, because it is no target. Kubernetes deletes it even if the permit is lost.
    """
    job = timer_job(namespace, f"{permit.uid}-{suffix}")
    ref, title = Ref.of(job), f"{PERMIT_TITLE}{permit.namespace}/{permit.name}"
    labels = {PARENT_PREFIX + permit.uid: "created", PROTECTED: "true", EXCLUDE_LABEL: "true"}
    annotations = {
        TARGET_PREFIX + permit.uid: target_annotation(ref),
        ORIGIN_PREFIX + permit.uid: origin_value(ref.key, title, "Object", created=True),
    } | ({LOCAL_PREFIX + permit.uid: "true"} if permit.is_local else {})
    return job | {
        "metadata": job["metadata"] | {"labels": labels, "annotations": annotations},
        "spec": job["spec"] | {"ttlSecondsAfterFinished": ttl_for(None, until, now)},
    }


def is_timer_of(permit: Parent, job: Manifest) -> bool:
    """Whether the controller has created this Job for the permit. Admission lets no user protect an object."""
    metadata = job["metadata"]
    is_protected = text_at(metadata, "annotations", TARGET_PREFIX + permit.uid) == f"Job.batch/{metadata['name']}"
    return is_protected and PROTECTED in (metadata.get("labels") or {}) and "deletionTimestamp" not in metadata


def is_unaltered(permit: Parent, job: Manifest, ttl: int) -> bool:
    """Whether Kubernetes will delete a Job, as the API server has stored it, after this TTL and not before."""
    is_bound = any(job["metadata"].get(field) for field in ("finalizers", "ownerReferences"))
    return is_timer_of(permit, job) and not is_bound and job["spec"].get("ttlSecondsAfterFinished") == ttl


def quota_obstacle(quotas: Iterable[Manifest]) -> str:
    """Why a timer would leave no place for the next Job of the namespace's users. Empty if it would."""
    full = (quota for quota in quotas if (places := job_places(quota)) and places.allowed - places.used <= 1)
    return next((f"its timer would use up the Jobs of ResourceQuota {quota['metadata']['name']}" for quota in full), "")


def with_owners(intent: Intent, bindings: Collection[Key], owners: Mapping[str, Manifest]) -> Intent:
    """The snapshot with the owner references of these bindings. `owners` has a Job or else the Namespace, by namespace."""

    def owned(target: Manifest) -> Manifest:
        key = Ref.of(target).key
        if key not in bindings or (owner := owners.get(key.namespace)) is None:
            return target
        reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"]}
        reference |= {field: owner["metadata"][field] for field in ("name", "uid")}
        return target | {"metadata": target["metadata"] | {"ownerReferences": [reference]}}

    return replace(intent, groups=tuple(replace(group, rendered=tuple(map(owned, group.rendered))) for group in intent.groups))


def completion_deadline(job: Manifest) -> datetime | None:
    """The time by which Kubernetes should have completed a Job. None if it has."""
    return None if finished_at(job) else parse_time(job["metadata"]["creationTimestamp"]) + timedelta(seconds=DELAY)


def untimed_note(intent: Intent, live: Mapping[Key, Manifest], timers: Mapping[str, Manifest | str], now: datetime) -> str:
    """The text for the Ready condition if only the controller can revoke a binding. Empty if all have a timer.

    `live` has the metadata of the bindings that the permit has applied. `timers` has each namespace's Job, or why it has none.
    """
    for key, _, _ in _bindings(intent):
        if key in live and (why := _why_untimed(live[key], timers.get(key.namespace), now)):
            return f"the end of the access needs the controller for {key}, because {why}"
    return ""


def _why_untimed(binding: Manifest, job: Manifest | str | None, now: datetime) -> str:
    if isinstance(job, str):
        return job
    owners = binding.get("ownerReferences") or ()
    if job is None or all(owner["uid"] != job["metadata"]["uid"] for owner in owners):
        return _NOT_OWNABLE
    if not all(owner["name"].startswith(FAIL_SAFE_PREFIX) for owner in owners):
        return _SHARED
    deadline = completion_deadline(job)
    return _NOT_COMPLETE if deadline is not None and now >= deadline else ""
