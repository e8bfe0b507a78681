"""What a parent does before it releases its fields in a map or a list of another client."""

import pytest

from copyhold.policy.ssa.entries import entries_of, own_entry
from copyhold.policy.ssa.field_sets import as_tree, fields_of, named
from copyhold.policy.ssa.shared_maps import emptying_patch, without_shared_maps

HOLDER = "globaltenantresource/uid"
NINE = ("f:spec", "f:set", "v:9")


def widget(spec, mine, theirs):
    client = {"manager": "kubectl", "operation": "Update", "apiVersion": "v1"}
    entries = [own_entry(HOLDER, "v1") | {"fieldsV1": as_tree(mine)}, client | {"fieldsV1": as_tree(theirs)}]
    return {"apiVersion": "v1", "kind": "Widget", "metadata": {"managedFields": entries}, "spec": spec}


@pytest.mark.parametrize(
    ("theirs", "kept"),
    [
        pytest.param([".spec.map.theirs"], [".spec.map.mine"], id="another key"),
        pytest.param([".spec.map.inner.theirs"], [".spec.map.mine"], id="a deeper key"),
        pytest.param([".spec.map", ".spec.map.theirs"], [".spec.map", ".spec.map.mine"], id="the client owns the map too"),
        pytest.param([".spec.other"], [".spec.map", ".spec.map.mine"], id="no other key"),
    ],
)
def test_a_parent_does_not_own_a_map_with_a_key_of_another_client(theirs, kept):
    found = widget({}, named(".spec.map", ".spec.map.mine"), named(*theirs))
    assert list(map(fields_of, entries_of(without_shared_maps(found, HOLDER)))) == [named(*kept), named(*theirs)]


@pytest.mark.parametrize(
    ("spec", "mine", "theirs", "changes"),
    [
        pytest.param({"map": {"a": 1}}, named(".spec.map.a"), named(".spec.map"), {"/spec/map/a": None}, id="the only key"),
        pytest.param({"set": [9]}, frozenset({NINE}), named(".spec.set"), {"/spec/set": []}, id="the only entry"),
        pytest.param({"set": [1, 9]}, frozenset({NINE}), named(".spec.set"), {}, id="another entry"),
        pytest.param({"map": {"a": 1}}, named(".spec.map.a"), named(".spec.other"), {}, id="the parent's map"),
        pytest.param({"map": {"a": 1}}, named(".spec.map.a"), named(".spec.map", ".spec.map.a"), {}, id="a shared key"),
        pytest.param({"map": {"a": 1, "b": 2}}, named(".spec.map.a"), named(".spec"), {}, id="an unowned key"),
    ],
)
def test_only_the_container_of_another_client_is_emptied(spec, mine, theirs, changes):
    patch = emptying_patch(widget(spec, mine, theirs), HOLDER)
    assert {step["path"]: step.get("value") for step in patch if step["op"] != "test"} == changes
