"""Reads `metadata.managedFields` to find which parents manage an object and which fields they own.

A parent manages an object if its field manager's Apply entry owns the parent label. The label alone could have been copied.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from typing import Any

import orjson

from apis.kind import EVERY, find, parents
from apis.meta import (
    GROUP,
    LISTS_PREFIX,
    MANAGED,
    ORIGIN_PREFIX,
    ORPHAN_PREFIX,
    PARENT_PREFIX,
    PROTECTED,
    TARGET_PREFIX,
    Manifest,
    split_api_version,
)
from apis.stakater.marks import INSTANCE_KEYS, OUTPUT_FINALIZER, STRICT
from apis.values import value_class
from policy.ssa.fields import at
from policy.ssa.origin import Origin, origins, protection_in, unguarded
from policy.ssa.payload import digest_of, is_mark
from policy.ssa.retention import Retention, retention_of

MANAGER_PREFIX = f"{GROUP}/"

MANAGER_LENGTH = 128
"""The API server's limit for the name of a field manager."""

UID_LENGTH = 36

DATA_FIELDS = ("data", "binaryData")
"""The maps with the content of a ConfigMap or Secret."""

_OWNED_DATA = tuple(f"f:{name}" for name in DATA_FIELDS)


def field_manager(holder: str) -> str:
    """The field manager that a holder sends: itself, unless its kind shares one among all its objects (`Kind.field_manager`)."""
    return holder if holder.startswith(MANAGER_PREFIX) else holder.partition("/")[0]


def library_prefix(group: str, kind: str) -> str:
    """`Kind.field_manager` for an owner of the Python library. A group that would exceed the limit is shortened."""
    room = MANAGER_LENGTH - len(f"{MANAGER_PREFIX}/{kind}/") - UID_LENGTH
    return MANAGER_PREFIX + (group if len(group) <= room else f"{group[: room - 9]}-{digest_of(group)[:8]}")


def is_library(holder: str) -> bool:
    """Whether a holder is an owner of the Python library: `copyhold.dev/<group>/<kind>/<uid>`."""
    return holder.startswith(MANAGER_PREFIX) and holder.count("/") == 3


def may_exist(holder: str, exists: Callable[[str], bool]) -> bool:
    """Whether a holder counts as existing. The controller does not watch the library's owners, so those always do."""
    return is_library(holder) or exists(holder.rpartition("/")[2])


def library_title(manifest: Manifest, holder: str) -> str:
    """How messages name an owner of the Python library that manages this object."""
    _, group, kind, uid = holder.split("/")
    title = next((one.title for one in origins(manifest["metadata"]) if one.parent == uid and one.title), "")
    return title.replace("//", "/").replace("/", " ", 1) or f"a {kind}.{group}"


@cache
def _sharing() -> dict[str, str]:
    """The field managers that all objects of a kind share, and the kind in lower case."""
    return {kind.field_manager: kind.kind.lower() for kind in parents(EVERY) if kind.field_manager != GROUP}


@value_class
class Holding:
    """One parent's proven hold on an object."""

    manager: str  # the holder: copyhold.dev/<kind>/<uid>
    mark: str  # "created" or "adopted": what that parent applied
    fields: str  # digest of its managedFields entry: the fields, and when an apply last changed the object
    protection: str = ""  # `policy.protection` according to its origin annotation; "" if it has none
    lists: bool = False  # it has merged entries into lists (`policy.mergeLists`)
    data_keys: int = field(default=0, compare=False)  # how many keys it owns in DATA_FIELDS
    orphans: bool = field(default=False, compare=False)  # see `Desired.states_orphan`; the index omits it

    @property
    def parent(self) -> str:
        """The UID of the parent."""
        return self.manager.rpartition("/")[2]

    @property
    def house(self) -> str:
        """The holder without the UID: field manager and kind."""
        return self.manager.rpartition("/")[0]


