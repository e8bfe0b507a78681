"""Loading and renewing credentials from a kubeconfig or a Pod's ServiceAccount."""

import asyncio
import base64
import json
import os
import ssl
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from copyhold.apis.problems import Invalid, Problem, Unavailable
from copyhold.manager.kube import config
from copyhold.manager.kube.auth import renewal
from copyhold.manager.kube.auth.resolve import resolve
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.config import PACE, REREAD, Kubeconfig, TokenFile, in_cluster, load, read
from copyhold.manager.transport.client import Client
from tests.realserver.access import Access

Files = Callable[..., str]


@pytest.fixture(scope="module")
def pems(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A self-signed certificate (`cert.pem`) with its key, an encrypted key, and an unrelated key."""
    folder = tmp_path_factory.mktemp("pems")

    def openssl(*arguments: str) -> None:
        subprocess.run(["openssl", *arguments], cwd=folder, check=True, capture_output=True)

    curve = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1")
    openssl("req", "-x509", *curve, "-nodes", "-keyout", "key.pem", "-out", "cert.pem", "-subj", "/CN=me", "-days", "2")
    openssl("ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", "other.pem")
    openssl("ec", "-in", "key.pem", "-aes256", "-passout", "pass:x", "-out", "locked.pem")
    return folder


@pytest.fixture
def kubeconfig(tmp_path: Path) -> Files:
    """A function that writes a kubeconfig with the context `c`."""

    def write(name: str = "config", *, user: Any = None, cluster: Any = None, **parts: Any) -> str:
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "k", "user": "u"}}],
            "clusters": [{"name": "k", "cluster": {"server": "https://k.example.org:6443"} | (cluster or {})}],
            "users": [{"name": "u", "user": user if user is not None else {"token": "t0ken"}}],
        }
        path = tmp_path / name
        path.write_text(json.dumps(config | parts))
        return str(path)

    return write


def plugin(tmp_path: Path, status: dict[str, Any], *, code: int = 0, say: str = "") -> dict[str, Any]:
    """A user whose exec plugin prints this status."""
    answer = {"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": status}
    script = tmp_path / "plugin.py"
    script.write_text(f"import sys\nprint({json.dumps(answer)!r})\nprint({say!r}, file=sys.stderr)\nsys.exit({code})\n")
    return {"exec": {"apiVersion": "client.authentication.k8s.io/v1", "command": sys.executable, "args": [str(script)]}}


def coded(path: Path) -> str:
    """The content of a file in base64."""
    return base64.b64encode(path.read_bytes()).decode()


# Reading a kubeconfig


def test_token_becomes_a_bearer_authorization_header(kubeconfig: Files) -> None:
    found = read(kubeconfig(), None)
    assert found == {
        "server": "https://k.example.org:6443",
        "server_name": None,
        "insecure": False,
        "ca": None,
        "certificate": None,
        "key": None,
        "authorization": "Bearer t0ken",
        "expires": None,
        "context": "c",
    }


def test_a_token_file_is_read_without_its_line_end(kubeconfig: Files, tmp_path: Path) -> None:
    (tmp_path / "token").write_text("from-file\n")
    assert read(kubeconfig(user={"tokenFile": "token"}), None)["authorization"] == "Bearer from-file"


def test_a_password_becomes_basic_authorization(kubeconfig: Files) -> None:
    found = read(kubeconfig(user={"username": "a", "password": "b"}), None)
    assert found["authorization"] == "Basic " + base64.b64encode(b"a:b").decode()


@pytest.mark.parametrize("embedded", [True, False])
def test_certificates_are_read_from_data_or_from_files(kubeconfig: Files, tmp_path: Path, pems: Path, embedded: bool) -> None:
    cert, key = pems / "cert.pem", pems / "key.pem"
    if embedded:
        user = {"client-certificate-data": coded(cert), "client-key-data": coded(key)}
        cluster = {"certificate-authority-data": coded(cert)}
    else:
        user = {"client-certificate": str(cert), "client-key": os.path.relpath(key, tmp_path)}
        cluster = {"certificate-authority": str(cert)}
    found = read(kubeconfig(user=user, cluster=cluster), None)
    assert (found["certificate"], found["key"], found["ca"]) == (cert.read_text(), key.read_text(), cert.read_text())
    assert found["authorization"] is None


def test_tls_server_name_and_insecure_skip_tls_verify_are_read(kubeconfig: Files) -> None:
    found = read(kubeconfig(cluster={"tls-server-name": "inner", "insecure-skip-tls-verify": True}), None)
    assert (found["server_name"], found["insecure"]) == ("inner", True)


def test_exec_plugin_returns_a_token_with_an_expiry(kubeconfig: Files, tmp_path: Path) -> None:
    user = plugin(tmp_path, {"token": "made", "expirationTimestamp": "2030-01-01T00:00:00Z"})
    found = read(kubeconfig(user=user), None)
    assert (found["authorization"], found["expires"]) == ("Bearer made", 1893456000.0)


def test_exec_plugin_can_return_a_certificate(kubeconfig: Files, tmp_path: Path, pems: Path) -> None:
    cert, key = (pems / "cert.pem").read_text(), (pems / "key.pem").read_text()
    found = read(kubeconfig(user=plugin(tmp_path, {"clientCertificateData": cert, "clientKeyData": key})), None)
    assert (found["certificate"], found["key"], found["authorization"]) == (cert, key, None)


def test_another_context_can_be_chosen(kubeconfig: Files) -> None:
    contexts = [{"name": name, "context": {"cluster": "k", "user": name}} for name in ("c", "d")]
    users = [{"name": name, "user": {"token": name}} for name in ("c", "d")]
    path = kubeconfig(contexts=contexts, users=users)
    assert read(path, "d")["authorization"] == "Bearer d"
    assert read(path, None)["authorization"] == "Bearer c"


def test_first_of_several_files_takes_precedence_as_in_kubectl(kubeconfig: Files, tmp_path: Path) -> None:
    one = kubeconfig("one", user={"token": "one"})
    other = [{"name": "d", "context": {"cluster": "k", "user": "d"}}]
    two = kubeconfig("two", contexts=other, users=[{"name": "d", "user": {"token": "two"}}], **{"current-context": "d"})
    absent = str(tmp_path / "absent")
    assert read(f"{absent}:{one}:{two}", None)["authorization"] == "Bearer one"
    assert read(f"{absent}:{two}:{one}", None)["authorization"] == "Bearer two"
    assert read(f"{one}:{two}", "d")["authorization"] == "Bearer two"


@pytest.mark.parametrize(
    ("parts", "context", "kind", "words"),
    [
        pytest.param({"current-context": ""}, None, Invalid, "--context", id="no current context"),
        pytest.param({"contexts": None}, "c", Invalid, "kubeconfig", id="no contexts"),
        pytest.param({}, "absent", Invalid, "absent", id="a missing context"),
        pytest.param({"clusters": []}, None, Invalid, "kubeconfig", id="a missing cluster"),
        pytest.param(
            {"cluster": {"certificate-authority": "absent"}},
            None,
            Invalid,
            "`certificate-authority`",
            id="a missing CA file",
        ),
        pytest.param({"user": {"tokenFile": "absent"}}, None, Invalid, "`tokenFile`", id="a missing token file"),
        pytest.param({"cluster": {"certificate-authority-data": "%"}}, None, Invalid, "kubeconfig", id="no base64"),
        pytest.param({"users": "text"}, None, Invalid, "kubeconfig", id="users is a string"),
    ],
)
def test_error_for_an_unusable_kubeconfig_names_the_cause_but_not_the_token(
    kubeconfig: Files, parts: dict[str, Any], context: str | None, kind: type[Problem], words: str
) -> None:
    with pytest.raises(kind, match=words) as caught:
        read(kubeconfig(**parts), context)
    assert "t0ken" not in str(caught.value)


@pytest.mark.parametrize("text", ["just text", "a: [", "[]", "\x00"])
def test_file_that_is_not_a_kubeconfig_is_invalid(tmp_path: Path, text: str) -> None:
    (tmp_path / "config").write_text(text)
    with pytest.raises(Invalid, match="config"):
        read(str(tmp_path / "config"), None)


def test_error_for_a_missing_kubeconfig_names_the_flag_and_the_variable(tmp_path: Path) -> None:
    with pytest.raises(Invalid, match="--kubeconfig or KUBECONFIG"):
        read(str(tmp_path / "absent"), None)


@pytest.mark.parametrize(("status", "code"), [({"token": "t"}, 1), ({}, 0)])
def test_failed_exec_plugin_is_named_and_its_stderr_is_shown(
    kubeconfig: Files, tmp_path: Path, status: dict[str, Any], code: int, capfd: pytest.CaptureFixture[str]
) -> None:
    """The error is `Unavailable` because the plugin may succeed later."""
    with pytest.raises(Unavailable, match="exec plugin") as caught:
        read(kubeconfig(user=plugin(tmp_path, status, code=code, say="please log in")), None)
    assert sys.executable in str(caught.value)
    assert "please log in" in capfd.readouterr().err


# The endpoint


async def test_a_kubeconfig_becomes_an_endpoint(kubeconfig: Files, pems: Path) -> None:
    cert, key = pems / "cert.pem", pems / "key.pem"
    path = kubeconfig(
        user={"token": "t0ken", "client-certificate-data": coded(cert), "client-key-data": coded(key)},
        cluster={
            "server": "https://k.example.org/k8s/c-1/",
            "certificate-authority-data": coded(cert),
            "tls-server-name": "inner",
        },
    )
    found = await load(path, "c")
    assert (found.host, found.port, found.prefix, found.server_name) == ("k.example.org", 443, "/k8s/c-1", "inner")
    assert found.tls is not None
    assert found.tls.verify_mode == ssl.CERT_REQUIRED
    assert len(found.tls.get_ca_certs()) == 1
    assert found.credentials.header() == "Authorization: Bearer t0ken\r\n"


@pytest.mark.parametrize("server", ["k.example.org:6443", "ftp://k", "https://", "https://k:port", ""])
async def test_malformed_server_url_is_invalid(server: str, kubeconfig: Files) -> None:
    with pytest.raises(Invalid, match="`server`"):
        await load(kubeconfig(cluster={"server": server}))


async def test_plain_http_has_no_tls(kubeconfig: Files) -> None:
    """For example, `kubectl proxy` serves plain HTTP."""

    endpoint = await load(kubeconfig(cluster={"server": "http://[::1]:8001"}, users=None))
    assert (endpoint.host, endpoint.port, endpoint.tls, endpoint.credentials.header()) == ("::1", 8001, None, "")


async def test_a_real_server_is_reached_with_a_kubeconfig(server: Access, tmp_path: Path) -> None:
    client = Client(await load(str(server.kubeconfig(tmp_path / "config"))))
    try:
        assert b"APIVersions" in await ApiCluster(client).get_raw("/api")
    finally:
        await client.close()


# TLS


@pytest.mark.parametrize(
    ("found", "words"),
    [
        ({"ca": "key.pem"}, "certificate authority"),
        ({"certificate": "cert.pem", "key": "other.pem"}, "client certificate"),
        ({"certificate": "cert.pem", "key": "locked.pem"}, "client certificate"),
        ({"certificate": "cert.pem"}, "client certificate"),
        ({"certificate": "key.pem", "key": "key.pem"}, "client certificate"),
    ],
)
async def test_certificates_that_do_not_work_are_invalid(
    pems: Path, found: dict[str, str], words: str, kubeconfig: Files
) -> None:
    """An encrypted key must not make the process ask for a password."""
    user = {f"client-{key}": str(pems / name) for key, name in found.items() if key != "ca"}
    cluster = {"certificate-authority": str(pems / found["ca"])} if "ca" in found else {}
    with pytest.raises(Invalid, match=words):
        await load(kubeconfig(user=user, cluster=cluster))


async def test_insecure_skip_tls_verify_disables_certificate_and_host_name_checks(kubeconfig: Files) -> None:
    tls = (await load(kubeconfig(cluster={"insecure-skip-tls-verify": True}))).tls
    assert tls is not None
    assert (tls.check_hostname, tls.verify_mode) == (False, ssl.CERT_NONE)


# Renewal


class Resolver:
    """Replaces `resolve`, and returns scripted results."""

    def __init__(self, *answers: dict[str, Any] | Problem) -> None:
        self.answers = list(answers)
        self.runs = 0
        self.time = 1000.0
        self.gate = asyncio.Event()
        self.gate.set()

    async def ask(self, paths: str, context: str | None) -> dict[str, Any]:
        """Return the next result. The last one is repeated."""
        self.runs += 1
        await self.gate.wait()
        answer = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        if isinstance(answer, Problem):
            raise answer
        return answer

    def credentials(self, found: dict[str, Any]) -> Kubeconfig:
        """Credentials with these initial values."""
        return Kubeconfig("config", None, None, found, now=lambda: self.time, clock=lambda: self.time)


@pytest.fixture
def resolver(monkeypatch: pytest.MonkeyPatch) -> Resolver:
    """Replaces `resolve` for renewals."""
    made = Resolver({"authorization": "Bearer new"})
    monkeypatch.setattr(renewal, "resolve", made.ask)
    return made


async def test_concurrent_401_responses_share_one_renewal(resolver: Resolver) -> None:
    credentials = resolver.credentials({"authorization": "Bearer old"})
    refused = credentials.header()
    resolver.time += PACE
    assert all(await asyncio.gather(*(credentials.renew(refused) for _ in range(24))))
    assert resolver.runs == 1
    assert credentials.header() == "Authorization: Bearer new\r\n"
    assert await credentials.renew(refused)
    assert resolver.runs == 1


async def test_a_revoked_token_does_not_start_a_process_for_each_request(resolver: Resolver) -> None:
    resolver.answers = [{"authorization": "Bearer old"}]
    credentials = resolver.credentials({"authorization": "Bearer old"})
    for _ in range(50):
        resolver.time += 1
        assert not await credentials.renew(credentials.header())
    assert resolver.runs == 5


async def test_credentials_are_renewed_in_the_background_before_they_expire(resolver: Resolver) -> None:
    resolver.gate.clear()
    credentials = resolver.credentials({"authorization": "Bearer old", "expires": resolver.time + 3600})
    resolver.time += 3600 - 61
    credentials.header()
    assert resolver.runs == 0
    resolver.time += 2
    for _ in range(5):
        assert credentials.header() == "Authorization: Bearer old\r\n"
        await asyncio.sleep(0)
    assert resolver.runs == 1
    resolver.gate.set()
    assert await credentials.renew(None)
    assert credentials.header() == "Authorization: Bearer new\r\n"
    assert resolver.runs == 1


async def test_expired_credentials_are_not_used(resolver: Resolver) -> None:
    credentials = resolver.credentials({"authorization": "Bearer old", "expires": resolver.time + 10})
    resolver.time += 10
    assert credentials.header() is None
    await credentials.renew(None)
    assert credentials.header() == "Authorization: Bearer new\r\n"


async def test_failed_renewal_raises_for_waiting_requests_and_is_retried_later(resolver: Resolver) -> None:
    resolver.answers = [Unavailable("the plugin is ill"), {"authorization": "Bearer new"}]
    credentials = resolver.credentials({"authorization": "Bearer old", "expires": resolver.time + 100})
    resolver.time += 95
    credentials.header()
    with pytest.raises(Unavailable, match="ill"):
        await credentials.renew(None)
    await asyncio.sleep(0)
    assert credentials.header() == "Authorization: Bearer old\r\n"
    assert resolver.runs == 1
    resolver.time += PACE
    assert credentials.header() is None
    assert await credentials.renew(None)


async def test_new_client_certificate_counts_as_a_renewal(resolver: Resolver, pems: Path) -> None:
    new = {"certificate": (pems / "cert.pem").read_text(), "key": (pems / "key.pem").read_text()}
    resolver.answers = [new]
    tls = ssl.create_default_context()
    credentials = Kubeconfig("config", None, tls, {"certificate": "old"}, now=lambda: resolver.time, clock=lambda: resolver.time)
    resolver.time += PACE
    assert await credentials.renew("")
    resolver.time += PACE
    assert not await credentials.renew("")


async def test_cancelled_request_does_not_cancel_the_shared_renewal(resolver: Resolver) -> None:
    resolver.gate.clear()
    credentials = resolver.credentials({"authorization": "Bearer old"})
    resolver.time += PACE
    refused = credentials.header()
    first, second = (asyncio.ensure_future(credentials.renew(refused)) for _ in range(2))
    await asyncio.sleep(0)
    first.cancel()
    resolver.gate.set()
    assert await second
    assert first.cancelled() or first.cancelling()


@pytest.mark.parametrize("token", ["a\r\nX-Evil: b", "ä", "a\x00"])
def test_token_with_characters_that_a_header_cannot_contain_is_invalid(resolver: Resolver, token: str) -> None:
    with pytest.raises(Invalid) as caught:
        resolver.credentials({"authorization": f"Bearer {token}"})
    assert token not in str(caught.value)


# In a Pod


@pytest.fixture
def account(tmp_path: Path, pems: Path) -> Path:
    """The folder of a Pod's ServiceAccount token."""
    (tmp_path / "ca.crt").write_text((pems / "cert.pem").read_text())
    (tmp_path / "token").write_text("one\n")
    return tmp_path


def test_a_pod_finds_its_server_and_token(account: Path) -> None:
    found = in_cluster("10.0.0.1", 443, account)
    assert (found.host, found.port, found.credentials.header()) == ("10.0.0.1", 443, "Authorization: Bearer one\r\n")
    assert found.tls is not None
    assert len(found.tls.get_ca_certs()) == 1


async def test_precedence_is_flag_or_variable_then_pod_then_home_directory(
    account: Path, kubeconfig: Files, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("KUBECONFIG", raising=False)
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "10.0.0.1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", "6443")
    monkeypatch.setattr(config, "ACCOUNT", account)
    asked: list[str] = []

    async def resolver(paths: str, context: str | None) -> dict[str, Any]:
        asked.append(paths)
        return await resolve(kubeconfig(), None)

    monkeypatch.setattr(config, "resolve", resolver)
    monkeypatch.setattr(config, "in_cluster", lambda host, port: in_cluster(host, port, account))
    assert (await load()).host == "10.0.0.1"
    await load("named")
    await load(None, "context")
    monkeypatch.setenv("KUBECONFIG", "variable")
    await load()
    monkeypatch.delenv("KUBECONFIG")
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST")
    await load()
    assert asked == ["named", "~/.kube/config", "variable", "~/.kube/config"]


async def test_rotated_token_is_read_within_a_minute_or_after_a_401(account: Path) -> None:
    """The kubelet writes a new token long before the old one expires."""
    time = 0.0
    credentials = TokenFile(account / "token", lambda: time)
    credentials.header()
    (account / "token").write_text("two")
    time = REREAD - 1
    assert credentials.header() == "Authorization: Bearer one\r\n"
    time = REREAD
    assert credentials.header() == "Authorization: Bearer two\r\n"
    (account / "token").write_text("three")
    assert await credentials.renew("Authorization: Bearer two\r\n")
    assert credentials.header() == "Authorization: Bearer three\r\n"
    assert not await credentials.renew("Authorization: Bearer three\r\n")


def test_deleted_token_file_keeps_the_previous_token(account: Path) -> None:
    time = 0.0
    credentials = TokenFile(account / "token", lambda: time)
    credentials.header()
    (account / "token").unlink()
    time = REREAD
    assert credentials.header() == "Authorization: Bearer one\r\n"
    with pytest.raises(Unavailable, match="token"):
        TokenFile(account / "token").header()


def test_error_in_a_pod_without_a_token_says_to_mount_one(tmp_path: Path) -> None:
    with pytest.raises(Invalid, match="mount a ServiceAccount token"):
        in_cluster("10.0.0.1", 443, tmp_path)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_kubeconfig_may_have_a_byte_order_mark(kubeconfig: Files, encoding: str) -> None:
    """`kubectl config view --raw > config` writes UTF-16 in Windows PowerShell."""
    path = Path(kubeconfig())
    path.write_text(path.read_text(), encoding=encoding)
    assert read(str(path), None)["server"] == "https://k.example.org:6443"
