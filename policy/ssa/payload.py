"""Builds the apply payload: normalizes a manifest, and replaces any forged Copyhold labels and annotations with the real ones.

This relies on the API server behaviour described in docs/architecture.md, "Ownership".
"""

import base64
import hashlib
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from typing import Any

from copyhold.apis import parts
from copyhold.apis.intent import NO_GROUP, Creation, Deletion, GroupRef, Policy, WriteOptions
from copyhold.apis.meta import (
    ACCOUNT_PREFIX,
    ACTIVE_UNTIL_PREFIX,
    ADDED_PREFIX,
    LEFT_BEHIND,
    LINEAGE_PREFIX,
    LISTS_PREFIX,
    LOCAL_PREFIX,
    MANAGED,
    ORIGIN_PREFIX,
    ORPHAN_PREFIX,
    OVERRIDDEN_PREFIX,
    PARENT_PREFIX,
    PROTECTED,
    ROTATION_PREFIX,
    SHARED_PREFIX,
    TAKEN_FROM,
    TARGET_PREFIX,
    Key,
    Manifest,
    Ref,
)
from copyhold.apis.record import SHARED_SOURCES, Sharers
from copyhold.apis.rotation import NO_STAMP, Rotation
from copyhold.apis.values import value_class
from copyhold.policy.kube.cluster_objects import belongs_to_cluster
from copyhold.policy.kube.contents import STORAGE_KINDS, is_generated, is_stateless
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.kube.nulls import without_nulls
from copyhold.policy.kube.velero import EXCLUDE_LABEL
from copyhold.policy.ssa.lineage import NO_LINEAGE, Lineage, as_merged, format_lineage, queries_among
from copyhold.policy.ssa.origin import PERMIT_TITLE, origin_value

# The metadata fields that only the server sets, or that have no effect in an apply.
SERVER_SET = frozenset(
    (
        "creationTimestamp",
        "deletionGracePeriodSeconds",
        "deletionTimestamp",
        "generation",
        "managedFields",
        "resourceVersion",
        "selfLink",
        "uid",
    )
)
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"

LABEL_MARKS = (MANAGED, PROTECTED, LEFT_BEHIND)
LABEL_PREFIXES = (PARENT_PREFIX,)
ANNOTATION_PREFIXES = (
    ACTIVE_UNTIL_PREFIX,
    ACCOUNT_PREFIX,
    TARGET_PREFIX,
    ORIGIN_PREFIX,
    LISTS_PREFIX,
    ORPHAN_PREFIX,
    ADDED_PREFIX,
    OVERRIDDEN_PREFIX,
    SHARED_PREFIX,
    LINEAGE_PREFIX,
    LOCAL_PREFIX,
    ROTATION_PREFIX,
)
_PREFIXES = LABEL_PREFIXES + ANNOTATION_PREFIXES

KEEP = "keep"
"""The value of the orphan annotation that only keeps `copyhold release --delete` from deleting a target."""

DIGEST_SIZE = 8  # bytes
PLAIN = WriteOptions()
"""Plain server-side apply."""


@value_class
class SourceUse:
    """The field path in the spec that reads an object. It is `shared` if the parent's other namespaces are rendered from it."""

    place: str
    shared: bool
    query: str = ""  # the `query_id` of the reader, if it is a `context` that this plan has read


