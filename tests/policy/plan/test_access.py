"""Whose access ends in a binding that stays."""

from dataclasses import replace
from datetime import timedelta

import pytest

from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.subjects import Person, Replacements, Subjects, names_in, removable_by_controller, subjects_of
from copyhold.policy.prune.access import AccessRule, Unfinished, Verdict, is_unapplied
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.state.packing import unpack_people
from tests.support.build import OWNER, entry, hold, item, live, parent, record, want
from tests.support.evidence import evidence
from tests.support.policy.bindings import ALICE, BOB, OLD, binding
from tests.support.pruning import NOW, Scene


def rule(recorded=OLD, **facts):
    known = evidence(**{"records": RecordIndex({recorded.key: recorded})} | facts)
    return AccessRule(known.inventory, known.applies.replacements, known.now, known.applies.has_left)


def decision(desired=None, recorded=OLD, **facts):
    return decide(item(desired, live(hold()), recorded, **facts), OWNER)


@pytest.mark.parametrize(
    ("kind", "name", "is_person"),
    [
        ("User", "alice", True),
        ("Group", "system:authenticated", True),
        ("ServiceAccount", "alice", False),
        ("User", "system:serviceaccount:a:b", False),
        ("Group", "system:serviceaccounts:a", False),
    ],
)
def test_a_user_or_a_group_can_stand_for_service_accounts(kind, name, is_person):
    found = subjects_of({"metadata": {}, "subjects": [BOB._asdict(), {"kind": kind, "name": name}]}, decision(), OWNER)
    assert found.only_people == (Person(kind, name) in found.people) == is_person


@pytest.mark.parametrize("subjects", [[{"kind": "Usr", "name": "alice"}, None], {"kind": "User", "name": "alice"}])
def test_an_invalid_manifest_does_not_withdraw_the_people_that_it_names(subjects):
    assert "alice" in names_in(want(body={"subjects": subjects}))


@pytest.mark.parametrize(
    ("new", "fields", "replaces"),
    [
        (binding(ALICE, name="new"), None, True),
        (binding(ALICE, name="new", namespace=""), None, True),
        (binding(ALICE, name="new", namespace="other"), None, False),
        (binding(BOB, name="new"), None, False),
        (binding(ALICE, name="new"), {"uid": "", "change": PendingChange(5, 5, "p")}, True),
        (binding(ALICE, name="new"), {"uid": "", "change": PendingChange(5, 4, "p")}, False),
        (binding(ALICE, name="new"), {"change": PendingChange(5, 5, "p")}, False),
    ],
)
def test_only_a_new_binding_of_the_same_person_is_a_replacement(new, fields, replaces):
    records = {new.key: record(new, **fields)} if fields else {}
    assert Replacements([new], records).of(OLD, ALICE) == [new.key] * replaces


@pytest.mark.parametrize(
    ("desired", "cause", "facts", "ending", "waiting"),
    [
        (None, "ReplacementPending", {}, {ALICE, BOB}, None),
        (None, "ReplacementPending", {"replacements": Replacements([binding(BOB, name="new")])}, {ALICE}, {BOB}),
        (None, "Waiting", {"unmatched": {OLD.key: "why"}}, set(), {ALICE, BOB}),
        (None, "HandoverPending", {"now": NOW + timedelta(seconds=29)}, set(), {ALICE, BOB}),
        (None, "HandoverPending", {"now": NOW + timedelta(seconds=30)}, {ALICE, BOB}, None),
        (binding(BOB), "Invalid", {}, {ALICE}, None),
        (binding(BOB), "RolloutPending", {}, set(), {ALICE}),
        (binding(ALICE, BOB), "RolloutPending", {}, set(), None),
    ],
)
def test_withdrawn_people_leave_or_are_reported(desired, cause, facts, ending, waiting):
    verdict = rule(**facts).judge(Unfinished(decision(desired), Reason(cause)), Subjects(frozenset({ALICE, BOB})))
    assert verdict.ending == ending
    assert (verdict.waiting and verdict.waiting.people) == waiting


@pytest.mark.parametrize(
    ("recorded", "facts", "withdrawn"),
    [
        (OLD, {}, True),
        (replace(OLD, created=False), {}, True),
        (OLD.orphaning(), {}, False),
        (OLD.orphaning(), {"desired": binding()}, True),
        (replace(OLD, uid=""), {}, False),
        (OLD, {"namespace_terminating": True}, False),
    ],
)
def test_an_orphaned_binding_is_not_withdrawn(recorded, facts, withdrawn):
    assert rule(recorded).concerns(decision(recorded=recorded, **facts)) == withdrawn


@pytest.mark.parametrize(("role", "waits"), [("admin", False), ("view", True)])
def test_a_refused_change_of_the_role_is_reported(role, waits):
    desired = binding(ALICE)
    refused = decision(replace(desired, manifest=desired.manifest | {"roleRef": {"name": role}}))
    found = subjects_of(desired.manifest | {"roleRef": {"name": "admin"}}, refused, OWNER)
    assert bool(rule().judge(Unfinished(refused, Reason.INVALID), found).waiting) == waits


