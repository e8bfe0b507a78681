"""`plan` lists the targets of a large parent, and prints the same as with one read for each."""

import json

import pytest
from click.testing import CliRunner

from copyhold.apis.problems import Forbidden
from copyhold.manager.cli.commands import main
from copyhold.manager.dryrun import listed_targets
from copyhold.manager.kube.client import ApiCluster
from tests.support.api import ref
from tests.support.scenario.fleet import fleet
from tests.support.stage import config_map, group


@pytest.mark.e2e
@pytest.mark.parametrize("may_list", [True, False])
def test_the_list_replaces_the_reads_and_changes_no_result(stage, server, tmp_path, monkeypatch, may_list):
    same = config_map("same", {"a": "1"})
    manager = stage.manager()
    parent = fleet(stage, manager, group(same, config_map("edited", {"a": "1"}))).parent
    manager.stop()
    name, file = parent["metadata"]["name"], tmp_path / "parent.json"
    spec = parent["spec"] | {"resources": [group(same, config_map("edited", {"a": "2"}))]}
    file.write_text(json.dumps(ref(parent["apiVersion"], parent["kind"], name) | {"spec": spec}))
    arguments = ["plan", f"gtr/{name}", "-f", str(file), f"--kubeconfig={server.kubeconfig(tmp_path / 'config')}"]
    expected = CliRunner().invoke(main, arguments)
    assert "4 to apply" in expected.output

    read, lists, get, list_ = set(), [], ApiCluster.get, ApiCluster.list

    async def noting(self, resource, namespace, name, **options):
        read.add(name)
        return await get(self, resource, namespace, name, **options)

    async def refusing(self, resource, *place, **options):
        if parent["metadata"]["uid"] in options.get("labels", ""):
            lists.append(resource.kind)
            if not may_list:
                raise Forbidden("cannot list configmaps")
        return await list_(self, resource, *place, **options)

    monkeypatch.setattr(listed_targets, "FEWEST", 8)
    monkeypatch.setattr(ApiCluster, "get", noting)
    monkeypatch.setattr(ApiCluster, "list", refusing)
    assert CliRunner().invoke(main, arguments).stdout == expected.stdout
    assert read.isdisjoint({"same", "edited"}) == may_list
    assert lists == ["ConfigMap"]
