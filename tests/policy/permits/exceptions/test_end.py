"""The end of an exception follows from the object and its record, also those of earlier releases."""

import orjson
import pytest

from copyhold.apis.meta import (
    ADDED_PREFIX,
    MANAGED,
    ORIGIN_PREFIX,
    OVERRIDDEN_PREFIX,
    PARENT_PREFIX,
    PROTECTED,
    SHARED_PREFIX,
    TARGET_PREFIX,
)
from copyhold.policy.permits.exceptions.end import ended, removal_patch, with_earlier_owners
from copyhold.policy.permits.exceptions.record import annotation, records_of
from copyhold.policy.ssa.entries import entries_of
from copyhold.policy.ssa.field_sets import fields_of
from copyhold.policy.ssa.ownership import pointer
from copyhold.policy.ssa.payload import annotated
from tests.policy.permits.exceptions.objects import applied, data, entry, item, marked, owned, permit, plain
from tests.support.build import want

A, AB, KEY = data(a="1"), data(a="1", b="2"), ["f:data", "f:a"]
HELM = plain(A, entry("helm", "a"))
WEB, DEBUG = {"port": 80}, {"port": 22}
OWNS_DEBUG = {"f:ports": {'k:{"port":22}': {".": {}, "f:port": {}}}}
MINE = entry(permit().manager, "a")
REPLACED = applied(HELM, data(a="2"))


def listed(content, paths, word="amended"):
    """The object as releases 0.4.0 and 0.5.0 wrote it."""
    found = annotated(marked(content), f"{ADDED_PREFIX}p", orjson.dumps({"v1": paths}).decode())
    origin = found["metadata"]["annotations"][f"{ORIGIN_PREFIX}p"]
    return annotated(found, f"{ORIGIN_PREFIX}p", origin.replace("adopted", word))


def with_rows(found, uid, *rows):
    return annotated(found, f"{OVERRIDDEN_PREFIX}{uid}", orjson.dumps(rows).decode())


@pytest.mark.parametrize(
    ("found", "changes"),
    [
        pytest.param(applied(HELM, AB), {"/data/b": None}, id="an earlier key stays"),
        pytest.param(applied(plain({}), A), {"/data": None}, id="a new map"),
        pytest.param(applied(plain({}), A) | AB, {"/data/a": None}, id="a later key stays"),
        pytest.param(applied(HELM, AB) | A, {}, id="already removed"),
        pytest.param(applied(HELM, AB) | data(a="1", b="3"), {}, id="a new value of an added key"),
        pytest.param(applied(applied(HELM, AB), AB), {"/data/b": None}, id="applied twice"),
        pytest.param(applied(applied(HELM, AB, uid="q"), AB), {"/data/b": None}, id="a follow-up permit"),
        pytest.param(owned(applied(plain({}), A), entry("velero-server", "a")), {"/data": None}, id="owned by the restore"),
        pytest.param(owned(applied(plain({}), A), entry("flux", "a")), {}, id="applied by a client too"),
        pytest.param(REPLACED, {"/data/a": "1"}, id="a replaced value"),
        pytest.param(REPLACED | data(a="3"), {}, id="a new value"),
        pytest.param(REPLACED | data(), {}, id="a removed value"),
        pytest.param(
            applied(plain({"ports": [WEB]}), {"ports": [WEB, DEBUG]}, fields=OWNS_DEBUG), {"/ports": [WEB]}, id="a list entry"
        ),
        pytest.param(applied(plain({}), {"ports": [DEBUG]}, fields=OWNS_DEBUG), {"/ports": None}, id="the only list entry"),
        pytest.param(
            applied(plain({"set": ["one"]}), {"set": ["one", "two"]}, fields={"f:set": {'v:"two"': {}}}),
            {"/set": ["one"]},
            id="a value of a set",
        ),
        pytest.param(applied(plain({}), A) | {"apiVersion": "v2"}, None, id="another API version"),
        pytest.param(marked(A), None, id="of release 0.3.0"),
        pytest.param(applied(marked(A, uid="q"), A), None, id="follows a permit of release 0.3.0"),
        pytest.param(listed(AB, [["data", "b"]]), {"/data/b": None}, id="of release 0.5.0"),
        pytest.param(applied(listed(AB, [["data", "b"]]), AB), {"/data/b": None}, id="of release 0.5.0, applied again"),
        pytest.param(listed(A, [["data", "a"]], "adopted"), None, id="a list that the permit did not write"),
        pytest.param(annotated(applied(HELM, A), f"{ADDED_PREFIX}p", '{"v1":[["data","a"]]}'), {}, id="a list beside a record"),
        pytest.param(
            owned(listed({"set": [1]}, [["set"]]), entry("velero-server", fields={"f:set": {"v:1": {}}})),
            None,
            id="a merged list of 0.5.0",
        ),
    ],
)
def test_without_managed_fields_only_the_recorded_fields_are_changed(found, changes):
    patch = removal_patch(item(found), permit(), found)
    content = patch and {step["path"]: step.get("value") for step in patch if not step["path"].startswith("/metadata/")}
    assert content == changes


