"""The garbage collector: deletes objects whose owners no longer exist, and handles foreground and orphan deletion.

An owner must be cluster-scoped or in the dependent's namespace. An owner elsewhere counts as absent, and an Event reports this.
Sources: https://kubernetes.io/docs/concepts/architecture/garbage-collection/ and pkg/controller/garbagecollector.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.apiserver.server import ApiServer
from copyhold.manager.embedded.controllers.work import acting, deleting
from copyhold.manager.embedded.storage.lifecycle import FOREGROUND_DELETION, ORPHANING, stamp
from copyhold.manager.embedded.storage.registry import place_of
from copyhold.manager.embedded.storage.store import ChangeType, StoreChange, StoreKey
from copyhold.manager.embedded.storage.target import BACKGROUND, FOREGROUND, ORPHAN, Target

NAME = "generic-garbage-collector"
ABSENT_NAMESPACE = "OwnerRefInvalidNamespace"


@dataclass(slots=True)
class _Owners:
    """The owner UIDs of an object, grouped by the state of the owner."""

    solid: list[str] = field(default_factory=list)  # owners that exist
    waiting: list[str] = field(default_factory=list)  # owners in foreground deletion
    gone: list[str] = field(default_factory=list)
    misplaced: list[Manifest] = field(default_factory=list)  # the references in `gone` whose owner is in another namespace


class Collector:
    """The garbage collector. It tracks owners and dependents by UID."""

    def __init__(self, server: ApiServer) -> None:
        self._server = server
        self._keys: dict[str, StoreKey] = {}
        self._dependents: dict[str, set[StoreKey]] = {}
        self._owner_uids: dict[StoreKey, frozenset[str]] = {}

    # Tracking changes.

    def concerns(self, change: StoreChange) -> Iterable[StoreKey]:
        """Update the ownership graph, and return the objects that the change may affect."""
        stored = change.stored
        metadata = self._server.store.decode(stored)["metadata"]
        uid, key = metadata["uid"], stored.key
        before = self._owner_uids.get(key, frozenset())
        if change.kind is ChangeType.DELETED:
            self._keys.pop(uid, None)
            self._link(key, frozenset())
            return [*self._dependents.get(uid, ()), *self._owners(before)]
        self._keys[uid] = key
        owners = frozenset(each["uid"] for each in metadata.get("ownerReferences") or ())
        self._link(key, owners)
        released = self._owners(before - owners)
        if metadata.get("deletionTimestamp"):
            # Its dependents may have to be deleted first, and its owners may be waiting for it.
            return [key, *self._owners(owners), *released]
        return [key, *released] if owners else released

    def _link(self, key: StoreKey, owners: frozenset[str]) -> None:
        for uid in self._owner_uids.pop(key, frozenset()) - owners:
            known = self._dependents.get(uid)
            if known is not None:
                known.discard(key)
                if not known:
                    del self._dependents[uid]
        for uid in owners:
            self._dependents.setdefault(uid, set()).add(key)
        if owners:
            self._owner_uids[key] = owners

    def _owners(self, uids: Iterable[str]) -> list[StoreKey]:
        return [self._keys[uid] for uid in uids if uid in self._keys]

    # Reconciling.

    def sync(self, key: StoreKey) -> bool:
        """Reconcile one object."""
        live = self._server.store.read(key)
        if live is None:
            return True
        served = self._kind(key)
        if served is None:
            return True  # its CRD was deleted, so it cannot be written
        metadata = live["metadata"]
        if metadata.get("deletionTimestamp"):
            return self._sync_terminating(key, live, served)
        if metadata.get("ownerReferences"):
            self._collect(key, live, served)
        return True

    def _sync_terminating(self, key: StoreKey, live: Manifest, served: Served) -> bool:
        finalizers = live["metadata"].get("finalizers") or ()
        uid = live["metadata"]["uid"]
        if ORPHANING in finalizers:
            for dependent in sorted(self._dependents.get(uid, ())):
                self._remove_owner_references(dependent, [uid])
            self._drop_finalizer(key, served, ORPHANING)
        elif FOREGROUND_DELETION in finalizers:
            self._delete_dependents(key, uid, served)
        return True

    def _delete_dependents(self, key: StoreKey, uid: str, served: Served) -> None:
        blocking = 0
        for dependent in sorted(self._dependents.get(uid, ())):
            live = self._server.store.read(dependent)
            kind = self._kind(dependent)
            if live is None or kind is None:
                continue
            if not live["metadata"].get("deletionTimestamp"):
                self._collect(dependent, live, kind)
            if self._server.store.get(dependent) is not None and _blocks(live, uid):
                blocking += 1
        if not blocking:
            self._drop_finalizer(key, served, FOREGROUND_DELETION)

    def _collect(self, key: StoreKey, live: Manifest, served: Served) -> None:
        """Delete the object if it has no owner left. Otherwise, remove its references to deleted owners."""
        owners = self._classify_owners(key, live)
        for reference in owners.misplaced:
            self._report_invalid_owner(key, live, reference)
        if owners.solid:
            if owners.gone or owners.waiting:
                self._remove_owner_references(key, [*owners.gone, *owners.waiting])
            return
        if not owners.gone and not owners.waiting:
            return
        uid = live["metadata"]["uid"]
        finalizers = live["metadata"].get("finalizers") or ()
        if owners.waiting and self._dependents.get(uid):
            policy = FOREGROUND
        elif ORPHANING in finalizers:
            policy = ORPHAN
        else:
            policy = FOREGROUND if FOREGROUND_DELETION in finalizers else BACKGROUND
        how = deleting(NAME, uid=uid, propagation=policy)
        self._server.verbs.delete(Target(served, key.namespace, key.name), how)

    def _classify_owners(self, key: StoreKey, live: Manifest) -> _Owners:
        owners = _Owners()
        for reference in live["metadata"].get("ownerReferences") or ():
            uid = reference["uid"]
            served = self._server.registry.named(reference["apiVersion"], reference["kind"])
            if served is None or (served.namespaced and not key.namespace):
                # The owner cannot be looked up. Assume that it exists, so that nothing is deleted by mistake.
                owners.solid.append(uid)
                continue
            place = StoreKey(place_of(served), key.namespace if served.namespaced else "", reference["name"])
            owner = self._server.store.read(place)
            if owner is None or owner["metadata"]["uid"] != uid:
                owners.gone.append(uid)
                if uid in self._keys and self._keys[uid].namespace != place.namespace:
                    owners.misplaced.append(reference)
            elif _in_foreground_deletion(owner):
                owners.waiting.append(uid)
            else:
                owners.solid.append(uid)
        return owners

    # Helpers.

    def _kind(self, key: StoreKey) -> Served | None:
        return next((served for served in self._server.registry.stored() if place_of(served) == key.resource), None)

    def _remove_owner_references(self, key: StoreKey, uids: Iterable[str]) -> None:
        served = self._kind(key)
        if served is None or self._server.store.get(key) is None:
            return
        gone = frozenset(uids)

        def without(live: Manifest) -> Manifest:
            kept = [each for each in live["metadata"].get("ownerReferences") or () if each["uid"] not in gone]
            return _with_metadata_list(live, "ownerReferences", kept)

        self._server.verbs.change(Target(served, key.namespace, key.name), without, acting(NAME))

    def _drop_finalizer(self, key: StoreKey, served: Served, finalizer: str) -> None:
        def without(live: Manifest) -> Manifest:
            return _with_metadata_list(
                live, "finalizers", [each for each in live["metadata"].get("finalizers") or () if each != finalizer]
            )

        self._server.verbs.change(Target(served, key.namespace, key.name), without, acting(NAME))

    def _report_invalid_owner(self, key: StoreKey, live: Manifest, reference: Manifest) -> None:
        """Create an Event about an owner reference that points to another namespace."""
        events = self._server.registry.find("", "v1", "events")
        metadata = live["metadata"]
        namespace = key.namespace or "default"
        about = {"apiVersion": live["apiVersion"], "kind": live["kind"], "name": key.name, "uid": metadata["uid"]}
        named = f"[{reference['apiVersion']}/{reference['kind']}, namespace: {key.namespace}, name: {reference['name']}"
        now = stamp(self._server.clock())
        event = {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"name": f"{key.name}.{metadata['uid'][:8]}{reference['uid'][:8]}", "namespace": namespace},
            "involvedObject": about | ({"namespace": key.namespace} if key.namespace else {}),
            "type": "Warning",
            "reason": ABSENT_NAMESPACE,
            "message": f'ownerRef {named}, uid: {reference["uid"]}] does not exist in namespace "{key.namespace}"',
            "source": {"component": "garbage-collector-controller"},
            "firstTimestamp": now,
            "lastTimestamp": now,
            "count": 1,
        }
        name = StoreKey("events", namespace, str(event["metadata"]["name"]))  # type: ignore[index]
        if events is not None and self._server.store.get(name) is None:
            try:
                self._server.verbs.create(Target(events, namespace), event, acting(NAME))
            except StatusError:
                return  # Events are best effort; the namespace may be terminating


def _with_metadata_list(live: Manifest, field_: str, values: list[object]) -> Manifest:
    metadata = {key: value for key, value in live["metadata"].items() if key != field_}
    return live | {"metadata": metadata | ({field_: values} if values else {})}


def _in_foreground_deletion(owner: Manifest) -> bool:
    metadata = owner["metadata"]
    return bool(metadata.get("deletionTimestamp")) and FOREGROUND_DELETION in (metadata.get("finalizers") or ())


def _blocks(dependent: Manifest, uid: str) -> bool:
    references = dependent["metadata"].get("ownerReferences") or ()
    return any(each["uid"] == uid and each.get("blockOwnerDeletion") for each in references)
