"""The decision table, which maps a target to a verb and a reason.

The third column says whether this parent manages the live object. "Restored" means that the object's origin annotation names
this parent, although its managedFields do not. "Metadata" means Copyhold's labels and annotations.

| desired | live | managed | verb, reason |
| --- | --- | --- | --- |
| yes, in a local parent | yes, and the platform protects all of it | any | Conflict Protected |
| yes, condition false | any | any | Skip ConditionNotMet (the metadata may change) |
| yes, condition false | yes | restored | Adopt ConditionNotMet (metadata only) |
| yes | no | - | Create Missing; Skip Terminating for the Namespace that it was rendered for |
| yes | yes | by the Capsule replication that this parent replaces | Adopt Foreign (metadata only if the condition is false) |
| yes, from a chart's `crds/` | yes | no | Skip ConditionNotMet |
| yes | yes | restored | Apply Restored |
| yes, in a permit | yes, created by a permit outside its chain of follow-ups | no | Conflict Foreign |
| yes | yes | an earlier child of a library's owner | Adopt or Apply TakeOver, as created (only metadata on a false condition) |
| yes, TakeOver | yes | no, or adopted | Adopt or Apply TakeOver, as created; Conflict Foreign for a source or another's target |
| yes, Orphan | yes, unchanged since this parent orphaned it | no | Adopt TakeOver, as created |
| yes, in a platform parent | yes | by local parents, who offer it | Adopt TakeOver, as created |
| yes | yes | yes or by kin, and another parent offers it | Apply HandedOver |
| yes | yes | no | Adopt Foreign or Conflict FieldTaken under Merge; Conflict Foreign under Owner |
| yes | yes | yes | Apply Drifted or Changed; Conflict FieldTaken; Skip Unchanged, Terminating |
| yes | yes | by another existing parent with the same field manager | Conflict TakenOver |
| any | terminating, with this parent's finalizer | yes | Remove Terminating |
| no | terminating, with other finalizers only | yes, by a v2 instance | Skip Deleting: the removal counts as done |
| no, Orphan | yes | yes | Orphan |
| no | yes, with an annotation that keeps it | yes, by an instance | Orphan; InvalidDeletionPolicy for an unknown value |
| no | yes | yes, created | Remove; Release while another parent manages it, or if the cluster needs it |
| no | yes | yes, adopted | Release |
| no | yes | not any more | Skip Replaced |
| no | no | - | Skip Absent |
| not known | any | any | Skip Unresolved |

Related parents ("kin") have the same `Kind.kin`. An object that a related parent created counts as managed. An object that a
related parent offers is adopted like a restored one if the condition is false. `gates.py` may delay any pruning, and
`cleaned_up.py` skips the Create of a Job that has run. For the platform, the object of a local parent is unmanaged
(`precedence.py`).

A target's `apis.intent.WriteOptions` change some rows. With `take`, Adopt counts as created. Without `repair`, drift alone is
Skip Unchanged. With `owner`, an object is Conflict ControllerTaken once an attempt shows that another controller owns it.
With `once` or `salt`, a restored object is Adopt Restored (metadata only). With `spared`, dropped keys are Skip KeptSinceUpgrade.
"""

from dataclasses import replace

from apis.intent import Creation
from apis.meta import Manifest
from apis.problems import Problem
from apis.reasons import Reason
from apis.seen import ConflictBasis
from apis.stakater.marks import DELETION_POLICY
from policy.kube.cluster_objects import belongs_to_cluster
from policy.plan.decision import PRUNES, WRITES, Decision, Item, Owner, Verb
from policy.plan.messages.remedies import NOT_TAKEN, being_deleted, foreign, left_behind, of_tenant
from policy.plan.ownership.kept import is_installed_by_another, is_kept, retention
from policy.plan.ownership.precedence import evicts, is_evicting, unless_locked
from policy.plan.ownership.provenance import (
    has_lost_ownership,
    is_earlier_child,
    is_managed,
    is_taken_over,
    restored_origin,
    was_created,
)
from policy.ssa.dropped import has_dropped_keys
from policy.ssa.lineage import is_outdated
from policy.ssa.origin import LOCAL_TITLE, Origin
from policy.ssa.ownership import Holding, Live
from policy.ssa.payload import Desired, digest_of, payload
from policy.ssa.predecessor import Predecessor
from policy.ssa.retention import Retention

