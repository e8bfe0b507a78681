"""Converts a pydantic model to a CustomResourceDefinition with a structural schema."""

from collections.abc import Callable, Mapping
from copy import deepcopy
from functools import cache
from typing import Any

from copyhold.apis.kind_definition import UNOBSERVED, Column, Kind
from copyhold.apis.meta import Manifest, Model

type Schema = dict[str, Any]

CATEGORY = "copyhold"
"""`kubectl get copyhold` lists the objects of all Copyhold kinds."""

_ROOT: Schema = {
    "apiVersion": {"description": "The group and version of this representation of the object.", "type": "string"},
    "kind": {"description": "The kind of the object.", "type": "string"},
    "metadata": {"type": "object"},
}


class NotStructural(TypeError):
    """The model cannot be expressed as a structural schema. This is a bug in the model, not a user error."""


def crd(kind: Kind) -> Manifest:
    """Build the CRD of a kind, with one version that is both served and stored. Raises NotStructural."""
    names: Manifest = {
        "kind": kind.kind,
        "listKind": f"{kind.kind}List",
        "plural": kind.plural,
        "singular": kind.singular,
        "shortNames": list(kind.short_names),
        "categories": [CATEGORY],
    }
    version: Manifest = {
        "name": kind.version,
        "served": True,
        "storage": True,
        "additionalPrinterColumns": [_column(column) for column in kind.columns],
        "schema": {"openAPIV3Schema": _object(kind.model)},
    }
    if kind.selectable:
        version["selectableFields"] = [{"jsonPath": path} for path in kind.selectable]
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": kind.crd_name},
        "spec": {
            "group": kind.group,
            "names": {key: value for key, value in names.items() if value},
            "scope": "Namespaced" if kind.namespaced else "Cluster",
            "versions": [version | ({"subresources": {"status": {}}} if kind.status else {})],
        },
    }


def structural(model: type[Model]) -> Schema:
    """Return a model's schema with defaults and descriptions, but without references, titles or null. Raises NotStructural."""
    schema = json_schema(model)
    return _convert(schema, schema.get("$defs", {}), model.__name__)


@cache
def json_schema(model: type[Model]) -> Schema:
    """The JSON Schema of a model. All callers share the result, so they must not change it."""
    return model.model_json_schema(by_alias=True)


def _object(model: type[Model]) -> Schema:
    schema = structural(model)
    status = schema["properties"].get("status", {})
    if "observedGeneration" in status.get("properties", ()):
        # A default on the field itself would stay in the status of Stakater's Template Operator, which never sets it in v1.
        status["default"] = {"observedGeneration": UNOBSERVED}
    return schema | {"properties": _ROOT | schema["properties"]}


def _column(column: Column) -> Manifest:
    shown = {"name": column.name, "type": column.type, "jsonPath": column.path}
    return shown | ({"priority": column.priority} if column.priority else {})


def _convert(schema: Schema, definitions: Mapping[str, Schema], place: str) -> Schema:
    """Convert a schema recursively. `place` is its field path, for error messages."""
    flat, below = flatten(schema, definitions, place)
    out: Schema = {}
    for keyword, value in flat.items():
        if keyword.startswith("x-kubernetes-"):
            out[keyword] = deepcopy(value)
        elif keyword not in _KEYWORDS:
            raise NotStructural(f"{place}: a structural schema has no {keyword}")
        else:
            out |= _KEYWORDS[keyword](value, below, place)
    if out.get("type") == "integer":
        out.setdefault("format", "int64")
    if "default" in out:
        out = _with_short_default(out)
    return dict(sorted(out.items(), key=lambda entry: _ORDER.get(entry[0], len(_ORDER))))


def flatten(schema: Schema, definitions: Mapping[str, Schema], place: str) -> tuple[Schema, Mapping[str, Schema]]:
    """Resolve `$ref` and drop the `null` choice of an optional field. Sibling keywords take precedence.

    Also returns the definitions that nested schemas may still use, so that a recursive model is detected.
    """
    beside = {key: value for key, value in schema.items() if key not in ("$ref", "anyOf", "allOf")}
    if "$ref" in schema:
        name = schema["$ref"].rpartition("/")[2]
        if name not in definitions:
            raise NotStructural(f"{place}: {name} contains itself, and a structural schema cannot be recursive")
        meant, below = flatten(definitions[name], {key: value for key, value in definitions.items() if key != name}, place)
        return meant | beside, below
    choices = [one for one in schema.get("anyOf") or schema.get("allOf") or [] if one.get("type") != "null"]
    if len(choices) > 1:
        raise NotStructural(f"{place}: a field has one type in a structural schema, not {len(choices)}")
    if choices:
        meant, below = flatten(choices[0], definitions, place)
        return meant | beside, below
    return beside, definitions


def _with_short_default(schema: Schema) -> Schema:
    """Drop a null or empty default. In the default of an object, keep only values that differ from its fields' defaults."""
    default = schema["default"]
    properties = schema.get("properties")
    if isinstance(default, dict) and properties is not None:
        said = {
            key: value for key, value in default.items() if value not in (None, [], {}, properties[key].get("default", value))
        }
        return schema | {"default": said}
    if default in (None, [], {}):
        return {key: value for key, value in schema.items() if key != "default"}
    return schema


type _Converter = Callable[[Any, Mapping[str, Schema], str], Schema]


def _same(keyword: str) -> _Converter:
    # Copy the value: a model can be used in many places, and a YAML writer would emit shared values as aliases.
    return lambda value, _, __: {keyword: deepcopy(value)}


def _nothing(_: Any, __: Mapping[str, Schema], ___: str) -> Schema:
    return {}


def _description(value: str, _: Mapping[str, Schema], __: str) -> Schema:
    # Remove the docstring's line breaks. The reader's terminal wraps the text.
    return {"description": " ".join(value.split())}


def _properties(value: Mapping[str, Schema], definitions: Mapping[str, Schema], place: str) -> Schema:
    if not value:
        return {}  # the API server drops `properties: {}`, which Argo CD then reports as a difference
    return {"properties": {name: _convert(schema, definitions, f"{place}.{name}") for name, schema in value.items()}}


def _items(value: Schema, definitions: Mapping[str, Schema], place: str) -> Schema:
    return {"items": _convert(value, definitions, f"{place}[]")}


def _additional(value: Schema | bool, definitions: Mapping[str, Schema], place: str) -> Schema:
    """`false` needs no keyword, because unknown fields are pruned by default. `true` maps to a Kubernetes extension."""
    if isinstance(value, bool):
        return {"x-kubernetes-preserve-unknown-fields": True} if value else {}
    return {"additionalProperties": _convert(value, definitions, f"{place}{{}}")}


_KEPT = (
    "type",
    "format",
    "enum",
    "default",
    "pattern",
    "minLength",
    "maxLength",
    "minimum",
    "maximum",
    "minItems",
    "maxItems",
    "minProperties",
    "maxProperties",
    "required",
    "oneOf",
    "not",
)

_KEYWORDS: dict[str, _Converter] = {
    **{keyword: _same(keyword) for keyword in _KEPT},
    "$defs": _nothing,
    "title": _nothing,
    "description": _description,
    "const": lambda value, _, __: {"enum": [value]},
    "properties": _properties,
    "items": _items,
    "additionalProperties": _additional,
}

# These keywords come first, for readability. The others keep the order that the model gives them.
_ORDER = {
    keyword: place for place, keyword in enumerate(("description", "type", "format", "enum", "default", "required", "pattern"))
}
