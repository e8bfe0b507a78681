"""Admits only the browser that opened the printed address, and only requests that the console's own pages make.

The check of `Host` prevents DNS rebinding.
"""

import secrets
import string
from collections.abc import Callable

from aiohttp import web
from aiohttp.typedefs import Handler

HOST = "127.0.0.1"
COOKIE = "copyhold-console"

HEADERS = {
    "Content-Security-Policy": (
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        "form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
    ),
    "Cache-Control": "no-store",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "same-origin",  # with no-referrer, a browser sends `Origin: null` with a form
    "X-Content-Type-Options": "nosniff",
}


async def add_headers(_request: web.Request, response: web.StreamResponse) -> None:
    """Add the security headers to a response, including an error."""
    response.headers.update(HEADERS)


def check_origin(request: web.Request, own: str) -> None:
    """Refuse a request from another origin, and a write without one."""
    origin = request.headers.get("Origin")
    if origin != own and (origin is not None or request.method not in ("GET", "HEAD")):
        raise web.HTTPForbidden(text="The Origin header is not that of the Copyhold console. Use the console's own pages.")


def is_foreign(request: web.Request) -> bool:
    """Whether another origin caused the request. Despite SameSite, another port or subdomain can send the cookie."""
    return request.headers.get("Sec-Fetch-Site", "none") not in ("none", "same-origin")


class Guard:
    """Exchanges a one-time token for a session cookie. `announce` shows a new address to the user at the terminal."""

    def __init__(self, port: int, announce: Callable[[str], None]) -> None:
        self._port = port
        self._announce = announce
        self._hosts = {name if port == 80 else f"{name}:{port}" for name in (HOST, "localhost")}
        # A browser sends a cookie to every port of its host. A secret cookie path hides it from the other servers there.
        self.root = _random(10)
        self._session = secrets.token_urlsafe()
        self._token = _random(22)
        self._used: set[str] = set()

    @property
    def address(self) -> str:
        """The address with the latest token."""
        return f"http://{HOST}:{self._port}/{self.root}/?token={self._token}"

    @web.middleware
    async def check(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        """Refuse a request with 403, unless it passes all checks."""
        host = request.headers.get("Host")
        if host not in self._hosts:
            raise web.HTTPForbidden(text=f"The Host header is not that of the Copyhold console. Use {HOST}:{self._port}.")
        check_origin(request, f"http://{host}")
        known = _equal(request.cookies.get(COOKIE, ""), self._session)
        foreign = is_foreign(request)
        if request.method == "GET" and "token" in request.query:
            return self._redeem(request.query["token"], known=known, foreign=foreign)
        if foreign:
            raise web.HTTPForbidden(text="Other sites may not open the Copyhold console. Paste the address into the address bar.")
        if not known:
            raise web.HTTPForbidden(text="This request has no session. Open the address that Copyhold printed in the terminal.")
        if not request.path.startswith(f"/{self.root}/"):
            raise web.HTTPSeeOther(f"/{self.root}/")
        return await handler(request)

    def _redeem(self, token: str, *, known: bool, foreign: bool) -> web.Response:
        if token in self._used and not known:
            if self._token in self._used:
                self._token = _random(22)
                self._announce(self.address)
            raise web.HTTPForbidden(text="This address has been used already. Copyhold has printed a new one in the terminal.")
        if token not in self._used and not _equal(token, self._token):
            raise web.HTTPForbidden(text="The token is wrong. Open the address that Copyhold printed in the terminal.")
        self._used.add(token)
        if foreign:  # a link in a web terminal: the browser would not send the cookie after a redirect
            response = web.Response(text="Opening the Copyhold console.", headers={"Refresh": f"0; url=/{self.root}/"})
        else:
            response = web.Response(status=303, headers={"Location": f"/{self.root}/"})
        response.set_cookie(COOKIE, self._session, path=f"/{self.root}", httponly=True, samesite="Strict")
        return response


def _random(length: int) -> str:
    """Only letters and digits, because a terminal leaves a final `-` out of a link."""
    return "".join(secrets.choice(string.ascii_letters + string.digits) for _ in range(length))


def _equal(given: str, secret: str) -> bool:
    return given.isascii() and secrets.compare_digest(given, secret)
