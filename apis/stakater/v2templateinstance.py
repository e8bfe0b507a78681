"""The v2 TemplateInstance: renders a Template from any namespace with the given parameter values."""

from typing import Annotated, ClassVar

from pydantic import ConfigDict, Field

from copyhold.apis.intent import Creation, Family, Group, Instance, Intent, Policy, Scope, ScopeKind
from copyhold.apis.intent import ParameterValue as Given
from copyhold.apis.meta import Manifest, Ref, text_at
from copyhold.apis.optional_kinds import V2_INSTANCE
from copyhold.apis.rule import Rule
from copyhold.apis.stakater import V2, V2_VERSION
from copyhold.apis.stakater.published import Published, Text
from copyhold.apis.stakater.v2source import ValueFrom
from copyhold.apis.stakater.v2status import InstanceStatus
from copyhold.apis.stakater.value import Scalar, text

POLICY = Policy(creation=Creation.MERGE, protect=False, force=True)
"""Existing objects and conflicting fields are taken over."""


class TemplateRef(Published):
    """A reference to a Template."""

    name: Text
    """The name of the Template."""
    namespace: str | None = None
    """The namespace of the Template. Defaults to the namespace of the instance."""


class ServiceAccountRef(Published):
    """A ServiceAccount in the namespace of the instance."""

    name: Annotated[str, Field(min_length=1, max_length=253)]
    """The name of the ServiceAccount."""


class Parameter(Published):
    """A value for one parameter of the Template, either literal or read from an object."""

    # These rules cannot be written in CEL, which cannot access a field that has several possible types.
    model_config = ConfigDict(
        json_schema_extra={
            "oneOf": [{"required": ["value"]}, {"required": ["valueFrom"]}],
            "not": {"required": ["value", "defaultValue"]},
        }
    )
    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "",
            "set exactly one of value and valueFrom",
            lambda self: (self.value is None) != (self.value_from is None),
        ),
        Rule(
            "",
            "defaultValue is allowed only with valueFrom: remove it, or replace value with valueFrom",
            lambda self: self.default_value is None or self.value is None,
            ("defaultValue",),
        ),
    )

    name: Text
    """The name of the parameter, as the Template declares it."""
    value: Scalar | None = None
    """A literal value: a string, a number or a boolean. Write a list or a map as a JSON string."""
    value_from: ValueFrom | None = None
    """The source to read the value from. Copyhold watches the source for changes."""
    default_value: Scalar | None = None
    """The value to use if the source cannot be read. Allowed only with `valueFrom`. An empty string is not used."""

    def lower(self) -> Given:
        """Convert to the planner's ParameterValue."""
        source = None if self.value_from is None else self.value_from.lower()
        return Given(self.name, text(self.value), source, text(self.default_value))


class TemplateInstanceSpec(Published):
    """The Template to render and its parameter values."""

    template_ref: TemplateRef
    """The Template to render."""
    service_account_ref: ServiceAccountRef | None = None
    """The ServiceAccount that reads every `valueFrom`. Naming it needs the permission to impersonate it. If omitted, the shared
    ServiceAccount reads them. The objects are always applied as the shared ServiceAccount."""
    parameters: tuple[Parameter, ...] = ()
    """Values for the Template's parameters."""


class TemplateInstance(Published):
    """Renders a Template that allows the instance's namespace, and manages the resulting objects."""

    spec: TemplateInstanceSpec
    """The Template to render and its parameter values."""
    status: InstanceStatus | None = None
    """The observed state of the instance."""


def template_of(manifest: Manifest) -> Ref | None:
    """Return the Template that an instance names, by default in the instance's namespace. None if it names no Template."""
    namespace, name = (text_at(manifest, "spec", "templateRef", field) for field in ("namespace", "name"))
    return _template(manifest, namespace, name) if name else None


def _template(instance: Manifest, namespace: str, name: str) -> Ref:
    return Ref(V2, V2_VERSION, "Template", namespace or instance["metadata"].get("namespace") or "", name)


def lower(instance: TemplateInstance, manifest: Manifest) -> Intent:
    """Convert to an Intent whose scope is the instance's namespace. Rendered objects may name other namespaces."""
    home, named = manifest["metadata"].get("namespace") or "", instance.spec.template_ref
    template = _template(manifest, named.namespace or "", named.name)
    reader = instance.spec.service_account_ref.name if instance.spec.service_account_ref else ""
    given = Instance(template, tuple(one.lower() for one in instance.spec.parameters), elsewhere=True, reader=reader)
    scope = Scope(ScopeKind.ALL_NAMESPACES, home=home)
    return Intent(groups=(Group(name="", policy=POLICY, instance=given),), scope=scope, family=Family.V2)


KIND = V2_INSTANCE
