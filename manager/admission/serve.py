"""Runs the admission server as a context manager, and keeps its certificates and webhook configurations up to date."""

import asyncio
import contextlib
import re
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import urlsplit

import structlog

from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.admission import webhooks
from copyhold.manager.admission.certificates import Certificates, FileCertificates, LocalCertificates, SecretCertificates
from copyhold.manager.admission.lifetime import find_owners
from copyhold.manager.admission.server import Handler, Server
from copyhold.manager.admission.status import WebhookStatus
from copyhold.manager.admission.trust import SETTLE, Trust
from copyhold.manager.admission.webhooks import EVERYWHERE, USUAL, Place, Service, Url, WebhookScope, WebhookSelection
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.transport.proxy import authority

log = structlog.get_logger("copyhold")

PERIOD = 60.0
"""Seconds between two checks of the certificates and the webhook configurations."""

REFUSED = (
    "the cluster refuses a webhook with a wildcard rule, so strict Templates only revert changes, and a v1 or legacy instance"
    " hands nothing over in a deletion in the foreground: allow such webhooks, or set sync.mode to revert and delete in the"
    " background"
)


@value_class
class Serving:
    """The settings of the webhook server: the address that the API server calls, the one to listen on, and the certificate.

    Behind a Service, all replicas share one certificate. A URL points to this process alone, and is registered only while it
    runs. `folder` contains an external certificate.
    """

    place: Place
    listen: tuple[str, int]
    folder: Path | None = None

    def certificates(self, cluster: Cluster, namespace: str, now: Callable[[], datetime]) -> Certificates:
        """The source of the certificates. `namespace` is the controller's namespace."""
        if self.folder is not None:
            return FileCertificates(self.folder)
        if isinstance(self.place, Service):
            return SecretCertificates(cluster, namespace, self.place.hosts, now)
        return LocalCertificates(self.place.hosts, now)


LISTEN = ("", 9443)
"""The default for replicas behind a Service: all IPv4 and IPv6 addresses."""


def serving(url: str, service: str, listen: str, folder: str) -> Serving | None:
    """Parse the values of the admission flags, with "" for an unset flag. Returns None if the webhook is disabled.

    Raises Invalid with the name of the flag.
    """
    if url and service:
        raise _invalid_flag("--admission-service", service, "omitted if --admission-url is set")
    if not url and not service:
        if listen or folder:
            flag, value = ("--admission-listen", listen) if listen else ("--admission-certificate", folder)
            raise _invalid_flag(flag, value, "used with --admission-service or --admission-url")
        return None
    place = _url(url) if url else _service(service)
    default = (place.host, place.port) if isinstance(place, Url) else LISTEN
    return Serving(place, _address(listen) if listen else default, Path(folder) if folder else None)


def _url(text: str) -> Url:
    try:
        parts = urlsplit(text)
        host, port = parts.hostname, parts.port
    except ValueError:
        host = port = None
    if not host or port is None or text.lower() not in (f"https://{host}:{port}", f"https://[{host}]:{port}"):
        raise _invalid_flag("--admission-url", text, "https://HOST:PORT")
    return Url(host, port)


def _service(text: str) -> Service:
    name, _, port = text.rpartition(":")
    parts = name.split("/")
    if len(parts) != 2 or not all(map(_LABEL.fullmatch, parts)) or not _is_port(port):
        raise _invalid_flag("--admission-service", text, "NAMESPACE/NAME:PORT")
    return Service(parts[0], parts[1], int(port))


def _address(text: str) -> tuple[str, int]:
    host, colon, port = text.rpartition(":")
    if not colon or not _is_port(port):
        raise _invalid_flag("--admission-listen", text, "ADDRESS:PORT or :PORT")
    return host.strip("[]"), int(port)


_LABEL = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")


def _is_port(text: str) -> bool:
    return text.isascii() and text.isdigit() and int(text) < 1 << 16


def _invalid_flag(flag: str, value: str, form: str) -> Invalid:
    return Invalid(Reason.INVALID, f"{flag}: {value!r} must be {form}")


