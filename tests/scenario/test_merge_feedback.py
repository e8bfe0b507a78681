"""Feedback through existing objects, which `creation: Merge` has adopted."""

import pytest

from copyhold.apis.meta import LINEAGE_PREFIX
from copyhold.policy.plan.postponing.settling import REWRITES
from copyhold.policy.ssa.lineage import parse_lineage
from tests.support.api import eventually
from tests.support.faults import Faulty, kill_before
from tests.support.interleaving import Interleaved
from tests.support.stage import config_map, group

CONFIG_MAPS = {"apiVersion": "v1", "kind": "ConfigMap"}
MERGE = {"creation": "Merge", "protect": False}


def merging(stage, word, source, space, **query):
    items = [CONFIG_MAPS | {"namespace": source, "name": "x"} | query]
    copying = group(namespacedItems=items, namespaceNames={"include": [space]}, policy=MERGE | {"force": True})
    return stage.global_resource(word, copying, scope="AllNamespaces")


def marking(space, value, where="true"):
    template = (
        f"{{% for each in context.found if each.metadata.name == 'x' and {where} %}}\n"
        f'{{apiVersion: v1, kind: ConfigMap, metadata: {{name: x}}, data: {{mark: "{value}"}}}}\n'
        "{% endfor %}"
    )
    context = {"resources": [CONFIG_MAPS | {"index": "found"}]}
    return group(template=template, context=context, namespaceNames={"include": [space]}, policy=MERGE)


@pytest.mark.e2e(but="ab")
@pytest.mark.parametrize("words", ["ab", "abc"])
def test_the_copy_that_closes_a_cycle_of_merges_is_refused(stage, words):
    spaces = [stage.namespace(word) for word in words]
    objects = [stage.create(config_map("x", {"v": "1"}, space)) for space in spaces]
    stage.manager()
    for word, source, space in zip(words, spaces, spaces[1:], strict=False):
        forward = merging(stage, word, source, space)
        stage.ready(forward)
    back = merging(stage, "back", spaces[-1], spaces[0])
    assert "in one direction only" in stage.ready(back, "False")["message"]

    stage.api.merge_patch(objects[0], {"data": {"v": "2"}}).expect(200)
    eventually(lambda: all(stage.read(each)["data"] == {"v": "2"} for each in objects))
    stage.delete(forward)
    stage.ready(back)


def test_merges_that_start_together_keep_an_edit(stage):
    a, b = stage.namespace("a"), stage.namespace("b")
    objects = [stage.create(config_map("x", {"v": "1"}, space)) for space in (a, b)]
    writers = [merging(stage, "back", b, a), merging(stage, "there", a, b)]
    manager = stage.manager()
    pairs = list(zip(objects, writers, strict=True))
    spared, *_ = eventually(lambda: [each for each, writer in pairs if "one direction" in stage.condition(writer)["message"]])

    stage.api.merge_patch(spared, {"data": {"v": "2"}}).expect(200)
    manager.idle()
    assert stage.read(spared)["data"] == {"v": "2"}


def mirroring(source, space, key="v"):
    target = config_map("x", {key: "{{ (context.found | selectattr('metadata.name', 'eq', 'x') | first).data.v }}"})
    context = {"resources": [CONFIG_MAPS | {"index": "found", "namespace": source}]}
    return group(target, context=context, namespaceNames={"include": [space]}, policy=MERGE | {"force": True})


def inherited(manifest):
    annotations = manifest["metadata"].get("annotations", {})
    return [each for key, text in annotations.items() if key.startswith(LINEAGE_PREFIX) for each in parse_lineage(text).inherited]


