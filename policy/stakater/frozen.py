"""Finds the namespaces in which an instance is frozen: its targets were applied once and are not updated or repaired."""

from collections.abc import Collection, Iterable, Mapping

from apis.intent import Family, Intent
from apis.kind import Parent
from apis.meta import Manifest
from policy.tenancy import terminating

DEPLOYED = "Deployed"
"""What the status of v1 says of a unit that has got its share."""


def frozen_namespaces(
    parent: Parent, intent: Intent, template: Manifest | None, spaces: Mapping[str, Manifest]
) -> frozenset[str]:
    """The units whose targets are left as they are: nothing is rendered, decided or repaired there.

    Of v1 and its legacy group, without `sync`: what is deployed (specification, 2.4 and 2.5). Of v2, while the Template's drift
    mode is off: what had one clean apply (4.10); without the Template nobody knows its mode: then nothing is frozen, and nothing
    rendered. A unit that is not selected any more is for the caller to leave out: what it was given is taken back.

    `spaces` are the namespaces there are: one that was made anew under its name has nothing of what the one before was given.
    """
    instance = intent.instance
    if instance is None:
        return frozenset()
    match intent.family:
        case Family.V1 | Family.LEGACY:
            return frozenset() if instance.sync else _deployed(parent, spaces)
        case Family.V2:
            once = template is not None and mode(template) == "off" and bool(parent.status.get("firstAppliedAt"))
            return frozenset({parent.namespace}) if once else frozenset()
        case Family.NATIVE:
            return frozenset()


def may_freeze(parent: Parent, intent: Intent) -> bool:
    """May what is rendered now be final? Of v2 that holds until the first clean apply: its Template may just have turned off."""
    if intent.instance is None:
        return False
    return not parent.status.get("firstAppliedAt") if intent.family is Family.V2 else not intent.instance.sync


def _deployed(parent: Parent, spaces: Mapping[str, Manifest]) -> frozenset[str]:
    if parent.kind.namespaced:
        return frozenset({parent.namespace}) if parent.status.get("status") == DEPLOYED else frozenset()
    entries = parent.status.get("deployedNamespaces") or {}
    deployed = {name: entry for name, entry in entries.items() if entry.get("status") == DEPLOYED}
    return frozenset(name for name, entry in deployed.items() if _same(entry, spaces.get(name)))


def of_original(parent: Parent) -> frozenset[str]:
    """The namespaces that the original has deployed an instance of many to, and we never did: its entries tell no UID."""
    entries = (parent.status.get("deployedNamespaces") or {}) if not parent.kind.namespaced else {}
    return frozenset(name for name, one in entries.items() if one.get("status") == DEPLOYED and not one.get("uid"))


def forsaken(deployed: Iterable[str], units: Collection[str], spaces: Mapping[str, Manifest]) -> list[str]:
    """Those of these namespaces that are no units any more. What is in a namespace that ends, or is gone, goes with it."""
    return sorted(name for name in deployed if name not in units and name in spaces and not terminating(spaces[name]))


def _same(entry: Manifest, space: Manifest | None) -> bool:
    """Is it the namespace that the entry speaks of? An entry of the original's says nothing of that."""
    return space is None or entry.get("uid") in (None, space["metadata"].get("uid"))


def mode(template: Manifest) -> str:
    """The drift mode of a Template of v2: off, revert or strict."""
    return ((template.get("spec") or {}).get("sync") or {}).get("mode") or "off"
