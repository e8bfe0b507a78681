"""Reads `metadata.managedFields` to find which parents manage an object and which fields they own.

A parent manages an object if its field manager's Apply entry owns the parent label. The label alone could have been copied. A
"holder" identifies one parent as `<field manager prefix>/<kind>/<uid>`. For most kinds, the holder is the field manager itself,
so `Parent.manager`, `Holding.manager` and the arguments for them contain a holder. `field_manager` gives the name that is sent.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import field, replace
from functools import cache
from typing import Any

from copyhold.apis.instance_keys import STRICT
from copyhold.apis.kind import EVERY, find, parents
from copyhold.apis.meta import (
    GROUP,
    LINEAGE_PREFIX,
    LISTS_PREFIX,
    ORIGIN_PREFIX,
    ORPHAN_PREFIX,
    ORPHANED,
    OVERRIDDEN_PREFIX,
    PARENT_PREFIX,
    PROTECTED,
    TAKEN_FROM,
    TARGET_PREFIX,
    Manifest,
    split_api_version,
)
from copyhold.apis.values import value_class
from copyhold.policy.kube.deep_json import decode_json
from copyhold.policy.ssa.field_sets import Fields, fields_of, key_of
from copyhold.policy.ssa.fields import at
from copyhold.policy.ssa.lineage import fingerprint
from copyhold.policy.ssa.origin import (
    Origin,
    display_title,
    forgeable_annotations,
    origins,
    permits_without_origin,
    protection_in,
)
from copyhold.policy.ssa.payload import KEEP, digest_of, is_mark
from copyhold.policy.ssa.retention import Retention, retention_of
from copyhold.policy.ssa.writers import Writer, applied_by_parents, clients, writers_of

MANAGER_PREFIX = f"{GROUP}/"

MANAGER_LENGTH = 128
"""The API server's limit for the name of a field manager."""

UID_LENGTH = 36

DATA_FIELDS = ("data", "binaryData")
"""The maps with the content of a ConfigMap or Secret."""

_OWNED_DATA = tuple(f"f:{name}" for name in DATA_FIELDS)


def field_manager(holder: str) -> str:
    """The field manager of a holder. It is the holder itself, unless all objects of its kind share one (`Kind.field_manager`)."""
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
    """The display name of an owner of the Python library that manages this object."""
    _, group, kind, uid = holder.split("/")
    title = next((one.title for one in origins(manifest["metadata"]) if one.parent == uid and one.title), "")
    return display_title(title) or f"a {kind}.{group}"


@cache
def _shared_managers() -> dict[str, str]:
    """Map each field manager that all objects of a kind share to that kind in lower case."""
    return {kind.field_manager: kind.kind.lower() for kind in parents(EVERY) if kind.field_manager != GROUP}


@value_class
class Holding:
    """One parent's ownership of an object, as proven by managedFields."""

    manager: str  # the holder: copyhold.dev/<kind>/<uid>
    mark: str  # "created" or "adopted": the value of its parent label
    fields: str  # digest of its managedFields entry: the fields, and when an apply last changed the object
    protection: str = ""  # `policy.protection` according to its origin annotation; "" if it has none
    lists: bool = False  # it has merged entries into lists (`policy.mergeLists`)
    data_keys: int = field(default=0, compare=False)  # how many keys it owns in DATA_FIELDS
    orphans: bool = field(default=False, compare=False)  # a library's owner with `deletion: Orphan`; the index omits it
    keeps: bool = False  # `copyhold release --delete` must keep the object
    lineage: str = ""  # the fingerprint of its lineage annotation
    protects: bool = False  # it has `policy.protect`, or is the instance of a strict Template
    co_owned: bool = False  # it protects the object, and another field manager owns one of its fields too
    exception_record: str = ""  # the fingerprint of a permit's record of the values that it has overridden
    title: str = field(default="", compare=False)  # the parent's name in messages; only in `Item.higher` and `Item.lower`

    @property
    def parent(self) -> str:
        """The UID of the parent."""
        return self.manager.rpartition("/")[2]

    @property
    def manager_prefix(self) -> str:
        """The holder without the UID: field manager and kind."""
        return self.manager.rpartition("/")[0]