@value_class
class Live:
    """What is there, as far as deciding needs it: metadata only."""

    uid: str
    version: str
    terminating: bool = False
    holdings: tuple[Holding, ...] = ()
    finalizers: tuple[str, ...] = ()
    controller: str = ""  # the UID in its controller owner reference
    origins: tuple[Origin, ...] = field(default=(), compare=False)  # only if the object was read; the index omits them
    lists: bool = field(default=False, compare=False)  # the same: any parent, proven or not, has merged entries into lists
    unguarded: bool = False  # it has origin annotations that any user may have written
    retention: Retention = Retention.DELETE  # only v2 instances act on it
    generation: int = field(default=0, compare=False)  # only if the object was read or written; the index omits it
    replications: tuple[str, ...] = field(default=(), compare=False)  # the same: see `replication_of`
    foreign_reference: bool = field(default=False, compare=False)  # the same: a client that is no parent has set `controller`

    def held_by(self, manager: str) -> Holding | None:
        """The hold of this manager, if it is proven."""
        for holding in self.holdings:
            if holding.manager == manager:
                return holding
        return None

    def others(self, manager: str) -> tuple[Holding, ...]:
        """The proven holds of other parents."""
        return tuple(holding for holding in self.holdings if holding.manager != manager)


def observe(manifest: Manifest) -> Live:
    """Read the metadata of a live object."""
    live, metadata = summarize(manifest), manifest["metadata"]
    return replace(
        live,
        origins=tuple(origins(metadata)),
        lists=any(key.startswith(LISTS_PREFIX) for key in metadata.get("annotations") or ()),
        unguarded=bool(unguarded(metadata)),
        replications=tuple(filter(None, map(replication_of, metadata.get("managedFields") or ()))),
        foreign_reference=bool(live.controller) and _others_refer(metadata, live.controller),
    )


def summarize(manifest: Manifest) -> Live:
    """The part of `observe` that a record and the index need. It is not enough to decide about an object of another owner."""
    metadata = manifest["metadata"]
    return Live(
        uid=metadata["uid"],
        version=metadata["resourceVersion"],
        terminating="deletionTimestamp" in metadata,
        holdings=tuple(_holdings(metadata)),
        finalizers=tuple(metadata.get("finalizers") or ()),
        controller=(controller_of(manifest) or {}).get("uid", "") if "ownerReferences" in metadata else "",
        retention=retention_of(metadata),
        generation=metadata.get("generation", 0),
    )


def reference_path(uid: str) -> tuple[str, ...]:
    """The path of an owner reference in a field set."""
    return "f:metadata", "f:ownerReferences", f'k:{{"uid":"{uid}"}}'


def _others_refer(metadata: Manifest, uid: str) -> bool:
    others = (entry for entry in metadata.get("managedFields") or () if not entry.get("manager", "").startswith(MANAGER_PREFIX))
    return any(at(entry, ("fieldsV1", *reference_path(uid))) is not None for entry in others)


def replication_of(entry: Manifest) -> str:
    """The prefix that identifies a Capsule replication, if this is one of its Apply entries, and otherwise ""."""
    manager: str = entry.get("manager", "")
    return manager.partition("/")[0] if manager.endswith("/") and _applies(entry) else ""


def controller_of(manifest: Manifest) -> Manifest | None:
    """The owner reference of its controller; an object has one at most."""
    owners = manifest["metadata"].get("ownerReferences") or ()
    return next((owner for owner in owners if owner.get("controller")), None)


def _holdings(metadata: Manifest) -> Iterator[Holding]:
    labels, annotations = metadata.get("labels") or {}, metadata.get("annotations") or {}
    for entry in metadata.get("managedFields") or ():
        if not _applies(entry):
            continue
        fields = entry.get("fieldsV1") or {}
        owned = fields.get("f:metadata", {}).get("f:labels", {})
        for holder in _holders(entry.get("manager", ""), owned):
            uid = holder.rpartition("/")[2]
            label = f"{PARENT_PREFIX}{uid}"
            if label in labels and f"f:{label}" in owned:
                protection, lists = (
                    protection_in(annotations.get(f"{ORIGIN_PREFIX}{uid}", "")),
                    f"{LISTS_PREFIX}{uid}" in annotations,
                )
                keys = sum([len(own) - ("." in own) for name in _OWNED_DATA if (own := fields.get(name))])
                orphans = f"{ORPHAN_PREFIX}{uid}" in annotations and is_library(holder)
                # The time: an apply of ours that we do not know of (sent before a crash, landing late) may change values alone.
                yield Holding(holder, labels[label], digest_of([fields, entry.get("time")]), protection, lists, keys, orphans)


