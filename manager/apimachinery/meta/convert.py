"""Converts Events between events.k8s.io/v1 and core v1, which name their fields differently. Events are stored as core v1.

https://kubernetes.io/docs/reference/kubernetes-api/cluster-resources/event-v1/
"""

from copyhold.apis.meta import Manifest

CORE, EVENTS = "v1", "events.k8s.io/v1"
STORED = {"events.events.k8s.io": "events"}
"""The storage name of each resource that is stored under another resource's name."""

_CORE_NAMES = {
    "note": "message",
    "regarding": "involvedObject",
    "reportingController": "reportingComponent",
    "deprecatedSource": "source",
    "deprecatedFirstTimestamp": "firstTimestamp",
    "deprecatedLastTimestamp": "lastTimestamp",
    "deprecatedCount": "count",
}
_EVENTS_NAMES = {core: name for name, core in _CORE_NAMES.items()}

# The fields that each version encodes even when they are unset.
_CORE_ALWAYS: Manifest = {
    "involvedObject": {},
    "source": {},
    "firstTimestamp": None,
    "lastTimestamp": None,
    "eventTime": None,
    "reportingComponent": "",
    "reportingInstance": "",
}
_EVENTS_ALWAYS: Manifest = {
    "eventTime": None,
    "regarding": {},
    "deprecatedSource": {},
    "deprecatedFirstTimestamp": None,
    "deprecatedLastTimestamp": None,
}
_OPTIONAL_IN_EVENTS = ("reportingController", "reportingInstance")


def stored(event: Manifest) -> Manifest:
    """Convert an Event to core v1, the storage version."""
    if event["apiVersion"] == CORE:
        return event
    renamed = {_CORE_NAMES.get(field, field): value for field, value in event.items()}
    return _CORE_ALWAYS | renamed | {"apiVersion": CORE}


def shown(event: Manifest, api_version: str) -> Manifest:
    """Convert a stored Event to the requested version."""
    if api_version == CORE:
        return event
    renamed = {_EVENTS_NAMES.get(field, field): value for field, value in event.items()}
    bare = {field: value for field, value in renamed.items() if value != "" or field not in _OPTIONAL_IN_EVENTS}
    return _EVENTS_ALWAYS | bare | {"apiVersion": EVENTS}
