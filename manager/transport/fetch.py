"""Sends one request with aiohttp, to a server that is not an API server. It follows no redirect."""

import os
import ssl
from collections.abc import Mapping

import aiohttp
import aiohttp_socks
from yarl import URL

from copyhold.apis.problems import Unavailable
from copyhold.manager.transport.agent import USER_AGENT
from copyhold.manager.transport.endpoint import Response
from copyhold.manager.transport.proxy import Proxy, Url, authority
from copyhold.manager.transport.tunnel import Refused, socks_options, socks_refusal

TIMEOUT = 30.0
MAX_RESPONSE = 1 << 20  # bytes

_SOCKS_ERRORS = (aiohttp_socks.ProxyError, aiohttp_socks.ProxyConnectionError, aiohttp_socks.ProxyTimeoutError, Refused)


class Untrusted(Unavailable):
    """The server's certificate could not be verified."""


async def fetch(url: Url, tls: ssl.SSLContext, proxy: Proxy | None, headers: Mapping[str, str], body: bytes | None) -> Response:
    """Send a GET, or a POST if there is a body. Raises Unavailable, which quotes neither the request nor the response.

    As in kubectl, `tls` also verifies an https:// proxy.
    """
    try:
        return await _send(url, tls, proxy, headers, body)
    except (aiohttp.ClientError, OSError, ValueError, *_SOCKS_ERRORS) as error:
        problem = _describe(error, url, proxy)
    # Raised outside the handler: the log prints an exception's context, and aiohttp's errors quote the response.
    raise problem


async def _send(url: Url, tls: ssl.SSLContext, proxy: Proxy | None, headers: Mapping[str, str], body: bytes | None) -> Response:
    connector = aiohttp_socks.ProxyConnector(**socks_options(proxy)) if proxy and proxy.socks else None
    http_proxy = proxy.url if proxy and not proxy.socks else None
    async with (
        aiohttp.ClientSession(connector=connector, timeout=aiohttp.ClientTimeout(TIMEOUT)) as session,
        session.request(
            "GET" if body is None else "POST",
            _as_url(url),
            data=body,
            headers={"User-Agent": USER_AGENT, **headers},
            ssl=tls,
            proxy=_as_url(http_proxy) if http_proxy else None,
            proxy_headers={"Proxy-Authorization": http_proxy.basic} if http_proxy and http_proxy.basic else None,
            allow_redirects=False,
        ) as response,
    ):
        content = bytearray()
        async for piece in response.content.iter_any():
            content += piece
            if len(content) > MAX_RESPONSE:
                raise aiohttp.ClientPayloadError
        return Response(response.status, list(response.raw_headers), bytes(content))


def _as_url(url: Url) -> URL:
    """The URL without its credentials."""
    query = f"?{url.query}" if url.query else ""
    return URL(f"{url.scheme}://{authority(url.host, url.port)}{url.path}{query}", encoded=True)


def _describe(error: BaseException, url: Url, proxy: Proxy | None) -> Unavailable:
    server = authority(url.host, url.port)
    peer = f"{server} through {proxy}" if proxy else server
    match error.__cause__ if isinstance(error.__cause__, ssl.SSLError) else error:
        case ssl.SSLCertVerificationError(verify_message=why):
            return Untrusted(f"the certificate of {peer} is not trusted: {why}; check the certificate authority")
        case TimeoutError() | aiohttp_socks.ProxyTimeoutError():
            return Unavailable(f"{peer} did not respond within {TIMEOUT:g} s; try again later")
        case aiohttp_socks.ProxyError(error_code=code) if proxy:
            return Unavailable(f"no connection to {server}: {proxy} {socks_refusal(proxy, code, str(error))}")
        case Refused():
            return Unavailable(f"no connection to {server}: {proxy} {error}")
        case aiohttp.ClientHttpProxyError(status=status):
            remedy = "check the credentials in its URL, and that it allows and can reach the server"
            return Unavailable(f"no connection to {server}: {proxy} responded with status {status}; {remedy}")
        case ssl.SSLError():
            return Unavailable(f"no connection to {peer}: the TLS handshake failed; check the scheme and the port")
        case aiohttp.ClientConnectorDNSError():
            return Unavailable(f"no connection to {proxy or server}: the host name cannot be resolved")
        case aiohttp_socks.ProxyConnectionError():
            return Unavailable(f"no connection to {proxy}: check its address")
        case OSError(errno=int(number)):
            return Unavailable(f"no connection to {peer}: {os.strerror(number)}")
        case _:
            return Unavailable(f"{peer} sent no valid HTTP response; try again later")
