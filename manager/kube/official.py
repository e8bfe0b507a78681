"""Takes the API server and the credentials from the official `kubernetes` client, without importing that package.

As in an ApiClient, the TLS and proxy settings are read once, and the credentials for each request. No error quotes a value.
"""

import asyncio
import copy
import re
import ssl
import threading
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any
from urllib.parse import unquote

from copyhold.apis.problems import Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.auth.plugin import EXEC_TIMEOUT
from copyhold.manager.kube.auth.renewal import ClusterTls, Failures
from copyhold.manager.kube.auth.resolve import SERVER_NAME, fits_header
from copyhold.manager.kube.config import verified
from copyhold.manager.transport.endpoint import As, Credentials, Endpoint
from copyhold.manager.transport.proxy import Proxy, Url, is_excluded, parse_proxy, parse_url

Headers = list[tuple[str, str]]
Pair = tuple[str, str]
"""A client certificate and its key."""

_UNCONFIGURED = ("", "http://localhost")
"""The default of `host`, which depends on the version of the client."""
_POOL_FIELDS = {
    "ca_certs": "ssl_ca_cert",
    "cert_file": "cert_file",
    "key_file": "key_file",
    "cert_reqs": "verify_ssl",
    "server_hostname": "tls_server_name",
}
"""urllib3's names for the TLS settings that the hook of a kubeconfig overwrites."""
_HEADER_NAME = re.compile(r"[!-9;-~]+")
_OWN_HEADERS = {"accept", "accept-encoding", "connection", "content-length", "content-type", "transfer-encoding", "user-agent"}
"""Headers that do not identify the user, and that Copyhold's client must choose itself."""

_hook_locks: dict[str, threading.Lock] = {}
"""One lock for each host, because all copies of a Configuration share the state of its hook."""


async def from_official(configuration: Any, client: Any = None) -> Endpoint:
    """The server of a Configuration, with the headers of the ApiClient `client`. Raises Invalid, or Unavailable for the hook."""
    settings = _settings(configuration, client)
    try:
        first = await asyncio.wait_for(asyncio.to_thread(_Identity.read, configuration, client), EXEC_TIMEOUT)
    except TimeoutError:
        raise Unavailable("Configuration: `refresh_api_key_hook` did not return in time; check the credential plugin") from None
    if first.host in _UNCONFIGURED:
        remedy = "call config.load_kube_config() or config.load_incluster_config(), and then pass a new client.ApiClient()"
        raise _invalid("host", f"is not set; {remedy}")
    url = parse_url(first.host)
    if url is None or url.scheme not in ("http", "https"):
        raise _invalid("host", "is not a valid URL; write it as https://HOST:PORT")
    tls, proxy = _transport(settings, url)
    endpoint = Endpoint(
        url.host,
        url.port,
        tls=tls.context() if tls else None,
        tls_renewal=tls,
        server_name=_server_name(settings),
        prefix=url.path.rstrip("/"),
        credentials=_OfficialCredentials(configuration, client, settings, first, tls),
    ).through(proxy)
    return replace(endpoint, credentials=_with_impersonation(endpoint.credentials, first.impersonation))


@dataclass(frozen=True, slots=True, repr=False)
class _Identity:
    """The server and the user that the official client would currently use."""

    host: str
    lines: str
    impersonation: Headers
    certificate_files: tuple[object, object]

    @classmethod
    def read(cls, configuration: Any, client: Any) -> _Identity:
        """Runs the hook, which may block. Raises Invalid, Unavailable."""
        token = _validate_headers("api_key", {"authorization": key} if (key := _api_key(configuration)) else {})
        cookie = {"cookie": client.cookie} if client and client.cookie else {}
        given = _validate_headers("default_headers", {**client.default_headers, **cookie} if client else {})
        for name, value in given:
            if name == "host":
                raise _invalid("default_headers", "has Host, which Copyhold cannot send; remove the header, and set `host`")
            if name == "authorization" and key not in ("", value):
                raise _invalid("default_headers", "has an Authorization header that differs from `api_key`; remove one of them")
        impersonation = [pair for pair in given if pair[0].startswith("impersonate-")]
        others = {name: value for name, value in token + given if name not in _OWN_HEADERS}
        lines = _lines(pair for pair in others.items() if pair not in impersonation)
        return cls(str(configuration.host or ""), lines, impersonation, (configuration.cert_file, configuration.key_file))


