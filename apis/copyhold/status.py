"""Status models of the `copyhold.dev` kinds. Only the controller writes them, so their schemas are permissive."""

from typing import Annotated

from pydantic import ConfigDict, Field

from copyhold.apis.copyhold.rollout import RolloutStatus
from copyhold.apis.described import Described
from copyhold.apis.meta import Condition
from copyhold.apis.rule import Ruled

_BY_TYPE = {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["type"]}
_TIME = {"format": "date-time"}


class StatusCondition(Condition, Described):
    """One aspect of the state of the object."""

    # As one field in managedFields, a condition is cheaper for the API server, which parses them several times in each write.
    model_config = ConfigDict(json_schema_extra={"x-kubernetes-map-type": "atomic"})

    type: Annotated[str, Field(max_length=316)]
    """The condition type, such as Ready, Reconciling or Stalled."""
    status: Annotated[str, Field(json_schema_extra={"enum": ["True", "False", "Unknown"]})]
    """`True`, `False` or `Unknown`."""
    reason: Annotated[str, Field(max_length=1024)]
    """A machine-readable reason for the condition."""
    message: Annotated[str, Field(max_length=32768)]
    """A human-readable description of the condition."""
    observed_generation: int
    """The `metadata.generation` that the condition is based on."""
    last_transition_time: Annotated[str, Field(json_schema_extra=_TIME)]
    """When `status` last changed."""


Conditions = Annotated[tuple[StatusCondition, ...], Field(json_schema_extra=_BY_TYPE)]


class StatusAccount(Ruled):
    """The ServiceAccount that Copyhold impersonates for this object."""

    namespace: str
    """The namespace of the ServiceAccount."""
    name: str
    """The name of the ServiceAccount."""


class AppliedPolicy(Ruled):
    """The policy of the last successful reconcile. It determines how the target is pruned."""

    model_config = ConfigDict(extra="allow")

    creation: str | None = None
    """`Owner`, `Merge` or `TakeOver`."""
    protect: bool | None = None
    """Whether the target is protected."""
    force: bool | None = None
    """Whether fields owned by other field managers are taken over."""
    deletion: str | None = None
    """`Remove` or `Orphan`."""
    rollout: str | None = None
    """`Immediate` if the target does not wait for waves."""
    confirm_deletion: bool | None = None
    """True if the group asks for a confirmation of each deletion."""
    disposable: bool | None = None
    """True if the target is deleted without a confirmation, even if it is data."""


class ItemStatus(Ruled):
    """The state of the target."""

    model_config = ConfigDict(extra="allow")

    type: str = "Ready"
    """Always `Ready`."""
    status: str | None = None
    """`True`, `False` or `Unknown`."""
    reason: str | None = None
    """A machine-readable reason for the state."""
    check: str | None = None
    """With the reason `PruneBlocked`, what needs the confirmation: `Deletion` or `Recreation`. Absent for the delete budget."""
    message: str | None = None
    """A human-readable description of the state. Long messages are truncated."""
    verb: str | None = None
    """The last decision: Create, Adopt, Apply, Skip, Conflict, Remove, Release or Orphan."""
    created: bool | None = None
    """True if this resource, or another one that shares the target, created it. False if the target was adopted."""
    cluster_scoped: bool | None = None
    """True when the target has no namespace."""
    last_apply: Annotated[str, Field(json_schema_extra=_TIME)] | None = None
    """When the target was last written. Absent if it was never written."""
    pending: bool | None = None
    """True if a write may have been sent and its result is unknown. Copyhold resolves this from the target's managedFields."""
    gone: Annotated[str, Field(json_schema_extra=_TIME)] | None = None
    """When the removed target was first seen absent. Copyhold reads it once more before it drops this entry."""
    policy: AppliedPolicy | None = None
    """The policy of the last successful reconcile."""
    account: str | None = None
    """The ServiceAccount that was last used for the target, as `namespace/name`."""


class ItemChange(Ruled):
    """An unfinished change of the target. It tells Copyhold which removals wait for which applies."""

    model_config = ConfigDict(extra="allow")

    number: int | None = None
    """Later changes have higher numbers."""


