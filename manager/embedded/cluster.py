"""Starts and stops the embedded cluster: inside `async with Embedded() as cluster:`, it serves at `cluster.url`.

It listens on loopback only, and uses TLS with its own CA. A client without one of its tokens gets no more than `ok`.
With `data`, a restarted cluster keeps its objects, revisions, CA, tokens and ServiceAccount keys.
"""

import asyncio
import secrets
from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path
from types import TracebackType
from typing import Self

import orjson

from copyhold.manager.apimachinery.meta.attributes import MASTERS, User
from copyhold.manager.embedded import kubeconfig
from copyhold.manager.embedded.apiserver.assembly import assemble
from copyhold.manager.embedded.apiserver.bootstrap import bootstrap
from copyhold.manager.embedded.apiserver.http import HOST, HttpServer, Intercept
from copyhold.manager.embedded.apiserver.server import ApiServer
from copyhold.manager.embedded.apiserver.tls import Authority, new_authority, server_context
from copyhold.manager.embedded.controllers import Controllers
from copyhold.manager.embedded.storage.journal import Journal
from copyhold.manager.embedded.storage.store import WINDOW, Store

ADMIN = "admin"


def utc_now() -> datetime:
    """Return the current time in UTC."""
    return datetime.now(UTC)


class Embedded:
    """An API server and its controllers. They run on the event loop that enters this context manager.

    `users` maps the names of additional users to their groups, as in `{"alice": ()}`, or to a User. `window` is the number of
    changes to keep for watches. `clock` provides the time for object timestamps and token expiry.
    Raises OSError if the port is in use, and InUse if another process uses the data directory.
    """

    def __init__(
        self,
        *,
        port: int = 0,
        data: Path | None = None,
        users: Mapping[str, Sequence[str] | User] | None = None,
        clock: Callable[[], datetime] = utc_now,
        window: int = WINDOW,
        intercept: Intercept | None = None,
    ) -> None:
        self._port = port
        self._data = data
        self._users = dict(users or {})
        self._clock = clock
        self._window = window
        self._intercept = intercept

    server: ApiServer
    controllers: Controllers
    url: str
    ca: str
    """The CA certificate, in PEM format."""
    tokens: Mapping[str, str]
    """A token for each user."""

    @property
    def token(self) -> str:
        """The administrator's token."""
        return self.tokens[ADMIN]

    @property
    def store(self) -> Store:
        """The store that holds all objects."""
        return self.server.store

    @property
    def intercept(self) -> Intercept | None:
        """The hook through which tests inject faults into requests. It can be set at any time."""
        return self._face.intercept

    @intercept.setter
    def intercept(self, intercept: Intercept | None) -> None:
        self._face.intercept = intercept

    async def __aenter__(self) -> Self:
        journal = Journal(self._data) if self._data is not None else None
        try:
            await self._start(journal)
        except BaseException:
            if journal is not None:
                journal.close()
            raise
        return self

    async def _start(self, journal: Journal | None) -> None:
        facts = _Credentials(journal)
        store = Store(window=self._window, keeping=journal is not None)
        if journal is not None:
            journal.load(store)
        authority = facts.authority()
        self.ca = authority.certificate
        self.tokens = facts.tokens((ADMIN, *self._users))
        owners = {ADMIN: (MASTERS,), **self._users}
        users = {self.tokens[name]: _user(name, given) for name, given in owners.items()}
        self.server = assemble(store, users=users, key=facts.key(), clock=self._clock)
        self.controllers = Controllers(self.server, authority=self.ca)
        self._face = HttpServer(self.server, journal, intercept=self._intercept)
        self._journal = journal
        context = server_context(authority)
        port = await self._face.listen(context, self._port)
        self.url = f"https://{HOST}:{port}"
        bootstrap(self.server, port)
        self.controllers.start(asyncio.get_running_loop())
        await self._face.commits.settle()

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.controllers.stop()
        try:
            await self._face.close()
        finally:
            if self._journal is not None:
                self._journal.close()

    def kubeconfig(self, path: Path, *, user: str = ADMIN, namespace: str = "default") -> Path:
        """Write a kubeconfig for a user, with mode 0600. Raises Invalid instead of overwriting an unrelated file."""
        kubeconfig.write(path, kubeconfig.document(self.url, self.ca, self.tokens[user], namespace))
        return path


def _user(name: str, given: Sequence[str] | User) -> User:
    return given if isinstance(given, User) else User(name, uid=name, groups=tuple(given))


class _Credentials:
    """The CA, signing key and tokens. They are created on first use, and persist across restarts."""

    def __init__(self, journal: Journal | None) -> None:
        self._journal = journal

    def authority(self) -> Authority:
        return Authority.load(self._load_or_create("ca", lambda: new_authority().dump()))

    def key(self) -> bytes:
        return self._load_or_create("account-key", lambda: secrets.token_bytes(32))

    def tokens(self, users: Sequence[str]) -> dict[str, str]:
        known: dict[str, str] = orjson.loads(self._load_or_create("tokens", lambda: b"{}"))
        missing = {user: secrets.token_urlsafe(32) for user in users if user not in known}
        if missing and self._journal is not None:
            self._journal.keep("tokens", orjson.dumps(known | missing))
        return {user: (known | missing)[user] for user in users}

    def _load_or_create(self, key: str, make: Callable[[], bytes]) -> bytes:
        found = self._journal.fact(key) if self._journal is not None else None
        if found is not None:
            return found
        made = make()
        if self._journal is not None:
            self._journal.keep(key, made)
        return made
