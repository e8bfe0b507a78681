"""The preview of an apply, computed from managedFields, and the values that it hides."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.meta import MANAGED, PARENT_PREFIX, Manifest
from copyhold.apis.reasons import Reason
from copyhold.manager.dryrun.folder import Folder, Found
from copyhold.manager.dryrun.preview import FieldChange, OfflinePreview, Preview, changes
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.payload import payload
from copyhold.policy.ssa.simulate import fields_lost_on_release, held_by_others, same, simulate_apply
from tests.support.build import MANAGER, ME, OWNER, applied, entry, item, record, stored, want

LABELS = {MANAGED: "true", f"{PARENT_PREFIX}{ME}": "created"}


@pytest.mark.parametrize(
    ("before", "after", "found"),
    [
        pytest.param({"a": 1}, {"a": 1}, [], id="equal"),
        pytest.param({"a": 1}, {"a": 2}, [FieldChange(".a", 1, 2)], id="a value"),
        pytest.param({"a": 1}, {}, [FieldChange(".a", 1)], id="a removed field"),
        pytest.param({}, {"a": {"b": 1}}, [FieldChange(".a.b", None, 1)], id="an added map is listed by leaf"),
        pytest.param({}, {"a": {}}, [FieldChange(".a", None, {})], id="an added empty map"),
        pytest.param(
            {"l": {"x.io/y": "1"}}, {"l": {"x.io/y": "2"}}, [FieldChange(".l[x.io/y]", "1", "2")], id="a key with a dot"
        ),
        pytest.param(
            {"a": [1, 2]}, {"a": [1, 3, 4]}, [FieldChange(".a[1]", 2, 3), FieldChange(".a[2]", None, 4)], id="by position"
        ),
        pytest.param(
            {"c": [{"name": "a", "i": 1}, {"name": "b"}]},
            {"c": [{"name": "b"}, {"name": "a", "i": 2}]},
            [FieldChange(".c[name=a].i", 1, 2)],
            id="by name",
        ),
        pytest.param({"a": "x"}, {"a": {"b": 1}}, [FieldChange(".a", "x", {"b": 1})], id="another type"),
    ],
)
def test_changes_are_listed_by_path(before: Manifest, after: Manifest, found: list[FieldChange]) -> None:
    assert list(changes(before, after)) == found


_JSON: Any = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=3),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(min_size=1, max_size=3), inner, max_size=3),
    max_leaves=8,
)


@given(_JSON)
def test_nothing_changes_between_equal_values(value: Any) -> None:
    assert list(changes(value, value)) == []
    assert same(value, value)


@given(
    st.dictionaries(st.text(min_size=1, max_size=3), _JSON, max_size=3), st.dictionaries(st.text(min_size=1, max_size=3), _JSON)
)
def test_simulated_apply_sets_the_fields_and_is_idempotent(before: Manifest, wanted: Manifest) -> None:
    live = stored(body={"data": before})
    ours = body(**wanted)
    once = simulate_apply(live, ours, MANAGER)
    assert same(ours["data"], once["data"])
    assert simulate_apply(once, ours, MANAGER) == once


OTHERS = entry("kubectl", {"f:data": {"f:theirs": {}, "f:shared": {}}})
OURS = applied(f_data={"f:mine": {}, "f:shared": {}, "f:old": {}})


def body(**data: Any) -> Manifest:
    """A payload with these data."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings", "namespace": "solar-dev"}, "data": data}


def there(**data: str) -> Manifest:
    """A ConfigMap that Copyhold and kubectl own together."""
    return stored(OURS, OTHERS, labels=LABELS, body={"data": data})


@pytest.mark.parametrize(
    ("wanted", "data"),
    [
        pytest.param(
            {"mine": "2", "shared": "s", "old": "o"}, {"mine": "2", "shared": "s", "old": "o", "theirs": "t"}, id="a value"
        ),
        pytest.param(
            {"mine": "1", "shared": "s"},
            {"mine": "1", "shared": "s", "theirs": "t"},
            id="a field that only Copyhold owned is removed",
        ),
        pytest.param(
            {"mine": "1", "old": "o"},
            {"mine": "1", "old": "o", "shared": "s", "theirs": "t"},
            id="fields of other field managers stay",
        ),
        pytest.param(
            {"mine": "1", "old": "o", "shared": "s", "new": "n"},
            {"mine": "1", "old": "o", "shared": "s", "theirs": "t", "new": "n"},
            id="a new field is added",
        ),
    ],
)
def test_simulated_apply_follows_field_ownership(wanted: dict[str, str], data: dict[str, str]) -> None:
    live = there(mine="1", shared="s", old="o", theirs="t")
    assert simulate_apply(live, body(**wanted), MANAGER)["data"] == data


def spec(live: Any, fields: Manifest, wanted: Any) -> Any:
    """The `spec` after a new field manager applies `wanted` over `live`, whose owner has these fields."""
    there = stored(entry("kubectl", {"f:spec": fields}), body={"spec": live})
    ours = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "spec": wanted}
    return simulate_apply(there, ours, MANAGER)["spec"]


