"""`plan` and `explain` with the roles that the manual names for a platform team, on a server without Template Operator's CRDs."""

import json
from dataclasses import replace

import pytest
from click.testing import CliRunner

from copyhold.apis.meta import GROUP
from copyhold.manager.cli.commands import main
from tests.support import stage as stages
from tests.support.api import eventually, ref
from tests.support.embedded import beside
from tests.support.kubectl import Kubectl
from tests.support.process import place as control_planes
from tests.support.stage import config_map, group
from tests.support.user_plans import CLAIM, copies, in_tenant, viewer

pytestmark = pytest.mark.e2e


@pytest.fixture(scope="module")
def installation(server, tmp_path_factory):
    with beside(server) as own, control_planes(own, tmp_path_factory.mktemp("installation")) as prepared:
        yield prepared


@pytest.fixture
def stage(installation):
    yield from stages.stage(installation.api, replace(installation.server.access, tokens={"admin": installation.manager}))


@pytest.fixture
def copyhold(stage, tmp_path):
    user = viewer(stage, tmp_path, "copyhold-platform", "copyhold-auditor")
    return lambda *words: CliRunner().invoke(main, [*words, "--kubeconfig", user])


@pytest.mark.soak
def test_kinds_that_are_not_installed_need_no_permission(stage, copyhold):
    stage.manager()
    space = stage.namespace("shop", stage.tenant(of=stage.mark))
    parent = in_tenant(stage, copies(stage.create(config_map("settings", {"a": "1"}, stage.home))))
    for result in (copyhold("plan"), copyhold("explain", f"cm/{space}/settings")):
        assert result.exit_code == 0, result.output
        assert "stakater" not in result.output
        assert "may not" not in result.output
    assert parent["metadata"]["name"] in result.stdout


@pytest.mark.parametrize("command", ["apply", "apply --server-side"])
def test_label_that_leaves_the_file_of_a_namespace_deletes_a_claim(installation, stage, copyhold, kubectl, tmp_path, command):
    admin = Kubectl(kubectl, installation.server.access.kubeconfig(tmp_path / "admin"), tmp_path)
    tenant, name, file = stage.tenant(of=stage.mark), stage.name("shop"), tmp_path / "namespace.json"

    def write(**labels):
        metadata = {"name": name, "labels": {f"{GROUP}/tenant": tenant, **labels}}
        file.write_text(json.dumps(ref("v1", "Namespace", name) | {"metadata": metadata}))

    write(storage="yes")
    assert admin.run(f"{command} -f {file.name}").code == 0
    stage.manager()
    in_tenant(stage, group(CLAIM, namespaceSelector={"matchLabels": {"storage": "yes"}}, policy={"disposable": True}))
    claim = stage.there(ref("v1", CLAIM["kind"], "data", name))
    assert (result := copyhold("plan", "-f", str(file))).exit_code == 0, result.output

    write()
    result = copyhold("plan", "-f", str(file), "-o", "json")
    assert result.exit_code == 2, result.output
    (target,) = (target for parent in json.loads(result.stdout)["parents"] for target in parent["targets"])
    assert (target["verb"], target["name"], target["deletesData"]) == ("Remove", "data", True)

    assert admin.run(f"{command} -f {file.name}").code == 0
    eventually(lambda: (reply := stage.api.get(claim)).status == 404 or "deletionTimestamp" in reply.body["metadata"])
