"""The `oidc` auth provider against a mock issuer that rotates its refresh token."""

import asyncio
import json
import time
from base64 import b64decode, urlsafe_b64encode
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from ssl import SSLContext
from typing import Any
from urllib.parse import parse_qsl

import pytest
import yaml

from copyhold.apis.problems import Invalid, Problem, Unavailable
from copyhold.manager.common.yaml_reader import document
from copyhold.manager.kube.config import load
from tests.manager.kube.auth.setting import CANARY, OTHER, ROOT, Ask, Setting, encoded, shown
from tests.support.charts import Answer, Request, served
from tests.support.proxies import forward_proxy

DISCOVERY = "/.well-known/openid-configuration"


def jwt(expiry: float) -> str:
    """An ID token that contains the canary."""
    return f"{CANARY}.{urlsafe_b64encode(json.dumps({'exp': expiry}).encode()).decode().rstrip('=')}.{CANARY}"


FRESH = jwt(time.time() + 86400)
ACCEPTED = {"authorization": f"Bearer {FRESH}"}


def as_json(status: int = 200, **body: Any) -> Answer:
    """A JSON response."""
    return Answer(status, json.dumps(body).encode(), {"Content-Type": "application/json"})


@dataclass
class Issuer:
    """An issuer that accepts each refresh token once.

    It expects `secret` in the header. Without a secret, it expects `client_id` in the form.
    """

    port: int = 0
    secret: str = ""
    forms: list[dict[str, str]] = field(default_factory=list)
    special: dict[str, Answer] = field(default_factory=dict)
    refreshes: int = 0

    def __call__(self, request: Request) -> Answer:
        form = dict(parse_qsl(request.rfile.read(int(request.headers.get("Content-Length", 0))).decode()))
        self.forms += [form] if form else []
        if request.path in self.special:
            return self.special[request.path]
        if request.command == "GET":
            return as_json(token_endpoint=f"https://{request.headers['Host']}/token")
        login = b64decode(request.headers.get("Authorization", "")[6:]).decode()
        if not (login == f"cli:{self.secret}" if self.secret else form.get("client_id") == "cli"):
            return as_json(401, error="invalid_client")
        if form["refresh_token"] != f"{CANARY}-{self.refreshes}":
            return as_json(400, error="invalid_grant", error_description=form["refresh_token"])
        self.refreshes += 1
        return as_json(access_token="a", id_token=FRESH, refresh_token=f"{CANARY}-{self.refreshes}")

    def user(self, changes: dict[str, Any] | None = None) -> dict[str, Any]:
        """A user whose ID token has expired."""
        config = {
            "idp-issuer-url": f"https://127.0.0.1:{self.port}/",
            "idp-certificate-authority-data": encoded(ROOT.certificate),
            "client-id": "cli",
            "id-token": jwt(1),
            "refresh-token": f"{CANARY}-0",
        } | (changes or {})
        return {"auth-provider": {"name": "oidc", "config": {key: value for key, value in config.items() if value}}}


@pytest.fixture
def issuer(tls: SSLContext) -> Iterator[Issuer]:
    """The issuer, served over TLS."""
    mock = Issuer()
    with served(mock, tls) as host:
        mock.port = host.port
        yield mock


def saved(path: str) -> dict[str, str]:
    """The provider's settings in the file."""
    return dict(yaml.safe_load(Path(path).read_text())["users"][0]["user"]["auth-provider"]["config"])


@pytest.mark.parametrize("secret", ["", CANARY])
async def test_an_expired_token_is_refreshed_once_and_saved(setting: Setting, issuer: Issuer, ask: Ask, secret: str) -> None:
    """A public client has no secret. The kubeconfig is a symlink, and must remain one."""
    issuer.secret = secret
    target, link = setting.config(issuer.user({"client-secret": secret})), setting.folder / "link"
    link.symlink_to(target)
    assert [await ask(f"{setting.file('empty', '')}:{link}") for _ in range(2)] == [ACCEPTED, ACCEPTED]
    assert issuer.refreshes == 1
    assert (
        saved(target)
        == issuer.user({"client-secret": secret, "id-token": FRESH, "refresh-token": f"{CANARY}-1"})["auth-provider"]["config"]
    )


