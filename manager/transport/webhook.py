"""Posts to a server outside the cluster. The URL is a credential, so no error contains any part of it.

It follows no redirect, and does not read the response body.
"""

import os
import ssl
from collections.abc import Mapping

import aiohttp
from yarl import URL

from copyhold.apis.problems import Unavailable

TIMEOUT = 15.0


async def post(
    url: str, body: bytes, headers: Mapping[str, str], *, tls: ssl.SSLContext, proxy: str = "", seconds: float = TIMEOUT
) -> tuple[int, str]:
    """Return the status and the `Retry-After` header of the response. Raises Unavailable."""
    try:
        async with (
            aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(seconds), cookie_jar=aiohttp.DummyCookieJar()) as session,
            # `encoded` keeps the URL as it is written: some URLs contain a signature of their own query.
            session.post(
                URL(url, encoded=True), data=body, headers=headers, ssl=tls, proxy=proxy or None, allow_redirects=False
            ) as response,
        ):
            return response.status, response.headers.get("Retry-After", "")
    except (aiohttp.ClientError, OSError, ValueError) as error:
        why = _describe(error, seconds)
    # Raised outside the handler: the log prints an exception's context, and aiohttp's messages contain the URL.
    raise Unavailable(why)


def _describe(error: Exception, seconds: float) -> str:
    match error:
        case TimeoutError():
            return f"no response within {seconds:g} s: check the receiver, and the NetworkPolicy of the controller"
        case aiohttp.ClientConnectorCertificateError():
            return "the certificate is not trusted, has expired or is for another host: check `url` and `ca.crt`"
        case aiohttp.ClientSSLError():
            return "the TLS handshake failed: check the scheme and the port in `url`"
        case aiohttp.ClientHttpProxyError():
            return f"the proxy responded with status {error.status}: check `proxy`"
        case aiohttp.ClientConnectorDNSError():
            return "the host name cannot be resolved: check `url` and `proxy`"
        case OSError(errno=int(number)):
            return f"the connection failed ({os.strerror(number)}): check the receiver, `url` and `proxy`"
        case _:
            return f"the request failed ({type(error).__name__}): check the receiver and `url`"
