"""No command grants anything to a ServiceAccount that the parent does not name."""

import pytest
import yaml
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.scenario.apply.user import generated, parent_of
from tests.support.api import ref
from tests.support.stage import VERSION, config_map, group


def unnamed(kind, name, namespace=None):
    return ref(VERSION, kind, name, namespace) | {"spec": {"resources": [group(config_map(name))]}}


def subjects(stage):
    return {(each["namespace"], each["name"]) for binding in generated(stage) for each in binding.get("subjects") or ()}


@pytest.mark.parametrize(
    ("kind", "namespace", "line"),
    [
        ("TenantResource", "dev", "serviceAccount: {name: copyhold-runner}"),
        ("GlobalTenantResource", None, "serviceAccount: {name: gtr-app}"),
        ("ResourcePermitTemplate", "dev", "impersonation: {name: copyhold-runner}"),
        ("GlobalResourcePermitTemplate", None, "impersonation: {name: grpt-app}"),
    ],
)
def test_rbac_prints_the_line_to_add_and_no_role(kind, namespace, line):
    manifest = unnamed(kind, "app", namespace)
    refused = CliRunner().invoke(main, ["rbac", "-f", "-"], input=yaml.safe_dump(manifest))
    assert (refused.exit_code, refused.stdout) == (1, "")
    assert f"add the line `{line}` to its spec" in " ".join(refused.stderr.split())
    manifest["spec"] |= yaml.safe_load(line)
    printed = CliRunner().invoke(main, ["rbac", "-f", "-"], input=yaml.safe_dump(manifest))
    names = {each["name"] for binding in yaml.safe_load_all(printed.stdout) for each in binding.get("subjects", ())}
    assert names == {each["name"] for each in yaml.safe_load(line).values()}


@pytest.mark.e2e
def test_apply_names_the_runner_and_the_parents_that_share_it(stage, admin):
    dev = stage.namespace("dev", stage.tenant())
    stage.manager()
    first, second = (unnamed("TenantResource", stage.name(word), dev) for word in ("first", "second"))
    output = admin.run("apply --yes", first)
    assert "adds `serviceAccount: {name: copyhold-runner}`" in output
    assert "shares" not in output
    assert stage.read(first)["spec"]["serviceAccount"] == {"name": "copyhold-runner"}
    assert f"and so its permissions, with TenantResource {dev}/{stage.name('first')}" in admin.run("apply --yes", second)
    assert subjects(stage) == {(dev, "copyhold-runner")}


@pytest.mark.e2e
def test_apply_moves_the_roles_of_an_existing_parent_away_from_default(stage, admin):
    dev = stage.namespace("dev", stage.tenant())
    stage.manager()
    parent = unnamed("TenantResource", stage.name("app"), dev)
    admin.run("apply --yes", parent | {"spec": parent["spec"] | {"serviceAccount": {"name": "default"}}})
    target = stage.there(config_map(stage.name("app"), namespace=dev))
    assert subjects(stage) == {(dev, "default")}
    admin.run("apply --yes", parent)
    assert subjects(stage) == {(dev, "copyhold-runner")}
    assert stage.read(target)["metadata"]["uid"] == target["metadata"]["uid"]


@pytest.mark.e2e
def test_a_global_parent_gets_its_own_service_account_unless_another_client_has_named_one(stage, admin):
    shop = stage.namespace("shop")
    stage.manager()
    parent = parent_of(stage, shop, config_map("a"))
    del parent["spec"]["serviceAccount"]
    admin.run("apply --yes", parent)
    assert subjects(stage) == {("copyhold-accounts", f"gtr-{stage.name('app')}")}
    generation = stage.read(parent)["metadata"]["generation"]
    admin.run("apply --yes", parent)
    assert stage.read(parent)["metadata"]["generation"] == generation

    other = parent | {"metadata": {"name": stage.name("other")}}
    other["spec"] = parent["spec"] | {"resources": parent_of(stage, shop, config_map("b"))["spec"]["resources"]}
    stage.create(other | {"spec": other["spec"] | {"serviceAccount": {"name": stage.name("chosen")}}})
    assert "names no ServiceAccount" not in admin.run("apply --yes", other)
    assert stage.read(other)["spec"]["serviceAccount"]["name"] == stage.name("chosen")
