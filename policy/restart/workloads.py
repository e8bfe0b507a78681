"""Which workloads use a Secret or ConfigMap, how they are restarted, and why one may keep its old Pods.

A restart patches an annotation of the Pod template with the resourceVersion of the target, so Kubernetes replaces the Pods.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from copyhold.apis.meta import RESTART, RESTART_PREFIX, Key, Manifest, older, text_at
from copyhold.policy.ssa.fields import at
from copyhold.policy.ssa.payload import digest_of

KINDS = ("DaemonSet", "Deployment", "StatefulSet")
"""The kinds of `apps/v1` that are restarted."""

SELECTOR = f"{RESTART}=true"

RESTARTER = "copyhold-restarter"
"""The ServiceAccount that restarts, in the controller's namespace. `deploy/manager/restarter.yaml` has its role and policy."""

_LONGEST_NAME = 63
_REFERENCES = {"Secret": ("secret", "secretRef", "secretKeyRef"), "ConfigMap": ("configMap", "configMapRef", "configMapKeyRef")}
"""The fields with which a Pod refers to each kind: in a volume, in `envFrom`, and in `env`."""


def is_labelled(workload: Manifest) -> bool:
    """Whether its team accepts restarts."""
    return text_at(workload, "metadata", "labels", RESTART) == "true"


def uses(workload: Manifest, target: Key) -> bool:
    """Whether the Pods read the target through a volume or a variable. A pull secret needs no restart."""
    pod = at(workload, ("spec", "template", "spec")) or {}
    is_deleted = text_at(workload, "metadata", "deletionTimestamp")
    return not is_deleted and target.name in _referenced_names(pod, *_REFERENCES[target.kind])


def _referenced_names(pod: Manifest, volume_field: str, env_from_field: str, env_field: str) -> Iterator[str]:
    for volume in pod.get("volumes") or ():
        yield text_at(volume, volume_field, "secretName") or text_at(volume, volume_field, "name")
        yield from (text_at(source, volume_field, "name") for source in at(volume, ("projected", "sources")) or ())
    for container in (*(pod.get("initContainers") or ()), *(pod.get("containers") or ())):
        yield from (text_at(source, env_from_field, "name") for source in container.get("envFrom") or ())
        yield from (text_at(variable, "valueFrom", env_field, "name") for variable in container.get("env") or ())


def annotation_key(target: Key) -> str:
    """The annotation of a Pod template for one target."""
    name = f"{target.kind.lower()}.{target.name}"
    if len(name) > _LONGEST_NAME:
        name = f"{name[: _LONGEST_NAME - 9]}-{digest_of(name)[:8]}"
    return RESTART_PREFIX + name


def restart_patch(workload: Manifest, versions: Mapping[Key, str]) -> Manifest | None:
    """The one merge patch for all targets with new data, by their resourceVersions. None if the workload needs none.

    A digest of the data would not do: a revert would reuse the ReplicaSet whose replaced Pods have read the bad value.
    """
    present = at(workload, ("spec", "template", "metadata", "annotations")) or {}
    wanted = {annotation_key(target): version for target, version in versions.items() if uses(workload, target)}
    if wanted.items() <= present.items():
        return None
    return {"spec": {"template": {"metadata": {"annotations": wanted}}}}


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
    return not never_rolls(workload) and workload["spec"].get("replicas") != 0


def tests_data(workload: Manifest, target: Key, version: str) -> bool:
    """Whether it runs the Pod template of this restart, or of a later one. `kubectl rollout undo` brings an older one back."""
    found = text_at(workload, "spec", "template", "metadata", "annotations", annotation_key(target))
    return runs_pods(workload) and bool(found) and not older(found, version)


def why_held(workload: Manifest) -> str:
    """The cause and the remedy if the workload keeps old Pods until its team acts. Otherwise ""."""
    status: Mapping[str, Any] = workload.get("status") or {}
    wanted = status.get("desiredNumberScheduled", 0) if workload["kind"] == "DaemonSet" else workload["spec"].get("replicas", 1)
    updated = status.get("updatedNumberScheduled", 0) + status.get("updatedReplicas", 0)
    if updated >= wanted and status.get("observedGeneration") == workload["metadata"].get("generation"):
        return ""
    if workload["spec"].get("paused"):
        return f"{title(workload)} is paused: run {command('rollout resume', workload)}"
    if never_rolls(workload):
        return f"{title(workload)} has the update strategy OnDelete: delete its Pods"
    if at(workload, ("spec", "updateStrategy", "rollingUpdate", "partition")):
        return f"{title(workload)} updates only the Pods from its partition on: lower the partition to 0"
    return ""
