"""Types and constants that all kinds share: manifests, object references, conditions and the base model."""

from typing import Any, NamedTuple

from pydantic import BaseModel, ConfigDict
from pydantic.alias_generators import to_camel

from copyhold.apis.values import value_class

Manifest = dict[str, Any]
"""A Kubernetes object as plain JSON."""

RBAC = "rbac.authorization.k8s.io"
"""The API group of roles and bindings."""

GROUP = "copyhold.dev"

# Copyhold's labels and annotations on a target (docs/reference/labels.md).
MANAGED = f"{GROUP}/managed"
PROTECTED = f"{GROUP}/protected"
ORPHANED = f"{GROUP}/orphaned"
LEFT_BEHIND = f"{GROUP}/left-behind"
"""Finds the unconfirmed data of deleted parents. Only the origin annotation proves it."""
TAKEN_FROM = f"{GROUP}/taken-from"
PARENT_PREFIX = f"parent.{GROUP}/"
ACTIVE_UNTIL_PREFIX = f"active-until.{GROUP}/"
ACCOUNT_PREFIX = f"service-account.{GROUP}/"
TARGET_PREFIX = f"target.{GROUP}/"
"""On a protected target, its own `<Kind>.<group>/<name>`, so that an object that inherits the labels is not protected."""
ORIGIN_PREFIX = f"origin.{GROUP}/"
"""For a restore: the names of parent and target, whether it was created or adopted, and `policy.protection`."""
LISTS_PREFIX = f"merged-lists.{GROUP}/"
"""The digests of the entries that the parent added with `mergeLists`."""
ORPHAN_PREFIX = f"orphan.{GROUP}/"
"""`true` for a library owner's Orphan, or `keep` for a target that `release --delete` would otherwise delete."""
OVERRIDDEN_PREFIX = f"overridden.{GROUP}/"
"""The earlier values of the fields that a permit sets on an adopted target."""
ADDED_PREFIX = f"added-fields.{GROUP}/"
SHARED_PREFIX = f"shared-fields.{GROUP}/"
"""These two are only read: releases 0.4.0 and 0.5.0 listed in them the fields that end with a permit."""
LINEAGE_PREFIX = f"lineage.{GROUP}/"
"""Digests of the queries and sources from which the target descends."""
ROTATION_PREFIX = f"rotation.{GROUP}/"
"""On a generated Secret, its `Stamp`: the last request of `copyhold rotate`, and where its previous version is."""
LOCAL_PREFIX = f"local.{GROUP}/"
"""`true` if the permit has a local template."""

ACCOUNTS_NAMESPACE = "copyhold-accounts"
"""The namespace for the ServiceAccounts of cluster-scoped parents and permit templates."""
ACCOUNTS_LABEL = f"{GROUP}/accounts"
"""`true` on that namespace if an administrator has created it for Copyhold."""

OFFER = f"{GROUP}/offer"
"""The annotation of an offer's template and of the parent of its bindings, with the name of the template."""

FAIL_SAFE_PREFIX = "copyhold-fail-safe-"  # with the UID of a permit, the name of its Job

FINALIZER = f"{GROUP}/cleanup"
TENANT_LABEL = f"{GROUP}/tenant"
CONFIRM_PRUNE = f"{GROUP}/confirm-prune"
REQUEST_RECONCILE = f"{GROUP}/reconcile-requested-at"
RESUME_ROLLOUT = f"{GROUP}/resume-rollout"
PAUSE_ROLLOUT = f"{GROUP}/pause-rollout"
PROMOTE_ROLLOUT = f"{GROUP}/promote-rollout"
ROTATE = f"{GROUP}/rotate"
RESTART = f"{GROUP}/restart"  # the label with which a workload accepts restarts
RESTART_PREFIX = f"restart.{GROUP}/"  # the annotations of its Pod template
RESTART_MANAGER = "copyhold-restart"  # their field manager; admission would take `copyhold.dev/...` for a parent
GENERATED = f"{GROUP}/generated"
"""The label of each object that `copyhold rbac` prints."""

KEEP_GENERATED = f"{GROUP}/keep-generated"
ROTATE_GENERATED = f"{GROUP}/rotate-generated"
SUCCEEDS = f"{GROUP}/succeeds"
PARENT_EXTRA = f"{GROUP}/parent"
RESTRICTED = "restricted"  # a second value of that extra: the platform's protection applies to the request


class Key(NamedTuple):
    """The identity of a target. It depends neither on the API version nor on the target's position in the spec."""

    group: str
    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        kind = f"{self.kind}.{self.group}" if self.group else self.kind
        return f"{kind} {self.namespace}/{self.name}" if self.namespace else f"{kind} {self.name}"


@value_class
class Ref:
    """A versioned reference to an object. `group` is empty for the core group, `namespace` for a cluster-scoped object."""

    group: str
    version: str
    kind: str
    namespace: str
    name: str

    @property
    def key(self) -> Key:
        """The identity, without the version."""
        return tuple.__new__(Key, (self.group, self.kind, self.namespace, self.name))  # `Key(...)` is one more Python call

    @property
    def api_version(self) -> str:
        """`v1` or `apps/v1`."""
        return f"{self.group}/{self.version}" if self.group else self.version

    def __str__(self) -> str:
        return str(self.key)

    @classmethod
    def of(cls, manifest: Manifest) -> Ref:
        """Return the reference to a manifest. Missing parts are empty strings."""
        group, version = split_api_version(manifest.get("apiVersion", ""))
        metadata = manifest.get("metadata") or {}
        return cls(group, version, manifest.get("kind", ""), metadata.get("namespace") or "", metadata.get("name") or "")


def split_api_version(api_version: str) -> tuple[str, str]:
    """`apps/v1` -> ("apps", "v1"); `v1` -> ("", "v1")."""
    group, _, version = api_version.rpartition("/")
    return group, version


def text_at(manifest: Manifest, *path: str) -> str:
    """Return the string at a path of map keys, or "" if the value is missing or not a string."""
    value: Any = manifest
    for part in path:
        value = value.get(part) if isinstance(value, dict) else None
    return value if isinstance(value, str) else ""


def older(version: str, than: str) -> bool:
    """Whether a resourceVersion is older than another of the same kind (KEP-5504). False unless both are decimal numbers."""
    return version.isdigit() and than.isdigit() and int(version) < int(than)


class Model(BaseModel):
    """The base of all API models: camelCase in JSON, immutable in Python. Unknown fields are rejected."""

    # Most models are only parts of others. Building a validator for each of them would take 4 MB in every process.
    model_config = ConfigDict(alias_generator=to_camel, populate_by_name=True, frozen=True, extra="forbid", defer_build=True)


class Condition(Model):
    """A `metav1.Condition`. Conditions are keyed by type. `lastTransitionTime` changes only when `status` does."""

    type: str
    status: str
    reason: str
    message: str
    observed_generation: int
    last_transition_time: str
