"""The settings of a receiver, and one request to it."""

import traceback
from datetime import UTC, datetime, timedelta

import pytest

from copyhold.apis.problems import Invalid, Unavailable
from copyhold.manager.permits.notifications.receiver import parse_receiver
from copyhold.manager.transport import pki
from copyhold.manager.transport.webhook import post
from tests.support.receiver import PATH, TOKEN, WRITTEN_KEY, Receiver, receiver_secret

URL = f"https://127.0.0.1/{TOKEN}"


@pytest.mark.parametrize(
    ("fields", "problem"),
    [
        ({"url": ""}, "`url` is missing"),
        ({"url": f"ftp://127.0.0.1/{TOKEN}"}, "`url` is invalid"),
        ({"url": f"https://127.0.0.1:{TOKEN}/"}, "`url` is invalid"),
        ({"url": f"{URL}\nHost: other"}, "`url` is invalid"),
        ({"proxy": TOKEN}, "`proxy` is invalid"),
        ({"format": TOKEN}, "`format` is invalid"),
        ({"key": ""}, "`key` is missing"),
        ({"key": TOKEN}, "`key` is invalid"),
        ({"key": "whsec_c2hvcnQ=", "format": "slack"}, "`key` is invalid"),
        ({"previousKey": TOKEN}, "`previousKey` is invalid"),
        ({"events": TOKEN}, "`events` is invalid"),
        ({"remindAfter": TOKEN}, "`remindAfter` is invalid"),
        ({"mention": TOKEN, "format": "teams"}, "`mention` is invalid"),
        ({"ca.crt": TOKEN}, "`ca.crt` is invalid"),
        ({"ca.crt": "\u00e4"}, "`ca.crt` is invalid"),
    ],
)
def test_a_malformed_secret_is_reported_by_field_and_without_its_value(fields: dict[str, str], problem: str) -> None:
    """The values are credentials."""
    with pytest.raises(Invalid, match=f"^Secret system/hook: {problem}: set it to") as caught:
        parse_receiver(receiver_secret("hook", **{"url": URL, "key": WRITTEN_KEY} | fields), "system/hook")
    assert TOKEN not in str(caught.value)


def test_slack_needs_only_a_url() -> None:
    """The value ends with a newline, as it does when it comes from a file or from `echo`."""
    receiver = parse_receiver(receiver_secret("hook", url=f"{URL}\n", format="slack\n"), "system/hook")
    assert (receiver.url, receiver.format, receiver.keys, TOKEN in repr(receiver)) == (URL, "slack", (), False)


async def send(server: Receiver, seconds: float = 60, **fields: str) -> tuple[int, str]:
    """Post an empty object with the settings of a Secret."""
    receiver = parse_receiver(server.secret("hook", **fields), "system/hook")
    return await post(receiver.url, b"{}", {}, tls=receiver.tls, proxy=receiver.proxy, seconds=seconds)


async def test_a_redirect_is_not_followed() -> None:
    with Receiver().listen() as server:
        server.respond = lambda _request: (307, {"Location": "/elsewhere", "Retry-After": "7"})
        assert (await send(server), [request.path for request in server.requests]) == ((307, "7"), [PATH])


async def test_a_proxy_gets_the_request() -> None:
    with Receiver() as server, Receiver().listen() as proxy:
        await send(server, proxy=proxy.address)
        assert [request.path for request in proxy.requests] == [server.url]


async def test_a_private_ca_is_trusted_only_if_the_secret_has_it() -> None:
    now, day = datetime.now(UTC), timedelta(days=1)
    authority = pki.authority("private", now, day)
    pair = pki.issue(authority, "receiver", ["127.0.0.1"], now, day)
    with Receiver(pki.serving(pair.certificate, pair.key)).listen() as server:
        with pytest.raises(Unavailable, match="certificate is not trusted"):
            await send(server)
        assert await send(server, 60, **{"ca.crt": authority.certificate}) == (200, "")


@pytest.mark.parametrize(("slow", "problem"), [(False, "Connection refused"), (True, "no response within")])
async def test_an_error_contains_no_part_of_the_url(slow: bool, problem: str) -> None:
    with Receiver() as server:
        if slow:
            server.respond = server.listen().hang
        with pytest.raises(Unavailable, match=problem) as caught:
            await send(server, 0.05 if slow else 60)
    text = "".join(traceback.format_exception(caught.value, limit=0))
    assert TOKEN not in text
    assert "127.0.0.1" not in text
