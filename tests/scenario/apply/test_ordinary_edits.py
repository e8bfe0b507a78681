"""`apply` accepts the edits that `kubectl apply` accepts, although their dry run is refused or another client writes."""

from unittest.mock import patch

import pytest

from copyhold.manager.cli.apply import steps as apply_steps
from tests.scenario.apply.user import parent_of
from tests.support.api import ref
from tests.support.stage import RBAC, config_map

pytestmark = pytest.mark.e2e

A = config_map("a")


def service(space, port):
    return ref("v1", "Service", "web", space) | {"spec": {"ports": [{"port": port}]}}


@pytest.mark.essential
def test_a_field_of_kubectl_apply_can_be_replaced_by_another(stage, admin, run_kubectl):
    space = stage.namespace("team")
    stage.manager()
    parent = parent_of(stage, space, A)
    spec = {name: value for name, value in parent["spec"].items() if name != "scope"}
    run_kubectl("apply", parent | {"spec": spec | {"tenantSelector": {"matchLabels": {"of": stage.mark}}}}, service(space, 80))
    typo = service(space, 8080)
    typo["spec"]["selektor"] = {}
    assert "selektor" in admin.run("apply --yes", parent, typo, code=1)

    assert admin.run("apply --yes", parent, service(space, 8080)).count("is not checked") == 2
    assert [each["port"] for each in stage.read(service(space, 0))["spec"]["ports"]] == [8080]
    assert "tenantSelector" not in stage.read(parent)["spec"]
    assert "is not checked" not in admin.run("apply --yes", parent, service(space, 70000), code=1)


@pytest.mark.essential
def test_a_new_field_of_a_crd_can_be_used_in_the_same_run(stage, admin):
    space, group = stage.namespace("team"), f"{stage.mark}.example.com"
    stage.manager()

    def definition(*fields):
        spec = {"type": "object", "properties": {name: {"type": "string"} for name in fields}}
        schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
        versions = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
        spec = {"group": group, "scope": "Namespaced", "names": {"kind": "Cache", "plural": "caches"}, "versions": versions}
        return ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"caches.{group}") | {"spec": spec}

    old, new = (ref(f"{group}/v1", "Cache", name, space) for name in ("old", "new"))
    admin.run("apply --yes", parent_of(stage, space, A), definition("a"), old | {"spec": {"a": "1"}})
    stage.made.append(stage.read(definition()))
    both = {"spec": {"a": "1", "b": "2"}}
    admin.run("apply --yes", parent_of(stage, space, A), new | both, old | both, definition("a", "b"))
    assert [stage.read(each)["spec"] for each in (old, new)] == [both["spec"]] * 2
    admin.run("apply --yes", parent_of(stage, space, A), definition("a"), old | {"spec": {"a": "1"}})
    assert stage.read(old)["spec"] == {"a": "1"}


def test_other_clients_may_write_other_fields_during_the_question(stage, admin):
    space = stage.namespace("team")
    stage.manager()
    selectors = {"clusterRoleSelectors": [{"matchLabels": {"of": stage.mark}}]}
    role = ref(f"{RBAC}/v1", "ClusterRole", stage.name("all")) | {"aggregationRule": selectors, "rules": []}
    files = [parent_of(stage, space, A), role, config_map("own", {"a": "1"}, space)]
    admin.run("apply --yes", *files)
    stage.made.append(stage.read(role))

    def ask(*_words, **_flags):
        stage.api.merge_patch(files[2], {"data": {"b": "2"}}).expect(200)
        stage.api.merge_patch(role, {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}).expect(200)
        return True

    with patch.object(apply_steps, "ask", ask):
        admin.run("apply", *files[:2], config_map("own", {"a": "2"}, space))
    assert stage.read(files[2])["data"] == {"a": "2", "b": "2"}