@pytest.mark.e2e(but="one parent")
@pytest.mark.parametrize("together", [True, False], ids=["one parent", "two parents"])
def test_templates_that_merge_into_each_other_do_not_undo_an_edit(stage, together):
    a, b = stage.namespace("a"), stage.namespace("b")
    objects = [stage.create(config_map("x", {"v": "1"}, space)) for space in (a, b)]
    manager = stage.manager()
    groups = [mirroring(a, b), mirroring(b, a)]
    specs = [groups] if together else [groups[:1], groups[1:]]
    made = [stage.global_resource(f"p{at}", *spec, scope="AllNamespaces") for at, spec in enumerate(specs)]

    def knows_cycle():
        for parent in made:
            stage.nudge(parent)  # each reconcile passes the lineage on by one step
        return all(len(inherited(stage.read(each))) == 2 for each in objects)

    for value, edited in zip("23", objects, strict=True):
        eventually(knows_cycle)
        manager.idle()  # an apply that is not recorded looks like an edit
        manager.stop()
        stage.api.merge_patch(edited, {"data": {"v": value}}).expect(200)
        manager.start()
        eventually(lambda value=value: all(stage.read(each)["data"] == {"v": value} for each in objects))


@pytest.mark.e2e
def test_one_parent_keeps_an_edit_before_the_lineage_has_passed_through_its_cycle(stage):
    a, b = stage.namespace("a"), stage.namespace("b")
    edited, other = (stage.create(config_map("x", {"v": "1"}, space)) for space in (a, b))
    killed = []

    def is_adopted(manifest):
        return any(key.startswith(LINEAGE_PREFIX) for key in stage.read(manifest)["metadata"].get("annotations", {}))

    def judge(call):
        if call.verb == "apply" and inherited(call.body) and is_adopted(edited) and is_adopted(other):
            killed.append(call)
            return kill_before
        return None

    manager = stage.stopped_manager(width=1)
    manager.wrap = lambda cluster: Faulty(cluster, judge)
    stage.stack.enter_context(manager)
    parent = stage.global_resource("p", mirroring(a, b), mirroring(b, a), scope="AllNamespaces")
    eventually(lambda: killed)
    manager.stop()

    stage.api.merge_patch(edited, {"data": {"v": "2"}}).expect(200)
    manager.wrap = lambda cluster: cluster
    manager.start()
    stage.nudge(parent)
    manager.watches_sources()
    assert "does not settle" not in stage.condition(parent)["message"]
    assert stage.read(edited)["data"] == {"v": "2"}


@pytest.mark.e2e
def test_an_edit_that_a_cycle_does_not_pass_on_is_reported_until_it_is_reverted(stage):
    a, b = stage.namespace("a"), stage.namespace("b")
    edited, _ = (stage.create(config_map("x", {"v": "1"}, space)) for space in (a, b))
    stage.manager()
    stage.ready(parent := stage.global_resource("p", mirroring(a, b, "peer"), mirroring(b, a, "peer"), scope="AllNamespaces"))
    stage.nudge(parent)

    stage.api.merge_patch(edited, {"data": {"peer": "2"}}).expect(200)
    assert "cycle" in stage.ready(parent, "False")["message"]
    stage.api.merge_patch(edited, {"data": {"peer": None}}).expect(200)
    stage.becomes(edited, lambda live: live["data"].get("peer") == "1")
    stage.ready(parent)


def test_a_forced_apply_in_a_cycle_keeps_an_edit_that_arrives_after_its_plan(stage):
    a, b = stage.namespace("a"), stage.namespace("b")
    edited, _ = (stage.create(config_map("x", {"v": "1"}, space)) for space in (a, b))

    def closes_cycle(call):
        annotations = call.body["metadata"]["annotations"] if (call.verb, call.namespace) == ("apply", a) else {}
        return any(len(parse_lineage(text).inherited) == 2 for text in annotations.values())

    Interleaved(stage, closes_cycle, lambda: stage.api.merge_patch(edited, {"data": {"peer": "2"}}).expect(200)).start()
    parent = stage.global_resource("p", mirroring(a, b, "peer"), mirroring(b, a, "peer"), scope="AllNamespaces")
    eventually(lambda: "cycle" in stage.nudge(parent)["message"])  # each reconcile passes the lineage on by one step
    assert stage.read(edited)["data"]["peer"] == "2"


