"""Reads the schema of a CRD, and uses it to prune, drop nulls from, default and validate an object.

Objects are never modified in place; the result shares their unchanged parts.
Source: https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/
"""

from collections.abc import Mapping, Sequence
from copy import deepcopy
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.crd import constraints, rules
from copyhold.manager.apimachinery.crd.correlation import Correlation
from copyhold.manager.apimachinery.crd.lists import unique
from copyhold.manager.apimachinery.crd.replicas import scaled
from copyhold.manager.apimachinery.crd.resources import embedded
from copyhold.manager.apimachinery.kinds import openapi
from copyhold.manager.apimachinery.meta.causes import NOT_SUPPORTED, NOWHERE, REQUIRED, TOO_LONG, TOO_MANY, TYPE_INVALID, invalid
from copyhold.manager.apimachinery.meta.schema import ListType, Schema
from copyhold.manager.apimachinery.meta.status import Cause

META = ("apiVersion", "kind", "metadata")
UNCHECKED = (
    "some validation rules were not checked because the object was invalid; correct the existing errors to complete validation"
)
_BLOCKING = frozenset({NOT_SUPPORTED, REQUIRED, TOO_LONG, TOO_MANY, TYPE_INVALID})
_NESTED = ("allOf", "anyOf", "oneOf")
_KEPT = (
    "enum",
    "pattern",
    "minimum",
    "maximum",
    "exclusiveMinimum",
    "exclusiveMaximum",
    "multipleOf",
    "minLength",
    "maxLength",
    "minItems",
    "maxItems",
    "uniqueItems",
    "minProperties",
    "maxProperties",
)


def from_crd_version(version: Mapping[str, Any]) -> Schema:
    """Build the schema of an entry of `spec.versions`, with the standard metadata. Without a schema, any field is allowed."""
    raw = (version.get("schema") or {}).get("openAPIV3Schema")
    root = Schema(type="object", preserve_unknown=True) if raw is None else read(raw)
    _as_resource(root, raw or {})
    return root


def read(raw: Mapping[str, Any]) -> Schema:
    """Convert a JSONSchemaProps and its children to a Schema."""
    node = Schema(
        type=raw.get("type") or "",
        properties={name: read(each) for name, each in (raw.get("properties") or {}).items()},
        additional=_additional(raw.get("additionalProperties")),
        items=read(raw["items"]) if isinstance(raw.get("items"), Mapping) else None,
        list_type=ListType(raw.get("x-kubernetes-list-type") or "atomic"),
        list_keys=tuple(raw.get("x-kubernetes-list-map-keys") or ()),
        atomic=raw.get("x-kubernetes-map-type") == "atomic",
        required=tuple(raw.get("required") or ()),
        nullable=bool(raw.get("nullable")),
        default=raw.get("default"),
        has_default=raw.get("default") is not None,
        int_or_string=bool(raw.get("x-kubernetes-int-or-string")),
        preserve_unknown=bool(raw.get("x-kubernetes-preserve-unknown-fields")),
        embedded_resource=bool(raw.get("x-kubernetes-embedded-resource")),
        format=raw.get("format") or "",
        constraints=_constraints(raw),
        rules=tuple(raw.get("x-kubernetes-validations") or ()),
        description=raw.get("description") or "",
    )
    if node.embedded_resource:
        _as_resource(node, raw)
    return node


def _additional(raw: Any) -> Schema | None:
    if isinstance(raw, Mapping):
        return read(raw)
    return Schema(preserve_unknown=True) if raw is True else None


def _constraints(raw: Mapping[str, Any]) -> dict[str, Any]:
    kept: dict[str, Any] = {key: raw[key] for key in _KEPT if raw.get(key) is not None}
    kept |= {key: tuple(read(each) for each in raw[key]) for key in _NESTED if raw.get(key)}
    if raw.get("not") is not None:
        kept["not"] = read(raw["not"])
    return kept


def _as_resource(node: Schema, raw: Mapping[str, Any]) -> None:
    """Add the fields that every resource has. A CRD may restrict metadata.name and metadata.generateName."""
    described = raw.get("properties") or {}
    for name in ("apiVersion", "kind"):
        node.properties.setdefault(name, Schema(type="string"))
    metadata = openapi.metadata()
    restricted = (described.get("metadata") or {}).get("properties") or {}
    node.properties["metadata"] = Schema(
        type="object",
        properties=metadata.properties | {name: read(each) for name, each in restricted.items()},
        reference=metadata.reference,
        constraints=_constraints(described.get("metadata") or {}),
        rules=tuple((described.get("metadata") or {}).get("x-kubernetes-validations") or ()),
    )


def prune(schema: Schema, obj: Manifest) -> tuple[Manifest, list[str]]:
    """Return the object without unknown fields, and the sorted paths of those fields. Metadata is not pruned."""
    unknown: list[str] = []
    pruned = _prune(schema, obj, "", unknown, resource=True)
    return pruned, sorted(unknown)


