"""The search for objects with Copyhold's labels."""

from unittest.mock import AsyncMock

from copyhold.apis.problems import Expired
from copyhold.manager.client.leftovers.search import search
from copyhold.manager.kube.interfaces import Listing, Resource

CONFIG_MAPS = Resource("", "v1", "ConfigMap", "configmaps", namespaced=True, verbs=frozenset({"list", "patch"}))


async def test_only_wanted_objects_are_kept_and_an_expired_list_starts_again():
    problems = [Expired("compacted")]

    async def pages(*_place, **_options):
        yield Listing([{"n": 1}, {"n": 2}], "7")
        if problems:
            raise problems.pop()
        yield Listing([{"n": 3}], "7")

    cluster = AsyncMock(served=AsyncMock(return_value=[CONFIG_MAPS]), pages=pages)
    found = await search(cluster, wanted=lambda manifest: manifest["n"] != 2)
    assert found.objects == [(CONFIG_MAPS, {"n": 1}), (CONFIG_MAPS, {"n": 3})]
    assert found.failures == []