@pytest.mark.e2e
def test_two_parents_that_add_to_the_objects_that_they_read_still_force(stage):
    space = stage.namespace("a")
    found = stage.create(config_map("x", {"v": "1"}, space))
    stage.manager()
    made = [stage.global_resource(key, mirroring(space, space, key), scope="AllNamespaces") for key in "pq"]
    for parent in made * 2:
        stage.nudge(parent)
    stage.api.merge_patch(found, {"data": {"p": "2", "q": "2"}}).expect(200)
    stage.becomes(found, lambda live: set(live["data"].values()) == {"1"})


def test_two_objects_exchange_different_keys(stage):
    a, b = stage.namespace("a"), stage.namespace("b")
    objects = [stage.create(config_map("x", {space: "1"}, space)) for space in (a, b)]
    stage.manager()
    stage.ready(merging(stage, "there", a, b, keys=[a]))
    stage.ready(merging(stage, "back", b, a, keys=[b]))
    assert [stage.read(each)["data"] for each in objects] == [{a: "1", b: "1"}] * 2


@pytest.mark.e2e(but="grows")
@pytest.mark.parametrize(
    ("value", "where"), [("m{{ each.data.get('mark', '') }}", "true"), ("m", "'mark' not in each.data")], ids=["grows", "flaps"]
)
def test_a_target_that_does_not_settle_is_reported_until_its_template_is_fixed(stage, value, where):
    space = stage.namespace("a")
    found = stage.create(config_map("x", {"v": "1"}, space))
    stage.manager(patience=0)
    parent = stage.global_resource("mark", marking(space, value, where), scope="AllNamespaces")
    eventually(lambda: "does not settle" in stage.ready(parent, "False")["message"])

    stage.ready(stage.edit(parent, resources=[marking(space, "fixed")]))
    assert stage.read(found)["data"] == {"v": "1", "mark": "fixed"}


@pytest.mark.soak
def test_a_listed_target_follows_any_number_of_edits(stage):
    space = stage.namespace("a")
    found = stage.create(config_map("x", {"v": "0"}, space))
    manager = stage.manager()
    parent = stage.global_resource("mark", marking(space, "m{{ each.data.v }}"), scope="AllNamespaces")

    async def is_settled(controller):
        return not controller.scheduler.triggers.states[parent["metadata"]["uid"]].retries.rewrites

    for at in range(REWRITES + 1):
        stage.api.merge_patch(found, {"data": {"v": str(at)}}).expect(200)
        eventually(lambda at=at: stage.read(found)["data"]["mark"] == f"m{at}")
        eventually(lambda: manager.call(is_settled))


@pytest.mark.e2e(but="exclude")
@pytest.mark.parametrize("remedy", ["exclude", "protect"])
def test_a_parent_does_not_lock_the_source_of_its_namespaces(stage, remedy):
    a, b = stage.namespace("a"), stage.namespace("b")
    source = stage.create(config_map("x", {"v": "1"}, a))
    stage.manager()
    spreading = group(
        config_map("x", {"v": "{{ context.found[0].data.v }}"}),
        context={"resources": [CONFIG_MAPS | {"index": "found", "namespace": a, "name": "x"}]},
        namespaceNames={"include": [a, b]},
        policy={"creation": "Merge"},
    )
    parent = stage.global_resource("spread", spreading, scope="AllNamespaces")
    assert "would lock" in stage.ready(parent, "False")["message"]
    assert "labels" not in stage.read(source)["metadata"]

    edits = {"exclude": {"namespaceNames": {"include": [a, b], "exclude": [a]}}, "protect": {"policy": MERGE}}
    stage.ready(stage.edit(parent, resources=[spreading | edits[remedy]]))
    stage.api.merge_patch(source, {"data": {"v": "2"}}).expect(200)
    eventually(lambda: stage.read(config_map("x", None, b))["data"] == {"v": "2"})
