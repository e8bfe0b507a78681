"""The inventory in a store: the order of writes, failures, and concurrent writers."""

import asyncio
from collections.abc import AsyncIterator, Callable
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import FINALIZER, Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Gone, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange, Record
from copyhold.apis.seen import RemovalDigest
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.leftovers import sweep
from copyhold.manager.reconcile.state.status_patch import merge_patch
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.state.save_order import AT_ONCE
from tests.realserver.access import Access
from tests.support.objects import Fault, Objects, no_fault
from tests.support.real import connect

UID = "0b7c5f2e-6a41-4c8c-9d7f-2f1a5f0c9a11"
KIND = find("copyhold.dev", "GlobalTenantResource")
PARENTS = Resource("copyhold.dev", "v1alpha1", "GlobalTenantResource", "globaltenantresources", namespaced=False)
RECORDS = Resource("copyhold.dev", "v1alpha1", "TargetRecord", "targetrecords", namespaced=False)


def many(count: int, **fields) -> dict[Key, Record]:
    """Records of `count` ConfigMaps, ten in each namespace."""
    given = {"ok": True, "reason": Reason.UNCHANGED} | fields
    made = (
        Record(Ref("", "v1", "ConfigMap", f"team-{n // 10}", f"cm-{n % 10}"), "configmaps", False, f"team-{n // 10}", "", **given)
        for n in range(count)
    )
    return {record.key: record for record in made}


def touched(records: dict[Key, Record], namespace: str) -> dict[Key, Record]:
    """The same records, with another digest in one namespace."""
    return {key: replace(each, payload="new") if key.namespace == namespace else each for key, each in records.items()}


def store() -> Objects:
    """A store with one parent that has no status yet."""
    objects = Objects(PARENTS, RECORDS)
    metadata = {"name": "baseline", "uid": UID}
    objects.put(PARENTS, {"apiVersion": "copyhold.dev/v1alpha1", "kind": KIND.kind, "metadata": metadata})
    return objects


def parent(objects: Objects) -> Parent:
    """The parent as it is stored now."""
    return Parent(KIND, objects.objects(PARENTS)[0])


async def written(records: dict[Key, Record], **status) -> tuple[Objects, Inventory]:
    """A store whose parent has `records`, and the inventory that wrote them. The write log is cleared."""
    objects = store()
    memory = await Inventory.load(objects, parent(objects))
    await memory.write(records, status)
    objects.log.clear()
    return objects, memory


async def loaded(objects: Objects) -> dict[Key, Record]:
    """The records that a new controller loads."""
    return (await Inventory.load(objects, parent(objects))).records


@pytest.mark.parametrize("count", [0, 1, 200, 201, 1_500])
async def test_written_records_are_loaded(count):
    objects, memory = await written(many(count), observedGeneration=3)
    assert memory.records == many(count)
    assert await loaded(objects) == many(count)
    assert parent(objects).status["observedGeneration"] == 3
    assert parent(objects).status["size"] == count


async def test_shards_are_written_before_the_status_that_counts_them():
    objects, memory = await written({})
    await memory.write(many(400), {})
    assert objects.log == [
        f"create targetrecords {UID}-2",
        f"create targetrecords {UID}-3",
        "patch globaltenantresources baseline/status",
    ]
    objects.log.clear()
    await memory.write(many(10), {})
    assert objects.log == [
        "patch globaltenantresources baseline/status",
        f"patch targetrecords {UID}-2",
        f"delete targetrecords {UID}-2",
        f"patch targetrecords {UID}-3",
        f"delete targetrecords {UID}-3",
    ]
    assert not objects.objects(RECORDS)


async def test_no_crash_leaves_a_change_without_the_withdrawals_of_its_save(monkeypatch):
    records = many(1_500)
    objects, memory = await written(records)
    changes = {"cm-0": PendingChange(1), "cm-1": PendingChange(1, 1, "new")}
    after = {key: replace(each, change=changes.get(key.name)) for key, each in records.items()}
    store_shard, states, delays = objects.replace, [], iter(range(100, 0, -1))

    async def observed(*arguments):
        for _ in range(next(delays)):  # of concurrent writes, the last one arrives first
            await asyncio.sleep(0)
        answer = await store_shard(*arguments)
        states.append([key.name for key, each in (await loaded(objects)).items() if each.change])
        return answer

    monkeypatch.setattr(objects, "replace", observed)
    await memory.write(after, {})
    assert {names.count("cm-0") for names in states if "cm-1" in names} == {150}
    assert await loaded(objects) == after


