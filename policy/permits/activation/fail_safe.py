"""`spec.failSafe`: a finished Job owns a permit's targets, and Kubernetes deletes both when the Job's TTL has passed.

An owner must be in the namespace of its dependents, so each namespace has one such *timer*. The snapshot has the timers without
a TTL, and the other targets without owner references, because both are known only at the activation.
"""

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime

from copyhold.apis.intent import Creation, Deletion, Group, Intent, Policy
from copyhold.apis.meta import FAIL_SAFE_PREFIX, RBAC, Key, Manifest, Ref, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.contents import STORAGE_KINDS
from copyhold.policy.kube.timestamps import parse_time

GROUP_NAME = "spec.failSafe"
"""The name of the timers' group in the snapshot. No group of a template can have it."""

DELAY = 30
"""Seconds between the end of a permit and its timer. A running controller has revoked the access by then."""

NO_END = "spec.failSafe: the permit has no end: request one with a duration"


_MAX_TTL = 2**31 - 1
_CLUSTER_BINDING = re.compile(r"""\bkind["']?:\s*["']?ClusterRoleBinding\b""")
_NOT_OWNABLE = "is cluster-scoped, and a Job can own only objects in its namespace: use a RoleBinding or another namespaced kind"


def template_errors(groups: Sequence[Group], *, has_duration: bool) -> Iterator[Invalid]:
    """The reasons why a template cannot have `failSafe`, as far as they show before it is rendered."""
    if not has_duration:
        yield _refusal("its permits have no end: set defaultDuration, or a maxDuration of more than 0")
    for position, group in enumerate(groups):
        place = f"spec.resources[{position}]"
        if _CLUSTER_BINDING.search(group.template or ""):
            yield _refusal(f"{place}.template: a ClusterRoleBinding {_NOT_OWNABLE}")
        for at, target in enumerate(group.targets):
            kind = text_at(target, "kind")
            if obstacle := _obstacle(target, group.policy, namespaced=kind not in ("ClusterRole", "ClusterRoleBinding")):
                yield _refusal(f"{place}.targets[{at}]: the {kind} {obstacle}")


def with_timers(intent: Intent, permit_uid: str) -> Intent:
    """Add the timers of a rendered permit, instead of those of its predecessor. Raises Invalid if they cannot end the access."""
    groups = [group for group in intent.groups if group.name != GROUP_NAME]
    namespaces = set()
    for group in groups:
        for target in group.rendered:
            ref = Ref.of(target)
            if obstacle := _obstacle(target, group.policy, namespaced=bool(ref.namespace)):
                raise _refusal(f"{ref.key} {obstacle}")
            if _is_owned(target, group.policy):
                namespaces.add(ref.namespace)
    if not namespaces:
        raise _refusal("the permit has no target that Kubernetes could delete: add a RoleBinding")
    timers = tuple(timer_job(namespace, permit_uid) for namespace in sorted(namespaces))
    return replace(intent, groups=(*groups, Group(GROUP_NAME, Policy(force=True), rendered=timers)))


def _is_owned(target: Manifest, policy: Policy) -> bool:
    """Volumes and Namespaces grant nothing, and must not be lost if a cleanup tool deletes finished Jobs."""
    return policy.deletion is not Deletion.ORPHAN and text_at(target, "kind") not in {*STORAGE_KINDS, "Namespace"}


def _obstacle(target: Manifest, policy: Policy, *, namespaced: bool) -> str:
    if policy.deletion is Deletion.ORPHAN:
        is_binding = text_at(target, "apiVersion").startswith(RBAC) and text_at(target, "kind").endswith("Binding")
        return "has deletion: Orphan, so its access never ends: set deletion: Remove" if is_binding else ""
    if policy.creation is not Creation.OWNER:
        return (
            "has creation: Merge, and Kubernetes can neither remove nor restore fields of an existing object: set creation: Owner"
        )
    if not _is_owned(target, policy):
        return ""
    if not namespaced:
        return _NOT_OWNABLE
    if not policy.protect:
        return "has protect: false, so a user could remove its owner reference: set protect: true"
    metadata = target.get("metadata")
    for field in ("ownerReferences", "finalizers"):
        if isinstance(metadata, dict) and metadata.get(field):
            return f"has metadata.{field}, which would keep it: remove that field"
    return ""


