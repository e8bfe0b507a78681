"""The sessions of the shared console. Each has its own token, connections and cache, and exists only in memory."""

import asyncio
import secrets
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from ssl import CERT_REQUIRED

from copyhold.apis.problems import Forbidden, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.console.oidc import Token
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.transport.endpoint import Endpoint
from copyhold.policy.permits.status.actors import actor_of
from copyhold.policy.sign_in import displaced


@dataclass(slots=True)
class _ForwardedToken:
    """A user's token as the credentials of requests."""

    token: Token
    ended: bool = False

    def header(self) -> str | None:
        return f"Authorization: Bearer {self.token.text}\r\n"

    async def renew(self, refused: str | None) -> bool:  # noqa: ARG002 - the protocol's signature
        """End the session, because the API server has refused the token and there is no refresh token."""
        self.ended = True
        return False


@dataclass(slots=True)
class UserSession:
    """A signed-in browser. `key` is the value of its cookie."""

    viewer: Viewer
    credentials: _ForwardedToken
    key: str = field(default_factory=secrets.token_urlsafe, repr=False)

    @property
    def user(self) -> str:
        """The name that the API server gives the user."""
        return str(self.viewer.actor["name"])

    def end(self) -> None:
        """Accept no further request."""
        self.credentials.ended = True


class Sessions:
    """Up to `limit` sessions for the API server `endpoint`. Raises Invalid unless the connection uses verified TLS."""

    def __init__(
        self, endpoint: Endpoint, namespaces: Sequence[str], keys_namespace: str, limit: int, now: Callable[[], float]
    ) -> None:
        if endpoint.tls is None or endpoint.tls.verify_mode != CERT_REQUIRED:
            why = f"{endpoint.authority} is not verified, and the shared console sends tokens only to a verified API server"
            raise Invalid(Reason.INVALID, f"{why}; in the kubeconfig, use https:// and remove `insecure-skip-tls-verify`")
        self.endpoint = endpoint
        self._namespaces, self._keys_namespace, self._limit, self._now = namespaces, keys_namespace, limit, now
        self._sessions: dict[str, UserSession] = {}  # the least recently used one first
        self._closing: set[asyncio.Task[None]] = set()

    async def open(self, token: Token) -> UserSession:
        """A new session, if the API server accepts the token. Raises Forbidden, Unavailable."""
        credentials = _ForwardedToken(token)
        viewer = Viewer(replace(self.endpoint, credentials=credentials), self._namespaces, self._keys_namespace)
        try:
            with viewer.in_use():
                viewer.actor = actor_of(await viewer.cluster.user_info())
        except BaseException:
            await viewer.close()
            if credentials.ended:  # also after the 401 page of a proxy, which is Unavailable instead of Forbidden
                remedy = "it must trust the issuer and the token's audience; its log has the cause. See also --oidc-token"
                raise Forbidden(f"the API server does not accept the token of the provider: {remedy}") from None
            raise
        session, live = UserSession(viewer, credentials), list(filter(self.is_live, self._sessions.values()))
        for index in displaced([each.user for each in live], session.user, self._limit):
            live[index].end()
        self._sessions[session.key] = session
        return session

    def is_live(self, session: UserSession) -> bool:
        """Whether a session has neither ended nor expired."""
        return not session.credentials.ended and self._now() < session.credentials.token.expires

    def find(self, key: str) -> UserSession | None:
        """The live session of a cookie. It then counts as the most recently used one."""
        if key not in self._sessions or not self.is_live(self._sessions[key]):
            return None
        self._sessions[key] = self._sessions.pop(key)
        return self._sessions[key]

    def sweep(self) -> None:
        """Close the ended sessions in the background. A request in progress, such as an approval, is not interrupted."""
        self._start_closing([each for each in self._sessions.values() if not each.viewer.requests and not self.is_live(each)])

    async def close(self) -> None:
        """Close all sessions."""
        self._start_closing(list(self._sessions.values()))
        await asyncio.gather(*self._closing)

    def _start_closing(self, sessions: Sequence[UserSession]) -> None:
        for session in sessions:
            task = asyncio.create_task(self._sessions.pop(session.key).viewer.close())
            self._closing.add(task)
            task.add_done_callback(self._closing.discard)
