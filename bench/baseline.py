"""The bare loop: it sends the same requests as the controller, and does nothing else."""

from collections.abc import Awaitable, Callable, Iterable
from functools import partial
from time import perf_counter

import orjson

from bench.stand import CONFIG_MAPS, RUNNER, Stand, concurrently, manifest_of
from copyhold.apis.intent import Policy
from copyhold.apis.meta import FINALIZER, Manifest, Ref
from copyhold.manager.kube.interfaces import Actor, Resource
from copyhold.policy.ssa.payload import Desired, payload

PARENT = "00000000-0000-4000-8000-000000000001"
ACTOR = Actor(RUNNER, PARENT)
MANAGER = f"copyhold.dev/globaltenantresource/{PARENT}"


class BareLoop:
    """Writes objects of one kind. No controller may be watching that kind."""

    def __init__(self, stand: Stand, resource: Resource, *, protect: bool) -> None:
        self._cluster, self._resource, self._protect = stand.cluster, resource, protect
        self._live: dict[tuple[str, str], tuple[str, str]] = {}  # the UID and the resourceVersion, by namespace and name

    def applying(self, manifests: Iterable[Manifest]) -> Callable[[], Awaitable[None]]:
        """Prepare the requests that create these objects, or update those that the loop has created. The result sends them."""
        bodies = {}
        for manifest in manifests:
            place = manifest["metadata"]["namespace"], manifest["metadata"]["name"]
            uid, _ = self._live.get(place, ("", ""))
            bodies[place] = orjson.dumps(body(manifest, protect=self._protect, uid=uid))

        async def send(place: tuple[str, str]) -> None:
            applied = await self._cluster.apply(self._resource, *place, bodies[place], manager=MANAGER, actor=ACTOR)
            self._live[place] = applied.object["metadata"]["uid"], applied.object["metadata"]["resourceVersion"]

        return partial(concurrently, send, bodies)

    async def delete(self) -> None:
        """Delete all objects of the loop."""

        async def send(place: tuple[str, str]) -> None:
            uid, version = self._live.pop(place)
            await self._cluster.delete(self._resource, *place, uid=uid, resource_version=version, actor=ACTOR)

        await concurrently(send, list(self._live))


def rendered(names: Iterable[str], targets: list[Manifest]) -> list[Manifest]:
    """These ConfigMaps in each namespace, as the controller renders them."""
    return [
        one | {"metadata": one["metadata"] | {"namespace": name}, "data": one["data"] | {"where": name, "tenant": "tenant-0"}}
        for name in names
        for one in targets
    ]


def body(manifest: Manifest, *, protect: bool, uid: str = "") -> Manifest:
    """The apply that the working tree's controller sends for a manifest. Without a UID it creates the object."""
    ref = Ref.of(manifest)
    desired = Desired(ref, f"{ref.kind.lower()}s", False, ref.namespace, "", Policy(protect=protect), manifest, "", ())
    account, title = f"{RUNNER.namespace}/{RUNNER.name}", "GlobalTenantResource//bench"
    return payload(desired, PARENT, account, created=True, uid=uid, version="" if uid else "1", title=title)


async def plain(stand: Stand, names: list[str], targets: list[Manifest], *, protect: bool) -> float:
    """The applies per second with which the loop creates these ConfigMaps in each namespace. It then deletes them."""
    loop = BareLoop(stand, CONFIG_MAPS, protect=protect)
    send, started = loop.applying(rendered(names, targets)), perf_counter()
    await send()
    seconds = perf_counter() - started
    await loop.delete()
    return len(names) * len(targets) / seconds


async def replay(stand: Stand, parents: list[Manifest], targets: list[Manifest]) -> None:
    """Create copies of these Ready parents, and send the controller's writes for them.

    It estimates the API server's limit. Its first status is a little larger than the controller's, and it writes no Event.
    """
    cluster = stand.cluster
    resource = await cluster.resource(parents[0]["apiVersion"], parents[0]["kind"])

    async def send(parent: Manifest) -> None:
        namespace, status = parent["metadata"]["namespace"], parent["status"]
        await stand.apply(manifest_of(parent["apiVersion"], parent["kind"], "copy", namespace) | {"spec": parent["spec"]})
        patch = partial(cluster.merge_patch, resource, namespace, "copy")
        await patch({"metadata": {"finalizers": [FINALIZER]}})
        await patch({"status": status | {"summary": "processing"}}, subresource="status")
        for manifest in rendered([namespace], targets):
            name, data = manifest["metadata"]["name"], orjson.dumps(body(manifest, protect=False))
            await cluster.apply(CONFIG_MAPS, namespace, name, data, manager=f"copyhold.dev/tenantresource/{PARENT}", actor=ACTOR)
        await patch({"status": status}, subresource="status")

    await concurrently(send, parents)
