"""Recognises the objects of a Capsule replication that a parent succeeds, and chooses what the parent inherits.

Capsule applies with field managers such as `<prefix>/<namespace>/<tenant>/<origin>/`. Such an entry proves that an object
belongs to a replication. Its labels could have been copied.
"""

from functools import reduce
from string import ascii_lowercase, digits

from copyhold.apis import capsule
from copyhold.apis.meta import Key, Manifest
from copyhold.policy.ssa.entries import Entries, entries_of, union
from copyhold.policy.ssa.field_sets import LABELS, Fields, fields_of
from copyhold.policy.ssa.ownership import reference_path, replication_of
from copyhold.policy.ssa.transfer import Transfer
from copyhold.policy.ssa.writers import without_marks

_LABEL_VALUES = ("replications", "resources", "true")  # other controllers of Capsule use the same keys


def manager_prefix(namespace: str, name: str) -> str:
    """The start of a replication's field managers: the 64-bit FNV-1a hash of its namespace and name, in base 36."""
    data = f"{namespace or 'Cluster'}\0{name}".encode()
    number = reduce(lambda state, byte: (state ^ byte) * 0x100000001B3 % 2**64, data, 0xCBF29CE484222325)
    text = ""
    while number:
        number, digit = divmod(number, 36)
        text = (digits + ascii_lowercase)[digit] + text
    return text


def listed_targets(replication: Manifest) -> dict[Key, bool]:
    """The objects in a replication's status, and whether Capsule created each. The status lists one item for each source."""
    found: dict[Key, bool] = {}
    for item in (replication.get("status") or {}).get("processedItems") or ():
        status = item.get("status") or {}
        namespace = "" if status.get("clusterScoped") else item.get("namespace", "")
        key = Key(item.get("group", ""), item.get("kind", ""), namespace, item.get("name", ""))
        found[key] = found.get(key, False) or status.get("created") is True
    return found


def applied_entries(found: Manifest, prefix: str) -> Entries:
    """The replication's Apply entries on a live object."""
    return [entry for entry in entries_of(found) if replication_of(entry) == prefix]


def applied_fields(found: Manifest, prefix: str) -> Manifest:
    """The set of all fields that the replication has applied."""
    return reduce(union, (entry.get("fieldsV1") or {} for entry in applied_entries(found, prefix)), {})


def replication_marks(found: Manifest, prefix: str) -> Fields:
    """Capsule's labels on an object, and the owner reference to the replication."""
    metadata = found["metadata"]
    labels = (key for key in capsule.REPLICATION_LABELS if (metadata.get("labels") or {}).get(key) in _LABEL_VALUES)
    owners = (owner["uid"] for owner in metadata.get("ownerReferences") or () if _names(owner, prefix))
    return frozenset({(*LABELS, f"f:{key}") for key in labels} | set(map(reference_path, owners)))


def is_replicated(found: Manifest, prefix: str) -> bool:
    """Whether an object still has an entry, a label or the owner reference of the replication."""
    return bool(applied_entries(found, prefix) or replication_marks(found, prefix))


def from_replication(found: Manifest, prefix: str, *, created: bool) -> Transfer:
    """The transfer from the replication. The apply replaces Capsule's protection label, so the object is never unprotected."""
    previous = frozenset(entry["manager"] for entry in applied_entries(found, prefix))

    def passing(entry: Manifest) -> Fields:
        return without_marks(fields_of(entry)) if entry.get("manager") in previous else frozenset()

    taken_from = "Capsule" if created and is_replicated(found, prefix) else ""
    return Transfer(passing, replication_marks(found, prefix), previous, taken_from)


def _names(reference: Manifest, prefix: str) -> bool:
    kind = reference["apiVersion"], reference["kind"]
    return kind == (capsule.API_VERSION, "GlobalTenantResource") and manager_prefix("", reference["name"]) == prefix
