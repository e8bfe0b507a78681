"""When a parent waits for another one, and which fields pass between them."""

import pytest

from copyhold.apis.meta import LISTS_PREFIX, MANAGED, PARENT_PREFIX
from copyhold.policy.ssa.entries import own_entry
from copyhold.policy.ssa.hand_over import before_release, from_parents, needs_fields
from copyhold.policy.ssa.ownership import extract
from copyhold.policy.ssa.transfer import inherited
from tests.support.build import MANAGER, ME, OTHER, hold
from tests.support.policy.take_over import SECRET, owned, stored, wanting, wrote

HEIR = hold(OTHER).manager
MERGED = {"annotations": {LISTS_PREFIX + ME: '{".secrets": []}'}}
MERGING = wanting(policy={"merge_lists": (".secrets",)}, secrets=[{}])


def shared(mine, theirs=None, *others, mark="created", **more):
    """An object of this parent. The other parent manages it too, unless `theirs` is None."""
    paths = {ME: mine} | ({} if theirs is None else {OTHER: theirs})
    entries = [
        wrote(hold(uid).manager, f"{own} .metadata.labels[{MANAGED}] .metadata.labels[{PARENT_PREFIX}{uid}]", "Apply")
        for uid, own in paths.items()
    ]
    return stored(*entries, *others, labels={PARENT_PREFIX + uid: mark for uid in paths}, **more)


def contents(found):
    return [" ".join(path for path in owned(found, name).split() if "copyhold" not in path) for name in (MANAGER, HEIR)]


@pytest.mark.parametrize(
    ("found", "desired", "waits"),
    [
        pytest.param(shared(".data.a", ".data.b"), SECRET, True, id="a field that the heir has not applied"),
        pytest.param(shared(".data.a .data.x", ".data.a"), SECRET, False, id="the heir has applied its manifest"),
        pytest.param(shared(".data.x", ""), SECRET, True, id="the object would be empty"),
        pytest.param(shared(".data.x", ""), wanting(), False, id="the heir wants an empty object"),
        pytest.param(shared(".data.x", mark="adopted"), SECRET, False, id="other fields of an adopted object"),
        pytest.param(shared(".data.a", None, wrote("z", ".data.a"), mark="adopted"), SECRET, False, id="a client keeps it"),
        pytest.param(shared("", None, wrote(HEIR, ".data.a", "Apply")), SECRET, True, id="inherited, but not applied"),
        pytest.param(shared(".data.x", ""), None, True, id="an unknown manifest"),
        pytest.param(shared(".data.x", ".data.a"), None, False, id="an unknown manifest that was applied"),
        pytest.param(shared(".secrets", mark="adopted", **MERGED), MERGING, True, id="entries of a list move"),
        pytest.param(shared(".secrets", "", mark="adopted", **MERGED), MERGING, False, id="both have merged their entries"),
        pytest.param(shared(".secrets", mark="adopted", **MERGED), wanting(secrets=[]), False, id="a list of users"),
        pytest.param(shared(".secrets", ".data.a", **MERGED), wanting(secrets=[]), True, id="a list of a created object"),
    ],
)
def test_a_release_waits_only_if_the_other_parent_would_miss_a_field(found, desired, waits):
    assert needs_fields(found, MANAGER, HEIR, desired) is waits


def test_the_heir_inherits_neither_labels_of_copyhold_nor_fixed_fields_nor_lists_of_users():
    found = shared(".data.x .type .secrets", None, wrote("team", ".data.own"), mark="adopted", **MERGED)
    after = inherited(found, own_entry(HEIR, "v1"), from_parents(found, SECRET, [MANAGER]))
    assert (contents(after), owned(after, HEIR)) == ([".secrets .type", ".data.x"], ".data.x")


@pytest.mark.parametrize(
    ("found", "mark", "after"),
    [
        pytest.param(shared(".data.x", ""), "created", ["", ".data.x"], id="the content passes"),
        pytest.param(shared(".data.x", ""), "adopted", [".data.x", ""], id="an adopter never deletes it"),
        pytest.param(shared(".subjects .roleRef", ""), "created", [".subjects", ".roleRef"], id="access ends"),
        pytest.param(shared(".roleRef", "", wrote("z", ".subjects")), "created", [".subjects", ".roleRef"], id="edited subjects"),
        pytest.param(
            shared(".data.x .metadata.ownerReferences.a .metadata.finalizers.b", ""),
            "created",
            [".metadata.finalizers.b .metadata.ownerReferences.a", ".data.x"],
            id="owner references and finalizers are released",
        ),
        pytest.param(shared(".data.x .type", ".data.a"), "created", [".data.x", ".data.a"], id="a fixed field stays"),
        pytest.param(shared(".roleRef .type", mark="adopted"), "adopted", [".type", ""], id="a binding needs its role"),
        pytest.param(
            shared("", None, wrote(HEIR, ".subjects", "Apply"), mark="adopted"), "", [".subjects", ""], id="never applied"
        ),
    ],
)
def test_a_release_neither_empties_a_shared_object_nor_keeps_access(found, mark, after):
    assert contents(before_release(found, MANAGER, [hold(OTHER, mark)])) == after


def test_extracted_list_entries_keep_their_order():
    """The order of init containers and of variables matters."""
    found = stored() | {"env": [{"name": "b"}, {"name": "a"}]}
    assert extract(found, {"f:env": {'k:{"name":"a"}': {}, 'k:{"name":"b"}': {}}})["env"] == found["env"]


@pytest.mark.parametrize(
    ("found", "released"),
    [
        (shared(".data.x .rules", ""), ".rules"),
        (shared(".data.x .secrets", "", **MERGED), ".secrets"),
        (shared(".data.x", "", wrote("z", ".subjects"), annotations={LISTS_PREFIX + ME: '{".subjects": []}'}), ""),
    ],
)
def test_rules_and_merged_lists_do_not_pass_in_a_release(found, released):
    assert contents(before_release(found, MANAGER, [hold(OTHER)])) == [released, ".data.x"]


def test_a_fixed_field_does_not_delay_a_release_and_stays_in_a_valid_entry():
    found = shared(".type", ".data.a")
    assert not needs_fields(found, MANAGER, HEIR, wanting(type="Opaque"))
    entries = before_release(found, MANAGER, [hold(OTHER)])["metadata"]["managedFields"]
    assert [entry["apiVersion"] for entry in entries if "f:type" in entry["fieldsV1"]] == ["v1"]


def test_the_heir_inherits_a_fixed_field_that_it_renders():
    found = shared(".type")
    after = inherited(found, own_entry(HEIR, "v1"), from_parents(found, wanting(type="Opaque"), [MANAGER]))
    assert contents(after) == ["", ".type"]