__all__ = [
    "OLD_KEYS",
    "PRUNES",
    "TRIED",
    "WRITES",
    "Decision",
    "Item",
    "Owner",
    "Verb",
    "after_delete",
    "conflict_basis",
    "decide",
    "spares_keys",
    "to_apply",
]

REPLICATED = "a Capsule replication has applied the object: take it over with `copyhold import capsule --hand-over`, or delete it"

_TAKING = "the object keeps its UID, and counts as created from now on"

TAKEN_OVER = (
    "another instance manages the object: use another name, or delete that instance;"
    " it hands the object over to an instance of its own namespace or Tenant, and otherwise deletes it"
)
"""The message for an object that another parent manages through a field manager that both parents share."""

OLD_KEYS = "it has keys that are no longer rendered, and an edit of the Template removes them too"

_OF_RIVAL = (
    "has created the object, and shares it only with its follow-ups:"
    " extend that permit, wait for its end, or request a permit with another name or other parameters"
)
_WAITING = "waiting until the object is deleted"
_INSTALLED = "the CRD exists already, and only the instance that has created it updates it"
_SKIPPED = "ConditionNotMet: apply skipped"

UNKNOWN_POLICY = f"it is not deleted, because {DELETION_POLICY} is neither Delete nor Orphan: delete it if you do not need it"

TRIED = frozenset({Reason.FIELD_TAKEN, Reason.CONTROLLER_TAKEN})
"""Conflicts that only an attempted write reveals. The write is retried when the object, the payload or `force` changes."""


def decide(item: Item, owner: Owner) -> Decision:
    """Choose the verb and the reason for one target. The same item always gives the same decision."""
    live = item.live
    if live is not None and _awaits_own_finalizer(live, owner):
        return Decision(item, Verb.REMOVE, Reason.TERMINATING, created=True)

    decision = _decide_unwanted(item, owner) if item.desired is None else _decide_desired(item, item.desired, owner)
    if item.above and item.desired is not None:
        decision = unless_locked(decision, owner)
    if live is None or not decision.writes:
        return decision

    entry_is_lost = live.held_by(owner.manager) is None and is_managed(item, owner)
    if not entry_is_lost:
        return decision
    origin = restored_origin(item, owner)
    return replace(decision, former=owner.parent if origin is None else origin.parent)


def _decide_desired(item: Item, desired: Desired, owner: Owner) -> Decision:
    """Decide about a rendered target."""
    if item.namespace_terminating:
        return Decision(item, Verb.SKIP, Reason.TERMINATING)
    if isinstance(item.condition, Problem):
        return Decision(item, Verb.SKIP, item.condition.reason, str(item.condition))

    live = item.live
    if live is None or live.terminating:
        return _decide_absent(item, desired, owner)
    if owner.predecessor and (owner.predecessor.owns(desired, live) or (owner.manager in live.heirs and not item.held)):
        return _inherit(item, desired, live, owner.predecessor)
    if is_installed_by_another(item, desired, live, owner):
        return Decision(item, Verb.SKIP, Reason.CONDITION_NOT_MET, _INSTALLED)
    if not item.condition:
        return _decide_unmet_condition(item, desired, live, owner)
    return _decide_existing(item, desired, live, owner)


def _decide_absent(item: Item, desired: Desired, owner: Owner) -> Decision:
    """Decide about a rendered target that does not exist, or is being deleted."""
    if not item.condition:
        return _skip_by_condition(item, owner)
    if item.live is not None:
        return Decision(item, Verb.SKIP, Reason.TERMINATING, being_deleted(item.live.finalizers))
    if desired.own_unit:
        return Decision(item, Verb.SKIP, Reason.TERMINATING, "the namespace was deleted")
    return Decision(item, Verb.CREATE, Reason.MISSING, created=True)


