"""`--as` and `-n` with a cluster."""

import json

import pytest
import yaml
from click.testing import CliRunner

from copyhold.apis.intent import Identity
from copyhold.apis.problems import Forbidden, ImpersonationDenied
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.shared.connection import connect, in_loop
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.kube.resources import CONFIG_MAPS
from tests.support.api import eventually, ref
from tests.support.stage import config_map

ACCOUNTS = {"apiGroups": [""], "resources": ["serviceaccounts"], "verbs": ["impersonate"]}
EXTRAS = {"apiGroups": ["authentication.k8s.io"], "resources": ["*"], "verbs": ["impersonate"]}


@pytest.mark.essential
@pytest.mark.parametrize("rules", [[ACCOUNTS], [EXTRAS], [ACCOUNTS, EXTRAS]], ids=["accounts", "extras", "both"])
def test_as_impersonates_a_service_account_only_if_that_user_may(stage, tmp_path, rules):
    user, reader = stage.service_account("user"), stage.service_account("reader")
    stage.grant(user, rules)
    stage.grant(reader, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}])
    kubeconfig = str(stage.access.kubeconfig(tmp_path / "admin"))

    async def read(actor):
        async with connect(kubeconfig, None, user=user.user) as cluster:
            return await cluster.get(CONFIG_MAPS, stage.home, "absent", actor=actor)

    with pytest.raises(Forbidden):
        in_loop(read(None))
    actor = Actor(Identity(reader.namespace, reader.name), "uid")
    if len(rules) == 2:
        assert in_loop(read(actor)) is None
    else:
        with pytest.raises(ImpersonationDenied, match=user.user):
            in_loop(read(actor))


@pytest.mark.e2e
@pytest.mark.parametrize("command", ["plan", "status -A", "rollout history a", "delete gtr/a", "permit list", "rbac gtr/a"])
def test_a_command_has_only_the_permissions_of_as(stage, tmp_path, command):
    words = [*command.split(), f"--kubeconfig={stage.access.kubeconfig(tmp_path / 'admin')}", "--as=eve", "--as-group=guests"]
    result = CliRunner().invoke(main, words)
    assert result.exit_code == 1
    assert any(text in result.output for text in ("may not", '"eve"')), result.output


@pytest.mark.e2e
def test_a_custom_resource_gets_the_namespace_of_the_flag(server, stage, tmp_path):
    group, space = f"{stage.mark}.example.com", stage.namespace("shop")
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    spec = {"group": group, "scope": "Namespaced", "names": {"kind": "Widget", "plural": "widgets"}, "versions": [version]}
    stage.create(ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"widgets.{group}") | {"spec": spec})
    eventually(lambda: stage.api.request("GET", f"/apis/{group}/v1/widgets").status == 200)
    query = {"apiVersion": f"{group}/v1", "kind": "Widget", "namespace": space}
    parent = stage.global_resource("parent", {"forEach": query, "targets": [config_map("{{ item.metadata.name }}")]})
    parent = {name: parent[name] for name in ("apiVersion", "kind", "spec")} | {"metadata": {"name": stage.name("new")}}
    parent["spec"] |= {"scope": "AllNamespaces"}
    parent["spec"]["resources"][0]["namespaceNames"] = {"include": [space]}

    def run(widget, *words):
        flags = ["-f=-", f"-n={space}", f"--kubeconfig={server.kubeconfig(tmp_path / 'admin')}"]
        return CliRunner().invoke(main, [*words, *flags], input=yaml.safe_dump_all([parent, widget]))

    widget = ref(f"{group}/v1", "Widget", "blue")
    rendered = run(widget, "render", "-o=json")
    assert [each["metadata"]["name"] for each in json.loads(rendered.stdout)["items"]] == ["blue"], rendered.output
    assert f"Widget.{group} {space}/blue" in run(widget, "apply", "--dry-run=server", "--skip-rbac").output
    assert "differs from -n" in run(ref(f"{group}/v1", "Widget", "blue", "default"), "apply", "--dry-run=server").output
