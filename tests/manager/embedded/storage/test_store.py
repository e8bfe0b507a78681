"""The store: revisions, the window of changes, and past states of collections."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.storage.store import FIRST, ChangeType, Store, StoreChange, StoreKey

Put = tuple[str, str]


def key(name: str, namespace: str = "a", resource: str = "configmaps") -> StoreKey:
    return StoreKey(resource, namespace, name)


def manifest(name: str, **more: object) -> dict[str, object]:
    return {"kind": "ConfigMap", "apiVersion": "v1", "metadata": {"name": name, "uid": f"uid-{name}"} | more}


def names(store: Store, revision: int | None = None, namespace: str = "") -> list[str]:
    """The names in a collection, now or at a revision."""
    found = store.members("configmaps", namespace) if revision is None else store.at("configmaps", revision, namespace)
    return [stored.key.name for stored in found]


def test_revisions_begin_above_one() -> None:
    """An apply with resourceVersion "1" means create-only, so no object may have that."""
    assert Store().put(key("x"), manifest("x")).revision == FIRST + 1 > 1


def test_stored_object_has_its_revision_as_resource_version() -> None:
    store, given_ = Store(), manifest("x")
    stored = store.put(key("x"), given_)
    assert store.read(key("x"))["metadata"]["resourceVersion"] == str(stored.revision)  # type: ignore[index]
    assert "resourceVersion" not in given_["metadata"]  # type: ignore[operator]


def test_kind_and_api_version_come_first_in_the_stored_bytes() -> None:
    """A list can then strip them from an item without decoding it."""
    raw = Store().put(key("x"), manifest("x")).raw
    assert raw.startswith(b'{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x",')


def test_a_deletion_has_a_revision_of_its_own() -> None:
    store = Store()
    made = store.put(key("x"), manifest("x"))
    gone = store.delete(key("x"))
    assert gone.revision == made.revision + 1
    assert store.get(key("x")) is None


def test_collection_can_be_read_at_a_past_revision() -> None:
    store = Store()
    store.put(key("x"), manifest("x"))
    then = store.revision
    store.put(key("y"), manifest("y"))
    store.delete(key("x"))
    assert names(store) == ["y"]
    assert names(store, then) == ["x"]


def test_changes_beyond_the_window_are_expired() -> None:
    store = Store(window=2)
    for name in "abc":
        store.put(key(name), manifest(name))
    assert [change.stored.key.name for change in store.since(FIRST + 1)] == ["b", "c"]
    with pytest.raises(StatusError, match=f"too old resource version: {FIRST} \\({FIRST + 1}\\)") as error:
        store.since(FIRST)
    assert error.value.code == 410
    with pytest.raises(StatusError):
        store.at("configmaps", FIRST)


def test_compaction_expires_older_watches_and_pages() -> None:
    store = Store()
    store.put(key("x"), manifest("x"))
    before = store.revision
    store.put(key("x"), manifest("x"))
    store.forget()
    with pytest.raises(StatusError):
        store.since(before)
    assert store.since(store.revision) == []


def test_listener_gets_the_events_of_its_resource_until_it_stops() -> None:
    store = Store()
    heard: list[StoreChange] = []
    stop = store.listen(heard.append, "configmaps")
    store.put(key("x"), manifest("x"))
    store.put(key("x", resource="secrets"), manifest("x"))
    store.delete(key("x"))
    stop()
    store.put(key("x"), manifest("x"))
    assert [change.kind for change in heard] == [ChangeType.ADDED, ChangeType.DELETED]


def test_restored_store_continues_its_revisions() -> None:
    first = Store()
    stored = first.put(key("x"), manifest("x", labels={"a": "b"}))
    second = Store()
    second.restore(iter([(stored.key, stored.revision, stored.raw)]), 500)
    assert names(second) == ["x"]
    assert second.members("configmaps")[0].labels == {"a": "b"}
    assert second.put(key("y"), manifest("y")).revision == 501
    with pytest.raises(StatusError):
        second.since(499)


def test_last_changed_revision_is_tracked_per_resource() -> None:
    store = Store()
    assert store.touched("configmaps") == 0
    store.put(key("x"), manifest("x"))
    before = store.touched("configmaps")
    store.put(key("x", resource="secrets"), manifest("x"))
    assert store.touched("configmaps") == before < store.touched("secrets")


@given(st.lists(st.tuples(st.sampled_from(["put", "delete"]), st.sampled_from("abcd")), max_size=30))
def test_read_at_any_past_revision_returns_the_state_of_that_time(steps: list[Put]) -> None:
    store, seen = Store(), {}
    for what, name in steps:
        if what == "put":
            store.put(key(name), manifest(name))
        elif store.get(key(name)) is not None:
            store.delete(key(name))
        seen[store.revision] = [(stored.key.name, stored.raw) for stored in store.members("configmaps")]
    for revision, then in seen.items():
        assert [(stored.key.name, stored.raw) for stored in store.at("configmaps", revision)] == then


@given(st.lists(st.tuples(st.sampled_from(["put", "delete"]), st.sampled_from("abcd")), max_size=30))
def test_replaying_the_changes_gives_the_current_state(steps: list[Put]) -> None:
    store, copy = Store(), {}
    for what, name in steps:
        if what == "put":
            store.put(key(name), manifest(name))
        elif store.get(key(name)) is not None:
            store.delete(key(name))
    changes = store.since(FIRST)
    assert [change.revision for change in changes] == list(range(FIRST + 1, store.revision + 1))
    for change in changes:
        if change.kind is ChangeType.DELETED:
            del copy[change.stored.key.name]
        else:
            copy[change.stored.key.name] = change.stored.raw
    assert copy == {stored.key.name: stored.raw for stored in store.members("configmaps")}
