"""Which fields a permit records on an adopted object, and which of them are removed after a restore."""

from dataclasses import replace

import orjson
import pytest

from apis.meta import ADDED_PREFIX, MANAGED, ORIGIN_PREFIX, OVERRIDDEN_PREFIX, PARENT_PREFIX
from policy.ssa.added_fields import removal_patch, with_added_fields
from policy.ssa.baseline_values import leaves, with_record
from policy.ssa.entries import own_entry
from policy.ssa.field_sets import as_tree
from policy.ssa.origin import PERMIT_MANAGER
from policy.ssa.ownership import pointer
from policy.ssa.payload import annotated, payload
from tests.support.build import want

BARE = {key: want().manifest[key] for key in ("apiVersion", "kind", "metadata")}
A = {"data": {"a": "1"}}
AB = {"data": {"a": "1", "b": "2"}}
OWNS_A = {"f:data": {"f:a": {}}}
WEB, DEBUG = {"port": 80}, {"port": 22}
OWNS_DEBUG = {"f:ports": {'k:{"port":22}': {".": {}, "f:port": {}}}}


def stored(manifest, uid="p"):
    desired = replace(want(), manifest=manifest)
    return payload(desired, uid, "shop/runner", created=False, uid="u", version="2", title=f"ResourcePermit/shop/{uid}")


def adopted(before, after, uid="p", fields=None, values=None):
    """The object after the apply of a permit, without managedFields. The permit applies `fields`, or else all of them."""
    body = with_record(stored(BARE | after, uid), uid, values or {})
    entry = own_entry(f"{PERMIT_MANAGER}{uid}", "v1") | {"fieldsV1": fields or as_tree(leaves(BARE | after))}
    tried = body | {"metadata": body["metadata"] | {"managedFields": [entry]}}
    return with_added_fields(body, uid, BARE | before, tried)


def listed(content, paths, word="amended"):
    """The object as releases 0.4.0 and 0.5.0 wrote it."""
    found = annotated(stored(BARE | content), f"{ADDED_PREFIX}p", orjson.dumps({"v1": paths}).decode())
    origin = found["metadata"]["annotations"][f"{ORIGIN_PREFIX}p"]
    return annotated(found, f"{ORIGIN_PREFIX}p", origin.replace("adopted", word))


def owned(found, fields, *managers):
    entries = [{"manager": manager, "operation": "Update", "fieldsV1": fields} for manager in managers]
    return found | {"metadata": found["metadata"] | {"managedFields": entries}}


@pytest.mark.parametrize(
    ("found", "changes"),
    [
        pytest.param(adopted(A, AB), {"/data/b": None}, id="an earlier key stays"),
        pytest.param(adopted({}, A), {"/data": None}, id="a new map"),
        pytest.param(adopted({}, A) | AB, {"/data/a": None}, id="a later key stays"),
        pytest.param(adopted(A, AB) | A, {}, id="already removed"),
        pytest.param(adopted({}, {"subjects": ["x"]}), {"/subjects": None}, id="a new list"),
        pytest.param(adopted(adopted(A, AB), AB), {"/data/b": None}, id="applied twice"),
        pytest.param(adopted(adopted(A, AB, "q"), AB), {"/data/b": None}, id="a follow-up permit"),
        pytest.param(owned(adopted({}, A), OWNS_A, "velero-server"), {"/data": None}, id="owned by the restore"),
        pytest.param(owned(adopted({}, A), OWNS_A, "flux"), {}, id="owned by another client"),
        pytest.param(adopted(A, {"data": {"a": "2"}}), {"/data/a": None}, id="a value that is not stored"),
        pytest.param(
            adopted(A, {"data": {"a": "2"}}, values={("Update/helm", ("f:data", "f:a")): "1"}),
            {"/data/a": "1"},
            id="a replaced value",
        ),
        pytest.param(adopted({"ports": [WEB]}, {"ports": [WEB, DEBUG]}, fields=OWNS_DEBUG), {"/ports": [WEB]}, id="a list entry"),
        pytest.param(adopted({}, {"ports": [DEBUG]}, fields=OWNS_DEBUG), {"/ports": None}, id="the only list entry"),
        pytest.param(
            adopted({"set": ["one"]}, {"set": ["one", "two"]}, fields={"f:set": {'v:"two"': {}}}),
            {"/set": ["one"]},
            id="a value of a set",
        ),
        pytest.param(adopted({}, A) | {"apiVersion": "v2"}, None, id="another API version"),
        pytest.param(stored(BARE | A), None, id="of release 0.3.0"),
        pytest.param(adopted(stored(BARE | A, "q"), A), None, id="follows a permit of release 0.3.0"),
        pytest.param(listed(AB, [["data", "b"]]), {"/data/b": None}, id="of release 0.5.0"),
        pytest.param(adopted(listed(AB, [["data", "b"]]), AB), {"/data/b": None}, id="of release 0.5.0, applied again"),
        pytest.param(listed(A, [["data", "a"]], "adopted"), None, id="a list that the permit did not write"),
        pytest.param(
            owned(listed({"set": [1]}, [["set"]]), {"f:set": {"v:1": {}}}, "velero-server"), None, id="a merged list of 0.5.0"
        ),
    ],
)
def test_only_the_recorded_fields_are_changed(found, changes):
    patch = removal_patch(found, "p")
    content = patch and {step["path"]: step.get("value") for step in patch if not step["path"].startswith("/metadata/")}
    assert content == changes


def test_the_record_has_no_values_of_its_own():
    record = adopted(A, {"data": {"a": "new", "b": "2"}})["metadata"]["annotations"][f"{OVERRIDDEN_PREFIX}p"]
    assert record == '[["",["f:apiVersion"],"v1"],["",["f:data","f:a"],null],["",["f:data","f:b"],null]]'


def test_the_labels_of_another_parent_stay():
    found = adopted(A, AB)
    found["metadata"]["labels"][f"{PARENT_PREFIX}other"] = "created"
    removed = {step["path"] for step in removal_patch(found, "p") or ()}
    kept = {key for key in found["metadata"]["labels"] if pointer(("metadata", "labels", key)) not in removed}
    assert kept == {MANAGED, f"{PARENT_PREFIX}other"}


def test_the_restore_no_longer_shares_a_field_that_stays():
    patch = removal_patch(owned(adopted({}, A), OWNS_A, "later", "velero-server"), "p")
    assert [entry["fieldsV1"] for entry in patch[-1]["value"]] == [OWNS_A, {}]
