"""Which edits of an item take its roles and bindings ahead of their wave."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Engine, Group, Intent, NameFilter, Pace, Query, Scope, ScopeKind
from copyhold.apis.parts import MAX_LISTED, several
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED
from copyhold.apis.selector import Requirement, Selector
from copyhold.policy.plan.changes import with_record
from copyhold.policy.plan.decision import Decision, Item, Verb
from copyhold.policy.plan.for_each.item_edits import with_item_edits
from copyhold.policy.plan.order import Plan
from copyhold.policy.render.groups import CurrentGroups
from copyhold.policy.render.item_digests import selection_digest
from copyhold.policy.rollout.items import is_on_ignore_list, parts_that_count, with_outdated
from tests.support.build import OWNER, record, want

ITEM = "Secret solar-dev/a"
PART = f"solar-dev|{ITEM}"
SCOPE = Scope(ScopeKind.TENANT)
TWO = [ITEM, f"{ITEM}b"]
MANY = [ITEM, *(f"{ITEM}{at}" for at in range(MAX_LISTED))]


def role(recorded, rendered, name="a", item=ITEM, known=True, kind="Role"):
    target = replace(want(name, kind=kind, api="rbac.authorization.k8s.io/v1"), item=item, item_digest=rendered)
    stored = recorded and record(target, item=item, item_digest=recorded)
    return Decision(Item(target.key, rendered and target, None, stored, known=known), Verb.APPLY, Reason.CHANGED)


def planned(present, *decisions):
    return with_item_edits(Plan(OWNER, decisions), {(PART, "g"): present} if present else {}, 7, selections={"s"}).decisions


@pytest.mark.parametrize(
    ("recorded", "rendered", "present", "skips"),
    [
        pytest.param("f/1/p", "f/2/q", "f/2", True, id="changed by the item"),
        pytest.param("f/1/p", "f/1/q", "f/1", False, id="changed by the spec"),
        pytest.param("f/1/p", "f/2/p", "f/2", False, id="an unrelated edit"),
        pytest.param("f/1/p", "g/2/q", "g/2", False, id="another query"),
        pytest.param(None, "f/1/p", "f/1", False, id="new"),
        pytest.param("f/1/p", None, "f/1", False, id="removed by the spec"),
        pytest.param("f/1/@7", None, "f/2", True, id="removed, and the item is edited"),
        pytest.param("f/1/@7", None, None, True, id="removed, and the item is deleted"),
        pytest.param("f/1/p", None, None, False, id="deselected by the spec"),
        pytest.param("f/1/@6", None, None, False, id="deselected by a later spec"),
        pytest.param("f/1/p/s", None, None, True, id="deleted, as the query is unchanged"),
        pytest.param("f/1/@6/s", None, None, True, id="deleted together with a later spec"),
        pytest.param("f/1/p/t", None, None, False, id="deselected by another query"),
    ],
)
def test_a_role_skips_its_wave_only_because_of_its_item(recorded, rendered, present, skips):
    assert planned(present, role(recorded, rendered))[0].skips_wave is skips


@pytest.mark.parametrize(("people", "skips"), [(("0b0b0b0b",), True), ((), False), (None, True)])
def test_any_edit_counts_if_the_waiting_change_withdraws_a_person(people, skips):
    decision = role("f/1/p", "f/2/p", kind="RoleBinding")
    assert planned("f/2", with_record(decision, replace(decision.item.record, people=people)))[0].skips_wave is skips


@pytest.mark.parametrize(("kind", "skips"), [("Secret", True), ("PersistentVolumeClaim", False)])
def test_data_waits_for_its_wave_after_its_item_has_left(kind, skips):
    stored = record(want(kind=kind), item=ITEM, item_digest="f/1/@7")
    assert planned(None, Decision(Item(stored.key, None, None, stored), Verb.REMOVE, Reason.DELETING))[0].skips_wave is skips


@pytest.mark.parametrize("immediate", ["record", "group"])
@pytest.mark.parametrize(
    ("fields", "present", "known", "skips"),
    [
        pytest.param({}, "f/1", True, False, id="renamed by the spec"),
        pytest.param({}, "f/2", True, True, id="the item is edited"),
        pytest.param({}, None, True, True, id="the item is missing"),
        pytest.param({"item_digest": "f/1//t"}, None, True, False, id="deselected by the spec"),
        pytest.param({"item_digest": "f/1/@7"}, "f/2", True, True, id="renamed by the spec, and then edited"),
        pytest.param({"item": several(TWO), "item_digest": "f/1//s"}, "f/2", True, True, id="withdrawn by several items"),
        pytest.param({"item": several(TWO), "item_digest": "f/1/@7"}, "f/2", True, True, id="one of several is edited"),
        pytest.param({"item": several(TWO), "item_digest": "f/1//t"}, "f/2", True, False, id="one of several is deselected"),
        pytest.param({}, "f/2", False, False, id="the item fails"),
        pytest.param({"generated": True}, None, True, False, id="data"),
        pytest.param({"item_digest": ""}, None, True, False, id="an item that all namespaces read"),
    ],
)
def test_an_immediate_secret_ends_with_a_change_of_its_item(fields, present, known, skips, immediate):
    stored = record(want(kind="Secret"), **{"item": ITEM, "item_digest": "f/1"} | fields)
    policy = replace(stored.policy, rollout=Pace.IMMEDIATE)
    group = Group("g", copies=(Query("", "v1", "Secret", name=stored.key.name),))
    if immediate == "record":
        stored = replace(stored, policy=policy)
    else:
        group = replace(group, policy=policy)
    is_immediate = CurrentGroups(Intent((group,), SCOPE)).is_or_was_immediate
    plan = Plan(OWNER, (Decision(Item(stored.key, None, None, stored, known=known), Verb.REMOVE, Reason.DELETING),))
    marked = with_item_edits(plan, {(PART, "g"): present} if present else {}, 7, (), {"s"}, is_immediate)
    assert marked.decisions[0].skips_wave is skips


def test_a_failed_query_does_not_count_as_a_deleted_item():
    assert not planned(None, role("f/1/@7", None, known=False))[0].skips_wave


def test_a_waiting_removal_records_the_present_form_of_its_item():
    assert planned("g/2//s", role("f/1/p/t", None))[0].item.record.item_digest == "g/2/@7/s"


def test_the_other_roles_of_the_item_follow_once():
    others = role("f/1/p", "f/2/p", "behind"), role(None, "f/2/p", "new"), role("f/2/p", "f/2/q", "followed")
    decisions = planned("f/2", role("f/1/p", None), *others, role(None, "f/3/p", "foreign", item=f"{ITEM}b"))
    assert [each.key.name for each in decisions if each.skips_wave] == ["a", "behind", "new"]


@pytest.mark.parametrize(("digests", "ignored"), [(["f/1"], True), (["f/2", "f/1"], False), ([""], False)])
def test_an_edited_item_is_ignored_until_it_has_been_planned(digests, ignored):
    records = [record(item=ITEM, item_digest=digest) for digest in digests]
    assert is_on_ignore_list(with_outdated(frozenset(), records, {(PART, "g"): "f/2"}), PART) is ignored


@pytest.mark.parametrize(
    ("contents", "early"),
    [
        pytest.param({"": "1", "b": "3"}, [], id="the recorded item still wants it"),
        pytest.param({"": "2", "b": "3"}, ["old", "new"], id="that item is edited"),
        pytest.param({"b": "3"}, ["old", "new"], id="that item is deleted"),
        pytest.param({"c": "4"}, ["old"], id="all are deleted"),
    ],
)
def test_a_renamed_role_of_several_items_follows_them(contents, early):
    old = role("f/1/@7", None, "old", several([ITEM, f"{ITEM}b"]))
    plan = Plan(OWNER, (old, role(None, "f/3/p", "new", f"{ITEM}b"), role(None, "f/4/p", "foreign", f"{ITEM}c")))
    digests = {(PART + suffix, "g"): f"f/{content}" for suffix, content in contents.items()}
    assert [each.key.name for each in with_item_edits(plan, digests, 7).decisions if each.skips_wave] == early


@pytest.mark.parametrize(
    ("group", "baseline", "is_running", "ignored"),
    [("g", "", False, True), ("g", "p", True, True), ("g", "", True, False), ("new", "", False, False)],
)
def test_a_new_item_is_ignored_if_older_items_test_its_group(group, baseline, is_running, ignored):
    older = record(item=ITEM, baseline=baseline)
    digests = {(PART, "g"): "f/1", (f"{PART}b", group): "f/2"}
    assert parts_that_count([older], digests, is_running=is_running) == ({PART} if ignored else {PART, f"{PART}b"})


def test_items_with_only_a_shared_target_are_not_new():
    records = [record(item=several([ITEM, f"{ITEM}b"]))]
    digests = {(PART + suffix, "g"): "f/1" for suffix in ("", "b", "c")}
    assert parts_that_count(records, digests, is_running=False) == {PART, f"{PART}b"}


@pytest.mark.parametrize("sharers", [TWO, MANY])
def test_a_spec_that_deselects_one_of_several_items_skips_no_wave(sharers):
    [decision] = planned("f/3//s", role("f/1/p/t", None, item=several(sharers)))
    assert (decision.skips_wave, decision.item.record.item_digest) == (False, "f/3/@7/s")


@pytest.mark.parametrize("sharers", [TWO, MANY])
def test_an_item_that_is_missing_from_the_same_query_has_left_the_others(sharers):
    assert planned("f/3//s", role("f/1/p/s", None, item=several(sharers)))[0].skips_wave


@pytest.mark.parametrize("present", [None, "f/2"])
@pytest.mark.parametrize(
    ("sharers", "skips"), [([ITEM, ""], False), ([ITEM, several([f"{ITEM}b", ""])], False), ([*MANY, ""], False), (TWO, True)]
)
def test_a_role_that_a_plain_group_has_shared_waits_for_its_wave(present, sharers, skips):
    old = role("f/1/@7", None, item=several(sharers))
    assert planned(present, old, role(None, "-", "new", item=""))[0].skips_wave is skips


@pytest.mark.parametrize(("failed", "skips"), [(ITEM, False), (f"{ITEM}c", True)])
def test_a_shared_role_waits_while_one_of_its_items_fails(failed, skips):
    plan = Plan(OWNER, (role("f/1/@7", None, item=several([ITEM, f"{ITEM}b"])),))
    assert with_item_edits(plan, {(PART, "g"): "f/2"}, 7, [f"solar-dev|{failed}"]).decisions[0].skips_wave is skips


@pytest.mark.parametrize(
    ("unit", "content", "failed", "skips"),
    [
        pytest.param("solar-dev", "1", [], False, id="unchanged"),
        pytest.param("solar-dev", "2", [], True, id="edited"),
        pytest.param("solar-dev", "2", [f"{PART}1"], False, id="a possible sharer fails"),
        pytest.param("solar-dev", "2", [f"wind|{ITEM}z"], True, id="an item of another unit fails"),
        pytest.param(SHARED, "1", [], False, id="central and unchanged"),
        pytest.param(SHARED, "2", [], True, id="central and edited"),
    ],
)
def test_a_renamed_role_of_too_many_items_to_list_follows_those_of_its_unit(unit, content, failed, skips):
    old = role("f/1/@7", None, "old", several(MANY))
    plan = Plan(OWNER, (with_record(old, replace(old.item.record, unit=unit)), role(None, "f/2/p", "new", several(MANY))))
    decisions = with_item_edits(plan, {(PART, "g"): f"f/{content}"}, 7, failed).decisions
    assert [each.skips_wave for each in decisions] == [skips, skips]


@pytest.mark.parametrize(
    ("edit", "is_same"),
    [
        ({"template": "other", "name": "other"}, True),
        ({"for_each": Query("", "v1", "Secret", where="false")}, False),
        ({"engine": Engine.NONE}, False),
        ({"namespace_names": NameFilter(("a",))}, False),
    ],
)
def test_only_the_fields_that_select_items_change_the_selection(edit, is_same):
    group = Group("g", for_each=Query("", "v1", "Secret"))
    assert (selection_digest(group, SCOPE) == selection_digest(replace(group, **edit), SCOPE)) is is_same


@pytest.mark.parametrize(
    "fields",
    [
        {"where": "size(context.allowed) > 0"},
        {"name": "{{ parent.metadata.labels.a }}"},
        {"name": "a.{{ 4 // 2 }}.{{parent.metadata.name}}"},
        {"namespace": "{%- if parent.metadata.labels.a %}a{% endif %}"},
        {"selector": Selector((Requirement("a", "In", ("{{ parent['metadata'].name }}",)),))},
    ],
)
def test_a_query_that_reads_shared_inputs_has_no_selection(fields):
    assert selection_digest(Group("g", for_each=Query("", "v1", "Secret", **fields)), SCOPE) == ""


@pytest.mark.parametrize(
    "fields",
    [
        {"selector": Selector((Requirement("parent-org", "In", ("context",)),))},
        {"selector": Selector((Requirement("parent", "In", ("{{ tenant.name }}-context",)),))},
        {"name": "parent-{{ namespace.metadata.labels['context'] }}"},
        {"name": "{{ namespace.metadata.labels.parent }}"},
        {"where": "item.spec.parent == 'context' && has(item.spec.parentRefs)"},
    ],
)
def test_a_query_that_only_contains_the_names_of_shared_inputs_has_a_selection(fields):
    assert selection_digest(Group("g", for_each=Query("", "v1", "Secret", **fields)), SCOPE)


def test_an_item_of_another_kind_does_not_keep_the_role_of_too_many_items_to_list():
    assert planned("g/3//t/l", role("f/1/@7/s/k", None, item=several(MANY)))[0].skips_wave


def test_a_narrower_scope_changes_the_selection():
    group = Group("g", for_each=Query("", "v1", "Secret"))
    narrower = replace(SCOPE, tenants=Selector((Requirement("tier", "Exists"),)))
    assert selection_digest(group, SCOPE) != selection_digest(group, narrower)


def test_a_deselected_item_is_replaced_in_the_record_by_one_of_its_kind():
    plan = Plan(OWNER, (role("f/1/p/t/k", None, item=several(MANY)),))
    [decision] = with_item_edits(plan, {(PART, "g"): "f/2//s/k", (f"{PART}z", "h"): "a/3//u/l"}, 7).decisions
    assert decision.item.record.item_digest == "f/2/@7/s/k"


@pytest.mark.parametrize(("revision", "skips"), [("r1", False), ("r2", True)])
def test_a_shared_role_is_compared_with_its_recorded_item_after_an_edit_of_the_query(revision, skips):
    present = {(f"solar-dev|{item}", "g"): f"g/{own}//s/k/{own}" for item, own in zip(TWO, (revision, "other"), strict=True)}
    plan = Plan(OWNER, (role("f/1/p/t/k/r1", None, item=several(TWO)),))
    assert with_item_edits(plan, present, 7, selections={"s"}).decisions[0].skips_wave is skips
