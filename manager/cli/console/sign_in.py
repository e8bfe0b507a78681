"""Admits the users of the shared console: the checks of each request, the sign-in, and the sign-out."""

import json
import re
import secrets
from collections.abc import Awaitable, Callable, Mapping
from hashlib import sha256
from math import ceil

import structlog
from aiohttp import web
from aiohttp.typedefs import Handler
from cryptography.fernet import Fernet, InvalidToken
from yarl import URL

from copyhold.apis.problems import Forbidden, Problem
from copyhold.manager.cli.console.guard import check_origin, is_foreign
from copyhold.manager.cli.console.oidc import Attempt, OidcClient, Provider
from copyhold.manager.cli.console.page import Site
from copyhold.manager.cli.console.rendering import html
from copyhold.manager.cli.console.sessions import Sessions, UserSession
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.policy.sign_in import local_path

SESSION_COOKIE = "__Host-copyhold-session"
BROWSER_COOKIE = "__Host-copyhold-sign-in"
CHOICE_COOKIE = "__Host-copyhold-choose-account"
START, CALLBACK, HEALTH = "/oidc/sign-in", "/oidc/callback", "/healthz"

SIGN_IN_SECONDS = 900
"""How long a user may take at the provider."""

CHOICE_SECONDS = 30 * 86400
"""How long after a sign-out the next sign-in asks for the account. The provider would otherwise reuse its own session."""

log = structlog.get_logger()


