"""TemplateInstance of v2: a Template of any namespace, with what is given for its parameters."""

from typing import ClassVar

from pydantic import ConfigDict

from apis.intent import Creation, Family, Group, Instance, Intent, Policy, Scope, ScopeKind
from apis.intent import ParameterValue as Given
from apis.kind import Column, Kind
from apis.meta import Manifest, Ref, text_at
from apis.rule import Rule
from apis.stakater import V2, V2_VERSION
from apis.stakater.published import Published, Text
from apis.stakater.v2source import ValueFrom
from apis.stakater.v2status import InstanceStatus
from apis.stakater.value import Scalar, text

KIN = "template-v2"
FIELD_MANAGER = "template-operator"
"""All instances apply as this one field manager."""

POLICY = Policy(creation=Creation.MERGE, protect=False, force=True)
"""What is there is taken, and so are its fields."""


class TemplateRef(Published):
    """A Template."""

    name: Text
    """The name of the Template."""
    namespace: str | None = None
    """The namespace of the Template. Omitted: that of the instance."""


class Parameter(Published):
    """A value for one parameter of the Template: given, or read from an object."""

    # Not in CEL, which does not see a field that may be of several types.
    model_config = ConfigDict(
        json_schema_extra={
            "oneOf": [{"required": ["value"]}, {"required": ["valueFrom"]}],
            "not": {"required": ["value", "defaultValue"]},
        }
    )
    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "",
            "exactly one of value and valueFrom is needed",
            lambda self: (self.value is None) != (self.value_from is None),
        ),
        Rule(
            "",
            "stands in where valueFrom fails: remove it beside a value",
            lambda self: self.default_value is None or self.value is None,
            ("defaultValue",),
        ),
    )

    name: Text
    """The name of the parameter, as the Template declares it."""
    value: Scalar | None = None
    """Its value: text, a number, or true or false."""
    value_from: ValueFrom | None = None
    """Where its value is read; it is followed from then on."""
    default_value: Scalar | None = None
    """The value where it cannot be read. Only with `valueFrom`."""

    def lower(self) -> Given:
        """The parameter in the planner's words."""
        source = None if self.value_from is None else self.value_from.lower()
        return Given(self.name, text(self.value), source, text(self.default_value))


class TemplateInstanceSpec(Published):
    """Which Template is rendered, and what it is given."""

    template_ref: TemplateRef
    """The Template."""
    parameters: tuple[Parameter, ...] = ()
    """Values for the Template's parameters."""


class TemplateInstance(Published):
    """Renders a Template that allows its namespace, and owns what comes out."""

    spec: TemplateInstanceSpec
    """Which Template is rendered, and what it is given."""
    status: InstanceStatus | None = None
    """How the instance stands."""


def template_of(manifest: Manifest) -> Ref | None:
    """The Template that an instance names: in its own namespace, unless it says another. None where that cannot be read."""
    namespace, name = (text_at(manifest, "spec", "templateRef", field) for field in ("namespace", "name"))
    return _template(manifest, namespace, name) if name else None


def _template(instance: Manifest, namespace: str, name: str) -> Ref:
    return Ref(V2, V2_VERSION, "Template", namespace or instance["metadata"].get("namespace") or "", name)


def lower(instance: TemplateInstance, manifest: Manifest) -> Intent:
    """At home in its own namespace; what it renders may name others."""
    home, named = manifest["metadata"].get("namespace") or "", instance.spec.template_ref
    template = _template(manifest, named.namespace or "", named.name)
    given = Instance(template, tuple(one.lower() for one in instance.spec.parameters), elsewhere=True)
    scope = Scope(ScopeKind.ALL_NAMESPACES, home=home)
    return Intent(groups=(Group(name="", policy=POLICY, instance=given),), scope=scope, family=Family.V2)


KIND = Kind(
    group=V2,
    version=V2_VERSION,
    kind="TemplateInstance",
    plural="templateinstances",
    singular="templateinstance",
    namespaced=True,
    kin=KIN,
    family=Family.V2,
    finalizer=f"{V2}/template-instance",
    field_manager=FIELD_MANAGER,
    model=TemplateInstance,
    lower=lower,
    template=template_of,
    columns=(Column("Phase", ".status.phase"),),
)
