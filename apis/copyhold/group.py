"""`spec.resources[]`: a group of sources, and the policy for the targets that they render."""

from typing import Annotated, Any, ClassVar

from pydantic import ConfigDict, Field, GetCoreSchemaHandler, GetJsonSchemaHandler
from pydantic_core import CoreSchema, core_schema

from copyhold.apis.copyhold.labels import LabelSelector, to_selector
from copyhold.apis.copyhold.names import NamespaceNames
from copyhold.apis.copyhold.policy import UNSTORED_DEFAULT, ResourcePolicy
from copyhold.apis.copyhold.query import Context, ForEach, Reference
from copyhold.apis.intent import Engine, Group, OnMissingKey
from copyhold.apis.meta import Manifest
from copyhold.apis.patterns import DNS_LABEL
from copyhold.apis.rule import Rule, Ruled
from copyhold.apis.values import value_class

_Text = Annotated[str, Field(min_length=1)]
_UNLESS_A_LIST = "is required: add it, unless the target is a list such as ConfigMapList"


class _TargetMetadata(Ruled):
    """The metadata of the target. Strings are templates."""

    model_config = ConfigDict(extra="allow")

    name: _Text | None = None
    """The name of the target. Only a list may omit it. `generateName` is not supported: Copyhold tracks targets by name."""


class _Target(Ruled):
    """A manifest whose strings are templates. A string that is a single expression keeps the type of its result."""

    model_config = ConfigDict(extra="allow")
    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "has(self.metadata) || self.kind.endsWith('List')",
            f"metadata {_UNLESS_A_LIST}",
            lambda self: self.metadata is not None or self.kind.endswith("List"),
            ("metadata",),
            "FieldValueRequired",
        ),
        Rule(
            "!has(self.metadata) || has(self.metadata.name) || self.kind.endsWith('List')",
            f"a name {_UNLESS_A_LIST}",
            lambda self: self.metadata is None or self.metadata.name is not None or self.kind.endswith("List"),
            ("metadata", "name"),
            "FieldValueRequired",
        ),
    )

    api_version: _Text
    """The group and version of the target, such as `v1` or `apps/v1`."""
    kind: _Text
    """The kind of the target. For `List` or a list such as `ConfigMapList`, each entry of `items` is a target."""
    metadata: _TargetMetadata | None = None
    """The metadata of the target. Strings are templates."""


@value_class
class _Shaped:
    """Validates a dict against `model` but keeps it a dict, so that no key is reordered, renamed or dropped."""

    model: type[Ruled]

    def check(self, value: Manifest) -> Manifest:
        self.model.model_validate(value)
        return value

    def __get_pydantic_core_schema__(self, source: Any, handler: GetCoreSchemaHandler) -> CoreSchema:
        return core_schema.no_info_after_validator_function(self.check, handler(source))

    def __get_pydantic_json_schema__(self, _: CoreSchema, handler: GetJsonSchemaHandler) -> dict[str, Any]:
        return self.model.__get_pydantic_json_schema__(self.model.__pydantic_core_schema__, handler)


class AdditionalMetadata(Ruled):
    """Labels and annotations for every target of a group. They override rendered ones."""

    labels: Annotated[dict[str, str], Field(default_factory=dict, max_length=64)]
    """Labels to add. Values are templates."""
    annotations: Annotated[dict[str, str], Field(default_factory=dict, max_length=64)]
    """Annotations to add. Values are templates."""


def _stated_kinds(group: ResourceGroup) -> list[object]:
    return [*(each.get("kind") for each in group.targets or ()), *(each.kind for each in group.namespaced_items or ())]


def _may_have_values(kind: object) -> bool:
    return not isinstance(kind, str) or not kind.isalnum() or kind.removesuffix("List") in ("", "ConfigMap", "Secret")


