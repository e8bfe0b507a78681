"""Template of v2: a Go template or a Helm chart, its parameters, who may use it and how drift is met."""

from enum import StrEnum
from typing import Annotated, ClassVar

from pydantic import Field

from apis.copyhold.status import Conditions
from apis.intent import Family
from apis.kind import Column, Kind
from apis.rule import Rule
from apis.stakater import V2, V2_VERSION
from apis.stakater.labels import LabelSelector
from apis.stakater.published import BY_NAME, Published, Switch, Text
from apis.stakater.v2outputs import Output
from apis.stakater.value import Scalar

EVERYWHERE = "*"
"""In the list of namespaces: all of them."""

VERSION_PATTERN = r"^v?(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$"


class HelmVersion(StrEnum):
    """The major version of Helm that renders a chart."""

    V3 = "v3"
    V4 = "v4"


class Mode(StrEnum):
    """What becomes of changes after the first complete apply."""

    OFF = "off"
    REVERT = "revert"
    STRICT = "strict"


class ParameterType(StrEnum):
    """What a parameter must be."""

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
    """The Secret that holds `username` and `password`, or for a registry `.dockerconfigjson`."""


class Repository(Published):
    """Where a chart is found."""

    url: Annotated[str, Field(min_length=1, pattern="^(https?|oci)://")]
    """The address of the repository: `https://...`, or `oci://...` for a registry."""
    name: Text
    """The name of the chart."""
    version: Annotated[str, Field(min_length=5, pattern=VERSION_PATTERN)]
    """The exact version of the chart; neither a range nor `latest`."""
    auth: Auth | None = None
    """The credentials for the repository."""


class Chart(Published):
    """A Helm chart."""

    repository: Repository
    """Where the chart is found."""


class Helm(Published):
    """A Helm chart, rendered as `helm template` does: no release is kept."""

    chart: Chart
    """The chart."""
    release_name: Annotated[str, Field(max_length=53)] | None = None
    """The name of the release. Omitted: the name of the instance."""
    version: HelmVersion = HelmVersion.V3
    """The major version of Helm that renders the chart."""
    values_template: str | None = None
    """A Go template of the values, a YAML mapping, which win over those of the chart."""


class Parameter(Published):
    """One value that an instance may set."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "!(has(self.required) && self.required && has(self.disableOverride) && self.disableOverride)",
            "cannot be both required and non-overridable",
            lambda self: not (self.required and self.disable_override),
        ),
    )

    name: Text
    """How templates refer to it: `{{ .parameters.name }}`."""
    value: Scalar | None = None
    """The value where an instance sets none: text, a number, or true or false."""
    type: ParameterType | None = None
    """What the value must be. Omitted: anything."""
    required: Switch = False
    """Whether every instance must set it, although there is a value here."""
    disable_override: Switch = False
    """Whether no instance may set it."""
    expose_in_status: Switch = False
    """Whether instances show the value in their status, to everybody who may read them: not for what a Secret holds."""


class NamespaceList(Published):
    """Namespaces by name."""

    literal: tuple[str, ...] = ()
    """Names of namespaces; `*` stands for all."""


class AllowDeny(Published):
    """Namespaces that are allowed."""

    allow: NamespaceList | None = None
    """The namespaces that are allowed."""


class TargetNamespaces(Published):
    """In which namespaces instances may use the Template: those that are listed, and those that are selected."""

    explicit: AllowDeny | None = None
    """Namespaces by name."""
    selector: LabelSelector | None = None
    """Namespaces by their labels."""


class Sync(Published):
    """How drift is met."""

    mode: Mode = Mode.OFF
    """`off`: after the first complete apply an instance is frozen. `revert`: edits of the Template are applied, drift is
    reverted. `strict`: drift is refused, too. YAML reads a bare off as false: write it in quotes."""
    ignore_fields: tuple[str, ...] = ()
    """Fields that others may change: dot paths such as `spec.replicas`, with `[*]` or `[n]` for elements of lists."""


def _names_differ(spec: "TemplateSpec", field: str) -> bool:
    names = [one.name for one in getattr(spec, field)]
    return len(names) == len(set(names))


def _fields_differ(spec: "TemplateSpec") -> bool:
    names = [field.name for output in spec.outputs for field in output.fields]
    return len(names) == len(set(names))


class TemplateSpec(Published):
    """What is rendered, for whom, and how it is kept."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "has(self.gotemplate) != has(self.helm)",
            "exactly one of gotemplate and helm is needed",
            lambda self: (self.gotemplate is None) != (self.helm is None),
        ),
        # The API server says these two by the lists' map key, and of fields in different outputs it cannot at a bearable cost.
        Rule("", "two parameters have the same name", lambda self: _names_differ(self, "parameters"), ("parameters",)),
        Rule("", "two outputs have the same name", lambda self: _names_differ(self, "outputs"), ("outputs",)),
        Rule("", "two fields have the same name: each is shown under its own", _fields_differ, ("outputs",)),
    )

    gotemplate: str | None = None
    """A Go template of YAML documents, with the functions of Sprig, over `.parameters` and `.instance`."""
    helm: Helm | None = None
    """A Helm chart."""
    parameters: Annotated[tuple[Parameter, ...], Field(json_schema_extra=BY_NAME)] = ()
    """The values that an instance may set."""
    target_namespaces: TargetNamespaces | None = None
    """In which namespaces instances may use the Template. Omitted: in its own alone."""
    sync: Sync | None = None
    """How drift is met. Omitted: mode off."""
    outputs: Annotated[tuple[Output, ...], Field(json_schema_extra=BY_NAME)] = ()
    """What instances show of their rendered objects in their status."""

    @property
    def mode(self) -> Mode:
        """The mode that holds."""
        return Mode.OFF if self.sync is None else self.sync.mode


class TemplateStatus(Published):
    """What is known of the Template."""

    observed_generation: int | None = None
    """The generation of the spec that this status is about."""
    phase: str | None = None
    """`Valid`, `Invalid` (an edit is needed) or `Error` (the chart cannot be had)."""
    conditions: Conditions = ()
    """Valid, SourceAccessible, DryRunRendered and Deleting."""


class Template(Published):
    """What instances render, in this and in other namespaces."""

    spec: TemplateSpec
    """What is rendered, for whom, and how it is kept."""
    status: TemplateStatus | None = None
    """What is known of the Template."""


KIND = Kind(
    group=V2,
    version=V2_VERSION,
    kind="Template",
    plural="templates",
    singular="template",
    namespaced=True,
    family=Family.V2,
    finalizer=f"{V2}/finalizer",
    model=Template,
    columns=(Column("Phase", ".status.phase"),),
)
