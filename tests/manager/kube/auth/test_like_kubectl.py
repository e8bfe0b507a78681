"""Kubeconfigs that work in kubectl send the same credentials in Copyhold."""

import asyncio
import json
from collections.abc import Callable
from typing import Any

import pytest
import yaml

from copyhold.apis.problems import Invalid, Unavailable
from copyhold.manager.kube.auth import plugin
from copyhold.manager.kube.auth.resolve import resolve
from copyhold.manager.kube.config import PACE, REREAD, Kubeconfig, load
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import As
from tests.manager.kube.auth.setting import ALICE, BOB, EXEC_V1, INTERMEDIATE, OTHER, ROOT, SERVER, Ask, Setting, encoded

TOKEN = {"authorization": "Bearer t"}
PAIR = {"clientCertificateData": ALICE.certificate, "clientKeyData": ALICE.key}
DAMAGED = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"

BUNDLES = {
    "root without key identifier": ROOT.certificate,
    "intermediate": INTERMEDIATE.certificate,
    "leaf": SERVER.certificate,
    "comments": f"# Főtanúsítvány\n{OTHER.certificate}subject=Zürich\n{ROOT.certificate}end",
    "other blocks": OTHER.key + DAMAGED + ROOT.certificate,
    "CRLF": ROOT.certificate.replace("\n", "\r\n"),
}


@pytest.mark.parametrize("name", BUNDLES)
async def test_a_ca_bundle_is_trusted(setting: Setting, ask: Ask, name: str) -> None:
    setting.file("ca.crt", BUNDLES[name])
    assert await ask(setting.config(cluster={"certificate-authority-data": None, "certificate-authority": "ca.crt"})) == TOKEN


@pytest.mark.parametrize("cluster", [{"certificate-authority-data": encoded(OTHER.certificate)}, {"tls-server-name": "x.test"}])
async def test_another_ca_or_name_is_not_trusted(setting: Setting, copyhold: Ask, cluster: dict[str, str]) -> None:
    """The system's root CAs are not used if the cluster has a CA."""
    setting.file("roots", ROOT.certificate)
    with pytest.raises(Unavailable, match="not trusted"):
        await copyhold(setting.config(cluster=cluster))


def _split(setting: Setting) -> str:
    document = setting.document({"tokenFile": "token"})
    setting.file("users/token", "t")
    users = setting.file("users/config", {"users": document.pop("users"), "clusters": None, "current-context": ""})
    return f"{users}:{setting.file('rest', document)}"


def _text(change: Callable[[str], str]) -> Callable[[Setting], str]:
    return lambda setting: setting.file("config", change(yaml.safe_dump(setting.document())))


FILES: dict[str, Callable[[Setting], str]] = {
    "empty files": lambda s: ":".join([s.file("empty", ""), s.file("comment", "# none\n"), s.config()]),
    "missing and repeated files": lambda s: f":{s.folder}/missing:{s.config()}::{s.config()}",
    "the first entry wins": lambda s: f"{s.config()}:{s.file('second', s.document({'token': 'other', 'as': 'x'}))}",
    "entries in several folders": _split,
    "BOM and CRLF": _text(lambda text: "\ufeff" + text.replace("\n", "\r\n")),
    "no kind": _text(lambda text: text.replace("kind: Config\n", "").replace("apiVersion: v1\n", "")),
    "a second document": _text(lambda text: f"---\n{text}---\nusers: []\n"),
    "a date as name": _text(lambda text: text.replace(": u\n", ": 2024-01-01\n")),
    "JSON with tabs": lambda s: s.file("config", json.dumps(s.document(), indent="\t")),
    "tls-server-name": lambda s: s.config(cluster={"tls-server-name": "api.example.test"}),
}


@pytest.mark.parametrize("name", FILES)
async def test_files_are_read_and_merged(setting: Setting, ask: Ask, name: str) -> None:
    assert await ask(FILES[name](setting)) == TOKEN


USERS: dict[str, tuple[Callable[[Setting], dict[str, Any]], dict[str, str]]] = {
    "tokenFile wins over token": (lambda s: {"token": "old", "tokenFile": s.file("token", "t\n")}, TOKEN),
    "token if tokenFile is missing": (lambda s: {"token": "t", "tokenFile": "missing"}, TOKEN),
    "token if tokenFile is empty": (lambda s: {"token": "t", "tokenFile": s.file("token", "")}, TOKEN),
    "token wins over exec": (lambda s: {"token": "t"} | s.plugin({}, "exit 1"), TOKEN),
    "certificate wins over exec": (
        lambda s: (
            s.plugin({"token": "t"})
            | dict.fromkeys(("client-certificate", "client-key"), s.file("pem", f"é\n{BOB.dump().decode()}"))
        ),
        {"certificate": "bob"},
    ),
    "exec past its expiry": (lambda s: s.plugin({"token": "t", "expirationTimestamp": "2001-01-01T00:00:00Z"}), TOKEN),
    "exec with the zero time": (lambda s: s.plugin({"token": "t", "expirationTimestamp": "0001-01-01T00:00:00Z"}), TOKEN),
    "exec with nanoseconds": (
        lambda s: s.plugin({"token": "t", "expirationTimestamp": "2101-01-01T00:00:00.123456789+02:00"}),
        TOKEN,
    ),
    "exec with token and certificate": (lambda s: s.plugin({"token": "t"} | PAIR), TOKEN | {"certificate": "alice"}),
    "exec v1beta1": (
        lambda s: s.plugin({"token": "t"}, apiVersion=f"{EXEC_V1}beta1", interactiveMode=None, args=None, env=None),
        TOKEN,
    ),
    "exec with arguments and variables": (
        lambda s: s.plugin({"token": "$X"}, '[ "$1$X" = "a b!" ] || exit 1', args=["a b"], env=[{"name": "X", "value": "!"}]),
        {"authorization": "Bearer $X"},
    ),
    "as": (
        lambda s: {"token": "t", "as": "eve", "as-uid": "1", "as-groups": ["a", "b"], "as-user-extra": {"x.io/y": ["z"]}},
        TOKEN
        | {"impersonate-user": "eve", "impersonate-uid": "1", "impersonate-group": "a, b", "impersonate-extra-x.io%2fy": "z"},
    ),
}


