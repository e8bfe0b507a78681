"""A small OIDC provider on loopback, whose answers a test can change. It checks the client and PKCE as a real one does."""

import hashlib
import secrets
import time
from base64 import urlsafe_b64encode
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

from aiohttp import web
from aiohttp.test_utils import TestServer
from joserfc import jwt
from joserfc.jwk import ECKey, KeySet
from yarl import URL

from copyhold.manager.transport.proxy import basic

CLIENT, SECRET = "console", "the-secret-of-the-client"
LIFETIME = 600


def new_key() -> ECKey:
    """A signing key with an ID of its own."""
    return ECKey.generate_key("P-256", auto_kid=True)


@dataclass
class FakeProvider:
    """`claims` and `tokens` replace parts of the ID token and of the token response. A value of None removes the part."""

    now: Callable[[], float] = time.time
    issuer: str = ""
    user: str = ""  # whom a browser is signed in as, without a form
    secret: str = SECRET
    secret_in: str = "header"  # or `form`
    key: ECKey = field(default_factory=new_key)
    sign: Callable[[dict], str] | None = None
    configuration: dict = field(default_factory=dict)
    claims: dict = field(default_factory=dict)
    tokens: dict = field(default_factory=dict)
    down: tuple[str, ...] = ()  # the paths that answer 502
    issued: dict[str, tuple[str, str]] = field(default_factory=dict)  # for each token: its kind and its user
    _codes: dict[str, tuple[str, dict]] = field(default_factory=dict)

    def authorize(self, address: str, user: str) -> str:
        """Sign a user in, for a browser that was sent to this address. Returns where the browser goes next."""
        query, code = dict(URL(address).query), secrets.token_urlsafe()
        assert address.startswith(f"{self.issuer}/authorize?")
        assert (query["response_type"], query["client_id"], query["code_challenge_method"]) == ("code", CLIENT, "S256")
        self._codes[code] = user, query
        return str(URL(query["redirect_uri"]).with_query(code=code, state=query["state"]))

    async def respond(self, request: web.Request) -> web.Response:
        """Answer one request of the console."""
        if request.path in self.down:
            return web.Response(status=502)
        if request.path == "/authorize":
            raise web.HTTPSeeOther(self.authorize(str(request.url), self.user))
        if request.path == "/token":
            return self._token(request.headers.get("Authorization"), dict(await request.post()))
        if request.path == "/keys":
            return web.json_response(KeySet([self.key]).as_dict(private=False))
        paths = {"issuer": "", "authorization_endpoint": "/authorize", "token_endpoint": "/token", "jwks_uri": "/keys"}
        return web.json_response({name: self.issuer + path for name, path in paths.items()} | self.configuration)

    def _token(self, authorization: str | None, form: dict) -> web.Response:
        in_header = authorization == basic(CLIENT.encode(), self.secret.encode())
        in_form = (authorization, form.get("client_id"), form.get("client_secret", "")) == (None, CLIENT, self.secret)
        if not (in_header if self.secret_in == "header" else in_form):
            return web.json_response({"error": "invalid_client", "error_description": str(form)}, status=401)
        user, query = self._codes.pop(form["code"], ("", {}))
        challenge = urlsafe_b64encode(hashlib.sha256(form["code_verifier"].encode()).digest()).decode().rstrip("=")
        if (query.get("code_challenge"), query.get("redirect_uri")) != (challenge, form["redirect_uri"]):
            return web.json_response({"error": "invalid_grant"}, status=400)
        now = int(self.now())
        claims = {"iss": self.issuer, "aud": CLIENT, "sub": user, "nonce": query["nonce"], "iat": now, "exp": now + LIFETIME}
        claims = _present(claims | self.claims)
        signed = self.sign(claims) if self.sign else jwt.encode({"alg": "ES256", "kid": self.key.kid}, claims, self.key)
        tokens = {"id_token": signed, "access_token": secrets.token_hex(), "refresh_token": secrets.token_hex()}
        self.issued |= {text: (kind, user) for kind, text in tokens.items()}
        return web.json_response(_present(tokens | {"token_type": "Bearer", "expires_in": LIFETIME // 2} | self.tokens))


def _present(values: dict) -> dict:
    return {name: value for name, value in values.items() if value is not None}


@asynccontextmanager
async def providing(now: Callable[[], float] = time.time) -> AsyncIterator[FakeProvider]:
    """A running provider."""
    provider, app = FakeProvider(now), web.Application()
    app.router.add_route("*", "/{path:.*}", provider.respond)
    async with TestServer(app) as server:
        provider.issuer = f"http://127.0.0.1:{server.port}"
        yield provider
