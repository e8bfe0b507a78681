"""Decides what a rendering takes from the live objects: what `lookup` sees of them, and when their values win."""

from apis.meta import Manifest, text_at
from apis.record import Record
from policy.kube.velero import RESTORE_LABEL
from policy.ssa.masking import is_secret
from policy.ssa.ownership import entry_of, extract
from policy.ssa.payload import LAST_APPLIED, normalise

_TOKEN_TYPE = "kubernetes.io/service-account-token"  # noqa: S105 - the type of a Secret


def is_applied(live: Manifest, record: Record | None) -> bool:
    """Whether the inventory shows that the instance has applied this very object."""
    return record is not None and record.uid == live["metadata"]["uid"]


def without_token(live: Manifest) -> Manifest:
    """The object without the token of a ServiceAccount, which Kubernetes adds to a Secret that any chart can render."""
    return live | {"data": {}} if is_secret(live) and live.get("type") == _TOKEN_TYPE else live


def looked_up(live: Manifest | None, record: Record, rendered: Manifest | None, manager: str) -> Manifest | None:
    """A recorded target as `lookup` finds it. `rendered` is its stored manifest.

    The stored manifest stands in for a deleted object or key, because Copyhold is about to repair it. A chart can adopt any
    object by its name, so it does not see the keys of a Secret that it has not rendered, or the rest of an adopted object.
    """
    stored = normalise(rendered) if rendered else None
    if live is None or not is_applied(live, record):
        return stored
    applied = extract(live, entry_of(live, manager) or {})
    metadata = {name: value for name, value in live["metadata"].items() if name != "managedFields"}
    metadata["annotations"] = {key: value for key, value in (metadata.get("annotations") or {}).items() if key != LAST_APPLIED}
    found = live if record.created or is_secret(live) else applied
    found = found | {"apiVersion": live["apiVersion"], "kind": live["kind"], "metadata": metadata}
    if not is_secret(live):
        return found
    data = ((stored or {}).get("data") or {}) | (applied.get("data") or {})
    return found | {"data": data | {key: value for key, value in (live.get("data") or {}).items() if key in data}}


def restore_of(live: Manifest) -> str:
    """The name of the last restore that has written the object. It is empty if there was none."""
    return text_at(live, "metadata", "labels", RESTORE_LABEL)
