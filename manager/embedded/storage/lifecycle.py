"""Sets the server-managed metadata of an object on create, update and delete, and checks preconditions."""

import uuid
from datetime import datetime

import orjson

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.status import ObjectName, bad_request, conflict
from copyhold.manager.embedded.storage.target import BACKGROUND, FOREGROUND, ORPHAN, DeleteOptions, Target

ORPHANING, FOREGROUND_DELETION = "orphan", "foregroundDeletion"
"""The finalizers that tell the garbage collector how to handle the dependents."""


def uid_precondition(target: Target, wanted: str, found: str) -> str:
    """Return the storage error message for an update whose UID differs from that of the stored object."""
    path = "/".join(part for part in target.key if part)
    return (
        f"StorageError: invalid object, Code: 4, Key: /registry/{path}, ResourceVersion: 0, "
        f"AdditionalErrorMsg: Precondition failed: UID in precondition: {wanted}, UID in object meta: {found}"
    )


def asked(config: Manifest) -> Manifest:
    """Normalize an applied configuration. A resourceVersion of "0" or "" is no precondition, so it is removed."""
    metadata = config.get("metadata")
    metadata = dict(metadata) if isinstance(metadata, dict) else {}
    if metadata.get("resourceVersion") in ("", "0"):
        del metadata["resourceVersion"]
    return config | {"metadata": metadata}


def placed(new: Manifest, target: Target) -> Manifest:
    """Set the name and namespace from the request path. Raises 400 if the object has different ones."""
    metadata = new["metadata"]
    given = metadata.get("namespace") or ""
    wanted = target.namespace if target.served.namespaced else ""
    if given not in ("", wanted):
        raise bad_request("the namespace of the provided object does not match the namespace sent on the request")
    if target.name and (metadata.get("name") or target.name) != target.name:
        said = f"the name of the object ({metadata.get('name')}) does not match the name on the URL ({target.name})"
        raise bad_request(said)
    place = ({"name": target.name} if target.name else {}) | ({"namespace": wanted} if wanted else {})
    kept = {key: value for key, value in metadata.items() if key not in place}
    if not wanted:
        kept.pop("namespace", None)
    return new | {"metadata": place | kept}


_SERVER_MANAGED = ("resourceVersion", "deletionTimestamp", "deletionGracePeriodSeconds", "selfLink", "uid", "creationTimestamp")


def born(new: Manifest, target: Target, now: datetime) -> Manifest:
    """Set the uid and creationTimestamp of a new object, and remove other server-managed metadata."""
    metadata = {key: value for key, value in new["metadata"].items() if key not in _SERVER_MANAGED}
    place = {"name": target.name} if target.name else {}
    own = {"uid": str(uuid.uuid4()), "creationTimestamp": stamp(now)}
    return new | {"metadata": place | metadata | own}


_CARRIED = ("uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds")


def carried(new: Manifest, live: Manifest) -> Manifest:
    """Copy from the live object the server-managed metadata that an update may omit."""
    metadata, kept = new["metadata"], live["metadata"]
    missing = {key: kept[key] for key in _CARRIED if key in kept and not metadata.get(key)}
    return new | {"metadata": metadata | missing} if missing else new


def aged(new: Manifest, live: Manifest) -> Manifest:
    """Copy the generation, resourceVersion and creationTimestamp from the live object."""
    kept = live["metadata"]
    fixed = {key: kept[key] for key in ("generation", "resourceVersion", "creationTimestamp") if key in kept}
    metadata = {key: value for key, value in new["metadata"].items() if key not in ("generation", "selfLink")}
    return new | {"metadata": metadata | fixed}


def same(new: Manifest, live: Manifest) -> bool:
    """Return True if two objects have the same JSON encoding."""
    # In Python, 1, 1.0 and true are equal, but their JSON differs.
    return new == live and orjson.dumps(new, option=orjson.OPT_SORT_KEYS) == orjson.dumps(live, option=orjson.OPT_SORT_KEYS)


def finished(new: Manifest) -> bool:
    """Return True if a terminating object has no finalizers and no grace period, so it can be removed."""
    metadata = new["metadata"]
    if not metadata.get("deletionTimestamp") or metadata.get("finalizers"):
        return False
    if metadata.get("deletionGracePeriodSeconds"):
        return False
    return not (new["kind"] == "Namespace" and new["apiVersion"] == "v1" and (new.get("spec") or {}).get("finalizers"))


