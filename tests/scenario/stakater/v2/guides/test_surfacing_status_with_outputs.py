"""The guide "Surfacing Status with Outputs": an instance shows values that its objects get at run time."""

import pytest

from tests.scenario.stakater.v2.guides.manifests import create, instance_of
from tests.support.api import ref
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, conditions, message

RESOLVED = {"OutputsResolved": ("True", "AllOutputsResolved"), "Ready": ("True", "Reconciled")}

GATEWAY = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: gateway
  namespace: ${home}
spec:
  parameters:
  - {name: service, required: true, exposeInStatus: true}
  outputs:
  - name: addresses
    from: {apiVersion: v1, kind: Service, name: "{.parameters.service}"}
    fields:
    - {name: external, jsonPath: "{.status.loadBalancer.ingress[*].ip}"}
    - {name: internal, jsonPath: "{.spec.clusterIP}"}
  - name: ports
    from: {apiVersion: v1, kind: Service, name: "{.parameters.service}"}
    forEach: "{.spec.ports}"
    keyTemplate: "p{.__index}"
    fields:
    - {name: port, jsonPath: "{.port}"}
  gotemplate: |
    apiVersion: v1
    kind: Service
    metadata:
      name: {{ .parameters.service }}
    spec:
      type: LoadBalancer
      ports:
      - port: 5671
"""

CONSUMERS = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: consumers
  namespace: ${home}
spec:
  outputs:
  - name: health
    fromAll: {apiVersion: apps/v1, kind: Deployment}
    keyTemplate: "{.metadata.name}"
    fields:
    - {name: up, jsonPath: "{.status.availableReplicas}"}
  gotemplate: |
    {{- range list "orders" "refunds" }}
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: {{ . }}
    spec:
      selector:
        matchLabels: {queue: {{ . }}}
      template:
        metadata:
          labels: {queue: {{ . }}}
        spec:
          containers:
          - {name: consumer, image: "consumer:1"}
    {{- end }}
"""


def test_a_frozen_instance_shows_an_address_that_is_assigned_later(stage: TemplateStage) -> None:
    stage.manager()
    (template,) = create(stage, GATEWAY)
    instance = instance_of(stage, template, "gateway", "[{name: service, value: amqp}]")
    live = becomes(stage, instance, RESOLVED | {"Synced": ("False", "Frozen")})
    service = stage.read(ref("v1", "Service", "amqp", stage.home))
    known = {"internal": {"amqp": service["spec"]["clusterIP"]}, "port": {"p0": "5671"}}
    assert live["status"]["outputs"] == known | {"external": {"amqp": "[]"}}
    stage.api.merge_patch(service, {"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.8"}]}}}, subresource="status").expect(
        200
    )
    live = stage.becomes(instance, lambda live: live["status"]["outputs"] == known | {"external": {"amqp": '["192.0.2.8"]'}})
    assert conditions(live).items() >= RESOLVED.items()


@pytest.mark.soak
def test_from_all_shows_one_value_for_each_object(stage: TemplateStage) -> None:
    stage.manager()
    (template,) = create(stage, CONSUMERS)
    instance = instance_of(stage, template, "consumers")
    live = becomes(stage, instance, RESOLVED | {"OutputsResolved": ("False", "OutputResolutionFailed")})
    assert "field 'up' of orders" in message(live, "OutputsResolved")
    for name, count in {"orders": 3, "refunds": 1}.items():
        status = dict.fromkeys(("replicas", "readyReplicas", "availableReplicas"), count)
        stage.api.merge_patch(ref("apps/v1", "Deployment", name, stage.home), {"status": status}, subresource="status").expect(
            200
        )
    assert becomes(stage, instance, RESOLVED)["status"]["outputs"] == {"up": {"orders": "3", "refunds": "1"}}
    stage.delete(instance)
