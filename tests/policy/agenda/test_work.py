"""How the work of a reconcile is widened."""

from dataclasses import replace

import pytest

from copyhold.policy.agenda.work import ALL, MAX_ITEMS, Coupling, Part, names_of, widen, work_of

FREE = Coupling(
    all_units=False, common_items=False, all_items=False, is_entangled=lambda _: False, selected={"a", "b"}, waiting=set()
)
ITEM, OTHER, COMMON = Part("a", "x"), Part("b", "x"), Part(ALL, "x")
MANY = {Part("a", str(number)) for number in range(MAX_ITEMS)}


@pytest.mark.parametrize(
    ("work", "coupling", "widened"),
    [
        ({ITEM, Part("b")}, {}, {ITEM, Part("b")}),
        ({ITEM, Part("a")}, {}, {Part("a")}),
        ({ITEM}, {"all_units": True}, ALL),
        ({ITEM}, {"all_items": True}, {Part("a")}),
        ({ITEM}, {"common_items": True}, {ITEM}),
        ({ITEM, OTHER}, {"is_entangled": lambda unit: unit == "a"}, {Part("a"), OTHER}),
        ({ITEM}, {"selected": {"b"}}, {Part("a")}),
        ({ITEM}, {"waiting": {"old"}}, {ITEM, Part("old")}),
        ({COMMON}, {}, {ITEM, OTHER}),
        ({COMMON}, {"common_items": True}, ALL),
        ({COMMON}, {"selected": set(map(str, range(MAX_ITEMS + 1)))}, ALL),
        (MANY, {}, MANY),
        (MANY | {OTHER}, {}, {Part("a"), Part("b")}),
    ],
)
def test_work_is_widened_to_what_can_be_planned_by_itself(work, coupling, widened):
    coupling = replace(FREE, **coupling)
    result = widen(frozenset(work), coupling)
    assert result == widened
    assert widen(result, coupling) == result


@pytest.mark.parametrize("work", [ALL, {ITEM, COMMON, Part("b"), Part(""), Part("", "x"), Part("*")}])
def test_work_survives_its_names(work):
    assert work_of(names_of(work)) == work
