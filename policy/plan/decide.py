"""The decision table, which maps a target to a verb and a reason.

The third column says whether this parent manages the live object. "Restored" means that the object's origin annotation names
this parent, although its managedFields do not. "Metadata" means Copyhold's labels and annotations.

| desired | live | managed | verb, reason |
| --- | --- | --- | --- |
| yes, condition false | any | any | Skip ConditionNotMet (the metadata may change) |
| yes, condition false | yes | restored | Adopt ConditionNotMet (metadata only) |
| yes | no | - | Create Missing; Skip Terminating for the Namespace that it was rendered for |
| yes | yes | by the Capsule replication that this parent replaces | Adopt Foreign (metadata only if the condition is false) |
| yes | yes | restored | Apply Restored |
| yes | yes | an earlier child of a library's owner | Adopt or Apply TakeOver, as created (only metadata on a false condition) |
| yes, TakeOver | yes | no, or adopted | Adopt or Apply TakeOver, as created; Conflict Foreign for a source or another's target |
| yes | yes | no | Adopt Foreign or Conflict FieldTaken under Merge; Conflict Foreign under Owner |
| yes | yes | yes | Apply Drifted or Changed; Conflict FieldTaken; Skip Unchanged, Terminating |
| yes | yes | by another existing parent with the same field manager | Conflict TakenOver |
| any | terminating, with this parent's finalizer | yes | Remove Terminating |
| no | terminating, with other finalizers only | yes, by a v2 instance | Skip Deleting: the removal counts as done |
| no, Orphan | yes | yes | Orphan |
| no | yes, with an annotation that keeps it | yes, by a v2 instance | Orphan; InvalidDeletionPolicy for an unknown value |
| no | yes | yes, created | Remove; Release while another parent manages it, or if the cluster needs it |
| no | yes | yes, adopted | Release |
| no | yes | not any more | Skip Replaced |
| no | no | - | Skip Absent |
| not known | any | any | Skip Unresolved |

Related parents ("kin") have the same `Kind.kin`. An object that a related parent created counts as managed. An object that a
related parent offers is adopted like a restored one if the condition is false. `removal.py` may delay any pruning, and
`cleaned_up.py` skips the Create of a Job that has run.

A target's `apis.intent.WriteOptions` change some rows. With `take`, Adopt counts as created. Without `repair`, drift alone is
Skip Unchanged. With `owner`, an object is Conflict ControllerTaken once an attempt shows that another controller owns it.
With `once` or `salt`, a restored object is Adopt Restored (metadata only). With `spared`, dropped keys are Skip KeptSinceUpgrade.
"""

from dataclasses import dataclass, field, replace
from enum import StrEnum

from apis.intent import Creation, Deletion
from apis.meta import Key, Manifest
from apis.problems import Problem
from apis.reasons import Reason
from apis.record import Record
from apis.seen import ConflictBasis
from apis.stakater.marks import DELETION_POLICY, OUTPUT_FINALIZER
from apis.traits import Traits, traits_of
from apis.values import value_class
from policy.kube.cluster_objects import belongs_to_cluster
from policy.plan.remedies import NOT_TAKEN, foreign
from policy.ssa.dropped import has_dropped_keys
from policy.ssa.origin import Origin
from policy.ssa.ownership import Holding, Live, field_manager, is_library
from policy.ssa.payload import Desired, digest_of, payload
from policy.ssa.predecessor import Predecessor
from policy.ssa.retention import Retention


class Verb(StrEnum):
    """The action to take on a target."""

    CREATE = "Create"
    ADOPT = "Adopt"
    APPLY = "Apply"
    SKIP = "Skip"
    CONFLICT = "Conflict"
    REMOVE = "Remove"
    RELEASE = "Release"
    ORPHAN = "Orphan"


WRITES = frozenset({Verb.CREATE, Verb.ADOPT, Verb.APPLY, Verb.REMOVE, Verb.RELEASE, Verb.ORPHAN})
PRUNES = frozenset({Verb.REMOVE, Verb.RELEASE, Verb.ORPHAN})


REPLICATED = "a Capsule replication has applied the object: take it over with `copyhold import capsule --hand-over`, or delete it"

