"""The inventory record of a target. It is enough to prune the target without templates, context, CEL or discovery."""

from collections.abc import Iterable
from dataclasses import field, replace
from functools import lru_cache
from sys import intern
from typing import NamedTuple

from copyhold.apis import parts
from copyhold.apis.intent import Deletion, Policy
from copyhold.apis.meta import Key, Ref
from copyhold.apis.reasons import Reason
from copyhold.apis.restart import Restart
from copyhold.apis.seen import ConflictBasis, RemovalDigest, Seen
from copyhold.apis.values import value_class

SHARED = "*"
"""The unit of a target that several units render. Only a reconcile of all of them shows whether it is still desired."""

SHARED_SOURCES = "shared"
"""The basis of data whose group has sources, but none in the target's namespace. Other such targets record no basis."""

MESSAGE_LIMIT = 1024
"""The maximum length of a target's message."""


class PendingChange(NamedTuple):
    """An unfinished change of a target: its new manifest is not Ready, or it is withdrawn and not pruned yet."""

    number: int = 0  # the number of the plan that made the change (`policy.plan.changes`)
    since: int = 0  # the number of its first change since it was Ready; 0 if it had failed without a change
    payload: str = ""  # digest of the new manifest; "" if the target is withdrawn
    replacement: str = ""  # the name of the target that replaces it
    next_parents: tuple[str, ...] = ()  # the UIDs of the parents that may take it over
    transfer_since: str = ""  # when it began to wait for those parents
    confirmed: str = ""  # the reason that a user's confirmation overrides
    waves: bool = False  # a rollout has withdrawn it, so its removal waits for its wave
    follows: bool = False  # only a change of an object in its own namespace has withdrawn it
    missing: str = ""  # when it began to wait for the return of its source


class Sharer(NamedTuple):
    """A unit, or an item in a unit, that renders a shared role, binding or Secret."""

    tenant: str
    namespace: str
    item: str  # a digest, "" for the groups without `forEach`, or `parts.SEVERAL` if the items are too many


type Sharers = tuple[Sharer | str, ...]
"""The sharers in order. A string is a stored entry that this release does not understand."""

type Digests = tuple[str, ...]
"""Short digests in order."""


def shared_digests(digests: Iterable[str]) -> Digests:
    """The digests in order. Many records have the same ones, and share the result."""
    return _shared(tuple(sorted(digests)))


@lru_cache(256)
def _shared(digests: Digests) -> Digests:
    return tuple(map(intern, digests))


@value_class
class YieldedFields:
    """The fields of a parent after an apply that has left some of them to exceptions."""

    entry: str  # digest of the parent's managedFields entry
    exceptions: str  # digest of the state of those exceptions


@value_class
class FinishedJob:
    """A Job that Kubernetes has deleted after its run. It has no fields any more (`policy.plan.postponing.finished_jobs`)."""

    ending: str  # the value of an `Ending`; a later release may store other words
    digest: str  # of the manifest and the namespace's UID


type AppliedFields = str | YieldedFields | FinishedJob
"""The digest of the parent's managedFields entry. The other types never equal the digest of a live entry."""


