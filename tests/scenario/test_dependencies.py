"""`dependsOn`: the failure of one namespace stops no dependent parent. After a failed edit, only their own edits wait."""

import pytest

from tests.support.api import ref
from tests.support.rollouts import CHECKED, Rollouts, version
from tests.support.scenario.for_each import change, fails_with, has
from tests.support.stage import config_map, group
from tests.support.workloads import shows

LETTER = "{{ namespace.metadata.get('annotations', {}).get('word', 'x')[0] }}"


def create(stage, name, one, *dependencies):
    names = [{"name": stage.name(other)} for other in dependencies]
    return stage.global_resource(name, one, tenantSelector={"matchLabels": {"of": stage.mark}}, dependsOn=names)


def base(value):
    return group(config_map("app", {"v": value, "letter": LETTER}), policy=CHECKED)


def named(name, value="1"):
    return group(config_map(name, {"v": value}))


def join_with(stage, fleet, word, name):
    """A namespace joins the Tenant, and has its own ConfigMap of this name."""
    space = stage.namespace(word)
    stage.create(config_map(name, {"v": "mine"}, space))
    labels = stage.read(ref("v1", "Namespace", fleet.spaces[0]))["metadata"]["labels"]
    del labels["kubernetes.io/metadata.name"]
    stage.api.merge_patch(ref("v1", "Namespace", space), {"metadata": {"labels": labels}}).expect(200)
    return space


def conflict(stage, fleet):
    return join_with(stage, fleet, "taken", "app")


def unrendered(stage, fleet):
    space = fleet.spaces[0]
    stage.api.merge_patch(ref("v1", "Namespace", space), {"metadata": {"annotations": {"word": ""}}}).expect(200)
    return space


@pytest.mark.e2e(but="conflict")
@pytest.mark.parametrize("fail", [conflict, unrendered], ids=["conflict", "unrendered"])
def test_a_failed_namespace_stops_no_dependent_parent_and_a_failed_edit_only_their_edits(stage, fail):
    fleet, manager = Rollouts(stage, 2), stage.manager()
    first = create(stage, "first", base("1"))
    stage.ready(second := create(stage, "second", named("after"), "first"))
    fails_with(stage, first, fail(stage, fleet))
    manager.idle()
    has(stage, "after", stage.namespace("new", fleet.tenant), "1")

    manager.stop()
    stage.edit(first, resources=[base("2")])
    manager.start()
    has(stage, "app", fleet.spaces[1], "2")
    stage.ready(stage.edit(second, resources=[named("after", "2")]))

    only_one = version("1") | {"targets": [config_map("more", {"v": "{{ 'bad' if 'n01' in namespace.metadata.name else 1 }}"})]}
    for value in "34":  # a further edit does not make it an earlier failure
        stage.edit(first, resources=[base(value), only_one])
        has(stage, "app", fleet.spaces[1], value)
        manager.idle()
        has(stage, "after", stage.namespace(f"new{value}", fleet.tenant), "2")
        shows(stage, stage.edit(second, resources=[named("after", "3")]), "DependencyNotReady")
        stage.ready(stage.edit(second, resources=[named("after", "2")]))

    shows(stage, stage.edit(second, resources=[named("after", "3")]), "DependencyNotReady")
    stage.edit(first, resources=[base("5")])
    has(stage, "after", fleet.spaces[1], "3")


@pytest.mark.e2e
def test_a_chain_continues_after_a_restart_while_each_parent_fails_in_another_namespace(stage):
    fleet, manager = Rollouts(stage, 2), stage.manager()
    first = create(stage, "first", base("1"))
    second = create(stage, "second", named("after"), "first")
    stage.ready(third := create(stage, "third", named("last"), "second"))
    fails_with(stage, first, conflict(stage, fleet))
    fails_with(stage, second, join_with(stage, fleet, "other", "after"))
    for value, parent in enumerate((first, second)):
        stage.edit(parent, resources=[base("2") if parent is first else named("after", "2")])
        stage.ready(stage.edit(third, resources=[named("last", str(value))]))

    stage.edit(first, cordoned=True)
    shows(stage, third, "DependencyNotReady")
    manager.stop()
    stage.edit(first, cordoned=False)
    manager.start()
    has(stage, "last", stage.namespace("new", fleet.tenant), "1")


@pytest.mark.e2e
def test_a_dependent_parent_waits_for_unhealthy_targets_only_if_no_namespace_works(stage):
    fleet, manager = Rollouts(stage, 2), stage.manager()
    sources = [stage.create(config_map("own", {"v": "1"}, space)) for space in fleet.spaces]
    own = {"resources": [{"index": "own", "apiVersion": "v1", "kind": "ConfigMap", "name": "own"}]}
    first = create(stage, "first", version("{{ context.own[0].data.v }}") | {"context": own})
    stage.ready(second := create(stage, "second", named("after"), "first"))

    change(stage, sources[0], v="bad")
    shows(stage, first, "Progressing", fleet.spaces[0])
    manager.idle()
    stage.ready(stage.edit(second, resources=[named("after", "2")]))
    change(stage, sources[1], v="bad")
    shows(stage, second, "DependencyNotReady")