_TAKING = "the object keeps its UID, and counts as created from now on"

TAKEN_OVER = "another instance manages the object: use another name, or delete that instance"
"""The message for an object that another parent manages through a field manager that both parents share."""

OLD_KEYS = "it has keys that are no longer rendered, and an edit of the Template removes them too"

_WAITING = "waiting until the object is deleted"
_SKIPPED = "ConditionNotMet: apply skipped"

UNKNOWN_POLICY = f"it is not deleted, because {DELETION_POLICY} is neither Delete nor Orphan: delete it if you do not need it"

TRIED = frozenset({Reason.FIELD_TAKEN, Reason.CONTROLLER_TAKEN})
"""Conflicts that only an attempted write reveals. The write is retried when the object, the payload or `force` changes."""


@dataclass(frozen=True, slots=True)
class Owner:
    """The parent that a decision is made for: its field manager, its UID and its ServiceAccount ("namespace/name")."""

    manager: str
    parent: str
    account: str
    temporary: bool = False  # the targets that it created are deleted when it ends, unless a successor has joined them
    itself: bool = False  # the controller uses its own permissions, to revoke targets when the ServiceAccount no longer can
    finalizer: str = ""  # it is on each target until the target is removed
    final: bool = False  # a target that counts as done may never be reconciled again
    title: str = ""  # `<Kind>/<namespace>/<name>`, if the parent writes the origin annotation
    controller_namespace: str = ""
    blocks: frozenset[Key] = frozenset()  # the objects whose deletion waits for that of the parent
    predecessor: Predecessor | None = None  # the Capsule replication whose targets the parent takes over
    native: bool = True  # its kind is not one of Template Operator
    traits: Traits = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        library = is_library(self.manager)
        finalizes = self.finalizer == OUTPUT_FINALIZER
        traits = traits_of(temporary=self.temporary, library=library, target_finalizer=finalizes, native=self.native)
        object.__setattr__(self, "traits", traits)

    @property
    def restores(self) -> bool:
        """Whether it takes over its targets after a restore from a backup."""
        return bool(self.title) and not self.temporary

    @property
    def recreates(self) -> bool:
        """Whether its kind has `policy.recreate`."""
        return self.restores or not self.traits.in_controller


@value_class
class Item:
    """The inputs of the decision about one target."""

    key: Key
    desired: Desired | None
    live: Live | None
    record: Record | None
    condition: bool | Problem = True  # a Problem if the condition failed to evaluate or the object could not be read
    known: bool = True  # False if the desired state could not be determined
    kin: bool = False  # an existing related parent created it, according to that parent's record and the object's managedFields
    held: tuple[Holding, ...] = ()  # other existing parents that manage it, proven by managedFields
    namespace_terminating: bool = False
    successor: bool = False  # one of `held` is a permit that continues the access, and deletes the target at its own end
    offered_by: str = ""  # the field manager of a related parent that waits for this parent to take the object over
    restored: Origin | None = None  # the Template instance that had applied it before a restore


@value_class
class Decision:
    """The verb and the reason for one target. `created` is the value to write to the parent label on an apply."""

    item: Item
    verb: Verb
    reason: Reason
    message: str = ""
    created: bool = False
    remark: bool = False  # skipped by its condition, but Copyhold's labels and annotations must still be updated
    former: str = ""  # the UID of the parent whose managedFields entry must be rebuilt first: this one, or its predecessor

    @property
    def key(self) -> Key:
        """The identity of the target."""
        return self.item.key

    @property
    def source(self) -> Desired | Record:
        """The target's desired state, or else its record."""
        source = self.item.desired or self.item.record
        assert source is not None  # noqa: S101 - an item is desired, recorded or both
        return source

    @property
    def joins(self) -> bool:
        """Whether the parent joins a target that a related parent created.

        Its labels are applied even if the content must wait.
        """
        return self.verb == Verb.APPLY and self.item.kin

    @property
    def forces(self) -> bool:
        """Whether the apply overwrites the fields of other field managers."""
        return self.item.desired is not None and (self.item.desired.policy.force or self.reason == Reason.TAKE_OVER)

    @property
    def ends_claims(self) -> bool:
        """Whether the apply also removes other clients' ownership of the applied fields (`policy/ssa/take_over.py`)."""
        return self.removes_remnants or self.reason == Reason.TAKE_OVER

    @property
    def removes_remnants(self) -> bool:
        """Whether it also removes the other metadata of those clients.

        An owner's earlier child keeps its labels and references.
        """
        return self.item.live is not None and self.source.policy.creation is Creation.TAKE_OVER and not self.remark

    @property
    def keeps_content(self) -> bool:
        """Whether an instance takes over a restored target without applying its manifest."""
        return self.remark and self.reason == Reason.RESTORED

    @property
    def may_be_restored(self) -> bool:
        """Whether a restore may write what the apply must keep: rebuilt managedFields, or generated values."""
        return bool(self.former) or (self.item.desired is not None and self.item.desired.write_options.generated)

    @property
    def writes(self) -> bool:
        """Whether executing the decision writes to the target."""
        return self.verb in WRITES or self.remark