def _prune(schema: Schema | None, value: Any, path: str, unknown: list[str], *, resource: bool = False) -> Any:
    if schema is not None and schema.preserve_unknown:
        return _prune_preserving_unknown(schema, value, path, unknown, resource=resource)
    match value:
        case dict():
            kept = {}
            for name, below in value.items():
                place = f"{path}.{name}" if path else name
                if name in META and (resource or (schema is not None and schema.embedded_resource)):
                    kept[name] = below
                elif schema is not None and (child := schema.child(name)) is not None:
                    kept[name] = _prune(child, below, place, unknown)
                else:
                    unknown.append(place)
            return kept
        case list():
            items = schema.items if schema is not None else None
            return [_prune(items, below, f"{path}[{place}]", unknown) for place, below in enumerate(value)]
    return value


def _prune_preserving_unknown(schema: Schema, value: Any, path: str, unknown: list[str], *, resource: bool) -> Any:
    """Keep the unknown fields at this level, and prune the known ones by their own schemas."""
    match value:
        case dict() if schema.properties or schema.additional is not None:
            kept = {}
            for name, below in value.items():
                child = None if name in META and (resource or schema.embedded_resource) else schema.child(name)
                place = f"{path}.{name}" if path else name
                kept[name] = below if child is None else _prune(child, below, place, unknown)
            return kept
        case list() if schema.items is not None:
            return [_item(schema.items, below, f"{path}[{place}]", unknown) for place, below in enumerate(value)]
    return value


def _item(schema: Schema, value: Any, path: str, unknown: list[str]) -> Any:
    return _prune_preserving_unknown(schema, value, path, unknown, resource=False)


def drop_nulls(schema: Schema, obj: Manifest) -> Manifest:
    """Remove nulls from fields that are not nullable and have no default. `default` replaces the others."""
    dropped: Manifest = _drop_nulls(schema, obj)
    return dropped


def _drop_nulls(schema: Schema | None, value: Any) -> Any:
    if schema is None:
        return value
    match value:
        case dict() if schema.properties or schema.additional is not None:
            kept = {}
            for name, below in value.items():
                child = schema.child(name)
                if below is None and child is not None and not child.nullable and not child.has_default:
                    continue
                kept[name] = below if name == "metadata" else _drop_nulls(child, below)
            return kept
        case list() if schema.items is not None:
            return [_drop_nulls(schema.items, below) for below in value]
    return value


def default(schema: Schema, obj: Manifest) -> Manifest:
    """Apply the schema's defaults to missing fields, and to null fields that are not nullable."""
    filled: Manifest = _default(schema, obj)
    return filled


def _default(schema: Schema | None, value: Any) -> Any:
    if schema is None:
        return value
    match value:
        case dict() if schema.properties or schema.additional is not None:
            return _default_object(schema, value)
        case list() if schema.items is not None:
            return [_default(schema.items, _default_if_null(schema.items, below)) for below in value]
    return value


def _default_object(schema: Schema, value: Manifest) -> Manifest:
    filled = dict(value)
    for name, child in schema.properties.items():
        if name != "metadata" and child.has_default and name not in filled:
            filled[name] = deepcopy(child.default)
    for name, below in filled.items():
        child_schema = schema.child(name)
        # The defaults of ObjectMeta's schema are Go's zero values, which the server does not write.
        if child_schema is not None and not child_schema.reference:
            filled[name] = _default(child_schema, _default_if_null(child_schema, below))
    return filled


def _default_if_null(schema: Schema, value: Any) -> Any:
    return deepcopy(schema.default) if value is None and not schema.nullable else value


def validate(
    schema: Schema,
    obj: Manifest,
    old: Manifest | None = None,
    *,
    subresource: str = "",
    scale: Mapping[str, Any] | None = None,
    before: Sequence[Cause] = (),
) -> list[Cause]:
    """Validate a pruned and defaulted object. The causes are `before` (from metadata), then constraints, lists and rules.

    With `old`, this is an update: errors in unchanged values are ignored (ratcheting), and transition rules run. For the
    subresource `status`, only the status is validated against the schema.
    """
    root = None if old is None else Correlation(obj, old, schema)
    causes = [*before, *_check_constraints(schema, obj, root, subresource), *scaled(obj, scale, subresource)]
    if subresource != "status":
        causes += embedded(schema, obj)
    if old is None or not unique(schema, old):
        causes += unique(schema, obj)
    if not rules.present(schema):
        return causes
    if any(cause.reason in _BLOCKING for cause in causes):
        return [*causes, invalid(NOWHERE, None, UNCHECKED)]
    return [*causes, *rules.broken(schema, obj, old, root)]


def _check_constraints(schema: Schema, obj: Manifest, root: Correlation | None, subresource: str) -> list[Cause]:
    if subresource != "status":
        return constraints.check(schema, obj, root)
    below = schema.child("status")
    if below is None or "status" not in obj:
        return []
    return constraints.check(below, obj["status"], root.key("status") if root else None, base="status")
