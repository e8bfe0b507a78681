"""Which requests the console refuses. Only headers name other hosts; every connection is to loopback."""

import re

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.cli.console.server import ROUTES, serving

STATIC = "/static/console.js"
EVERY_ROUTE = [(method, re.sub(r"{.*?}", "x", path)) for method, path, _ in ROUTES] + [("GET", STATIC)]


@pytest.mark.parametrize(
    ("header", "value"),
    [
        ("Cookie", ""),
        ("Cookie", "copyhold-console=guess"),
        ("Cookie", 'copyhold-console="\\351"'),
        ("Host", "evil.example:{port}"),
        ("Host", "127.0.0.1.evil.example:{port}"),
        ("Host", "127.0.0.1"),
        ("Origin", "http://evil.example"),
        ("Origin", "http://127.0.0.1:1"),
        ("Origin", "https://127.0.0.1:{port}"),
        ("Origin", "null"),
        ("Sec-Fetch-Site", "same-site"),
        ("Sec-Fetch-Site", "cross-site"),
    ],
)
async def test_every_route_refuses_a_cross_origin_request(served, header: str, value: str) -> None:
    """With DNS rebinding, the Origin header matches the attacker's Host header, so both are checked."""
    port = served.client.base_url.port
    headers = {"Host": f"127.0.0.1:{port}"} | {header: value.format(port=port)}
    for method, path in EVERY_ROUTE:
        response = await served.client.request(method, path, headers={"Origin": f"http://{headers['Host']}"} | headers)
        assert (response.status_code, response.headers["Content-Type"]) == (403, "text/plain; charset=utf-8"), path
    assert (await served.client.get(STATIC)).status_code == 200


async def test_a_write_needs_an_origin_and_no_other_user_can_be_selected(served) -> None:
    """Only `copyhold up` lets the browser switch between users."""
    assert "Origin" in (await served.client.post("/permits/shop/x")).text
    assert (await served.client.get("/?as=alice")).status_code == 403


async def test_a_token_works_once(served) -> None:
    client, (used,) = served.client, served.printed
    assert (await client.get(used)).status_code == 303
    client.cookies.clear()
    for address in ("/?token=", "/?token=é", used, used):
        assert (await client.get(address)).status_code == 403
    assert not client.cookies
    _, new = served.printed
    assert (await client.get(new, headers={"Host": "evil.example"})).status_code == 403
    response = await client.get(new)
    assert response.headers["Location"] == client.base_url.path
    assert {"HttpOnly", "SameSite=Strict", f"Path={client.base_url.path[:-1]}"} <= set(response.headers["Set-Cookie"].split("; "))
    assert new.split("=")[1] not in response.headers["Set-Cookie"]


async def test_every_response_has_the_strict_content_security_policy(served) -> None:
    for path in (STATIC, "/missing", "/?token=wrong"):
        policy = (await served.client.get(path)).headers["Content-Security-Policy"]
        sources = dict(each.split(" ", 1) for each in policy.split("; "))
        assert sources["default-src"] == sources["frame-ancestors"] == "'none'"
        assert set(sources.values()) == {"'none'", "'self'"}


async def test_a_port_in_use_is_reported_with_the_remedy(served) -> None:
    with pytest.raises(Invalid, match="choose another --port"):
        await serving({}, print, served.client.base_url.port).__aenter__()
