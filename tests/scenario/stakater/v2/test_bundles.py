"""Rendered objects that depend on each other: a namespace and its content, or a CRD and a custom resource."""

from collections.abc import Callable
from functools import partial

import pytest

from copyhold.manager.kube.interfaces import Event, Resource
from copyhold.manager.kube.resources import NAMESPACES
from tests.support.api import ref
from tests.support.lagging_watches import LaggingWatches, Unseen
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, config, documents, entries, settings

REVERT = {"mode": "revert"}
GOOD = {"Applied": ("True", "Success"), "Ready": ("True", "Reconciled")}


def _a_namespace_that_was_made(resource: Resource, event: Event) -> bool:
    return resource == NAMESPACES and event.object["metadata"]["name"].startswith("made-")


def _nothing(_resource: Resource, _event: Event) -> bool:
    return False


@pytest.mark.soak(but="namespace in the cache")
@pytest.mark.parametrize(
    "unseen", [_nothing, _a_namespace_that_was_made], ids=["namespace in the cache", "namespace not in the cache yet"]
)
def test_namespace_and_its_content_are_created_and_deleted_together(stage: TemplateStage, unseen: Unseen) -> None:
    """A dry run is impossible in a namespace that does not exist, so the namespace is created first."""
    stage.wrapped_manager(partial(LaggingWatches, unseen=unseen))
    space = stage.name("made")
    text = documents(f"apiVersion: v1\nkind: Namespace\nmetadata: {{name: {space}}}\n", settings("inner", namespace=space))
    template = stage.v2_template("app", stage.home, text, sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    live = becomes(stage, instance, GOOD)
    assert entries(live) == {space: "", "inner": ""}
    stage.read(config("inner", space))
    assert stage.api.delete(instance).status == 200
    stage.gone(instance, timeout=60)
    stage.gone(ref("v1", "Namespace", space), timeout=60)


@pytest.mark.soak
def test_crd_and_its_custom_resource_are_created_from_one_render(stage: TemplateStage, unique: Callable[[str], str]) -> None:
    stage.manager()
    word = unique("widget").replace("-", "")
    group = f"{word}.example.com"
    definition = (
        "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\n"
        f"metadata: {{name: {word}s.{group}}}\n"
        f"spec: {{group: {group}, scope: Namespaced, names: {{kind: {word.title()}, plural: {word}s, singular: {word}}}, "
        "versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: "
        "{spec: {type: object, properties: {size: {type: integer}}}}}}}]}\n"
    )
    thing = f"apiVersion: {group}/v1\nkind: {word.title()}\nmetadata: {{name: first}}\nspec: {{size: 3}}\n"
    template = stage.v2_template("app", stage.home, documents(definition, thing), sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    live = becomes(stage, instance, GOOD, timeout=60)
    assert set(entries(live)) == {f"{word}s.{group}", "first"}
    stage.delete(instance)
    stage.gone(ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{word}s.{group}"), timeout=60)


@pytest.mark.soak
def test_manifest_for_a_missing_namespace_is_refused_until_the_namespace_exists(stage: TemplateStage) -> None:
    stage.manager()
    space = stage.name("absent")
    text = documents(settings("home"), settings("away", namespace=space))
    template = stage.v2_template("app", stage.home, text, sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, {"Applied": ("False", "ApplyFailed"), "Ready": ("False", "ApplyFailed")})
    stage.api.get(config("home", stage.home)).expect(404)
    assert stage.namespace("absent") == space
    becomes(stage, instance, GOOD, timeout=60)
    stage.read(config("away", space))
