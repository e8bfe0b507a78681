"""The objects of the large cluster, and how the benchmark waits for them."""

import asyncio
from collections import Counter

import pytest

from bench.arrivals import Arrivals
from bench.large_cluster import BUNDLE_LABEL, RESOURCES, LargeCluster
from bench.report import percentile
from bench.stand import manifest_of
from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent

CLUSTER = LargeCluster(namespaces=1000, parent_count=30, instances=100, short_lived=100)


def test_each_parent_has_one_watched_target_in_a_namespace_with_the_bundle() -> None:
    parents, targets = CLUSTER.parents(), CLUSTER.targets("new", 0)
    assert len([Parent(KIND, one).intent() for one in parents]) == 30
    assert [one["metadata"]["name"] for one in targets] == [one["metadata"]["name"] for one in parents]
    assert {one["kind"] for one in targets} == {resource.kind for resource in RESOURCES}


def test_the_bundle_is_expected_in_the_200_namespaces_that_have_its_label() -> None:
    labels = [CLUSTER.namespace("any", number)["metadata"]["labels"] for number in range(CLUSTER.namespaces)]
    found = Counter((BUNDLE_LABEL.items() <= own.items(), len(CLUSTER.targets("any", at))) for at, own in enumerate(labels))
    assert found == {(True, 30): 200, (False, 29): 800}


def test_a_wait_ends_with_the_last_of_its_objects() -> None:
    async def scenario() -> None:
        arrivals = Arrivals()
        first, last = manifest_of("v1", "Secret", "a", "new"), manifest_of("v1", "ConfigMap", "a", "new")
        arrivals.see("ConfigMap", last["metadata"])  # too early

        async def cause() -> None:
            arrivals.see("Secret", first["metadata"])
            arrivals.see("ConfigMap", {"name": "a", "namespace": "other"})

        waiting = asyncio.create_task(arrivals.after(cause, [first, last]))
        assert not (await asyncio.wait([waiting], timeout=0.01))[0]
        arrivals.see("ConfigMap", last["metadata"])
        await asyncio.wait_for(waiting, 10)

    asyncio.run(scenario())


@pytest.mark.parametrize(("count", "percent", "expected"), [(100, 50, 50), (100, 99, 99), (5, 50, 3), (5, 99, 5), (1, 99, 1)])
def test_a_percentile_is_one_of_the_values(count: int, percent: int, expected: int) -> None:
    assert percentile(range(count, 0, -1), percent) == expected
