"""Keeps two parents from sharing a target whose name comes from a source selector or an item of `forEach`.

A tenant who can write a source or an item chooses that name, and could otherwise add fields to the target of another parent.
Such a name is *selected*, and one that the spec spells out is *stated*. A stated name of the platform wins over a selected one.
"""

from dataclasses import replace

from copyhold.apis.intent import Creation, Group, Protection
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.record import Record
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.peers import Precedence, Proof
from copyhold.policy.ssa.fields import at
from copyhold.policy.ssa.ownership import Holding


def is_selected(group: Group, manifest: Manifest, *, is_copy: bool) -> bool:
    """Whether a selector or an item can decide the name of a document. A name that the group states itself is fixed."""
    sources = group.copies if is_copy else group.context
    if group.for_each is None and all(query.name or query.copy_name for query in sources):
        return False

    name = at(manifest, ("metadata", "name"))
    if is_copy:
        return name not in (query.copy_name or query.name for query in group.copies)
    return name not in (at(target, ("metadata", "name")) for target in group.targets)


def creators_to_check(item: Item, parent: Parent) -> list[Holding]:
    """The other parents whose records decide whether the object may be shared."""
    desired = item.desired
    if desired is None or item.live is None or not item.peers or not parent.traits.has_groups:
        return []
    has_stated_target = item.live.held_by(parent.manager) is not None and not desired.selected
    if has_stated_target:
        return []
    if desired.own_unit:  # a takeover of the unit's own Namespace would delete it when it is no longer selected
        return []
    if desired.policy.creation is not Creation.MERGE:
        return [hold for hold in item.kept_by if hold.mark == "created"]

    # `creation: Merge` asks for sharing, but a selected name reaches a whole protected object only if that object is the item.
    if not desired.selected or desired.is_own_item:
        return []
    return [hold for hold in item.kept_by if hold.protects and hold.protection != Protection.FIELDS]


def with_creator(item: Item, parent: Parent, hold: Holding, creator: Parent, record: Record) -> Item:
    """Decide between this parent and another parent of the same object, and return the item with the result.

    `hold`, `creator` and `record` belong to the other parent, which has created or adopted the object. If both names are stated,
    the item is unchanged. Otherwise there are three results:
    - `Proof.YIELDS`: this parent takes the object. It must belong to the platform and state the name, and the object must have no
      generated values.
    - No proof: both parents keep the object. This parent must have fields in it already, and the other parent must be local or
      have a selected name.
    - `Proof.EXCLUDES`: in all other cases, this parent may not share the object.
    """
    assert item.desired is not None  # noqa: S101 - see `creators_to_check`
    assert item.live is not None  # noqa: S101
    if not item.desired.selected and not record.selected:
        return item

    # Only a stated name of the platform takes the object, and only if that removes no generated values.
    if item.desired.selected or parent.is_local or record.generated:
        has_equal_claim = item.live.held_by(parent.manager) is not None and (record.selected or creator.is_local)
        return item if has_equal_claim else item.with_proof(Proof.EXCLUDES, hold)

    yielding = replace(hold, title=str(creator))
    peers = (
        replace(peer, holding=yielding, precedence=Precedence.LOWER) if peer.holding == hold else peer for peer in item.peers
    )
    return replace(item, peers=tuple(peers)).with_proof(Proof.YIELDS, hold)
