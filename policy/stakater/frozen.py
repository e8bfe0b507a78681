"""Finds the namespaces in which an instance is frozen: its targets were applied once and are not updated or repaired."""

from collections.abc import Collection, Iterable, Mapping

from copyhold.apis.intent import Family, Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.tenancy import Tenancy, in_scope, terminating

DEPLOYED = "Deployed"
"""The v1 status of a namespace in which all targets are applied."""


def frozen_namespaces(
    parent: Parent, intent: Intent, template: Manifest | None, spaces: Mapping[str, Manifest]
) -> frozenset[str]:
    """The units whose targets are left unchanged. Nothing is rendered, planned or repaired in them.

    A v1 or legacy instance without `sync` is frozen in each namespace that is Deployed. A v2
    instance is frozen after one successful apply, while its Template's drift mode is off. If the Template is missing, the
    mode is unknown, so nothing is frozen and nothing is rendered.

    The caller must exclude the units that are no longer selected, because their targets are pruned. `spaces` has the existing
    namespaces. A namespace that was recreated with the same name is not frozen, because it has none of the old targets.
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
    """Whether this rendering may be the last.

    For v2, this is true until the first successful apply, because the drift mode may now be off.
    """
    if intent.instance is None:
        return False
    return not parent.status.get("firstAppliedAt") if intent.family is Family.V2 else not intent.instance.sync


def _deployed(parent: Parent, spaces: Mapping[str, Manifest]) -> frozenset[str]:
    if parent.kind.namespaced:
        return frozenset({parent.namespace}) if parent.status.get("status") == DEPLOYED else frozenset()
    entries = parent.status.get("deployedNamespaces") or {}
    deployed = {name: entry for name, entry in entries.items() if entry.get("status") == DEPLOYED}
    return frozenset(name for name, entry in deployed.items() if _is_same_namespace(entry, spaces.get(name)))


def deployed_by_template_operator(parent: Parent) -> frozenset[str]:
    """The namespaces of a cluster-scoped instance that only Template Operator has deployed to. Its entries have no UID."""
    entries = (parent.status.get("deployedNamespaces") or {}) if not parent.kind.namespaced else {}
    return frozenset(name for name, one in entries.items() if one.get("status") == DEPLOYED and not one.get("uid"))


def left_by_template_operator(parent: Parent, intent: Intent, world: Tenancy) -> list[str]:
    """The namespaces in which Template Operator's objects are pruned, because they do not match the selector.

    Only the user's selector may cause that, and no rule of Copyhold: a reserved namespace that matches keeps its objects.
    Raises Invalid if the selector is missing, because Template Operator does not document what that selects.
    """
    deployed = deployed_by_template_operator(parent)
    left = deselected(deployed, {name for name in deployed if in_scope(intent, world, name)}, world.namespaces)
    if left and parent.object["spec"].get("selector") is None:
        fault = f"a missing selector selects nothing, but Template Operator has deployed to namespaces such as {left[0]}"
        remedy = "set spec.selector, to {} for all namespaces; Copyhold then deletes the objects in those that do not match"
        raise Invalid(Reason.INVALID, f"{parent}: {fault}: {remedy}")
    return left


def deselected(deployed: Iterable[str], units: Collection[str], spaces: Mapping[str, Manifest]) -> list[str]:
    """The deployed namespaces that are no longer selected. Terminating and deleted ones are skipped, as they need no pruning."""
    return sorted(name for name in deployed if name not in units and name in spaces and not terminating(spaces[name]))


def _is_same_namespace(entry: Manifest, space: Manifest | None) -> bool:
    """Compare the namespace with the UID in the status entry. Template Operator's entries have no UID, and always match."""
    return space is None or entry.get("uid") in (None, space["metadata"].get("uid"))


def mode(template: Manifest) -> str:
    """The drift mode of a v2 Template: off, revert or strict."""
    return ((template.get("spec") or {}).get("sync") or {}).get("mode") or "off"
