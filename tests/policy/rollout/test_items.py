"""What a rollout stores about the items of `forEach`."""

import pytest

from policy.rollout.items import MAX_DIGESTS, excuses, tag, with_sources
from policy.rollout.parts import Items

KNOWN = with_sources(Items(), {"a": "1"})


@pytest.mark.parametrize(("sources", "is_new"), [({}, False), ({"a": "1", "b": "1"}, False), ({"a": "2"}, True)])
def test_only_new_content_makes_a_revision(sources, is_new):
    after = with_sources(KNOWN, sources)
    assert (after.item_revision != KNOWN.item_revision) is is_new
    assert with_sources(after, sources) == after


def test_many_new_sources_do_not_displace_a_known_one():
    after = with_sources(KNOWN, dict.fromkeys(["a", *map(str, range(5 * MAX_DIGESTS))], "1"))
    assert len(after.item_sources) == MAX_DIGESTS
    assert KNOWN.item_sources < after.item_sources


def test_the_failures_of_one_unit_do_not_displace_those_of_another():
    excused = excuses([*(("a", at) for at in range(MAX_DIGESTS)), ("b", "odd")])
    assert len(excused) == MAX_DIGESTS
    assert tag("odd") in excused
