"""Authenticates a request by its bearer token."""

import hashlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from copyhold.manager.apimachinery.meta.attributes import AUTHENTICATED, User
from copyhold.manager.apimachinery.meta.status import unauthorized
from copyhold.manager.embedded.auth.tokens import AUDIENCE, BadToken, Tokens


class Authenticator:
    """Accepts the static tokens of this server and ServiceAccount tokens.

    Every request needs a valid token: there is no anonymous access.
    """

    def __init__(self, users: Mapping[str, User], tokens: Tokens) -> None:
        # The keys are digests, so the timing of a lookup reveals nothing about valid tokens.
        self._users = {_digest(token): _with_authenticated_group(user) for token, user in users.items()}
        self._tokens = tokens

    def authenticate(self, headers: Iterable[tuple[str, str]]) -> User:
        """Return the user who sent a request with these headers. Raises 401."""
        token = _bearer(headers)
        if not token:
            raise unauthorized()
        try:
            return self.identify(token)[0]
        except BadToken as error:
            raise unauthorized() from error

    def identify(self, token: str, audiences: Sequence[str] = ()) -> tuple[User, tuple[str, ...]]:
        """Return the user of a token, and the requested audiences for which it is valid. The default audience is this server.

        Raises BadToken.
        """
        known = self._users.get(_digest(token))
        if known is not None:
            return known, tuple(audiences) or (AUDIENCE,)
        return self._tokens.user(token, audiences or (AUDIENCE,))


def _with_authenticated_group(user: User) -> User:
    return user if AUTHENTICATED in user.groups else replace(user, groups=(*user.groups, AUTHENTICATED))


def _bearer(headers: Iterable[tuple[str, str]]) -> str:
    for name, value in headers:
        if name.lower() == "authorization":
            scheme, _, token = value.strip().partition(" ")
            return token.strip() if scheme.lower() == "bearer" else ""
    return ""


def _digest(token: str) -> bytes:
    return hashlib.sha256(token.encode()).digest()
