"""Derives the CEL type of a schema node, so that a wrong field name in a validation rule fails at compile time.

Source: `SchemaDeclType` in https://github.com/kubernetes/apiserver/blob/master/pkg/cel/common/schemas.go
"""

from collections.abc import Mapping

from copyhold.manager.apimachinery.crd.views import METADATA, escaped
from copyhold.manager.apimachinery.meta.schema import Schema
from copyhold.policy.cel.types import (
    BOOL,
    BYTES,
    DOUBLE,
    DURATION,
    DYN,
    INT,
    STRING,
    TIMESTAMP,
    ObjectType,
    Type,
    list_of,
    map_of,
)

SELF = "selfType"  # the type name of `self` in messages, and the prefix of the type names of its fields

_SCALARS = {"string": STRING, "integer": INT, "number": DOUBLE, "boolean": BOOL}
_FORMATS = {"byte": BYTES, "date": TIMESTAMP, "date-time": TIMESTAMP, "duration": DURATION}


def declared(schema: Schema, *, resource: bool) -> Type | None:
    """Return the CEL type of a schema node, or None if the node has no type. Rules cannot read such values."""
    return _cel_type(schema, SELF, resource=resource or schema.embedded_resource)


def _cel_type(schema: Schema, name: str, *, resource: bool) -> Type | None:
    if schema.int_or_string:
        return DYN
    if resource:
        return _resource(schema, name)
    match schema.type:
        case "array":
            item = None if schema.items is None else _child_type(schema.items, f"{name}.@idx")
            return item and list_of(item)
        case "object" if schema.additional is not None:
            value = _child_type(schema.additional, f"{name}.@elem")
            return value and map_of(STRING, value)
        case "object":
            return ObjectType(name, fields=_fields(schema, name))
        case "string":
            return _FORMATS.get(schema.format, STRING)
    return _SCALARS.get(schema.type)


def _child_type(schema: Schema, name: str) -> Type | None:
    return _cel_type(schema, name, resource=schema.embedded_resource)


def _fields(schema: Schema, name: str) -> Mapping[str, Type]:
    found = ((escaped(field), _child_type(below, f"{name}.{field}")) for field, below in schema.properties.items())
    return {field: kind for field, kind in found if field is not None and kind is not None}


def _resource(schema: Schema, name: str) -> ObjectType:
    """Return the type of a resource, which always has apiVersion, kind, metadata.name and metadata.generateName."""
    metadata = ObjectType(f"{name}.metadata", fields=dict.fromkeys(METADATA, STRING))
    return ObjectType(name, fields={**_fields(schema, name), "apiVersion": STRING, "kind": STRING, "metadata": metadata})
