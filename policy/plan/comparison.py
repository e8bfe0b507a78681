"""Compares an object that a parent manages with its record and its desired state.

No content is compared. The record has two digests from the last apply: `payload` of the manifest, and `fields` of the parent's
managedFields entry. Another `payload` means that the rendering has changed (Changed). Other `fields` mean that a client has
changed the object (Drifted).
An *exception* is a permit that overrides some fields of the target for a time.
"""

from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record, YieldedFields
from copyhold.policy.plan.decision import Item, Owner
from copyhold.policy.plan.ownership.provenance import restored_origin
from copyhold.policy.ssa.dropped import has_dropped_keys
from copyhold.policy.ssa.lineage import is_outdated
from copyhold.policy.ssa.ownership import Holding, Live
from copyhold.policy.ssa.payload import Desired, digest_of

OLD_KEYS = "it has keys that are no longer rendered, and an edit of the Template removes them too"


def compare(item: Item, desired: Desired, live: Live, owner: Owner, *, created: bool) -> Reason:
    """How the object differs from its desired state. `created` is what the parent label should state."""
    # 1. Is it the recorded object, with the present manifest?
    record = item.record
    if restored_origin(item, owner) is not None:
        return Reason.RESTORED
    if record is None:
        return Reason.CHANGED
    if record.payload != desired.digest or record.uid != live.uid:
        return Reason.CHANGED
    if desired.rotation and desired.rotation.due:  # the write must stamp the request, even if the rendering is the same
        return Reason.CHANGED

    # 2. Has another client changed it? A parent without `repair` ignores that.
    repairs = desired.write_options.repair
    mine = live.held_by(owner.manager)
    if mine is None:
        return Reason.DRIFTED if repairs else Reason.UNCHANGED
    has_exceptions = record.has_yielded and _compares_exceptions(record, item)
    live_fields = yielding_fields(item, live, mine) if has_exceptions else mine.fields
    has_drifted = record.fields != live_fields or (mine.mark == "created") != created
    if repairs and has_drifted:
        return Reason.DRIFTED

    # 3. Is something outdated that the payload digest does not cover?
    if _retains_keys(mine, desired):
        return Reason.KEPT_SINCE_UPGRADE if keeps_keys(mine, desired) else Reason.CHANGED
    if _origin_differs(mine, desired, owner) or record.policy.protect != desired.policy.protect:
        return Reason.CHANGED
    # As a repair, these annotations wait for no wave, and start no rollout after an upgrade.
    annotations_differ = mine.keeps != desired.states_keep or (repairs and is_outdated(mine.lineage, desired.lineage))
    return Reason.DRIFTED if annotations_differ else Reason.UNCHANGED


def _compares_exceptions(record: Record, item: Item) -> bool:
    """Whether the state of the exceptions counts for drift.

    An upgrade rewrites no target, so a record without that state stays until the exceptions have ended.
    """
    return isinstance(record.fields, YieldedFields) or not any(override.active for override in item.overrides)


def yielding_fields(item: Item, live: Live, mine: Holding) -> YieldedFields:
    """`Record.fields` after an apply that has yielded to exceptions. It changes if one ends, or loses a field to a client."""
    forces = item.desired is not None and item.desired.policy.force
    active = [override.hold.parent for override in item.overrides if override.active]
    exception_records = sorted(hold.exception_record for hold in live.holdings)
    return YieldedFields(mine.fields, digest_of([forces, sorted(active), exception_records]))


def metadata_differs(item: Item, desired: Desired, mine: Holding, owner: Owner) -> bool:
    """Whether Copyhold's labels and annotations state another policy."""
    protect_differs = item.record is not None and item.record.policy.protect != desired.policy.protect
    return protect_differs or _origin_differs(mine, desired, owner) or mine.keeps != desired.states_keep


def _origin_differs(mine: Holding, desired: Desired, owner: Owner) -> bool:
    """Whether the origin annotation is missing, or states another `policy.protection`.

    A permit's policy never changes, and an upgrade does not rewrite the targets of an Active permit. The orphan annotation of a
    library's owner counts as part of the origin.
    """
    protection_differs = owner.restores and mine.protection != desired.policy.protection
    return protection_differs or mine.orphans != desired.states_orphan


def _retains_keys(mine: Holding, desired: Desired) -> bool:
    """Whether a ConfigMap or Secret of an instance still has keys that are no longer rendered. See also `keeps_keys`."""
    options = desired.write_options
    return options.retain and options.repair and has_dropped_keys(desired.manifest, mine.data_keys)


def keeps_keys(mine: Holding, desired: Desired) -> bool:
    """Whether keys that are no longer rendered must stay, because nothing was edited since the upgrade."""
    return desired.write_options.kept_values is not None and _retains_keys(mine, desired)
