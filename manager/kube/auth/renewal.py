"""Keeps credentials and the CA current: before they expire, when their file may have changed, and after a refusal.

A file that is missing, empty or half written never replaces what was read before.
"""

import asyncio
import logging
import ssl
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from copyhold.apis.problems import Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.auth.resolve import resolve
from copyhold.manager.transport.tls import client_context, present, trust

REREAD = 60.0
"""Seconds after which a token file, a client certificate or a CA is read again."""

PACE = 10.0
"""Seconds between two renewals after a 401, so that a revoked user does not run the exec plugin for each request."""

RENEW_MARGIN = 60.0
"""Seconds before their expiry at which credentials are renewed, or a tenth of their lifetime if that is less."""

MIN_LIFE = 1.0
"""Seconds for which new credentials are used even if they seem expired. The local clock may be wrong, so the server decides."""


class Failures:
    """Logs why a renewal fails, once until it succeeds or fails differently."""

    def __init__(self, kept: str) -> None:
        self._kept = kept
        self._last = ""

    def note(self, failure: str) -> None:
        """Record a result. An empty text is a success."""
        if failure and failure != self._last:
            logging.getLogger("copyhold").warning(f"keeping the previous {self._kept}: {failure}")
        self._last = failure


class ClusterTls:
    """Implements `TlsRenewal`. Each change builds a new context, because OpenSSL cannot remove a CA or a key from one.

    `read` returns the current CA from `source`. `any_name` accepts a trusted certificate for any host name.
    Raises ValueError if `authority` has no certificate.
    """

    def __init__(
        self,
        authority: str | None,
        source: str,
        read: Callable[[], str] | None,
        *,
        insecure: bool = False,
        any_name: bool = False,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.generation = 0
        self.proxy: ssl.SSLContext | None = None  # the context of an https:// proxy, which also trusts the cluster's CA
        self._source = source
        self._read = read
        self._insecure = insecure
        self._any_name = any_name
        self._clock = clock
        self._read_at = clock()
        self._failures = Failures("certificate authority")
        self._build(authority, None)

    def context(self, *, reread: bool = False) -> ssl.SSLContext:
        """The context for a new connection."""
        if self._read is not None and (reread or self._clock() - self._read_at >= REREAD):
            self._read_at = self._clock()
            self._failures.note(self._reread(self._read))
        return self._context

    def present(self, certificate: str | None, key: str | None) -> None:
        """Use another client certificate, or none."""
        self._build(self._authority, (certificate, key) if certificate and key else None)
        self.generation += 1

    def _reread(self, read: Callable[[], str]) -> str:
        """Load the current CA. Returns an error message, or an empty string on success."""
        try:
            if (authority := read()) != (self._authority or ""):
                self._build(authority, self._pair)
                if self.proxy is not None:
                    trust(self.proxy, authority)
        except Problem as problem:
            return problem.message
        except (OSError, ValueError) as error:
            return f"{self._source} cannot be used ({getattr(error, 'strerror', 'no PEM certificate')}); restore the cluster's CA"
        return ""

    def _build(self, authority: str | None, pair: tuple[str, str] | None) -> None:
        context = client_context(authority, insecure=self._insecure)
        if self._any_name:
            context.check_hostname = False
        if pair is not None:
            present(context, *pair)
        self._context, self._authority, self._pair = context, authority, pair


class TokenFile:
    """A token in a file that the kubelet renews. `clock` returns monotonic seconds."""

    def __init__(self, path: Path, clock: Callable[[], float] = time.monotonic) -> None:
        self._path = path
        self._clock = clock
        self._read_at = float("-inf")
        self._header = ""
        self._failures = Failures("token")

    def header(self) -> str:
        """The Authorization line. Raises Unavailable until the file has had a token."""
        if self._clock() - self._read_at >= REREAD:
            self._read()
        return self._header

    async def renew(self, refused: str | None) -> bool:
        """Read the file now. Returns True if its token differs from the refused one."""
        self._read()
        return self._header != refused

    def _read(self) -> None:
        try:
            token = self._path.read_text(errors="replace").strip()
            why = "" if token and token.isascii() and token.isprintable() else "contains no token"
        except OSError as error:
            why = f"cannot be read ({error.strerror})"
        failure = why and f"the token file {self._path} {why}; check the volume of the ServiceAccount token"
        if not failure:
            self._header = _line(f"Bearer {token}")
        elif not self._header:
            raise Unavailable(failure)
        self._failures.note(failure)
        self._read_at = self._clock()  # also after a failed read, because the last token may still be valid


class Kubeconfig:
    """The credentials of a kubeconfig context. `now` returns seconds since the epoch, and `clock` monotonic seconds."""

    def __init__(
        self,
        paths: str,
        context: str | None,
        tls: ClusterTls | ssl.SSLContext | None,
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
        self._failures = Failures("credentials")
        self._refused_at = float("-inf")
        self._take(found)

    def header(self) -> str | None:
        """The Authorization line. It is empty if there is only a client certificate, and None if the credentials have expired."""
        if self._renew_at is not None and self._now() >= self._renew_at:
            self._start()  # in the background, as long as the old credentials are valid
            if self._expires is not None and self._now() >= self._expires:
                return None
        return self._header

    async def renew(self, refused: str | None) -> bool:
        """Resolve the context again, unless a 401 has just caused that. True if there are new credentials to try."""
        if refused is not None:
            if refused != self._header:
                return True
            if self._renewal is None and self._clock() - self._refused_at < self._pace:
                return False
        # A request that times out must not cancel the renewal for the others.
        renewed = await asyncio.shield(self._start())
        if refused is not None:
            self._refused_at = self._clock()
        return renewed

    def _start(self) -> asyncio.Task[bool]:
        if self._renewal is None:
            self._renewal = asyncio.create_task(self._run(), name="credentials")
            self._renewal.add_done_callback(self._done)
        return self._renewal

    async def _run(self) -> bool:
        before = self._header, self._certificate
        try:
            found = await resolve(self._paths, self._context)
            self._check(found)
        except Problem as problem:
            self._failures.note(problem.message)
            # Never Invalid: a caller would treat it as an error in its own request, and would not retry.
            raise Unavailable(problem.message) from None
        self._failures.note("")
        certificate = found.get("certificate")
        if certificate != self._certificate:
            if isinstance(self._tls, ClusterTls):
                self._tls.present(certificate, found["key"])
            elif self._tls is not None and certificate:
                present(self._tls, certificate, found["key"])
        self._certificate = certificate
        self._take(found)
        return before != (self._header, self._certificate)

    def _check(self, found: dict[str, Any]) -> None:
        """Raise Unavailable if the new credentials must not replace the current ones."""
        context = f"kubeconfig {self._paths}: context {self._context!r}"
        if found.get("server") != self._server:
            raise Unavailable(f"{context} now names another server; restart Copyhold to connect to the new server")
        if (self._header or self._certificate) and not (found.get("authorization") or found.get("certificate")):
            raise Unavailable(f"{context} no longer has credentials; restore its user")
        if found.get("fallback") and not self._fallback:
            raise Unavailable(f"{context}: `tokenFile` names an empty or missing file; write the token to that file")

    def _done(self, renewal: asyncio.Task[bool]) -> None:
        self._renewal = None
        if not renewal.cancelled() and renewal.exception() is not None and self._renew_at is not None:
            self._renew_at = self._now() + PACE  # the requests that waited have received the error

    def _take(self, found: dict[str, Any]) -> None:
        self._header = _line(found["authorization"]) if found.get("authorization") else ""
        self._pace = 0.0 if found.get("reread") else PACE  # reading files is cheap
        self._fallback = bool(found.get("fallback"))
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
