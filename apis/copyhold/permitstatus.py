"""The status of a ResourcePermit. The controller writes it. The admission webhook also does when a user requests a transition."""

from enum import StrEnum
from typing import Annotated, Any

from pydantic import ConfigDict, Field

from copyhold.apis.copyhold.status import AppliedPolicy, InventoryStatus, StatusAccount
from copyhold.apis.rule import Ruled

_TIME = {"format": "date-time"}
Time = Annotated[str, Field(json_schema_extra=_TIME)]
Open = Annotated[dict[str, Any], Field(json_schema_extra={"x-kubernetes-preserve-unknown-fields": True})]


class Phase(StrEnum):
    """The phase of a permit (docs/concepts/permits.md). `Pending` is accepted in old objects but is never set."""

    CREATED = "Created"
    REQUESTED = "Requested"
    PENDING = "Pending"
    DENIED = "Denied"
    APPROVED = "Approved"
    ACTIVE = "Active"
    FAILED = "Failed"
    RETRYING = "Retrying"
    EXPIRED = "Expired"


class FailureStage(StrEnum):
    """The stage that failed: the server-side dry run before the review, or the activation."""

    PREFLIGHT = "Preflight"
    ACTIVATION = "Activation"


class ActorType(StrEnum):
    """The type of an actor. `System` is the Copyhold controller."""

    USER = "User"
    SERVICE_ACCOUNT = "ServiceAccount"
    SYSTEM = "System"


class _Wide(Ruled):
    """Allows unknown fields, so that later versions can add some. Only Copyhold writes these models."""

    model_config = ConfigDict(extra="allow")


class PermitActor(_Wide):
    """The user who performed an action, as authenticated by the API server."""

    name: str
    """The user name."""
    type: ActorType
    """`User`, `ServiceAccount`, or `System` for the Copyhold controller."""
    uid: str | None = None
    """The UID of the user, if the authenticator provides one."""
    groups: tuple[str, ...] = ()
    """The groups of the user."""
    shared_uid: bool | None = None
    """True if other users have the same UID, as the sessions of one IAM role do. Set only with `--platform eks`."""
    person: str | None = None
    """The name of the IAM user, or the session name in a trusted IAM role. Set only with `--platform eks`."""


class UsedTemplate(_Wide):
    """The template that the permit was rendered from."""

    kind: str
    """ResourcePermitTemplate or GlobalResourcePermitTemplate."""
    name: str
    """The name of the template."""
    uid: str
    """The UID of the template."""
    generation: int
    """The generation of the template."""


class RenderedPolicy(AppliedPolicy):
    """The policy of a group, copied from the template."""

    condition: str | None = None
    """The CEL expression that must be true for a target to be written."""


class RenderedGroup(_Wide):
    """A rendered group of the template."""

    name: str
    """The name of the group."""
    policy: RenderedPolicy
    """The policy of the group, including its condition."""
    targets: tuple[Open, ...]
    """The complete manifests that will be applied. Secret values are replaced by keyed digests."""


class Requested(_Wide):
    """The snapshot: the rendered request. Only its content is reviewed, applied and revoked."""

    template: UsedTemplate
    """The template that the permit was rendered from."""
    impersonation: StatusAccount
    """The ServiceAccount that Copyhold impersonates."""
    approvals: Open
    """The approval rules, copied from the template."""
    duration: str | None = None
    """How long the permit will be active. If absent, it is active until a user ends it."""
    max_duration: str | None = None
    """The maximum duration of the permit."""
    keep_for: str | None = None
    """How long the permit is kept for auditing after it ends."""
    start_time: Time | None = None
    """The earliest time at which the permit is activated."""
    extends: str | None = None
    """The name of the permit whose access this one continues. `startTime` is the end of that permit."""
    first_uid: str | None = None
    """For a follow-up, the UID of the first of the extended permits. Only these permits and their follow-ups share objects."""
    request_name: str | None = None
    """For a follow-up, the value of `request.name` in the template."""
    replaces: tuple[str, ...] = ()
    """The objects with data that the follow-up does not continue. It fails, and the extended permit deletes them at its end."""
    resources: tuple[RenderedGroup, ...]
    """The rendered groups that will be applied."""
    secret: str | None = None
    """The name of the Secret, in the controller's namespace, that stores the unmasked Secret values."""
    digest: str
    """SHA-256 of this snapshot, its grants and the roles behind them. An approval is valid only for this digest."""


