"""Exchanges a refresh token at an OpenID Connect issuer. Errors never quote a request or a response."""

import json
import os
import ssl
from typing import Any
from urllib.parse import quote_plus, urlencode, urljoin

from apis.problems import Problem, Unavailable
from manager.kube.auth.entry import Entry
from manager.transport.endpoint import Endpoint, Response
from manager.transport.fetch import fetch
from manager.transport.proxy import Url, basic, from_environment, is_loopback, parse_url
from manager.transport.tls import client_context

AUTHORITY = "idp-certificate-authority"
ISSUER = "idp-issuer-url"
REDIRECTS = 5
FORM = "Content-Type: application/x-www-form-urlencoded\r\n"
ERRORS = ("invalid_request", "invalid_client", "invalid_grant", "unauthorized_client", "unsupported_grant_type", "invalid_scope")
"""The error codes of RFC 6749. A message repeats only these, because any other text of the issuer could contain a token."""


async def refresh(settings: Entry) -> dict[str, str]:
    """The `id-token` and the `refresh-token`, as far as the issuer returns them. Raises Invalid, Unavailable."""
    issuer = _Issuer(settings)
    client, secret = settings.required("client-id"), settings.text("client-secret")
    metadata = await issuer.send(settings.text(ISSUER).strip().rstrip("/") + "/.well-known/openid-configuration")
    url = _json(metadata).get("token_endpoint")
    if metadata.status != 200 or not isinstance(url, str):
        raise _failure(settings, metadata, ISSUER, "has no OpenID configuration", "check the URL")
    # As kubectl does, send the client's credentials in a header first, and then in the form.
    form = {"grant_type": "refresh_token", "refresh_token": settings.text("refresh-token")}
    login = basic(quote_plus(client).encode(), quote_plus(secret).encode())
    response = await issuer.send(url, f"{FORM}Authorization: {login}\r\n", urlencode(form).encode())
    if response.status >= 400 or "error" in _json(response):
        form |= {"client_id": client} | ({"client_secret": secret} if secret else {})
        response = await issuer.send(url, FORM, urlencode(form).encode())
    body = _json(response)
    tokens = {key: body.get(key.replace("-", "_")) for key in ("id-token", "refresh-token")}
    if response.status != 200 or not body or "error" in body:
        remedy = "log in again, or check `client-id` and `client-secret`"
        raise _failure(settings, response, "refresh-token", "was refused by the issuer", remedy)
    return {key: value for key, value in tokens.items() if value and isinstance(value, str)}


class _Issuer:
    """Sends requests with the issuer's own TLS settings. Those of the cluster and its `proxy-url` do not apply."""

    def __init__(self, settings: Entry) -> None:
        self._settings = settings
        url = parse_url(settings.required(ISSUER))
        self._local = url is not None and url.scheme == "http" and is_loopback(url.host)
        try:
            self._tls: ssl.SSLContext = client_context(settings.pem(AUTHORITY))
        except ValueError:
            raise settings.invalid(settings.pem_field(AUTHORITY), "contains no PEM certificate; set the issuer's CA") from None

    async def send(self, address: str, headers: str = "", body: bytes | None = None) -> Response:
        """The response after redirects. A body is sent again only to the same origin."""
        first = url = self._checked(address)
        for _ in range(REDIRECTS):
            response = await self._once(url, f"Accept: application/json\r\n{headers}", body)
            location = response.header("Location")
            if location is None or response.status not in ((307, 308) if body else (301, 302, 303, 307, 308)):
                return response
            try:
                address = urljoin(address, location)
            except ValueError:
                address = ""  # refused as invalid in the next line
            url = self._checked(address)
            if body and (url.scheme, url.host, url.port) != (first.scheme, first.host, first.port):
                problem = "names an issuer that redirects the refresh token to another server; correct its token_endpoint"
                raise self._settings.invalid(ISSUER, problem)
        raise self._settings.invalid(ISSUER, "names an issuer that redirects too often; check the URL")

    def _checked(self, address: str) -> Url:
        url = parse_url(address)
        if url is None or not (url.scheme == "https" or (self._local and url.scheme == "http" and is_loopback(url.host))):
            problem = "or a URL that the issuer returned is not a valid https:// URL; use HTTPS, which protects the refresh token"
            raise self._settings.invalid(ISSUER, problem)
        return url

    async def _once(self, url: Url, headers: str, body: bytes | None) -> Response:
        endpoint = Endpoint(url.host, url.port, self._tls if url.scheme == "https" else None)
        target = (url.path or "/") + (f"?{url.query}" if url.query else "")
        label = f"{self._settings}: the ID token cannot be refreshed"
        try:
            return await fetch(endpoint.through(from_environment(url, os.environ)), target, label, headers=headers, body=body)
        except Unavailable as problem:
            if isinstance(problem.__cause__, ssl.SSLCertVerificationError):
                raise problem.reworded(f"{problem} in `{AUTHORITY}`") from None
            raise


def _json(response: Response) -> dict[str, Any]:
    try:
        body = json.loads(response.body)
    except (ValueError, RecursionError):  # the caller reports the status
        return {}
    return body if isinstance(body, dict) else {}


def _failure(settings: Entry, response: Response, key: str, problem: str, remedy: str) -> Problem:
    if response.status == 429 or response.status >= 500:
        return Unavailable(f"{settings}: the OIDC issuer responded with status {response.status}; try again later")
    code = _json(response).get("error")
    return settings.invalid(key, f"{problem} (status {response.status}{f', {code}' if code in ERRORS else ''}); {remedy}")
