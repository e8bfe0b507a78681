"""Tells the tools that write whole objects from third parties, and lists the fields that no transfer removes."""

from enum import StrEnum
from typing import NamedTuple

from copyhold.apis.meta import ACCOUNT_PREFIX, GROUP, MANAGED, Manifest
from copyhold.policy.kube import velero
from copyhold.policy.ssa.field_sets import (
    ANNOTATIONS,
    LABELS,
    OWNERS,
    Field,
    Fields,
    fields_of,
    has_key,
    is_content,
    key_of,
    named,
    readable,
    with_ancestors,
    within,
)
from copyhold.policy.ssa.origin import PERMIT_MANAGER
from copyhold.policy.ssa.payload import is_mark

WIPED = "before-first-apply"
"""The field manager to which the API server assigns all fields of an object without managedFields, at the next apply."""

HELM = ("helm", "helm-controller")

TOOLS = frozenset(
    {"kubectl", "kubectl-create", "kubectl-replace", "kubectl-client-side-apply", *HELM}
    | {"kustomize-controller", "argocd-controller", "argocd-application-controller"}
)
"""The field managers that write whole manifests. `kubectl edit`, `patch` and `label` have other names."""

TRACKING = (
    *(f"reflector.v1.k8s.emberstack.com/{name}" for name in ("reflects", "auto-reflects", "reflected-*")),
    *(f"replicator.v1.mittwald.de/{name}" for name in ("replicate-from", "replicated-*")),
    *(f"generate.kyverno.io/{name}" for name in ("policy-*", "rule-name", "source-*", "trigger-*")),
    "kubed.appscode.com/origin*",
    *("kubectl.kubernetes.io/last-applied-configuration", "applyset.kubernetes.io/part-of"),
    *("meta.helm.sh/release-*", "app.kubernetes.io/managed-by"),
    *(f"argocd.argoproj.io/{name}" for name in ("tracking-id", "installation-id", "instance")),
    *(f"{tool}.toolkit.fluxcd.io/{name}" for tool in ("kustomize", "helm") for name in ("name", "namespace")),
)
"""The keys by which a tool would update an object, or delete it with its own resource."""

_GUARDING = (
    *("helm.sh/resource-policy", "kustomize.toolkit.fluxcd.io/prune", "argocd.argoproj.io/sync-options"),
    *("pv.kubernetes.io/*", "volume.kubernetes.io/*", "volume.beta.kubernetes.io/*"),
    *("capsule.clastix.io/tenant", "kubernetes.io/metadata.name", f"{GROUP}/*"),
)
"""The keys that protect an object from a tool, bind a volume, or assign a Namespace."""

_CLAIM = ("volumeName", "storageClassName", "volumeMode", "selector", "dataSource", "dataSourceRef")

_FIXED = {
    "PersistentVolumeClaim": named(*(f".spec.{name}" for name in _CLAIM)),
    "PersistentVolume": named(".spec.claimRef"),
    "Service": named(".spec.clusterIP", ".spec.clusterIPs"),
    "Job": named(".spec.selector", ".spec.manualSelector", ".spec.template.metadata.labels"),
    "Pod": named(".spec.nodeName"),
    "Namespace": named(".spec"),
    "RoleBinding": named(".roleRef"),
    "ClusterRoleBinding": named(".roleRef"),
    "ConfigMap": named(".immutable"),
    "Secret": named(".immutable", ".type"),
}

REPLICAS = named(".spec.replicas")

_DEFAULTED = frozenset(
    {"dnsPolicy", "imagePullPolicy", "progressDeadlineSeconds", "resources", "restartPolicy", "revisionHistoryLimit"}
    | {"schedulerName", "securityContext", "strategy", "terminationGracePeriodSeconds", "terminationMessagePath", "protocol"}
    | {"terminationMessagePolicy", "failureThreshold", "periodSeconds", "successThreshold", "timeoutSeconds", "scheme"}
)
"""A client that creates a workload also owns these defaults. A message names them last."""

MAX_WRITERS = 4
MAX_FIELDS = 8
MAX_PATH = 120
"""The limits for what the index stores about one object."""


class Role(StrEnum):
    """What a managedFields entry reveals about an object that counts as created by a parent."""

    CREATOR = "creator"  # the client had written the object before any parent
    TOOL = "tool"  # it may have done so
    OTHER = "other"


class Writer(NamedTuple):
    """Another client, and the paths that it has in addition to those of the parents."""

    name: str
    role: str
    content: str
    metadata: str


def fixed_fields(fields: Fields, kind: str) -> Fields:
    """The fields that the cluster assigns, or that cannot be removed from an existing object."""
    return within(fields, _FIXED.get(kind, ()))


def guarding_fields(fields: Fields) -> Fields:
    """The fields that stay with a tool, because the object or its data may depend on them."""
    keys = {field for field in fields if has_key(field, _GUARDING)}
    return within(fields, named(".metadata.finalizers", ".metadata.ownerReferences", ".status")) | keys


def without_marks(fields: Fields) -> Fields:
    """The fields apart from Copyhold's labels and annotations, and from the maps and lists of the metadata themselves."""
    return frozenset(field for field in fields if is_content(field) or (len(field) > 2 and not is_mark(key_of(field))))


