"""What the console shows of a parent's manifest."""

import pytest

from copyhold.manager.cli.console.rules.parent_manifest import shown_parent
from copyhold.policy.ssa.payload import LAST_APPLIED
from tests.support.policy.findings import READY, subject
from tests.support.stage import config_map, group

VALUE = {"stringData": {"password": "sesame"}}
SECRET = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db", "annotations": {"copy": "sesame"}}} | VALUE
TEXT = "apiVersion: v1\nkind: {}\nmetadata: {{name: db}}\ndata: {{password: sesame}}"
WITH_SECRETS = {
    "target": group(SECRET),
    "misspelt field": group(SECRET | {"stringdata": "sesame"}),
    "computed kind": group(SECRET | {"kind": "{{ item.kind }}"}),
    "List": group({"kind": "List", "items": [config_map("x"), SECRET]}),
    "SecretList": group({"kind": "SecretList", "items": [VALUE]}),
    "field of a custom resource": group({"kind": "Object", "spec": {"manifest": SECRET}}),
    "text in a ConfigMap": group(config_map("x", {"secret.yaml": TEXT.format("Secret")})),
    "additional annotation": group(SECRET, additionalMetadata={"annotations": {"copy": "sesame"}}),
    "template": {"template": TEXT.format("ConfigMap") + "\n---\n" + TEXT.format("'Secret'")},
    "template in JSON": {"template": '{"kind":"Secret","data":{"password":"sesame"}}'},
    "template with a computed kind": {"template": TEXT.format("{{ item.kind }}")},
    "template without a kind": {"template": "{{ item | combine({'data': {'password': 'sesame'}}) | to_yaml }}"},
}
SPECS = {name: {"resources": [each]} for name, each in WITH_SECRETS.items()}
SPECS["parameters"] = {"parameters": [{"name": "a", "value": "sesame"}, {"name": "b", "defaultValue": "sesame"}]}


@pytest.mark.parametrize("spec", SPECS.values(), ids=SPECS)
def test_no_value_of_a_secret_is_shown(spec):
    parent = subject(spec=spec, metadata={"annotations": {LAST_APPLIED: "sesame", "example.com/original": "sesame"}})
    manifest, hides_values = shown_parent(parent)
    assert ("sesame" in str(manifest), hides_values) == (False, True)
    assert "sesame" in str(parent.object["spec"])


def test_a_secret_keeps_its_name_and_its_keys():
    (shown,) = shown_parent(subject(spec=SPECS["target"])).manifest["spec"]["resources"][0]["targets"]
    assert (shown["metadata"]["name"], shown["stringData"]) == ("db", {"password": "(hidden)"})


def test_a_spec_without_secrets_is_shown_whole_and_without_bookkeeping():
    copies = [{"apiVersion": "v1", "kind": "Secret", "selector": {"matchLabels": {"a": "b"}}}]
    spec = {"resources": [group(config_map("x", {"a": "b"}), template=TEXT.format("ConfigMap"), namespacedItems=copies)]}
    metadata = {"annotations": {LAST_APPLIED: "{}", "team": "solar"}, "managedFields": [{}]}
    manifest, hides_values = shown_parent(subject(READY, spec=spec, metadata=metadata))
    assert list(manifest) == ["apiVersion", "kind", "metadata", "spec"]
    assert (manifest["metadata"], manifest["spec"], hides_values) == (
        {"name": "p", "annotations": {"team": "solar"}},
        spec,
        False,
    )