async def test_shards_are_written_concurrently_and_a_failure_leaves_no_write_running(monkeypatch):
    objects, memory = await written(many(3_000))
    store_shard, started, ended = objects.replace, [], []

    async def first_fails(resource, manifest):
        started.append(manifest["shard"])
        if len(started) == 1:
            raise Unavailable("refused")
        await asyncio.sleep(0)
        ended.append(len(started))
        return await store_shard(resource, manifest)

    monkeypatch.setattr(objects, "replace", first_fails)
    after = many(3_000, payload="new")
    with pytest.raises(Unavailable):
        await memory.write(after, {})
    assert ended == [AT_ONCE] * (AT_ONCE - 1)
    await memory.write(after, {})
    assert await loaded(objects) == after


async def test_a_shard_with_only_withdrawals_is_written_once(monkeypatch):
    records = many(1_500)
    objects, memory = await written(records)
    after = {key: replace(each, change=PendingChange(1)) for key, each in records.items()}
    after[min(after)] = replace(after[min(after)], change=PendingChange(1, 1, "new"))
    monkeypatch.setattr(objects, "replace", writing := AsyncMock(wraps=objects.replace))
    await memory.write(after, {})
    assert writing.call_count == len(objects.objects(RECORDS)) + 1
    assert await loaded(objects) == after


async def test_only_the_shard_that_changed_is_replaced():
    objects, memory = await written(many(1_500))
    assert await memory.write(touched(many(1_500), "team-7"), {})
    assert len(objects.log) == 2
    assert objects.log[0].startswith("replace targetrecords")


ROLLING = {"rollout": {"phase": "Progressing"}}


async def grown(count: int, added: int, **status) -> tuple[Objects, Inventory, RecordIndex]:
    """A saved inventory, and its index with further records."""
    index = RecordIndex(many(count))
    objects, memory = await written(index, **status)
    index.update(many(count + added))
    return objects, memory, index


async def test_a_new_target_is_recorded_without_a_write_of_the_status():
    objects, memory, index = await grown(1_500, 10)
    assert await memory.write_shards(index)
    assert [line.split()[:2] for line in objects.log] == [["replace", "targetrecords"]]
    assert await loaded(objects) == many(1_510)
    assert await memory.write(index, {})
    assert objects.log[1:] == ["patch globaltenantresources baseline/status"]
    assert parent(objects).status["size"] == 1_510


async def test_the_shards_double_only_after_the_creates():
    objects, memory, index = await grown(2_000, 10)
    assert await memory.write_shards(index)
    assert (len(objects.objects(RECORDS)), await loaded(objects)) == (8, many(2_010))
    await memory.write(index, {})
    assert (len(objects.objects(RECORDS)), await loaded(objects)) == (16, many(2_010))


@pytest.mark.parametrize(("count", "status"), [(100, {}), (1_500, ROLLING)], ids=["inline", "rollout"])
async def test_an_inline_inventory_and_a_rollout_need_the_status(count, status):
    objects, memory, index = await grown(count, 10, **status)
    assert (await memory.write_shards(index), objects.log) == (False, [])
    await memory.write(index, status)
    assert await loaded(objects) == many(count + 10)


@pytest.mark.parametrize("change", [{"labels": {"a": "b"}}, {"uid": "recreated"}])
async def test_the_shards_alone_do_not_count_if_the_parent_has_changed(change):
    objects, memory, index = await grown(1_500, 10)
    stored = parent(objects).object
    objects.put(PARENTS, stored | {"metadata": stored["metadata"] | change})
    assert not await memory.write_shards(index)


async def test_a_rollout_keeps_its_records_in_few_shards_until_it_is_complete():
    objects, memory = await written(many(2_000))
    for status, shards in (({}, 8), (ROLLING, 1), ({"rollout": {"phase": "Halted"}}, 1), ({"rollout": {"phase": "Complete"}}, 8)):
        await memory.write(many(2_000), status)
        assert (len(objects.objects(RECORDS)), await loaded(objects)) == (shards, many(2_000))