@value_class
class Live:
    """The metadata of a live object that decisions need."""

    uid: str
    version: str
    terminating: bool = False
    holdings: tuple[Holding, ...] = ()
    finalizers: tuple[str, ...] = ()
    controller: str = ""  # the UID in its controller owner reference
    origins: tuple[Origin, ...] = field(default=(), compare=False)  # only if the object was read; the index omits them
    lists: bool = field(default=False, compare=False)  # only if it was read: any parent has merged entries into lists
    has_forgeable_annotations: bool = False  # see `forgeable_annotations`
    retention: Retention = Retention.DELETE  # only instances act on it
    generation: int = field(default=0, compare=False)  # only if the object was read or written; the index omits it
    replications: tuple[str, ...] = field(default=(), compare=False)  # only if it was read: see `replication_of`
    foreign_reference: bool = field(default=False, compare=False)  # only if it was read: a non-parent client set `controller`
    orphaned: bool = False  # it has the label ORPHANED
    taken_from: str = ""  # the value of the annotation TAKEN_FROM
    writers: tuple[Writer, ...] = ()  # the other clients, if it counts as created by a parent
    pending_owners: tuple[str, ...] = field(default=(), compare=False)  # only if it was read: see `pending_owners_in`
    appliers: tuple[str, ...] = field(default=(), compare=False)  # only if it was read: see `applied_by`
    permits_without_origin: tuple[str, ...] = field(default=(), compare=False)  # only if it was read

    def held_by(self, manager: str) -> Holding | None:
        """The holding of this holder, if managedFields prove one."""
        for holding in self.holdings:
            if holding.manager == manager:
                return holding
        return None

    def others(self, manager: str) -> tuple[Holding, ...]:
        """The holdings of the other parents."""
        return tuple(holding for holding in self.holdings if holding.manager != manager)


def observe(manifest: Manifest) -> Live:
    """Read the metadata of a live object."""
    live, metadata = summarize(manifest), manifest["metadata"]
    return replace(
        live,
        origins=tuple(origins(metadata)),
        lists=any(key.startswith(LISTS_PREFIX) for key in metadata.get("annotations") or ()),
        has_forgeable_annotations=bool(forgeable_annotations(metadata)),
        replications=tuple(filter(None, map(replication_of, metadata.get("managedFields") or ()))),
        permits_without_origin=tuple(permits_without_origin(metadata)),
        pending_owners=pending_owners_in(metadata),
        appliers=tuple(applied_by(manifest)),
        foreign_reference=bool(live.controller) and _others_refer(metadata, live.controller),
    )


def summarize(manifest: Manifest) -> Live:
    """The part of `observe` that a record and the index need. It is not enough to decide about an object of another owner."""
    metadata = manifest["metadata"]
    holdings = tuple(_holdings(metadata))
    controller = (controller_of(manifest) or {}).get("uid", "") if "ownerReferences" in metadata else ""
    has_other_entries = len(metadata.get("managedFields") or ()) > len(holdings)
    return Live(
        uid=metadata["uid"],
        version=metadata["resourceVersion"],
        terminating="deletionTimestamp" in metadata,
        holdings=holdings,
        finalizers=tuple(metadata.get("finalizers") or ()),
        controller=controller,
        retention=retention_of(metadata),
        generation=metadata.get("generation", 0),
        orphaned=ORPHANED in (metadata.get("labels") or ()),
        taken_from=(metadata.get("annotations") or {}).get(TAKEN_FROM, "")[: 2 * MANAGER_LENGTH],
        writers=_writers(manifest, holdings, controller) if has_other_entries else (),
    )


def _writers(manifest: Manifest, holdings: Iterable[Holding], controller: str) -> tuple[Writer, ...]:
    creators = [hold.parent for hold in holdings if hold.mark == "created" and hold.manager.startswith(MANAGER_PREFIX)]
    if not creators or not clients(manifest):
        return ()
    return writers_of(manifest, applied_by_parents(manifest), is_child=controller in creators)


def pending_owners_in(metadata: Manifest) -> tuple[str, ...]:
    """The parents that have inherited fields of an object, and have not applied it yet."""
    entries = filter(_is_apply_entry, metadata.get("managedFields") or ())
    parents = (entry for entry in entries if entry.get("manager", "").startswith(MANAGER_PREFIX))
    return tuple(entry["manager"] for entry in parents if not any(is_mark(key_of(field)) for field in _metadata_fields(entry)))


def _metadata_fields(entry: Manifest) -> Fields:
    return fields_of({"fieldsV1": {"f:metadata": at(entry, ("fieldsV1", "f:metadata")) or {}}})


def reference_path(uid: str) -> tuple[str, ...]:
    """The path of an owner reference in a field set."""
    return "f:metadata", "f:ownerReferences", f'k:{{"uid":"{uid}"}}'


def _others_refer(metadata: Manifest, uid: str) -> bool:
    others = (entry for entry in metadata.get("managedFields") or () if not entry.get("manager", "").startswith(MANAGER_PREFIX))
    return any(at(entry, ("fieldsV1", *reference_path(uid))) is not None for entry in others)


def replication_of(entry: Manifest) -> str:
    """The prefix that identifies a Capsule replication, if this is one of its Apply entries, and otherwise ""."""
    manager: str = entry.get("manager", "")
    return manager.partition("/")[0] if manager.endswith("/") and _is_apply_entry(entry) else ""


def controller_of(manifest: Manifest) -> Manifest | None:
    """The owner reference with `controller: true`. An object has at most one."""
    owners = manifest["metadata"].get("ownerReferences") or ()
    return next((owner for owner in owners if owner.get("controller")), None)


