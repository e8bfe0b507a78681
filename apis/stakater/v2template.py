"""The v2 Template: a Go template or a Helm chart, with its parameters, allowed namespaces and drift handling."""

from enum import StrEnum
from typing import Annotated, ClassVar

from pydantic import Field

from copyhold.apis.copyhold.status import Conditions, Versioned
from copyhold.apis.optional_kinds import V2_TEMPLATE
from copyhold.apis.rule import Rule
from copyhold.apis.stakater.labels import LabelSelector
from copyhold.apis.stakater.published import BY_NAME, Published, Switch, Text
from copyhold.apis.stakater.v2outputs import Output
from copyhold.apis.stakater.value import Value

EVERYWHERE = "*"
"""In a list of namespaces, matches all of them."""

VERSION_PATTERN = r"^v?(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$"


class HelmVersion(StrEnum):
    """The major version of Helm that renders a chart."""

    V3 = "v3"
    V4 = "v4"


class Mode(StrEnum):
    """How changes are handled after the first complete apply."""

    OFF = "off"
    REVERT = "revert"
    STRICT = "strict"


class ParameterType(StrEnum):
    """The required type of a parameter."""

    STRING = "string"
    NUMBER = "number"
    BOOL = "bool"
    ARRAY = "array"
    OBJECT = "object"


class SecretRef(Published):
    """A Secret in the namespace of the Template."""

    name: Text
    """The name of the Secret."""


class Auth(Published):
    """The credentials for a chart repository."""

    secret_ref: SecretRef | None = None
    """The Secret that contains `username` and `password` (or `token`), or `.dockerconfigjson` for a registry."""


class Repository(Published):
    """The location of a chart."""

    url: Annotated[str, Field(min_length=1, pattern="^(https?|oci)://")]
    """The URL of the repository: `https://...`, or `oci://...` for a registry."""
    name: Text
    """The name of the chart. For a chart in a registry, `NAME@sha256:...` pins it by its digest."""
    version: Annotated[str, Field(min_length=5, pattern=VERSION_PATTERN)]
    """The exact version of the chart. Ranges and `latest` are not allowed."""
    auth: Auth | None = None
    """The credentials for the repository."""


class Chart(Published):
    """A Helm chart."""

    repository: Repository
    """The location of the chart."""


class Helm(Published):
    """A Helm chart, rendered as by `helm template`. No Helm release is stored."""

    chart: Chart
    """The chart."""
    release_name: Annotated[str, Field(max_length=53)] | None = None
    """The name of the release. Defaults to the name of the instance."""
    version: HelmVersion = HelmVersion.V3
    """The major version of Helm that renders the chart."""
    values_template: str | None = None
    """A Go template that renders a YAML mapping of values. They override the chart's default values."""


class Parameter(Published):
    """A parameter that an instance may set."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "!(has(self.required) && self.required && has(self.disableOverride) && self.disableOverride)",
            "cannot be both required and non-overridable: remove required or disableOverride",
            lambda self: not (self.required and self.disable_override),
        ),
    )

    name: Text
    """The name of the parameter. Templates refer to it as `{{ .parameters.name }}`."""
    value: Value | None = None
    """The default value, used if the instance sets none: a string, a number, a boolean, a list or a map."""
    type: ParameterType | None = None
    """The required type of the value. If omitted, any type is accepted."""
    required: Switch = False
    """Whether every instance must set the parameter, even if it has a default value."""
    disable_override: Switch = False
    """If true, instances cannot set the parameter."""
    expose_in_status: Switch = False
    """Whether instances show the value in their status. A value from a Secret is never shown."""


class NamespaceList(Published):
    """Namespaces by name."""

    literal: tuple[str, ...] = ()
    """Names of namespaces. `*` matches all namespaces."""


class AllowDeny(Published):
    """Namespaces that are allowed or denied by name."""

    allow: NamespaceList | None = None
    """The namespaces that are allowed. If omitted, all namespaces are allowed, except those in `deny`."""
    deny: NamespaceList | None = None
    """The namespaces that are denied, even if `allow` or the selector matches them."""


class TargetNamespaces(Published):
    """The namespaces in which instances may use the Template: those that are listed and those that match the selector."""

    explicit: AllowDeny | None = None
    """Namespaces by name."""
    selector: LabelSelector | None = None
    """Selects namespaces by label."""


class Sync(Published):
    """How drift is handled."""

    mode: Mode = Mode.OFF
    """`off`: the objects are applied once and never updated. `revert`: changes to the Template are applied and drift is
    reverted. `strict`: like `revert`, and changes to the objects are also denied. Quote "off", or YAML reads it as false."""
    ignore_fields: tuple[str, ...] = ()
    """Fields that other clients may change, as dot paths such as `spec.replicas`. Use `[*]` or `[n]` for list elements."""


def _names_differ(spec: TemplateSpec, field: str) -> bool:
    names = [one.name for one in getattr(spec, field)]
    return len(names) == len(set(names))


def _fields_differ(spec: TemplateSpec) -> bool:
    names = [field.name for output in spec.outputs for field in output.fields]
    return len(names) == len(set(names))


class TemplateSpec(Published):
    """What the Template renders, which namespaces may use it, and how drift is handled."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "has(self.gotemplate) != has(self.helm)",
            "set exactly one of gotemplate and helm",
            lambda self: (self.gotemplate is None) != (self.helm is None),
        ),
        # The API server enforces the next two with list map keys. The third would be too expensive in CEL.
        Rule(
            "", "two parameters have the same name: rename one", lambda self: _names_differ(self, "parameters"), ("parameters",)
        ),
        Rule("", "two outputs have the same name: rename one", lambda self: _names_differ(self, "outputs"), ("outputs",)),
        Rule("", "two fields have the same name: rename one", _fields_differ, ("outputs",)),
    )

    gotemplate: str | None = None
    """A Go template that renders YAML documents. It can use `.parameters`, `.instance` and the Sprig functions."""
    helm: Helm | None = None
    """A Helm chart."""
    parameters: Annotated[tuple[Parameter, ...], Field(json_schema_extra=BY_NAME)] = ()
    """The parameters that an instance may set."""
    target_namespaces: TargetNamespaces | None = None
    """The namespaces in which instances may use the Template. Defaults to the Template's own namespace."""
    sync: Sync | None = None
    """How drift is handled. Defaults to mode `off`."""
    outputs: Annotated[tuple[Output, ...], Field(json_schema_extra=BY_NAME)] = ()
    """Values from the rendered objects that instances publish in their status."""

    @property
    def mode(self) -> Mode:
        """The effective sync mode."""
        return Mode.OFF if self.sync is None else self.sync.mode


class TemplateStatus(Versioned):
    """The observed state of the Template."""

    observed_generation: int | None = None
    """The `metadata.generation` that this status is based on."""
    phase: str | None = None
    """`Valid`, `Invalid` (the Template must be edited) or `Error` (the chart cannot be pulled or rendered)."""
    conditions: Conditions = ()
    """The Valid, ParametersValid, SourceAccessible, DryRunRendered, EnforcementActive and Deleting conditions."""


class Template(Published):
    """Defines the objects that instances render, in its own namespace or in others."""

    spec: TemplateSpec
    """What the Template renders, which namespaces may use it, and how drift is handled."""
    status: TemplateStatus | None = None
    """The observed state of the Template."""


KIND = V2_TEMPLATE
