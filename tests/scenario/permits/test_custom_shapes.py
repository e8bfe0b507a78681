"""A permit puts back the values of a custom resource, whatever the shape of its schema."""

import pytest

from tests.scenario.cases import widgets
from tests.scenario.permits.actions import expire, given, pass_time, said
from tests.support.permit.earlier_values import offer
from tests.support.permit.exceptions import FORCED
from tests.support.permit.follow_ups import TERMS
from tests.support.stage import group

NUMBER = {"type": "integer"}
SIZED = {"type": "object", "properties": {"size": NUMBER, "more": NUMBER}}
NULLABLE = NUMBER | {"nullable": True}
ENTRY = {"name": {"type": "string"}, "size": NUMBER, "most": NULLABLE, "sized": SIZED}
NAMED = {"type": "object", "required": ["name"], "properties": ENTRY}
FREE = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
SPEC = FREE | {
    "properties": {
        "free": FREE,
        "teams": {"type": "object", "additionalProperties": SIZED},
        "atomic": SIZED | {"x-kubernetes-map-type": "atomic"},
        "named": {"type": "array", "items": NAMED, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]},
        "set": {"type": "array", "items": NUMBER, "x-kubernetes-list-type": "set"},
        "sized": SIZED,
        "defaulted": {"type": "object", "properties": {"size": NUMBER, "most": NUMBER, "more": NUMBER | {"default": 2}}},
        "nullable": NULLABLE,
        "required": SIZED | {"required": ["size"]},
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
    "empty-list": ({"named": []}, {"named": [{"name": "a", "size": 9}]}),
    "empty-set": ({"set": []}, {"set": [9]}),
    "empty-object": ({"sized": {}}, {"sized": {"size": 9}}),
    "empty-free-map": ({"free": {}}, {"free": {"a": {"size": 9}}}),
    "empty-undeclared-map": ({"values": {}}, {"values": {"size": 9}}),
    "empty-beside-value": ({"size": 1, "sized": {}, "free": {}}, {"size": 9, "sized": {"size": 9}, "free": {"size": 9}}),
    "empty-spec": ({}, {"size": 9}),
    "defaults": ({"size": 1}, {"defaulted": {"size": 9}}),
    "to-null": ({"values": {"size": 1, "more": 2}}, {"values": {"size": None}}),
    "list-to-null": ({"values": {"sizes": [1], "more": 2}}, {"values": {"sizes": None}}),
    "from-null": ({"values": {"size": None, "more": 2}}, {"values": {"size": 9}}),
    "null-in-entry": ({"named": [{"name": "a", "most": 1}]}, {"named": [{"name": "a", "most": None}]}),
    "empty-in-entry": ({"named": [{"name": "a", "sized": {}}]}, {"named": [{"name": "a", "sized": {"size": 9}}]}),
    "added-null": ({"values": {"size": 1}}, {"values": {"more": None}}),
    "to-nullable": ({"nullable": 1}, {"nullable": None}),
    "from-nullable": ({"nullable": None}, {"nullable": 9}),
}
"""The spec of a Widget before the permit, and the spec that the permit applies."""


def install(stage, schema):
    widgets.install(stage, widgets.definition(stage, widgets.version() | {"schema": {"openAPIV3Schema": SCHEMAS[schema]}}))


@pytest.mark.e2e(but="declared-create")
@pytest.mark.essential(only="declared-create")
@pytest.mark.parametrize("writer", ["create", "apply", "parent", "unknown"])
@pytest.mark.parametrize("schema", SCHEMAS)
def test_each_spec_returns(permits, schema, writer):
    def specs():
        return {each["metadata"]["name"]: stage.read(each).get("spec") for each in originals}

    stage = permits.stage
    install(stage, schema)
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
    assert "\n".join(f"{name}: {spec}" for name, spec in specs().items() if spec != before[name]) == ""


