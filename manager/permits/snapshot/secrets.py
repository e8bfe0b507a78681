"""Stores the Secret values of a permit's snapshot in an immutable Secret in the controller's namespace, while the permit exists.

Only a snapshot with a Secret among its targets needs one. The status shows a keyed digest instead of each value, and the random
key is stored beside the values. Permits of earlier releases have no key, and show a plain SHA-256.
"""

import base64
import os
from collections.abc import Collection, Iterable, Sequence

import orjson

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.problems import Blocked, Gone, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Cluster, ClusterReader, Resource
from copyhold.manager.kube.resources import SECRETS
from copyhold.manager.permits.snapshot.layout import has_secrets, targets_of
from copyhold.policy.ssa.masking import matches

PERMIT_LABEL = f"{GROUP}/permit"
"""A label with the permit's UID, and an annotation with the permit's `namespace/name`. Both are set on the Secret."""

FIELD = "targets"
KEY_FIELD = "key"
KEY_BYTES = 32

_PERMIT = Resource(KIND.group, KIND.version, KIND.kind, KIND.plural, KIND.namespaced)


class ClearTargets(list[Manifest]):
    """Targets with their Secret values, and the key for the digests of these values."""

    def __init__(self, targets: Iterable[Manifest], key: bytes) -> None:
        super().__init__(targets)
        self.key = key


async def with_key(reader: ClusterReader, namespace: str, permit: Manifest, targets: Sequence[Manifest]) -> ClearTargets:
    """Add a random key, or the key that an interrupted attempt has stored: that attempt's status may still be written."""
    there = await reader.get(SECRETS, namespace, name_of(permit)) if has_secrets(targets) else None
    return ClearTargets(targets, _key(there or {}) or os.urandom(KEY_BYTES))


def name_of(permit: Manifest) -> str:
    """The name of the Secret that stores a permit's Secret values."""
    return f"permit-{permit['metadata']['uid']}"


async def keep(cluster: Cluster, namespace: str, permit: Manifest, targets: Sequence[Manifest]) -> str:
    """Store the unmasked targets in the controller's `namespace` if one of them is a Secret. Returns the Secret's name, or "".

    A Secret from an earlier attempt that never reached the status is replaced, because the template may now render differently.
    Raises Stale if the permit already has a snapshot, because its values must not be replaced.
    """
    if not has_secrets(targets):
        return ""
    name, wanted = name_of(permit), list(targets)
    key = targets.key if isinstance(targets, ClearTargets) else b""
    data = {FIELD: orjson.dumps(wanted), KEY_FIELD: key}
    manifest = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {
            "name": name,
            "namespace": namespace,
            "labels": {PERMIT_LABEL: permit["metadata"]["uid"]},
            "annotations": {PERMIT_LABEL: f"{permit['metadata']['namespace']}/{permit['metadata']['name']}"},
        },
        "type": f"{GROUP}/permit",
        "immutable": True,
        "data": {field: base64.b64encode(value).decode() for field, value in data.items() if value},
    }
    there = await cluster.get(SECRETS, namespace, name)
    if there is not None and (_stored_targets(there), _key(there)) == (wanted, key) and there.get("immutable") is True:
        return name
    if there is not None:
        await _check_unused(cluster, permit)
        await _delete(cluster, there)
    await cluster.create(SECRETS, namespace, manifest)
    return name


async def read(reader: ClusterReader, namespace: str, permit: Manifest) -> list[Manifest]:
    """Return the reviewed targets of a permit's snapshot with their Secret values.

    Raises Blocked(TrailBroken) if the Secret is missing or does not match the status. Nothing may be applied then.
    """
    shown = targets_of(permit["status"]["request"])
    if not has_secrets(shown):
        return shown
    name = name_of(permit)
    secret = await reader.get(SECRETS, namespace, name)
    if secret is None:
        raise _trail_broken_error(
            permit, f"Secret {namespace}/{name}, which stores the Secret values of its snapshot, does not exist"
        )
    targets = _stored_targets(secret)
    if not matches(shown, targets, _key(secret)):
        raise _trail_broken_error(permit, f"Secret {namespace}/{name} does not match the digests in its snapshot")
    return targets


async def drop(cluster: Cluster, namespace: str, permit: Manifest) -> None:
    """Delete the Secret with the values of a permit, if it exists."""
    there = await cluster.get(SECRETS, namespace, name_of(permit), metadata=True)
    if there is not None:
        await _delete(cluster, there)


async def sweep(cluster: Cluster, namespace: str, living: Collection[str]) -> int:
    """Delete the Secrets of deleted permits, and return their number. `living` has the UIDs of the known permits.

    An unknown permit may be new, so it is looked up before its Secret is deleted.
    """
    listing = await cluster.list(SECRETS, namespace, labels=PERMIT_LABEL, metadata=True)
    strays = [item for item in listing.items if item["metadata"]["labels"][PERMIT_LABEL] not in living]
    gone = [item for item in strays if not await _permit_exists(cluster, item)]
    for secret in gone:
        await _delete(cluster, secret)
    return len(gone)


async def _permit_exists(cluster: Cluster, secret: Manifest) -> bool:
    metadata = secret["metadata"]
    namespace, _, name = (metadata.get("annotations") or {}).get(PERMIT_LABEL, "").partition("/")
    if not namespace or not name:
        return False
    found = await cluster.get(_PERMIT, namespace, name, metadata=True)
    return found is not None and found["metadata"]["uid"] == metadata["labels"][PERMIT_LABEL]


async def _check_unused(cluster: Cluster, permit: Manifest) -> None:
    metadata = permit["metadata"]
    live = await cluster.get(_PERMIT, metadata["namespace"], metadata["name"])
    if live is None or live["metadata"]["uid"] != metadata["uid"] or (live.get("status") or {}).get("request"):
        raise Stale(f"{KIND.title(permit)} changed while it was prepared")


def _stored_targets(secret: Manifest) -> list[Manifest]:
    """The targets in a Secret. Empty if there are none, or if they are malformed."""
    try:
        found = orjson.loads(base64.b64decode((secret.get("data") or {}).get(FIELD) or "", validate=True))
    except ValueError:  # not base64, or not JSON
        return []
    return found if isinstance(found, list) and all(isinstance(one, dict) for one in found) else []


def _key(secret: Manifest) -> bytes:
    return base64.b64decode((secret.get("data") or {}).get(KEY_FIELD) or "")


def _trail_broken_error(permit: Manifest, why: str) -> Blocked:
    remedy = "nothing is applied: expire the permit, and request a new one"
    return Blocked(Reason.TRAIL_BROKEN, f"{KIND.title(permit)}: {why}: {remedy}")


async def _delete(cluster: Cluster, secret: Manifest) -> None:
    metadata = secret["metadata"]
    try:
        await cluster.delete(
            SECRETS, metadata["namespace"], metadata["name"], uid=metadata["uid"], resource_version=metadata["resourceVersion"]
        )
    except Gone, Stale:
        return  # it was deleted or changed concurrently
