"""Determines the result of a deleted Job from its metadata. The watches of targets receive no status."""

from enum import StrEnum

from copyhold.apis.meta import Manifest

JOB = "batch", "Job"


class Ending(StrEnum):
    """The state of a Job at its deletion. The inventory stores the values."""

    COMPLETE = "Complete"
    FAILED = "Failed"
    UNFINISHED = "Unfinished"
    UNKNOWN = "Unknown"  # no watch has seen the deletion


def ending_of(metadata: Manifest) -> Ending:
    """Infer the result from the status fields that managedFields list. Only a successful Job has a `completionTime`."""
    if not (entries := metadata.get("managedFields")):
        return Ending.UNKNOWN
    status = {field for entry in entries for field in (entry.get("fieldsV1") or {}).get("f:status", ())}
    if "f:completionTime" in status:
        return Ending.COMPLETE
    return Ending.FAILED if "f:conditions" in status and "f:active" not in status else Ending.UNFINISHED
