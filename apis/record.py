"""The inventory record of a target. It is enough to prune the target without templates, context, CEL or discovery."""

from dataclasses import dataclass, field

from apis.intent import Policy
from apis.meta import Key, Ref
from apis.reasons import Reason

SHARED = "*"
"""The unit of a target that several units render. Only a reconcile of all of them shows whether it is still desired."""


@dataclass(frozen=True, slots=True)
class Record:
    """One target of one parent. Times are RFC 3339 in UTC, digests are short hex strings, and "" means unknown or never."""

    ref: Ref
    resource: str  # the plural, so that pruning needs no discovery
    cluster_scoped: bool
    unit: str  # what it was rendered for: a namespace, a tenant, "" for scope None, or SHARED
    tenant: str
    policy: Policy = field(default_factory=Policy)  # from the last success, without the condition; decides how it is pruned
    account: str = ""  # "namespace/name" of the ServiceAccount last used for it
    uid: str = ""  # "" until the server has responded
    created: bool = False  # the server responded with 201, or the parent joined a target that kin created
    pending: bool = False  # a write may have been sent and its result is unknown; resolved from managedFields
    payload: str = ""  # digest of what was applied
    fields: str = ""  # digest of the parent's managedFields entry after that apply
    seen: str = ""  # of a Conflict: payload digest and resourceVersion; of a blocked removal: the digest that confirms it
    last_apply: str = ""
    ok: bool = False
    reason: Reason = Reason.WAITING
    message: str = ""
    gone: str = ""  # when the removed object was first seen absent; it is read once more before the record is dropped
    generation: int = field(default=0, compare=False)  # of the object after this replica's last apply; it is not stored

    @property
    def key(self) -> Key:
        """The identity of the target."""
        return self.ref.key