EDITS = {
    "key-in-added-map": (
        ({"values": {"size": 1}}, {"values": {"new": {"size": 9}}}),
        ({"values": {"new": {"more": 2}}}, {"values": {"size": 1, "new": {"more": 2}}}),
    ),
    "key-in-added-object": (({"size": 1}, {"sized": {"size": 9}}), ({"sized": {"more": 2}}, {"size": 1, "sized": {"more": 2}})),
    "key-in-null": (
        ({"values": {"new": None}}, {"values": {"new": {"size": 9}}}),
        ({"values": {"new": {"more": 2}}}, {"values": {"new": {"more": 2}}}),
    ),
    "key-in-only-entry": (
        ({"named": []}, {"named": [{"name": "a", "size": 9}]}),
        ({"named": [{"name": "a", "size": 9, "most": 2}]}, {"named": []}),
    ),
    "key-in-empty-map": (({"free": {}}, {"free": {"size": 9}}), ({"free": {"more": 2}}, {"free": {"more": 2}})),
    "entry-in-empty-set": (({"set": []}, {"set": [9]}), ({"set": [9, 2]}, {"set": [2]})),
    "last-entry-removed": (({"set": [1]}, {"set": [9]}), ({"set": [9]}, {"set": []})),
    "last-key-removed": (({"sized": {"more": 2}}, {"sized": {"size": 9}}), ({"sized": {"more": None}}, {"sized": {}})),
}
"""A row of `SHAPES`, then a user's merge patch during the permit, and the spec after the end."""


@pytest.mark.essential
def test_the_end_keeps_the_edits_of_a_user(permits):
    stage = permits.stage
    install(stage, "declared")
    stage.manager(permits=True)
    objects = {name: widgets.widget(stage, name, before, permits.home) for name, ((before, _), _) in EDITS.items()}
    for each in objects.values():
        stage.api.create(each).expect(201)
    targets = (widgets.widget(stage, name, spec) for name, ((_, spec), _) in EDITS.items())
    permit = given(permits, offer(permits, *targets, protect=False))

    for name, (_, (edit, _)) in EDITS.items():
        stage.api.merge_patch(objects[name], {"spec": edit}).expect(200)
    expire(permits, permit)
    assert {name: stage.read(each)["spec"] for name, each in objects.items()} == {name: row[1][1] for name, row in EDITS.items()}


@pytest.mark.e2e
def test_a_deleted_parent_keeps_the_edits_of_a_user_too(stage):
    install(stage, "declared")
    stage.manager()
    objects = {name: widgets.widget(stage, name, before, stage.home) for name, ((before, _), _) in EDITS.items()}
    for each in objects.values():
        stage.api.create(each).expect(201)
    targets = (widgets.widget(stage, name, spec, stage.home) for name, ((_, spec), _) in EDITS.items())
    parent = stage.global_resource("widgets", group(*targets, policy=FORCED | {"protect": False}), scope="None")
    stage.ready(parent)

    for name, (_, (edit, _)) in EDITS.items():
        stage.api.merge_patch(objects[name], {"spec": edit}).expect(200)
    stage.delete(parent)
    stage.gone(parent)
    assert {name: stage.read(each)["spec"] for name, each in objects.items()} == {name: row[1][1] for name, row in EDITS.items()}


@pytest.mark.e2e
def test_a_field_that_the_key_of_a_user_requires_is_reported_and_ends_after_that_key(permits):
    stage = permits.stage
    install(stage, "declared")
    manager = stage.manager(permits=True)
    stage.api.create(widget := widgets.widget(stage, "web", {"size": 1}, permits.home)).expect(201)
    permit = given(permits, offer(permits, widgets.widget(stage, "web", {"required": {"size": 9}}), protect=False))
    stage.api.merge_patch(widget, {"spec": {"required": {"more": 2}}}).expect(200)
    permits.patch(permit, phase="Expired").expect(200)
    assert "spec.required.size" in said(stage.becomes(permit, lambda live: said(live)[0] == "RevocationIncomplete"))[1]

    stage.api.merge_patch(widget, {"spec": {"required": {"more": None}}}).expect(200)
    pass_time(manager, minutes=1)
    stage.becomes(permit, lambda live: said(live)[0] == "Expired")
    assert stage.read(widget)["spec"] == {"size": 1}


@pytest.mark.e2e
@pytest.mark.parametrize("order", [(0, 1), (1, 0)], ids=["first-first", "last-first"])
def test_a_map_that_two_permits_have_added_ends_with_the_last_one(permits, order):
    stage = permits.stage
    install(stage, "declared")
    stage.manager(permits=True)
    stage.api.create(widget := widgets.widget(stage, "web", {"size": 1}, permits.home)).expect(201)
    targets = {key: widgets.widget(stage, "web", {"defaulted": {key: 9}}) for key in ("size", "most")}
    templates = [permits.global_template(key, group(target, policy=FORCED), **TERMS) for key, target in targets.items()]
    active = [given(permits, template) for template in templates]
    for position in order:
        expire(permits, active[position])
    assert stage.read(widget)["spec"] == {"size": 1}
