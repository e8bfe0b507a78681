"""The sign-in and the sessions of the shared console. Only headers name other hosts; every connection is to loopback."""

import re
import socket
from collections.abc import Iterator
from html import unescape

import httpx
import pytest
from joserfc import jwt
from joserfc.jwk import OctKey
from joserfc.util import json_b64encode
from yarl import URL

from copyhold.manager.cli.console import server
from copyhold.manager.cli.console.sign_in import SESSION_COOKIE, SIGN_IN_SECONDS
from tests.support.console import MARKUP
from tests.support.oidc import CLIENT, LIFETIME, SECRET, new_key
from tests.support.shared_console import ORIGIN, SharedConsole, sharing

PAGE = "/permits/shop/x?uid=1"
REFRESH = {"Copyhold-Refresh": "1"}
EVERY_ROUTE = [(method, re.sub(r"{.*?}", "x", path)) for method, path, _ in server.ROUTES]


@pytest.fixture
def shared(embedded, tmp_path, capfd) -> Iterator[SharedConsole]:
    """A confidential client. Its log must contain no token, and not its secret."""
    (tmp_path / "secret").write_text(f"{SECRET}\n")
    with sharing(embedded, secret_file=tmp_path / "secret") as console:
        yield console
    log = "".join(capfd.readouterr())
    assert not [each for each in (SECRET, *console.provider.issued) if each in log]


def refused(shared: SharedConsole, browser: httpx.Client | None = None, callback: str = "") -> str:
    """The page after a sign-in that must create no session."""
    browser = browser or shared.browser()
    response = browser.get(callback or shared.callback(browser, "alice", PAGE))
    assert response.status_code in (403, 503)
    assert SESSION_COOKIE not in browser.cookies
    return unescape(response.text)


def has_session(browser: httpx.Client) -> bool:
    """Whether an open page still updates."""
    return browser.get("/missing", headers=REFRESH).status_code != 401


