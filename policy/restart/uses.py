"""Which workloads use a Secret or ConfigMap, judged from their Pod templates."""

from collections.abc import Iterator

from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.policy.ssa.fields import at

_VARIABLES = {"Secret": ("secretRef", "secretKeyRef"), "ConfigMap": ("configMapRef", "configMapKeyRef")}
"""The fields with which a container refers to each kind: in `envFrom`, and in `env`."""

_WITH_SECRET_REF = ("cephfs", "cinder", "flexVolume", "iscsi", "rbd", "scaleIO", "storageos")
_VOLUMES = {
    "ConfigMap": (("configMap", "name"),),
    "Secret": (
        ("secret", "secretName"),
        ("azureFile", "secretName"),
        ("csi", "nodePublishSecretRef", "name"),
        *((source, "secretRef", "name") for source in _WITH_SECRET_REF),
    ),
}
"""The paths with which a volume names each kind, as in Kubernetes' `VisitPodSecretNames` and `VisitPodConfigmapNames`."""

_PROJECTIONS = {"Secret": "secret", "ConfigMap": "configMap"}


def uses(workload: Manifest, target: Key, *, waits: bool) -> bool:
    """Whether new data in the target needs new Pods. `waits` means that their health is checked.

    A running Pod no longer needs its pull secret. A restart then only tests the secret, which requires a pull and a check.
    """
    if text_at(workload, "metadata", "deletionTimestamp"):
        return False
    pod = _pod(workload)
    always_pulls = any(container.get("imagePullPolicy") == "Always" for container in _containers(pod))
    return target.name in _read_names(pod, target.kind) or (waits and always_pulls and names_pull_secret(workload, target))


def names_pull_secret(workload: Manifest, target: Key) -> bool:
    """Whether the Pod template has the target in `imagePullSecrets`. A ServiceAccount or admission may add others to a Pod."""
    names = (text_at(entry, "name") for entry in _pod(workload).get("imagePullSecrets") or ())
    return target.kind == "Secret" and target.name in names


def _pod(workload: Manifest) -> Manifest:
    return at(workload, ("spec", "template", "spec")) or {}


def _containers(pod: Manifest) -> tuple[Manifest, ...]:
    return (*(pod.get("initContainers") or ()), *(pod.get("containers") or ()))


def _read_names(pod: Manifest, kind: str) -> Iterator[str]:
    for volume in pod.get("volumes") or ():
        yield from (text_at(volume, *path) for path in _VOLUMES[kind])
        yield from (text_at(source, _PROJECTIONS[kind], "name") for source in at(volume, ("projected", "sources")) or ())

    env_from_field, env_field = _VARIABLES[kind]
    for container in _containers(pod):
        yield from (text_at(source, env_from_field, "name") for source in container.get("envFrom") or ())
        yield from (text_at(variable, "valueFrom", env_field, "name") for variable in container.get("env") or ())