@value_class
class Desired:
    """The desired state of one target."""

    ref: Ref
    resource: str
    cluster_scoped: bool
    unit: str
    tenant: str
    policy: Policy
    manifest: Manifest  # normalised, without Copyhold's labels and annotations
    digest: str  # a digest of the manifest, and of the metadata that depends on the policy and the ServiceAccount
    sources: tuple[str, ...]  # where it was rendered, for messages: "spec.resources[0].targets[1]"
    until: str = ""  # the end of temporary access, as written in the target's annotation
    write_options: WriteOptions = PLAIN  # any differences from a plain server-side apply
    nulls: tuple[tuple[str, ...], ...] = ()  # the paths of nulls that remove live fields
    own_unit: bool = False  # the target is the Namespace that it was rendered for
    states_orphan: bool = False  # an annotation states `deletion: Orphan`, because users can edit the inventory of a library
    peers: tuple[tuple[str, tuple[str, ...]], ...] = ()  # other parents' field managers, and where their manifests differ
    as_source: SourceUse | None = None  # set if the parent also reads the object
    groups: tuple[GroupRef, ...] = (NO_GROUP,)  # those that render it, in the order of `sources`
    states_keep: bool = False  # the orphan annotation has the value `KEEP`
    states_local: bool = False  # an annotation tells admission that its permit has a local template
    lineage: Lineage = NO_LINEAGE  # not part of `digest`, so that it starts no rollout
    item: str = ""  # `Record.item`
    item_digest: str = ""  # `Record.item_digest`
    sharers: Sharers | None = None  # `Record.sharers`
    scope: str = ""  # `Record.scope`
    templated: bool = False  # `Record.templated`
    selected: bool = False  # `Record.selected`
    rotation: Rotation | None = None  # only for a generated Secret of a TenantResource or GlobalTenantResource

    @property
    def part(self) -> str:
        """`Record.part`."""
        return parts.part(self.unit, self.item) if self.item else self.unit

    @property
    def places(self) -> tuple[str, ...]:
        """`sources`, each with the item that it was rendered for."""
        item = "several items" if parts.is_several(self.item) else self.item
        return tuple(f"{source}, for {item}" for source in self.sources) if item else self.sources

    @property
    def is_copy(self) -> bool:
        """Whether only `namespacedItems` render it."""
        return all(".namespacedItems[" in source for source in self.sources)

    @property
    def is_own_item(self) -> bool:
        """Whether it adds fields to the item of `forEach` for which it is rendered."""
        return bool(self.item) and self.item == str(self.key)

    @property
    def is_in_cycle(self) -> bool:
        """Whether its sources contain fields that were merged from its group's output, which that group does not read itself."""
        reader = self.as_source.place if self.as_source else ""
        if any(reader.startswith(f"{group.path}.") for group in self.groups):
            return False
        queries = queries_among(self.lineage.direct)
        if self.as_source and self.policy.creation is Creation.MERGE:
            queries |= {self.as_source.query}  # this shows the cycle before the lineage has passed through it
        return not self.lineage.inherited.isdisjoint(as_merged(queries))

    @property
    def group_id(self) -> str:
        """The group for its record. A target of several groups has none, because no single group decides its removal."""
        return self.groups[0].id if len(self.groups) == 1 else ""

    @property
    def is_requested_namespace(self) -> bool:
        """Whether an item of `forEach` renders a Namespace other than its own. The item's author may have chosen the name."""
        return bool(self.item) and self.ref.kind == "Namespace" and not self.ref.group and not self.own_unit

    @property
    def generated(self) -> bool:
        """`Record.generated`. The copy of a Secret has only the values of its source."""
        return is_generated(self.key, has_condition=self.policy.condition is not None) and not self.is_secret_copy

    @property
    def is_secret_copy(self) -> bool:
        """Whether the target is a copy of a Secret."""
        return self.is_copy and self.key[:2] == ("", "Secret")

    @property
    def basis(self) -> str:
        """`Record.basis`."""
        basis = self.groups[0].basis
        if len(self.groups) > 1 and any(group.basis for group in self.groups):
            basis = SHARED_SOURCES
        is_unused = basis == SHARED_SOURCES and is_stateless(self.key) and not self.generated
        return "" if is_unused else basis

    @property
    def key(self) -> Key:
        """The identity of the target."""
        return self.ref.key

    @property
    def keeps_content(self) -> bool:
        """Whether its instance never updates the applied object, so that a restored one must not be overwritten."""
        return self.write_options.once or bool(self.write_options.salt)


def digest_of(value: Any) -> str:
    """A short digest of a JSON value, independent of the order of its keys."""
    return hashlib.blake2b(encode_json(value, sort_keys=True), digest_size=DIGEST_SIZE).hexdigest()


def is_mark(key: str) -> bool:
    """Whether this is one of Copyhold's label or annotation keys on targets, which only the controller writes."""
    return key in LABEL_MARKS or key == TAKEN_FROM or key.startswith(_PREFIXES)


