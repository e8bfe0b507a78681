"""`dependsOn`: a missing or unready dependency blocks a parent, and a cycle is a spec error."""

from collections.abc import Mapping, Sequence
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.plan.dependencies import check_dependencies
from copyhold.policy.plan.partial_failures import has_only_earlier_failures, tolerated_failures, works_elsewhere
from copyhold.policy.record_index import RecordIndex
from tests.support.build import record, want

Graph = Mapping[str, Sequence[str]]


def check(name: str, graph: Graph, ready: Mapping[str, bool] | None = None) -> None:
    """Check the dependencies of one parent of the graph."""
    check_dependencies(name, graph.get(name, ()), graph, ready or {})


@pytest.mark.parametrize(
    ("graph", "ready"),
    [
        pytest.param({"a": []}, {}, id="nothing"),
        pytest.param({"a": ["b"], "b": []}, {"b": True}, id="one that is ready"),
        pytest.param({"a": ["b"], "b": ["c"], "c": []}, {"b": True, "c": False}, id="only the direct ones count"),
        pytest.param({"a": ["b", "c"], "b": ["d"], "c": ["d"], "d": []}, {"b": True, "c": True}, id="a diamond is not a cycle"),
        pytest.param({"a": ["b"], "b": [], "x": ["y"], "y": ["x"]}, {"b": True}, id="a cycle of other parents"),
        pytest.param({"a": ["b"], "b": ["c"], "c": ["b"]}, {"b": True}, id="a cycle among its dependencies"),
        pytest.param({}, {}, id="not seen by the watch yet"),
    ],
)
def test_parent_with_ready_dependencies_is_not_blocked(graph: Graph, ready: Mapping[str, bool]) -> None:
    check("a", graph, ready)


@pytest.mark.parametrize(
    ("graph", "ready", "message"),
    [
        pytest.param({"a": ["b"]}, {}, "spec.dependsOn: b does not exist: create it, or remove the entry", id="missing"),
        pytest.param({"a": ["b"], "b": []}, {"b": False}, "spec.dependsOn: b is not Ready yet", id="not ready"),
        pytest.param({"a": ["b"], "b": []}, {}, "spec.dependsOn: b is not Ready yet", id="nothing known"),
        pytest.param({"a": ["b", "c"], "b": [], "c": []}, {"b": True}, "spec.dependsOn: c is not Ready yet", id="the second"),
    ],
)
def test_missing_or_unready_dependency_blocks(graph: Graph, ready: Mapping[str, bool], message: str) -> None:
    with pytest.raises(Blocked) as hold:
        check("a", graph, ready)
    assert (hold.value.reason, str(hold.value)) == (Reason.DEPENDENCY_NOT_READY, message)


@pytest.mark.parametrize(
    ("graph", "circle"),
    [
        pytest.param({"a": ["a"]}, "a -> a", id="itself"),
        pytest.param({"a": ["b"], "b": ["a"]}, "a -> b -> a", id="two"),
        pytest.param({"a": ["b"], "b": ["c"], "c": ["d", "a"], "d": []}, "a -> b -> c -> a", id="three"),
        pytest.param({"a": ["x", "b"], "b": ["a"]}, "a -> b -> a", id="beside one that is missing"),
    ],
)
def test_cycle_is_a_spec_error(graph: Graph, circle: str) -> None:
    with pytest.raises(Invalid) as mistake:
        check("a", graph)
    assert mistake.value.reason is Reason.DEPENDENCY_CYCLE
    assert str(mistake.value) == f"spec.dependsOn has a cycle: {circle}: remove one of these entries"


def test_cycle_is_reported_for_every_member() -> None:
    graph = {"a": ["b"], "b": ["c"], "c": ["a"]}
    for name in graph:
        with pytest.raises(Invalid, match=f"cycle: {name} -> "):
            check(name, graph)


def test_long_chain_needs_no_recursion() -> None:
    count = 10_000
    graph = {f"n{at}": [f"n{at + 1}"] for at in range(count)} | {f"n{count}": []}
    check("n0", graph, {"n1": True})
    with pytest.raises(Invalid) as mistake:
        check("n0", graph | {f"n{count}": ["n0"]})
    assert str(mistake.value).count(" -> ") == count + 1


NODES = "abcde"
GRAPHS = st.dictionaries(st.sampled_from(NODES), st.lists(st.sampled_from(NODES), max_size=3, unique=True), max_size=5)