async def test_saving_the_tokens_changes_no_other_value(setting: Setting, issuer: Issuer, copyhold: Ask, ask: Ask) -> None:
    """kubectl reads some unquoted values differently from PyYAML, and cannot load a file with a value of the wrong type."""
    path = Path(setting.config(issuer.user()))
    other = "- {name: '1234e56', user: {username: 'y', password: 1:30, token: \"0o7\", as: 2001-01-01, as-uid: =}}"
    written = yaml.safe_dump(yaml.safe_load(await asyncio.to_thread(path.read_text))) + f"{other}\npreferences: {{colors: y}}\n"
    await asyncio.to_thread(path.write_text, written)
    assert [await copyhold(str(path)), await ask(str(path))] == [ACCEPTED, ACCEPTED]
    before, after = (document(text, 1 << 20) for text in (written, await asyncio.to_thread(path.read_text)))
    assert (after["users"][1], after["preferences"]) == (before["users"][1], {"colors": True})


async def test_concurrent_clients_use_the_refresh_token_once(setting: Setting, issuer: Issuer, copyhold: Ask) -> None:
    """The controller loads its kubeconfig twice, and issuers end the session if a refresh token is reused."""
    path = setting.config(issuer.user())
    assert await asyncio.gather(copyhold(path), copyhold(path)) == [ACCEPTED, ACCEPTED]
    assert issuer.refreshes == 1


@pytest.mark.parametrize("file", ["roots", "idp.crt"])
async def test_the_issuer_is_verified_by_the_system_or_a_file(setting: Setting, issuer: Issuer, ask: Ask, file: str) -> None:
    """`roots` is the system's bundle."""
    path = setting.file(file, ROOT.certificate)
    user = issuer.user({"idp-certificate-authority-data": None, "idp-certificate-authority": file != "roots" and path})
    assert await ask(setting.config(user)) == ACCEPTED


@pytest.mark.parametrize("authority", [None, encoded(OTHER.certificate)], ids=["system", "other CA"])
async def test_an_untrusted_issuer_receives_nothing(setting: Setting, issuer: Issuer, authority: str | None) -> None:
    """The cluster's CA and its `insecure-skip-tls-verify` do not apply to the issuer."""
    path = setting.config(issuer.user({"idp-certificate-authority-data": authority}), {"insecure-skip-tls-verify": True})
    with pytest.raises(Unavailable, match=r"not trusted.*idp-certificate-authority"):
        await load(path)
    assert issuer.forms == []


@pytest.mark.parametrize(("scheme", "method"), [("http", "CONNECT"), ("socks5", "SOCKS")])
async def test_the_issuer_is_reached_through_https_proxy(
    setting: Setting, issuer: Issuer, ask: Ask, monkeypatch: pytest.MonkeyPatch, scheme: str, method: str
) -> None:
    """The cluster is on loopback, so it is not proxied."""
    async with forward_proxy(b"me:secret") as proxy:
        monkeypatch.setenv("HTTPS_PROXY", f"{scheme}://me:secret@127.0.0.1:{proxy.port}")
        assert await ask(setting.config(issuer.user({"idp-issuer-url": f"https://idp.example.test:{issuer.port}"}))) == ACCEPTED
    assert set(proxy.asked) == {f"{method} idp.example.test"}


@pytest.mark.parametrize(
    ("url", "authority", "words"),
    [
        ("http://me:{0}@127.0.0.1:{1}", {}, "responded with status 407"),
        ("socks5://me:{0}@127.0.0.1:{1}", {}, "requires a valid user name and password"),
        ("socks5://me:{0}@127.0.0.1:1", {}, "no connection to the proxy"),
        ("http://me:{0}@127.0.0.1:1", {}, "no connection to .* the proxy"),
        ("socks5://me:secret@127.0.0.1:{1}", {"idp-certificate-authority-data": None}, "not trusted.*idp-certificate-authority"),
        ("http://me:secret@127.0.0.1:{1}", {"idp-certificate-authority-data": None}, "not trusted.*idp-certificate-authority"),
    ],
)
async def test_a_failure_behind_a_proxy_names_its_cause(
    setting: Setting, issuer: Issuer, monkeypatch: pytest.MonkeyPatch, url: str, authority: dict, words: str
) -> None:
    async with forward_proxy(b"me:secret") as proxy:
        monkeypatch.setenv("HTTPS_PROXY", url.format(CANARY, proxy.port))
        with pytest.raises(Unavailable, match=words) as caught:
            await load(setting.config(issuer.user({"idp-issuer-url": f"https://idp.example.test:{issuer.port}"} | authority)))
    assert CANARY not in shown(caught.value)


