"""Unmanaged objects, and objects that several parents share."""

from tests.support.api import Manifest, eventually
from tests.support.ownership import hold_of, holders, manager_of, marks, owns
from tests.support.stage import Stage, config_map, group

MERGE = {"creation": "Merge"}


def place(stage: Stage) -> str:
    """A namespace of this test's Tenant, whose `default` ServiceAccount has all permissions."""
    namespace = stage.namespace("space", stage.tenant("solar", of=stage.mark))
    stage.grant(stage.service_account("default", namespace), [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}])
    return namespace


def every(stage: Stage, word: str, *groups: Manifest, **spec: object) -> Manifest:
    """A GlobalTenantResource over the tenant of this test."""
    return stage.global_resource(word, *groups, tenantSelector={"matchLabels": {"of": stage.mark}}, **spec)


def test_two_global_resources_leave_an_unmanaged_object_unchanged(stage: Stage) -> None:
    namespace = place(stage)
    before = stage.create(config_map("x", {"mine": "1"}, namespace, labels={"app": "theirs"}))
    manager = stage.manager()
    parents = [every(stage, word, group(config_map("x", {word: "1"}))) for word in ("one", "two")]
    for parent in parents:
        ready = stage.ready(parent, "False")
        assert ready["reason"] == "Failed"
        assert "failed to apply 1 target" in ready["message"]
        assert "Foreign" in ready["message"]
        assert "set policy.creation: Merge to adopt it" in ready["message"]
        item = stage.items(parent)[f"ConfigMap {namespace}/x"]
        assert (item["status"]["reason"], item["status"].get("created", False)) == ("Foreign", False)
        assert "lastApply" not in item["status"]
    manager.idle()
    assert stage.read(before) == before
    for parent in parents:
        stage.delete(parent)
    assert stage.read(before) == before


def test_unmanaged_object_is_reported_as_foreign_and_not_as_a_field_conflict(stage: Stage) -> None:
    namespace = place(stage)
    before = stage.create(config_map("x", {"a": "theirs"}, namespace))
    manager = stage.manager()
    parent = every(stage, "late", group(config_map("x", {"a": "ours"})))
    ready = stage.ready(parent, "False")
    manager.idle()
    assert [told.note for told in manager.told] == [ready["message"]]
    assert stage.items(parent)[f"ConfigMap {namespace}/x"]["status"]["reason"] == "Foreign"
    assert stage.read(before) == before


def test_target_is_created_as_soon_as_the_unmanaged_object_is_deleted(stage: Stage) -> None:
    namespace = place(stage)
    foreign = stage.create(config_map("x", {"mine": "1"}, namespace))
    stage.manager()
    parent = every(stage, "waits", group(config_map("x", {"ours": "1"})), resyncPeriod="0s")
    stage.ready(parent, "False")
    stage.api.delete(foreign, preconditions={"uid": foreign["metadata"]["uid"]}).expect(200)
    stage.ready(parent)
    live = stage.read(config_map("x", namespace=namespace))
    assert live["data"] == {"ours": "1"}
    assert hold_of(live, parent) == "created"


def test_adoption_and_release_keep_the_unmanaged_keys(stage: Stage) -> None:
    namespace = place(stage)
    foreign = stage.create(config_map("x", {"theirs": "1"}, namespace, labels={"app": "theirs"}))
    stage.manager()
    parent = every(stage, "adopts", group(config_map("x", {"ours": "1"})))
    stage.ready(parent, "False")
    stage.edit(parent, resources=[group(config_map("x", {"ours": "1"}), policy=MERGE)])
    stage.ready(parent)
    live = stage.read(foreign)
    assert live["metadata"]["uid"] == foreign["metadata"]["uid"]
    assert live["data"] == {"theirs": "1", "ours": "1"}
    assert hold_of(live, parent) == "adopted"
    assert live["metadata"]["labels"]["app"] == "theirs"
    assert stage.items(parent)[f"ConfigMap {namespace}/x"]["status"].get("created", False) is False
    stage.delete(parent)
    left = stage.read(foreign)
    assert left["metadata"]["uid"] == foreign["metadata"]["uid"]
    assert left["data"] == {"theirs": "1"}
    assert left["metadata"]["labels"] == {"app": "theirs"}
    assert marks(left) == set()