@pytest.mark.parametrize(
    ("live", "fields", "wanted", "result"),
    [
        pytest.param({"a": {"x": 1}}, {"f:a": {}}, {"a": {"y": 2}}, {"a": {"y": 2}}, id="an atomic map is replaced"),
        pytest.param(
            {"a": {"x": 1}}, {"f:a": {"f:x": {}}}, {"a": {"y": 2}}, {"a": {"x": 1, "y": 2}}, id="a granular map is merged"
        ),
        pytest.param({"a": [1]}, {"f:a": {}}, {"a": [2]}, {"a": [2]}, id="an atomic list is replaced"),
        pytest.param({"a": ["x"]}, {"f:a": {'v:"x"': {}}}, {"a": ["y"]}, {"a": ["x", "y"]}, id="a set is joined"),
        pytest.param(
            {"a": [{"k": 1, "v": 1}, {"k": 2, "v": 2}]},
            {"f:a": {'k:{"k":1}': {"f:v": {}}, 'k:{"k":2}': {"f:v": {}}}},
            {"a": [{"k": 2, "v": 9}, {"k": 3}]},
            {"a": [{"k": 1, "v": 1}, {"k": 2, "v": 9}, {"k": 3}]},
            id="a map list is merged by key",
        ),
        pytest.param({"a": [{"x": 1, "d": 0}]}, {"f:a": {}}, {"a": [{"x": 1}]}, {"a": [{"x": 1, "d": 0}]}, id="defaults stay"),
    ],
)
def test_list_is_merged_by_the_keys_in_managed_fields(live: Any, fields: Manifest, wanted: Any, result: Any) -> None:
    assert spec(live, fields, wanted) == result


def test_dropped_list_item_without_another_owner_is_removed() -> None:
    fields: Manifest = {"f:a": {'k:{"k":1}': {".": {}, "f:k": {}}, 'k:{"k":2}': {".": {}, "f:k": {}}}}
    there = stored(applied(f_spec=fields), labels=LABELS, body={"spec": {"a": [{"k": 1}, {"k": 2}]}})
    ours = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "spec": {"a": [{"k": 2}]}}
    assert simulate_apply(there, ours, MANAGER)["spec"] == {"a": [{"k": 2}]}


def test_different_value_of_another_field_manager_is_a_conflict() -> None:
    live = there(theirs="t", shared="s")
    assert held_by_others(body(theirs="t", shared="s"), live, MANAGER) == {}
    assert held_by_others(body(theirs="x", shared="y"), live, MANAGER) == {".data.theirs": "kubectl", ".data.shared": "kubectl"}


def test_managed_fields_entry_of_the_status_is_ignored() -> None:
    live = stored(entry("controller", {"f:data": {"f:a": {}}}, subresource="status"))
    assert held_by_others(body(a="2"), live, MANAGER) == {}


def test_release_removes_the_fields_without_another_owner() -> None:
    assert fields_lost_on_release(there(), MANAGER) == (".data.mine", ".data.old")


# The preview from files.


async def look(decision: Decision, live: Manifest) -> Preview:
    """The preview of a decision about this object in the files."""
    return await OfflinePreview(Folder([Found(live, "file")]))(decision, OWNER)


async def test_adoption_lists_the_fields_and_summarizes_the_metadata() -> None:
    live = stored(entry("kubectl", {"f:data": {"f:b": {}}}), body={"data": {"b": "1"}})
    preview = await look(Decision(item(want(creation="Merge"), observe(live)), Verb.ADOPT, Reason.FOREIGN), live)
    assert preview == Preview((FieldChange(".data.a", None, "1"),), marks=True)


async def test_field_of_another_manager_is_previewed_as_a_conflict() -> None:
    live = stored(entry("kubectl", {"f:data": {"f:a": {}}}), body={"data": {"a": "2"}})
    gentle = await look(Decision(item(want(), observe(live)), Verb.APPLY, Reason.CHANGED), live)
    assert gentle == Preview(taken={".data.a": "kubectl"})
    forced = await look(Decision(item(want(force=True), observe(live)), Verb.APPLY, Reason.CHANGED), live)
    assert forced == Preview((FieldChange(".data.a", "2", "1"),), marks=True, taken={".data.a": "kubectl"})


async def test_apply_of_the_live_content_changes_nothing() -> None:
    desired = want()
    live = payload(desired, ME, OWNER.account, created=True)
    live["metadata"] |= {"uid": "u1", "resourceVersion": "10", "managedFields": [applied(f_data={"f:a": {}})]}
    assert await look(Decision(item(desired, observe(live)), Verb.APPLY, Reason.CHANGED, created=True), live) == Preview()


async def test_release_lists_the_removed_fields() -> None:
    live = there(mine="1", old="2", shared="s")
    preview = await look(Decision(item(None, observe(live), record()), Verb.RELEASE, Reason.NOT_WANTED), live)
    assert preview.falls == (".data.mine", ".data.old")


async def test_a_removal_needs_no_preview() -> None:
    live = there(mine="1")
    assert await look(Decision(item(None, observe(live), record()), Verb.REMOVE, Reason.NOT_WANTED), live) == Preview()


def test_values_can_be_hidden() -> None:
    assert Preview((FieldChange(".data.a", "secret", "also secret"),)).without_values() == Preview((FieldChange(".data.a"),))