def decide(item: Item, owner: Owner) -> Decision:
    """Choose the verb and the reason for one target. The same item always gives the same decision."""
    decision = _decide_desired(item, item.desired, owner) if item.desired is not None else _decide_unwanted(item, owner)
    if not decision.writes or item.live is None or item.live.held_by(owner.manager) is not None or not _is_managed(item, owner):
        return decision
    origin = _restored_origin(item, owner)
    return replace(decision, former=owner.parent if origin is None else origin.parent)


def _decide_desired(item: Item, desired: Desired, owner: Owner) -> Decision:
    live, record = item.live, item.record
    if live is not None and _awaits_own_finalizer(live, owner):
        return Decision(item, Verb.REMOVE, Reason.TERMINATING, created=True)
    if item.namespace_terminating:
        return Decision(item, Verb.SKIP, Reason.TERMINATING)
    if isinstance(item.condition, Problem):
        return Decision(item, Verb.SKIP, item.condition.reason, str(item.condition))
    if owner.predecessor and live and owner.predecessor.owns(desired, live) and not live.terminating:
        return _inherit(item, desired, live, owner.predecessor)
    if not item.condition:
        return _decide_unmet_condition(item, desired, owner)
    if live is None and desired.own_unit:
        return Decision(item, Verb.SKIP, Reason.TERMINATING, "the namespace was deleted")
    if live is None:
        return Decision(item, Verb.CREATE, Reason.MISSING, created=True)
    if live.terminating:
        return Decision(item, Verb.SKIP, Reason.TERMINATING, "the object is being deleted")
    if _is_taken_over(item, owner):
        return Decision(item, Verb.CONFLICT, Reason.TAKEN_OVER, TAKEN_OVER)
    if item.restored is not None and desired.keeps_content:
        done = record is not None and (record.reason, record.uid) == (Reason.RESTORED, live.uid) and live.held_by(owner.manager)
        return Decision(item, Verb.SKIP if done else Verb.ADOPT, Reason.RESTORED, created=item.restored.created, remark=not done)
    managed = _is_managed(item, owner)
    if _is_earlier_child(item, live, owner):
        return Decision(item, Verb.APPLY if managed else Verb.ADOPT, Reason.TAKE_OVER, _TAKING, created=True)
    if not managed and not item.kin:
        return _decide_unmanaged(item, desired, live, owner)
    created = _was_created(item, owner) if managed else True
    if not created and desired.policy.creation is Creation.TAKE_OVER:
        return _take_over(item, desired, live, Verb.APPLY, owner)
    mine = live.held_by(owner.manager)
    if _restored_origin(item, owner) is not None:
        changed = Decision(item, Verb.APPLY, Reason.RESTORED, created=created)
    elif record is None or record.payload != desired.digest or record.uid != live.uid:
        changed = Decision(item, Verb.APPLY, Reason.CHANGED, created=created)
    elif desired.write_options.repair and (mine is None or mine.fields != record.fields or (mine.mark == "created") != created):
        changed = Decision(item, Verb.APPLY, Reason.DRIFTED, created=created)
    elif mine is not None and spares_keys(mine, desired):
        return Decision(item, Verb.SKIP, Reason.KEPT_SINCE_UPGRADE, OLD_KEYS, created=created)
    elif mine is not None and (_origin_differs(mine, desired, owner) or _retains_keys(mine, desired)):
        changed = Decision(item, Verb.APPLY, Reason.CHANGED, created=created)
    else:
        return Decision(item, Verb.SKIP, Reason.UNCHANGED, created=created)
    return _repeat_conflict(item, desired, live, created=created) or changed