def _decide_existing(item: Item, desired: Desired, live: Live, owner: Owner) -> Decision:
    """Decide about an existing object, according to the parent that manages it."""
    if item.held and is_taken_over(item, owner):
        return Decision(item, Verb.CONFLICT, Reason.TAKEN_OVER, TAKEN_OVER)
    if item.restored is not None and desired.keeps_content:
        return _adopt_restored(item, live, item.restored, owner)

    managed = is_managed(item, owner)
    if is_earlier_child(item, live, owner):
        return Decision(item, Verb.APPLY if managed else Verb.ADOPT, Reason.TAKE_OVER, _TAKING, created=True)
    if not managed and item.rival is not None:
        return Decision(item, Verb.CONFLICT, Reason.FOREIGN, f"{item.rival.title} {_OF_RIVAL}")
    if not managed and is_evicting(item, live, owner):
        return _take_over(item, desired, live, Verb.ADOPT, owner)
    if not managed and not item.kin:
        return _decide_unmanaged(item, desired, live, owner)
    if not managed and item.below and not item.staying:
        return _take_over(item, desired, live, Verb.ADOPT, owner)

    created = not managed or was_created(item, owner)
    if evicts(item, desired) or (not created and desired.policy.creation is Creation.TAKE_OVER):
        return _take_over(item, desired, live, Verb.APPLY, owner)
    return _decide_managed(item, desired, live, owner, created=created)


def _adopt_restored(item: Item, live: Live, origin: Origin, owner: Owner) -> Decision:
    """Adopt a restored target once, without applying its manifest."""
    record = item.record
    recorded = record is not None and record.reason == Reason.RESTORED and record.uid == live.uid
    if recorded and live.held_by(owner.manager) is not None:
        return Decision(item, Verb.SKIP, Reason.RESTORED, created=origin.created)
    return Decision(item, Verb.ADOPT, Reason.RESTORED, created=origin.created, remark=True)


def _decide_managed(item: Item, desired: Desired, live: Live, owner: Owner, *, created: bool) -> Decision:
    """Decide whether an object of this parent, or of a related one, needs an apply."""
    reason = Reason.HANDED_OVER if item.offered_by else _compare(item, desired, live, owner, created=created)
    if reason is Reason.UNCHANGED:
        return Decision(item, Verb.SKIP, reason, created=created)
    if reason is Reason.KEPT_SINCE_UPGRADE:
        return Decision(item, Verb.SKIP, reason, OLD_KEYS, created=created)

    conflict = _repeat_conflict(item, desired, live, created=created)
    return conflict or Decision(item, Verb.APPLY, reason, created=created)


def _compare(item: Item, desired: Desired, live: Live, owner: Owner, *, created: bool) -> Reason:
    """How the object differs from its desired state."""
    record = item.record
    if restored_origin(item, owner) is not None:
        return Reason.RESTORED
    if record is None:
        return Reason.CHANGED
    if record.payload != desired.digest or record.uid != live.uid:
        return Reason.CHANGED

    repairs = desired.write_options.repair
    mine = live.held_by(owner.manager)
    if mine is None:
        return Reason.DRIFTED if repairs else Reason.UNCHANGED
    has_exception_ended = mine.has_baseline and not owner.temporary and not any(each.active for each in item.overrides)
    drifted = mine.fields != record.fields or (mine.mark == "created") != created or has_exception_ended
    if repairs and drifted:
        return Reason.DRIFTED

    if _retains_keys(mine, desired):
        return Reason.KEPT_SINCE_UPGRADE if spares_keys(mine, desired) else Reason.CHANGED
    if _origin_differs(mine, desired, owner) or record.policy.protect != desired.policy.protect:
        return Reason.CHANGED
    # As a repair, these annotations wait for no wave, and start no rollout after an upgrade.
    differs = mine.keeps != desired.states_keep or (repairs and is_outdated(mine.lineage, desired.lineage))
    return Reason.DRIFTED if differs else Reason.UNCHANGED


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
    if record is None or record.reason not in TRIED or item.overrides:  # a permit begins and ends without a new version
        return None
    if record.seen != conflict_basis(desired, live, item.offered_by):
        return None
    return Decision(item, Verb.CONFLICT, record.reason, record.message, created=created)


