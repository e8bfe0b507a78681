"""A permit template of Capsule works after its conversion."""

import pytest

from tests.support.api import ref
from tests.support.capsule_permits import closed, permit_template
from tests.support.permits import Permits
from tests.support.replications import import_capsule, printed
from tests.support.stage import RBAC, config_map

BINDINGS = """\
{{- $team := (index $.context.resources.settings 0).data.name }}
{{- range $.params.roles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ printf "%s-%s" $team . | quote }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: '{{ . }}'}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: {{ $.request.username }}}
{{- end }}
"""


@pytest.mark.e2e
def test_a_converted_template_is_requested_approved_and_applied(permits: Permits) -> None:
    stage, home = permits.stage, permits.home
    stage.manager(permits=True)
    stage.create(config_map("shop", {"name": "checkout"}, home))
    rules = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}]
    stage.create(ref(f"{RBAC}/v1", "Role", "reader", home) | {"rules": rules})
    roles = {"type": "array", "uniqueItems": True, "items": {"type": "string"}}
    source = permit_template(
        {"targets": [config_map("note", {"owner": "{{ .owner | lower }}", "days": "{{ .days }}"})], "template": BINDINGS},
        name=stage.name("imported"),
        impersonation={"name": permits.account, "namespace": home},
        namespaceSelectors=[{"matchLabels": {"kubernetes.io/metadata.name": home}}],
        paramSchema=closed("owner", owner={"type": "string"}, team={"type": "string"}, days={"type": "integer"}, roles=roles),
        context={"resources": [{"index": "settings", "kind": "ConfigMap", "name": "{{ .team }}", "optional": False}]},
        approvals={"approvers": [{"kind": "User", "name": permits.bob}], "conditions": ["request.spec.reason != ''"]},
        maxDuration="1h",
    )
    (template,) = map(stage.create, printed(import_capsule(documents=[source])))
    stage.ready(template)
    params = {"owner": "Alice", "team": "shop", "days": 2, "roles": ["reader"]}
    repeated = permits.ask(template, params=params | {"roles": ["reader"] * 2}, reason="a")
    assert "params.roles[1]: repeats an earlier item" in repeated.body["message"]
    permit = permits.asked(template, params=params, reason="an incident")
    permits.approve(permit)
    assert permits.reaches(permit, "Active")["status"]["active"]["until"]
    assert stage.read(config_map("note", namespace=home))["data"] == {"owner": "alice", "days": "2"}
    binding = stage.read(ref(f"{RBAC}/v1", "RoleBinding", "checkout-reader", home))
    assert (binding["roleRef"]["name"], [one["name"] for one in binding["subjects"]]) == ("reader", [permits.alice])