def check_preconditions(target: Target, live: Manifest, how: DeleteOptions) -> None:
    """Raise 409 if the UID or resourceVersion precondition of a delete does not match."""
    metadata = live["metadata"]
    kind = ObjectName(target.served.group, target.served.kind, target.name)
    if how.uid is not None and how.uid != metadata["uid"]:
        said = f"the UID in the precondition ({how.uid}) does not match the UID in record ({metadata['uid']})."
        raise conflict(kind, f"{said} The object might have been deleted and then recreated")
    version = metadata["resourceVersion"]
    if how.resource_version is not None and how.resource_version != version:
        said = f"the ResourceVersion in the precondition ({how.resource_version}) does not match the ResourceVersion in record"
        raise conflict(kind, f"{said} ({version}). The object might have been modified")


def finalizers_of(live: Manifest, how: DeleteOptions) -> list[str]:
    """Return the finalizers of an object that is being deleted, adjusted for the propagation policy."""
    given = list(live["metadata"].get("finalizers") or ())
    kept = [each for each in given if each not in (ORPHANING, FOREGROUND_DELETION)]
    orphan = how.orphan is True or how.propagation == ORPHAN
    foreground = how.propagation == FOREGROUND
    if how.orphan is None and how.propagation is None:
        # Without a policy, the finalizers from an earlier delete remain.
        return given
    if how.orphan is False or how.propagation == BACKGROUND:
        return kept
    if orphan:
        return [*kept, ORPHANING]
    return [*kept, FOREGROUND_DELETION] if foreground else kept


CRDS = "customresourcedefinitions.apiextensions.k8s.io"
CLEANUP = ("customresourcecleanup.apiextensions.k8s.io",)


def is_ending(live: Manifest) -> bool:
    """Return True if the object has a deletionTimestamp."""
    return bool(live["metadata"].get("deletionTimestamp"))


def _with_terminating_condition(status: Manifest, now: str) -> Manifest:
    """Add the Terminating condition to the status of a CRD."""
    condition = {
        "type": "Terminating",
        "status": "True",
        "lastTransitionTime": now,
        "reason": "InstanceDeletionPending",
        "message": "CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon",
    }
    return status | {"conditions": [*(status.get("conditions") or ()), condition]}


def is_namespace(target: Target) -> bool:
    """Return True if the target is a Namespace, which has its own deletion rules."""
    return target.key.resource == "namespaces"


def grace_of(target: Target, live: Manifest, how: DeleteOptions) -> int:
    """Return the grace period in seconds. It is 0 except for a scheduled Pod that has not finished."""
    if target.key.resource != "pods" or not (live.get("spec") or {}).get("nodeName"):
        return 0
    if (live.get("status") or {}).get("phase") in ("Succeeded", "Failed"):
        return 0
    given = live["spec"].get("terminationGracePeriodSeconds") if how.grace is None else how.grace
    return max(0, int(given or 0))


def is_graceful(target: Target, live: Manifest, how: DeleteOptions) -> bool:
    """Return True if the deletion has a grace period."""
    return grace_of(target, live, how) > 0


def leaving(target: Target, live: Manifest, finalizers: list[str], now: datetime, grace: int) -> Manifest:
    """Return the object marked as terminating."""
    metadata = dict(live["metadata"])
    first = "deletionTimestamp" not in metadata
    if first:
        metadata["deletionTimestamp"] = stamp(now)
        if not is_namespace(target):
            metadata["deletionGracePeriodSeconds"] = grace
        if metadata.get("generation"):
            metadata["generation"] += 1
    elif grace < metadata.get("deletionGracePeriodSeconds", 0):
        metadata["deletionGracePeriodSeconds"] = grace
    if finalizers:
        metadata["finalizers"] = finalizers
    else:
        metadata.pop("finalizers", None)
    new = live | {"metadata": metadata}
    if target.key.resource == CRDS and first:
        new = new | {"status": _with_terminating_condition(live.get("status") or {}, metadata["deletionTimestamp"])}
    if is_namespace(target):
        new = new | {"status": (live.get("status") or {}) | {"phase": "Terminating"}}
    return new


def stamp(now: datetime) -> str:
    """Format a UTC time for an object: RFC 3339 in whole seconds."""
    return now.strftime("%Y-%m-%dT%H:%M:%SZ")