class ProcessedItem(Ruled):
    """The inventory entry of one target."""

    model_config = ConfigDict(extra="allow")

    group: str | None = None
    """The API group of the target. Empty for the core group."""
    version: str | None = None
    """The API version in which the target was written."""
    kind: str
    """The kind of the target."""
    namespace: str | None = None
    """The namespace of the target. Empty for cluster-scoped kinds."""
    name: str
    """The name of the target."""
    tenant: str | None = None
    """The tenant that the target was rendered for."""
    uid: str | None = None
    """The UID of the target."""
    resource: str | None = None
    """The plural resource name, which lets Copyhold prune the target without API discovery."""
    unit: str | None = None
    """The namespace or tenant that the target was rendered for."""
    resource_group: str | None = None
    """The entry of `spec.resources` that last rendered the target: its name, or a digest if it has no name. A digest is
    present only with `spec.rollout`."""
    item: str | None = None
    """The item of `forEach` that the target was rendered for, such as `Deployment.apps shop/web`. It starts with `*` for
    several items."""
    item_digest: str | None = None
    """A digest of that item, with which a rollout recognises its edits."""
    scope: str | None = None
    """For a role, a binding or a Secret of a GlobalTenantResource: the `spec.scope` with which it was rendered."""
    sharers: str | None = None
    """For a role, a binding or a Secret that several namespaces, Tenants or items render: up to 100 entries of the form
    `TENANT/NAMESPACE/ITEM`. An item appears as a digest, or as `*` if the items are too many."""
    exclusive: str | None = None
    """For an adopted and protected target: digests of the applied fields that no other client had. Copyhold changes these
    fields without `force`, even if a client has applied the same value since."""
    basis: str | None = None
    """Present if sources decide whether the target is rendered: `shared`, or a digest of the inputs outside its namespace."""
    generated: bool | None = None
    """True for a Secret or ConfigMap with a condition. It counts as data, because it may have generated values."""
    delayed: bool | None = None
    """True if a change of the target waits for a condition on `now`."""
    selected: bool | None = None
    """True if the name comes from a source selector or an item of `forEach`. Such a target is not shared."""
    restart: str | None = None
    """With `policy.restart`: a digest of the applied data, and the state of an unfinished restart."""
    stamp: str | None = None
    """For a generated Secret: the last request of `copyhold rotate` that it has received, and where its previous version is."""
    original: bool | None = None
    """True if the policy is `creation: TakeOver`, and there was no object to take over."""
    note: str | None = None
    """What a takeover has left: the content of other field managers, or a Helm release. Or the tenants' parents that have
    fields in a protected target."""
    people: str | None = None
    """Digests of the users and groups that the parent has applied to a binding."""
    payload: str | None = None
    """A digest of the applied manifest."""
    baseline: str | None = None
    """During a rollout: the `payload` before its start, to recognize a revert."""
    fields: str | None = None
    """A digest of the set of fields that this resource owns on the target."""
    seen: str | None = None
    """The payload digest and resourceVersion at the last conflict. The apply is retried when they or `force` change. For a
    removal that exceeds the delete budget: the digest that confirms it. For a deleted target that waits for its wave:
    `Missing`. For a target that is kept since an upgrade: the generation of the parent."""
    change: ItemChange | None = None
    """Present while a new manifest is not Ready, or while a target that is no longer rendered is kept."""
    status: ItemStatus | None = None
    """The state of the target."""


class RecordShard(Ruled):
    """A reference to a TargetRecord that stores part of the inventory."""

    name: str
    """The name of the TargetRecord."""
    digest: str
    """A digest of the TargetRecord's content."""
    count: int
    """The number of targets in the TargetRecord."""


class Records(Ruled):
    """Where the inventory is stored when there are too many targets for the status."""

    count: int
    """The number of targets in the inventory."""
    ready: int | None = None
    """The number of targets that are Ready."""
    shards: tuple[RecordShard, ...] = ()  # with the list type `map`, managedFields would repeat each entry
    """The TargetRecords and their digests. Copyhold never treats a missing or damaged TargetRecord as empty."""


class PrunedCount(Ruled):
    """Removals that count against the delete budget."""

    at: int
    """The time of the removal, in seconds since the Unix epoch."""
    count: int
    """The number of targets that were removed, without those that followed an object in their own namespace."""
    data: int | None = None
    """The number of deleted targets that may have contained data."""


class RenderFailure(Ruled):
    """One cause of a failure to render."""

    message: str
    """The cause."""
    units: tuple[str, ...] = ()
    """The namespaces, or with scope `Tenant` the Tenants. Absent with scope `None`, and for the failures that are not listed."""
    failed_items: tuple[str, ...] | None = None
    """The items of `forEach` that have this failure. The other items of these namespaces are applied and pruned."""