def _holders(manager: str, labels: Manifest) -> Sequence[str]:
    """The parents for whom an entry may speak: the one whose own manager it is, or those whose labels a shared one owns."""
    if manager.startswith(MANAGER_PREFIX):
        return (manager,) if manager.count("/") == 2 or is_library(manager) else ()
    if manager not in _sharing():
        return ()
    prefix = f"f:{PARENT_PREFIX}"
    return [f"{manager}/{_sharing()[manager]}/{label[len(prefix) :]}" for label in labels if label.startswith(prefix)]


def applied_by(manifest: Manifest) -> Iterator[str]:
    """The parents whose entries an object has, proven or not; of those that share a manager, whose label its entry owns."""
    for entry in manifest["metadata"].get("managedFields") or ():
        labels = (entry.get("fieldsV1") or {}).get("f:metadata", {}).get("f:labels", {})
        yield from _holders(entry.get("manager", ""), labels)


def _applies(entry: Manifest) -> bool:
    return entry.get("operation") == "Apply" and not entry.get("subresource")


def entry_of(manifest: Manifest, manager: str) -> Manifest | None:
    """The `fieldsV1` of this holder's Apply entry, proven or not."""
    sent = field_manager(manager)
    for entry in manifest["metadata"].get("managedFields") or ():
        if entry.get("manager") == sent and _applies(entry):
            return entry.get("fieldsV1") or {}
    return None


def extract(manifest: Manifest, fields: Manifest) -> Manifest:
    """The part of a live object that a field set owns (structured-merge-diff's extraction).

    Sets are written as `f:<field>`, `k:<key of an associative list>`, `v:<value of a set>`; `.` owns the place itself.
    """
    owned = extract_at(manifest, fields) if fields else {}
    return {"apiVersion": manifest["apiVersion"], "kind": manifest["kind"], **owned}


def extract_at(value: Any, fields: Manifest) -> Any:
    """The owned part of a value; a leaf of the field set owns all that is below it."""
    inner = {key: nested for key, nested in fields.items() if key != "."}
    if not inner:
        return value
    if isinstance(value, dict):
        owned = ((key[2:], nested) for key, nested in inner.items() if key.startswith("f:"))
        return {name: extract_at(value[name], nested) for name, nested in owned if name in value}
    if isinstance(value, list):
        return [extract_at(item, nested) for key, nested in inner.items() for item in value if is_item(item, key)]
    return value


def is_item(item: Any, key: str) -> bool:
    """Whether a `k:` or `v:` key of a field set names this entry of a list."""
    wanted: Any = orjson.loads(key[2:]) if key[:2] in ("k:", "v:") else None
    if key.startswith("k:"):
        return isinstance(item, dict) and all(item.get(name) == part for name, part in wanted.items())
    return key.startswith("v:") and bool(item == wanted)


def paths(fields: Manifest, prefix: str = "") -> Iterator[str]:
    """The leaves of a field set as readable paths: `.data.a`, `.spec.ports[port=80].name`."""
    for key, nested in fields.items():
        if key == ".":
            continue
        path = f"{prefix}.{key[2:]}" if key.startswith("f:") else f"{prefix}[{key[2:]}]"
        yield from paths(nested, path) if any(inner != "." for inner in nested) else (path,)


