"""The guide "Testing Templates": a cluster behaves as offline tests with Go's template engine and the CRDs predict."""

import pytest

from tests.scenario.stakater.v2.guides.manifests import create, dry_run, instance_of, load
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, config, message

TEMPLATE = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: ${name}
  namespace: ${home}
spec:
  parameters:
  - {name: item, type: object, required: true}
  gotemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ .instance.name }}
    data:
      result: {{ ${expression} | quote }}
"""

GUARDED = 'index (index .parameters.item "tags" | default dict) "owner" | default "unknown"'
ITEMS = {"present": '{"tags": {"owner": "billing"}}', "absent": "{}", "unset": '{"tags": null}'}


def item(name: str) -> str:
    """The parameters of an instance with one of `ITEMS`."""
    return f"[{{name: item, value: '{ITEMS[name]}'}}]"


def test_a_guarded_key_may_be_absent_or_null_and_an_unguarded_key_may_not(stage: TemplateStage) -> None:
    """Instances are rendered with the option `missingkey=error`."""
    stage.manager()
    (guarded,) = create(stage, TEMPLATE, name="guarded", expression=GUARDED)
    for name, expected in {"present": "billing", "absent": "unknown", "unset": "unknown"}.items():
        stage.phase(instance_of(stage, guarded, name, item(name)))
        assert stage.read(config(name, stage.home))["data"] == {"result": expected}
    (unguarded,) = create(stage, TEMPLATE, name="unguarded", expression=".parameters.item.tags.owner")
    instance = instance_of(stage, unguarded, "unguarded", item("absent"))
    assert 'no entry for key "tags"' in message(becomes(stage, instance, {"Rendered": ("False", "TemplateExecutionFailed")}))


@pytest.mark.soak
def test_the_functions_of_helm_and_those_that_read_the_environment_are_not_defined(stage: TemplateStage) -> None:
    stage.manager()
    for function in ("toYaml", "fromYaml", "include", "tpl", "lookup", "env", "expandenv", "getHostByName"):
        (template,) = create(stage, TEMPLATE, name=function.lower(), expression=f'{function} "localhost"')
        assert f'function "{function}" not defined' in message(stage.phase(template, "Invalid"), "Valid")


@pytest.mark.soak
@pytest.mark.parametrize("both", [True, False], ids=["both", "neither"])
def test_the_api_server_requires_either_a_go_template_or_a_chart(stage: TemplateStage, both: bool) -> None:
    (template,) = load(stage, TEMPLATE, name="engines", expression=GUARDED)
    helm = {"chart": {"repository": {"url": "https://charts.example.com", "name": "wiki", "version": "2.3.0"}}}
    template["spec"] = template["spec"] | {"helm": helm} if both else {}
    assert "set exactly one of gotemplate and helm" in dry_run(stage, template).expect(422).message
