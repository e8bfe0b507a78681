"""Restores a real etcd from a snapshot below running replicas."""

from functools import partial

from copyhold.apis.copyhold.resourcepermit import KIND, TRANSITION
from tests.realserver.server import RealServer
from tests.support.api import eventually, ref
from tests.support.exchange import Broken
from tests.support.permit_requests import SERVING, granted, permit_namespace, phases, request_permit
from tests.support.process import Place, Replica
from tests.support.stage import GROUP, VERSION, config_map, group


def check_restore(place: Place, server: RealServer, *, overtaken: bool, options: tuple[str, ...] = (), replicas: int = 1) -> None:
    """A namespace leaves its tenant by mistake, and the restore undoes that while the controller is trying to prune there.

    With `overtaken`, the replicas are paused until the resourceVersion is higher than before, so none of their requests fails.
    """
    running = [place.replica(*SERVING, *options)]
    running[0].ready()  # it creates the signing keys, without which the others would ignore permits
    running += [place.replica(*options) for _ in range(replicas - 1)]
    running[-1].ready()
    tenant = place.tenant()
    leaving, *_ = (place.namespace(tenant) for _ in range(3))
    parent = place.parent(tenant, group(config_map("settings", {"edition": "saved"})))
    eventually(lambda: len(place.targets(parent)) == 3)
    place.ready(parent)
    namespace = permit_namespace(place, "1h")
    permit = eventually(lambda: request_permit(place, namespace).expect(201)).body["metadata"]["name"]
    eventually(lambda: phases(place, namespace) == {permit: "Active"})
    saved = place.targets(parent)
    server.snapshot(place.folder / "snapshot")

    lost = _advance(place, _advance(place, 0) + 300)
    for replica in running:
        replica.proxy.refuse(lambda sent: sent.method == "DELETE" and "/configmaps/" in sent.path)
    place.api.merge_patch(ref("v1", "Namespace", leaving), {"metadata": {"labels": {f"{GROUP}/tenant": None}}}).expect(200)
    place.edit(parent, group(config_map("settings", {"edition": "lost"})))
    eventually(lambda: any(sent.method == "DELETE" for replica in running for sent in replica.proxy.writes()))
    for replica in running if overtaken else ():
        replica.pause()
    server.restore(place.folder / "snapshot")
    eventually(partial(_reconnected, place))
    if overtaken:
        _advance(place, lost + 200)
    for replica in running:
        replica.proxy.refuse(lambda _sent: False)
        replica.wake()
    for replica in running:
        eventually(partial(_rebuilt, replica), timeout=60)

    expire = {"metadata": {"annotations": {TRANSITION: "Expired"}}}
    eventually(lambda: place.api.merge_patch(ref(VERSION, KIND.kind, permit, namespace), expire).expect(200))
    eventually(lambda: not granted(place, namespace))
    assert place.targets(parent) == saved
    place.edit(parent, group(config_map("settings", {"edition": "new"})))  # the same generation as the lost edit
    place.ready(parent, timeout=60)
    after = {name: (each["metadata"]["uid"], each["data"]["edition"]) for name, each in place.targets(parent).items()}
    assert after == {name: (each["metadata"]["uid"], "new") for name, each in saved.items()}
    assert all(map(_rebuilt, running))


def _advance(place: Place, beyond: int) -> int:
    """Write an unmanaged object until the resourceVersion is higher than `beyond`, and return it."""
    version = 0
    while version <= beyond:
        reply = place.api.apply(config_map("counter", {"last": str(version)}, place.home)).expect(200, 201)
        version = int(reply.body["metadata"]["resourceVersion"])
    return version


def _reconnected(place: Place) -> bool:
    try:
        return place.api.apply(config_map("reconnected", {}, place.home)).status in (200, 201)
    except Broken:
        return False


def _rebuilt(replica: Replica) -> bool:
    if not replica.alive:
        raise RuntimeError(replica.text())
    return replica.metric("copyhold_cluster_restores_total") == 1 and replica.probe("/readyz")[0] == 200