class Foreseen(_Wide):
    """The result of the server-side dry run for one target."""

    group: str | None = None
    """The API group of the target."""
    version: str | None = None
    """The API version of the target."""
    kind: str
    """The kind of the target."""
    namespace: str | None = None
    """The namespace of the target."""
    name: str
    """The name of the target."""
    verb: str
    """The expected action: Create, Adopt, Patch, Skip, Conflict or Forbidden."""
    paths: tuple[str, ...] = ()
    """The fields that would change."""
    taken: tuple[str, ...] = ()
    """The fields that another field manager owns."""
    overrides: tuple[str, ...] = ()
    """The fields that the permit would override, each with its old and its new value. The old value is hidden unless the
    requester may get the object."""
    blocks: tuple[str, ...] = ()
    """The Helm release or the other tools that fail on this object while the permit is active."""
    message: str | None = None
    """Why the target cannot be applied, if it cannot."""


class Grant(_Wide):
    """Permissions that the snapshot grants to a subject."""

    subject: str
    """The subject, such as `User/alice`, `Group/sre` or `ServiceAccount/ns/name`. `*` if it cannot be determined."""
    namespace: str | None = None
    """The namespace in which the permissions apply. If absent, they apply cluster-wide."""
    verbs: tuple[str, ...] = ()
    """The verbs of the rule."""
    api_groups: tuple[str, ...] = ()
    """The API groups of the rule."""
    resources: tuple[str, ...] = ()
    """The resources of the rule."""
    resource_names: tuple[str, ...] = ()
    """The object names that the rule is limited to."""
    non_resource_urls: Annotated[tuple[str, ...], Field(alias="nonResourceURLs")] = ()
    """The non-resource URLs of the rule."""
    via: str | None = None
    """The object that grants the permissions."""
    unresolved: str | None = None
    """Why the permissions could not be determined. An unresolved grant counts as granting all permissions."""


class RoleSeen(_Wide):
    """A role that the grants are derived from, as it was when Copyhold read it."""

    kind: str
    """Role or ClusterRole."""
    namespace: str | None = None
    """The namespace of a Role."""
    name: str
    """The name of the role."""
    uid: str | None = None
    """The UID of the role. Absent if the role does not exist or is part of the snapshot."""
    rules_digest: str | None = None
    """A digest of the role's rules."""


class Approval(_Wide):
    """One reviewer's approval."""

    reviewer: PermitActor
    """The reviewer who approved."""
    time: Time
    """The time of the approval."""
    digest: str
    """The digest of the approved snapshot."""
    message: str | None = None
    """The reviewer's comment."""


class Review(_Wide):
    """The state of the review."""

    verdict: str
    """`Pending`, `Approved` or `Denied`."""
    reviewer: PermitActor | None = None
    """The reviewer who made the decision."""
    message: str | None = None
    """The reviewer's comment."""
    digest: str | None = None
    """The snapshot digest that the reviewer specified."""
    approvals: tuple[Approval, ...] = ()
    """The approvals so far. The permit becomes Approved when it has the required number."""
    required: int | None = None
    """The required number of approvals, if it differs from the snapshot's: the template was changed, or `autoIf` approved."""
    template_digest: str | None = None
    """SHA-256 of the template's `resources` and `approvals` at the request. A change before the approval ends the permit."""


class PermitFailure(_Wide):
    """Why the permit failed, and which phase a retry leads to."""

    stage: FailureStage
    """`Preflight` (the server-side dry run before the review) or `Activation`."""
    retry_phase: Phase
    """The phase that a successful retry leads to: Requested or Approved."""
    reason: str
    """A machine-readable reason for the failure."""
    message: str
    """A human-readable description of the failure."""


