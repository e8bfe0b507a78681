"""The guide "Composing TemplateInstances": a parent instance renders one child instance for each namespace."""

from tests.scenario.stakater.v2.guides.manifests import create, set_label
from tests.support.api import ref
from tests.support.templates import V2, TemplateStage
from tests.support.v2 import becomes

MANIFESTS = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: limits
  namespace: ${home}
spec:
  sync:
    mode: strict
  parameters:
  - {name: target, required: true}
  - {name: memory, required: true}
  gotemplate: |
    apiVersion: v1
    kind: LimitRange
    metadata:
      name: memory
      namespace: {{ .parameters.target }}
    spec:
      limits:
      - type: Pod
        max:
          memory: {{ if hasSuffix "Gi" .parameters.memory }}{{ .parameters.memory }}{{ else }}{{ fail "use Gi" }}{{ end }}
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: all-limits
  namespace: ${home}
spec:
  sync:
    mode: revert
  parameters:
  - {name: all, required: true}
  outputs:
  - name: children
    fromAll: {apiVersion: templates.v2.stakater.com/v2alpha1, kind: TemplateInstance, namespace: ${home}}
    keyTemplate: "{.metadata.name}"
    fields:
    - name: healthy
      jsonPath: "{.status.conditions[?(@.type=='Ready')].status}"
  gotemplate: |
    {{- range .parameters.all }}
    {{- $memory := index (index .metadata "labels" | default dict) "squad-${mark}" }}
    {{- if and $memory (not (hasKey .metadata "deletionTimestamp")) }}
    ---
    apiVersion: templates.v2.stakater.com/v2alpha1
    kind: TemplateInstance
    metadata:
      name: for-{{ .metadata.name }}
    spec:
      templateRef: {name: limits, namespace: ${home}}
      parameters:
      - {name: target, value: {{ quote .metadata.name }}}
      - {name: memory, value: {{ quote $memory }}}
    {{- end }}
    {{- end }}
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: TemplateInstance
metadata:
  name: all-limits
  namespace: ${home}
spec:
  templateRef: {name: all-limits, namespace: ${home}}
  parameters:
  - name: all
    valueFrom:
      objectFieldRef: {apiVersion: v1, kind: Namespace, jsonPath: .items}
"""


def test_a_child_fails_alone_and_the_parent_shows_the_health_of_all_children(stage: TemplateStage) -> None:
    stage.manager()
    billing, search = stage.namespace("billing"), stage.namespace("search")
    set_label(stage, billing, "2Gi")
    set_label(stage, search, "plenty")
    *_, parent = create(stage, MANIFESTS)
    good, bad = (ref(f"{V2}/v2alpha1", "TemplateInstance", f"for-{team}", stage.home) for team in (billing, search))

    def reports(healthy: dict[str, str]) -> None:
        expected = {"healthy": {f"for-{team}": value for team, value in healthy.items()}}
        stage.becomes(parent, lambda live: live.get("status", {}).get("outputs") == expected)
        stage.phase(parent)

    reports({billing: '["True"]', search: '["False"]'})
    becomes(stage, bad, {"Ready": ("False", "TemplateExecutionFailed")})
    limits = stage.read(ref("v1", "LimitRange", "memory", billing))
    assert limits["spec"]["limits"] == [{"type": "Pod", "max": {"memory": "2Gi"}}]
    set_label(stage, search, "4Gi")
    reports({billing: '["True"]', search: '["True"]'})

    stage.api.delete(ref("v1", "Namespace", billing)).expect(200, 202)
    stage.gone(good)
    stage.gone(limits)
    reports({search: '["True"]'})
    stage.delete(parent)
    stage.gone(bad)
    stage.gone(ref("v1", "LimitRange", "memory", search))
