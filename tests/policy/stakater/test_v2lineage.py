"""The lineage of the targets that have the name of a source."""

from unittest.mock import Mock

import pytest

from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid
from copyhold.policy.plan.feedback import Screened
from copyhold.policy.ssa.lineage import MAX_INHERITED, NO_LINEAGE, Lineage, as_merged, object_id, query_id
from copyhold.policy.stakater.v2lineage import Ancestry
from tests.support.api import ref


def key(namespace, name="x"):
    return Key("", "Secret", namespace, name)


def ancestry(**sources):
    items = [ref("v1", "Secret", "x", namespace) for namespace in sources]
    return Ancestry(Screened("q", items, [frozenset(each) for each in sources.values()], []))


def test_a_target_descends_from_the_other_sources_with_its_name():
    found = ancestry(a={"o1", "o2"}, b={"o2", "o3"})
    assert found.lineage(key("a"), ()) == Lineage({"q", object_id(key("b"))}, {"o2", "o3"})
    assert found.lineage(key("c"), ()).inherited == {"o1", "o2", "o3"}
    assert found.lineage(key("a", "other"), ()) == NO_LINEAGE


def test_the_work_for_a_target_does_not_grow_with_the_sources(monkeypatch):
    found = ancestry(**{f"copy{at}": {object_id(key(f"original{at}"))} for at in range(3 * MAX_INHERITED)})
    monkeypatch.setattr("copyhold.policy.stakater.v2lineage.object_id", hashing := Mock(wraps=object_id))
    assert len(found.lineage(key("new"), ()).inherited) == MAX_INHERITED
    assert hashing.call_count == 2

    for at in range(3 * MAX_INHERITED):
        with pytest.raises(Invalid, match=f"the original of the source Secret copy{at}/x"):
            found.lineage(key(f"original{at}"), ())


def test_a_cycle_stays_visible_among_many_ancestors():
    merged = as_merged([query := query_id("own")])
    ancestors = merged | {query_id(str(at)) for at in range(MAX_INHERITED)}
    found = Ancestry(Screened(query, [ref("v1", "Secret", "x", "a")], [ancestors], []))
    assert merged <= found.lineage(key("b"), ()).inherited
