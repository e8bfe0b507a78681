"""Generates the selector and Pod labels of a new Job from its uid."""

from datetime import datetime

from copyhold.apis.meta import Manifest

_UID = "batch.kubernetes.io/controller-uid"


def make(job: Manifest, now: datetime) -> None:
    """Generate the selector and the Pod labels, unless `manualSelector` is set."""
    del now
    spec, metadata = job["spec"], job["metadata"]
    if spec.get("manualSelector"):
        return
    shared = metadata.get("labels", {}) == spec["template"]["metadata"].get("labels", {})
    labels = spec["template"]["metadata"].setdefault("labels", {})
    for key in ("job-name", "batch.kubernetes.io/job-name"):
        labels.setdefault(key, metadata["name"])
    for key in ("controller-uid", _UID):
        labels.setdefault(key, metadata["uid"])
    if shared:
        # If the Job's labels were defaulted from the template, the server uses one map for both.
        metadata["labels"] = dict(labels)
    spec.setdefault("selector", {}).setdefault("matchLabels", {}).setdefault(_UID, metadata["uid"])
