"""Decides whether an object is still in the state that a plan has read."""

from apis.meta import GROUP, Key, Manifest
from apis.problems import Blocked
from apis.reasons import Reason
from policy.ssa.payload import LAST_APPLIED, is_mark
from policy.tenancy import terminating


def check_as_planned(key: Key, planned: Manifest | None, live: Manifest | None) -> None:
    """Raise Blocked unless at most the status, the finalizers or Copyhold's annotations have changed."""
    before, after = _state(planned), _state(live)
    if before != after:
        event = "been created" if before is None else "been deleted" if after is None else "changed"
        raise Blocked(Reason.STALE, f"{key} has {event} since the plan was made")


def _state(manifest: Manifest | None) -> Manifest | None:
    if manifest is None or terminating(manifest):
        return None
    metadata = manifest["metadata"]
    annotations = metadata.get("annotations") or {}
    identity = {
        "uid": metadata["uid"],
        "labels": {key: value for key, value in (metadata.get("labels") or {}).items() if not is_mark(key)},
        "annotations": {key: value for key, value in annotations.items() if f"{GROUP}/" not in key and key != LAST_APPLIED},
    }
    return manifest | {"metadata": identity, "status": None}