def _refusal(message: str) -> Invalid:
    return Invalid(Reason.INVALID, f"spec.failSafe: {message}, or remove failSafe")


def timer_job(namespace: str, suffix: str) -> Manifest:
    """The Job is complete at once. Its Pod template only has to pass admission, such as the restricted Pod Security level."""
    amounts = {"cpu": "1m", "memory": "16Mi"}
    container = {
        "name": "never-started",
        "image": "pause:3.10",
        "resources": {"requests": amounts, "limits": dict(amounts)},
        "securityContext": {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}},
    }
    pod = {
        "restartPolicy": "Never",
        "automountServiceAccountToken": False,
        "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [container],
    }
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": FAIL_SAFE_PREFIX + suffix, "namespace": namespace},
        "spec": {"completions": 0, "parallelism": 0, "template": {"spec": pod}},
    }


def timers_of(intent: Intent) -> frozenset[Key]:
    """The timers in a snapshot."""
    return frozenset(Ref.of(job).key for group in intent.groups if group.name == GROUP_NAME for job in group.rendered)


def timer_note(status: Manifest) -> str:
    """The sentence that a reviewer reads in place of the timers. Empty for a permit without `failSafe`."""
    if all(group.get("name") != GROUP_NAME for group in _groups(status)):
        return ""
    return f"A timer makes Kubernetes revoke the access {DELAY} seconds after its end, even if Copyhold is down."


def without_timers(status: Manifest) -> Manifest:
    """The status for display. A timer stays in the preview only if it cannot be applied."""
    timers = {Ref.of(job).key for group in _groups(status) if group.get("name") == GROUP_NAME for job in group["targets"]}
    if not timers:
        return status

    def is_shown(row: Manifest) -> bool:
        key = Key(row.get("group") or "", row["kind"], row.get("namespace") or "", row["name"])
        return key not in timers or bool(row.get("message"))

    request = status["request"] | {"resources": [group for group in _groups(status) if group.get("name") != GROUP_NAME]}
    return status | {"request": request, "preview": list(filter(is_shown, status.get("preview") or ()))}


def _groups(status: Manifest) -> Sequence[Manifest]:
    return (status.get("request") or {}).get("resources") or ()


def with_armed_timers(intent: Intent, jobs: Mapping[str, Manifest], until: datetime, now: datetime) -> Intent:
    """The snapshot with the TTLs and the owner references. `jobs` are the live timers, by namespace."""

    def completed(target: Manifest, group: Group) -> Manifest:
        job = jobs.get(Ref.of(target).namespace)
        if group.name == GROUP_NAME:
            return target | {"spec": target["spec"] | {"ttlSecondsAfterFinished": ttl_for(job, until, now)}}
        if job is None or not _is_owned(target, group.policy):
            return target
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": job["metadata"]["name"], "uid": job["metadata"]["uid"]}
        return target | {"metadata": target["metadata"] | {"ownerReferences": [owner]}}

    groups = (replace(group, rendered=tuple(completed(target, group) for target in group.rendered)) for group in intent.groups)
    return replace(intent, groups=tuple(groups))


def without_timer_references(target: Manifest) -> Manifest:
    """A target as the snapshot has it, without the reference to its timer, or to its Namespace in place of a timer."""
    metadata = dict(target["metadata"])
    owners = metadata.pop("ownerReferences", ())
    are_added = (text_at(owner, "name").startswith(FAIL_SAFE_PREFIX) or text_at(owner, "kind") == "Namespace" for owner in owners)
    return target | {"metadata": metadata} if owners and all(are_added) else target


def ttl_for(job: Manifest | None, until: datetime, now: datetime) -> int:
    """The TTL with which a Job, or else a new one, is deleted `DELAY` after `until`."""
    start = now if job is None else parse_time(finished_at(job) or job["metadata"]["creationTimestamp"])
    return min(max(math.ceil((until - start).total_seconds()) + DELAY, 0), _MAX_TTL)


def finished_at(job: Manifest) -> str:
    """The time from which Kubernetes counts the TTL, or "" if it does not count yet."""
    conditions = (job.get("status") or {}).get("conditions") or ()
    final = (
        condition for condition in conditions if condition["type"] in ("Complete", "Failed") and condition["status"] == "True"
    )
    return text_at(next(final, {}), "lastTransitionTime")
