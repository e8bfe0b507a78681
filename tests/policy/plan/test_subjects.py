"""Which people a parent has put into a binding, and the writes that remove some of them."""

import json
from dataclasses import replace

import pytest

from copyhold.apis.meta import LISTS_PREFIX
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.subjects import (
    MAX_RECORDED,
    Person,
    Replacements,
    granted_people,
    names_in,
    patch_without_people,
    recorded_people,
    recorded_without,
    removable_by_controller,
    subjects_of,
    without_people,
)
from copyhold.policy.ssa.payload import digest_of
from tests.support.build import MANAGER, ME, OTHER, OWNER, applied, entry, hold, item, live, parent, record, stored, want
from tests.support.policy.bindings import ALICE, BOB, OLD, binding
from tests.support.pruning import Scene

BOTH = frozenset({ALICE, BOB})
ROBOT = Person("ServiceAccount", "robot")
APPLIED = applied(f_subjects={})
EDITED = entry("kubectl-edit", {"f:subjects": {}}, operation="Update")
SHARED = (hold(OTHER),)


def found(*entries, **metadata):
    """A live binding of alice, bob and a ServiceAccount."""
    body = binding(ALICE, BOB, ROBOT).manifest | {"roleRef": {"name": "view"}}
    return body | {"metadata": stored(*entries, name="team", **metadata)["metadata"]}


def recording(*people):
    return replace(OLD, people=recorded_people(binding(*people), OWNER))


@pytest.mark.parametrize(
    ("recorded", "held", "lists", "people"),
    [
        pytest.param(OLD, (), True, BOTH, id="created"),
        pytest.param(None, (), False, {ALICE}, id="not recorded"),
        pytest.param(replace(OLD, created=False), (), False, {ALICE}, id="adopted"),
        pytest.param(record(binding(merge_lists=(".subjects",))), (), False, {ALICE}, id="merged"),
        pytest.param(OLD, SHARED, True, {ALICE}, id="shared and merged"),
        pytest.param(OLD, SHARED, False, BOTH, id="shared as a whole"),
        pytest.param(replace(OLD, payload=""), SHARED, False, set(), id="joined with labels only"),
    ],
)
def test_people_that_other_clients_may_add_do_not_belong_to_the_parent(recorded, held, lists, people):
    merged = found(APPLIED, annotations={LISTS_PREFIX + ME: json.dumps({".subjects": [digest_of(ALICE._asdict())]})})
    decision = decide(item(None, replace(live(hold()), lists=lists), recorded, managed_by=held), OWNER)
    assert subjects_of(merged, decision, OWNER).people == people


@pytest.mark.parametrize(("writer", "people"), [(APPLIED, BOTH), (EDITED, set())])
def test_the_people_of_an_adopted_binding_belong_to_the_owner_of_the_list(writer, people):
    decision = decide(item(None, live(hold()), replace(OLD, created=False)), OWNER)
    assert subjects_of(found(writer), decision, OWNER).people == people


@pytest.mark.parametrize(
    ("desired", "condition", "writer", "taken"),
    [
        (binding(), True, APPLIED, False),
        (binding(), True, EDITED, True),
        (binding(), True, {"fieldsV1": {"f:subjects": {}}}, True),
        (binding(force=True), True, EDITED, False),
        (binding(force=True), False, EDITED, True),
        (None, True, EDITED, False),
    ],
)
def test_edited_subjects_are_taken_unless_the_parent_overwrites_or_deletes_them(desired, condition, writer, taken):
    decision = decide(item(desired, live(hold()), OLD, condition=condition), OWNER)
    assert subjects_of(found(writer), decision, OWNER).owned_by_client is taken


def test_a_record_has_the_applied_people_until_they_are_removed():
    recorded = recording(ALICE, BOB, ROBOT)
    assert granted_people(recorded, {ALICE, BOB, ROBOT, Person("Group", "alice")}) == BOTH
    assert recorded_without(recorded, {ALICE}) == recording(BOB).people
    assert recorded_without(recorded, BOTH) == recording().people == ()
    assert recorded_without(OLD, {ALICE}) is None


@pytest.mark.parametrize(("count", "recorded"), [(MAX_RECORDED, MAX_RECORDED), (MAX_RECORDED + 1, 0)])
def test_the_people_in_a_record_have_a_size_limit(count, recorded):
    people = recording(*(Person("User", f"user-{number}") for number in range(count))).people
    assert list(map(len, people or ())) == [8] * recorded


def test_other_kinds_and_the_bindings_of_permits_record_no_people():
    assert recorded_people(want(), OWNER) == recorded_people(binding(ALICE), replace(OWNER, temporary=True)) is None


@pytest.mark.parametrize(("uid", "removable"), [(ME, {ALICE}), (OTHER, set())])
def test_the_controller_removes_only_recorded_people_from_a_binding_of_the_parent(uid, removable):
    target = Scene().add_target(binding(ALICE, BOB), parent(uid=uid))
    assert removable_by_controller(target, recording(ALICE), BOTH, OWNER) == removable


def test_a_service_account_does_not_keep_a_user_of_the_same_name():
    assert names_in(binding(BOB, Person("ServiceAccount", "alice"))) == {"bob"}


def test_a_new_binding_in_any_namespace_replaces_a_cluster_scoped_one():
    new = binding(ALICE, name="new")
    replacements = Replacements([binding(ALICE), new], {OLD.key: OLD})
    assert replacements.of(record(binding(namespace="")), ALICE) == [new.key]


def test_the_apply_that_removes_people_is_pinned_and_keeps_the_other_fields_of_the_parent():
    own = entry(MANAGER, {"f:roleRef": {}, "f:subjects": {}, "f:metadata": {"f:labels": {"f:own": {}}}})
    body = without_people(found(own, labels={"own": "1", "other": "2"}), {ALICE}, OWNER)
    metadata = {"name": "team", "namespace": "solar-dev", "uid": "u1", "resourceVersion": "10", "labels": {"own": "1"}}
    assert body == binding(BOB, ROBOT).manifest | {"metadata": metadata, "roleRef": {"name": "view"}}


def test_the_patch_that_removes_people_is_pinned_and_keeps_the_other_subjects():
    assert patch_without_people(found(EDITED), {ALICE}) == [
        {"op": "test", "path": "/metadata/resourceVersion", "value": "10"},
        {"op": "add", "path": "/subjects", "value": [BOB._asdict(), ROBOT._asdict()]},
    ]
