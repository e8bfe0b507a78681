"""Which commands accept a kubeconfig user with `as`."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.manager.cli.permit import options
from tests.manager.kube.auth.setting import Setting
from tests.realserver.access import Access


@pytest.mark.parametrize(("flag", "user"), [(None, "eve"), ("bob", "bob")])
async def test_permit_commands_impersonate_the_user_of_the_flag_or_the_kubeconfig(
    server: Access, tmp_path: Path, flag: str | None, user: str
) -> None:
    path = server.kubeconfig(tmp_path / "config", as_user="eve")
    async with options.Access(str(path), None, flag, (), "").connect() as session:
        assert (await session.cluster.user_info())["username"] == user


@pytest.mark.parametrize("command", ["release configmap/settings -n default --yes", "explain ConfigMap/settings -n default"])
def test_command_that_impersonates_a_service_account_refuses_a_kubeconfig_with_as(setting: Setting, command: str) -> None:
    result = CliRunner().invoke(main, [*command.split(), "--kubeconfig", setting.config({"token": "t", "as": "eve"})])
    assert result.exit_code != 0
    assert "`as` cannot be used" in result.output
