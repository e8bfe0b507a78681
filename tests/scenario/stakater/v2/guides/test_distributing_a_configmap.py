"""The guide "Distributing a ConfigMap": one instance copies a key of a ConfigMap to many namespaces."""

from tests.scenario.stakater.v2.guides.manifests import create, set_label
from tests.support.templates import TemplateStage
from tests.support.v2 import config

MANIFESTS = r"""
apiVersion: v1
kind: ConfigMap
metadata:
  name: mirrors
  namespace: ${home}
data:
  pip.conf: |
    [global]
    index-url = "https://old.example.com"
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: mirrors
  namespace: ${home}
spec:
  sync:
    mode: revert
  parameters:
  - {name: content, required: true}
  - {name: all, required: true}
  gotemplate: |
    {{- range .parameters.all }}
    {{- if hasKey (index .metadata "labels" | default dict) "squad-${mark}" }}
    ---
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: pip
      namespace: {{ .metadata.name }}
    data:
      pip.conf: {{ quote $.parameters.content }}
    {{- end }}
    {{- end }}
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: TemplateInstance
metadata:
  name: mirrors
  namespace: ${home}
spec:
  templateRef: {name: mirrors, namespace: ${home}}
  parameters:
  - name: content
    valueFrom:
      objectFieldRef:
        apiVersion: v1
        kind: ConfigMap
        name: mirrors
        namespace: ${home}
        jsonPath: .data.pip\.conf
  - name: all
    valueFrom:
      objectFieldRef: {apiVersion: v1, kind: Namespace, jsonPath: .items}
"""


def test_every_copy_follows_the_source_and_an_edit_of_a_copy_is_reverted(stage: TemplateStage) -> None:
    stage.manager()
    teams = [stage.namespace(word) for word in ("billing", "search")]
    for team in teams:
        set_label(stage, team, "red")
    source, _, instance = create(stage, MANIFESTS)
    copies = [config("pip", team) for team in teams]
    assert [stage.there(copy)["data"] for copy in copies] == [source["data"]] * 2

    changed = {"pip.conf": source["data"]["pip.conf"].replace("old", "new")}
    stage.api.merge_patch(source, {"data": changed}).expect(200)
    for copy in copies:
        stage.becomes(copy, lambda live: live["data"] == changed)
    stage.api.merge_patch(copies[0], {"data": {"pip.conf": "edited"}}).expect(200)
    stage.becomes(copies[0], lambda live: live["data"] == changed)
    stage.phase(instance)