def test_switching_from_merge_to_owner_keeps_a_target_adopted(stage: Stage) -> None:
    namespace = place(stage)
    foreign = stage.create(config_map("x", {"theirs": "1"}, namespace))
    stage.manager()
    parent = every(stage, "turns", group(config_map("x", {"ours": "1"}), policy=MERGE))
    stage.ready(parent)
    stage.edit(parent, resources=[group(config_map("x", {"ours": "2"}))])
    stage.ready(parent)
    live = stage.read(foreign)
    assert live["data"] == {"theirs": "1", "ours": "2"}
    assert hold_of(live, parent) == "adopted"
    stage.delete(parent)
    assert stage.read(foreign)["data"] == {"theirs": "1"}


def test_a_second_parent_with_another_value_fails_and_the_first_value_stays(stage: Stage) -> None:
    namespace = place(stage)
    stage.manager()
    first = every(stage, "first", group(config_map("x", {"a": "1"})))
    stage.ready(first)
    second = every(stage, "second", group(config_map("x", {"a": "2"})))
    ready = stage.ready(second, "False")
    assert ready["reason"] == "Failed"
    assert "failed to apply 1 target" in ready["message"]
    item = stage.items(second)[f"ConfigMap {namespace}/x"]["status"]
    assert item["reason"] == "FieldTaken"
    assert ".data.a" in item["message"]
    assert manager_of(first) in item["message"]
    assert "set the same value in both parents" in item["message"]
    live = stage.read(config_map("x", namespace=namespace))
    assert live["data"] == {"a": "1"}
    assert live["metadata"]["labels"]["copyhold.dev/managed"] == "true"
    assert owns(live, manager_of(first), "data", "a")
    assert not owns(live, manager_of(second), "data", "a")
    stage.ready(first)
    stage.delete(first)
    stage.ready(second)
    assert stage.read(config_map("x", namespace=namespace))["data"] == {"a": "2"}


def test_two_tenant_resources_with_different_keys_share_one_object(stage: Stage) -> None:
    namespace = place(stage)
    stage.manager()
    first = stage.tenant_resource("first", namespace, group(config_map("x", {"a": "1"})))
    stage.ready(first)
    second = stage.tenant_resource("second", namespace, group(config_map("x", {"b": "2"})))
    stage.ready(second)
    live = stage.read(config_map("x", namespace=namespace))
    assert live["data"] == {"a": "1", "b": "2"}
    assert [hold_of(live, parent) for parent in (first, second)] == ["created", "created"]
    for parent, key, other in ((first, "a", "b"), (second, "b", "a")):
        assert owns(live, manager_of(parent), "data", key)
        assert not owns(live, manager_of(parent), "data", other)
    stage.delete(first)
    left = stage.read(config_map("x", namespace=namespace))
    assert left["metadata"]["uid"] == live["metadata"]["uid"]
    assert left["data"] == {"b": "2"}
    assert holders(left) == {manager_of(second)}
    stage.ready(second)
    stage.delete(second)
    assert stage.api.get(config_map("x", namespace=namespace)).status == 404


def test_tenant_resource_can_share_a_target_of_which_the_platform_protects_only_the_fields(stage: Stage) -> None:
    namespace = place(stage)
    stage.manager()
    wide = every(stage, "wide", group(config_map("x", {"a": "1"}), policy={"protection": "Fields"}))
    stage.ready(wide)
    uid = stage.read(config_map("x", namespace=namespace))["metadata"]["uid"]
    local = stage.tenant_resource("local", namespace, group(config_map("x", {"b": "2"})))
    stage.ready(local)
    assert stage.read(config_map("x", namespace=namespace))["data"] == {"a": "1", "b": "2"}
    stage.delete(wide)
    left = stage.read(config_map("x", namespace=namespace))
    assert (left["metadata"]["uid"], left["data"]) == (uid, {"b": "2"})
    stage.ready(local)
    stage.delete(local)
    assert stage.api.get(config_map("x", namespace=namespace)).status == 404


def test_two_tenant_resources_with_the_same_key_conflict(stage: Stage) -> None:
    namespace = place(stage)
    stage.manager()
    first = stage.tenant_resource("first", namespace, group(config_map("x", {"a": "1"})))
    stage.ready(first)
    second = stage.tenant_resource("second", namespace, group(config_map("x", {"a": "2"})))
    ready = stage.ready(second, "False")
    assert "FieldTaken" in ready["message"]
    assert manager_of(first) in ready["message"]
    assert stage.read(config_map("x", namespace=namespace))["data"] == {"a": "1"}
    stage.ready(first)


