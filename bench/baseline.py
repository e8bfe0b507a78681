"""The bare loop: it sends the same applies as the controller, and does nothing else."""

from collections.abc import Iterator
from functools import partial
from time import perf_counter

import orjson

from apis.intent import Policy
from apis.meta import FINALIZER, Manifest, Ref
from bench.stand import CONFIG_MAPS, RUNNER, TENANT, Stand, concurrently, manifest_of
from manager.kube.interfaces import Actor
from policy.ssa.payload import Desired, payload

PARENT = "00000000-0000-4000-8000-000000000001"


async def plain(stand: Stand, names: list[str], targets: list[Manifest], *, protect: bool) -> float:
    """The same PATCHes, from one loop that knows nothing else; answers requests per second."""
    bodies = list(_bodies(names, targets, protect=protect))
    actor = Actor(RUNNER, PARENT)
    manager = f"copyhold.dev/globaltenantresource/{PARENT}"

    started = perf_counter()
    await concurrently(lambda one: stand.cluster.apply(CONFIG_MAPS, *one, manager=manager, actor=actor), bodies)
    rate = len(bodies) / (perf_counter() - started)
    await _delete(stand, names, targets)
    return rate


async def replay(stand: Stand, parents: list[Manifest], targets: list[Manifest], *, protect: bool) -> float:
    """Targets per second of a loop that creates copies of these Ready parents, and sends the controller's writes for them.

    It estimates the API server's limit. Its first status is a little larger than the controller's, and it writes no Event.
    """
    cluster, actor = stand.cluster, Actor(RUNNER, PARENT)
    resource = await cluster.resource(parents[0]["apiVersion"], parents[0]["kind"])

    async def send(parent: Manifest) -> None:
        namespace, status = parent["metadata"]["namespace"], parent["status"]
        await stand.apply(manifest_of(parent["apiVersion"], parent["kind"], "copy", namespace) | {"spec": parent["spec"]})
        patch = partial(cluster.merge_patch, resource, namespace, "copy")
        await patch({"metadata": {"finalizers": [FINALIZER]}})
        await patch({"status": status | {"summary": "processing"}}, subresource="status")
        for _, name, body in _bodies([namespace], targets, protect=protect):
            await cluster.apply(CONFIG_MAPS, namespace, name, body, manager=f"copyhold.dev/tenantresource/{PARENT}", actor=actor)
        await patch({"status": status}, subresource="status")

    started = perf_counter()
    await concurrently(send, parents)
    return len(parents) * len(targets) / (perf_counter() - started)


def _bodies(names: list[str], targets: list[Manifest], *, protect: bool) -> Iterator[tuple[str, str, bytes]]:
    for namespace in names:
        for manifest in targets:
            name = manifest["metadata"]["name"]
            filled = {
                **manifest,
                "metadata": {**manifest["metadata"], "namespace": namespace},
                "data": {**manifest["data"], "where": namespace, "tenant": TENANT},
            }
            desired = Desired(
                Ref("", "v1", "ConfigMap", namespace, name),
                "configmaps",
                False,
                namespace,
                "",
                Policy(protect=protect),
                filled,
                "",
                (),
            )
            account = f"{RUNNER.namespace}/{RUNNER.name}"
            yield namespace, name, orjson.dumps(payload(desired, PARENT, account, created=True, version="1"))


async def _delete(stand: Stand, names: list[str], targets: list[Manifest]) -> None:
    delete = partial(stand.cluster.delete, CONFIG_MAPS, uid="", resource_version="", actor=Actor(RUNNER, PARENT))
    places = [(namespace, manifest["metadata"]["name"]) for namespace in names for manifest in targets]
    await concurrently(lambda place: delete(*place), places)