@value_class
class Record:
    """One target of one parent. `policy.state` converts it to its stored forms.

    Times are RFC 3339 in UTC, and digests are short hex strings. "" and None mean unknown or never.
    """

    # The identity of the target.
    ref: Ref
    resource: str  # the plural, so that pruning needs no discovery
    cluster_scoped: bool

    # Its producer, from the last rendering.
    unit: str  # the namespace or tenant that it was rendered for, "" for scope None, or SHARED
    tenant: str
    scope: str = ""  # the `spec.scope` to which `unit` refers; only for a role, a binding or a Secret
    group_id: str = ""  # `GroupRef.id` of the group that last rendered it
    item: str = ""  # the item of `forEach` that it was rendered for (`apis.parts`)
    item_digest: str = ""  # `ItemDigest`, if the item belongs to the unit
    sharers: Sharers | None = None  # only for a role, a binding or a Secret; None if they are too many or unknown
    basis: str = ""  # if its group reads its namespace: a digest of the group's other inputs; otherwise SHARED_SOURCES or ""
    generated: bool = False  # a Secret or ConfigMap with a condition, whose values may exist nowhere else
    templated: bool = False  # a CRD that an instance may delete, because it is known not to come from a `crds/` folder
    selected: bool = False  # its name comes from a source selector or an item, so a tenant may have chosen it

    # The last write.
    policy: Policy = field(default_factory=Policy)  # from the last success, without the condition; decides how it is pruned
    account: str = ""  # "namespace/name" of the ServiceAccount last used for it
    uid: str = ""  # "" until the server has responded
    created: bool = False  # the server responded with 201, or the parent has joined the object of a related parent
    original: bool = False  # only with `creation: TakeOver`: the object did not exist, so it was not taken over
    pending: bool = False  # a write may have been sent and its result is unknown; resolved from managedFields
    payload: str = ""  # digest of the applied manifest
    fields: AppliedFields = ""  # what the parent owned after that apply
    last_apply: str = ""
    generation: int = field(default=0, compare=False)  # the object's, after this replica's last apply; it is not stored
    people: Digests | None = None  # the users and groups that the parent has applied to a binding; None if they are unknown
    exclusive: Digests | None = None  # the protected fields of an adopted object that were once the parent's alone

    # What the status reports.
    ok: bool = False
    reason: Reason = Reason.WAITING
    message: str = ""
    remedy: str = field(default="", compare=False)  # the end of a failure's message; it is not stored, and may be outdated
    note: str = ""  # what a takeover has left with other clients
    seen: Seen | None = None  # what the reason depends on, such as the state in which a conflict arose
    delayed: bool = False  # with the reason ConditionNotMet: a write is due, and waits for a condition on `now`

    # What is unfinished: a change or a removal, a rollout, and a restart.
    change: PendingChange | None = None
    gone: str = ""  # when the removed object was first seen absent; it is read once more before the record is dropped
    baseline: str = ""  # during a rollout: `payload` before its start (`policy.rollout.baseline`)
    restart: Restart | None = None  # only with `policy.restart`
    stamp: str = ""  # of a generated Secret, as it was applied: a user may edit or remove the annotation

    @property
    def entry(self) -> str | None:
        """The digest of the parent's managedFields entry after the last apply. A finished Job has none."""
        if isinstance(self.fields, str):
            return self.fields
        return self.fields.entry if isinstance(self.fields, YieldedFields) else None

    @property
    def has_yielded(self) -> bool:
        """Whether the last apply has left fields to an exception. An earlier release has stored only the reason."""
        return isinstance(self.fields, YieldedFields) or self.reason == Reason.OVERRIDDEN

    @property
    def conflict(self) -> ConflictBasis | None:
        """The state in which the last apply had a conflict."""
        return self.seen if isinstance(self.seen, ConflictBasis) else None

    @property
    def removal_digest(self) -> str | None:
        """The value of the annotation that confirms the removal of the target."""
        return self.seen.digest if isinstance(self.seen, RemovalDigest) else None

    @property
    def is_delayed(self) -> bool:
        """Whether a change of the target waits for a condition on `now`."""
        return self.delayed and self.reason == Reason.CONDITION_NOT_MET

    @property
    def key(self) -> Key:
        """The identity of the target."""
        return self.ref.key

    @property
    def part(self) -> str:
        """The smallest part of its parent that can be reconciled for it."""
        return parts.part(self.unit, self.item) if self.item else self.unit

    def orphaning(self) -> Record:
        """The record with `deletion: Orphan`."""
        if self.policy.deletion is Deletion.ORPHAN:
            return self
        return replace(self, policy=replace(self.policy, deletion=Deletion.ORPHAN))
