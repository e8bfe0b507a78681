"""The format number of a status, and the old behaviours that wait for an edit. `policy.upgrade.migrate` lists those."""

from collections.abc import Container
from enum import StrEnum

from copyhold.apis.meta import Manifest

FORMAT = "format"
CURRENT_FORMAT = {FORMAT: 8}
"""The field that each write adds. A converted status lacks it until it is written."""

WAITS_FOR_EDIT = "waitsForEdit"


class OldBehaviour(StrEnum):
    """What an object keeps doing after an upgrade, at most until its next edit."""

    STRICT_WAITS = "StrictWaits"  # until it is Ready, it waits for every failure of a dependency, and replaces no binding
    SKIPS_NAMED_SYSTEM_NAMESPACES = "SkipsNamedSystemNamespaces"
    SKIPS_SELECTED_SYSTEM_NAMESPACES = "SkipsSelectedSystemNamespaces"
    # The first reconcile moves these two into the records of the targets.
    KEEPS_DEPARTED_TARGETS = "KeepsDepartedTargets"
    KEEPS_DEPARTED_TARGETS_IN_TENANT = "KeepsDepartedTargetsInTenant"
    ALLOWS_NO_NAMESPACE = "AllowsNoNamespace"  # a v2 Template with an empty `targetNamespaces.explicit`
    KEEPS_DROPPED_KEYS = "KeepsDroppedKeys"
    NESTS_LISTS = "NestsLists"
    RENDERS_OFFLINE = "RendersOffline"


_ENDS_WITH_TEMPLATE = frozenset({OldBehaviour.KEEPS_DROPPED_KEYS, OldBehaviour.NESTS_LISTS, OldBehaviour.RENDERS_OFFLINE})


def keeps(manifest: Manifest, behaviour: OldBehaviour, template: Manifest | None = None) -> bool:
    """Whether an object has this old behaviour. `template` is the Template of an instance."""
    return any(entry["behaviour"] == behaviour for entry in _unedited(manifest, template))


def still_waiting(manifest: Manifest, template: Manifest | None = None, ended: Container[str] = ()) -> Manifest:
    """The field for the next status, or an empty map. The first rendering stores the generation of the Template."""
    entries = [entry for entry in _unedited(manifest, template) if entry["behaviour"] not in ended]
    return {WAITS_FOR_EDIT: entries} if entries else {}


def _unedited(manifest: Manifest, template: Manifest | None) -> list[Manifest]:
    entries = []
    for entry in (manifest.get("status") or {}).get(WAITS_FOR_EDIT) or ():
        current = {"generation": manifest["metadata"].get("generation", 0)}
        if template is not None and entry["behaviour"] in _ENDS_WITH_TEMPLATE:
            current["templateGeneration"] = template["metadata"].get("generation", 0)
        if all(entry.get(name, value) == value for name, value in current.items()):
            entries.append(entry | current)
    return entries