class Failure(Ruled):
    """One failure, or one wait for a confirmation."""

    what: str
    """What has failed."""
    reason: str | None = None
    """The reason of the target or the problem."""
    cause: str | None = None
    """Why it has failed. If several targets have the same cause, the text is that of the first."""
    remedy: str | None = None
    """What to do. It is absent if Copyhold has no advice, or if `cause` contains it."""


class Status(Ruled):
    """The observed state of the object."""

    observed_generation: int | None = None
    """The `metadata.generation` that this status is based on."""
    conditions: Conditions = ()
    """The conditions of the object. `Ready` reports whether it works, and its message explains a failure."""
    size: int | None = None
    """The number of targets."""


class InventoryStatus(Status):
    """The observed state of this object and its targets."""

    service_account: StatusAccount | None = None
    """The ServiceAccount that Copyhold impersonates for this object."""
    processed_items: tuple[ProcessedItem, ...] = ()
    """The inventory of targets. If it is too large, this lists up to 50 failed targets, and `records` locates the rest."""
    records: Records | None = None
    """Where the inventory is stored when there are too many targets for the status."""


class KeptBehaviour(Ruled):
    """A behaviour that the object has kept since an upgrade."""

    behaviour: str
    """The name of the behaviour, which the upgrade guide explains."""
    generation: int
    """The behaviour ends when `metadata.generation` differs from this."""
    template_generation: int | None = None
    """The behaviour also ends when the generation of the instance's Template differs from this."""


class RotationEntry(Ruled):
    """One request of `copyhold rotate`."""

    request: str | None = None
    """The value of the annotation `copyhold.dev/rotate`: the UID of this object, a number, the action and the Secret."""
    phase: str | None = None
    """`Running`, `Complete`, or `Replaced` by a later request for the same Secrets."""
    changed: int | None = None
    """The number of Secrets whose data a complete request has changed."""


class Versioned(Ruled):
    """A status with a format number. Unknown fields are preserved, so that Copyhold can convert an older format."""

    model_config = ConfigDict(extra="allow")

    format: int | None = None
    """The version of the format of this status."""
    waits_for_edit: tuple[KeptBehaviour, ...] | None = None
    """The behaviours that the object has kept since an upgrade. Each one ends with the next edit of `spec`, or earlier."""


class ResourceStatus(InventoryStatus, Versioned):
    """The observed state of this object and its targets."""

    summary: str | None = None
    """The message of the Ready condition, shortened for `kubectl get`. A cordoned parent may show its drift instead."""
    failures: tuple[Failure, ...] | None = None
    """The first causes in the messages of the conditions `Ready` and `PruneBlocked`, in parts."""
    pruned: tuple[PrunedCount, ...] = ()
    """The removals of the last hour. They count against the delete budget, which blocks unexpectedly large removals."""
    expired_confirmation: str | None = None
    """The value of the annotation `copyhold.dev/confirm-prune` that has been used. It cannot confirm further removals."""
    last_handled_reconcile_at: str | None = None
    """The value of the annotation `copyhold.dev/reconcile-requested-at` for which a reconcile is complete, or the digest of a
    value with over 128 characters. Empty before the first request."""
    applied_spec: str | None = None
    """A digest of the spec, if it has been Ready or has had `ItemsNotReady=True`.
    A cordoned resource is Ready only with this spec."""
    orphan_groups: str | None = None
    """A digest of the groups with `deletion: Orphan`, once the inventory has that policy for all their targets."""
    orphans: tuple[str, ...] | None = None
    """Digests of the last 1000 objects that this resource has created and orphaned. It takes an unchanged one back."""
    heirs: tuple[str, ...] | None = None
    """The UIDs of the other resources that are expected to take over targets with the reason `HandoverPending`."""
    render_failures: tuple[RenderFailure, ...] | None = None
    """The namespaces or Tenants that failed to render, by cause. It lists up to 20 causes and 1000 names."""
    rotations: tuple[RotationEntry, ...] | None = None
    """The running requests of `copyhold rotate`, and the last ten that have ended. The newest is last."""
    rollout: RolloutStatus | None = None
    """The progress of the latest rollout, if `spec.rollout` is set. With scope `Tenant`, it counts and lists Tenants."""


class GlobalResourceStatus(ResourceStatus):
    """The observed state of this object and its targets."""

    selected_tenants: Annotated[tuple[str, ...], Field(json_schema_extra={"x-kubernetes-list-type": "set"})] = ()
    """The sorted names of the selected tenants."""
