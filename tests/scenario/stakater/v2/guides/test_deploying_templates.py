"""The guide "Deploying a Template": a platform team publishes a Template, and a team uses it in its own namespace."""

from tests.scenario.stakater.v2.guides.manifests import create
from tests.support.api import TABLE, ref
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, conditions, edit, message

TEMPLATE = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: worker
  namespace: ${home}
spec:
  targetNamespaces:
    explicit:
      allow:
        literal: [${team}]
  parameters:
  - {name: pod, value: worker}
  - {name: image, value: "registry.example.com/worker:1"}
  - {name: queue, value: default}
  gotemplate: |
    apiVersion: v1
    kind: Pod
    metadata:
      name: {{ .parameters.pod }}
      namespace: {{ .instance.namespace }}
    spec:
      containers:
      - name: worker
        image: {{ .parameters.image }}
        args: [--queue={{ .parameters.queue }}]
"""

INSTANCE = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: TemplateInstance
metadata:
  name: invoices
  namespace: ${team}
spec:
  templateRef: {name: worker, namespace: ${home}}
  parameters:
  - {name: pod, value: invoice-worker}
  - {name: queue, value: invoices}
"""

CONDITIONS = {
    "TemplateResolved": ("True", "Success"),
    "TargetNamespaceAllowed": ("True", "Success"),
    "ParametersValid": ("True", "AllParametersResolved"),
    "Rendered": ("True", "Success"),
    "Applied": ("True", "Success"),
    "Synced": ("False", "Frozen"),
    "Ready": ("True", "Reconciled"),
}


def test_an_instance_creates_a_pod_once_and_deletes_it_before_the_template_is_deleted(stage: TemplateStage) -> None:
    stage.manager()
    team = stage.namespace("billing")
    (template,) = create(stage, TEMPLATE, team=team)
    valid = stage.phase(template, "Valid")
    assert valid["status"]["observedGeneration"] == 1
    assert conditions(valid) == {
        "Valid": ("True", "ValidationSucceeded"),
        "ParametersValid": ("True", "AllParametersResolved"),
        "DryRunRendered": ("True", "RenderSucceeded"),
    }

    (instance,) = create(stage, INSTANCE, team=team)
    live = stage.phase(instance)
    pod = stage.read(ref("v1", "Pod", "invoice-worker", team))
    (container,) = pod["spec"]["containers"]
    assert (container["image"], container["args"]) == ("registry.example.com/worker:1", ["--queue=invoices"])
    assert list(conditions(live).items()) == list(CONDITIONS.items())
    status = live["status"]
    assert status["resolvedTemplateRef"] == {"name": "worker", "namespace": stage.home, "generation": 1}
    assert status["resolvedParameters"] == [{"name": "pod"}, {"name": "image"}, {"name": "queue"}]
    (entry,) = status["renderedResources"]
    assert entry.items() >= {"apiVersion": "v1", "kind": "Pod", "name": "invoice-worker", "namespace": team}.items()
    assert status["trackedGVKs"] == ["/v1/Pod"]
    table = stage.api.get(instance, accept=TABLE).expect(200).body
    shown = zip((column["name"].upper() for column in table["columnDefinitions"]), table["rows"][0]["cells"], strict=True)
    assert dict(shown) == {"NAME": "invoices", "PHASE": "Ready"}

    edit(stage, instance, parameters=[{"name": "pod", "value": "renamed"}])
    assert stage.phase(instance)["status"]["observedGeneration"] == 2
    stage.api.get(ref("v1", "Pod", "renamed", team)).expect(404)

    stage.api.delete(template).expect(200)
    blocked = becomes(stage, template, {"Deleting": ("False", "DeletionBlocked")})
    assert message(blocked, "Deleting") == "Template is referenced by 1 TemplateInstance(s) and cannot be deleted"
    stage.delete(instance)
    stage.api.get(pod).expect(404)
    stage.gone(template)
