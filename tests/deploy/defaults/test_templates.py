"""Template Operator's API groups, with no other values than those that enable them."""

import pytest

from copyhold.apis.meta import KEEP_GENERATED
from copyhold.apis.stakater import V1, V2, V2_VERSION, VERSION
from tests.support.api import eventually, ref
from tests.support.deploy.installation import Installation
from tests.support.docs.production import production_cluster
from tests.support.stage import config_map
from tests.support.v2 import settings

pytestmark = pytest.mark.soak

CONFIG_MAPS = {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "list", "create", "patch", "delete"]}
VALUES = {"families": ["stakater-v1", "stakater-v2"], "templatesV2": {"additionalRules": [CONFIG_MAPS]}}

VIEWERS = """
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: viewers}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: Group, name: {{ .TEAM }}}]
"""

DATABASE = """
{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: "{{ randAlphaNum 24 }}"}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: db}, data: {port: "{{ .PORT }}"}}
"""


@pytest.fixture(scope="module")
def installation(kubectl, helm, tmp_path_factory):
    folder = tmp_path_factory.mktemp("templates")
    with production_cluster(kubectl, helm, folder, VALUES) as access, Installation.of(access, folder) as made:
        yield made


def v1_instance(installation, name, gotemplate, **values):
    """Create a Template, and return the manifest of its instance in the namespace of the same name."""
    installation.tenant(name, name)
    declared = [{"name": each} for each in values]
    template = ref(f"{V1}/{VERSION}", "Template", name) | {"parameters": declared, "resources": {"gotemplate": gotemplate}}
    installation.api.create(template).expect(201)
    spec = {"template": name, "sync": True, "parameters": [{"name": each, "value": value} for each, value in values.items()]}
    return ref(f"{V1}/{VERSION}", "TemplateInstance", name, name) | {"spec": spec}


def test_an_editor_cannot_inject_a_subject(installation):
    instance = v1_instance(installation, "viewers", VIEWERS, TEAM="a}, {kind: User, name: eddie")
    editor = installation.user("eddie", "edit", "viewers")
    role = "template-operator-templates.stakater.com-templateinstance-editor-role"
    installation.kubectl(f"create rolebinding instances -n viewers --clusterrole {role} --user eddie")
    eventually(lambda: "can inject YAML" in editor.create(instance, dryRun="All").expect(403).message)
    instance["spec"]["parameters"][0]["value"] = "oidc:shop"
    installation.ready(editor.create(instance).expect(201).body)


def test_an_edit_keeps_the_generated_password_until_the_user_decides(installation):
    api = installation.api
    instance = installation.ready(api.create(v1_instance(installation, "db", DATABASE, PORT="5432")).expect(201).body)
    secret, port = ref("v1", "Secret", "db", "db"), config_map("db", namespace="db")
    password = api.get(secret).expect(200).body["data"]
    api.merge_patch(instance, {"spec": {"parameters": [{"name": "PORT", "value": "6432"}]}}).expect(200)
    eventually(lambda: api.get(instance).body["status"].get("reason") == "EditWaiting")
    assert (api.get(secret).body["data"], api.get(port).body["data"]) == (password, {"port": "5432"})

    api.merge_patch(instance, {"metadata": {"annotations": {KEEP_GENERATED: "true"}}}).expect(200)
    eventually(lambda: api.get(port).body["data"] == {"port": "6432"})
    assert api.get(secret).body["data"] == password


def test_a_v2_template_does_not_write_in_another_tenant(installation):
    api = installation.api
    installation.tenant("solar", "solar")
    installation.tenant("wind", "wind")
    victim = api.create(config_map("settings", {"a": "theirs"}, "wind")).expect(201).body
    template = ref(f"{V2}/{V2_VERSION}", "Template", "app", "solar") | {
        "spec": {"gotemplate": settings("settings", namespace="wind")}
    }
    instance = ref(f"{V2}/{V2_VERSION}", "TemplateInstance", "app", "solar") | {
        "spec": {"templateRef": {"name": "app", "namespace": "solar"}}
    }
    for each in (template, instance):
        api.create(each).expect(201)
    eventually(lambda: "can write only in that Tenant" in str(api.get(instance).body.get("status")))
    assert api.get(victim).body == victim
