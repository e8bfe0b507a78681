"""The guide "Parameters and Overrides": defaults, Secrets, a field of one object, a list of objects, and fallbacks."""

import pytest

from tests.scenario.stakater.v2.guides.manifests import create, instance_of
from tests.support.api import Manifest
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, conditions, config, message

TEMPLATE = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: mailer
  namespace: ${home}
spec:
  sync:
    mode: revert
  parameters:
  - {name: workers, value: "4"}
  - {name: sender, value: noreply@example.com}
  - name: token
  - name: relay
  - {name: lists, type: array}
  gotemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ .instance.name }}
    data:
      workers: {{ .parameters.workers | quote }}
      sender: {{ .parameters.sender | quote }}
      token: {{ .parameters.token | quote }}
      relay: {{ .parameters.relay | quote }}
      lists: "{{ range .parameters.lists }}<{{ . }}>{{ end }}"
"""

SECRET = """
apiVersion: v1
kind: Secret
metadata: {name: ${name}, namespace: ${home}}
stringData: ${data}
"""

RELAY = """
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: relay, namespace: ${home}}
spec:
  defaultBackend:
    service: {name: relay, port: {number: 25}}
"""

UNRESOLVED = {"ParametersValid": ("False", "ParameterResolutionFailed"), "Ready": ("False", "ParameterResolutionFailed")}


def mailer(stage: TemplateStage) -> Manifest:
    """Start the controller, and create the Template."""
    stage.manager()
    (template,) = create(stage, TEMPLATE)
    return template


def rendered(stage: TemplateStage, instance: Manifest) -> Manifest:
    """The data of the instance's ConfigMap, once the instance is Ready."""
    stage.phase(instance)
    data: Manifest = stage.read(config(instance["metadata"]["name"], stage.home))["data"]
    return data


def test_an_instance_overrides_one_default_and_keeps_the_others(stage: TemplateStage) -> None:
    instance = instance_of(stage, mailer(stage), "news", "[{name: sender, value: news@example.com}]")
    assert rendered(stage, instance) == {"workers": "4", "sender": "news@example.com", "token": "", "relay": "", "lists": ""}


@pytest.mark.soak
def test_a_secret_is_decoded_and_its_rotation_is_applied(stage: TemplateStage) -> None:
    template = mailer(stage)
    (secret,) = create(stage, SECRET, name="smtp", data="{token: first-token}")
    instance = instance_of(stage, template, "news", "[{name: token, valueFrom: {secretKeyRef: {name: smtp, key: token}}}]")
    assert rendered(stage, instance)["token"] == "first-token"
    stage.api.merge_patch(secret, {"stringData": {"token": "second-token"}}).expect(200)
    stage.becomes(config("news", stage.home), lambda live: live["data"]["token"] == "second-token")
    status = stage.phase(instance)["status"]
    assert instance["spec"]["parameters"][0] in status["resolvedParameters"]
    assert "first-token" not in str(status)
    assert "second-token" not in str(status)


@pytest.mark.soak
def test_a_field_of_a_named_object_is_a_string(stage: TemplateStage) -> None:
    parameters = """
  - name: relay
    valueFrom:
      objectFieldRef:
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        name: relay
        namespace: ${home}
        jsonPath: .status.loadBalancer.ingress[0].ip
"""
    instance = instance_of(stage, mailer(stage), "news", parameters)
    absent = message(becomes(stage, instance, UNRESOLVED))
    assert absent.startswith('parameter "relay": ')
    assert f"Ingress {stage.home}/relay" in absent
    (ingress,) = create(stage, RELAY)
    unset = stage.becomes(instance, lambda live: message(live) != absent)
    assert conditions(unset).items() >= UNRESOLVED.items()
    stage.api.get(config("news", stage.home)).expect(404)
    stage.api.merge_patch(
        ingress, {"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.25"}]}}}, subresource="status"
    ).expect(200)
    assert rendered(stage, instance)["relay"] == "192.0.2.25"


@pytest.mark.soak
def test_a_field_of_all_objects_is_a_list_even_with_one_match(stage: TemplateStage) -> None:
    parameters = """
  - name: lists
    valueFrom:
      objectFieldRef:
        apiVersion: v1
        kind: Secret
        namespace: ${home}
        jsonPath: .items[*].metadata.name
"""
    template = mailer(stage)
    create(stage, SECRET, name="customers", data="{}")
    instance = instance_of(stage, template, "news", parameters)
    assert rendered(stage, instance)["lists"] == "<customers>"
    create(stage, SECRET, name="partners", data="{}")
    stage.becomes(config("news", stage.home), lambda live: live["data"]["lists"] == "<customers><partners>")


@pytest.mark.soak
def test_the_default_value_replaces_a_missing_source_but_not_an_empty_value(stage: TemplateStage) -> None:
    template = mailer(stage)
    create(stage, SECRET, name="keyless", data="{other: x}")
    create(stage, SECRET, name="empty", data="{token: ''}")
    tokens = {}
    for name in ("absent", "keyless", "empty"):
        parameters = f"[{{name: token, valueFrom: {{secretKeyRef: {{name: {name}, key: token}}}}, defaultValue: anonymous}}]"
        tokens[name] = rendered(stage, instance_of(stage, template, name, parameters))["token"]
    assert tokens == {"absent": "anonymous", "keyless": "anonymous", "empty": ""}
    create(stage, SECRET, name="absent", data="{token: late}")
    stage.becomes(config("absent", stage.home), lambda live: live["data"]["token"] == "late")
