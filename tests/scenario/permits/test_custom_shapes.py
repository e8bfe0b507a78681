"""A permit puts back the values of a custom resource, whatever the shape of its schema."""

import pytest

from tests.scenario.cases import widgets
from tests.scenario.permits.actions import expire, given
from tests.support.permit.earlier_values import offer
from tests.support.stage import group

pytestmark = [pytest.mark.e2e, pytest.mark.essential(only="free-create")]

NUMBER = {"type": "integer"}
SIZED = {"type": "object", "properties": {"size": NUMBER, "more": NUMBER}}
NAMED = {"type": "object", "required": ["name"], "properties": {"name": {"type": "string"}, "size": NUMBER}}
FREE = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
SPEC = FREE | {
    "properties": {
        "free": FREE,
        "teams": {"type": "object", "additionalProperties": SIZED},
        "atomic": SIZED | {"x-kubernetes-map-type": "atomic"},
        "named": {"type": "array", "items": NAMED, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]},
    },
}
SCHEMAS = {"declared": {"type": "object", "properties": {"spec": SPEC}}, "free": FREE}
SHAPES = {
    "all-keys": ({"values": {"size": 1}}, {"values": {"size": 9}}),
    "deep": ({"free": {"a": {"b": {"size": 1}}}}, {"free": {"a": {"b": {"size": 9}}}}),
    "sibling": ({"values": {"size": 1, "more": 2}}, {"values": {"size": 9}}),
    "added-key": ({"values": {"size": 1}}, {"values": {"more": 9}}),
    "added-map": ({"values": {"size": 1}}, {"values": {"more": {"size": 9}}}),
    "whole-spec": ({"size": 1}, {"size": 9}),
    "repeated": ({"values": {"size": 1}, "other": "a"}, {"values": {"size": 9}, "other": "a"}),
    "same-value": ({"values": {"size": 1}}, {"values": {"size": 1}}),
    "false": ({"values": {"on": False, "size": 0}}, {"values": {"on": True, "size": 9}}),
    "list": ({"values": {"sizes": [1, 2]}}, {"values": {"sizes": [9]}}),
    "scalar-to-map": ({"values": {"size": 1}}, {"values": {"size": {"most": 9}}}),
    "map-to-scalar": ({"values": {"size": {"most": 1}}}, {"values": {"size": 9}}),
    "map-of-objects": ({"teams": {"shop": {"size": 1}}}, {"teams": {"shop": {"size": 9}}}),
    "atomic-map": ({"atomic": {"size": 1, "more": 2}}, {"atomic": {"size": 9}}),
    "list-entry": ({"named": [{"name": "a", "size": 1}]}, {"named": [{"name": "a", "size": 9}]}),
}
"""The spec of a Widget before the permit, and the spec that the permit applies."""


@pytest.mark.parametrize("writer", ["create", "apply", "parent", "unknown"])
@pytest.mark.parametrize("schema", SCHEMAS)
def test_each_spec_returns(permits, schema, writer):
    def specs():
        return {each["metadata"]["name"]: stage.read(each).get("spec") for each in originals}

    stage = permits.stage
    widgets.install(stage, widgets.definition(stage, widgets.version() | {"schema": {"openAPIV3Schema": SCHEMAS[schema]}}))
    originals = [widgets.widget(stage, name, before, permits.home) for name, (before, _) in SHAPES.items()]
    stage.manager(permits=True)
    if writer == "parent":
        stage.ready(stage.global_resource("widgets", group(*originals), scope="None"))
    for each in originals:
        if writer == "apply":
            stage.api.apply(each, manager="helm").expect(201)
        elif writer != "parent":
            stage.api.create(each).expect(201)
        if writer == "unknown":
            stage.api.merge_patch(each, {"metadata": {"managedFields": [{}]}}).expect(200)
    before = specs()

    permit = given(permits, offer(permits, *(widgets.widget(stage, name, spec) for name, (_, spec) in SHAPES.items())))
    assert [name for name, spec in specs().items() if spec == before[name]] == ["same-value"]
    expire(permits, permit)
    assert [f"{name}: {spec}" for name, spec in specs().items() if spec != before[name]] == []
