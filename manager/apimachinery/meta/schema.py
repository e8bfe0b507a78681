"""A schema node, shared by built-in kinds and CRDs. `kinds/openapi.py` and `crd/structural.py` build the nodes.

Nodes are shared, so a recursive schema such as JSONSchemaProps is a single node. The terms are those of OpenAPI v3 and of
structural schemas (https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/).
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any


class ListType(StrEnum):
    """How two managers share a list (`x-kubernetes-list-type`)."""

    ATOMIC = "atomic"
    SET = "set"
    MAP = "map"


@dataclass(eq=False, slots=True)
class Schema:
    """One schema node. It is mutable only while it is built, because it may contain itself."""

    type: str = ""  # object, array, string, integer, number, boolean; "" is anything (or int-or-string, see below)
    properties: dict[str, Schema] = field(default_factory=dict)
    additional: Schema | None = None  # the values of a map with free keys
    items: Schema | None = None

    # Server-side apply.
    list_type: ListType = ListType.ATOMIC
    list_keys: tuple[str, ...] = ()  # x-kubernetes-list-map-keys
    atomic: bool = False  # x-kubernetes-map-type: atomic (of an object)
    # Strategic merge patch (built-in kinds only).
    patch_strategy: str = ""  # "merge", "merge,retainKeys", "replace" ...
    patch_key: str = ""  # x-kubernetes-patch-merge-key

    required: tuple[str, ...] = ()
    nullable: bool = False
    default: Any = None
    has_default: bool = False
    int_or_string: bool = False
    preserve_unknown: bool = False
    embedded_resource: bool = False
    format: str = ""
    reference: str = ""  # the definition's name in the OpenAPI document: io.k8s.apimachinery.pkg.api.resource.Quantity ...
    constraints: Mapping[str, Any] = field(default_factory=dict)  # enum, pattern, minimum, maxLength ...; see structural.py
    rules: tuple[Mapping[str, Any], ...] = ()  # x-kubernetes-validations
    description: str = ""

    @property
    def closed(self) -> bool:
        """True for an object that allows only its declared fields."""
        return self.type == "object" and self.additional is None and not self.preserve_unknown and bool(self.properties)

    def child(self, name: str) -> Schema | None:
        """Return the node of a field, or None if the field is unknown."""
        return self.properties.get(name, self.additional)


ANYTHING = Schema(preserve_unknown=True)
"""Accepts any value. For server-side apply, each key of a map is a separate field, and any other value is atomic."""


def atomic_fields(schema: Schema, value: Any, path: str = "") -> Iterator[str]:
    """The paths of the non-empty lists and maps in an object that server-side apply treats as one value."""
    for name, part in value.items() if isinstance(value, dict) else ():
        node = schema.child(name) or (ANYTHING if schema.preserve_unknown else None)
        if node is None or not part:
            continue
        place = f"{path}.{name if name.isprintable() else '*'}"  # the placeholder of a computed key is not printable
        is_list = node.type == "array" or isinstance(part, list)
        if node.atomic or (is_list and node.list_type is ListType.ATOMIC):
            yield place
        elif not is_list:
            yield from atomic_fields(node, part, place)
        elif node.items is not None and isinstance(part, list):
            for item in part:
                yield from atomic_fields(node.items, item, f"{place}[*]")
