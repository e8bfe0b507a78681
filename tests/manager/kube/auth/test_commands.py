"""Which commands accept a kubeconfig user with `as`."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from manager.cli.commands import main
from manager.cli.permit import options
from tests.manager.kube.auth.setting import Setting
from tests.realserver.access import Access


@pytest.mark.parametrize(("flag", "user"), [(None, "eve"), ("bob", "bob")])
async def test_the_permit_commands_impersonate_the_user(server: Access, tmp_path: Path, flag: str | None, user: str) -> None:
    """`--as` wins over the kubeconfig."""
    path = server.kubeconfig(tmp_path / "config", as_user="eve")
    async with options.Access(str(path), None, flag, (), "").connect() as session:
        assert (await session.cluster.user_info())["username"] == user


@pytest.mark.parametrize("command", ["release configmap/settings -n default --yes", "explain ConfigMap/settings -n default"])
def test_a_command_that_uses_impersonation_refuses_it(setting: Setting, command: str) -> None:
    """It does not fall back to the permissions of the token."""
    result = CliRunner().invoke(main, [*command.split(), "--kubeconfig", setting.config({"token": "t", "as": "eve"})])
    assert result.exit_code != 0
    assert "`as` cannot be used" in result.output
