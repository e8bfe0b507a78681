"""Applies and deletes single objects as the user."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import field

from copyhold.apis.kind import find
from copyhold.apis.meta import Key, Manifest, Ref, text_at
from copyhold.apis.problems import Gone, Stale
from copyhold.apis.values import value_class
from copyhold.manager.cli.apply.rules.field_managers import (
    CLIENT_SIDE,
    LAST_APPLIED_MANAGER,
    as_applied,
    client_side_patch,
    entries_before_apply,
    last_applied_patch,
)
from copyhold.manager.cli.apply.rules.planned_state import check_as_planned
from copyhold.manager.kube.finalizers import set_finalizers
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.policy.deploying_tools import FIELD_MANAGER
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.offer import is_offer
from copyhold.policy.rbac.generated import FINALIZER, is_generated
from copyhold.policy.rbac.permissions import BINDINGS

CREATE_ONLY = "1"
"""An apply with this resourceVersion fails if the object exists."""

ATTEMPTS = 5
"""How often a patch is tried while the controller writes the same object."""


@value_class
class Write:
    """One apply. `live` is the object on which the plan is based."""

    resource: Resource
    manifest: Manifest = field(repr=False)
    live: Manifest | None = field(repr=False)
    changes: bool = True  # a prediction, for the plan

    @property
    def key(self) -> Key:
        """The key of the object."""
        key = Ref.of(self.manifest).key
        return key if self.resource.namespaced else key._replace(namespace="")


async def send(cluster: Cluster, write: Write, *, version: str = "", uid: str = "", dry_run: bool = False) -> Manifest:
    """Send the server-side apply with these preconditions, and return the object. Raises API errors."""
    key, manifest = write.key, as_applied(write.manifest)
    manifest["metadata"] |= {name: value for name, value in (("resourceVersion", version), ("uid", uid)) if value}
    body = encode_json(manifest)
    applied = await cluster.apply(
        write.resource, key.namespace, key.name, body, manager=FIELD_MANAGER, force=True, dry_run=dry_run, metadata=False
    )
    return applied.object


async def apply(cluster: Cluster, write: Write, *, is_bound: bool = True) -> Manifest:
    """Apply the manifest, and remove the fields that have left it. Raises Blocked if the plan is outdated."""
    key = write.key

    async def attempt() -> Manifest:
        if is_bound:
            live = await read_as_planned(cluster, write)
        else:
            live = await cluster.get(write.resource, key.namespace, key.name)
        if live is None:
            return await send(cluster, write, version=CREATE_ONLY)
        if entries := entries_before_apply(live, write.manifest):
            patch = {"metadata": {"resourceVersion": live["metadata"]["resourceVersion"], "managedFields": entries}}
            live = await cluster.merge_patch(write.resource, key.namespace, key.name, patch, manager=FIELD_MANAGER)
        # The resourceVersion alone would let the apply create an object that was deleted meanwhile.
        return await send(cluster, write, version=live["metadata"]["resourceVersion"], uid=live["metadata"]["uid"])

    async def as_client_side() -> Manifest:
        live = await cluster.get(write.resource, key.namespace, key.name) or applied
        patch = client_side_patch(live, write.manifest)
        return await cluster.merge_patch(write.resource, key.namespace, key.name, patch, manager=CLIENT_SIDE)

    applied = await retry_if_stale(attempt)
    if is_offer(write.manifest):  # its export may move to Git, where the removal of `auto` or `autoIf` must count
        return await retry_if_stale(as_client_side)
    if patch := last_applied_patch(applied):
        return await cluster.merge_patch(write.resource, key.namespace, key.name, patch, manager=LAST_APPLIED_MANAGER)
    return applied


async def read_as_planned(cluster: Cluster, write: Write) -> Manifest | None:
    """The live object. Raises Blocked if a user has created, changed or deleted it since the plan."""
    key = write.key
    try:
        live = await cluster.get(write.resource, key.namespace, key.name)
    except Gone:
        if write.live is not None:
            raise
        live = None  # the files have its CRD
    is_ordinary = (find(key.group, key.kind) is None or key.kind == "Tenant") and not is_generated(write.manifest)
    check_as_planned(key, write.live, live, write.manifest if is_ordinary else None)
    return live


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
        await retry_if_stale(release)
    return others


async def retry_if_stale[T](attempt: Callable[[], Awaitable[T]]) -> T:
    """Repeat a read and a write that is bound to its version, while other clients write in between."""
    for _ in range(ATTEMPTS - 1):
        with suppress(Stale):  # the next attempt reads the object again
            return await attempt()
    return await attempt()