@pytest.mark.parametrize("count", [0, 150, 1_500])
async def test_nothing_is_written_when_nothing_differs(count):
    status = {"observedGeneration": 1, "conditions": [{"type": "Ready"}], "serviceAccount": {"name": "x"}}
    objects, memory = await written(many(count), **status)
    assert not await memory.write(many(count), status)
    again = await Inventory.load(objects, parent(objects))
    assert not await again.write(many(count), status)
    assert objects.log == []


async def test_dropped_status_fields_are_removed():
    objects, memory = await written(many(1), serviceAccount={"namespace": "a", "name": "b"}, selectedTenants=["x"])
    await memory.write(many(1), {"serviceAccount": {"namespace": "a"}, "absent": None})
    status = parent(objects).status
    assert status["serviceAccount"] == {"namespace": "a"}
    assert set(status) == {"format", "serviceAccount", "size", "processedItems"}


async def test_shard_names_its_parent_and_has_no_owner_reference():
    """With an owner reference, foreground deletion of the parent would delete the inventory first."""
    objects, _ = await written(many(240))
    [shard] = objects.objects(RECORDS)
    assert shard["parent"] == {"group": "copyhold.dev", "kind": KIND.kind, "namespace": "", "name": "baseline", "uid": UID}
    assert shard["metadata"]["finalizers"] == [FINALIZER]
    assert "ownerReferences" not in shard["metadata"]
    assert (shard["shard"], shard["count"]) == (1, 240)
    assert parent(objects).status["records"]["shards"] == [{"name": f"{UID}-1", "count": 240, "digest": shard["digest"]}]


# Missing and damaged


async def test_missing_shard_that_the_status_counts_is_unresolved():
    objects, _ = await written(many(400))
    del objects.stored[("targetrecords", "", f"{UID}-3")]
    with pytest.raises(Blocked, match="does not exist") as caught:
        await loaded(objects)
    assert caught.value.reason is Reason.UNRESOLVED


@pytest.mark.parametrize("field", ["data", "digest", "count"])
async def test_shard_with_a_missing_field_is_unresolved(field):
    objects, _ = await written(many(240))
    [shard] = objects.objects(RECORDS)
    objects.put(RECORDS, {key: value for key, value in shard.items() if key != field})
    with pytest.raises(Blocked) as caught:
        await loaded(objects)
    assert caught.value.reason is Reason.UNRESOLVED


async def test_a_parent_read_before_its_layout_changed_is_read_again():
    """A lagging watch can deliver a status that lists shards which are already deleted."""
    objects, memory = await written(many(240))
    lagging = parent(objects)
    await memory.write(many(1_500), {})
    assert (await Inventory.load(objects, lagging)).records == many(1_500)


async def test_deleted_shard_is_recreated_by_a_replica_that_has_its_records():
    objects, memory = await written(many(240))
    del objects.stored[("targetrecords", "", f"{UID}-1")]
    await memory.write(touched(many(240), "team-1"), {})
    assert await loaded(objects) == touched(many(240), "team-1")


# Other writers


async def test_an_edit_of_the_spec_does_not_disturb_a_write():
    objects, memory = await written(many(1))
    objects.put(PARENTS, parent(objects).object | {"spec": {"cordoned": True}})
    assert await memory.write(many(2), {})
    assert await loaded(objects) == many(2)
    assert parent(objects).object["spec"] == {"cordoned": True}


async def test_newer_parent_from_the_watch_avoids_a_conflict():
    objects, memory = await written(many(3))
    objects.put(PARENTS, parent(objects).object | {"spec": {"cordoned": True}})
    memory.catch_up_with(parent(objects))
    await memory.write(many(4), {})
    assert objects.log == ["patch globaltenantresources baseline/status"]


async def test_newer_parent_with_the_status_of_another_writer_is_still_stale():
    objects, memory = await written(many(3))
    objects.put(PARENTS, parent(objects).object | {"status": {"processedItems": []}})
    memory.catch_up_with(parent(objects))
    with pytest.raises(Stale):
        await memory.write(many(4), {})


