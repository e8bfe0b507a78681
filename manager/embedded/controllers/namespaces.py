"""The namespace controller: creates the default objects of a new namespace, and empties a terminating one before deleting it."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.apiserver.server import ApiServer
from copyhold.manager.embedded.controllers.conditions import with_condition
from copyhold.manager.embedded.controllers.work import acting, deleting
from copyhold.manager.embedded.storage.lifecycle import stamp
from copyhold.manager.embedded.storage.registry import place_of
from copyhold.manager.embedded.storage.store import ChangeType, StoreChange, StoreKey
from copyhold.manager.embedded.storage.target import Target

NAMESPACES = "namespaces"
FINALIZER = "kubernetes"
CONTROLLER, ACCOUNTS, PUBLISHER = "namespace-controller", "service-account-controller", "root-ca-cert-publisher"
ROOT_CA = "kube-root-ca.crt"
ROOT_CA_NOTE = (
    "Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal "
    "service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters."
)


@dataclass(slots=True)
class _Remaining:
    """The content that remains in a namespace after one deletion pass."""

    remaining: dict[str, int] = field(default_factory=dict)  # by resource
    finalizers: dict[str, int] = field(default_factory=dict)
    failures: list[str] = field(default_factory=list)


class Namespaces:
    """The namespace controller. `authority` is the PEM CA certificate that it publishes in each namespace."""

    def __init__(self, server: ApiServer, authority: str) -> None:
        self._server = server
        self._authority = authority
        self._ending: set[str] = set()  # uids

    def concerns(self, change: StoreChange) -> Iterable[StoreKey]:
        """Return the namespace if it or one of its default objects changed, or if its content changed during deletion."""
        key = change.stored.key
        if key.resource == NAMESPACES:
            return [key]
        if not key.namespace:
            return ()
        home = StoreKey(NAMESPACES, "", key.namespace)
        namespace = self._server.store.read(home)
        if namespace is None:
            return ()
        ours = key in (_account(key.namespace), _root_ca(key.namespace))
        return [home] if ours or (change.kind is not ChangeType.ADDED and _terminating(namespace)) else ()

    def sync(self, key: StoreKey) -> bool:
        """Reconcile one namespace."""
        namespace = self._server.store.read(key)
        if namespace is None:
            return True
        if not _terminating(namespace):
            self._create_default_objects(key.name)
            return True
        uid = namespace["metadata"]["uid"]
        if uid not in self._ending:
            # Wait briefly, like the real controller, so that clients can still delete the objects that they listed.
            self._ending.add(uid)
            return False
        return self._finalize(key, namespace)

    # Active namespaces.

    def _create_default_objects(self, name: str) -> None:
        store = self._server.store
        if store.get(_account(name)) is None:
            account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default"}}
            self._create(name, "serviceaccounts", account, ACCOUNTS)
        wanted = {"ca.crt": self._authority}
        found = store.read(_root_ca(name))
        if found is None:
            metadata = {"name": ROOT_CA, "annotations": {"kubernetes.io/description": ROOT_CA_NOTE}}
            published = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": wanted}
            self._create(name, "configmaps", published, PUBLISHER)
        elif found.get("data") != wanted:
            target = Target(self._kind("configmaps"), name, ROOT_CA)
            self._server.verbs.change(target, lambda live: live | {"data": wanted}, acting(PUBLISHER))

    def _create(self, namespace: str, plural: str, manifest: Manifest, controller: str) -> None:
        self._server.verbs.create(Target(self._kind(plural), namespace), manifest, acting(controller))

    def _kind(self, plural: str) -> Served:
        served = self._server.registry.find("", "v1", plural)
        assert served is not None  # noqa: S101 - it is built in
        return served

    # Terminating namespaces.

    def _finalize(self, key: StoreKey, namespace: Manifest) -> bool:
        left = self._delete_content(key.name)
        if left.failures or left.remaining:
            self._update_conditions(key, namespace, left)
            # Remaining objects trigger a sync when they are removed. A failed deletion triggers none, so it needs a retry.
            return not left.failures
        finalizers = [each for each in (namespace.get("spec") or {}).get("finalizers") or () if each != FINALIZER]
        target = Target(self._kind(NAMESPACES), key.name, key.name, "finalize")
        done = self._server.verbs.change(target, lambda live: _with_finalizers(live, finalizers), acting(CONTROLLER))
        if done.deleted:
            self._ending.discard(namespace["metadata"]["uid"])
        return True

    def _delete_content(self, name: str) -> _Remaining:
        left = _Remaining()
        for served, key in list(self._content(name)):
            live = self._server.store.read(key)
            if live is None:
                continue  # it was already deleted
            if not live["metadata"].get("deletionTimestamp"):
                try:
                    self._server.verbs.delete(Target(served, name, key.name), deleting(CONTROLLER, propagation="Background"))
                except StatusError as error:
                    left.failures.append(error.message)
        for served, key in self._content(name):
            left.remaining[served.resource] = left.remaining.get(served.resource, 0) + 1
            for finalizer in (self._server.store.read(key) or {"metadata": {}})["metadata"].get("finalizers") or ():
                left.finalizers[finalizer] = left.finalizers.get(finalizer, 0) + 1
        return left

    def _content(self, name: str) -> Iterator[tuple[Served, StoreKey]]:
        for served in self._server.registry.stored():
            if served.namespaced:
                for stored in self._server.store.members(place_of(served), name):
                    yield served, stored.key

    def _update_conditions(self, key: StoreKey, namespace: Manifest, left: _Remaining) -> None:
        status = namespace.get("status") or {}
        now = stamp(self._server.clock())
        conditions = status.get("conditions") or []
        for told in _conditions(left):
            conditions = with_condition(conditions, now, *told)
        if conditions != status.get("conditions"):
            target = Target(self._kind(NAMESPACES), key.name, key.name, "status")
            new = status | {"conditions": conditions}
            self._server.verbs.change(target, lambda live: live | {"status": new}, acting(CONTROLLER))


def _conditions(left: _Remaining) -> Iterator[tuple[str, bool, str, str]]:
    yield "NamespaceDeletionDiscoveryFailure", False, "ResourcesDiscovered", "All resources successfully discovered"
    parsed = "All legacy kube types successfully parsed"
    yield "NamespaceDeletionGroupVersionParsingFailure", False, "ParsedGroupVersions", parsed
    if left.failures:
        count = sum(left.remaining.values())
        said = f"Failed to delete all resource types, {count} remaining: {', '.join(left.failures)}"
        yield "NamespaceDeletionContentFailure", True, "ContentDeletionFailed", said
    else:
        said = "All content successfully deleted, may be waiting on finalization"
        yield "NamespaceDeletionContentFailure", False, "ContentDeleted", said
    if left.remaining:
        listed = ", ".join(
            f"{_with_group_dot(name)} has {count} resource instances" for name, count in sorted(left.remaining.items())
        )
        yield "NamespaceContentRemaining", True, "SomeResourcesRemain", f"Some resources are remaining: {listed}"
    else:
        yield "NamespaceContentRemaining", False, "ContentRemoved", "All content successfully removed"
    if left.finalizers:
        listed = ", ".join(f"{name} in {count} resource instances" for name, count in sorted(left.finalizers.items()))
        said = f"Some content in the namespace has finalizers remaining: {listed}"
        yield "NamespaceFinalizersRemaining", True, "SomeFinalizersRemain", said
    else:
        said = "All content-preserving finalizers finished"
        yield "NamespaceFinalizersRemaining", False, "ContentHasNoFinalizers", said


def _with_group_dot(resource: str) -> str:
    """Format a resource like the real controller, which keeps the dot before an empty group: `configmaps.`."""
    return resource if "." in resource else f"{resource}."


def _with_finalizers(live: Manifest, finalizers: list[str]) -> Manifest:
    spec = {key: value for key, value in (live.get("spec") or {}).items() if key != "finalizers"}
    return live | {"spec": spec | ({"finalizers": finalizers} if finalizers else {})}


def _terminating(namespace: Manifest) -> bool:
    return bool(namespace["metadata"].get("deletionTimestamp"))


def _account(namespace: str) -> StoreKey:
    return StoreKey("serviceaccounts", namespace, "default")


def _root_ca(namespace: str) -> StoreKey:
    return StoreKey("configmaps", namespace, ROOT_CA)
