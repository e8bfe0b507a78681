"""API discovery: finding kinds, and deciding whether a kind is unknown, unavailable or removed."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

import orjson
import pytest

from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.discovery import REFRESH_INTERVAL, Discovery, catalogue
from copyhold.manager.kube.interfaces import Resource

SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


def entry(plural: str, kind: str, *, scope: str = "Namespaced") -> dict[str, Any]:
    """One resource as aggregated discovery lists it."""
    verbs = ["get", "list", "watch", "patch", "delete"]
    return {"resource": plural, "responseKind": {"group": "", "version": "", "kind": kind}, "scope": scope, "verbs": verbs}


def group(name: str, **versions: list[dict[str, Any]] | None) -> dict[str, Any]:
    """An API group with its versions in order. None is a version whose server is down."""
    served = [
        {"version": version, "resources": resources or [], "freshness": "Stale" if resources is None else "Current"}
        for version, resources in versions.items()
    ]
    return {"metadata": {"name": name} if name else {}, "versions": served}


def document(*groups: dict[str, Any]) -> bytes:
    """An APIGroupDiscoveryList."""
    return orjson.dumps({"kind": "APIGroupDiscoveryList", "apiVersion": "apidiscovery.k8s.io/v2", "items": groups})


CORE = document(group("", v1=[entry("configmaps", "ConfigMap"), entry("namespaces", "Namespace", scope="Cluster")]))
SHOP = group("shop.example.org", v1=[entry("carts", "Cart")], v1beta1=[entry("carts", "Cart"), entry("lists", "Wish")])


class Server:
    """A fake discovery server that records the requested paths. It raises an answer that is a `Problem`."""

    def __init__(self, *groups: dict[str, Any], services: Any = ()) -> None:
        self.asked: list[str] = []
        self.time = 1000.0
        self.answers: dict[str, bytes | Problem] = {}
        self.serve(*groups, services=services)
        self.before: Callable[[], Awaitable[None]] | None = None
        self.discovery = Discovery(self.fetch, lambda: self.time)

    def serve(self, *groups: dict[str, Any], services: Any = ()) -> None:
        """Serve these groups from now on."""
        self.answers = {"/api": CORE, "/apis": document(*groups), SERVICES: orjson.dumps({"items": services or None})}
        self.answers[CRDS] = b'{"items": null}'

    async def fetch(self, path: str, accept: str) -> bytes:
        self.asked.append(path)
        if self.before is not None:
            await self.before()
        answer = self.answers[path]
        if isinstance(answer, Problem):
            raise answer
        return answer

    @property
    def readings(self) -> int:
        """How often discovery was read."""
        return self.asked.count("/apis")


async def test_resource_has_its_plural_scope_and_verbs() -> None:
    server = Server(SHOP)
    cart = await server.discovery.resource("shop.example.org/v1beta1", "Cart")
    verbs = frozenset({"get", "list", "watch", "patch", "delete"})
    assert cart == Resource("shop.example.org", "v1beta1", "Cart", "carts", namespaced=True, verbs=verbs)
    namespace = await server.discovery.resource("v1", "Namespace")
    assert (namespace.group, namespace.plural, namespace.namespaced) == ("", "namespaces", False)
    assert server.readings == 1


async def test_first_served_version_is_preferred() -> None:
    discovery = Server(SHOP).discovery
    assert (await discovery.any_version("shop.example.org", "Cart")).version == "v1"
    assert (await discovery.any_version("shop.example.org", "Wish")).version == "v1beta1"
    assert (await discovery.by_plural("shop.example.org", "carts")).version == "v1"
    assert (await discovery.by_plural("shop.example.org", "carts", "v1beta1")).version == "v1beta1"
    assert (await discovery.by_plural("shop.example.org", "carts", "v7")).version == "v1"
    assert (await discovery.by_plural("shop.example.org", "lists")).kind == "Wish"


async def test_every_kind_is_served_once_in_its_preferred_version() -> None:
    served = await Server(SHOP).discovery.served()
    assert {(kind.kind, kind.version) for kind in served} == {
        ("ConfigMap", "v1"),
        ("Namespace", "v1"),
        ("Cart", "v1"),
        ("Wish", "v1beta1"),
    }


async def test_kinds_with_equal_verbs_share_one_set() -> None:
    """This saves memory in a cluster with a thousand kinds."""
    served = await Server(SHOP).discovery.served()
    assert len({id(kind.verbs) for kind in served if kind.group}) == 1


async def test_an_unknown_kind_blocks_and_names_the_remedy() -> None:
    with pytest.raises(Blocked, match="CustomResourceDefinition") as caught:
        await Server().discovery.resource("shop.example.org/v1", "Cart")
    assert caught.value.reason == Reason.KIND_UNKNOWN


async def test_a_kind_that_is_created_later_is_found() -> None:
    """An unknown kind causes a new read of discovery, but at most every few seconds."""
    server = Server()
    for _ in range(5):
        with pytest.raises(Blocked):
            await server.discovery.resource("shop.example.org/v1", "Cart")
    assert server.readings == 1
    server.serve(SHOP)
    server.time += REFRESH_INTERVAL - 0.1
    with pytest.raises(Blocked):
        await server.discovery.resource("shop.example.org/v1", "Cart")
    server.time += 0.2
    assert (await server.discovery.resource("shop.example.org/v1", "Cart")).plural == "carts"
    assert server.readings == 2


async def test_known_kind_causes_no_new_request() -> None:
    server = Server(SHOP)
    for _ in range(10):
        server.time += 3600
        await server.discovery.resource("shop.example.org/v1", "Cart")
    assert server.readings == 1


async def test_concurrent_lookups_share_one_request_even_if_the_first_is_cancelled() -> None:
    server = Server()
    release = asyncio.Event()

    async def wait() -> None:
        await release.wait()

    server.before = wait
    tasks = [asyncio.ensure_future(server.discovery.resource("v1", "ConfigMap")) for _ in range(100)]
    await asyncio.sleep(0)
    tasks[0].cancel()
    release.set()
    results = await asyncio.gather(*tasks, return_exceptions=True)
    assert isinstance(results[0], asyncio.CancelledError)
    assert all(isinstance(result, Resource) for result in results[1:])
    assert server.readings == 1


async def test_a_group_whose_server_is_down_is_unavailable_not_unknown() -> None:
    server = Server(group("metrics.k8s.io", v1beta1=None))
    with pytest.raises(Unavailable, match=r"metrics\.k8s\.io"):
        await server.discovery.resource("metrics.k8s.io/v1beta1", "PodMetrics")
    with pytest.raises(Blocked):
        await server.discovery.resource("shop.example.org/v1", "Cart")


async def test_a_kind_that_a_stale_group_still_lists_is_known() -> None:
    down = group("metrics.k8s.io", v1beta1=[entry("pods", "PodMetrics")])
    down["versions"][0]["freshness"] = "Stale"
    assert (await Server(down).discovery.resource("metrics.k8s.io/v1beta1", "PodMetrics")).plural == "pods"


async def test_failed_discovery_is_unavailable_and_keeps_the_known_kinds() -> None:
    server = Server(SHOP)
    await server.discovery.resource("v1", "ConfigMap")
    server.answers["/apis"] = Unavailable("down")
    server.time += 60
    assert (await server.discovery.resource("shop.example.org/v1", "Cart")).plural == "carts"
    for ask in (server.discovery.resource("x/v1", "Y"), server.discovery.gone("x", "Y")):
        with pytest.raises(Unavailable, match="down"):
            await ask


@pytest.mark.parametrize("body", [b"", b"not json", b"[]", b"null", b'{"kind":"APIGroupList","groups":[]}'])
def test_response_that_is_not_aggregated_discovery_is_refused(body: bytes) -> None:
    """An old API server or another kind of server must not look like a cluster without kinds."""
    with pytest.raises(Unavailable):
        catalogue([body])


async def test_discovery_is_read_again_once_after_a_404() -> None:
    """For example, a version was removed from a CRD."""
    server = Server(SHOP)
    await server.discovery.resource("shop.example.org/v1", "Cart")
    server.serve(group("shop.example.org", v1beta1=[entry("carts", "Cart")]))
    server.time += REFRESH_INTERVAL
    for _ in range(10):
        server.discovery.doubt()
        assert (await server.discovery.any_version("shop.example.org", "Cart")).version == "v1beta1"
    assert server.readings == 2


# Removed kinds

AVAILABLE = {"conditions": [{"type": "Available", "status": "True"}]}
DOWN = {"conditions": [{"type": "Available", "status": "False"}]}


@pytest.mark.parametrize(
    ("groups", "services", "gone"),
    [
        pytest.param([], [], True, id="no group, no service"),
        pytest.param([SHOP], [], False, id="a version serves it"),
        pytest.param([group("shop.example.org", v1=[])], [], True, id="the group is served without it"),
        pytest.param([group("shop.example.org", v1=None)], [], False, id="a version is stale"),
        pytest.param([group("shop.example.org", v1=[], v2=None)], [], False, id="another version of the group is stale"),
        pytest.param([], [("shop.example.org", DOWN)], False, id="a service of the group is down"),
        pytest.param([], [("shop.example.org", {})], False, id="a service of the group has no condition yet"),
        pytest.param([], [("shop.example.org", AVAILABLE)], True, id="the group's service is up and lists nothing"),
        pytest.param([], [("other.example.org", DOWN)], True, id="a service of another group is down"),
    ],
)
async def test_kind_counts_as_removed_only_if_its_whole_group_is_available(
    groups: list[dict[str, Any]], services: list[tuple[str, Any]], gone: bool
) -> None:
    items = [{"spec": {"group": name}, "status": state} for name, state in services]
    assert await Server(*groups, services=items).discovery.gone("shop.example.org", "Cart") is gone


@pytest.mark.parametrize("refusal", [Forbidden("no rights"), Gone("no such kind", what="kind")])
async def test_discovery_alone_decides_if_api_services_are_forbidden_or_not_served(refusal: Problem) -> None:
    """A minimal role cannot read APIServices."""
    server = Server()
    server.answers[SERVICES] = refusal
    server.answers[CRDS] = refusal
    assert await server.discovery.gone("shop.example.org", "Cart")


async def test_discovery_is_read_again_before_a_kind_counts_as_removed() -> None:
    server = Server()
    await server.discovery.resource("v1", "ConfigMap")
    server.serve(SHOP)
    server.time += REFRESH_INTERVAL
    assert not await server.discovery.gone("shop.example.org", "Cart")


async def test_kind_does_not_count_as_removed_while_api_services_are_unavailable() -> None:
    server = Server()
    server.answers[SERVICES] = Unavailable("down")
    with pytest.raises(Unavailable):
        await server.discovery.gone("shop.example.org", "Cart")


@pytest.mark.parametrize(("kind", "served", "gone"), [("Cart", True, False), ("Cart", False, True), ("Wish", True, True)])
async def test_one_read_of_the_crds_corrects_lagging_discovery_for_a_batch(kind: str, served: bool, gone: bool) -> None:
    server = Server()
    server.answers[CRDS] = orjson.dumps({"items": [{"metadata": {"name": name}} for name in ("a.b.c", "a.shop.example.org")]})
    spec = {"names": {"kind": kind}, "versions": [{"served": served}]}
    status = {"conditions": [{"type": "Established", "status": "True"}]}
    server.answers[f"{CRDS}/a.shop.example.org"] = orjson.dumps({"spec": spec, "status": status})
    assert await asyncio.gather(*(server.discovery.gone("shop.example.org", "Cart") for _ in range(9))) == [gone] * 9
    assert server.asked.count(CRDS) == server.asked.count(SERVICES) == 1

    server.serve()
    server.time += REFRESH_INTERVAL
    assert await server.discovery.gone("shop.example.org", "Cart")


@pytest.mark.parametrize("groups", [[], [group("shop.example.org", v1=[])]], ids=["lagging", "listed"])
async def test_an_aggregated_kind_is_removed_only_if_discovery_lists_its_server(groups: list[dict[str, Any]]) -> None:
    service = {"spec": {"group": "shop.example.org", "version": "v1", "service": {"name": "shop"}}, "status": AVAILABLE}
    assert await Server(*groups, services=[service]).discovery.gone("shop.example.org", "Cart") is bool(groups)
