"""A controller with the shipped roles, and a user's terminal."""

from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import pytest
import yaml

from copyhold.manager.cli.apply import wait
from tests.scenario.apply.user import User
from tests.support import stage as stages
from tests.support.embedded import beside
from tests.support.kubectl import Kubectl
from tests.support.process import place


@pytest.fixture(scope="module")
def installation(server, tmp_path_factory):
    with beside(server) as own, place(own, tmp_path_factory.mktemp("installation")) as prepared:
        yield prepared


@pytest.fixture
def stage(installation):
    yield from stages.stage(installation.api, replace(installation.server.access, tokens={"admin": installation.manager}))


@pytest.fixture
def admin(installation, stage, tmp_path):
    user = User(str(installation.server.access.kubeconfig(tmp_path / "admin")))
    yield user
    for plural in ("globaltenantresources", "tenantresources"):  # the stage does not know what a command has created
        for parent in stage.api.request("GET", f"/apis/{stages.VERSION}/{plural}").body["items"]:
            stage.api.delete(parent)
            stage.api.merge_patch(parent, {"metadata": {"finalizers": None}})


@pytest.fixture
def impatient():
    """A context in which the first failure or wait ends a command."""
    return patch.object(wait, "PATIENCE", 0)


@pytest.fixture
def run_kubectl(admin, kubectl, tmp_path):
    """Runs kubectl as the administrator, with these manifests in a file."""

    def run(command, *manifests):
        (tmp_path / "file.yaml").write_text(yaml.safe_dump_all(manifests))
        output = Kubectl(kubectl, Path(admin.kubeconfig), tmp_path).run(f"{command} -f file.yaml")
        assert output.code == 0, output

    return run