class _OfficialCredentials:
    """Implements `Credentials`. Each request asks the official client in a thread, and concurrent requests share the result."""

    def __init__(self, configuration: Any, client: Any, settings: Any, first: _Identity, tls: ClusterTls | None) -> None:
        self._configuration = configuration
        self._client = client
        self._settings = settings
        self._first = first
        self._tls = tls
        self._pair = _present(tls, settings, None) if tls else None
        self._failures = Failures("client certificate")
        self._lines: str | None = None
        self._renewal: asyncio.Task[str] | None = None

    def header(self) -> str | None:
        """The lines of the last renewal, for one request."""
        lines, self._lines = self._lines, None
        return lines

    async def renew(self, refused: str | None) -> bool:
        """Read the credentials again. True if they differ from the refused ones."""
        before = self._pair
        if self._renewal is None or self._renewal.done():
            self._renewal = asyncio.create_task(self._run(), name="credentials")
            self._renewal.add_done_callback(lambda task: task.cancelled() or task.exception())  # all requests may have timed out
        lines = await asyncio.shield(self._renewal)
        renewed = (lines, self._pair) != (refused, before)
        self._lines = lines if renewed else None
        return renewed

    async def _run(self) -> str:
        try:
            now = await asyncio.to_thread(_Identity.read, self._configuration, self._client)
        except Problem as problem:
            raise Unavailable(problem.message) from None  # a caller would treat Invalid as an error in its request
        if (now.host, now.impersonation) != (self._first.host, self._first.impersonation):
            raise Unavailable("Configuration: `host` or an impersonation header has changed; connect again")
        if self._tls is not None:
            source = self._settings if now.certificate_files == self._first.certificate_files else self._configuration
            try:
                self._pair = _present(self._tls, source, self._pair)
                self._failures.note("")
            except Invalid as problem:
                self._failures.note(problem.message)
        return now.lines


def _settings(configuration: Any, client: Any) -> Any:
    """A copy that the hook cannot change. An ApiClient keeps the TLS settings with which it was created, so these win."""
    settings = copy.copy(configuration)
    pool = getattr(client.rest_client.pool_manager, "connection_pool_kw", {}) if client else {}
    for name in _POOL_FIELDS.keys() & pool.keys():
        setattr(settings, _POOL_FIELDS[name], pool[name])
    return settings


def _api_key(configuration: Any) -> str:
    """The value of the Authorization header. The name of the key depends on the version of the client, so both are accepted."""
    try:
        with _hook_locks.setdefault(configuration.host, threading.Lock()):
            chosen = [each["value"] for each in configuration.auth_settings().values()]
            keys = chosen or map(configuration.get_api_key_with_prefix, ("BearerToken", "authorization"))
            return str(next(filter(None, keys), "")).strip()
    except Exception as error:  # its message may contain a credential, so it is not chained
        kind = type(error).__name__
    raise Unavailable(f"Configuration: `refresh_api_key_hook` raised {kind}; call auth_settings() on it to see the error")


def _with_impersonation(credentials: Credentials, headers: Headers) -> Credentials:
    if not headers:
        return credentials
    values = dict(headers)
    if not values.get("impersonate-user"):
        raise _invalid("default_headers", "has an impersonation header without a user; set Impersonate-User")
    groups = tuple(value for name, value in headers if name == "impersonate-group" and value)
    prefix = "impersonate-extra-"
    extra = tuple((unquote(name.removeprefix(prefix)), value) for name, value in headers if name.startswith(prefix))
    return As(credentials, values["impersonate-user"], groups, values.get("impersonate-uid", ""), extra)