def nulls(manifest: Manifest) -> list[tuple[str, ...]]:
    """The sorted paths of the nulls in a manifest. Nulls inside lists are ignored, because lists are written as a whole.

    Server-set fields, the identity, `status`, and Copyhold's labels and annotations cannot be removed, and are left out. So is a
    null below another null, as with `data: null` beside `stringData: {key: null}`.
    """
    secret = (manifest.get("apiVersion"), manifest.get("kind")) == ("v1", "Secret")
    found: set[tuple[str, ...]] = set()
    for path in _nulls(manifest):
        if secret and path[0] == "stringData":
            path = ("data", *path[1:])
        fixed = path[0] == "status" or (path[0] == "metadata" and path[1] in SERVER_SET | {"name", "namespace"})
        if not fixed and not is_mark(path[-1]):
            found.add(path)
    return sorted(path for path in found if not any(path[:length] in found for length in range(1, len(path))))


def _nulls(value: Any, path: tuple[str, ...] = ()) -> Iterator[tuple[str, ...]]:
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from [(*path, str(key))] if inner is None else _nulls(inner, (*path, str(key)))


def has_value_at(value: Any, path: Iterable[str]) -> bool:
    """Whether a value exists at this path."""
    for key in path:
        if not isinstance(value, dict) or key not in value:
            return False
        value = value[key]
    return True


def normalise(manifest: Manifest, nullable: Collection[tuple[str | int, ...]] = ()) -> Manifest:
    """A copy without server-set fields, `status`, nulls, and Copyhold's labels and annotations. `stringData` becomes `data`.

    Empty maps and lists stay, because `ingress: [{}]` and `selector: {}` have a meaning. So do the nulls at the paths in
    `nullable`.
    """
    clean: Manifest = without_nulls(manifest)
    for *steps, last in nullable:
        container: Any = clean
        for step in steps:
            container = container[step]
        container[last] = None
    clean.pop("status", None)
    metadata = {key: value for key, value in (clean.get("metadata") or {}).items() if key not in SERVER_SET}
    for field in ("labels", "annotations"):
        if field in metadata:
            metadata[field] = {key: value for key, value in metadata[field].items() if not is_mark(key) and key != LAST_APPLIED}
    clean["metadata"] = metadata
    if clean.get("kind") == "Secret" and clean.get("apiVersion") == "v1" and "stringData" in clean:
        text = {key: base64.b64encode(str(value).encode()).decode() for key, value in clean.pop("stringData").items()}
        clean["data"] = {**(clean.get("data") or {}), **text}
    return clean


def target_annotation(ref: Ref) -> str:
    """The value of the `target` annotation, which names the object itself: `ConfigMap./x`, `Deployment.apps/web`."""
    return f"{ref.kind}.{ref.group}/{ref.name}"


def marks(
    desired: Desired, parent: str, account: str, *, created: bool, title: str = ""
) -> tuple[dict[str, str], dict[str, str]]:
    """Copyhold's labels and annotations on a target. `parent` is a UID, and `account` a ServiceAccount as "namespace/name".

    With the parent's `title`, they include the origin annotation.
    """
    labels = {MANAGED: "true", f"{PARENT_PREFIX}{parent}": "created" if created else "adopted"}
    annotations = {f"{ACCOUNT_PREFIX}{parent}": f"system:serviceaccount:{account.replace('/', ':')}"} if account else {}
    if title:
        protection = desired.policy.protection
        orphan = desired.policy.deletion == Deletion.ORPHAN
        annotations[f"{ORIGIN_PREFIX}{parent}"] = origin_value(desired.key, title, protection, created=created, orphan=orphan)
    if desired.states_orphan:
        annotations[f"{ORPHAN_PREFIX}{parent}"] = "true"
    elif desired.states_keep:
        annotations[f"{ORPHAN_PREFIX}{parent}"] = KEEP
    if desired.states_local:
        annotations[f"{LOCAL_PREFIX}{parent}"] = "true"
    if desired.lineage.direct:
        annotations[f"{LINEAGE_PREFIX}{parent}"] = format_lineage(desired.lineage)
    if desired.rotation and desired.rotation.stamp != NO_STAMP:
        annotations[f"{ROTATION_PREFIX}{parent}"] = str(desired.rotation.stamp)
    if desired.until:
        annotations[f"{ACTIVE_UNTIL_PREFIX}{parent}"] = desired.until
    if desired.policy.protect:
        labels[PROTECTED] = "true"
        annotations[f"{TARGET_PREFIX}{parent}"] = target_annotation(desired.ref)
    return labels, annotations


