"""Converts the metadata of one of Capsule's objects, and removes the nulls that the API server would drop."""

import re
from collections.abc import Container
from typing import Any

from copyhold.apis import capsule
from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.fields import step
from copyhold.policy.ssa.payload import SERVER_SET

IDENTITY = ("apiVersion", "kind", "metadata")

_TOOL_KEY = re.compile(r"([a-z0-9.-]+\.)?(capsule\.clastix\.io|projectcapsule\.dev|kubectl\.kubernetes\.io)(/.*)?")


def without_unset(value: Any, raw: Container[str]) -> Any:
    """Drop null fields as the API server does, except inside the `raw` fields, which have no schema."""
    if isinstance(value, list):
        return [without_unset(inner, raw) for inner in value]
    if not isinstance(value, dict):
        return value
    return {key: inner if key in raw else without_unset(inner, raw) for key, inner in value.items() if inner is not None}


def non_empty(**fields: Any) -> Manifest:
    """The fields that have a value."""
    return {name: value for name, value in fields.items() if value}


def converted_metadata(written: Manifest, *, namespaced: bool) -> tuple[Manifest, list[str]]:
    """The metadata without the keys of Capsule and kubectl, and a warning for each field that a user may miss."""
    given, warnings = dict(written), []
    if isinstance(finalizers := given.get("finalizers"), list):
        given["finalizers"] = [name for name in finalizers if not _TOOL_KEY.fullmatch(str(name))]
    if given.get("namespace") and not namespaced:
        warnings.append("metadata.namespace: dropped, because the kind has none")
    metadata = {"name": given["name"], "namespace": namespaced and given.get("namespace")}
    for name in ("labels", "annotations"):
        metadata[name] = {key: value for key, value in given.get(name, {}).items() if not _TOOL_KEY.fullmatch(key)}
        warnings += [
            f"metadata.{name}{step(key)}: dropped, because the key belongs to Capsule"
            for key in sorted(given.get(name, {}).keys() - metadata[name].keys())
            if not key.startswith("kubectl.") and key not in capsule.MEMBER_LABELS  # Capsule and kubectl set those
        ]
    others = sorted(non_empty(**given).keys() - metadata.keys() - SERVER_SET)
    warnings += [f"metadata.{name}: dropped: add it to the output if the new object needs it" for name in others]
    return non_empty(**metadata), warnings