@pytest.mark.parametrize("name", USERS)
async def test_each_kind_of_user_sends_the_expected_credentials(setting: Setting, ask: Ask, name: str) -> None:
    user, expected = USERS[name]
    assert await ask(setting.config(user(setting))) == expected


async def test_a_plugin_receives_the_cluster_info(setting: Setting, ask: Ask) -> None:
    user = setting.plugin({"token": "t"}, 'printenv KUBERNETES_EXEC_INFO > "$0.json"', provideClusterInfo=True)
    await ask(setting.config(user, {"extensions": [{"name": plugin.EXTENSION, "extension": {"audience": 1}}]}))
    cluster = setting.document()["clusters"][0]["cluster"] | {"config": {"audience": 1}}
    expected = {"kind": "ExecCredential", "apiVersion": EXEC_V1, "spec": {"interactive": False, "cluster": cluster}}
    assert json.loads((setting.folder / "plugin.json").read_text()) == expected


async def test_a_missing_plugin_shows_its_install_hint(setting: Setting) -> None:
    with pytest.raises(Invalid, match=r"user 'u': `exec.command` 'no-such-plugin' cannot be run .* Run \[1mbrew install$"):
        await load(setting.config(setting.plugin({}, command="no-such-plugin", installHint="Run\n\x1b[1mbrew install")))


async def test_plugin_that_hangs_times_out(setting: Setting, monkeypatch: pytest.MonkeyPatch) -> None:
    """The plugin's child process keeps stdout open."""
    monkeypatch.setattr(plugin, "EXEC_TIMEOUT", 0.05)
    with pytest.raises(Unavailable, match="did not finish"):
        await load(setting.config(setting.plugin({}, "(while echo; do sleep 0.1; done)")))


async def test_as_is_refused_where_requests_impersonate_a_service_account(setting: Setting) -> None:
    """Ignoring `as` would use more permissions than the user intends."""
    path = setting.config({"token": "t", "as": "eve"})
    with pytest.raises(Invalid, match="user 'u': `as` cannot be used with this command"):
        await load(path)
    credentials = As((await load(path, allow_as=True)).credentials, "bob")
    assert credentials.header() == "Authorization: Bearer t\r\nImpersonate-User: bob\r\n"


async def _credentials(path: str, time: list[float]) -> Kubeconfig:
    return Kubeconfig(path, None, None, await resolve(path, None), now=lambda: time[0], clock=lambda: time[0])


async def test_a_token_file_is_read_again_without_a_401(setting: Setting) -> None:
    time = [0.0]
    credentials = await _credentials(setting.config({"tokenFile": setting.file("token", "old")}), time)
    setting.file("token", "new")
    time[0] = REREAD
    assert credentials.header() == "Authorization: Bearer old\r\n"
    await asyncio.sleep(0)
    assert credentials.header() == "Authorization: Bearer new\r\n"


async def test_a_renewal_never_takes_the_credentials_of_another_cluster(setting: Setting) -> None:
    """The user switches the current context, and later changes the server, while the controller runs."""
    time = [0.0]
    credentials = await _credentials(setting.config(), time)
    document = setting.document() | {"current-context": "d"}
    document["contexts"].append({"name": "d", "context": {"cluster": "k", "user": "d"}})
    document["users"].append({"name": "d", "user": {"token": "other"}})
    setting.file("config", document)
    time[0] += PACE
    assert not await credentials.renew(credentials.header())
    setting.config({"token": "other"}, {"server": "https://127.0.0.1:1"})
    with pytest.raises(Unavailable, match="another server"):
        await credentials.renew(None)
    assert credentials.header() == "Authorization: Bearer t\r\n"


async def test_a_rotated_certificate_of_a_plugin_is_presented(setting: Setting) -> None:
    """The connection that presented the old certificate is not used again."""
    client = Client(await load(setting.config(setting.plugin(PAIR))))
    try:
        assert b"alice" in (await client.request("GET", "/")).body
        setting.plugin({"clientCertificateData": BOB.certificate, "clientKeyData": BOB.key})
        assert await client.endpoint.credentials.renew(None)
        assert b"bob" in (await client.request("GET", "/")).body
    finally:
        await client.close()
