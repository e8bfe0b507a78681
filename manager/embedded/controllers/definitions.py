"""The CRD controller: accepts the names of a CRD, serves its kind, and cleans up when the CRD is deleted."""

from collections.abc import Callable, Iterable

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.crd import definitions
from copyhold.manager.apimachinery.meta.attributes import MASTERS, User
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.apiserver.server import ApiServer
from copyhold.manager.embedded.controllers.conditions import holds, with_condition
from copyhold.manager.embedded.storage.lifecycle import is_ending, stamp
from copyhold.manager.embedded.storage.store import StoreChange, StoreKey
from copyhold.manager.embedded.storage.target import DeleteOptions, RequestOptions, Target

GROUP = "apiextensions.k8s.io"
CRDS = f"customresourcedefinitions.{GROUP}"
CLEANUP = "customresourcecleanup.apiextensions.k8s.io"
SERVER = RequestOptions(User("system:apiserver", groups=(MASTERS,)), manager="kube-apiserver")


class CrdController:
    """Registers the kinds that CRDs define."""

    def __init__(self, server: ApiServer) -> None:
        self._server = server
        self._served: dict[str, Manifest] = {}  # the spec that is currently served for each CRD

    def concerns(self, change: StoreChange) -> Iterable[StoreKey]:
        """Return all CRDs if a CRD changed, or the CRD of a changed custom resource."""
        key = change.stored.key
        if key.resource == CRDS:
            # Another CRD may be waiting for a name that this one released.
            return [key, *(StoreKey(CRDS, "", name) for name in self._names() if name != key.name)]
        group = key.resource.partition(".")[2]
        return [StoreKey(CRDS, "", key.resource)] if group and self._server.store.get(StoreKey(CRDS, "", key.resource)) else ()

    def _names(self) -> list[str]:
        return [stored.key.name for stored in self._server.store.members(CRDS)]

    def sync(self, key: StoreKey) -> bool:
        """Reconcile one CRD."""
        crd = self._server.store.read(key)
        if crd is None:
            if self._served.pop(key.name, None) is not None:
                self._server.registry.define(key.name, ())
            return True
        if is_ending(crd):
            return self._finalize(key, crd)
        return self._accept(key, crd)

    def _accept(self, key: StoreKey, crd: Manifest) -> bool:
        others = [each for each in self._server.store.manifests(CRDS) if each["metadata"]["name"] != key.name]
        naming = definitions.naming(crd, others)
        now = stamp(self._server.clock())
        status = crd.get("status") or {}
        known = status.get("conditions") or []
        conditions = with_condition(known, now, "NamesAccepted", naming.all, naming.reason, naming.message)
        established = naming.all or holds(known, "Established")
        if established:
            accepted = ("InitialNamesAccepted", "the initial names have been accepted")
            conditions = with_condition(conditions, now, "Established", True, *accepted)
        else:
            conditions = with_condition(conditions, now, "Established", False, "NotAccepted", "not all names are accepted")
        wanted = status | {"conditions": conditions, "acceptedNames": naming.accepted}
        if wanted != status:
            crd = self._write_status(key, wanted)
        if established:
            self._serve(key.name, crd)
        return True

    def _serve(self, name: str, crd: Manifest) -> None:
        names = (crd.get("status") or {}).get("acceptedNames")
        wanted = {"spec": crd["spec"], "names": names, "ending": is_ending(crd)}
        if self._served.get(name) != wanted:
            self._served[name] = wanted
            self._server.registry.define(name, definitions.served_of(crd))

    def _finalize(self, key: StoreKey, crd: Manifest) -> bool:
        """Delete the custom resources of a terminating CRD. Remove its finalizer when none remain."""
        served = next(iter(self._server.registry.of_definition(key.name)), None)
        done = True
        if served is not None:
            self._serve(key.name, crd)
            for stored in self._server.store.members(served.resource):
                target = Target(served, stored.key.namespace, stored.key.name)
                try:
                    self._server.verbs.delete(target, DeleteOptions(SERVER))
                except StatusError:
                    done = False  # a policy denied the deletion; retry later
            if self._server.store.count(served.resource):
                self._set_terminating(key, crd)
                return done
        finalizers = [each for each in crd["metadata"].get("finalizers") or () if each != CLEANUP]
        self._change(key, lambda live: live | {"metadata": live["metadata"] | {"finalizers": finalizers}}, "")
        return True

    def _set_terminating(self, key: StoreKey, crd: Manifest) -> None:
        status = crd.get("status") or {}
        told = ("InstanceDeletionInProgress", "CustomResource deletion is in progress")
        now = stamp(self._server.clock())
        conditions = with_condition(status.get("conditions") or [], now, "Terminating", True, *told)
        if conditions != status.get("conditions"):
            self._write_status(key, status | {"conditions": conditions})

    def _write_status(self, key: StoreKey, status: Manifest) -> Manifest:
        return self._change(key, lambda live: live | {"status": status}, "status")

    def _change(self, key: StoreKey, make: Callable[[Manifest], Manifest], subresource: str) -> Manifest:
        served = self._server.registry.find(GROUP, "v1", "customresourcedefinitions")
        assert served is not None  # noqa: S101 - it is built in
        target = Target(served, name=key.name, subresource=subresource)
        return self._server.verbs.change(target, make, SERVER).manifest
