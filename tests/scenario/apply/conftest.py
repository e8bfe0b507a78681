"""A controller with the shipped roles, and a user's terminal."""

from dataclasses import replace
from unittest.mock import patch

import pytest

from manager.client.apply import following
from tests.scenario.apply.user import User
from tests.support import stage as stages
from tests.support.embedded import beside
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
    return patch.object(following, "PATIENCE", 0)
