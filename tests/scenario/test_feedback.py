"""A query does not read what descends from its own output, and chains without a cycle work."""

import pytest

from copyhold.manager.reconcile.state.retries import Retries
from tests.support.api import eventually
from tests.support.scenario.chains import copying, deriving, names, parents
from tests.support.stage import config_map


@pytest.mark.e2e
@pytest.mark.parametrize("edges", ["01 10", "01 12 20", "012 102 201"], ids=["pair", "ring", "mesh"])
def test_a_deleted_original_does_not_return_from_its_copies(stage, edges):
    spaces = [stage.namespace(f"n{at}") for at in range(len(edges.split()))]
    original = stage.create(config_map("x", {"v": "1"}, spaces[0]))
    stage.create(config_map("y", {"v": "1"}, spaces[1]))
    manager = stage.manager()
    made = parents(stage, *(copying(*(spaces[int(at)] for at in edge)) for edge in edges.split()))
    eventually(lambda: all(names(stage, space) == {"x", "y"} for space in spaces))
    eventually(lambda: "left out ConfigMap" in stage.ready(made[0])["message"])

    stage.api.merge_patch(original, {"data": {"v": "2"}}).expect(200)
    eventually(lambda: all(stage.read(config_map("x", None, space))["data"] == {"v": "2"} for space in spaces))

    mark = manager.so_far()
    stage.api.delete(original).expect(200)
    eventually(lambda: all(names(stage, space) == {"y"} for space in spaces))
    manager.idle()
    assert not [one for one in manager.since(mark) if one.method == "PATCH" and f"{spaces[0]}/configmaps/x" in one.path]


@pytest.mark.e2e
def test_templates_in_a_cycle_go_round_once(stage):
    a, b = stage.namespace("a"), stage.namespace("b")
    original = stage.create(config_map("x", None, a))
    manager = stage.manager()
    first, _ = parents(stage, deriving(a, b), deriving(b, a))
    eventually(lambda: "left out" in stage.ready(first)["message"])
    manager.idle()
    assert (names(stage, a), names(stage, b)) == ({"x", "x-d-d"}, {"x-d"})

    mark = manager.so_far()
    narrower = deriving(a, b)
    narrower["context"]["resources"][0]["selector"] = {"matchExpressions": [{"key": "skip", "operator": "DoesNotExist"}]}
    stage.ready(stage.edit(first, resources=[narrower]))
    manager.idle()
    assert not [one for one in manager.since(mark) if one.method != "GET" and "/configmaps/" in one.path]

    stage.api.delete(original).expect(200)
    eventually(lambda: not names(stage, a) | names(stage, b))


@pytest.mark.soak
def test_templates_that_start_together_come_to_rest(stage):
    a, b = stage.namespace("a"), stage.namespace("b")
    stage.create(config_map("x", None, a))
    stage.create(config_map("y", None, b))
    parents(stage, deriving(a, b), deriving(b, a))
    manager = stage.manager()
    results = [{"x", "y", "x-d", "y-d", last} for last in ("x-d-d", "y-d-d")]

    def rests():
        mark = manager.so_far()
        manager.idle()
        return names(stage, a) | names(stage, b) in results and not [one for one in manager.since(mark) if one.method == "PATCH"]

    eventually(rests)


def test_a_group_reads_the_output_of_another_group_and_not_its_own(stage):
    a, b, c = (stage.namespace(word) for word in "abc")
    stage.create(config_map("x", None, a))
    manager = stage.manager()
    groups = [deriving(a, a), deriving(a, b), copying(b, c)]
    parent = stage.global_resource("chain", *groups, scope="AllNamespaces")
    last = stage.there(config_map("x-d-d", None, c))

    stage.ready(stage.edit(parent, resources=groups[::-1]))
    manager.idle()
    assert [names(stage, space) for space in (a, b, c)] == [{"x", "x-d"}, {"x-d", "x-d-d"}, {"x-d", "x-d-d"}]
    assert stage.read(last)["metadata"]["uid"] == last["metadata"]["uid"]