class SignIn:
    """The guard of the console at `origin`. A sign-in in progress is kept in its encrypted `state`, so it needs no memory."""

    def __init__(self, origin: str, client: OidcClient, sessions: Sessions, cluster_name: str, now: Callable[[], float]) -> None:
        self.provider = Provider(client, origin + CALLBACK, now)
        self.sessions = sessions
        self.site = Site("/", cluster_name, shared=True)
        self.routes = [
            web.get(HEALTH, self._health),
            web.get(START, self._start),
            web.get(CALLBACK, self._finish, allow_head=False),
            web.post("/sign-out", self._sign_out),
        ]
        self._origin, self._now = origin, now
        url = URL(origin)
        self._hosts = {url.host_port_subcomponent, f"{url.host_subcomponent}:{url.port}"}
        self._cipher = Fernet(Fernet.generate_key())

    @web.middleware
    async def check(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        """Refuse a request with 403, unless it passes all checks. Another site may only link to a page."""
        if request.path != HEALTH and request.headers.get("Host", "").lower() not in self._hosts:
            remedy = f"Use {self._origin}. A proxy must pass the Host header on."
            raise web.HTTPForbidden(text=f"The Host header is not that of the Copyhold console. {remedy}")
        check_origin(request, self._origin)
        if is_foreign(request) and request.headers.get("Sec-Fetch-Dest") != "document":
            raise web.HTTPForbidden(text="Other sites may only link to the Copyhold console.")
        try:
            return await handler(request)
        finally:
            self.sessions.sweep()

    def required(self, respond: Callable[[Mapping[str, Viewer], web.Request], Awaitable[web.Response]]) -> Handler:
        """A handler that responds as the user of the request's session, or asks for a sign-in."""

        async def handle(request: web.Request) -> web.Response:
            if session := self._session(request):
                response = await respond({"": session.viewer}, request)
                if self.sessions.is_live(session) or response.status < 400:
                    return response
            # The content security policy blocks a redirect to the provider after a form is submitted, even with GET.
            inside = request.headers.get("Sec-Fetch-Site") == "same-origin" or "Copyhold-Refresh" in request.headers
            if session is None and request.method != "POST" and not inside:
                return await self._redirect(request, request.raw_path)
            action = "Your last action was not carried out." if session is None else "Your last action may have failed."
            text = f"{action} Sign in, and try again." if request.method == "POST" else "Sign in to continue."
            return self._page(401, "Your session has ended", text, request.raw_path)

        return handle

    def _session(self, request: web.Request) -> UserSession | None:
        return self.sessions.find(request.cookies.get(SESSION_COOKIE, ""))

    async def _health(self, _request: web.Request) -> web.Response:
        """Independent of the provider and the API server, because a restart would end all sessions and repair neither."""
        return web.Response(text="ok")

    async def _start(self, request: web.Request) -> web.Response:
        target = request.query.get("next", "")
        return _see_other(local_path(target)) if self._session(request) else await self._redirect(request, target)

    async def _redirect(self, request: web.Request, target: str) -> web.Response:
        """Send the browser to the provider. Its tabs share one cookie, so several of them can sign in at once."""
        browser, attempt = request.cookies.get(BROWSER_COOKIE, ""), Attempt(secrets.token_urlsafe(16), secrets.token_urlsafe())
        if not re.fullmatch("[0-9a-f]{64}", browser):
            browser = secrets.token_hex(32)
        content = json.dumps([local_path(target), _digest(browser), self._now() + SIGN_IN_SECONDS, *attempt])
        state = self._cipher.encrypt(content.encode()).decode()
        try:
            response = _see_other(await self.provider.address(state, attempt, choose_account=CHOICE_COOKIE in request.cookies))
        except Problem as problem:
            return self._failure_page(problem, target)
        return _with_cookie(response, BROWSER_COOKIE, browser, SIGN_IN_SECONDS)

    async def _finish(self, request: web.Request) -> web.Response:
        try:
            target, browser, deadline, *attempt = json.loads(self._cipher.decrypt(request.query.get("state", "")))
        except InvalidToken, ValueError:
            return self._failure_page(Forbidden("the console did not start this sign-in, or has restarted since"), "/")
        if browser != _digest(request.cookies.get(BROWSER_COOKIE, "")) or self._now() > deadline:
            cause = "the sign-in took too long, was started in another browser, or the browser blocks cookies"
            return self._failure_page(Forbidden(cause), target)
        try:
            token = await self.provider.redeem(request.query, Attempt(*attempt))
            session = await self.sessions.open(token)
        except Forbidden as problem:  # the user may have chosen the wrong account
            return _with_cookie(self._failure_page(problem, target), CHOICE_COOKIE, "1", SIGN_IN_SECONDS)
        except Problem as problem:
            return self._failure_page(problem, target)
        if previous := self._session(request):
            previous.end()
        log.info("signed in", user=session.user)
        response = _see_other(target)
        if CHOICE_COOKIE in request.cookies:
            response = _with_cookie(response, CHOICE_COOKIE, "", 0)
        return _with_cookie(response, SESSION_COOKIE, session.key, ceil(token.expires - self._now()))

    async def _sign_out(self, request: web.Request) -> web.Response:
        if session := self._session(request):
            session.end()
            log.info("signed out", user=session.user)
        text = "You may still be signed in at your identity provider. On a shared device, sign out there too."
        response = _with_cookie(self._page(200, "You have signed out", text, "/"), SESSION_COOKIE, "", 0)
        return _with_cookie(response, CHOICE_COOKIE, "1", CHOICE_SECONDS)

    def _failure_page(self, problem: Problem, target: str) -> web.Response:
        log.warning("a sign-in failed", problem=problem)
        text = "Try again. If that fails too, send this message to an administrator:"
        return self._page(403 if isinstance(problem, Forbidden) else 503, "The sign-in failed", text, target, problem)

    def _page(self, status: int, title: str, text: str, target: str, problem: Problem | None = None) -> web.Response:
        link = URL(START).with_query(next=local_path(target))
        values = {"title": title, "text": text, "problem": problem, "link": link, "cluster_name": self.site.cluster_name}
        return html("sign_in", status, values)


def _digest(cookie: str) -> str:
    return sha256(cookie.encode(errors="replace")).hexdigest()[:32]


def _see_other(location: str) -> web.Response:
    return web.Response(status=303, headers={"Location": location})


def _with_cookie(response: web.Response, name: str, value: str, seconds: int) -> web.Response:
    """With Lax, the browser sends the cookie after a link in a chat message, and after the provider's redirect."""
    response.set_cookie(name, value, max_age=seconds, path="/", secure=True, httponly=True, samesite="Lax")
    return response
