"""The controller and the commands refuse a Kubernetes before 1.31."""

import json
from unittest.mock import AsyncMock

import pytest
from click.testing import CliRunner

from copyhold.apis.problems import Blocked, Forbidden
from copyhold.manager.app.replica import replica
from copyhold.manager.app.settings import Settings
from copyhold.manager.cli.commands import main
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.version import check_version

MESSAGE = "the API server is Kubernetes 1.30, and Copyhold needs 1.31 or newer: upgrade the cluster"


async def is_refused(answer) -> bool:
    """Whether the check refuses a server with this answer to /version."""
    cluster = AsyncMock()
    cluster.get_raw.side_effect = [answer if isinstance(answer, Exception) else json.dumps(answer).encode()]
    cluster.version = lambda: ApiCluster.version(cluster)
    try:
        await check_version(cluster)
    except Blocked:
        return True
    return False


@pytest.mark.parametrize(("minor", "refused"), [("9+", True), ("29", True), ("30+", True), ("31", False), ("31+", False)])
async def test_only_an_older_version_is_refused(minor: str, refused: bool) -> None:
    """Some providers add `+` to the minor version."""
    assert await is_refused({"major": "1", "minor": minor}) is refused


@pytest.mark.parametrize("answer", [{"major": "", "minor": ""}, Forbidden("no")], ids=["empty", "forbidden"])
async def test_a_server_that_does_not_tell_its_version_is_accepted(answer) -> None:
    assert not await is_refused(answer)


@pytest.mark.parametrize("words", [["status"], ["permit", "list"], ["uninstall", "--orphan", "--yes"]], ids=" ".join)
def test_a_command_names_both_versions(server, tmp_path, monkeypatch, words) -> None:
    monkeypatch.setattr(ApiCluster, "version", AsyncMock(return_value=(1, 30)))
    result = CliRunner().invoke(main, [*words, "--kubeconfig", str(server.kubeconfig(tmp_path / "config"))])
    assert result.exit_code != 0
    assert MESSAGE in result.stderr


async def test_the_controller_does_not_start(server, tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(ApiCluster, "version", AsyncMock(return_value=(1, 30)))
    with pytest.raises(Blocked, match=MESSAGE):
        async with replica(Settings(kubeconfig=str(server.kubeconfig(tmp_path / "config")), listen="127.0.0.1:0")):
            pytest.fail("the replica has started")
