"""Status models of a v2 TemplateInstance: Template Operator's fields, and Copyhold's inventory."""

from enum import StrEnum
from typing import Annotated

from pydantic import Field

from copyhold.apis.copyhold.status import Conditions, Records, Versioned
from copyhold.apis.stakater.published import Published, Time
from copyhold.apis.stakater.v2source import ValueFrom

RENDERED_MAX = 500
"""The maximum number of rendered objects that the status lists."""

MATCHED_MAX = 100
"""The maximum number of matched namespaces that the status lists."""


class FallbackReason(StrEnum):
    """Why a parameter has its `defaultValue`."""

    ACCESS_DENIED = "AccessDenied"
    SOURCE_NOT_FOUND = "SourceNotFound"
    RESOLUTION_FAILED = "ResolutionFailed"


class ResolvedParameter(Published):
    """The source of a parameter's value."""

    name: str
    """The name of the parameter."""
    value: str | None = None
    """The value, if the Template sets `exposeInStatus` for the parameter."""
    value_from: ValueFrom | None = None
    """The source that the value was read from. Absent for a literal value."""
    used_default: bool | None = None
    """True if the source could not be read, and the parameter has its `defaultValue`."""
    fallback_reason: FallbackReason | None = None
    """Why `defaultValue` was used: a permission is missing, the object does not exist, or the value cannot be found in it."""


class RenderedResource(Published):
    """An object that the instance manages."""

    api_version: str
    """The group and version of the object."""
    kind: str
    """The kind of the object."""
    name: Annotated[str, Field(max_length=253)]
    """The name of the object."""
    namespace: Annotated[str, Field(max_length=63)] | None = None
    """The namespace of the object. Absent for cluster-scoped kinds."""
    observed_generation: int | None = None
    """The `metadata.generation` of the object when it was last applied. Absent for kinds that have none."""
    status: str | None = None
    """Empty if the object is applied. `Failed` if it could not be deleted; the deletion is retried."""


class ResolvedTemplate(Published):
    """The Template that was rendered."""

    name: str
    """The name of the Template."""
    namespace: str
    """The namespace of the Template."""
    generation: int | None = None
    """The generation of the Template."""


class InstanceStatus(Versioned):
    """The observed state of the instance."""

    observed_generation: int | None = None
    """The `metadata.generation` that was last reconciled."""
    rendering_stored: bool | None = None
    """Whether Copyhold has stored a rendering of this instance, to keep its generated values."""
    heirs: tuple[str, ...] | None = None
    """The UIDs of the other resources that are expected to take over objects of this instance."""
    phase: str | None = None
    """`Ready` or `Failed`."""
    resolved_parameters: tuple[ResolvedParameter, ...] = ()
    """The source of each parameter's value."""
    rendered_resources: Annotated[tuple[RenderedResource, ...], Field(max_length=RENDERED_MAX)] = ()
    """The objects that the instance manages."""
    tracked_gvks: Annotated[tuple[str, ...], Field(alias="trackedGVKs")] = ()
    """Every kind that the instance has ever rendered, as `<group>/<version>/<kind>`."""
    matched_namespaces: Annotated[tuple[str, ...] | None, Field(max_length=MATCHED_MAX)] = None
    """The namespaces that the `namespaceSelector` of any parameter matched. Only the first 100 are listed."""
    resolved_template_ref: ResolvedTemplate | None = None
    """The Template that was rendered."""
    first_applied_at: Time | None = None
    """When all objects were first applied. If the Template's sync mode is `off`, later changes are not applied."""
    outputs: Annotated[dict[str, dict[str, str]], Field(default_factory=dict)]
    """The values of the Template's outputs, by field and object."""
    outputs_observed_at: Time | None = None
    """When the values in `outputs` last changed."""
    conditions: Conditions = ()
    """One condition for each stage that the last reconcile reached, from TemplateResolved to Ready."""
    size: int | None = None
    """The number of targets."""
    records: Records | None = None
    """Where the inventory of targets is stored."""
