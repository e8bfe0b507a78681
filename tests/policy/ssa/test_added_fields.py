"""Which fields a permit records on an adopted object, and which of them are removed after a restore."""

from dataclasses import replace

import pytest

from apis.meta import ADDED_PREFIX, MANAGED, PARENT_PREFIX, Manifest
from policy.ssa.added_fields import MAX_BYTES, removal_patch, with_added_fields
from policy.ssa.baseline_values import with_record
from policy.ssa.ownership import pointer
from policy.ssa.payload import payload
from tests.support.build import want

BARE = {key: want().manifest[key] for key in ("apiVersion", "kind", "metadata")}
A = {"data": {"a": "1"}}
AB = {"data": {"a": "1", "b": "2"}}
OWNS_A: Manifest = {"f:data": {"f:a": {}}}


def stored(manifest: Manifest, uid: str = "p") -> Manifest:
    desired = replace(want(), manifest=manifest)
    return payload(desired, uid, "shop/runner", created=False, uid="u", version="2", title=f"ResourcePermit/shop/{uid}")


def adopted(before: Manifest, applied: Manifest, uid: str = "p") -> Manifest:
    return stored(with_added_fields(BARE | applied, BARE | before, uid, adopting=True), uid)


def owned(found: Manifest, fields: Manifest, *managers: str) -> Manifest:
    entries = [{"manager": manager, "operation": "Update", "fieldsV1": fields} for manager in managers]
    return found | {"metadata": found["metadata"] | {"managedFields": entries}}


@pytest.mark.parametrize(
    ("found", "removed"),
    [
        pytest.param(adopted(A, AB), ["/data/b"], id="an earlier key stays"),
        pytest.param(adopted({}, A), ["/data/a", "/data"], id="a new map"),
        pytest.param(adopted({}, A) | AB, ["/data/a"], id="a later key stays"),
        pytest.param(adopted(A, AB) | A, [], id="already removed"),
        pytest.param(adopted({}, {"subjects": ["x"]}), ["/subjects"], id="a new list"),
        pytest.param(adopted(adopted(A, AB), AB), ["/data/b"], id="applied twice"),
        pytest.param(adopted(adopted(A, AB, "q"), AB), ["/data/b"], id="a follow-up permit"),
        pytest.param(owned(adopted({}, A), OWNS_A, "velero-server"), ["/data/a", "/data"], id="owned by the restore"),
        pytest.param(owned(adopted({}, A), OWNS_A, "flux"), [], id="owned by another client"),
        pytest.param(adopted(A, {"data": {"a": "2"}}), ["/data/a"], id="a replaced value"),
        pytest.param(
            adopted(owned(BARE | {"subjects": ["x"]}, {"f:subjects": {}}, "kubectl"), {"subjects": ["y"]}),
            ["/subjects"],
            id="a replaced atomic list",
        ),
        pytest.param(adopted({"subjects": ["x"]}, {"subjects": ["x", "y"]}), None, id="a list that may be merged"),
        pytest.param(adopted({"selector": {"a": "1"}}, {"selector": {}}), None, id="a replaced atomic map"),
        pytest.param(owned(adopted({}, {"set": [1]}), {"f:set": {"v:1": {}}}, "velero-server"), None, id="a merged list"),
        pytest.param(stored(BARE | A), None, id="of an earlier release"),
        pytest.param(adopted(stored(BARE | A, "q"), A), None, id="follows a permit of an earlier release"),
        pytest.param(stored(with_added_fields(BARE | A, BARE | A, "p", adopting=False)), None, id="the record was lost"),
        pytest.param(adopted({}, A) | {"apiVersion": "v2"}, None, id="another API version"),
        pytest.param(adopted({}, {"x" * MAX_BYTES: "1"}), None, id="too large"),
    ],
)
def test_only_the_added_fields_are_removed(found: Manifest, removed: list[str] | None) -> None:
    patch = removal_patch(found, "p")
    assert (patch and [step["path"] for step in patch if not step["path"].startswith("/metadata/")]) == removed


def test_a_replaced_value_returns_after_a_restore() -> None:
    found = with_record(adopted(A, {"data": {"a": "2"}}), "p", {("Update/helm", ("f:data", "f:a")): "1"})
    assert {"op": "add", "path": "/data/a", "value": "1"} in (removal_patch(found, "p") or ())


def test_the_record_has_no_values() -> None:
    assert adopted(A, AB)["metadata"]["annotations"][f"{ADDED_PREFIX}p"] == '{"v1":[["data","b"]]}'


def test_a_record_that_the_permit_did_not_write_is_ignored() -> None:
    found = stored(BARE | A)
    found["metadata"]["annotations"][f"{ADDED_PREFIX}p"] = '{"v1":[["data","a"]]}'
    assert removal_patch(found, "p") is None


def test_the_labels_of_another_parent_stay() -> None:
    found = adopted(A, AB)
    found["metadata"]["labels"][f"{PARENT_PREFIX}other"] = "created"
    removed = {step["path"] for step in removal_patch(found, "p") or ()}
    kept = {key for key in found["metadata"]["labels"] if pointer(("metadata", "labels", key)) not in removed}
    assert kept == {MANAGED, f"{PARENT_PREFIX}other"}


def test_the_restore_no_longer_shares_a_field_that_stays() -> None:
    patch = removal_patch(owned(adopted({}, A), OWNS_A, "later", "velero-server"), "p")
    assert patch is not None
    assert [entry["fieldsV1"] for entry in patch[-1]["value"]] == [OWNS_A, {}]
