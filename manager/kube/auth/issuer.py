"""Sends requests to an OpenID Connect issuer, and exchanges a refresh token there. Errors never quote a request or a response."""

import json
import os
import ssl
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any
from urllib.parse import quote_plus, urlencode, urljoin

from copyhold.apis.problems import Problem, Unavailable
from copyhold.manager.kube.auth.entry import Entry
from copyhold.manager.transport.endpoint import Response
from copyhold.manager.transport.proxy import Url, basic, from_environment, is_loopback, parse_url
from copyhold.manager.transport.tls import client_context

AUTHORITY = "idp-certificate-authority"
ISSUER = "idp-issuer-url"
REDIRECTS = 5
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
ERRORS = ("invalid_request", "invalid_client", "invalid_grant", "unauthorized_client", "unsupported_grant_type", "invalid_scope")
"""The error codes of RFC 6749. A message repeats only these, because any other text of the issuer could contain a token."""


async def refresh(settings: Entry) -> dict[str, str]:
    """The `id-token` and the `refresh-token`, if the issuer returns them. Raises Invalid, Unavailable."""
    address = settings.required(ISSUER)
    try:
        tls = client_context(settings.pem(AUTHORITY))
    except ValueError:
        raise settings.invalid(settings.pem_field(AUTHORITY), "contains no PEM certificate; set the issuer's CA") from None
    label = f"{settings}: the ID token cannot be refreshed"
    issuer = Issuer(address, tls, label, partial(settings.invalid, ISSUER), AUTHORITY)
    client, secret = settings.required("client-id"), settings.text("client-secret")
    metadata = await issuer.discover()
    url = json_of(metadata).get("token_endpoint")
    if metadata.status != 200 or not isinstance(url, str):
        raise _failure(settings, metadata, ISSUER, "has no OpenID configuration", "check the URL")
    # As kubectl does, send the client's credentials in a header first, and then in the form.
    form = {"grant_type": "refresh_token", "refresh_token": settings.text("refresh-token")}
    login = basic(quote_plus(client).encode(), quote_plus(secret).encode())
    response = await issuer.send(url, FORM | {"Authorization": login}, urlencode(form).encode())
    if response.status >= 400 or "error" in json_of(response):
        form |= {"client_id": client} | ({"client_secret": secret} if secret else {})
        response = await issuer.send(url, FORM, urlencode(form).encode())
    body = json_of(response)
    tokens = {key: body.get(key.replace("-", "_")) for key in ("id-token", "refresh-token")}
    if response.status != 200 or not body or "error" in body:
        remedy = "log in again, or check `client-id` and `client-secret`"
        raise _failure(settings, response, "refresh-token", "was refused by the issuer", remedy)
    return {key: value for key, value in tokens.items() if value and isinstance(value, str)}


class Issuer:
    """Sends requests with the issuer's own TLS settings. The cluster's TLS settings and `proxy-url` do not apply.

    `label` starts the message of an outage. `invalid` builds the error for a wrong URL. `authority` is the name of the CA
    setting.
    """

    def __init__(self, address: str, tls: ssl.SSLContext, label: str, invalid: Callable[[str], Problem], authority: str) -> None:
        url = parse_url(address)
        self._local = url is not None and url.scheme == "http" and is_loopback(url.host)
        self._address, self._tls, self._label, self._invalid, self._authority = address, tls, label, invalid, authority

    async def discover(self) -> Response:
        """The response with the OpenID configuration."""
        return await self.send(self._address.strip().rstrip("/") + "/.well-known/openid-configuration")

    async def send(self, address: str, headers: Mapping[str, str] | None = None, body: bytes | None = None) -> Response:
        """The response after redirects. A body is sent again only to the same origin."""
        first = url = self.checked(address)
        for _ in range(REDIRECTS):
            response = await self._once(url, {"Accept": "application/json", **(headers or {})}, body)
            location = response.header("Location")
            if location is None or response.status not in ((307, 308) if body else (301, 302, 303, 307, 308)):
                return response
            try:
                address = urljoin(address, location)
            except ValueError:
                address = ""  # refused as invalid in the next line
            url = self.checked(address)
            if body and (url.scheme, url.host, url.port) != (first.scheme, first.host, first.port):
                raise self._invalid(
                    "names an issuer that redirects the credentials to another server; correct its token_endpoint"
                )
        raise self._invalid("names an issuer that redirects too often; check the URL")

    def checked(self, address: str) -> Url:
        """The parts of a URL. Only an issuer on loopback may use plain HTTP."""
        url = parse_url(address)
        if url is None or not (url.scheme == "https" or (self._local and url.scheme == "http" and is_loopback(url.host))):
            raise self._invalid(
                "or a URL that the issuer returned is not a valid https:// URL; use HTTPS, which protects the tokens"
            )
        return url

    async def _once(self, url: Url, headers: Mapping[str, str], body: bytes | None) -> Response:
        from copyhold.manager.transport.fetch import Untrusted, fetch  # aiohttp would slow down the start of every command

        try:
            return await fetch(url, self._tls, from_environment(url, os.environ), headers, body)
        except Unavailable as problem:
            setting = f" in `{self._authority}`" if isinstance(problem, Untrusted) else ""
            raise Unavailable(f"{self._label}: {problem}{setting}") from None


def json_of(response: Response) -> dict[str, Any]:
    """The JSON object in a response, or an empty one."""
    try:
        body = json.loads(response.body)
    except ValueError, RecursionError:  # the caller reports the status
        return {}
    return body if isinstance(body, dict) else {}


def _failure(settings: Entry, response: Response, key: str, problem: str, remedy: str) -> Problem:
    if response.status == 429 or response.status >= 500:
        return Unavailable(f"{settings}: the OIDC issuer responded with status {response.status}; try again later")
    code = json_of(response).get("error")
    return settings.invalid(key, f"{problem} (status {response.status}{f', {code}' if code in ERRORS else ''}); {remedy}")
