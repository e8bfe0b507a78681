"""`valueFrom` of a v2 TemplateInstance: the source of a parameter's value."""

from typing import ClassVar

from pydantic import ConfigDict

from copyhold.apis.intent import KeyRef, ObjectRef
from copyhold.apis.rule import Rule
from copyhold.apis.stakater.labels import LabelSelector
from copyhold.apis.stakater.published import Published, Text


class KeySource(Published):
    """A reference to a key of a Secret or a ConfigMap."""

    name: Text
    """The name of the object."""
    key: Text
    """The key in the object's data."""
    namespace: str | None = None
    """The namespace of the object. Defaults to the namespace of the instance."""


class ObjectSource(Published):
    """A reference to a field of one object, or of the list of all objects of a kind."""

    api_version: Text
    """The group and version of the object."""
    kind: Text
    """The kind of the object."""
    name: str | None = None
    """The name of the object. If omitted, all objects of the kind are listed, and the value is always a list."""
    namespace: str | None = None
    """The namespace of the object. If omitted for a list, all namespaces are read."""
    namespace_selector: LabelSelector | None = None
    """Lists the objects in every namespace that matches and is not terminating. It needs a namespaced kind, and cannot be
    used with `name` or `namespace`."""
    json_path: Text
    """The field to read, as a JSONPath with a leading dot and no braces: `.spec.clusterIP`, `.items[*].metadata.name`.
    `.items` gives the listed objects, or an empty list. A path that matches nothing is an error."""


class ValueFrom(Published):
    """The source of the value. Exactly one field must be set."""

    model_config = ConfigDict(json_schema_extra={"minProperties": 1, "maxProperties": 1})
    rules: ClassVar[tuple[Rule, ...]] = (
        # The API server enforces this with minProperties and maxProperties.
        Rule(
            "",
            "set exactly one of secretKeyRef, configMapKeyRef and objectFieldRef",
            lambda self: [self.secret_key_ref, self.config_map_key_ref, self.object_field_ref].count(None) == 2,
        ),
    )

    secret_key_ref: KeySource | None = None
    """A key of a Secret."""
    config_map_key_ref: KeySource | None = None
    """A key of a ConfigMap."""
    object_field_ref: ObjectSource | None = None
    """A field of any object."""

    def lower(self) -> KeyRef | ObjectRef:
        """Convert the source that is set to the planner's reference."""
        if self.object_field_ref is not None:
            one = self.object_field_ref
            selector = None if one.namespace_selector is None else one.namespace_selector.lower()
            return ObjectRef(one.api_version, one.kind, one.json_path, one.name or "", one.namespace or "", selector)
        if self.secret_key_ref is not None:
            return _key("Secret", self.secret_key_ref)
        assert self.config_map_key_ref is not None  # noqa: S101 - guaranteed by the rule above
        return _key("ConfigMap", self.config_map_key_ref)


def _key(kind: str, source: KeySource) -> KeyRef:
    return KeyRef(kind, source.name, source.key, source.namespace or "")
