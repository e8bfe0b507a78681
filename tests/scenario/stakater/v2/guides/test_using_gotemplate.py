"""The guide "Using Go Templates": variables, several documents, Sprig functions, and the validation of a Template."""

import re
from hashlib import sha256

import pytest

from tests.scenario.stakater.v2.guides.manifests import create, instance_of
from tests.support.api import ref
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, conditions, config, entries, message

CACHE = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: cache
  namespace: ${home}
spec:
  parameters:
  - name: app
  - {name: port, value: "6379"}
  gotemplate: |
    ---
    ---
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ .parameters.app | lower }}-cache
    data:
      port: "{{ .parameters.port }}"
      prefix: {{ .parameters.app | upper | quote }}
      shard: {{ .parameters.app | sha256sum | trunc 6 | quote }}
      owner: {{ .instance.namespace }}/{{ .instance.name }}
      tier: {{ .instance.labels.tier }}
      since: {{ now | date "2006-01-02" }}
    ---
    apiVersion: v1
    kind: Service
    metadata:
      name: {{ .parameters.app | lower }}
    spec:
      ports:
      - port: {{ .parameters.port }}
---
apiVersion: templates.v2.stakater.com/v2alpha1
kind: TemplateInstance
metadata:
  name: sessions
  namespace: ${home}
  labels: {tier: gold}
spec:
  templateRef: {name: cache, namespace: ${home}}
  parameters:
  - {name: app, value: Checkout}
"""

TYPO = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: typo
  namespace: ${home}
spec:
  parameters:
  - {name: colour, value: green}
  gotemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: theme
    data:
      colour: {{ .parameters.color }}
"""


def test_each_document_is_rendered_with_parameters_instance_and_functions(stage: TemplateStage) -> None:
    stage.manager()
    template, instance = create(stage, CACHE)
    valid = stage.phase(template, "Valid")
    assert conditions(valid)["DryRunRendered"] == ("False", "DryRunSkipped")
    assert message(valid, "DryRunRendered").endswith(": app")
    assert entries(stage.phase(instance)) == {"checkout-cache": "", "checkout": ""}
    data = stage.read(config("checkout-cache", stage.home))["data"]
    assert re.fullmatch(r"\d{4}-\d\d-\d\d", data.pop("since"))
    shard = sha256(b"Checkout").hexdigest()[:6]
    assert data == {"port": "6379", "prefix": "CHECKOUT", "shard": shard, "owner": f"{stage.home}/sessions", "tier": "gold"}
    assert [each["port"] for each in stage.read(ref("v1", "Service", "checkout", stage.home))["spec"]["ports"]] == [6379]


@pytest.mark.soak
def test_a_missing_key_passes_the_dry_run_and_fails_the_instance(stage: TemplateStage) -> None:
    stage.manager()
    (template,) = create(stage, TYPO)
    valid = stage.phase(template, "Valid")
    assert conditions(valid)["DryRunRendered"] == ("True", "RenderSucceeded")
    assert '"color"' in message(valid, "DryRunRendered")
    failed = becomes(stage, instance_of(stage, template, "theme"), {"Rendered": ("False", "TemplateExecutionFailed")})
    assert '"color"' in message(failed)