def orphan_patch(manifest: Manifest, manager: str, *, exists: Callable[[str], bool]) -> list[Manifest]:
    """The JSON patch that drops our marks and our managedFields entry and leaves the content; `manager` is the holder that goes.

    Marks that several parents share go with the last of them, and so does what v2 lets nobody else take off. `exists` says
    whether the parent with a UID still lives: marks of the dead bind nobody. The patch tests the resourceVersion, so it is only
    applied to the object that was looked at.
    """
    metadata = manifest["metadata"]
    others = [hold for hold in observe(manifest).others(manager) if may_exist(hold.manager, exists)]
    staying = _Staying(frozenset(hold.parent for hold in others), metadata.get("annotations") or {})
    operations: list[Manifest] = [{"op": "test", "path": "/metadata/resourceVersion", "value": metadata["resourceVersion"]}]
    for place in ("labels", "annotations"):
        gone = (key for key in metadata.get(place) or {} if is_mark(key) and not staying.need(key))
        operations.extend({"op": "remove", "path": f"/metadata/{place}/{_escape(key)}"} for key in gone)
    sent = field_manager(manager)
    if any(field_manager(hold.manager) == sent for hold in others):
        return operations
    if sent != manager:
        operations.extend(_let_loose(manifest))
    entries = metadata.get("managedFields") or []
    for index in reversed(range(len(entries))):
        if entries[index].get("manager") == sent:
            operations.append({"op": "test", "path": f"/metadata/managedFields/{index}/manager", "value": sent})
            operations.append({"op": "remove", "path": f"/metadata/managedFields/{index}"})
    return operations


def _let_loose(manifest: Manifest) -> list[Manifest]:
    """The operations that remove the labels, the annotation and the finalizer of a v2 instance from its target."""
    keys = (
        {"op": "remove", "path": pointer(("metadata", place, key))}
        for place in ("labels", "annotations")
        for key in manifest["metadata"].get(place) or {}
        if key == STRICT or key in INSTANCE_KEYS
    )
    return [*keys, *without_finalizer(manifest, OUTPUT_FINALIZER)]


def disowning(manifest: Manifest, holder: str, *, exists: Callable[[str], bool]) -> list[Manifest]:
    """The operations by which garbage collection does not take an object after what a parent gave it: owner references go.

    Those to the parent itself; and to other objects of ours, as a Template, unless another living parent holds the object.
    """
    alone = not any(may_exist(hold.manager, exists) for hold in observe(manifest).others(holder))
    return without_owner(manifest, holder.rpartition("/")[2], copyhold_kinds=alone)


def without_owner(manifest: Manifest, uid: str, *, copyhold_kinds: bool = False) -> list[Manifest]:
    """The operations that remove the owner reference with this UID, and optionally those to all kinds of Copyhold."""
    owners = manifest["metadata"].get("ownerReferences") or []
    operations: list[Manifest] = []
    for index in reversed(range(len(owners))):
        group, _ = split_api_version(owners[index]["apiVersion"])
        if owners[index]["uid"] == uid or (copyhold_kinds and find(group, owners[index]["kind"]) is not None):
            path = f"/metadata/ownerReferences/{index}"
            operations += [{"op": "test", "path": f"{path}/uid", "value": owners[index]["uid"]}, {"op": "remove", "path": path}]
    return operations


def without_finalizer(manifest: Manifest, finalizer: str) -> list[Manifest]:
    """The operations that take one finalizer off, tested; none when it is not there."""
    finalizers = manifest["metadata"].get("finalizers") or []
    if finalizer not in finalizers:
        return []
    path = f"/metadata/finalizers/{finalizers.index(finalizer)}"
    return [{"op": "test", "path": path, "value": finalizer}, {"op": "remove", "path": path}]


@dataclass(frozen=True, slots=True)
class _Staying:
    """The other living parents when one leaves, and the annotations by which they protect."""

    living: frozenset[str]
    annotations: Manifest

    def need(self, mark: str) -> bool:
        """Does this mark stay? Shared ones while somebody applies them, others while their own parent lives."""
        if mark == MANAGED:
            return bool(self.living)
        if mark == PROTECTED:
            return any(f"{TARGET_PREFIX}{uid}" in self.annotations for uid in self.living)
        return mark.rpartition("/")[2] in self.living


def pointer(path: Iterable[str]) -> str:
    """The place of a field as a JSON patch names it."""
    return "".join(f"/{_escape(key)}" for key in path)


def _escape(key: str) -> str:
    return key.replace("~", "~0").replace("/", "~1")
