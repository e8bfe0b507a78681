"""Creates objects from YAML as a user writes it."""

import re

import yaml

from tests.support.api import Manifest, Reply
from tests.support.controller import LABEL
from tests.support.templates import TemplateStage

_VARIABLE = re.compile(r"\$\{(\w+)\}")


def load(stage: TemplateStage, text: str, **values: str) -> list[Manifest]:
    """Parse YAML after replacing each `${name}`. `${home}` is the test's namespace, and `${mark}` is unique to the test."""
    known = {"home": stage.home, "mark": stage.mark, **values}
    return list(yaml.safe_load_all(_VARIABLE.sub(lambda found: known[found[1]], text)))


def dry_run(stage: TemplateStage, manifest: Manifest) -> Reply:
    """Send a manifest as a server-side dry run that rejects unknown fields, as kubectl does."""
    return stage.api.create(manifest, dryRun="All", fieldValidation="Strict")


def create(stage: TemplateStage, text: str, **values: str) -> list[Manifest]:
    """Create the objects, with the label that assigns them to the test's controller."""
    stage.marks = {LABEL: stage.mark}
    created = []
    for manifest in load(stage, text, **values):
        dry_run(stage, manifest).expect(201)
        created.append(stage.create(manifest))
    return created


def instance_of(stage: TemplateStage, template: Manifest, name: str, parameters: str = "[]", namespace: str = "") -> Manifest:
    """Create a TemplateInstance, by default in the test's namespace. `parameters` is the YAML of `spec.parameters`."""
    text = f"""
apiVersion: templates.v2.stakater.com/v2alpha1
kind: TemplateInstance
metadata: {{name: {name}, namespace: {namespace or stage.home}}}
spec:
  templateRef: {{name: {template["metadata"]["name"]}, namespace: {template["metadata"]["namespace"]}}}
  parameters: {parameters}
"""
    (instance,) = create(stage, text)
    return instance


def set_label(stage: TemplateStage, namespace: str, value: str | None) -> None:
    """Set or remove the label `squad-${mark}` of a namespace. The key is unique, because tests share a server."""
    target = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}
    stage.api.merge_patch(target, {"metadata": {"labels": {f"squad-{stage.mark}": value}}}).expect(200)