def test_a_link_from_another_site_leads_through_the_provider_to_its_page(shared) -> None:
    browser = shared.browser()
    browser.headers.update({"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "document"})
    query = URL(browser.get(PAGE).headers["Location"]).query
    assert (query["scope"], query["redirect_uri"]) == ("openid email profile", f"{ORIGIN}/oidc/callback")
    response = browser.get(shared.callback(browser, "alice", PAGE))
    assert response.headers["Location"] == PAGE
    value, *attributes = response.headers["Set-Cookie"].split("; ")
    (age,) = (each for each in attributes if each.startswith("Max-Age="))
    assert re.fullmatch(r"__Host-copyhold-session=[\w-]{43}", value)
    assert set(attributes) == {"HttpOnly", "Secure", "SameSite=Lax", "Path=/", age}
    assert 0 < int(age.partition("=")[2]) <= LIFETIME
    assert "alice" in browser.get(PAGE).text


@pytest.mark.parametrize(
    ("claims", "text"),
    [
        ({"iss": "https://other.example"}, "`iss`.*--oidc-issuer"),
        ({"iss": None}, "`iss`"),
        ({"aud": "other"}, "`aud`.*--oidc-client-id"),
        ({"aud": [CLIENT, "other"], "azp": "other"}, "`azp`"),
        ({"nonce": "other"}, "`nonce`.*another sign-in"),
        ({"nonce": None}, "`nonce`"),
        ({"sub": None}, "`sub`"),
        ({"exp": None}, "`exp`"),
        ({"exp": 1}, "`exp`.*clocks"),
        ({"nbf": 2**40}, "`nbf`.*clocks"),
    ],
)
def test_a_token_with_a_wrong_claim_is_not_sent_to_the_api_server(shared, claims: dict, text: str) -> None:
    shared.provider.claims = claims
    page = refused(shared)
    assert re.search(text, page)
    assert URL(re.search('id="sign-in".*href="(.*?)"', page)[1]).query["next"] == PAGE
    assert shared.gateway.requests == []


def test_a_token_needs_the_signature_of_a_current_key(shared) -> None:
    provider, old = shared.provider, shared.provider.key
    shared.signed_in("alice")
    provider.key = new_key()
    shared.signed_in("alice")
    header = {"alg": "ES256", "kid": provider.key.kid}
    for provider.sign in (
        lambda claims: jwt.encode(header | {"kid": old.kid}, claims, old),
        lambda claims: jwt.encode(header, claims, old),
        lambda claims: jwt.encode(header | {"alg": "HS256"}, claims, OctKey.import_key(SECRET)),
        lambda claims: f"{json_b64encode(header | {'alg': 'none'}).decode()}.{json_b64encode(claims).decode()}.",
        lambda claims: f"{json_b64encode({'alg': []}).decode()}.{json_b64encode(claims).decode()}.é",
        lambda _: "not a JSON Web Token",
    ):
        assert "no valid signature" in refused(shared)


def test_a_callback_works_once_in_time_and_only_in_its_browser(shared) -> None:
    """Otherwise a link could sign a reviewer in as the author of the link."""
    browser, other = shared.browser(), shared.browser()
    first, second, foreign = (URL(shared.callback(each, "alice")) for each in (browser, browser, other))
    for state in ("", "guess", "é", first.query["state"][:-8]):
        assert "did not start this sign-in" in refused(shared, browser, str(first.update_query(state=state)))
    assert "another browser" in refused(shared, browser, str(foreign))
    assert "another browser" in refused(shared, shared.browser(), str(first))
    assert "invalid_grant" in refused(shared, browser, str(first.update_query(code=foreign.query["code"])))
    assert "another provider" in refused(shared, browser, str(first.update_query(iss="https://other.example")))
    assert browser.get(str(first)).status_code == 303
    del browser.cookies[SESSION_COOKIE]
    assert "invalid_grant" in refused(shared, browser, str(first))
    shared.clock.ahead = SIGN_IN_SECONDS + 1
    assert "took too long" in refused(shared, browser, str(second))


def test_the_providers_description_is_shown_as_text_only_to_the_browser_of_the_sign_in(shared) -> None:
    """Any site can write the query of a callback, but does not know this browser's state."""
    browser = shared.browser()
    callback = URL(shared.callback(browser, "alice"))
    denied = str(callback.update_query(error="access_denied", error_description=MARKUP))
    assert re.search(r"\(access_denied\).*the provider reports: .*onerror", refused(shared, browser, denied))
    assert "<script>" not in browser.get(denied).text
    assert "onerror" not in refused(shared, shared.browser(), denied)
    assert "onerror" not in refused(shared, browser, str(callback.update_query(error=MARKUP)))


def test_the_user_can_choose_an_account_after_a_sign_out_or_a_refusal(shared) -> None:
    def prompt() -> str | None:
        return URL(browser.get(PAGE).headers["Location"]).query.get("prompt")

    browser = shared.signed_in("alice")
    browser.post("/sign-out")
    assert prompt() == "login"
    browser.get(shared.callback(browser, "bob"))
    shared.clock.ahead = LIFETIME + 1
    assert prompt() is None
    browser.get(str(URL(shared.callback(browser, "bob")).update_query(error="access_denied")))
    assert prompt() == "login"


def test_the_cookies_of_other_applications_do_not_matter(shared) -> None:
    browser = shared.signed_in("alice")
    others = "".join(f"other{number}={'x' * 4000}; " for number in range(15))
    browser.headers["Cookie"] = f'{others}json={{"a": [1, 2]}}; {SESSION_COOKIE}={browser.cookies[SESSION_COOKIE]}'
    assert "alice" in browser.get(PAGE).text


@pytest.mark.parametrize("target", ["//evil.example", "https://evil.example", "/\\evil.example"])
def test_a_sign_in_returns_only_to_a_local_path(shared, target: str) -> None:
    browser, start = shared.browser(), str(URL("/oidc/sign-in").with_query(next=target))
    assert browser.get(shared.callback(browser, "alice", start)).headers["Location"] == "/"
    assert browser.get(start).headers["Location"] == "/"


def test_sessions_continue_while_the_provider_is_down(shared) -> None:
    alice, bob = shared.signed_in("alice"), shared.browser()
    for path in ("/token", "/keys"):
        shared.provider.down = (path,)
        assert "provider is not available" in refused(shared, bob)
    shared.provider.down, shared.clock.ahead = ("/.well-known/openid-configuration",), 61
    assert "provider is not available" in refused(shared, bob, PAGE)
    shared.provider.down = ()
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        shared.provider.configuration = {"token_endpoint": f"http://127.0.0.1:{closed.getsockname()[1]}"}
        assert "no connection" in refused(shared, bob)
    assert has_session(alice)
    assert bob.get("/healthz", headers={"Host": "10.0.0.7:8080"}).status_code == 200
    shared.provider.configuration, shared.clock.ahead = {}, 122
    assert bob.get(shared.callback(bob, "bob")).status_code == 303


@pytest.mark.parametrize(
    ("configuration", "text"),
    [
        ({"issuer": "https://other.example"}, "names itself 'https://other.example'"),
        ({"jwks_uri": None}, "has no OpenID configuration"),
        ({"authorization_endpoint": "javascript:alert(1)"}, "use HTTPS"),
    ],
)
def test_a_wrong_configuration_of_the_provider_starts_no_sign_in(shared, configuration: dict, text: str) -> None:
    shared.provider.configuration = configuration
    assert text in refused(shared, callback=PAGE)


def test_a_rotated_secret_needs_no_restart(shared, tmp_path) -> None:
    """This provider expects the secret in the form, and quotes the form in its error."""
    shared.provider.secret, shared.provider.secret_in = "rotated", "form"
    page = refused(shared)
    assert "invalid_client); check --oidc-client-id and --oidc-client-secret-file" in page
    assert SECRET not in page
    (tmp_path / "secret").write_text("rotated")
    shared.signed_in("alice")


def test_the_access_token_can_be_sent_instead(embedded) -> None:
    with sharing(embedded, forward="access", scopes=("api://kubernetes/user",)) as shared:
        assert URL(shared.browser().get("/").headers["Location"]).query["scope"] == "openid api://kubernetes/user"
        assert "API server does not accept the token" in refused(shared)
        shared.gateway.accepts = "access_token"
        browser = shared.signed_in("alice")
        assert has_session(browser)
        shared.clock.ahead = LIFETIME // 2 + 1
        assert not has_session(browser)
        for token in (None, "x\r\nImpersonate-User: bob"):
            shared.provider.tokens = {"access_token": token}
            assert "no valid access token" in refused(shared)


def test_no_page_is_served_without_a_session(shared) -> None:
    browser = shared.browser()
    browser.headers["Cookie"] = f"{SESSION_COOKIE}=guess"
    for method, path in EVERY_ROUTE:
        assert browser.request(method, path).status_code == (401 if method == "POST" else 303)
        for headers in (REFRESH, {"Sec-Fetch-Site": "same-origin"}):
            assert browser.request(method, path, headers=headers).status_code == 401
    assert shared.gateway.requests == []


def test_every_route_refuses_a_cross_origin_request(shared) -> None:
    """SameSite=Lax still sends the cookie from a page of a sibling domain."""
    browser = shared.signed_in("alice")
    for headers in (
        {"Host": "evil.example"},
        {"Origin": "https://evil.copyhold.example"},
        {"Origin": ORIGIN.replace("https", "http")},
        {"Origin": "null"},
        {"Sec-Fetch-Site": "same-site", "Sec-Fetch-Dest": "script"},
        {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "iframe"},
    ):
        for method, path in (*EVERY_ROUTE, ("POST", "/sign-out")):
            assert browser.request(method, path, headers=headers).status_code == 403, (headers, path)
    assert browser.get("/?as=bob").status_code == 403
    del browser.headers["Origin"]
    assert browser.post("/sign-out").status_code == 403
    assert browser.get("/sign-out").status_code == 404
    assert has_session(browser)


def test_a_session_ends_by_sign_out_expiry_or_refusal(shared, monkeypatch) -> None:
    monkeypatch.setattr("copyhold.manager.cli.console.viewer.HEARTBEAT_SECONDS", 0)
    browser = shared.signed_in("alice")
    cookie = f"{SESSION_COOKIE}={browser.cookies[SESSION_COOKIE]}"
    assert "You have signed out" in browser.post("/sign-out").text
    assert SESSION_COOKIE not in browser.cookies
    browser.headers["Cookie"] = cookie
    assert not has_session(browser)

    browser = shared.signed_in("admin")
    shared.clock.ahead = LIFETIME + 1
    assert not has_session(browser)

    browser, shared.gateway.accepts = shared.signed_in("alice"), "nothing"
    assert "Your session has ended" in browser.get("/").text
    shared.gateway.accepts = "id_token"
    assert not has_session(browser)


def test_least_recently_used_session_is_evicted(embedded) -> None:
    with sharing(embedded, limit=2) as shared:
        alice, bob = shared.signed_in("alice"), shared.signed_in("bob")
        shared.callback(shared.browser(), "mallory")
        assert has_session(bob)
        assert has_session(alice)
        carol = shared.signed_in("carol")
        assert [has_session(each) for each in (alice, bob, carol)] == [True, False, True]


def test_a_page_lists_the_groups_that_the_api_server_sees(shared) -> None:
    assert "<li>system:authenticated</li>" in shared.signed_in("alice").get(PAGE).text