def is_parent(entry: Manifest) -> bool:
    """Whether a parent has applied this entry. Template instances share a field manager, so Copyhold's label decides."""
    labels = (entry.get("fieldsV1") or {}).get("f:metadata", {}).get("f:labels", ())
    return entry.get("operation") == "Apply" and f"f:{MANAGED}" in labels


def is_permit(entry: Manifest) -> bool:
    """Whether an entry has the field manager of a permit."""
    return str(entry.get("manager")).startswith(PERMIT_MANAGER)


def clients(found: Manifest) -> list[Manifest]:
    """The entries of all clients other than parents, without those of subresources."""
    return [entry for entry in found["metadata"].get("managedFields") or () if not (entry.get("subresource") or is_parent(entry))]


def applied_by_parents(found: Manifest) -> Fields:
    """The fields that any parent owns."""
    return fields_of(*filter(is_parent, found["metadata"].get("managedFields") or ()))


def is_unknown(entry: Manifest) -> bool:
    """Whether an entry stands for writers that are not known, as after a restore."""
    name: str = entry.get("manager", "")
    return name in (WIPED, velero.FIELD_MANAGER) or name.startswith("copyhold")


def is_helm(entry: Manifest) -> bool:
    """Whether Helm has written this entry. A program that embeds Helm, such as Terraform, has its own field manager."""
    name: str = entry.get("manager", "")
    if name in HELM:
        return True
    if name in TOOLS or name.startswith("kubectl") or is_unknown(entry):  # they may have copied the annotation
        return False
    return (*ANNOTATIONS, "f:meta.helm.sh/release-name") in fields_of(entry)


def is_tracked(fields: Fields) -> bool:
    """Whether the fields include a key by which a tool tracks the object."""
    return any(has_key(field, TRACKING) for field in fields)


def role_of(found: Manifest, entry: Manifest, applied: Fields, *, is_child: bool) -> Role:
    """Recognise the previous writer of an object that release 0.3.0 has taken over. It `is_child` if a parent is its controller.

    A client owns a map or a list itself only if it has created it, and a parent creates the labels and annotations at once.
    """
    fields = fields_of(entry)
    if is_unknown(entry) or any(is_mark(key_of(field)) for field in fields):
        return Role.OTHER
    if entry.get("manager") == "kubectl-create" or (is_child and within(fields, [OWNERS])):
        return Role.CREATOR

    created = fields if entry.get("operation") == "Update" else frozenset()
    has_account = any(key_of(field).startswith(ACCOUNT_PREFIX) for field in applied)  # the library may apply no annotation
    if LABELS in created or (ANNOTATIONS in created and has_account):
        return Role.CREATOR
    has_whole_map = any(len(field) == 1 for field in created & with_ancestors(applied) - applied)
    if is_tracked(fields):
        return Role.OTHER
    if entry.get("operation") == "Apply" and entry.get("manager") in TOOLS:
        return _role_of_applier(found, entry)
    return Role.TOOL if has_whole_map else Role.OTHER


def _role_of_applier(found: Manifest, entry: Manifest) -> Role:
    """An apply owns no map itself. Helm and Flux always set tracking keys, which only a takeover removes."""
    if entry["manager"] in (*HELM, "kustomize-controller"):
        return Role.CREATOR
    metadata = found["metadata"]
    written = entry.get("time", "")
    if written != metadata.get("creationTimestamp"):  # after a restore, all entries are older than the object
        return Role.OTHER
    is_first = all(written < other.get("time", "") for other in metadata["managedFields"] if is_parent(other))
    return Role.CREATOR if is_first else Role.TOOL


def writers_of(found: Manifest, applied: Fields, *, is_child: bool = False) -> tuple[Writer, ...]:
    """The clients that have more than the `applied` fields, or that may have created the object."""
    writers = []
    for entry in clients(found):
        fields = fields_of(entry)
        role = role_of(found, entry, applied, is_child=is_child)
        extra = (
            without_marks(fields)
            - with_ancestors(applied)
            - fixed_fields(fields, found.get("kind", ""))
            - guarding_fields(fields)
        )
        if role is Role.OTHER:
            extra = frozenset(filter(is_content, extra - REPLICAS))
        content = frozenset(filter(is_content, extra))
        if extra or role is not Role.OTHER:
            writers.append(Writer(entry.get("manager", ""), role, _describe(content), _describe(extra - content)))
    return tuple(sorted(writers, key=lambda writer: (writer.role == Role.OTHER, writer))[:MAX_WRITERS])


def _describe(fields: Fields) -> str:
    outermost = [field for field in fields if fields.isdisjoint(with_ancestors([field[:-1]]))]
    paths = [readable(field)[:MAX_PATH] for field in sorted(outermost, key=_importance)[:MAX_FIELDS]]
    rest = len(outermost) - len(paths)
    return ", ".join(paths) + (f" and {rest} more" if rest else "")


def _importance(field: Field) -> tuple[bool, Field]:
    return any(key[2:] in _DEFAULTED for key in field), field
