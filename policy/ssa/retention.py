"""Reads the annotations that keep an object of an instance in the cluster when the instance no longer wants it."""

from enum import StrEnum

from copyhold.apis.instance_keys import DELETION_POLICY, HELM_RESOURCE_POLICY
from copyhold.apis.meta import Manifest


class Retention(StrEnum):
    """The retention that the annotations of an object request. The index of targets stores the value."""

    DELETE = "d"
    KEEP = "k"
    INVALID = "i"  # the deletion policy is neither Delete nor Orphan


def retention_of(metadata: Manifest) -> Retention:
    """One annotation is enough to keep the object. Like `helm uninstall`, this ignores case and spaces in Helm's annotation."""
    annotations = metadata.get("annotations") or {}
    policy, helm = annotations.get(DELETION_POLICY), annotations.get(HELM_RESOURCE_POLICY)
    if policy not in (None, "Delete", "Orphan"):
        return Retention.INVALID
    keep = policy == "Orphan" or (isinstance(helm, str) and helm.strip().lower() == "keep")
    return Retention.KEEP if keep else Retention.DELETE
