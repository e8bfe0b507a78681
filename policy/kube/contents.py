"""Lists which kinds contain data that a deletion would lose, and which kinds grant access."""

from enum import Enum

from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.apis.record import Record

_DECLARED_GROUPS = frozenset(
    {"", "apps", "autoscaling", "batch", "policy"}
    | {f"{name}.k8s.io" for name in ("admissionregistration", "apiregistration", "coordination", "discovery", "node")}
    | {f"{name}.k8s.io" for name in ("flowcontrol.apiserver", "gateway.networking", "networking", "rbac.authorization")}
    | {f"{name}.k8s.io" for name in ("resource", "scheduling", "storage")}
)
"""The API groups whose objects can be created again from their manifests, apart from the kinds below."""

CRD = ("apiextensions.k8s.io", "CustomResourceDefinition")

_STATEFUL = frozenset({"Namespace", "PersistentVolume", "PersistentVolumeClaim", "StatefulSet"})

STORAGE_KINDS = _STATEFUL | {"CustomResourceDefinition"}
"""The kinds that are known to contain volumes or other objects."""


class Stake(Enum):
    """What the removal of a target puts at risk."""

    DATA = "data"  # its manifest cannot bring it back
    ACCESS = "access"  # a role, a binding, or a Secret that is not data
    CONFIGURATION = "configuration"


def stake_of(record: Record) -> Stake:
    """The stake of a recorded target."""
    if has_data(record):
        return Stake.DATA
    return Stake.ACCESS if is_access(record.key, generated=record.generated) else Stake.CONFIGURATION


def is_stateless(key: Key) -> bool:
    """Whether the kind is known to contain neither data nor other objects.

    A CRD contains objects, and a custom resource may contain data.
    """
    return key.group in _DECLARED_GROUPS and key.kind not in _STATEFUL


def has_values(key: Key) -> bool:
    """Whether the object is a Secret or a ConfigMap."""
    return not key.group and key.kind in ("ConfigMap", "Secret")


def is_generated(key: Key, *, has_condition: bool) -> bool:
    """Whether a target may have values that were rendered only once, such as a password."""
    return has_condition and has_values(key)


def has_data(record: Record | None) -> bool:
    """Whether the deletion of a target may lose something that its manifest cannot bring back."""
    return record is not None and (record.generated or not is_stateless(record.key))


def keeps_claims(live: Manifest) -> bool:
    """Whether the object is a StatefulSet whose claims outlive it. A new one of the same name uses them again."""
    retention = text_at(live, "spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted")
    return (live["apiVersion"], live["kind"]) == ("apps/v1", "StatefulSet") and retention != "Delete"


def grants_access(key: Key) -> bool:
    """Whether the object is a role or a binding."""
    return key.group == "rbac.authorization.k8s.io"


def is_access(key: Key, *, generated: bool) -> bool:
    """Whether the deletion of a target ends access, and loses no data."""
    return not generated and is_stateless(key) and (grants_access(key) or key.kind == "Secret")


def is_binding(key: Key) -> bool:
    """Whether the object is a RoleBinding or a ClusterRoleBinding."""
    return grants_access(key) and key.kind.endswith("Binding")
