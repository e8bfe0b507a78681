"""The options of `copyhold console`."""

import json

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.console.command import console
from copyhold.manager.cli.shared.controller_options import console_url
from copyhold.manager.kube.config import load_server

SHARED = ["--oidc-issuer=https://sso.example", "--oidc-client-id=console", "--external-url=https://copyhold.example"]


def kubeconfig(tmp_path, user: dict, **cluster) -> str:
    """The path of a new kubeconfig."""
    entries = {
        "cluster": {"server": "https://127.0.0.1:1"} | cluster,
        "user": user,
        "context": {"cluster": "x", "user": "x"},
    }
    config = {f"{kind}s": [{"name": "x", kind: entry}] for kind, entry in entries.items()}
    (tmp_path / "kubeconfig").write_text(json.dumps(config | {"current-context": "x"}))
    return str(tmp_path / "kubeconfig")


@pytest.mark.parametrize(
    ("arguments", "cluster", "code", "text"),
    [
        (["--address=0.0.0.0"], {}, 2, "listens only on 127.0.0.1: remove --address, or add --oidc-issuer"),
        (["--address=::"], {}, 2, "listens only on 127.0.0.1"),
        (SHARED[:1], {}, 2, "add --oidc-client-id, --external-url"),
        (["--oidc-token=id"], {}, 2, "--oidc-token is for a shared console"),
        (["--oidc-issuer=", *SHARED[1:]], {}, 2, "add --oidc-issuer"),
        ([*SHARED, "--address=localhost"], {}, 2, "is not an IP address"),
        ([*SHARED, "--external-url=http://copyhold.example"], {}, 2, "needs HTTPS"),
        ([*SHARED, "--external-url=copyhold.example"], {}, 2, "needs HTTPS"),
        ([*SHARED, "--external-url=https://example.com/copyhold"], {}, 2, "without a path"),
        ([*SHARED, "--oidc-issuer=http://sso.example"], {}, 1, "--oidc-issuer or a URL that the issuer returned is not"),
        ([*SHARED, "--oidc-client-secret-file=hunter2"], {}, 1, "--oidc-client-secret-file cannot be read"),
        ([*SHARED, "--oidc-client-secret-file=/dev/null"], {}, 1, "--oidc-client-secret-file is empty"),
        ([*SHARED, f"--oidc-ca-file={__file__}"], {}, 1, "--oidc-ca-file contains no PEM certificate"),
        (SHARED, {"server": "http://127.0.0.1:1"}, 1, "only to a verified API server"),
        (SHARED, {"insecure-skip-tls-verify": True}, 1, "only to a verified API server"),
    ],
)
def test_wrong_options_end_the_command_before_it_listens(tmp_path, monkeypatch, arguments, cluster, code, text) -> None:
    monkeypatch.setattr("copyhold.manager.cli.console.server.listen", None)
    result = CliRunner().invoke(console, [*arguments, "--kubeconfig", kubeconfig(tmp_path, {}, **cluster)])
    assert (result.exit_code, text in result.output, "hunter2" in result.output) == (code, True, False), result.output


@pytest.mark.parametrize(
    ("given", "origin"),
    [
        ("https://Copyhold.Example:443/", "https://copyhold.example"),
        ("https://copyhold.example:8443", "https://copyhold.example:8443"),
        ("https://bücher.example", "https://xn--bcher-kva.example"),
        ("http://[::1]:8080", "http://[::1]:8080"),
    ],
)
def test_the_external_url_is_what_a_browser_sends_as_origin(given: str, origin: str) -> None:
    """Otherwise every form would be refused."""
    assert console_url(given) == origin


@pytest.mark.parametrize(
    "user",
    [
        {"token": "admin", "as": "bob"},
        {"client-certificate": "missing.crt", "client-key": "missing.key"},
        {"exec": {"apiVersion": "client.authentication.k8s.io/v1", "command": "false"}},
    ],
)
def test_the_user_of_the_kubeconfig_is_not_read(tmp_path, user: dict) -> None:
    """A client certificate would win over each user's token, so all users would act as the certificate's owner."""
    assert load_server(kubeconfig(tmp_path, user), None).credentials.header() == ""
