"""`spec.outputs[]` of a v2 Template: values from the rendered objects that an instance publishes in its status."""

from typing import Annotated, ClassVar

from pydantic import Field

from copyhold.apis.rule import Rule
from copyhold.apis.stakater.published import BY_NAME, Published, Text


class OutputSource(Published):
    """Rendered objects of one kind."""

    api_version: Text
    """The group and version of the objects."""
    kind: Text
    """The kind of the objects."""
    namespace: str | None = None
    """The namespace of the objects. It can be a JSONPath in braces that reads `parameters` or `instance`.
    `from` defaults to the instance's namespace, and `fromAll` to all namespaces. It is ignored for cluster-scoped kinds."""


class NamedSource(OutputSource):
    """One rendered object."""

    name: Text
    """The name of the object. It can be a JSONPath in braces that reads `parameters` or `instance`."""


class OutputField(Published):
    """A value to publish."""

    name: Text
    """The key in `status.outputs`. It must be unique across all outputs of the Template."""
    json_path: Text
    """The location of the value, as a JSONPath in braces: `{.spec.clusterIP}`. A path with `[*]`, `..`, a filter
    or a slice always gives a JSON list, which is `[]` if nothing matches."""


class Output(Published):
    """Values from one object, from every object of a kind, or from every element of a list in one object."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "has(self.from) != has(self.fromAll)",
            "set exactly one of from and fromAll",
            lambda self: (self.source is None) != (self.from_all is None),
        ),
        Rule(
            "!has(self.forEach) || has(self.from)",
            "forEach needs from, which names the object that contains the list: add from, or remove forEach",
            lambda self: self.for_each is None or self.source is not None,
            ("forEach",),
            "FieldValueForbidden",
        ),
    )

    name: Text
    """The name of the output, used in messages. It must be unique in the Template."""
    source: Annotated[NamedSource | None, Field(alias="from")] = None
    """Reads from a single rendered object."""
    from_all: OutputSource | None = None
    """Reads from every rendered object of a kind."""
    for_each: Text | None = None
    """A list in the `from` object, as a JSONPath in braces. `fields` are then read from each element of the list."""
    key_template: Text | None = None
    """The key of each result in `status.outputs.<field>`, as a JSONPath in braces. It reads the object or, with `forEach`,
    the element and its index `{.__index}`. Defaults to the name with `from`, to `NAMESPACE/NAME` with `fromAll` (the name
    for a cluster-scoped kind), and to the index with `forEach`."""
    fields: Annotated[tuple[OutputField, ...], Field(min_length=1, json_schema_extra=BY_NAME)]
    """The values to publish."""
