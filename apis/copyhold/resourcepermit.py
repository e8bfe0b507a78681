"""ResourcePermit: a request for temporary access, which a template defines and reviewers approve."""

from enum import StrEnum
from typing import Annotated, Any

from pydantic import ConfigDict, Field, ValidationError

from copyhold.apis.copyhold import VERSION
from copyhold.apis.copyhold.common import ObjectName
from copyhold.apis.copyhold.permitstatus import PermitActor, PermitStatus, RenderedGroup, Time
from copyhold.apis.copyhold.permittemplate import Length
from copyhold.apis.intent import Creation, Deletion, Gate, Group, Identity, Intent, Policy, Scope, ScopeKind
from copyhold.apis.invalid import explain
from copyhold.apis.kind_definition import AGE, MESSAGE, Column, Kind, condition_column
from copyhold.apis.meta import GROUP, Manifest, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.rule import Ruled

REVIEW = "review"
"""The RBAC verb on a ResourcePermitTemplate that allows any transition of its permits."""

TRANSITION = f"{GROUP}/transition"
"""The annotation that requests a transition, for users who may not write the status (`policy.permits.lifecycle.annotation`)."""

LIST_TEMPLATES = f"{GROUP}/list-templates"
"""With this annotation, the dry run of a create returns the templates of the namespace in `spec.params.templates`."""


class TemplateKind(StrEnum):
    """The kind of a permit template."""

    LOCAL = "ResourcePermitTemplate"
    GLOBAL = "GlobalResourcePermitTemplate"


class TemplateReference(Ruled):
    """A reference to a template in the permit's namespace, or to a global template that selects that namespace."""

    kind: TemplateKind
    """ResourcePermitTemplate or GlobalResourcePermitTemplate."""
    name: ObjectName
    """The name of the template."""


class Seal(Ruled):
    """Copyhold's signature of the requester and the request."""

    key: str
    """The ID of the signing key."""
    signature: str
    """The base64-encoded Ed25519 signature."""
    time: Time | None = None
    """When the request was signed. A permit that is created much later is a restored copy, and grants nothing."""
    restored: bool | None = None
    """Whether the permit arrived with the signature of an earlier permit. It then grants nothing."""
    external: bool | None = None
    """Whether an authorizer other than RBAC allowed the request because of extra attributes of the login. A permit does not store
    them, so Copyhold cannot check the requester again when the permit starts."""


class Requester(PermitActor):
    """The user who requested the permit, as authenticated by the API server."""

    model_config = ConfigDict(extra="allow")

    seal: Seal | None = None
    """A signature that proves that Copyhold's admission webhook set the requester."""


class ResourcePermitSpec(Ruled):
    """The requested access. It is immutable: create another permit to change it."""

    template: TemplateReference
    """The template that defines what the permit grants."""
    params: Annotated[dict[str, Any], Field(json_schema_extra={"x-kubernetes-preserve-unknown-fields": True})] | None = None
    """Values for the parameters that the template's `paramSchema` defines."""
    requester: Requester | None = None
    """The user who requested the permit. The admission webhook sets this field and overwrites any submitted value."""
    reason: Annotated[str, Field(max_length=4096)] | None = None
    """The justification for the request, shown to reviewers."""
    duration: Length | None = None
    """The requested duration of the access. Defaults to the template's default duration."""
    start_time: Time | None = None
    """The earliest time at which access starts (RFC 3339). If omitted, access starts as soon as the permit is approved."""
    extends: ObjectName | None = None
    """The name of an Active permit to extend. It must have the same requester, template and parameters. The access continues
    without a gap."""


class ResourcePermit(Ruled):
    """Requests temporary access, and records how it was granted and revoked."""

    spec: ResourcePermitSpec
    """The requested access. It is immutable: create another permit to change it."""
    status: PermitStatus | None = None
    """The phase of the permit, the access that it grants, and its audit trail."""


def lower(_: ResourcePermit, manifest: Manifest) -> Intent:
    """Convert the snapshot in the status to an Intent that is gated by the phase. Raises Invalid for a malformed status."""
    try:
        status = PermitStatus.model_validate(manifest.get("status") or {})
    except ValidationError as error:
        raise Invalid(Reason.INVALID, explain(KIND.title(manifest), error)) from error
    until = (status.active.until if status.active else None) or ""
    gate = Gate(status.phase or "", until)
    if status.request is None:
        return Intent((), Scope(ScopeKind.NONE), gate=gate)
    groups = tuple(_group(group) for group in status.request.resources)
    account = status.request.impersonation
    return Intent(groups, Scope(ScopeKind.NONE), Identity(account.namespace, account.name), gate=gate)


def runner_of(permit: Manifest) -> Identity:
    """The ServiceAccount that applies the targets of a permit. Its names are empty until the permit is prepared."""
    return Identity(*(text_at(permit, "status", "request", "impersonation", field) for field in ("namespace", "name")))


def _group(group: RenderedGroup) -> Group:
    said = group.policy
    policy = Policy(
        Creation(said.creation or Creation.OWNER),
        said.protect is not False,
        bool(said.force),
        Deletion(said.deletion or Deletion.REMOVE),
        said.condition,
    )
    return Group(name=group.name, policy=policy, rendered=group.targets)


def _has_global_template(manifest: Manifest) -> bool:
    return text_at(manifest, "spec", "template", "kind") == TemplateKind.GLOBAL


KIND = Kind(
    group=GROUP,
    version=VERSION,
    kind="ResourcePermit",
    plural="resourcepermits",
    singular="resourcepermit",
    short_names=("rp", "permit"),
    namespaced=True,
    sharing_group="resourcepermit",
    model=ResourcePermit,
    lower=lower,
    of_platform=_has_global_template,
    gated=True,
    prune_budget=False,
    selectable=(".status.phase", ".spec.requester.name", ".spec.template.name"),
    columns=(
        Column("Template", ".spec.template.name"),
        Column("Requester", ".spec.requester.name"),
        Column("Phase", ".status.phase"),
        Column("Until", ".status.active['ended','until']"),  # the first field that is set
        condition_column("Ready", "status"),
        condition_column("Status", "reason"),
        AGE,
        MESSAGE,
    ),
)