def _transport(settings: Any, url: Url) -> tuple[ClusterTls | None, Proxy | None]:
    proxy, tls, insecure = _proxy(settings, url), None, not settings.verify_ssl
    authority = _authority(settings) or None
    try:
        if url.scheme == "https":
            read = partial(_authority, settings) if authority else None
            any_name = settings.assert_hostname is False
            tls = ClusterTls(authority, "Configuration: `ssl_ca_cert`", read, insecure=insecure, any_name=any_name)
        return tls, verified(proxy, authority, tls, insecure=insecure)
    except ValueError:
        raise _invalid("ssl_ca_cert", "or `ca_cert_data` contains no PEM certificate; set it to the CA of the cluster") from None


def _authority(settings: Any) -> str:
    """The certificates of `ssl_ca_cert` and `ca_cert_data`; empty if neither is set."""
    data = getattr(settings, "ca_cert_data", None) or ""
    text = ssl.DER_cert_to_PEM_cert(data) if isinstance(data, bytes) else data
    return f"{_read(settings, 'ssl_ca_cert')}\n{text}" if settings.ssl_ca_cert else text


def _present(tls: ClusterTls, settings: Any, previous: Pair | None) -> Pair | None:
    """Use the client certificate and its key if their files have changed, and return the pair in use. Raises Invalid."""
    if not settings.cert_file:
        return previous
    pair = _read(settings, "cert_file"), _read(settings, "key_file" if settings.key_file else "cert_file")
    problem = "and `key_file` contain no PEM client certificate with a matching, unencrypted key; check both files"
    if not all(pair):
        raise _invalid("cert_file", problem)
    if pair != previous:
        try:
            tls.present(*pair)
        except ValueError:
            raise _invalid("cert_file", problem) from None
    return pair


def _server_name(settings: Any) -> str:
    names = {name for name in (settings.tls_server_name, settings.assert_hostname) if name and isinstance(name, str)}
    if len(names) > 1:
        raise _invalid("assert_hostname", "differs from `tls_server_name`; set only one of them")
    if not all(map(SERVER_NAME.fullmatch, names)):
        raise _invalid("tls_server_name", "or `assert_hostname` is not a host name; set it to a name in the server's certificate")
    return next(iter(names), "")


def _proxy(settings: Any, url: Url) -> Proxy | None:
    """The environment applies only if the Configuration has read it. Unlike in Go, `.example.com` excludes `example.com`."""
    if not settings.proxy or is_excluded(url, (rule.lstrip(" .") for rule in (settings.no_proxy or "").split(","))):
        return None
    proxy = parse_proxy(settings.proxy, "the Configuration's `proxy`")
    tls = getattr(settings, "proxy_ssl_context", None) if proxy.url.scheme == "https" else None
    return replace(proxy, tls=tls, lines=_lines(_validate_headers("proxy_headers", settings.proxy_headers or {})))


def _read(settings: Any, field: str) -> str:
    """The error omits the path: users set a key there by mistake."""
    try:
        return Path(getattr(settings, field)).read_bytes().decode(errors="replace")
    except (OSError, TypeError, ValueError) as error:
        why = getattr(error, "strerror", None) or "invalid path"
    raise _invalid(field, f"names a file that cannot be read ({why}); set it to the path of a PEM file")


def _validate_headers(field: str, headers: Mapping[str, object]) -> Headers:
    """The headers, with names in lower case."""
    valid = [
        (name.lower(), value)
        for name, value in headers.items()
        if _HEADER_NAME.fullmatch(name) and isinstance(value, str) and fits_header(value)
    ]
    if len(valid) != len(headers):
        raise _invalid(field, "has an entry that is not allowed in a header; use strings of printable ASCII characters")
    return valid


def _lines(headers: Iterable[tuple[str, str]]) -> str:
    return "".join(f"{name.title()}: {value}\r\n" for name, value in headers)


def _invalid(field: str, problem: str) -> Invalid:
    owner = "ApiClient" if field == "default_headers" else "Configuration"
    return Invalid(Reason.INVALID, f"{owner}: `{field}` {problem}")