async def test_status_write_by_another_replica_makes_the_inventory_stale():
    objects, memory = await written(many(1))
    other = await Inventory.load(objects, parent(objects))
    await other.write(many(2), {})
    with pytest.raises(Stale, match="changed by another client"):
        await memory.write(many(3), {})
    assert await loaded(objects) == many(2)


async def test_shard_write_by_another_replica_makes_the_inventory_stale():
    objects, memory = await written(many(240))
    other = await Inventory.load(objects, parent(objects))
    await other.write(touched(many(240), "team-1"), {})
    with pytest.raises(Stale):
        await memory.write(touched(many(240), "team-2"), {})
    assert await loaded(objects) == touched(many(240), "team-1")


async def test_a_label_on_a_shard_does_not_disturb_a_write():
    objects, memory = await written(many(240))
    [shard] = objects.objects(RECORDS)
    shard["metadata"]["labels"]["team"] = "x"
    objects.put(RECORDS, shard)
    await memory.write(touched(many(240), "team-1"), {})
    [after] = objects.objects(RECORDS)
    assert after["metadata"]["labels"]["team"] == "x"
    assert await loaded(objects) == touched(many(240), "team-1")


@pytest.mark.parametrize("successor", [None, "another"], ids=["deleted", "replaced"])
async def test_recreated_parent_counts_as_deleted(successor):
    objects, memory = await written(many(1))
    old = parent(objects).object
    del objects.stored[("globaltenantresources", "", "baseline")]
    if successor:
        objects.put(PARENTS, old | {"metadata": {"name": "baseline", "uid": successor}})
    with pytest.raises(Gone):
        await memory.write(many(2), {})


# Failures


STATES = {"none": many(0), "inline": many(100), "few": many(240), "more": many(400), "touched": touched(many(400), "team-3")}


def at(number: int, what: str) -> Fault:
    """A fault at exactly one write, followed by a crash that stops all later writes."""
    return lambda write: "" if write < number else what if write == number else "refused"


@pytest.mark.e2e
@pytest.mark.soak(but="none-inline-refused")
@pytest.mark.parametrize("what", ["refused", "lost"])
@pytest.mark.parametrize(("before", "after"), [(a, b) for a in STATES for b in STATES if a != b])
async def test_no_failed_write_loses_a_record(before, after, what):
    old, new = STATES[before], STATES[after]
    for number in range(1, 12):
        objects, memory = await written(old)
        start = objects._writes
        objects.fault = at(start + number, what)
        failed = await _fails(memory, new)
        objects.fault = no_fault
        found = await loaded(objects)
        assert old.keys() & new.keys() <= found.keys() <= old.keys() | new.keys()
        await memory.write(new, {})
        assert await loaded(objects) == new
        if not failed:
            return
    pytest.fail("more requests than expected")


async def _fails(memory: Inventory, records: dict[Key, Record]) -> bool:
    try:
        await memory.write(records, {})
    except Unavailable:
        return True
    return False


# Cleanup


async def test_forgetting_drops_every_shard_of_the_parent_and_no_other():
    objects, memory = await written(many(1_500))
    stray = objects.objects(RECORDS)[0]
    objects.put(RECORDS, stray | {"metadata": stray["metadata"] | {"name": f"{UID}-4"}})
    objects.put(RECORDS, stray | {"metadata": {"name": "other-1", "labels": {"copyhold.dev/record-of": "other"}}})
    await memory.forget()
    assert [shard["metadata"]["name"] for shard in objects.objects(RECORDS)] == ["other-1"]


async def test_forgetting_an_inline_inventory_costs_no_request():
    objects, memory = await written(many(3))
    await memory.forget()
    assert objects.log == []


async def test_sweep_deletes_the_shards_of_deleted_parents():
    objects, _ = await written(many(240))
    assert await sweep(objects, set()) == 0
    del objects.stored[("globaltenantresources", "", "baseline")]
    assert await sweep(objects, {UID}) == 0
    assert await sweep(objects, set()) == 1
    assert not objects.objects(RECORDS)