def _inherit(item: Item, desired: Desired, live: Live, predecessor: Predecessor) -> Decision:
    """Take over a target of a Capsule replication.

    Without its status, the target counts as created unless the policy is Merge.
    """
    listed = predecessor.targets
    created = desired.policy.creation != Creation.MERGE if listed is None else listed.get(item.key, False)
    if not item.condition:
        return Decision(item, Verb.ADOPT, Reason.CONDITION_NOT_MET, _SKIPPED, created=created, remark=True)
    return _repeat_conflict(item, desired, live, created=created) or Decision(item, Verb.ADOPT, Reason.FOREIGN, created=created)


def _repeat_conflict(item: Item, desired: Desired, live: Live, *, created: bool) -> Decision | None:
    """Repeat the recorded Conflict if nothing has changed since the last attempt."""
    record = item.record
    if record is None or record.reason not in TRIED or record.seen != conflict_basis(desired, live):
        return None
    return Decision(item, Verb.CONFLICT, record.reason, record.message, created=created)


def _decide_unmet_condition(item: Item, desired: Desired, owner: Owner) -> Decision:
    """Decide for a false condition: keep the content, and update Copyhold's labels and annotations to match the policy."""
    live, record = item.live, item.record
    skipped = Decision(item, Verb.SKIP, Reason.CONDITION_NOT_MET, _SKIPPED, created=_was_created(item, owner))
    if live is None or live.terminating:
        return skipped
    if not skipped.created and _is_earlier_child(item, live, owner):
        return replace(skipped, verb=Verb.ADOPT, created=True, remark=True)
    if not _is_managed(item, owner):
        return replace(skipped, verb=Verb.ADOPT, created=True, remark=True) if item.offered_by else skipped
    mine = live.held_by(owner.manager)
    if mine is None:
        return replace(skipped, verb=Verb.SKIP if _restored_origin(item, owner) is None else Verb.ADOPT, remark=True)
    stale = record is not None and record.policy.protect != desired.policy.protect
    return replace(skipped, remark=stale or _origin_differs(mine, desired, owner))


def _is_earlier_child(item: Item, live: Live, owner: Owner) -> bool:
    """Whether the operator of a library's owner has created the object without Copyhold, and its takeover is not complete.

    A reference that only the owner's own apply has set proves nothing: it may have merged into the object.
    """
    if live.controller != owner.parent or owner.traits.in_controller:
        return False
    taken = item.record is not None and item.record.created and bool(item.record.payload)
    return not _is_managed(item, owner) or (live.foreign_reference and not taken)


def _origin_differs(mine: Holding, desired: Desired, owner: Owner) -> bool:
    """Whether the origin annotation is missing, as on targets of release 0.1.0, or states another `policy.protection`.

    A permit's policy never changes, and an upgrade does not rewrite the targets of an Active permit. The orphan annotation of a
    library's owner counts as part of the origin.
    """
    stated = not owner.restores or mine.protection == desired.policy.protection
    return not stated or mine.orphans != desired.states_orphan


def _retains_keys(mine: Holding, desired: Desired) -> bool:
    """Whether a ConfigMap or Secret still has keys that are no longer rendered. Release 0.1.0 kept them for v1 instances."""
    options = desired.write_options
    return options.retain and options.repair and has_dropped_keys(desired.manifest, mine.data_keys)


def spares_keys(mine: Holding, desired: Desired) -> bool:
    """Whether keys that are no longer rendered must stay, because nothing was edited since the upgrade."""
    return desired.write_options.spared is not None and _retains_keys(mine, desired)


