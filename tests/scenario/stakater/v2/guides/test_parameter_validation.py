"""The guide "Parameter Validation": `type`, `required`, `disableOverride` and `exposeInStatus`."""

import pytest

from tests.scenario.stakater.v2.guides.manifests import create, dry_run, instance_of, load
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, conditions, config, edit, entries, message

TEMPLATE = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: backup
  namespace: ${home}
spec:
  parameters:
  - {name: bucket, type: string, value: ignored, required: true, exposeInStatus: true}
  - {name: copies, type: number, value: "3"}
  - {name: encrypt, type: bool, value: "true"}
  - {name: region, type: string, value: eu-north, disableOverride: true}
  gotemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ .instance.name }}
    data:
      target: {{ .parameters.region }}/{{ .parameters.bucket }}
      copies: {{ .parameters.copies | quote }}
      encrypt: {{ .parameters.encrypt | quote }}
"""

BUCKET = "{name: bucket, value: logs}"
LISTED = "valueFrom: {objectFieldRef: {apiVersion: v1, kind: ServiceAccount, namespace: ${home}, jsonPath: .items}}"

REFUSED = {
    "number": (f"[{BUCKET}, {{name: copies, value: many}}]", "InvalidParameter", "copies", 'expected number, got "many"'),
    "bool": (f"[{BUCKET}, {{name: encrypt, value: 'yes'}}]", "InvalidParameter", "encrypt", 'expected bool, got "yes"'),
    "list": (f"[{{name: bucket, {LISTED}}}]", "InvalidParameter", "bucket", "expected string, got a list"),
    "required": ("[]", "InvalidParameter", "bucket", "is required"),
    "unknown": (f"[{BUCKET}, {{name: zone, value: a}}]", "InvalidParameter", "zone", "is not declared"),
    "locked": (
        f"[{BUCKET}, {{name: region, value: us}}]",
        "OverrideNotAllowed",
        "region",
        "cannot be overridden",
    ),
}
"""The parameters of each instance, with the reason, the parameter and the text of its failure."""


def test_an_instance_with_an_invalid_parameter_fails_until_it_is_corrected(stage: TemplateStage) -> None:
    stage.manager()
    (template,) = create(stage, TEMPLATE)
    instances = {name: instance_of(stage, template, name, case[0]) for name, case in REFUSED.items()}
    for name, (_, reason, parameter, text) in REFUSED.items():
        live = becomes(stage, instances[name], {"ParametersValid": ("False", reason), "Ready": ("False", reason)})
        assert (live["status"]["phase"], entries(live)) == ("Failed", {})
        assert "Rendered" not in conditions(live)
        assert message(live).startswith(f'parameter "{parameter}"')
        assert text in message(live, "ParametersValid")
    values = {"bucket": "logs", "copies": "-2.5e10", "encrypt": "0"}
    edit(stage, instances["number"], parameters=[{"name": name, "value": value} for name, value in values.items()])
    resolved = stage.phase(instances["number"])["status"]["resolvedParameters"]
    assert resolved == [{"name": "bucket", "value": "logs"}, {"name": "copies"}, {"name": "encrypt"}, {"name": "region"}]
    assert stage.read(config("number", stage.home))["data"] == {"target": "eu-north/logs", "copies": "-2.5e10", "encrypt": "0"}


@pytest.mark.soak
def test_a_default_of_the_wrong_type_makes_the_template_invalid(stage: TemplateStage) -> None:
    stage.manager()
    (template,) = create(stage, TEMPLATE.replace('value: "3"', "value: three"))
    live = stage.phase(template, "Invalid")
    assert conditions(live)["ParametersValid"] == ("False", "InvalidParameter")
    assert 'expected number, got "three"' in message(live, "ParametersValid")


@pytest.mark.soak
def test_the_api_server_refuses_a_parameter_that_is_required_and_locked(stage: TemplateStage) -> None:
    """No instance of such a Template could be valid."""
    (template,) = load(stage, TEMPLATE.replace("disableOverride: true", "disableOverride: true, required: true"))
    refusal = dry_run(stage, template).expect(422).message
    assert "spec.parameters[3]" in refusal
    assert "cannot be both required and non-overridable" in refusal