def test_the_binding_of_another_item_is_no_replacement():
    new = replace(binding(ALICE, name="new"), item="ConfigMap a/x")
    found = [Replacements([new]).of(replace(OLD, item=item), ALICE) for item in (new.item, "ConfigMap b/x")]
    assert found == [[new.key], []]


@pytest.mark.parametrize(("created", "edited", "removable"), [(True, False, {ALICE}), (True, True, set()), (False, False, set())])
def test_the_controller_removes_unrecorded_people_only_from_a_created_and_unedited_binding(created, edited, removable):
    found = Scene().add_target(binding(ALICE), parent(), created=created)
    if edited:
        found["metadata"]["managedFields"].append(entry("kubectl-edit", {"f:subjects": {}}, operation="Update"))
    assert removable_by_controller(found, replace(OLD, created=created), frozenset({ALICE}), OWNER) == removable


@pytest.mark.parametrize(
    ("desired", "recorded", "if_met", "if_unmet"),
    [
        pytest.param(None, OLD, False, False, id="not rendered"),
        pytest.param(binding(), OLD, False, False, id="unchanged"),
        pytest.param(binding(BOB), OLD, True, True, id="changed"),
        pytest.param(binding(), None, True, False, id="new"),
        pytest.param(binding(), replace(OLD, uid=""), True, False, id="not created"),
        pytest.param(binding(BOB), replace(OLD, uid=""), True, False, id="changed, but not created"),
    ],
)
def test_with_a_false_condition_only_an_existing_binding_counts_as_unapplied(desired, recorded, if_met, if_unmet):
    assert [is_unapplied(decision(desired, recorded, condition=met)) for met in (True, False)] == [if_met, if_unmet]


@pytest.mark.parametrize(
    ("people", "condition", "taken", "ending"),
    [
        (ALICE.digest, True, False, {ALICE, BOB}),
        (ALICE.digest, True, True, {ALICE}),
        (ALICE.digest, False, False, {ALICE}),
        (ALICE.digest, False, True, {ALICE}),
        ("", False, True, set()),
    ],
)
def test_people_that_a_user_may_have_added_keep_their_access(people, condition, taken, ending):
    recorded = replace(OLD, people=unpack_people(people))
    unfinished = Unfinished(decision(binding(), recorded, condition=condition), Reason.WAITING)
    assert rule(recorded).judge(unfinished, Subjects(frozenset({ALICE, BOB}), owned_by_client=taken)) == Verdict(ending)


@pytest.mark.parametrize(
    ("decided", "taken", "reason", "remedy"),
    [
        (decision(binding(), condition=False), False, Reason.CONDITION_NOT_MET, "a group without a condition"),
        (decision(binding(force=True), condition=False), True, Reason.CONDITION_NOT_MET, "a group without a condition"),
        (decision(binding()), True, Reason.FIELD_TAKEN, "policy.force: true"),
        (decision(), False, Reason.CORDONED, "spec.cordoned: false"),
        (decision(), False, Reason.HANDOVER_PENDING, "30 s"),
        (decision(), False, Reason.REPLACEMENT_PENDING, "remove that binding"),
    ],
)
def test_access_that_remains_is_reported_with_its_reason_and_its_remedy(decided, taken, reason, remedy):
    replacing = rule(replacements=Replacements([binding(ALICE, name="new")]))
    ending, waiting = replacing.judge(Unfinished(decided, reason), Subjects(frozenset({ALICE}), owned_by_client=taken))
    assert (ending, waiting.people, waiting.reason) == (set(), {ALICE}, reason)
    assert remedy in waiting.message


@pytest.mark.parametrize("change", [None, PendingChange(5)])
def test_access_does_not_wait_for_a_handover_without_a_start_time(change):
    unfinished = Unfinished(decision(), Reason.HANDOVER_PENDING)
    assert rule(replace(OLD, change=change)).judge(unfinished, Subjects(frozenset({ALICE}))) == Verdict({ALICE})


def test_a_parent_that_cannot_render_reports_everyone_and_removes_nobody():
    broken = rule(parent=parent(spec={"resources": [{"template": "subjects: [{name: bob}] {{"}]}))
    ending, waiting = broken.judge(Unfinished(decision(known=False), Reason.UNRESOLVED), Subjects(frozenset({ALICE, BOB})))
    assert (ending, waiting.people) == (set(), {ALICE, BOB})


def test_a_refused_change_of_the_role_does_not_keep_withdrawn_people():
    refused = Unfinished(decision(binding(BOB)), Reason.INVALID)
    ending, waiting = rule().judge(refused, Subjects(frozenset({ALICE, BOB}), role="admin"))
    assert (ending, waiting.people, waiting.reason) == ({ALICE}, {BOB}, Reason.INVALID)
    assert "previous role" in waiting.message
    assert rule().judge(refused, Subjects(frozenset({ALICE}), role="admin")) == Verdict({ALICE})
