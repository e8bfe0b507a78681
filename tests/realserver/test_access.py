"""The users and kubeconfigs of the real server."""

import json
import subprocess
from pathlib import Path

import pytest

from tests.realserver.access import ORDINARY, Access
from tests.support.api import Api, ref


def whoami(kubectl: Path, kubeconfig: Path) -> str:
    """The user name that kubectl reports."""
    command = [str(kubectl), "--kubeconfig", str(kubeconfig), "auth", "whoami", "-o", "json"]
    answer = subprocess.run(command, check=True, capture_output=True, text=True)
    name: str = json.loads(answer.stdout)["status"]["userInfo"]["username"]
    return name


@pytest.mark.e2e
def test_kubeconfig_is_the_administrators_by_default(server: Access, kubectl: Path, tmp_path: Path) -> None:
    path = server.kubeconfig(tmp_path / "config")
    assert whoami(kubectl, path) == "admin"
    assert path.stat().st_mode & 0o777 == 0o600


@pytest.mark.e2e
def test_a_kubeconfig_may_impersonate(server: Access, kubectl: Path, tmp_path: Path) -> None:
    assert whoami(kubectl, server.kubeconfig(tmp_path / "config", as_user="dave")) == "dave"


@pytest.mark.e2e
def test_service_account_token_authenticates(server: Access, kubectl: Path, namespace: str, api: Api, tmp_path: Path) -> None:
    api.create(ref("v1", "ServiceAccount", "runner", namespace)).expect(201)
    token = server.account_token(namespace, "runner")
    assert whoami(kubectl, server.kubeconfig(tmp_path / "config", token=token)) == f"system:serviceaccount:{namespace}:runner"


def test_ordinary_users_have_no_permissions(server: Access, api: Api) -> None:
    for user in ORDINARY:
        assert f'User "{user}" cannot list' in api.with_token(server.tokens[user]).list("v1", "Secret").expect(403).message


def test_access_round_trips_through_its_text(server: Access) -> None:
    assert Access.load(server.dump()) == server