def _decide_unmanaged(item: Item, desired: Desired, live: Live, owner: Owner) -> Decision:
    """Decide about an existing object that this parent does not manage."""
    if desired.policy.creation == Creation.MERGE:
        created = desired.write_options.take
        return _repeat_conflict(item, desired, live, created=created) or Decision(
            item, Verb.ADOPT, Reason.FOREIGN, created=created
        )
    if desired.policy.creation is Creation.TAKE_OVER and not live.replications:
        return _take_over(item, desired, live, Verb.ADOPT, owner)
    message = REPLICATED if live.replications else foreign(desired, disposable=not (item.held or owner.temporary))
    return Decision(item, Verb.CONFLICT, Reason.FOREIGN, message)


def _take_over(item: Item, desired: Desired, live: Live, verb: Verb, owner: Owner) -> Decision:
    """Take over an object, unless it is the source of copies or belongs to another parent.

    After a restore, only the object's origin annotation names that parent.
    """
    others = (one for one in live.origins if one.parent != owner.parent and one.title != owner.title)
    if item.held or any(one.is_about(item.key) for one in others):
        return Decision(item, Verb.CONFLICT, Reason.FOREIGN, NOT_TAKEN)
    if desired.as_source is not None and desired.as_source.shared:
        return Decision(item, Verb.CONFLICT, Reason.FOREIGN, foreign(desired, disposable=False))
    return Decision(item, verb, Reason.TAKE_OVER, _TAKING, created=True)


def _decide_unwanted(item: Item, owner: Owner) -> Decision:
    live = item.live
    if live is not None and _awaits_own_finalizer(live, owner):
        return Decision(item, Verb.REMOVE, Reason.TERMINATING, created=True)
    if not item.known:
        return Decision(item, Verb.SKIP, Reason.UNRESOLVED, "a source could not be read or rendered, so the target is not pruned")
    if live is None:
        return Decision(item, Verb.SKIP, Reason.ABSENT)
    if not _is_managed(item, owner) or _is_taken_over(item, owner) or _has_lost_ownership(live, owner):
        return Decision(item, Verb.SKIP, Reason.REPLACED)
    if live.terminating and owner.finalizer in live.finalizers:
        return Decision(item, Verb.REMOVE, Reason.TERMINATING, created=True)
    if live.terminating:
        return after_delete(item, owner)
    if item.namespace_terminating:
        return Decision(item, Verb.SKIP, Reason.TERMINATING, _WAITING)
    return _prune(item, live, owner)


def after_delete(item: Item, owner: Owner) -> Decision:
    """The decision for a target that was deleted and still exists. A v2 instance does not wait for other finalizers."""
    others = item.live is not None and any(name != owner.finalizer for name in item.live.finalizers)
    done = owner.traits.finalizes_targets and others and item.desired is None
    return Decision(item, Verb.SKIP, Reason.DELETING if done else Reason.TERMINATING, _WAITING)


def _prune(item: Item, live: Live, owner: Owner) -> Decision:
    """Choose how to prune a managed object. A delete is pinned to this version, so it cannot miss a new annotation."""
    created, record = _was_created(item, owner), item.record
    retention = live.retention if owner.traits.finalizes_targets else Retention.DELETE
    if retention is Retention.INVALID:
        return Decision(item, Verb.ORPHAN, Reason.INVALID_DELETION_POLICY, UNKNOWN_POLICY, created=created)
    if retention is Retention.KEEP or (record is not None and record.policy.deletion == Deletion.ORPHAN):
        return Decision(item, Verb.ORPHAN, Reason.NOT_WANTED, created=created)
    predecessor = origin.parent if (origin := _restored_origin(item, owner)) is not None else ""
    if created and any(hold.parent != predecessor for hold in item.held) and (item.successor or not owner.temporary):
        return Decision(item, Verb.RELEASE, Reason.HELD_BY_ANOTHER, created=created)
    if created and belongs_to_cluster(item.key, owner.controller_namespace):
        return Decision(item, Verb.RELEASE, Reason.CLUSTER_OBJECT, created=True)
    if created:
        return Decision(item, Verb.REMOVE, Reason.NOT_WANTED, created=True)
    return Decision(item, Verb.RELEASE, Reason.NOT_WANTED)


def _awaits_own_finalizer(live: Live, owner: Owner) -> bool:
    """Whether the object is terminating with this parent's finalizer on it. It is then removed, even if it is still desired."""
    return live.terminating and owner.finalizer in live.finalizers and live.held_by(owner.manager) is not None


