"""Converts the CRD of a kind to a JSON Schema, for editors and kubeconform."""

from copyhold.apis.crd import crd
from copyhold.apis.kind_definition import Kind
from copyhold.apis.meta import Manifest

_TEXT = {"type": "string"}
_TEXTS = {"type": ["object", "null"], "additionalProperties": _TEXT}
_METADATA = {"name": _TEXT, "namespace": _TEXT, "labels": _TEXTS, "annotations": _TEXTS}


def schema_path(kind: Kind) -> str:
    """The file name, in the layout that kubeconform's `-schema-location` can express."""
    return f"{kind.group}/{kind.kind.lower()}_{kind.version}.json"


def json_schema(kind: Kind) -> Manifest:
    """The schema. It refuses unknown fields, as kubectl does. It lacks the CEL rules."""
    version = next(each for each in crd(kind)["spec"]["versions"] if each["name"] == kind.version)
    schema = _converted(version["schema"]["openAPIV3Schema"])
    identity = {
        "apiVersion": {**_TEXT, "enum": [kind.api_version]},
        "kind": {**_TEXT, "enum": [kind.kind]},
        "metadata": {"type": "object", "properties": _METADATA},
    }
    return {
        "$schema": "http://json-schema.org/draft-07/schema#",
        **schema,
        "properties": schema["properties"] | identity,
        "required": sorted({*identity, *schema.get("required", ())}),
    }


def _converted(node: Manifest, *, is_optional: bool = False) -> Manifest:
    schema = {name: value for name, value in node.items() if not name.startswith("x-kubernetes-") and name != "nullable"}
    if "properties" in node:
        required = node.get("required", ())
        schema["properties"] = {
            name: _converted(each, is_optional=name not in required) for name, each in node["properties"].items()
        }
        schema["additionalProperties"] = bool(node.get("x-kubernetes-preserve-unknown-fields"))
    for name in ("items", "additionalProperties"):
        if isinstance(node.get(name), dict):
            schema[name] = _converted(node[name])
    for flag, bound in (("exclusiveMinimum", "minimum"), ("exclusiveMaximum", "maximum")):
        if schema.pop(flag, False):
            schema[flag] = schema.pop(bound)
    if node.get("x-kubernetes-int-or-string"):
        schema["type"] = ["integer", "string"]
    elif "type" in node and (is_optional or node.get("nullable")):  # the API server drops a null
        schema["type"] = [node["type"], "null"]
    return schema