def _reached(start: str, graph: Graph) -> set[str]:
    seen: set[str] = set()
    waiting = list(graph.get(start, ()))
    while waiting:
        node = waiting.pop()
        if node not in seen:
            seen.add(node)
            waiting.extend(graph.get(node, ()))
    return seen


@given(GRAPHS)
def test_cycle_is_found_exactly_when_a_parent_reaches_itself(graph: Graph) -> None:
    ready = dict.fromkeys(NODES, True)
    try:
        check("a", graph, ready)
    except Invalid as mistake:
        path = str(mistake).removeprefix("spec.dependsOn has a cycle: ").split(":", maxsplit=1)[0].split(" -> ")
        assert path[0] == path[-1] == "a"
        assert all(after in graph[before] for before, after in pairwise(path))
    except Blocked:
        assert "a" not in _reached("a", graph)
        assert any(other not in graph for other in graph["a"])
    else:
        assert "a" not in _reached("a", graph)


def target(unit: str, name: str = "app", reason: Reason = Reason.SUCCEEDED, **known: object) -> Record:
    """The record of a target in the namespace of its unit."""
    return record(want(name, namespace=unit or "home", unit=unit), ok=reason is Reason.SUCCEEDED, reason=reason, **known)


def index(*records: Record) -> RecordIndex:
    """The inventory."""
    return RecordIndex({each.key: each for each in records})


WORKS, TAKEN = target("a"), target("b", reason=Reason.FOREIGN)
ITEM, ODD = target("a", "x", item="Secret a/x"), target("c", "y", Reason.INVALID, item="Secret c/y")


@pytest.mark.parametrize(
    ("records", "unrendered", "after_success", "after_edit"),
    [
        pytest.param([WORKS, TAKEN], "", True, True, id="an earlier failure"),
        pytest.param([WORKS], "b", True, True, id="an earlier render failure"),
        pytest.param([WORKS, TAKEN, target("c", reason=Reason.FORBIDDEN)], "", True, False, id="a further unit fails"),
        pytest.param([WORKS, TAKEN, target("b", "new", Reason.INVALID)], "", True, False, id="a further target fails"),
        pytest.param([WORKS, target("c", reason=Reason.PROGRESSING)], "", True, False, id="not healthy yet"),
        pytest.param([WORKS], "c", True, False, id="a further unit is not rendered"),
        pytest.param([ITEM, TAKEN, ODD], "", True, True, id="an item fails too"),
        pytest.param([WORKS, TAKEN, ODD], "", True, False, id="all items fail too"),
        pytest.param([TAKEN, target("b", "other")], "", False, False, id="the only unit"),
        pytest.param([WORKS, TAKEN], "a", False, False, id="all units"),
        pytest.param([target(SHARED), TAKEN], "", False, False, id="only a shared target works"),
        pytest.param([WORKS, target(SHARED, reason=Reason.FOREIGN)], "", False, False, id="a shared target"),
        pytest.param([WORKS, target("b", reason=Reason.FOREIGN, cluster_scoped=True)], "", False, False, id="cluster-scoped"),
        pytest.param([target(""), target("", "other", Reason.FOREIGN)], "", False, False, id="scope None"),
    ],
)
def test_failures_of_some_units_count_only_against_a_spec_that_may_have_caused_them(
    records: list[Record], unrendered: str, *, after_success: bool, after_edit: bool
) -> None:
    tolerated = frozenset({TAKEN.key, "b"})
    is_confined = works_elsewhere(index(*records), set(unrendered))
    assert is_confined is after_success
    assert (is_confined and has_only_earlier_failures(index(*records), set(unrendered), tolerated)) is after_edit


@pytest.mark.parametrize(
    ("true", "expected"), [("ItemsNotReady", {TAKEN.key, "c"}), ("Reconciling", {"earlier"})], ids=["continued", "waited"]
)
def test_only_failures_for_which_no_dependent_waited_are_tolerated(true: str, expected: set[object]) -> None:
    failures = [{"units": ["c"]}, {"units": ["d"], "failedItems": ["Secret d/x"]}, {"message": "more"}]
    status = {"conditions": [{"type": true, "status": "True"}], "renderFailures": failures}
    assert tolerated_failures(status, index(WORKS, TAKEN), frozenset({"earlier"})) == expected
