"""How a workload is restarted, whether it runs the new data, and why one may keep its old Pods.

A restart patches an annotation of the Pod template with the resourceVersion of the target, so Kubernetes replaces the Pods.
"""

from collections.abc import Mapping
from typing import Any

from copyhold.apis.meta import RESTART, RESTART_MANAGER, RESTART_PREFIX, Key, Manifest, older, text_at
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.ssa.entries import entries_of
from copyhold.policy.ssa.fields import at
from copyhold.policy.ssa.payload import digest_of

KINDS = ("DaemonSet", "Deployment", "StatefulSet")
"""The kinds of `apps/v1` that are restarted."""

SELECTOR = f"{RESTART}=true"

RESTARTER = "copyhold-restarter"
"""The ServiceAccount that restarts, in the controller's namespace. `deploy/manager/restarter.yaml` has its role and policy."""

_LONGEST_NAME = 63


def is_labelled(workload: Manifest) -> bool:
    """Whether its team accepts restarts."""
    return text_at(workload, "metadata", "labels", RESTART) == "true"


def annotation_key(target: Key) -> str:
    """The annotation of a Pod template for one target."""
    name = f"{target.kind.lower()}.{target.name}"
    if len(name) > _LONGEST_NAME:
        name = f"{name[: _LONGEST_NAME - 9]}-{digest_of(name)[:8]}"
    return RESTART_PREFIX + name


def restart_patch(versions: Mapping[Key, str]) -> Manifest:
    """The one merge patch for all targets with new data, by their resourceVersions.

    A digest of the data would not do: a revert would reuse the ReplicaSet whose replaced Pods have read the bad value.
    """
    wanted = {annotation_key(target): version for target, version in versions.items()}
    return {"spec": {"template": {"metadata": {"annotations": wanted}}}}


def has_restart(pod: Manifest, target: Key, version: str) -> bool:
    """Whether a Pod or a Pod template is from this restart, or from a later one."""
    found = text_at(pod, "metadata", "annotations", annotation_key(target))
    return bool(found) and not older(found, version)


def was_restarted(workload: Manifest, target: Key, version: str) -> bool:
    """Whether it has the Pod template of this restart, or of a later one. `kubectl rollout undo` brings an older one back."""
    return has_restart(at(workload, ("spec", "template")) or {}, target, version)


def was_restarted_since(workload: Manifest, written: int) -> bool:
    """Whether Copyhold has restarted it for any target after this time of the API server, which has whole seconds."""
    entries = (entry for entry in entries_of(workload) if entry.get("manager") == RESTART_MANAGER)
    return bool(written) and any(entry_time(entry) > written for entry in entries)


def entry_time(entry: Manifest) -> int:
    """The time of a managedFields entry in seconds since 1970, or 0 if it has none."""
    return int(parse_time(entry["time"]).timestamp()) if entry.get("time") else 0


def has_ready_pod(workload: Manifest) -> bool:
    """Whether any of its Pods is ready."""
    return bool(at(workload, ("status", "numberReady" if workload["kind"] == "DaemonSet" else "readyReplicas")))


def title(workload: Manifest) -> str:
    """The workload in a message about a target of its namespace."""
    return f"{workload['kind']} {workload['metadata']['name']}"


def command(verb: str, workload: Manifest, *words: str) -> str:
    """A kubectl command for the workload. Its name and its namespace need no quotes."""
    metadata = workload["metadata"]
    named = f"{workload['kind'].lower()}/{metadata['name']}"
    return f"`{' '.join(('kubectl', verb, named, *words, '--namespace', metadata['namespace']))}`"


def never_rolls(workload: Manifest) -> bool:
    """Whether Kubernetes replaces none of its Pods by itself, so that waiting would never end."""
    return bool(workload["spec"].get("paused")) or text_at(workload, "spec", "updateStrategy", "type") == "OnDelete"


def runs_pods(workload: Manifest) -> bool:
    """Whether a restart starts new Pods, which can fail."""
    return not never_rolls(workload) and _wanted_pods(workload) > _partition(workload)


def _wanted_pods(workload: Manifest) -> int:
    if workload["kind"] == "DaemonSet":
        return int(at(workload, ("status", "desiredNumberScheduled")) or 0)
    return int(workload["spec"].get("replicas", 1))


def _partition(workload: Manifest) -> int:
    """The number of Pods that a StatefulSet does not update."""
    return int(at(workload, ("spec", "updateStrategy", "rollingUpdate", "partition")) or 0)


def tests_data(workload: Manifest, target: Key, version: str) -> bool:
    """Whether it starts Pods with the data of this restart."""
    return runs_pods(workload) and was_restarted(workload, target, version)


def why_held(workload: Manifest) -> str:
    """The cause and the remedy if the workload keeps old Pods until its team acts. Otherwise ""."""
    status: Mapping[str, Any] = workload.get("status") or {}
    updated = status.get("updatedNumberScheduled", 0) + status.get("updatedReplicas", 0)
    if updated >= _wanted_pods(workload) and status.get("observedGeneration") == workload["metadata"].get("generation"):
        return ""
    if workload["spec"].get("paused"):
        return f"{title(workload)} is paused: run {command('rollout resume', workload)}"
    if never_rolls(workload):
        return f"{title(workload)} has the update strategy OnDelete: delete its Pods"
    if _partition(workload):
        return f"{title(workload)} updates only the Pods from its partition on: lower the partition to 0"
    return ""
