"""Stores each rendering in a Secret of the controller's namespace, which no tenant and no Template can read."""

from base64 import b64decode, b64encode
from collections.abc import Collection
from contextlib import suppress
from dataclasses import field
from hashlib import sha256

from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, Manifest, text_at
from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.controller.gc import list_parent_uids
from copyhold.manager.kube.interfaces import Cluster, ClusterReader
from copyhold.manager.kube.resources import SECRETS
from copyhold.manager.stakater.generated.threads import ComparisonThreads
from copyhold.policy.kube.velero import EXCLUDE_LABEL
from copyhold.policy.stakater.generated.stored import StoredRendering, decode, encode

RENDERING_OF = f"{GROUP}/rendering-of"
"""The label with the UID of the instance, and the annotation with its name."""

TYPE = f"{GROUP}/rendering.v1"
DATA_KEY = "rendering"


@value_class
class Slot:
    """The place of one rendering: an instance, the namespace that it renders for, and the field of its Template."""

    parent: Parent
    namespace: str
    namespace_uid: str  # a new namespace with an old name may belong to another tenant, and must get other passwords
    field: str

    @property
    def name(self) -> str:
        """The name of the Secret."""
        digest = sha256(f"{self.parent.uid}/{self.namespace}/{self.namespace_uid}/{self.field}".encode()).hexdigest()
        return f"copyhold-rendering-{digest[:32]}"


@value_class
class RenderingStore:
    """The stored renderings. Without a `writer`, it serves a preview, and saves nothing."""

    reader: ClusterReader
    namespace: str
    writer: Cluster | None = None
    threads: ComparisonThreads = field(default_factory=ComparisonThreads)

    async def load(self, slot: Slot) -> tuple[StoredRendering | None, Manifest | None]:
        """The rendering and its Secret. Raises Blocked if it is damaged, and the problems of reading."""
        try:
            secret = await self.reader.get(SECRETS, self.namespace, slot.name)
        except Forbidden:
            if self.writer is not None:
                raise
            secret = None  # the preview then uses the values of the live objects
        if secret is None:
            return None, None
        try:
            return decode(b64decode(text_at(secret, "data", DATA_KEY))), secret
        except ValueError:
            remedy = "delete it, and Copyhold takes the generated values from the instance's objects"
            raise Blocked(Reason.INVALID, f"Secret {self.namespace}/{slot.name} has a damaged rendering: {remedy}") from None

    async def save(self, slot: Slot, rendering: StoredRendering, loaded: Manifest | None) -> None:
        """Write a rendering. Raises Stale if its Secret has changed since it was `loaded`, so that two replicas cannot differ."""
        if self.writer is None:
            return
        encoded = await self.threads.lane(slot.parent).run(encode, rendering)
        data = {DATA_KEY: b64encode(encoded).decode()}
        try:
            if loaded is None:
                await self.writer.create(SECRETS, self.namespace, self._secret(slot) | {"data": data})
            elif data != loaded["data"]:
                await self.writer.replace(SECRETS, loaded | {"data": data})
        except Problem as problem:
            raise problem.reworded(f"the rendering cannot be stored in namespace {self.namespace}: {problem}") from None

    def _secret(self, slot: Slot) -> Manifest:
        metadata = {
            "name": slot.name,
            "namespace": self.namespace,
            # A restored instance has another UID, and takes the values from its restored objects.
            "labels": {RENDERING_OF: slot.parent.uid, EXCLUDE_LABEL: "true"},
            "annotations": {RENDERING_OF: str(slot.parent)},
            "ownerReferences": [{"apiVersion": "v1", "kind": "Namespace", "name": slot.namespace, "uid": slot.namespace_uid}],
        }
        return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": TYPE}


async def delete_renderings(cluster: Cluster, namespace: str, parent_uid: str) -> None:
    """Delete the renderings of one instance."""
    listing = await cluster.list(SECRETS, namespace, labels=f"{RENDERING_OF}={parent_uid}", metadata=True)
    for secret in listing.items:
        metadata = secret["metadata"]
        with suppress(Gone):  # the garbage collector has deleted it with its namespace
            await cluster.delete(
                SECRETS, namespace, metadata["name"], uid=metadata["uid"], resource_version=metadata["resourceVersion"]
            )


async def sweep_renderings(cluster: Cluster, namespace: str, living: Collection[str]) -> int:
    """Delete the renderings of instances that were deleted without their finalizer. Returns the number of those instances."""
    listing = await cluster.list(SECRETS, namespace, labels=RENDERING_OF, metadata=True)
    unknown = {secret["metadata"]["labels"][RENDERING_OF] for secret in listing.items}.difference(living)
    deleted = unknown - await list_parent_uids(cluster) if unknown else set()
    for uid in deleted:
        await delete_renderings(cluster, namespace, uid)
    return len(deleted)