def test_the_labels_of_another_parent_stay():
    found = applied(HELM, AB)
    found["metadata"]["labels"][f"{PARENT_PREFIX}other"] = "created"
    removed = {step["path"] for step in removal_patch(item(found), permit(), found)}
    kept = {key for key in found["metadata"]["labels"] if pointer(("metadata", "labels", key)) not in removed}
    assert kept == {MANAGED, f"{PARENT_PREFIX}other"}


def test_the_record_of_a_secret_has_neither_values_nor_digests():
    key = want().key._replace(kind="Secret")
    found = with_rows(marked(A, MINE), "p", ["", KEY, None])
    (record,) = records_of(found).values()
    assert record.digests
    assert not any(digest in annotation(record, key, permit().manager)[1] for digest in record.digests.values())


@pytest.mark.parametrize(
    ("of_permit", "of_parent", "named", "expected"),
    [
        pytest.param([["g", KEY, "5"]], [], "", {"a": "5"}, id="only the permit's"),
        pytest.param([["g", KEY, "5"]], [["g", KEY, "6"]], "", {"a": "6"}, id="edited"),
        pytest.param([], [["g", KEY, "6"]], "", {"a": "6"}, id="repeated, and edited"),
        pytest.param([["g", KEY, "5"]], [["g", KEY, None]], "", {}, id="dropped"),
        pytest.param([["g", KEY, "5"], ["Apply/helm", KEY, "5"]], [["g", KEY, None]], "", {"a": "5"}, id="shared, and dropped"),
        pytest.param([["Update/kubectl", KEY, "7"], ["g", KEY, "5"]], [], "", {"a": "7"}, id="a later client"),
        pytest.param([["g", KEY, "5"]], [["g", KEY, "6"]], "Pod./other", {"a": "5"}, id="not guarded"),
    ],
)
def test_the_two_records_of_release_0_6_0_count_as_one(of_permit, of_parent, named, expected):
    found = with_rows(with_rows(marked(A, MINE), "p", *of_permit), "g", *of_parent)
    found = annotated(found, f"{TARGET_PREFIX}g", named or f"ConfigMap./{want().key.name}")
    found["metadata"]["labels"] |= {PROTECTED: "true", f"{PARENT_PREFIX}g": "created"}
    assert ended(item(found), permit(), found)["data"] == expected


def test_the_record_of_a_parent_without_its_label_is_ignored():
    found = with_rows(with_rows(marked(A, MINE), "p", ["g", KEY, "5"]), "g", ["g", KEY, "6"])
    found = annotated(found, f"{TARGET_PREFIX}g", f"ConfigMap./{want().key.name}")
    found["metadata"]["labels"][PROTECTED] = "true"
    assert ended(item(found), permit(), found)["data"] == {"a": "5"}


@pytest.mark.parametrize(
    ("prefix", "text", "kept"),
    [
        (SHARED_PREFIX, '[["f:data","f:a"]]', {"a"}),
        (ADDED_PREFIX, '{"v1":[["data","b"],["data","c"]]}', {"a"}),
        ("x/", "", {"a", "b"}),
    ],
    ids=["0.5.0", "0.4.0", "earlier"],
)
def test_a_list_of_an_earlier_release_ends_only_fields_of_its_permit(prefix, text, kept):
    found = annotated(marked(data(a="1", b="2", c="3"), entry(permit().manager, "a", "b")), f"{prefix}p", text)
    assert ended(item(found), permit(), found)["data"].keys() == kept | {"c"}


@pytest.mark.parametrize("text", ["", "1", "[1]", '[["a", [[]], 1]]', '[["a"]]'])
def test_a_damaged_record_changes_nothing(text):
    found = annotated(marked(A, MINE), f"{OVERRIDDEN_PREFIX}p", text)
    assert ended(item(found), permit(), found) == found


def owners(found):
    return {(each["manager"], each["operation"]) for each in entries_of(found) if tuple(KEY) in fields_of(each)}


@pytest.mark.parametrize(
    ("operation", "subresource", "after"),
    [("Apply", "", "Apply"), ("Update", "", "Update"), ("Update", "scale", "Update"), ("Apply", "scale", "Update")],
)
def test_a_restored_field_returns_to_its_client(operation, subresource, after):
    before = plain(A, entry("team", "a", operation=operation) | {"subresource": subresource})
    restored = owned(applied(before, data(a="2")) | A, entry("copyhold", "a", operation="Update"))
    assert owners(with_earlier_owners(item(restored), permit(), restored)) == {("team", after)}


def test_a_client_does_not_get_the_field_that_another_one_has_changed():
    found = owned(REPLACED | data(a="3"), entry("team", "a"))
    assert owners(with_earlier_owners(item(found), permit(), found)) == {("team", "Apply")}
