"""Tells a list of objects from an object."""

from typing import Any


def is_list(manifest: dict[str, Any]) -> bool:
    """Null `items` are an empty list, as for kubectl. A named object of a custom kind, such as an AllowList, is not a list."""
    if not manifest["kind"].endswith("List") or not isinstance(manifest.get("items", ""), list | None):
        return False
    metadata, group = manifest.get("metadata"), manifest["apiVersion"].rpartition("/")[0]
    built_in = "." not in group or group.endswith(".k8s.io")
    return built_in or not (isinstance(metadata, dict) and metadata.get("name"))
