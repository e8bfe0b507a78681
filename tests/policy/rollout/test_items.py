"""What a rollout stores about the items of `forEach`."""

import pytest

from copyhold.apis.meta import Key
from copyhold.policy.rollout.item_sources import ItemSources
from copyhold.policy.rollout.items import MAX_DIGESTS, ignorable, ignore_list, is_on_ignore_list, with_edited
from copyhold.policy.rollout.sections import Items


def surveyed(before, contents, units="xy", *, complete=True):
    sources = ItemSources(before.stored(frozenset()))
    for name, content in contents.items():
        for unit in units:
            sources.note(name, content, unit, "reader")
    sources.conclude(["reader", "other"], complete=complete)
    return sources


EMPTY = ItemSources(Items())
KNOWN = surveyed(EMPTY, {"a": "1"})


@pytest.mark.parametrize(("contents", "is_new"), [({}, False), ({"a": "1", "b": "1"}, False), ({"a": "2"}, True)])
def test_only_new_content_makes_a_revision_and_only_for_its_reader(contents, is_new):
    after = surveyed(KNOWN, contents)
    assert (bool(after.revision("reader")), after.revision("other")) == (is_new, "")
    assert surveyed(after, contents).revision("reader") == surveyed(after, {}).revision("reader") == after.revision("reader")


def test_the_source_of_one_unit_makes_no_revision():
    assert not surveyed(surveyed(EMPTY, {"a": "1"}, "x"), {"a": "2"}, "x").revision("reader")


@pytest.mark.parametrize("complete", [True, False])
def test_a_failed_rendering_forgets_no_source(complete):
    assert bool(surveyed(surveyed(KNOWN, {}, complete=complete), {"a": "2"}).revision("reader")) is not complete


def test_many_new_sources_do_not_displace_a_known_one():
    after = surveyed(KNOWN, dict.fromkeys([*map(str, range(MAX_DIGESTS)), "a"], "1"))
    assert len(after.stored(frozenset()).item_sources) == MAX_DIGESTS
    assert surveyed(after, {"a": "2"}).revision("reader")


def test_the_failing_copies_of_one_unit_do_not_displace_those_of_another():
    odd = Key("", "Secret", "b", "odd")
    ignored = ignore_list([*(("a", Key("", "Secret", "a", str(at))) for at in range(MAX_DIGESTS)), ("b", odd)])
    assert len(ignored) == MAX_DIGESTS
    assert is_on_ignore_list(ignored, odd)


def edited(ignored, *parts):
    return with_edited(frozenset(ignored), {}, {(part, "g"): "f/1" for part in parts})


def test_a_unit_that_fills_the_list_has_all_its_items_ignored():
    full = edited((), *(f"a|{at}" for at in range(MAX_DIGESTS)))
    assert not is_on_ignore_list(full, "a|other")

    ignored = edited(edited(full, "b|1", "b|2"), "a|later")
    assert len(ignored) == 3
    names = ("a", "a|0", "a|other", "b|1", "b|other")
    assert [name for name in names if is_on_ignore_list(ignored, name)] == ["a|0", "a|other", "b|1"]


def test_all_failing_items_of_a_unit_are_ignored():
    failures = [("a", f"a|{at}") for at in range(MAX_DIGESTS + 1)]
    ignored = ignore_list(failures)
    assert all(is_on_ignore_list(ignored, part) for _, part in failures)


def test_the_earlier_units_stay_if_there_are_more_units_than_entries():
    full = edited((), *(f"{at}|x" for at in range(MAX_DIGESTS)))
    assert edited(full, "late|x") == full


def test_another_selection_is_no_edit_of_an_item():
    assert with_edited(frozenset(), {("a|x", "g"): "f/1//s"}, {("a|x", "g"): "f/1//t"}) == set()


@pytest.mark.parametrize(
    ("broken", "stages", "ignored"),
    [("a", ["abc"], "a"), ("ac", ["ab", "c"], "ac"), ("abc", ["ab", "c"], "c"), ("ab", ["", "ab"], ""), ("*", ["a"], "")],
)
def test_a_broken_unit_is_ignored_unless_the_whole_first_stage_is_broken(broken, stages, ignored):
    found = ignorable([(unit, "target") for unit in broken], map(set, stages))
    assert "".join(unit for unit, _ in found) == ignored