def _holdings(metadata: Manifest) -> Iterator[Holding]:
    labels, annotations = metadata.get("labels") or {}, metadata.get("annotations") or {}
    entries = metadata.get("managedFields") or ()
    for entry in entries:
        if not _is_apply_entry(entry):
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
                stated = annotations.get(f"{ORPHAN_PREFIX}{uid}")
                orphans = stated not in (None, KEEP) and is_library(holder)
                applied = fields["f:metadata"].get("f:annotations", ())
                keeps = stated == KEEP and f"f:{ORPHAN_PREFIX}{uid}" in applied
                lineage = annotations.get(f"{LINEAGE_PREFIX}{uid}", "") if f"f:{LINEAGE_PREFIX}{uid}" in applied else ""
                # The time counts too, because a late apply from before a crash may change only the values of the same fields.
                digest = digest_of([fields, entry.get("time")])
                if holder.startswith(MANAGER_PREFIX):
                    protects = PROTECTED in labels and f"{TARGET_PREFIX}{uid}" in annotations
                else:
                    protects = f"f:{STRICT}" in owned
                co_owned = protects and len(entries) > 1 and _is_co_owned(entry, entries)
                yield Holding(
                    holder,
                    labels[label],
                    digest,
                    protection,
                    lists,
                    keys,
                    orphans,
                    keeps,
                    fingerprint(lineage),
                    protects,
                    co_owned,
                    fingerprint(annotations.get(f"{OVERRIDDEN_PREFIX}{uid}", "")),
                )


def _is_co_owned(entry: Manifest, entries: Iterable[Manifest]) -> bool:
    return any(_overlap(entry["fieldsV1"], other.get("fieldsV1") or {}) for other in entries if other is not entry)


def _overlap(first: Manifest, second: Manifest) -> bool:
    """Whether two field sets have a common member."""
    common = first.keys() & second.keys()
    return any(not (first[key] and second[key]) or _overlap(first[key], second[key]) for key in common)


def _holders(manager: str, labels: Manifest) -> Sequence[str]:
    """The holders of a managedFields entry. For a shared field manager, they are derived from the parent labels that it owns."""
    if manager.startswith(MANAGER_PREFIX):
        return (manager,) if manager.count("/") == 2 or is_library(manager) else ()
    if manager not in _shared_managers():
        return ()
    prefix = f"f:{PARENT_PREFIX}"
    return [f"{manager}/{_shared_managers()[manager]}/{label[len(prefix) :]}" for label in labels if label.startswith(prefix)]


def applied_by(manifest: Manifest) -> Iterator[str]:
    """The holders of all managedFields entries of an object, even those whose parent label is missing."""
    for entry in manifest["metadata"].get("managedFields") or ():
        labels = (entry.get("fieldsV1") or {}).get("f:metadata", {}).get("f:labels", {})
        yield from _holders(entry.get("manager", ""), labels)


def _is_apply_entry(entry: Manifest) -> bool:
    return entry.get("operation") == "Apply" and not entry.get("subresource")


def entry_of(manifest: Manifest, manager: str) -> Manifest | None:
    """The `fieldsV1` of this holder's Apply entry, even if its parent label is missing."""
    sent = field_manager(manager)
    for entry in manifest["metadata"].get("managedFields") or ():
        if entry.get("manager") == sent and _is_apply_entry(entry):
            return entry.get("fieldsV1") or {}
    return None


def extract(manifest: Manifest, fields: Manifest) -> Manifest:
    """The part of a live object that a field set owns, like the extraction in structured-merge-diff.

    Keys have the forms `f:<field>`, `k:<key of an associative list>` and `v:<value of a set>`. `.` is the node itself.
    """
    owned = extract_at(manifest, fields) if fields else {}
    return {"apiVersion": manifest["apiVersion"], "kind": manifest["kind"], **owned}


def extract_at(value: Any, fields: Manifest) -> Any:
    """The owned part of a value. A leaf of the field set owns everything below it."""
    inner = {key: nested for key, nested in fields.items() if key != "."}
    if not inner:
        return value
    if isinstance(value, dict):
        owned = ((key[2:], nested) for key, nested in inner.items() if key.startswith("f:"))
        return {name: extract_at(value[name], nested) for name, nested in owned if name in value}
    if isinstance(value, list):
        return [extract_at(item, nested) for item in value for key, nested in inner.items() if is_item(item, key)]
    return value


def is_item(item: Any, key: str) -> bool:
    """Whether a `k:` or `v:` key of a field set names this entry of a list."""
    wanted: Any = decode_json(key[2:]) if key[:2] in ("k:", "v:") else None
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
    """The operations that test and remove one finalizer. There are none if it is absent."""
    finalizers = manifest["metadata"].get("finalizers") or []
    if finalizer not in finalizers:
        return []
    path = f"/metadata/finalizers/{finalizers.index(finalizer)}"
    return [{"op": "test", "path": path, "value": finalizer}, {"op": "remove", "path": path}]


def pointer(path: Iterable[str]) -> str:
    """The JSON pointer for a path."""
    return "".join(f"/{_escape(key)}" for key in path)


def _escape(key: str) -> str:
    return key.replace("~", "~0").replace("/", "~1")
