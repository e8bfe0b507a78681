"""Groups with `engine: gotemplate`, through the API server and the controller."""

import pytest

from tests.support.api import eventually, ref
from tests.support.stage import VERSION, Stage, config_map, group

MIRRORS = """{{- range .settings }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: mirror}, data: {{ toJSON .data }}}
{{- end }}"""


def test_an_empty_context_fails_only_with_missing_key_error(stage: Stage) -> None:
    home = stage.namespace("a", stage.tenant(plan=stage.mark))
    source, target = stage.create(config_map("source", {"a": "1"}, home)), config_map("mirror", namespace=home)
    context = {"resources": [{"index": "settings", "apiVersion": "v1", "kind": "ConfigMap", "name": "source"}]}
    mirrors = group(engine="gotemplate", template=MIRRORS, context=context)
    manager = stage.manager(patience=0)
    parent = stage.global_resource("go", mirrors | {"missingKey": "error"}, tenantSelector={"matchLabels": {"plan": stage.mark}})
    stage.ready(parent)
    stage.delete(source)
    message = 'spec.resources[0].template, line 1: at <.settings>: map has no entry for key "settings"'
    eventually(lambda: message in stage.ready(parent, "False")["message"])
    manager.idle()
    assert stage.read(target)["data"] == {"a": "1"}
    assert "missingKey" not in stage.edit(parent, resources=[mirrors])["spec"]["resources"][0]
    stage.gone(target)
    stage.ready(parent)


def test_a_target_and_a_go_template_give_one_object(stage: Stage) -> None:
    home = stage.namespace("a", stage.tenant(plan=stage.mark))
    stage.create(config_map(home, {"generated": "2"}, home))
    reference = {"index": "own", "apiVersion": "v1", "kind": "ConfigMap", "name": "{{ namespace.metadata.name }}"}
    head = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x, namespace: other}\n"
    generator = group(
        engine="gotemplate",
        template=head + "data: {{- (first .own).data | toYAML | nindent 2 }}",
        context={"resources": [reference]},
        additionalMetadata={"labels": {"home": "{{ namespace.metadata.name }}"}},
    )
    stage.manager()
    selector = {"matchLabels": {"plan": stage.mark}}
    stage.ready(stage.global_resource("go", group(config_map("x", {"raw": "1"})), generator, tenantSelector=selector))
    live = stage.read(config_map("x", namespace=home))
    assert (live["data"], live["metadata"]["labels"]["home"]) == ({"raw": "1", "generated": "2"}, home)


@pytest.mark.e2e(but="GlobalResourcePermitTemplate")
@pytest.mark.parametrize("kind", ["GlobalResourcePermitTemplate", "ResourcePermitTemplate"])
def test_a_permit_template_refuses_the_engine(stage: Stage, kind: str) -> None:
    """A Go template would insert a requester's parameters as unchecked text."""
    template = ref(VERSION, kind, stage.name("go"), None if kind.startswith("Global") else stage.home)
    reply = stage.api.create(template | {"spec": {"resources": [group(engine="gotemplate", template=MIRRORS)]}})
    assert "cannot use engine: gotemplate" in reply.expect(422).body["message"]