async def test_redirects_on_the_issuer_are_followed(setting: Setting, issuer: Issuer, ask: Ask) -> None:
    issuer.special = {DISCOVERY: Answer(302, headers={"Location": "/a"}), "/token": Answer(307, headers={"Location": "/b"})}
    assert await ask(setting.config(issuer.user())) == ACCEPTED


async def test_refresh_token_is_not_sent_without_tls_or_to_another_server(
    setting: Setting, issuer: Issuer, tls: SSLContext
) -> None:
    with served(issuer) as plain, served(issuer, tls) as other:
        for special in (
            {DISCOVERY: as_json(token_endpoint=f"http://127.0.0.1:{plain.port}/token")},
            {DISCOVERY: Answer(302, headers={"Location": f"http://127.0.0.1:{plain.port}/"})},
            {"/token": Answer(307, headers={"Location": f"https://127.0.0.1:{other.port}/x"})},
        ):
            issuer.special = special
            with pytest.raises(Invalid, match="idp-issuer-url"):
                await load(setting.config(issuer.user()))
    assert plain.asked == other.asked == []


async def test_a_rotated_refresh_token_is_saved_without_an_id_token(setting: Setting, issuer: Issuer) -> None:
    """The old refresh token is no longer valid."""
    issuer.special = {"/token": as_json(refresh_token="new")}
    path = setting.config(issuer.user())
    with pytest.raises(Invalid, match="scope `openid`"):
        await load(path)
    assert saved(path)["refresh-token"] == "new"


@pytest.mark.parametrize(
    ("changes", "special", "kind", "words"),
    [
        ({"refresh-token": None}, {}, Invalid, "no `refresh-token`; log in again"),
        ({"refresh-token": None, "id-token": CANARY}, {}, Invalid, "log in again"),
        ({"refresh-token": CANARY}, {}, Invalid, "status 400, invalid_grant"),
        ({"client-id": None}, {}, Invalid, "client-id` is missing"),
        ({"idp-issuer-url": f"http://{CANARY}@idp.example.test"}, {}, Invalid, "use HTTPS"),
        ({"idp-certificate-authority-data": encoded(CANARY)}, {}, Invalid, "no PEM certificate"),
        ({}, {DISCOVERY: Answer(404, CANARY.encode())}, Invalid, "no OpenID configuration"),
        ({}, {DISCOVERY: Answer(302, headers={"Location": DISCOVERY})}, Invalid, "redirects too often"),
        ({}, {"/token": as_json(400, error=CANARY)}, Invalid, "status 400"),
        ({}, {"/token": Answer(200, CANARY.encode())}, Invalid, "refused by the issuer"),
        ({}, {"/token": Answer(503, CANARY.encode())}, Unavailable, "status 503"),
        ({}, {"/token": Answer(200, CANARY.encode(), {"Content-Length": "99"})}, Unavailable, "no valid HTTP response"),
        ({}, {"/token": as_json(id_token=f"{CANARY}\nx")}, Invalid, "line break"),
    ],
)
async def test_a_failed_refresh_quotes_no_token(
    setting: Setting, issuer: Issuer, changes: dict[str, Any], special: dict[str, Answer], kind: type[Problem], words: str
) -> None:
    issuer.special = special
    path = setting.config(issuer.user(changes))
    with pytest.raises(kind, match=f"{path}: user 'u': .*{words}") as caught:
        await load(path)
    assert CANARY not in shown(caught.value)