def payload(
    desired: Desired, parent: str, account: str, *, created: bool, uid: str = "", version: str = "", title: str = ""
) -> Manifest:
    """The body of an apply: the manifest with Copyhold's labels and annotations.

    `version` "1" makes the apply create-only, and `uid` makes it update-only. Adopted objects and objects that the cluster needs
    get no owner reference, so that the garbage collector never deletes them.
    """
    labels, annotations = marks(desired, parent, account, created=created, title=title)
    metadata = desired.manifest["metadata"]
    marked: Manifest = {
        **metadata,
        "labels": {**(metadata.get("labels") or {}), **labels},
        "annotations": {**(metadata.get("annotations") or {}), **annotations},
    }
    if created and title.startswith(PERMIT_TITLE) and _is_disposable(desired):
        marked["labels"].setdefault(EXCLUDE_LABEL, "true")
    owner_reference = desired.write_options.owner
    if created and owner_reference is not None and not desired.write_options.stays and not belongs_to_cluster(desired.key):
        others = (owner for owner in metadata.get("ownerReferences") or () if owner.get("uid") != owner_reference["uid"])
        marked["ownerReferences"] = [*others, owner_reference]
    if uid:
        marked["uid"] = uid
    if version:
        marked["resourceVersion"] = version
    return {**desired.manifest, "metadata": marked}


def _is_disposable(desired: Desired) -> bool:
    """Whether a target that a permit has created would be deleted right after a restore, so that no backup needs it."""
    stays = desired.policy.deletion == Deletion.ORPHAN or belongs_to_cluster(desired.key)
    return not stays and desired.key.kind not in STORAGE_KINDS


def marks_only(desired: Desired, parent: str, account: str, *, created: bool, uid: str, title: str = "") -> Manifest:
    """The payload that applies only Copyhold's labels and annotations, and no content."""
    metadata = {"name": desired.ref.name} | ({"namespace": desired.ref.namespace} if desired.ref.namespace else {})
    bare = {"apiVersion": desired.ref.api_version, "kind": desired.ref.kind, "metadata": metadata}
    without_content = replace(desired, manifest=bare, write_options=PLAIN, rotation=None)
    return payload(without_content, parent, account, created=created, uid=uid, title=title)


def identity_only(ref: Ref, uid: str, version: str) -> Manifest:
    """The payload that releases all fields. It has only the identity, and is pinned to this UID and resourceVersion."""
    metadata = {"name": ref.name, "uid": uid, "resourceVersion": version}
    if ref.namespace:
        metadata["namespace"] = ref.namespace
    return {"apiVersion": ref.api_version, "kind": ref.kind, "metadata": metadata}


def annotated(manifest: Manifest, key: str, value: str) -> Manifest:
    """The manifest with one more annotation."""
    annotations = (manifest["metadata"].get("annotations") or {}) | {key: value}
    return manifest | {"metadata": manifest["metadata"] | {"annotations": annotations}}


def merge(first: Any, second: Any, path: str = "") -> tuple[Any, str]:
    """Merge two renderings of one object. Also returns the first path at which they conflict, or "" if there is none."""
    if isinstance(first, dict) and isinstance(second, dict):
        result = dict(first)
        for key, value in second.items():
            if key not in result:
                result[key] = value
                continue
            result[key], clash = merge(result[key], value, f"{path}.{key}" if path else str(key))
            if clash:
                return first, clash
        return result, ""
    # Compare digests, because True equals 1 in Python, but not for the API server.
    return (first, "") if digest_of(first) == digest_of(second) else (first, path or "the object")
