"""Formats a patched object for error messages, as the JSON that Go prints."""

from typing import Any

import orjson

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta import causes

_METADATA = (
    "name",
    "generateName",
    "namespace",
    "selfLink",
    "uid",
    "resourceVersion",
    "generation",
    "creationTimestamp",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
    "labels",
    "annotations",
    "ownerReferences",
    "finalizers",
    "managedFields",
)


def patched(obj: Manifest) -> str:
    """Return the JSON of a patched object. Keys are sorted, except that metadata follows the order of its Go struct."""
    metadata = obj.get("metadata")
    if not isinstance(metadata, dict):
        return orjson.dumps(obj, option=orjson.OPT_SORT_KEYS).decode()
    known = [each for each in _METADATA if each in metadata]
    ordered = {each: metadata[each] for each in (*known, *(each for each in metadata if each not in known))}
    parts = {key: _text(value) for key, value in obj.items()} | {"metadata": orjson.dumps(ordered).decode()}
    return "{" + ",".join(f"{causes.to_json(key)}:{parts[key]}" for key in sorted(parts)) + "}"


def _text(value: Any) -> str:
    return orjson.dumps(value, option=orjson.OPT_SORT_KEYS).decode()
