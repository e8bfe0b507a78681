"""The search for the objects that must stay in a Namespace or CRD."""

import pytest

from copyhold.apis.meta import MANAGED, ORPHANED
from copyhold.apis.problems import Forbidden, Gone
from copyhold.manager.reconcile.plan.contents import OtherContents, live_contents, recorded_in
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.policy.prune.containers import Stay
from copyhold.policy.record_index import RecordIndex
from tests.support.build import ME, OTHER, OWNER, parent, record, want
from tests.support.pruning import ACCOUNT, CONTROLLER, MAP, NOW
from tests.support.removals import CRD, DATABASE, SPACE, Read, RemovalScene, served

ELSEWHERE = want("orders", kind="Database", api="example.com/v1", namespace="lunar-dev", unit="lunar-dev")
ORPHAN = {ORPHANED: "true"}


@pytest.fixture
def scene(monkeypatch):
    return RemovalScene(monkeypatch)


def search(scene):
    return OtherContents(scene.plan_ctx, parent(), actor_for(OWNER), NOW)


@pytest.mark.parametrize("inventory", [dict, RecordIndex])
@pytest.mark.parametrize(("container", "inside"), [(SPACE, [MAP, DATABASE]), (CRD, [DATABASE, ELSEWHERE])])
def test_an_inventory_shows_the_targets_in_a_container(inventory, container, inside):
    records = inventory({target.key: record(target) for target in (MAP, DATABASE, ELSEWHERE)})
    found = {(key, recorded.key) for key, recorded in recorded_in(records, {container.key})}
    assert found == {(container.key, target.key) for target in inside}


@pytest.mark.parametrize(
    ("others", "queries"),
    [("abc", [("a", ""), ("b", ""), ("c", ""), ("solar-dev", "")]), ("abcd", [("", MANAGED), ("", ORPHANED)])],
)
async def test_managed_and_orphaned_objects_are_listed_by_namespace_or_by_label(scene, others, queries):
    scene.add_target(MAP, parent())
    scene.add_target(DATABASE, labels=ORPHAN)
    scene.add_target(ELSEWHERE, labels=ORPHAN)
    scene.add_target(want("unmanaged"))
    found = await live_contents(scene.cluster, {SPACE.key, *(SPACE.key._replace(name=name) for name in others)}, None)
    assert [(key, content["metadata"]["name"]) for key, content in found] == [(SPACE.key, "settings"), (SPACE.key, "orders")]
    assert scene.cluster.reads == [
        Read(kind, namespace, labels=labels, metadata=True) for kind in ("ConfigMap", "Database") for namespace, labels in queries
    ]


@pytest.mark.parametrize(
    "kind", [served(DATABASE, ["list"]), served(DATABASE, ["delete"]), served(want(kind="Event", api="events.k8s.io/v1"))]
)
async def test_events_and_kinds_without_list_or_delete_are_not_searched(scene, kind):
    scene.cluster.kinds = [kind]
    await live_contents(scene.cluster, {SPACE.key}, None)
    assert scene.cluster.reads == []


@pytest.mark.parametrize("problem", [Forbidden("forbidden"), Gone("not served")])
async def test_the_service_account_searches_the_kinds_that_it_can_list(scene, problem):
    scene.add_target(DATABASE, labels=ORPHAN)
    scene.cluster.forbid(CONTROLLER)
    scene.cluster.problems[f"ConfigMap {ACCOUNT}"] = problem
    assert await search(scene).unrecorded({SPACE.key}) == [(SPACE.key, Stay.ORPHAN, str(DATABASE.key))]


@pytest.mark.parametrize(("uid", "target", "stays"), [(OTHER, DATABASE, [Stay.RENDERED]), (OTHER, MAP, []), (ME, DATABASE, [])])
async def test_data_of_an_unknown_parent_keeps_its_namespace(scene, uid, target, stays):
    scene.add_target(target, parent(uid=uid))
    assert [content.stay for content in await search(scene).unrecorded({SPACE.key})] == stays


@pytest.mark.parametrize("reaches", [True, False])
async def test_the_record_of_a_live_object_decides_and_is_reported_once(scene, reaches):
    other = scene.add_peer(OTHER)
    scene.add_target(DATABASE, other)
    scene.inventories[OTHER] = [record(DATABASE).orphaning()]
    scene.configure(reaching=lambda _names: [other] if reaches else [])
    contents = search(scene)
    found = await contents.recorded({SPACE.key}) + await contents.unrecorded({SPACE.key})
    assert found == [(SPACE.key, Stay.ORPHAN, f"{DATABASE.key} of {other}")]


@pytest.mark.parametrize(
    ("policy", "stays"),
    [({}, []), ({"deletion": "Orphan"}, [Stay.ORPHAN]), ({"deletion": "Orphan", "creation": "Invalid"}, [Stay.RENDERED])],
)
async def test_a_change_to_orphan_counts_before_the_other_parent_has_recorded_it(scene, policy, stays):
    scene.add_peer("empty")
    scene.add_peer(OTHER, MAP, policy=policy)
    scene.inventories[OTHER] = [record()]
    assert [content.stay for content in await search(scene).recorded({SPACE.key})] == stays


async def test_a_target_of_a_cluster_wide_parent_keeps_its_crd(scene):
    other = scene.add_peer(OTHER, DATABASE)
    scene.inventories[OTHER] = [record(DATABASE)]
    scene.configure(reaching=lambda names: [other] if "" in names else [])
    assert await search(scene).recorded({CRD.key}) == [(CRD.key, Stay.RENDERED, f"{DATABASE.key} of {other}")]