@asynccontextmanager
async def serve(
    cluster: Cluster,
    serving: Serving,
    handlers: Mapping[str, Handler],
    *,
    namespace: str,
    holds: Callable[[], bool],
    now: Callable[[], datetime] = lambda: datetime.now(UTC),
    period: float = PERIOD,
    reach: WebhookScope = EVERYWHERE,
    asked: WebhookSelection = USUAL,
    unregistered: set[str] | None = None,
    owned: bool = False,
    status: WebhookStatus | None = None,
) -> AsyncIterator[Place]:
    """Serve and register the webhooks within the block. Yields their address, with the port that was bound.

    Every replica registers them at startup. After that, only the replica for which `holds` is true repairs them. Each webhook in
    `asked` needs an entry in `handlers`. `unregistered` is updated with the names of the optional configurations that are
    missing. If `owned` is set, the configurations are deleted with Copyhold's CRDs.

    Raises Invalid if the address or the certificate is unusable, and API errors.
    """
    certificates = serving.certificates(cluster, namespace, now)
    await certificates.refresh()
    status = status or WebhookStatus()
    server = Server(handlers, certificates, reviewed=status.reviewed)
    port = await _listen(server, *serving.listen)
    place = Url(serving.place.host, port) if isinstance(serving.place, Url) and not serving.place.port else serving.place
    trust = Trust(cluster, certificates, asked.manifests(place, "", reach), now, min(SETTLE, period))
    certificates.announce = trust.announce
    try:
        registration = _Registration(cluster, place, reach, asked, set() if unregistered is None else unregistered, owned)
        await registration.update(await trust.bundle(), write=True)
        status.server, status.certificates, status.problems = server, certificates, certificates.defects(place.hosts[0])
        status.tasks = [
            asyncio.create_task(_maintain(registration, certificates, trust, status, holds, period), name="admission"),
            asyncio.create_task(trust.keep(), name="webhook CAs"),
        ]
        yield place
    finally:
        for task in status.tasks:
            task.cancel()
        await asyncio.gather(*status.tasks, return_exceptions=True)
        if isinstance(place, Url):
            with contextlib.suppress(Problem):  # the API server may be unreachable
                await webhooks.withdraw(cluster, place, reach, asked)
        await server.stop()


async def _listen(server: Server, host: str, port: int) -> int:
    try:
        bound = await server.start(host, port)
    except OSError as error:
        why = error.strerror or type(error).__name__
        remedy = "choose another address with --admission-listen"
        raise Invalid(Reason.INVALID, f"cannot serve admission on {authority(host, port)} ({why}): {remedy}") from error
    log.info("serving admission", address=authority(host, bound))
    return bound


@value_class
class _Registration:
    """The webhook configurations of one process."""

    cluster: Cluster
    place: Place
    reach: WebhookScope
    asked: WebhookSelection
    unregistered: set[str]
    owned: bool

    async def update(self, bundle: str, *, write: bool) -> None:
        """Repair the configurations if `write` is set, and record which optional ones are missing."""
        if write:
            owners = await find_owners(self.cluster) if self.owned else None
            if written := await webhooks.keep(
                self.cluster, self.place, bundle, self.reach, self.asked, self._log_refusal, owners
            ):
                log.info("webhooks written", names=list(written))
        if optional := self.asked.optional(self.place, self.reach):
            missing = await webhooks.missing(self.cluster, optional)
            self.unregistered.clear()
            self.unregistered.update(missing)

    def _log_refusal(self, name: str, problem: Problem) -> None:
        if name not in self.unregistered:
            log.warning(REFUSED, name=name, message=str(problem))


async def _maintain(
    registration: _Registration,
    certificates: Certificates,
    trust: Trust,
    status: WebhookStatus,
    holds: Callable[[], bool],
    period: float,
) -> None:
    """Every replica reloads its certificates, because another one may have renewed the Secret."""
    while True:
        await asyncio.sleep(period)
        try:
            await certificates.refresh()
            await registration.update(await trust.bundle(), write=holds())
            await trust.add(certificates.bundle)
            status.problems = certificates.defects(registration.place.hosts[0])
        except Problem as problem:
            status.problems = [f"the certificate or the configuration of the webhook cannot be updated: {problem}"]
            log.warning("admission configuration not updated", reason=str(problem.reason), message=str(problem))
