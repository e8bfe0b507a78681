"""The target index packs each watched object into a short string without loss."""

import sys
from collections.abc import Iterable
from uuid import UUID

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.meta import MANAGED, PARENT_PREFIX, Key
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.policy.ssa.ownership import Holding, Live, observe
from tests.support import build
from tests.support.build import FIELDS, ME, OTHER, applied, hold, live, stored

KEY = Key("", "ConfigMap", "solar-dev", "settings")

DIGESTS = st.text("0123456789abcdef", min_size=16, max_size=16)
HOLDS = st.builds(
    lambda uid, kind, mark, fields: Holding(f"copyhold.dev/{kind}/{uid}", mark, fields),
    st.uuids().map(str),
    st.sampled_from(["globaltenantresource", "resourcepermit"]),
    st.sampled_from(["created", "adopted"]),
    DIGESTS,
)
LIVES = st.builds(
    Live,
    st.uuids().map(str),
    st.integers(1, 2**63).map(str),
    st.booleans(),
    st.lists(HOLDS, max_size=4, unique_by=lambda one: one.manager).map(tuple),
    st.lists(st.sampled_from(["example.com/keep", OUTPUT_FINALIZER]), unique=True).map(tuple),
    st.one_of(st.just(""), st.uuids().map(str)),
)


def indexed(*lives: Live, key: Key = KEY) -> TargetIndex:
    """An index that has seen these states of one object, in this order."""
    index = TargetIndex()
    for one in lives:
        index.note(key, one)
    return index


@given(st.lists(LIVES, max_size=5))
def test_observed_state_round_trips(lives: list[Live]) -> None:
    index = TargetIndex()
    for at, one in enumerate(lives):
        index.note(KEY._replace(name=f"n{at}"), one)
    assert [index.live(KEY._replace(name=f"n{at}")) for at in range(len(lives))] == lives


def test_manifest_is_converted_when_it_is_added() -> None:
    manifest = stored(applied(), labels={MANAGED: "true", f"{PARENT_PREFIX}{ME}": "created"})
    index = TargetIndex()
    assert index.put("", "ConfigMap", manifest) == (None, observe(manifest))
    assert index.live(KEY) == observe(manifest)


def test_a_cluster_scoped_object_has_no_namespace() -> None:
    index = TargetIndex()
    manifest = stored()
    del manifest["metadata"]["namespace"]
    index.put("", "Namespace", manifest)
    assert list(index.keys("", "Namespace")) == [Key("", "Namespace", "", "settings")]


@pytest.mark.parametrize(
    ("first", "second", "known", "reason"),
    [
        pytest.param(live(version="10"), live(version="11"), "11", "newer", id="newer"),
        pytest.param(live(version="10"), live(version="9"), "10", "versions are compared as numbers", id="older"),
        pytest.param(live(version="10"), live(version="10"), "10", "the same", id="same"),
        pytest.param(
            live(version="10", uid="u1"), live(version="12", uid="u2"), "12", "deleted and recreated", id="another object"
        ),
        pytest.param(live(version="a"), live(version="b"), "b", "without an order, the last event wins", id="opaque"),
    ],
)
def test_an_older_state_changes_nothing(first: Live, second: Live, known: str, reason: str) -> None:
    """The response to a write and its watch event may arrive in either order."""
    found = indexed(first, second).live(KEY)
    assert found is not None
    assert found.version == known, reason


@given(st.permutations([live(version=str(version)) for version in range(8, 13)]))
def test_the_newest_state_wins_in_any_order(lives: list[Live]) -> None:
    found = indexed(*lives).live(KEY)
    assert found is not None
    assert found.version == "12"


def test_adding_a_state_returns_the_previous_one() -> None:
    index = indexed(live(hold()))
    newer = live(hold(OTHER), version="11")
    assert index.note(KEY, newer) == (live(hold()), newer)
    assert index.note(KEY, live(version="9")) == (newer, newer)


def test_deleted_object_is_removed() -> None:
    index = indexed(live(hold()))
    assert index.remove(KEY) == live(hold())
    assert index.live(KEY) is None
    assert index.remove(KEY) is None
    assert list(index.keys("", "ConfigMap")) == []


