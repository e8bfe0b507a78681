"""A converted replication creates the objects that Capsule creates, with the permissions that `--rbac` prints."""

import pytest

from copyhold.apis.intent import Identity
from tests.support.api import ref
from tests.support.capsule import capsule_tenant, member_namespace
from tests.support.scenario.capsule_import import apply_converted
from tests.support.stage import RBAC, Stage, config_map

OWNERS = """\
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: elsewhere, labels: {version: "{{ .tenant.metadata.resourceVersion }}"}}
data:
  owners: |
    {{- $.tenant.status.owners | toYAML | nindent 4 }}
"""

KEYS = """\
{{- $secret := print .tenant.metadata.name "-keys" }}
{{- $stored := index . "stored" | default (list) | getResourceByName $secret }}
{{- $pair := generateAgeKey }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  annotations: {rotated: {{ now | date "2006-01-02T15:04:05Z07:00" | quote }}}
data:
  {{ $pair.Recipient }}: {{ b64enc $pair.Identity }}
  {{- range $recipient, $identity := get "data" $stored | default (dict) }}
  {{ $recipient }}: {{ $identity }}
  {{- end }}
"""


def test_placeholders_work_everywhere_with_the_printed_permissions(stage: Stage) -> None:
    metadata = {"name": "123", "labels": {"plan": stage.mark}}
    space = member_namespace(stage, "dev", stage.create(capsule_tenant(stage) | {"metadata": metadata}))
    stage.create(config_map(f"for-{space}", {"a": "1"}, stage.home))
    stage.create(
        ref("v1", "Secret", "pull", stage.home)
        | {"metadata": {"name": "pull", "namespace": stage.home, "labels": {"for": "123"}}}
    )
    text = "{% x %} {# y #} ${#z} {{{% \r\n"
    role = ref(f"{RBAC}/v1", "Role", "pods") | {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}
    binding = ref(f"{RBAC}/v1", "RoleBinding", "pods") | {"roleRef": {"apiGroup": RBAC, "kind": "Role", "name": "pods"}}
    source = {"apiVersion": "v1", "namespace": stage.home}
    block = {
        "additionalMetadata": {"labels": {"team": "{{ tenant.name }}"}, "annotations": {"place": "{{namespace}}"}},
        "rawItems": [
            config_map("{{tenant.name}}-{{ namespace }}", {"{{namespace}}": "{{tenant.name}}", "text": text}),
            role,
            binding,
        ],
        "namespacedItems": [
            source | {"kind": "ConfigMap", "name": "for-{{namespace}}"},
            source | {"kind": "Secret", "selector": {"matchLabels": {"for": "{{tenant.name}}"}}},
        ],
    }
    apply_converted(stage, block)
    assert stage.read(config_map(f"123-{space}", namespace=space))["data"] == {space: "123", "text": text}
    for kind, name in (("ConfigMap", f"for-{space}"), ("Secret", "pull")):
        copy = stage.read(ref("v1", kind, name, space))["metadata"]
        assert (copy["labels"]["team"], copy["annotations"]["place"]) == ("123", space)


@pytest.mark.e2e
def test_a_generator_shares_an_object_and_follows_the_tenant_status(stage: Stage) -> None:
    tenant = capsule_tenant(stage, plan=stage.mark)
    target = config_map("settings", namespace=member_namespace(stage, "dev", tenant))

    def set_owner(name: str) -> None:
        stage.api.merge_patch(tenant, {"status": {"owners": [{"name": name, "kind": "User"}]}}, subresource="status").expect(200)

    set_owner("alice")
    apply_converted(stage, {"rawItems": [config_map("settings", {"raw": "1"}, "other")], "generators": [{"template": OWNERS}]})
    assert stage.read(target)["data"] == {"raw": "1", "owners": "- kind: User\n  name: alice\n"}
    set_owner("bob")
    stage.becomes(target, lambda live: live["data"] == {"raw": "1", "owners": "- kind: User\n  name: bob\n"})
    assert stage.read(target)["metadata"]["labels"]["version"] == stage.read(tenant)["metadata"]["resourceVersion"]


@pytest.mark.e2e
def test_a_generator_rotates_a_key_and_keeps_the_earlier_ones(stage: Stage) -> None:
    """It reads its own Secret from an optional context, as the example in Capsule's manual does."""
    tenant = capsule_tenant(stage, plan=stage.mark)
    secret = ref("v1", "Secret", f"{tenant['metadata']['name']}-keys", member_namespace(stage, "dev", tenant))
    due = "object == null || now >= timestamp(object.metadata.annotations['rotated']) + duration('720h')"
    stored = {"index": "stored", "apiVersion": "v1", "kind": "Secret", "name": "{{tenant.name}}-keys", "optional": True}
    block = {
        "policy": {"creation": "Owner", "force": False, "protect": True, "deletion": "Orphan", "condition": due},
        "context": {"resources": [stored]},
        "generators": [{"missingKey": "error", "template": KEYS}],
    }
    writes = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["create", "patch", "delete"]}
    stage.grant(Identity(stage.home, "replicator"), [writes])  # a file does not show which kinds a generator renders
    manager, parent = apply_converted(stage, block)
    first = stage.read(secret)["data"]
    assert [recipient[:4] for recipient in first] == ["age1"]
    manager.clock.forward(hours=719)
    stage.nudge(parent)
    assert stage.read(secret)["data"] == first
    manager.clock.forward(hours=2)
    stage.nudge(parent)
    second = stage.read(secret)["data"]
    assert (len(second), first.items() <= second.items()) == (2, True)
