"""Applies and deletes single objects as the user."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import field

import orjson

from apis.meta import Key, Manifest, Ref, text_at
from apis.problems import Blocked, Gone, Stale
from apis.reasons import Reason
from apis.values import value_class
from manager.kube.finalizers import set_finalizers
from manager.kube.interfaces import Cluster, Resource
from manager.kube.resources import RBAC_RESOURCES
from policy.apply.field_managers import FIELD_MANAGER, as_applied, entries_before_apply
from policy.rbac.generated import FINALIZER
from policy.rbac.permissions import BINDINGS

ATTEMPTS = 5
"""How often a patch is tried while the controller writes the same object."""


@value_class
class Write:
    """One apply. `live` is the object on which the plan is based."""

    resource: Resource
    manifest: Manifest = field(repr=False)
    live: Manifest | None = field(repr=False)

    @property
    def key(self) -> Key:
        """The key of the object."""
        key = Ref.of(self.manifest).key
        return key if self.resource.namespaced else key._replace(namespace="")


async def send(cluster: Cluster, write: Write, *, dry_run: bool = False) -> Manifest:
    """Send the server-side apply, and return the object. Raises API errors."""
    key, body = write.key, orjson.dumps(as_applied(write.manifest))
    applied = await cluster.apply(
        write.resource, key.namespace, key.name, body, manager=FIELD_MANAGER, force=True, dry_run=dry_run, metadata=False
    )
    return applied.object


async def apply(cluster: Cluster, write: Write) -> Manifest:
    """Apply the manifest, and remove the fields that have left it. Raises Blocked if the plan is outdated."""
    key = write.key

    async def take_fields() -> None:
        live = await cluster.get(write.resource, key.namespace, key.name)
        if live is None:
            return
        if revision(live) != revision(write.live):
            raise Blocked(Reason.STALE, f"{key} has changed since the plan was made")
        if entries := entries_before_apply(live, write.manifest):
            patch = {"metadata": {"resourceVersion": live["metadata"]["resourceVersion"], "managedFields": entries}}
            await cluster.merge_patch(write.resource, key.namespace, key.name, patch, manager=FIELD_MANAGER)

    await _retried(take_fields)
    return await send(cluster, write)


def revision(manifest: Manifest | None) -> tuple[str, int] | None:
    """What identifies the spec of an object. None if it is absent, or if its kind has no generation."""
    metadata = (manifest or {}).get("metadata", {})
    return (metadata["uid"], metadata["generation"]) if "generation" in metadata else None


async def delete_generated(cluster: Cluster, key: Key, live: Manifest) -> list[str]:
    """Delete a generated role or binding that no target needs, without the delay of the controller's finalizer.

    Returns the other finalizers that keep the object. It is then empty, so that it grants nothing.
    """
    resource, uid = RBAC_RESOURCES[key.kind], text_at(live, "metadata", "uid")
    others: list[str] = []

    async def release() -> None:
        left = await cluster.get(resource, key.namespace, key.name, metadata=True)
        if left is not None and left["metadata"]["uid"] == uid:
            others[:] = [name for name in left["metadata"].get("finalizers") or () if name != FINALIZER]
            if others:  # a tenant could make a patch with a resourceVersion fail forever
                patch = {"metadata": {"uid": uid}, "subjects" if key[:2] in BINDINGS else "rules": None}
                left = await cluster.merge_patch(resource, key.namespace, key.name, patch)
            await set_finalizers(cluster, resource, left["metadata"], [FINALIZER], present=False)

    with suppress(Gone):  # the controller was faster
        await cluster.delete(resource, key.namespace, key.name, uid=uid, resource_version="")
        await _retried(release)
    return others


async def _retried(attempt: Callable[[], Awaitable[None]]) -> None:
    for _ in range(ATTEMPTS - 1):
        with suppress(Stale):  # the next attempt reads the object again
            return await attempt()
    return await attempt()