def _skip_by_condition(item: Item, owner: Owner) -> Decision:
    return Decision(item, Verb.SKIP, Reason.CONDITION_NOT_MET, _SKIPPED, created=was_created(item, owner))


def _decide_unmet_condition(item: Item, desired: Desired, live: Live, owner: Owner) -> Decision:
    """Decide for a false condition: keep the content, and update Copyhold's labels and annotations to match the policy."""
    skipped = _skip_by_condition(item, owner)
    if not skipped.created and is_earlier_child(item, live, owner):
        return replace(skipped, verb=Verb.ADOPT, created=True, remark=True)
    if not is_managed(item, owner):
        return replace(skipped, verb=Verb.ADOPT, created=True, remark=True) if item.kin and item.offered_by else skipped

    mine = live.held_by(owner.manager)
    if mine is None:
        return replace(skipped, verb=Verb.SKIP if restored_origin(item, owner) is None else Verb.ADOPT, remark=True)
    stale = item.record is not None and item.record.policy.protect != desired.policy.protect
    annotations_differ = _origin_differs(mine, desired, owner) or mine.keeps != desired.states_keep
    return replace(skipped, remark=stale or annotations_differ or bool(item.offered_by))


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
        conflict = _repeat_conflict(item, desired, live, created=created)
        return conflict or Decision(item, Verb.ADOPT, Reason.FOREIGN, created=created)
    if item.returning or (desired.policy.creation is Creation.TAKE_OVER and not live.replications):
        return _take_over(item, desired, live, Verb.ADOPT, owner)
    if live.replications:
        return Decision(item, Verb.CONFLICT, Reason.FOREIGN, REPLICATED)
    if item.below and not item.staying and desired.as_source is None:
        message = of_tenant([hold.title for hold in item.below], may_take=not owner.temporary)
        return Decision(item, Verb.CONFLICT, Reason.FOREIGN, message)
    message = foreign(desired, disposable=not (item.held or owner.temporary), deleted=deleted_parents(item, live, owner))
    return Decision(item, Verb.CONFLICT, Reason.FOREIGN, message)


def deleted_parents(item: Item, live: Live, owner: Owner) -> set[str]:
    """The UIDs of the parents that the object names, except those that exist and manage it, or that have to yield it."""
    named = {hold.parent for hold in live.holdings} | {origin.parent for origin in live.origins if origin.is_about(item.key)}
    return named - {owner.parent, *(hold.parent for hold in (*item.held, *item.below))}


def _take_over(item: Item, desired: Desired, live: Live, verb: Verb, owner: Owner) -> Decision:
    """Take over an object, unless it is the source of copies or belongs to another parent.

    After a restore, only the object's origin annotation names that parent.
    """
    if item.staying:
        return Decision(item, Verb.CONFLICT, Reason.FOREIGN, NOT_TAKEN)
    deleted = deleted_parents(item, live, owner)
    origins = (origin for origin in live.origins if owner.local or not origin.title.startswith(LOCAL_TITLE))
    if any(origin.parent in deleted and origin.title != owner.title and origin.is_about(item.key) for origin in origins):
        return Decision(item, Verb.CONFLICT, Reason.FOREIGN, left_behind(deleted, "this parent takes it over"))
    if desired.as_source is not None and desired.as_source.shared:
        return Decision(item, Verb.CONFLICT, Reason.FOREIGN, foreign(desired, disposable=False))
    return Decision(item, verb, Reason.TAKE_OVER, _TAKING, created=True)


def _decide_unwanted(item: Item, owner: Owner) -> Decision:
    live = item.live
    if not item.known:
        return Decision(item, Verb.SKIP, Reason.UNRESOLVED, "a source could not be read or rendered, so the target is not pruned")
    if live is None:
        return Decision(item, Verb.SKIP, Reason.ABSENT)

    lost = not is_managed(item, owner) or is_taken_over(item, owner) or has_lost_ownership(live, owner)
    if lost or item.evicted:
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
    others = [name for name in (item.live.finalizers if item.live else ()) if name != owner.finalizer]
    done = owner.traits.finalizes_targets and others and item.desired is None
    return Decision(item, Verb.SKIP, Reason.DELETING if done else Reason.TERMINATING, being_deleted(others))