class RemainingObject(_Wide):
    """An object that can grant access, and was written during the permit. Copyhold does not know by which user."""

    kind: str
    """The kind of the object."""
    namespace: str | None = None
    """The namespace of the object."""
    name: str
    """The name of the object."""
    change: str
    """`Created` or `Changed`."""


class SearchRetry(_Wide):
    """The lists of the search that have failed, and that Copyhold repeats for an hour."""

    since: Time
    """The time of the first search after the revocation. Objects that were created later do not count."""
    next: Time
    """The time of the next attempt."""
    lists: tuple[str, ...]
    """The lists that are repeated."""


class Remains(_Wide):
    """The result of the search for access that outlives the permit."""

    count: int
    """The number of objects that were found."""
    objects: tuple[RemainingObject, ...] = ()
    """The first 50 objects. Copyhold deletes none of them."""
    unchecked: tuple[str, ...] = ()
    """The first 50 lists that failed, each with its cause. If there are any, the search is incomplete."""
    retry: SearchRetry | None = None
    """Present until the search is complete, or Copyhold stops repeating it."""


class Active(_Wide):
    """The period during which access is granted."""

    since: Annotated[Time, Field(alias="from")]
    """The time at which access starts."""
    until: Time | None = None
    """The planned end of the access. If absent, access lasts until a user ends the permit."""
    ended: Time | None = None
    """The real end of the access, as in the audit trail. It is set after the revocation."""
    first_from: Time | None = None
    """For a follow-up, the time at which the first of the extended permits started."""
    extended_uid: str | None = None
    """For a follow-up, the UID of the extended permit. If that permit is ended early, this one ends too."""
    added_grants: tuple[Grant, ...] = ()
    """The permissions that the permit has gained while it was Active, because a role was changed. They were not approved."""
    remains: Remains | None = None
    """The objects that may continue the access, as found after the revocation. Absent if Copyhold has not searched."""


class Transition(_Wide):
    """An entry in the permit's audit trail. Each entry is signed and includes the hash of the previous entry."""

    index: int
    """The position of the entry, starting at 0."""
    type: Phase
    """The phase of the permit after the transition."""
    timestamp: Time
    """The time of the transition, by the API server's clock."""
    actor: PermitActor
    """The user or controller that made the transition."""
    reason: str
    """A machine-readable reason for the transition."""
    message: str | None = None
    """A human-readable description of the transition."""
    until: Time | None = None
    """When the access granted by this transition ends. Absent if it grants no access, or access without a time limit."""
    digest: str | None = None
    """The digest of the snapshot at the time of the transition."""
    previous: str | None = None
    """The hash of the previous entry."""
    hash: str
    """SHA-256 of the permit's UID and all fields of this entry except `hash`, `key`, `signature` and `eventTime`."""
    key: str | None = None
    """The ID of the signing key."""
    signature: str | None = None
    """The base64-encoded Ed25519 signature of the hash."""
    event_time: Time | None = None
    """When the transition was reported as an Event. The hash does not cover this field."""


class PermitStatus(InventoryStatus):
    """The phase of the permit, the access that it grants, and its audit trail."""

    # Earlier releases refuse unknown fields at this level, so add new ones to a nested model.
    phase: Phase | None = None
    """The current phase. To request a transition, write this field through the `status` subresource."""
    request: Requested | None = None
    """The snapshot: the rendered request that is reviewed, applied and revoked."""
    preview: tuple[Foreseen, ...] = ()
    """The result of the server-side dry run for each target."""
    grants: tuple[Grant, ...] = ()
    """The permissions that the snapshot grants, by subject."""
    roles: tuple[RoleSeen, ...] = ()
    """The roles that the grants are derived from."""
    review: Review | None = None
    """The state of the review."""
    failure: PermitFailure | None = None
    """Why the permit failed."""
    active: Active | None = None
    """The period during which access is granted."""
    keep_until: Time | None = None
    """The time until which the ended permit is kept for auditing."""
    transitions: tuple[Transition, ...] = ()
    """The audit trail: the signed transitions of the permit, oldest first."""
    notify_from: int | None = None
    """The index of the first transition that is not yet queued for the notification receivers. Absent if all are queued."""
