"""Keeps credentials current: before they expire, when their file may have changed, and after a 401."""

import asyncio
import ssl
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from apis.problems import Invalid, Unavailable
from apis.reasons import Reason
from manager.kube.auth.resolve import resolve
from manager.transport.tls import present

REREAD = 60.0
"""Seconds after which a token file or a client certificate file is read again."""

PACE = 10.0
"""Seconds between two renewals after a 401, so that a revoked user does not run the exec plugin for each request."""

RENEW_MARGIN = 60.0
"""Seconds before their expiry at which credentials are renewed, or a tenth of their lifetime if that is less."""

MIN_LIFE = 1.0
"""Seconds for which new credentials are used even if they seem expired. The local clock may be wrong, so the server decides."""


class TokenFile:
    """A token in a file that the kubelet renews. `clock` returns monotonic seconds."""

    def __init__(self, path: Path, clock: Callable[[], float] = time.monotonic) -> None:
        self._path = path
        self._clock = clock
        self._read_at = float("-inf")
        self._header = ""

    def header(self) -> str:
        """The Authorization line. Raises Unavailable when the file cannot be read."""
        if self._clock() - self._read_at >= REREAD:
            self._read()
        return self._header

    async def renew(self, refused: str | None) -> bool:
        """Read the file now. True when it holds another token than the one that was refused."""
        self._read()
        return self._header != refused

    def _read(self) -> None:
        try:
            token = self._path.read_text(errors="replace").strip()
        except OSError as error:
            if not self._header:
                raise Unavailable(f"the token file {self._path} cannot be read: {error.strerror}") from error
        else:
            self._header = _line(f"Bearer {token}")
        self._read_at = self._clock()  # also after a failed read, because the last token may still be valid


class Kubeconfig:
    """The credentials of a kubeconfig context. `now` returns seconds since the epoch, and `clock` monotonic seconds."""

    def __init__(
        self,
        paths: str,
        context: str | None,
        tls: ssl.SSLContext | None,
        found: dict[str, Any],
        *,
        now: Callable[[], float] = time.time,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._paths = paths
        self._context = found.get("context", context)  # `kubectl config use-context` must not affect a running process
        self._server = found.get("server")
        self._tls = tls
        self._now = now
        self._clock = clock
        self._renewal: asyncio.Task[bool] | None = None
        self._expires: float | None = None
        self._renew_at: float | None = None
        self._certificate = found.get("certificate")
        self._take(found)

    def header(self) -> str | None:
        """The Authorization line (empty with a client certificate alone); None once it has expired."""
        if self._renew_at is not None and self._now() >= self._renew_at:
            self._start()  # in the background, as long as the old credentials are valid
            if self._expires is not None and self._now() >= self._expires:
                return None
        return self._header

    async def renew(self, refused: str | None) -> bool:
        """Resolve the context again, unless that was just done. True if there are new credentials to try."""
        if refused is not None:
            if refused != self._header:
                return True
            if self._renewal is None and self._clock() - self._taken_at < PACE:
                return False
        # A request that times out must not cancel the renewal for the others.
        return await asyncio.shield(self._start())

    def _start(self) -> "asyncio.Task[bool]":
        if self._renewal is None:
            self._renewal = asyncio.create_task(self._run(), name="credentials")
            self._renewal.add_done_callback(self._done)
        return self._renewal

    async def _run(self) -> bool:
        before = self._header, self._certificate
        found = await resolve(self._paths, self._context)
        if found.get("server") != self._server:
            remedy = "restart Copyhold to connect to the new server"
            raise Unavailable(f"kubeconfig {self._paths}: context {self._context!r} now names another server; {remedy}")
        certificate = found.get("certificate")
        if self._tls is not None and certificate and certificate != self._certificate:
            present(self._tls, certificate, found["key"])
        self._certificate = certificate
        self._take(found)
        return before != (self._header, self._certificate)

    def _done(self, renewal: "asyncio.Task[bool]") -> None:
        self._renewal = None
        if not renewal.cancelled() and renewal.exception() is not None and self._renew_at is not None:
            self._renew_at = self._now() + PACE  # the requests that waited have received the error

    def _take(self, found: dict[str, Any]) -> None:
        self._header = _line(found["authorization"]) if found.get("authorization") else ""
        self._taken_at = self._clock()
        now = self._now()
        if found.get("expires") is None:
            self._expires, self._renew_at = None, now + REREAD if found.get("reread") else None
        else:
            life = max(found["expires"] - now, MIN_LIFE)
            self._expires, self._renew_at = now + life, now + life - min(RENEW_MARGIN, life / 10)


def _line(value: str) -> str:
    if not value.isascii() or not value.isprintable():
        raise Invalid(Reason.INVALID, "the credentials contain characters that are not allowed in a header")
    return f"Authorization: {value}\r\n"