def _prune(item: Item, live: Live, owner: Owner) -> Decision:
    """Choose how to prune a managed object. A delete is pinned to this version, so it cannot miss a new annotation."""
    created = was_created(item, owner)
    if retention(item, live, owner) is Retention.INVALID:
        return Decision(item, Verb.ORPHAN, Reason.INVALID_DELETION_POLICY, UNKNOWN_POLICY, created=created)
    if is_kept(item, owner):
        return Decision(item, Verb.ORPHAN, Reason.NOT_WANTED, created=created)

    if not created:
        return Decision(item, Verb.RELEASE, Reason.NOT_WANTED)
    if _stays_for_another(item, owner):
        return Decision(item, Verb.RELEASE, Reason.HELD_BY_ANOTHER, created=True)
    if belongs_to_cluster(item.key, owner.controller_namespace):
        return Decision(item, Verb.RELEASE, Reason.CLUSTER_OBJECT, created=True)
    return Decision(item, Verb.REMOVE, Reason.NOT_WANTED, created=True)


def _stays_for_another(item: Item, owner: Owner) -> bool:
    """Whether another parent keeps the object. A permit leaves it only to its successor or to the platform."""
    if item.adopted_by_platform:
        return True
    is_volume = item.key[:2] in (("", "PersistentVolumeClaim"), ("", "PersistentVolume"))  # it grants nothing
    if owner.temporary and not item.successor and not is_volume:
        return False
    origin = restored_origin(item, owner)
    predecessor = "" if origin is None else origin.parent
    exceptions = [override.hold for override in item.overrides if override.hold.has_baseline]
    return any(hold.parent != predecessor and hold not in exceptions for hold in (*item.held, *item.guards))


def _awaits_own_finalizer(live: Live, owner: Owner) -> bool:
    """Whether the object is terminating with this parent's finalizer on it. It is then removed, even if it is still desired."""
    return live.terminating and owner.finalizer in live.finalizers and live.held_by(owner.manager) is not None


def conflict_basis(desired: Desired, live: Live, offered_by: tuple[str, ...] = ()) -> ConflictBasis:
    """The state on which a Conflict was decided.

    The Conflict remains until the object, the payload, `force`, a peer or an offer changes.
    """
    peers = digest_of([*desired.peers, *offered_by]) if desired.peers or offered_by else ""
    forcing = "force" if desired.policy.force and not offered_by else peers
    return ConflictBasis.of(payload=desired.digest, version=live.version, forcing=forcing)


def to_apply(decision: Decision, owner: Owner, *, pinned: bool) -> Manifest:
    """Build the payload of a Create, Adopt or Apply. It is bound to the observed object's UID, or else create-only.

    `pinned` also binds it to the observed resourceVersion if the target has a condition or is taken over. Of two parents
    that share a field manager, the second then sees that the first has adopted the object. It does the same if the parent's
    managedFields entry was just rebuilt, because a restore may overwrite that entry before the apply arrives. The version
    also ties the apply to the fields that it has inherited, and limits a forced apply to the conflicts with parents that agree.
    In a cycle, it keeps `force` from undoing an edit that the plan has not seen.
    """
    desired = decision.item.desired
    live = decision.item.live
    assert desired is not None  # noqa: S101 - only desired targets are applied
    if live is None:
        return payload(desired, owner.parent, owner.account, created=decision.created, version="1", title=owner.title)
    takes = (desired.write_options.take and decision.verb == Verb.ADOPT) or decision.reason == Reason.TAKE_OVER
    inherits = owner.predecessor or decision.item.offered_by or decision.has_inherited
    binding = desired.policy.condition or decision.may_be_restored or takes or inherits or desired.peers or decision.may_undo_edit
    version = live.version if pinned and binding else ""
    return payload(
        desired, owner.parent, owner.account, created=decision.created, uid=live.uid, version=version, title=owner.title
    )