class ResourceGroup(Ruled):
    """A group of targets with one policy. Copyhold applies what the sources render and prunes what they no longer render."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "has(self.targets) || has(self.template) || has(self.namespacedItems)",
            "at least one source is required: add targets, template or namespacedItems",
            lambda self: bool(self.targets or self.template or self.namespaced_items),
            reason="FieldValueRequired",
        ),
        Rule(
            "",  # enforced by a schema pattern: for a string of this size, a CEL rule exceeds the API server's cost budget
            "the template is blank: write a manifest, or omit the field",
            lambda self: self.template is None or bool(self.template.strip()),
            ("template",),
        ),
        Rule(
            "!has(self.engine) || self.engine != 'gotemplate' || has(self.template)",
            "engine: gotemplate applies only to the field template: add a template, or remove engine",
            lambda self: self.engine is not Engine.GOTEMPLATE or self.template is not None,
            ("engine",),
        ),
        Rule(
            "!has(self.missingKey) || (has(self.engine) && self.engine == 'gotemplate')",
            "missingKey applies only to Go templates: set engine: gotemplate, or remove missingKey",
            lambda self: self.missing_key is None or self.engine is Engine.GOTEMPLATE,
            ("missingKey",),
            "FieldValueForbidden",
        ),
        Rule(
            "",  # CEL cannot read the kinds in `targets`. A rendered target is checked when it is placed.
            "policy.restart applies only to Secrets and ConfigMaps: move the other kinds to a group without it",
            lambda self: not self.policy.restart or all(map(_may_have_values, _stated_kinds(self))),
            ("policy", "restart"),
            "FieldValueForbidden",
        ),
    )

    name: Annotated[str, Field(max_length=63, pattern=DNS_LABEL)] | None = None
    """An optional name for the group. It must be unique within the object."""
    policy: ResourcePolicy = ResourcePolicy()
    """How the targets of this group are applied, protected and pruned."""
    namespace_selector: LabelSelector | None = None
    """Restricts the group to the namespaces in the scope that match this selector. Defaults to all of them."""
    namespace_names: NamespaceNames | None = None
    """Restricts the group to the namespaces in the scope with these names. If `namespaceSelector` is set too, both must match."""
    engine: Annotated[Engine, UNSTORED_DEFAULT] = Engine.JINJA
    """`jinja` (the default): the strings of this group are Jinja2 templates. `none`: they are applied as they are written. Use
    `none` for alert rules, dashboards and scripts that contain `{{`. `gotemplate`: `template` is a Go template, and the other
    strings are Jinja2 templates. Permit templates cannot use `gotemplate`."""
    missing_key: OnMissingKey | None = None
    """What a Go template does with a missing key. `zero` (the default): the key has no value, and reading a field of it fails.
    `invalid`: its fields have no value either. `error`: rendering fails. Requires `engine: gotemplate`."""
    for_each: ForEach | None = None
    """Renders the group once for each of these objects. Templates and the other queries can read the object as `item`. An item
    that fails keeps its targets, and does not affect the other items. Permit templates cannot use it."""
    context: Context | None = None
    """Existing objects that the templates of this group can read."""
    targets: Annotated[tuple[Annotated[Manifest, _Shaped(_Target)], ...], Field(min_length=1, max_length=256)] | None = None
    """The objects to apply. Their strings are Jinja2 templates, such as `{{ tenant.metadata.name }}`. A string that is a single
    expression keeps the type of its result."""
    template: Annotated[str, Field(max_length=262144, json_schema_extra={"pattern": r"\S"})] | None = None
    """A template that renders any number of YAML documents. Use it for loops and for conditional objects. It is a Jinja2
    template unless `engine` is set. It may have 262,144 characters (256 KiB): split a longer one into several groups."""
    namespaced_items: Annotated[tuple[Reference, ...], Field(min_length=1, max_length=64)] | None = None
    """Existing objects to copy into each namespace in the scope. The copies are kept in sync with their source."""
    additional_metadata: AdditionalMetadata | None = None
    """Labels and annotations for every target of this group. They override rendered ones."""

    def lower(self, position: int) -> Group:
        """Convert to the planner's Group. An unnamed group is named after its position, for messages only."""
        extra = self.additional_metadata or AdditionalMetadata()
        return Group(
            name=self.name or f"resources[{position}]",
            policy=self.policy.lower(),
            namespace_selector=to_selector(self.namespace_selector),
            context=tuple(one.query(one.index) for one in (self.context or Context()).resources),
            targets=self.targets or (),
            template=self.template or "",
            copies=tuple(one.query() for one in self.namespaced_items or ()),
            labels=extra.labels,
            annotations=extra.annotations,
            engine=self.engine,
            for_each=None if self.for_each is None else self.for_each.query(),
            missing_key=self.missing_key or OnMissingKey.ZERO,
            namespace_names=None if self.namespace_names is None else self.namespace_names.lower(),
        )
