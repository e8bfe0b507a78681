"""A namespaced instance has the memory limits of a TenantResource."""

import pytest

from copyhold.policy.memory import MIB
from tests.support.api import eventually
from tests.support.stage import config_map
from tests.support.v2 import settings


def text(name, count):
    return "\n---\n".join(settings(f"{name}-{at}", """{a: '{{ repeat 100000 "x" }}'}""") for at in range(count))


def exceeds(stage, instance, remedy):
    eventually(lambda: f"more than 1 MiB: {remedy}" in str(stage.read(instance)["status"]))


def test_an_instance_that_renders_too_much_fails_and_large_ones_take_turns(stage):
    def instances(word, count):
        v1 = stage.template(word, gotemplate=text(f"{word}1", count))
        v2 = stage.v2_template(word, stage.home, text(f"{word}2", count))
        return stage.instance(word, v1, stage.home), stage.v2_instance(word, v2, stage.home)

    oversized, large = instances("over", 12), instances("large", 2)
    stage.manager(memory_limit=12 * MIB)
    for instance in oversized:
        exceeds(stage, instance, "divide the Template")
    stage.deployed(large[0])
    stage.phase(large[1])


@pytest.mark.e2e
def test_the_sources_of_an_instance_count(stage):
    space = stage.namespace("sources")
    for name in "abc":
        stage.create(config_map(name, {"a": "x" * 400_000}, space))
    stage.manager(memory_limit=12 * MIB)
    template = stage.template("map", resourceMappings={"configMaps": [{"name": name, "namespace": space} for name in "abc"]})
    exceeds(stage, stage.instance("map", template, stage.home), "divide the Template")

    source = {"objectFieldRef": {"apiVersion": "v1", "kind": "ConfigMap", "namespace": space, "jsonPath": ".items"}}
    template = stage.v2_template("list", stage.home, settings("app"), parameters=[{"name": "all", "type": "array"}])
    listing = stage.v2_instance("list", template, stage.home, {"name": "all", "valueFrom": source, "defaultValue": "[]"})
    exceeds(stage, listing, "narrow the query")
    stage.api.get(config_map("app", None, stage.home)).expect(404)
