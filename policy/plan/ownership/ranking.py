"""Ranks the other parents of an object. A parent is *local* if a tenant can write it; all others belong to the platform.

| This parent | Higher: it never overwrites their fields | Lower: it overwrites their fields |
| --- | --- | --- |
| platform | none | the local parents |
| local | the platform; a strict Template; a permit that has created the object; the protecting parents of another Tenant | none |

The other local parents of a team are its equals. So is a local permit that has the same ServiceAccount, which protection exempts.
Two local permits are equals too, because one may continue the other.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import cache

from copyhold.apis.copyhold.resourcepermit import runner_of
from copyhold.apis.intent import Identity
from copyhold.apis.kind import EVERY, Parent, parents
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.peers import Peer, Precedence
from copyhold.policy.ssa.ownership import MANAGER_PREFIX, Holding
from copyhold.policy.tenancy import Tenancy

ParentOf = Callable[[str], Parent | None]


def with_ranked_peers(item: Item, parent: Parent, account: Identity, parent_of: ParentOf, world: Tenancy) -> Item:
    """The item with ranked peers, including deleted parents. Its peers must be the existing ones."""
    holdings = item.live.others(parent.manager) if item.live else ()
    if not holdings:
        return item

    peers = []
    for hold in holdings:
        other = parent_of(hold.parent)  # None if it is deleted
        if _is_forged(hold, parent, other):
            continue
        precedence = _precedence(hold, item, parent, account, other, world)
        titled = hold if precedence is Precedence.EQUAL else replace(hold, title=_title(hold, other, parent, world))
        peers.append(Peer(titled, exists=hold in item.managed_by, precedence=precedence))
    return replace(item, peers=tuple(peers))


def _precedence(hold: Holding, item: Item, parent: Parent, account: Identity, other: Parent | None, world: Tenancy) -> Precedence:
    if not parent.is_local:
        return Precedence.LOWER if _is_local(hold, other) else Precedence.EQUAL
    is_higher = not _is_local_permit_of(account, other) and _is_higher(hold, item, parent, other, world)
    return Precedence.HIGHER if is_higher else Precedence.EQUAL


def _is_forged(hold: Holding, parent: Parent, other: Parent | None) -> bool:
    """Whether a user has applied the label of a parent under the field manager of another kind."""
    return hold.parent == parent.uid or (other is not None and other.manager != hold.manager)


@cache
def _local_prefixes() -> frozenset[str]:
    """The `Holding.manager_prefix` of the kinds whose objects are all local."""
    local = (kind for kind in parents(EVERY) if kind.namespaced and kind.of_platform is None)
    return frozenset(kind.manager_prefix for kind in local)


def _is_local(hold: Holding, other: Parent | None) -> bool:
    """Whether another parent is local. For a deleted one, only the kind in its field manager can tell."""
    return hold.manager_prefix in _local_prefixes() if other is None else other.is_local


def _is_local_permit_of(account: Identity, other: Parent | None) -> bool:
    """Whether the other parent is a local permit that writes as this ServiceAccount."""
    if other is None or not (other.is_local and other.traits.temporary):
        return False
    return account == runner_of(other.object)


def _is_higher(hold: Holding, item: Item, parent: Parent, other: Parent | None, world: Tenancy) -> bool:
    """Whether another parent takes precedence over a local one. The protection of a deleted parent stays in force."""
    if not _is_local(hold, other):
        return hold.protects or hold in item.managed_by

    # Both parents are local. The other one is higher only while it exists and protects the object.
    if not hold.protects or hold not in item.managed_by:
        return False
    if not hold.manager.startswith(MANAGER_PREFIX):  # the instance of a strict Template
        return True
    if other is not None and other.traits.temporary and hold.mark == "created":  # a permit has created the object
        return not parent.traits.temporary
    return not _is_same_team(parent.namespace, item.key.namespace, world)


def _is_same_team(first: str, second: str, world: Tenancy) -> bool:
    """Whether two namespaces are the same, or belong to the same Tenant."""
    return first == second or (first in world.owner and world.owner[first] == world.owner.get(second))


def _title(hold: Holding, other: Parent | None, parent: Parent, world: Tenancy) -> str:
    """The other parent's name in messages. A local parent does not learn the name of another team's parent."""
    if other is None:
        return f"the {hold.manager_prefix.rpartition('/')[2]} with UID {hold.parent}"
    is_hidden = parent.is_local and other.is_local and not _is_same_team(parent.namespace, other.namespace, world)
    return f"a {other.kind.kind} of another team" if is_hidden else str(other)
