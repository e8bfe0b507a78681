"""Warnings about the unsafe settings of a kubeconfig, and the User-Agent."""

import io
import json
from importlib.metadata import version
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.api import connect
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.shared import connection
from copyhold.manager.kube.config import load
from copyhold.manager.telemetry.log import configure
from tests.manager.kube.auth.setting import CANARY, Ask, Setting
from tests.realserver.access import Access
from tests.support.api import ref
from tests.support.charts import Answer, served

HTTP, INSECURE = {"server": "http://127.0.0.1:1"}, {"insecure-skip-tls-verify": True}


@pytest.mark.parametrize(
    ("user", "cluster", "words"),
    [
        ({"token": CANARY}, HTTP, "user 'u' are sent unencrypted"),
        ({"username": "me", "password": CANARY}, HTTP, "user 'u' are sent unencrypted"),
        ({"token": CANARY}, INSECURE, "`insecure-skip-tls-verify` overrides `certificate-authority-data`"),
        ({"token": ""}, HTTP, ""),
        ({"token": CANARY}, INSECURE | {"certificate-authority-data": None}, ""),
        ({"token": CANARY}, {}, ""),
    ],
)
async def test_the_library_logs_a_warning(setting: Setting, user: dict, cluster: dict, words: str, caplog) -> None:
    """Only the settings that kubectl handles differently cause a warning."""
    async with connect(setting.config(user, cluster)):
        assert [(each.name, each.levelname) for each in caplog.records] == [("copyhold", "WARNING")] * bool(words)
    assert words in caplog.text
    assert CANARY not in caplog.text


async def test_controller_logs_the_warning_once(setting: Setting) -> None:
    """The thread that renews the Leases also loads the kubeconfig."""
    configure(stream=(log := io.StringIO()))
    for _ in range(2):
        await load(setting.config(cluster=HTTP))
    assert "sent unencrypted" in json.loads(log.getvalue())["event"]


@pytest.mark.usefixtures("crds")
def test_command_prints_the_warning_and_continues(server: Access, tmp_path: Path) -> None:
    path = server.kubeconfig(tmp_path / "config")
    config = json.loads(path.read_text())
    config["clusters"][0]["cluster"] |= INSECURE
    path.write_text(json.dumps(config))
    result = CliRunner().invoke(main, ["permit", "list", "--kubeconfig", str(path)])
    assert result.exit_code == 0
    assert result.stderr.startswith(f"Warning: kubeconfig {path}: cluster 'real': `insecure-skip-tls-verify` overrides")


async def test_the_user_agent_has_the_version(setting: Setting, copyhold: Ask) -> None:
    """An audit log shows which release sent a request."""
    with served(lambda request: Answer(body=json.dumps(dict(request.headers)).encode())) as host:
        headers = await copyhold(setting.config(cluster={"server": f"http://127.0.0.1:{host.port}"}))
    assert headers["User-Agent"] == f"copyhold/{version('copyhold')}"


async def test_the_default_field_manager_has_no_version(server: Access, namespace: str, tmp_path: Path) -> None:
    """Otherwise each release would be another field manager."""
    manifest = ref("v1", "ConfigMap", "settings") | {"data": {"a": "1"}}
    async with connection.connect(str(server.kubeconfig(tmp_path / "config")), None) as cluster:
        created = await cluster.create(await cluster.resource("v1", "ConfigMap"), namespace, manifest)
    assert [entry["manager"] for entry in created["metadata"]["managedFields"]] == ["copyhold"]