INSTANCES = Resource("templates.stakater.com", "v1alpha1", "TemplateInstance", "templateinstances", True)


async def test_api_group_without_inline_records_always_uses_shards():
    objects, of = Objects(RECORDS, INSTANCES), an_instance()
    objects.put(INSTANCES, of.object)
    memory = await Inventory.load(objects, of)
    await memory.write(many(1), {"status": "Deployed"})
    [stored] = objects.objects(INSTANCES)
    assert "processedItems" not in stored["status"]
    assert len(objects.objects(RECORDS)) == 1
    assert (await Inventory.load(objects, Parent(of.kind, stored))).records == many(1)


@pytest.mark.parametrize("served", [True, False])
async def test_sweep_deletes_the_shards_of_an_api_group_without_crds(served: bool):
    objects, of = Objects(RECORDS, INSTANCES), an_instance()
    objects.put(INSTANCES, of.object)
    memory = await Inventory.load(objects, of)
    await memory.write(many(1), {})
    left = objects if served else Objects(RECORDS)
    left.stored = objects.stored
    assert await sweep(left, set()) == (0 if served else 1)
    assert len(left.objects(RECORDS)) == (1 if served else 0)


def an_instance() -> Parent:
    """An instance of version 1."""
    kind = find(INSTANCES.group, INSTANCES.kind)
    assert kind is not None
    metadata = {"name": "base", "namespace": "solar-dev", "uid": UID, "generation": 1, "resourceVersion": "1"}
    return Parent(kind, {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata, "spec": {"template": "base"}})


async def test_a_sweep_keeps_the_shards_of_an_unknown_kind():
    objects, _ = await written(many(240))
    [shard] = objects.objects(RECORDS)
    objects.put(RECORDS, shard | {"parent": shard["parent"] | {"kind": "Unheard"}})
    with pytest.raises(Blocked, match=r"Unheard\.copyhold\.dev"):
        await sweep(objects, set())
    assert objects.objects(RECORDS)


@pytest.mark.parametrize(
    ("before", "after", "patch"),
    [
        ({}, {}, {}),
        ({"a": 1}, {"a": 1}, {}),
        ({"a": 1}, {}, {"a": None}),
        ({"a": {"b": 1, "c": 2}}, {"a": {"b": 1}}, {"a": {"c": None}}),
        ({"a": {"b": 1}}, {"a": [1]}, {"a": [1]}),
        ({"a": [1]}, {"a": [1, 2]}, {"a": [1, 2]}),
        ({}, {"a": {}}, {"a": {}}),
    ],
)
def test_merge_patch_contains_only_the_difference(before, after, patch):
    assert merge_patch(before, after) == patch


# The real server


@pytest.fixture
async def cluster(server: Access) -> AsyncIterator[ApiCluster]:
    """The controller's client for the real server."""
    made = connect(server)
    yield made
    await made.client.close()


@pytest.mark.usefixtures("crds")
async def test_real_server_stores_the_inventory_unchanged(cluster: ApiCluster, temporary: Callable[[Manifest], Manifest], unique):
    manifest = temporary(
        {
            "apiVersion": "copyhold.dev/v1alpha1",
            "kind": KIND.kind,
            "metadata": {"name": unique("memory")},
            "spec": {"scope": "None", "resources": [{"template": "x"}]},
        }
    )
    memory = await Inventory.load(cluster, Parent(KIND, manifest))
    failed = {
        key: replace(each, ok=False, reason=Reason.REFUSED, message="no", seen=RemovalDigest("s"), pending=True)
        for key, each in many(60).items()
    }
    for records in (many(3, account="a/b", gone="2026-01-01T00:00:00Z"), many(2_500) | failed, many(240), {}):
        assert await memory.write(records, {"observedGeneration": 1})
        fresh = await cluster.get(PARENTS, "", manifest["metadata"]["name"])
        again = await Inventory.load(cluster, Parent(KIND, fresh))
        assert again.records == records
        assert not await again.write(records, {"observedGeneration": 1})
    await memory.forget()
    listing = await cluster.list(RECORDS, labels=f"copyhold.dev/record-of={manifest['metadata']['uid']}", metadata=True)
    assert listing.items == []
