"""Status models of v1 and legacy instances: Template Operator's fields, and Copyhold's inventory."""

from typing import Annotated

from pydantic import Field

from copyhold.apis.copyhold.status import Conditions, Records, Versioned
from copyhold.apis.stakater.published import Published, Time


class MappingStatus(Published):
    """The state of one copied object."""

    status: str | None = None
    """`Deployed` or `Failed`."""
    reason: str | None = None
    """Why the copy failed."""


class Remembered(Versioned):
    """The status fields that Copyhold adds to those of Template Operator."""

    observed_generation: int | None = None
    """The `metadata.generation` that this status is based on."""
    rendering_stored: bool | None = None
    """Whether Copyhold has stored a rendering of this instance, to keep its generated values."""
    references_checked: bool | None = None
    """Whether the objects that must outlive this instance have lost the owner references of releases before 0.5.0."""
    heirs: tuple[str, ...] | None = None
    """The UIDs of the other resources that are expected to take over objects of this instance."""
    size: int | None = None
    """The number of targets."""
    records: Records | None = None
    """Where the inventory of targets is stored."""


class InstanceStatus(Remembered):
    """The observed state of the instance."""

    status: str | None = None
    """`Deployed` or `Failed`. Empty until the result is known."""
    reason: str | None = None
    """A machine-readable reason for the state."""
    message: str | None = None
    """A human-readable description of the state."""
    template_hash: str | None = None
    """A digest of the last rendered manifests."""
    template_manifests: str | None = None
    """The last rendered manifests, as YAML. Secret values are shown as digests."""
    mapped_secrets: Annotated[dict[str, MappingStatus], Field(default_factory=dict)]
    """The state of each copied Secret, by name."""
    mapped_configmaps: Annotated[dict[str, MappingStatus], Field(default_factory=dict)]
    """The state of each copied ConfigMap, by name."""
    observed_at: Time | None = None
    """When a target was last applied."""
    conditions: Conditions = ()
    """The Ready, Reconciling and Stalled conditions."""


class NamespaceStatus(Published):
    """The state of the instance in one namespace."""

    status: str | None = None
    """`Deployed` or `Failed`."""
    uid: str | None = None
    """The UID of the namespace. If the namespace is recreated, the Template is applied to it again."""
    template_manifests: str | None = None
    """The manifests last rendered for the namespace, as YAML. Secret values are shown as digests."""
    reason: str | None = None
    """A machine-readable reason for the state."""
    message: str | None = None
    """A human-readable description of the state."""


class ClusterInstanceStatus(Remembered):
    """The observed state of the instance, by namespace."""

    conditions: Conditions = ()
    """The InstallSucceeded, Ready, Running, Reconciling and Stalled conditions."""
    deployed_namespaces: Annotated[dict[str, NamespaceStatus], Field(default_factory=dict)]
    """The state of the instance in each namespace."""
    mapped_secrets: Annotated[dict[str, dict[str, MappingStatus]], Field(default_factory=dict)]
    """The state of each copied Secret, by namespace and name."""
    mapped_configmaps: Annotated[dict[str, dict[str, MappingStatus]], Field(default_factory=dict)]
    """The state of each copied ConfigMap, by namespace and name."""
    template_manifests_hash: str | None = None
    """A digest of the last rendered manifests."""
    template_resource_mapping_hash: str | None = None
    """A digest of the copied Secrets and ConfigMaps."""
    namespace_count: int | None = None
    """The number of namespaces that match the selector."""