def test_a_source_is_used_once_the_cycle_is_removed(stage):
    a, b, c = (stage.namespace(word) for word in "abc")
    original = stage.create(config_map("x", {"v": "1"}, a))
    stage.create(config_map("x", {"v": "1"}, c))
    stage.manager()
    there, back = parents(stage, copying(a, b), copying(b, a))
    eventually(lambda: "remove the query" in stage.ready(back)["message"])

    stage.ready(stage.edit(there, resources=[copying(c, b)]))
    stage.api.delete(original).expect(200)
    assert stage.there(original)["metadata"]["uid"] != original["metadata"]["uid"]


def test_a_context_has_the_fixed_targets_of_its_own_group(stage):
    space = stage.namespace("a")
    manager = stage.manager()
    parents(stage, deriving(space, space) | {"targets": [config_map("x")]})
    stage.there(config_map("x-d", None, space))
    manager.idle()
    assert names(stage, space) == {"x", "x-d"}


@pytest.mark.e2e
@pytest.mark.parametrize("together", [False, True], ids=["three parents", "one parent"])
def test_namespaces_that_all_share_with_each_other_follow_new_originals(stage, together):
    spaces = [stage.namespace(word) for word in "abc"]
    manager = stage.manager()
    groups = [copying(space, *spaces) for space in spaces]
    made = [stage.global_resource("all", *groups, scope="AllNamespaces")] if together else parents(stage, *groups)
    for parent in made:
        stage.ready(parent)

    mark = manager.so_far()
    homes = spaces if together else spaces * 4
    originals = [stage.create(config_map(f"x{at}", {"v": "1"}, space)) for at, space in enumerate(homes)]
    copies = [config_map(f"x{at}", None, space) for at in range(len(homes)) for space in spaces]
    eventually(lambda: all(map(stage.read, copies)))
    for original in originals:
        stage.api.merge_patch(original, {"data": {"v": None, "w": "2"}}).expect(200)
    eventually(lambda: all(stage.read(copy)["data"] == {"w": "2"} for copy in copies))
    manager.idle()
    assert len([one for one in manager.since(mark) if one.method == "PATCH" and "/configmaps/" in one.path]) <= 12 * len(homes)

    # Of three parents, each has two copies of an own original. It has one of another original if it wins the race to create it.
    # Six originals therefore cost it at most eight removals, and its delete budget is ten.
    for original in originals[:6]:
        stage.api.delete(original).expect(200)
    left = {original["metadata"]["name"] for original in originals[6:]}
    eventually(lambda: all(names(stage, space) == left for space in spaces))


@pytest.mark.e2e
def test_a_detour_takes_over_when_the_direct_copy_is_withdrawn(stage):
    a, b, c = (stage.namespace(word) for word in "abc")
    original = stage.create(config_map("x", {"v": "1"}, a))
    stage.manager()
    (direct,) = parents(stage, copying(a, b, c))
    stage.ready(direct)
    copy = stage.read(config_map("x", None, c))
    assert "another parent copies" in stage.ready(stage.global_resource("on", copying(b, c), scope="AllNamespaces"))["message"]

    stage.ready(stage.edit(direct, resources=[copying(a, b)]))
    stage.api.merge_patch(original, {"data": {"v": "2"}}).expect(200)
    eventually(lambda: stage.read(copy)["data"] == {"v": "2"})
    assert stage.read(copy)["metadata"]["uid"] == copy["metadata"]["uid"]


@pytest.mark.e2e
def test_a_copy_does_not_pass_to_a_detour_whose_source_is_pruned_a_moment_later(stage, monkeypatch):
    a, b, c = (stage.namespace(word) for word in "abc")

    def later_in_b(retries, decision, now, delay, wait=Retries.removal_wait):
        return wait(retries, decision, now, delay + (decision.key.namespace == b))

    monkeypatch.setattr(Retries, "removal_wait", later_in_b)
    original = stage.create(config_map("x", {"v": "1"}, a))
    manager = stage.manager()
    stage.ready(*parents(stage, copying(a, b, c)))
    stage.ready(stage.global_resource("on", copying(b, c), scope="AllNamespaces"))
    manager.idle()

    mark = manager.so_far()
    stage.api.delete(original).expect(200)
    eventually(lambda: not names(stage, b) | names(stage, c))
    assert not [one for one in manager.since(mark) if one.method == "PATCH" and "/configmaps/" in one.path]
