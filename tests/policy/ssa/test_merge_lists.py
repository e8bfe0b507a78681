"""Which entries a merged list gets, and which of them a parent records as its own."""

import orjson
import pytest

from copyhold.apis.meta import LISTS_PREFIX, Manifest
from copyhold.policy.ssa.merge_lists import Member, atomic_lists, merged
from copyhold.policy.ssa.payload import digest_of
from tests.support.build import MANAGER, ME, OTHER, stored

MEMBER = Member(MANAGER, ME)


def recording(entries: str) -> str:
    """The annotation for entries of the list `.list`. Each letter is one entry."""
    return orjson.dumps({".list": sorted(map(digest_of, entries))}).decode()


@pytest.mark.parametrize(
    ("live", "records", "wanted", "result", "recorded"),
    [
        pytest.param("", {}, "ab", "ab", "ab", id="no list yet"),
        pytest.param("t", {}, "aa", "ta", "a", id="an entry is added once"),
        pytest.param("at", {}, "a", "at", "", id="an existing entry is not recorded"),
        pytest.param("bta", {ME: recording("ab")}, "ab", "bta", "ab", id="the order stays"),
        pytest.param("tab", {ME: recording("ab")}, "bc", "tbc", "bc", id="an entry is replaced"),
        pytest.param("ta", {ME: recording("a")}, "", "t", "", id="an empty list removes only the parent's entries"),
        pytest.param("a", {OTHER: recording("a")}, "a", "a", "a", id="another parent's entry is recorded too"),
        pytest.param("a", {ME: recording("a"), OTHER: recording("a")}, "", "a", "", id="another parent keeps an entry"),
        pytest.param("ta", {ME: "{", OTHER: '{".list": 1}'}, "b", "tab", "b", id="a damaged record removes nothing"),
    ],
)
def test_a_list_is_merged(live: str, records: dict[str, str], wanted: str, result: str, recorded: str) -> None:
    """The entry `t` is the tenant's."""
    found = stored(annotations={f"{LISTS_PREFIX}{uid}": text for uid, text in records.items()}, body={"list": list(live)})
    assert merged({}, {".list": list(wanted)}, found, MEMBER) == {
        "list": list(result),
        "metadata": {"annotations": {MEMBER.annotation: recording(recorded)}},
    }


def test_a_list_that_the_parent_applied_as_a_whole_has_only_its_entries() -> None:
    """The path was added to `mergeLists` together with a change of the list."""
    found = stored({"manager": MANAGER, "operation": "Apply", "fieldsV1": {"f:list": {}}}, body={"list": ["a"]})
    assert merged({}, {".list": ["b"]}, found, MEMBER)["list"] == ["b"]


@pytest.mark.parametrize(("fields", "paths"), [({}, [".list"]), ({'k:{"name":"t"}': {}}, [])])
def test_a_list_with_keys_is_left_to_the_server(fields: Manifest, paths: list[str]) -> None:
    """Applying the other entries would make the parent their co-owner."""
    assert list(atomic_lists({".list": []}, stored({"manager": "kubectl", "fieldsV1": {"f:list": fields}}))) == paths