def test_with_force_the_second_tenant_resource_wins_and_the_first_reports_it(stage: Stage) -> None:
    """In Capsule, the first parent stays Ready until its next resync. Copyhold reports the conflict at once."""
    namespace = place(stage)
    manager = stage.manager()
    first = stage.tenant_resource("first", namespace, group(config_map("x", {"a": "1"})), resyncPeriod="0s")
    stage.ready(first)
    second = stage.tenant_resource("second", namespace, group(config_map("x", {"a": "2"}), policy={"force": True}))
    stage.ready(second)
    ready = stage.ready(first, "False")
    assert "FieldTaken" in ready["message"]
    assert f".data.a is owned by field manager '{manager_of(second)}'" in ready["message"]
    live = stage.read(config_map("x", namespace=namespace))
    assert live["data"] == {"a": "2"}
    assert holders(live) == {manager_of(first), manager_of(second)}
    mark = manager.so_far()
    stage.edit(second, resyncPeriod="5m")
    stage.ready(second)
    # The first parent may retry its apply at any time, which the server refuses with 409.
    assert [sent for sent in manager.writes_since(mark) if "configmaps" in sent.path and sent.status != 409] == []
    stage.delete(second)
    stage.ready(first)
    assert stage.read(config_map("x", namespace=namespace))["data"] == {"a": "1"}


def test_two_tenant_resources_adopt_one_object_and_leave_each_others_keys(stage: Stage) -> None:
    namespace = place(stage)
    foreign = stage.create(config_map("x", {"theirs": "1"}, namespace))
    stage.manager()
    first = stage.tenant_resource("first", namespace, group(config_map("x", {"a": "1"}), policy=MERGE))
    second = stage.tenant_resource("second", namespace, group(config_map("x", {"b": "2"}), policy=MERGE))
    stage.ready(first)
    stage.ready(second)
    live = stage.read(foreign)
    assert live["data"] == {"theirs": "1", "a": "1", "b": "2"}
    assert [hold_of(live, parent) for parent in (first, second)] == ["adopted", "adopted"]
    stage.delete(first)
    left = stage.read(foreign)
    assert left["metadata"]["uid"] == foreign["metadata"]["uid"]
    assert left["data"] == {"theirs": "1", "b": "2"}
    assert hold_of(left, second) == "adopted"
    assert hold_of(left, first) is None
    assert left["metadata"]["labels"]["copyhold.dev/protected"] == "true"
    stage.ready(second)
    stage.delete(second)
    assert stage.read(foreign)["data"] == {"theirs": "1"}
    assert marks(stage.read(foreign)) == set()


def test_tenant_resource_adopts_only_with_creation_merge(stage: Stage) -> None:
    namespace = place(stage)
    foreign = stage.create(config_map("x", {"theirs": "1"}, namespace))
    stage.manager()
    parent = stage.tenant_resource("adopts", namespace, group(config_map("x", {"ours": "1"})))
    ready = stage.ready(parent, "False")
    assert "failed to apply 1 target" in ready["message"]
    assert stage.read(foreign) == foreign
    stage.edit(parent, resources=[group(config_map("x", {"ours": "1"}), policy=MERGE)])
    stage.ready(parent)
    assert stage.read(foreign)["data"] == {"theirs": "1", "ours": "1"}


def test_field_of_another_field_manager_is_taken_only_with_force(stage: Stage) -> None:
    namespace = place(stage)
    foreign = stage.create(config_map("x", {"a": "theirs"}, namespace))
    stage.manager()
    parent = every(stage, "takes", group(config_map("x", {"a": "ours"}), policy=MERGE))
    stage.ready(parent, "False")
    assert stage.items(parent)[f"ConfigMap {namespace}/x"]["status"]["reason"] == "FieldTaken"
    assert stage.read(foreign)["data"] == {"a": "theirs"}
    assert marks(stage.read(foreign)) == set()
    stage.edit(parent, resources=[group(config_map("x", {"a": "ours"}), policy={"creation": "Merge", "force": True})])
    stage.ready(parent)
    live = stage.read(foreign)
    assert live["data"] == {"a": "ours"}
    assert hold_of(live, parent) == "adopted"
    eventually(lambda: stage.items(parent)[f"ConfigMap {namespace}/x"]["status"]["reason"] == "Succeeded")
