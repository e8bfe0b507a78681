"""Builds, reads and deletes a single TargetRecord. It stores one *shard*: a compressed part of an inventory."""

from copyhold.apis.kind import Parent
from copyhold.apis.meta import FINALIZER, GROUP, Manifest
from copyhold.apis.problems import Gone
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.policy.state.shards import Shard
from copyhold.policy.state.values import unreadable

API_VERSION = f"{GROUP}/v1alpha1"


KIND = "TargetRecord"


RECORD_OF = f"{GROUP}/record-of"  # label on every shard: the UID of the parent


def shard_of(live: Manifest) -> Shard:
    """The shard in a live TargetRecord. Raises Blocked if a field is missing."""
    try:
        return Shard(live["metadata"]["name"], live["shard"], live["count"], live["digest"], live["data"])
    except KeyError as error:
        raise unreadable(f"TargetRecord {live['metadata']['name']} has no field {error}") from error


async def drop_shard(cluster: Cluster, resource: Resource, metadata: Manifest) -> None:
    """Remove the finalizer of a TargetRecord, and delete it. Raises Stale if it changed concurrently."""
    name = metadata["name"]
    try:
        version = metadata["resourceVersion"]
        if FINALIZER in (metadata.get("finalizers") or []):
            others = [finalizer for finalizer in metadata["finalizers"] if finalizer != FINALIZER]
            patch = {"metadata": {"resourceVersion": version, "finalizers": others}}
            version = (await cluster.merge_patch(resource, "", name, patch))["metadata"]["resourceVersion"]
        if not metadata.get("deletionTimestamp"):
            await cluster.delete(resource, "", name, uid=metadata["uid"], resource_version=version)
    except Gone:
        return  # already deleted


def shard_manifest(parent: Parent, shard: Shard, metadata: Manifest) -> Manifest:
    """The TargetRecord for a shard. It keeps the labels, annotations and finalizers in the live `metadata`."""
    kept = {name: metadata[name] for name in ("resourceVersion", "uid", "annotations") if metadata.get(name)}
    others = [finalizer for finalizer in metadata.get("finalizers") or [] if finalizer != FINALIZER]
    labels = dict(metadata.get("labels") or {}) | {RECORD_OF: parent.uid}
    return {
        "apiVersion": API_VERSION,
        "kind": KIND,
        "metadata": {"name": shard.name, "labels": labels, "finalizers": [FINALIZER, *others]} | kept,
        "parent": {
            "group": parent.kind.group,
            "kind": parent.kind.kind,
            "namespace": parent.namespace,
            "name": parent.name,
            "uid": parent.uid,
        },
        "shard": shard.number,
        "count": shard.count,
        "digest": shard.digest,
        "data": shard.data,
    }
