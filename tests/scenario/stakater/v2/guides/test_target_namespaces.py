"""The guide "Target Namespaces": which namespaces may use a Template."""

import pytest

from tests.scenario.stakater.v2.guides.manifests import create, instance_of
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, conditions, config, edit, explicit, message

TEMPLATE = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: ${name}
  namespace: ${home}
spec:
  targetNamespaces: ${targets}
  gotemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ .instance.name }}
"""

REFUSED = ("False", "NamespaceNotPermitted")


def test_a_refused_instance_is_applied_once_the_template_lists_its_namespace(stage: TemplateStage) -> None:
    stage.manager()
    team = stage.namespace("billing")
    (template,) = create(stage, TEMPLATE, name="notice", targets="{explicit: {allow: {literal: [search, shipping]}}}")
    instance = instance_of(stage, template, "notice", namespace=team)
    live = becomes(stage, instance, {"TargetNamespaceAllowed": REFUSED, "Ready": REFUSED})
    assert live["status"]["phase"] == "Failed"
    assert list(conditions(live)) == ["TemplateResolved", "TargetNamespaceAllowed", "Ready"]
    assert message(live, "TargetNamespaceAllowed") == (
        f"Namespace {team} is not permitted to instantiate Template {stage.home}/notice. "
        "Check Template's targetNamespaces configuration"
    )
    stage.api.get(config("notice", team)).expect(404)
    edit(stage, template, targetNamespaces=explicit("search", team))
    stage.phase(instance)
    stage.read(config("notice", team))


@pytest.mark.soak
def test_a_namespace_is_allowed_by_its_name_or_by_its_label(stage: TemplateStage) -> None:
    stage.manager()
    paying, tools = stage.namespace("paying", plan="paid"), stage.namespace("tools")
    selector = "selector: {matchLabels: {plan: paid}}"
    rules = {
        "selected": (f"{{{selector}}}", {paying}),
        "either": (f"{{explicit: {{allow: {{literal: [{tools}]}}}}, {selector}}}", {paying, tools}),
        "all": ("{explicit: {allow: {literal: ['*']}}}", {paying, tools, stage.home}),
        "denied": (f"{{explicit: {{deny: {{literal: [{tools}]}}}}}}", {paying, stage.home}),
        "omitted": ("null", {stage.home}),
    }
    instances = []
    for name, (targets, allowed) in rules.items():
        (template,) = create(stage, TEMPLATE, name=name, targets=targets)
        instances += [
            (instance_of(stage, template, name, namespace=each), each in allowed) for each in (paying, tools, stage.home)
        ]
    for instance, is_allowed in instances:
        becomes(stage, instance, {"TargetNamespaceAllowed": ("True", "Success") if is_allowed else REFUSED})