def _has_lost_ownership(live: Live, owner: Owner) -> bool:
    """Whether a v2 target has lost both its finalizer and its proof of ownership. It must then not be deleted."""
    return owner.traits.finalizes_targets and owner.finalizer not in live.finalizers and live.held_by(owner.manager) is None


def _is_taken_over(item: Item, owner: Owner) -> bool:
    """Whether another existing parent manages the object with the same field manager. An apply would displace that parent."""
    manager = field_manager(owner.manager)
    return any(field_manager(hold.manager) == manager for hold in item.held)


def _is_managed(item: Item, owner: Owner) -> bool:
    """Whether this parent manages the object, according to managedFields, to the recorded UID, or to its origin."""
    assert item.live is not None  # noqa: S101 - the callers have handled an absent object
    if item.live.held_by(owner.manager) is not None:
        return True
    recorded = item.record is not None and bool(item.record.uid) and item.record.uid == item.live.uid
    return recorded or _restored_origin(item, owner) is not None


def _restored_origin(item: Item, owner: Owner) -> Origin | None:
    """The origin that names this parent, on an object whose managedFields do not.

    Two parents cannot have one title at the same time, so an origin with another UID is that of a deleted predecessor. On a
    recorded object only such an origin counts: a restore has written the saved metadata over it.
    """
    live, record = item.live, item.record
    if item.restored is not None:
        return item.restored
    if live is None or not live.origins or not owner.restores or live.held_by(owner.manager) is not None:
        return None
    house, user = owner.manager.rpartition("/")[0], f"system:serviceaccount:{owner.account.replace('/', ':')}"
    named = [origin for origin in live.origins if origin.names(item.key, owner.title, user)]
    if record is not None and record.uid == live.uid and owner.traits.in_controller:
        return next((origin for origin in named if origin.title and origin.parent != owner.parent), None)
    others = {hold.parent for hold in live.holdings if hold in item.held or hold.house != house}
    return next((origin for origin in named if origin.title or origin.parent not in others), None)


def _was_created(item: Item, owner: Owner) -> bool:
    """Whether the parent created the object, according to the record for this UID, its origin, or the proven parent label."""
    if item.live is None:
        return False
    if item.record is not None and item.record.uid == item.live.uid and not item.record.pending:
        return item.record.created
    if (origin := _restored_origin(item, owner)) is not None:
        return origin.created
    mine = item.live.held_by(owner.manager)
    return mine is not None and mine.mark == "created"


def conflict_basis(desired: Desired, live: Live) -> ConflictBasis:
    """The state on which a Conflict was decided.

    The Conflict remains until the object, the payload, `force` or a peer changes.
    """
    peers = digest_of(desired.peers) if desired.peers else ""
    forcing = "force" if desired.policy.force else peers
    return ConflictBasis.of(payload=desired.digest, version=live.version, forcing=forcing)


def to_apply(decision: Decision, owner: Owner, *, pinned: bool) -> Manifest:
    """Build the payload of a Create, Adopt or Apply. It is bound to the observed object's UID, or else create-only.

    `pinned` also binds it to the observed resourceVersion if the target has a condition or is taken over. Of two parents
    that share a field manager, the second then sees that the first has adopted the object. It does the same if the parent's
    managedFields entry was just rebuilt, because a restore may overwrite that entry before the apply arrives. The version
    also limits a forced apply to the conflicts with Capsule during a hand-over, or with parents that agree.
    """
    desired, live = decision.item.desired, decision.item.live
    assert desired is not None  # noqa: S101 - only desired targets are applied
    if live is None:
        return payload(desired, owner.parent, owner.account, created=decision.created, version="1", title=owner.title)
    takes = (desired.write_options.take and decision.verb == Verb.ADOPT) or decision.reason == Reason.TAKE_OVER
    binding = desired.policy.condition or decision.may_be_restored or takes or owner.predecessor or desired.peers
    version = live.version if pinned and binding else ""
    return payload(
        desired, owner.parent, owner.account, created=decision.created, uid=live.uid, version=version, title=owner.title
    )