def test_removal_applies_only_to_the_same_uid() -> None:
    index = indexed(live(uid="u2"))
    assert index.remove(KEY, "u1") is None
    assert index.live(KEY) == live(uid="u2")
    assert index.remove(KEY, "u2") == live(uid="u2")


@pytest.mark.parametrize(
    ("listed", "known", "gone"),
    [("9", False, True), ("9", True, False), ("5", False, False), ("3", False, False), ("opaque", False, False)],
)
def test_only_a_later_list_proves_that_an_object_is_deleted(listed: str, known: bool, gone: bool) -> None:
    answer = live(version="5")
    index = indexed(answer) if known else TargetIndex()
    index.mark_listed(KEY.group, KEY.kind, listed)
    assert index.gone_since(KEY, answer) is gone


def test_the_objects_of_a_kind_are_listed() -> None:
    index = TargetIndex()
    keys = [
        KEY,
        KEY._replace(name="b"),
        KEY._replace(namespace="lunar"),
        Key("apps", "ConfigMap", "a", "b"),
        KEY._replace(kind="Secret"),
    ]
    for key in keys:
        index.note(key, live())
    assert set(index.keys("", "ConfigMap")) == set(keys[:3])
    assert set(index.kinds()) == {("", "ConfigMap"), ("apps", "ConfigMap"), ("", "Secret")}


def test_a_kind_is_synced_while_its_watch_runs() -> None:
    """Before the first complete list and after a lost watch, a missing entry proves nothing."""
    index = TargetIndex()
    assert not index.synced("", "ConfigMap")
    index.mark_synced("", "ConfigMap")
    assert index.synced("", "ConfigMap")
    assert list(index.keys("", "ConfigMap")) == []
    index.mark_synced("", "ConfigMap", synced=False)
    assert not index.synced("", "ConfigMap")


def _filled(keys: Iterable[Key]) -> TargetIndex:
    index = TargetIndex()
    for at, key in enumerate(keys):
        index.note(key, live(hold(str(UUID(int=at % 20)), fields=FIELDS), uid=str(UUID(int=at)), version=str(1_000_000 + at)))
    return index


def _size(value, seen):
    """The bytes of a value and its parts. tracemalloc would also count a resize of the interpreter's table of interned names."""
    if id(value) in seen:
        return 0
    seen.add(id(value))
    parts = () if isinstance(value, str | int) else (*value, *value.values()) if isinstance(value, dict) else value
    return sys.getsizeof(value) + sum(_size(part, seen) for part in parts)


def test_an_object_costs_at_most_three_hundred_bytes() -> None:
    """The test has 10,000 objects in 100 namespaces. Names count too, because each is parsed from its own JSON."""
    count = 10_000
    index = _filled(Key("", "ConfigMap", f"namespace-{at % 100}", f"baseline-{at:06}") for at in range(count))
    assert sum(1 for _ in index.keys("", "ConfigMap")) == count
    assert 100 < _size(vars(index), set()) / count <= 300


@pytest.mark.parametrize(
    ("found", "differs"),
    [
        (build.live(build.hold()), False),
        (build.live(build.hold(build.OTHER, fields="other"), build.hold(mark="adopted"), finalizers=("a",)), False),
        (build.live(build.hold(fields="other")), True),
        (build.live(build.hold(build.OTHER)), True),
        (build.live(build.hold(), uid="another"), True),
        (build.live(build.hold(), terminating=True), True),
        (None, True),
    ],
)
def test_target_differs_unless_it_matches_its_record(found, differs: bool) -> None:
    index, record = TargetIndex(), build.record()
    if found is not None:
        index.note(record.key, found)
    assert any(index.possibly_drifted({record.key: record}, build.hold().manager)) == differs


@given(st.lists(st.tuples(st.sampled_from("abc"), st.none() | LIVES), max_size=8))
def test_only_the_names_of_stored_objects_are_kept(changes: list[tuple[str, Live | None]]) -> None:
    index = TargetIndex()
    for name, one in changes:
        if one is None:
            index.remove(KEY._replace(name=name))
        else:
            index.note(KEY._replace(name=name), one)
    assert not any(index.possibly_drifted({}, "a parent without targets"))

    kept = list(filter(None, map(index.live, index.keys(*KEY[:2]))))
    used = {each.manager for one in kept for each in one.holdings}.union(*(one.finalizers for one in kept))
    assert set(index._numbers) == set(index._names.values()) == set(index._uses) == used
