"""Applies a patch to an object, and formats values as Go does in the resulting errors."""

from typing import Any

import orjson

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.meta.status import bad_request
from copyhold.manager.embedded.apiserver.body import JSON_PATCH, MERGE, STRATEGIC
from copyhold.manager.embedded.patch import jsonpatch


def patched(media: str, live: Manifest, change: Any, served: Served) -> Any:
    """Apply a patch of the given media type. The result may not be a valid object. Raises 400, 422."""
    if media == JSON_PATCH:
        if not isinstance(change, list):
            said = f"json: cannot unmarshal {_go_type(change)} into Go value of type []handlers.jsonPatchOp"
            raise bad_request(f"error decoding patch: {said}")
        return jsonpatch.json_patch(live, change)
    if not isinstance(change, dict):
        said = f"json: cannot unmarshal {_go_type(change)} into Go value of type map[string]interface {{}}"
        raise bad_request(said if media == STRATEGIC else f"error decoding patch: {said}")
    if media == MERGE:
        return jsonpatch.merge_patch(live, change)
    return jsonpatch.strategic_merge_patch(live, change, served.schema)


def _go_type(value: Any) -> str:
    names = {bool: "bool", int: "number", float: "number", str: "string", list: "array", dict: "object"}
    return names.get(type(value), "null")


def with_metadata(new: Manifest, given: Manifest) -> Manifest:
    """Restore the parts that decoding drops but that are still needed: `metadata`, and an empty `managedFields` list."""
    metadata = new.get("metadata")
    if not isinstance(metadata, dict):
        return new | {"metadata": {}}
    told = given.get("metadata")
    if isinstance(told, dict) and told.get("managedFields") == []:
        return new | {"metadata": metadata | {"managedFields": []}}
    return new


def go_json(patched: Any) -> str:
    """Encode a patched object as JSON, with its top-level keys sorted as in Go."""
    ordered = dict(sorted(patched.items())) if isinstance(patched, dict) else patched
    return orjson.dumps(ordered).decode()
