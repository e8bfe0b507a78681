"""Issues and renews the admission server's certificate and the CA that the API server uses to verify it.

The CA is valid for 10 years and is renewed one year before it expires. The old CA stays in the bundle until it expires. A new CA
signs nothing for one day, so that every API server has the new bundle first. The serving certificate is valid for 90 days and is
renewed after 60, so a replica that has not read the new one yet still serves a valid certificate. Keys are never logged.
"""

import ssl
from abc import ABC, abstractmethod
from base64 import b64decode, b64encode
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import field
from datetime import datetime, timedelta
from fnmatch import fnmatchcase
from pathlib import Path
from secrets import token_hex

from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.types import PublicKeyTypes

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Gone, Invalid, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.admission.policies import LABELS
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.transport.pki import BACKDATED, Pair, authority, issue, serving

NAME = "copyhold-admission"
"""The name of the Secret in the controller's namespace."""

CA_LIFETIME = timedelta(days=3650)
CA_RENEWED = timedelta(days=365)
"""A new CA is created this long before the current one expires."""

LIFETIME = timedelta(days=90)
RENEWED = timedelta(days=30)
"""The serving certificate is replaced this long before it expires."""

SETTLED = timedelta(days=1)
"""A new CA signs no certificate for this long."""

MAX_ATTEMPTS = 5
"""The number of attempts if another replica writes the Secret at the same time."""

Clock = Callable[[], datetime]


@value_class
class CertificateData:
    """The content of the Secret, as PEM. `bundle` has the trusted CAs, newest first. `ca_key` is the key of the newest CA."""

    bundle: str
    ca_key: str = field(repr=False)
    chain: str
    key: str = field(repr=False)


def renew(held: CertificateData | None, hosts: Sequence[str], now: datetime) -> CertificateData:
    """Renew the certificates that are due or unreadable. Returns `held` itself if there are none."""
    read = _parse(held) if held is not None else None
    if held is None or read is None:
        ca = _new_ca(now)
        return CertificateData(ca.certificate, ca.key, *_issue(ca, hosts, now))
    cas, leaf = read
    living = [each for each in cas if each.not_valid_after_utc > now]
    if living[:1] != cas[:1]:
        return renew(None, hosts, now)
    ca, chain, key = Pair("".join(map(_pem, living)), held.ca_key), held.chain, held.key
    young = now - (living[0].not_valid_before_utc + BACKDATED) < SETTLED
    if not _is_valid(leaf, living, hosts, now) or (leaf.not_valid_after_utc - now <= RENEWED and not young):
        chain, key = _issue(ca, hosts, now)
    if living[0].not_valid_after_utc - now <= CA_RENEWED:
        new = _new_ca(now)
        ca = Pair(new.certificate + ca.certificate, new.key)
    wanted = CertificateData(ca.certificate, ca.key, chain, key)
    return held if wanted == held else wanted


def _is_valid(leaf: x509.Certificate, trusted: Sequence[x509.Certificate], hosts: Sequence[str], now: datetime) -> bool:
    """Whether an API server that trusts these CAs would accept the certificate for these hosts now."""
    return leaf.not_valid_after_utc > now and _hosts(leaf) == set(hosts) and any(_is_signed_by(leaf, ca) for ca in trusted)


def _is_signed_by(leaf: x509.Certificate, ca: x509.Certificate) -> bool:
    try:
        leaf.verify_directly_issued_by(ca)
    except Exception:  # each of ValueError, TypeError and InvalidSignature means "not signed by this CA"
        return False
    return True


def _parse(held: CertificateData) -> tuple[list[x509.Certificate], x509.Certificate] | None:
    """Return the CAs and the serving certificate, or None if they are unreadable or do not match their keys."""
    try:
        cas = x509.load_pem_x509_certificates(held.bundle.encode())
        leaf = x509.load_pem_x509_certificates(held.chain.encode())[0]
        if _public(held.ca_key) != _public_of(cas[0]) or _public(held.key) != _public_of(leaf):
            return None
    except ValueError, TypeError:
        return None
    return cas, leaf


def _hosts(leaf: x509.Certificate) -> set[str]:
    try:
        names = leaf.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        return set()
    return {*names.get_values_for_type(x509.DNSName), *map(str, names.get_values_for_type(x509.IPAddress))}


def _public(key: str) -> bytes:
    return _bytes(serialization.load_pem_private_key(key.encode(), None).public_key())


def _public_of(certificate: x509.Certificate) -> bytes:
    return _bytes(certificate.public_key())


def _bytes(key: PublicKeyTypes) -> bytes:
    return key.public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)


def _pem(certificate: x509.Certificate) -> str:
    return certificate.public_bytes(serialization.Encoding.PEM).decode()


def _certificates(text: str) -> list[x509.Certificate]:
    try:
        return x509.load_pem_x509_certificates(text.encode())
    except ValueError:  # an empty or damaged bundle has no usable CA
        return []


def split_bundle(bundle: str) -> frozenset[str]:
    """The certificates of a bundle, each as PEM."""
    return frozenset(map(_pem, _certificates(bundle)))


def _anchors(bundle: str, chain: str) -> list[x509.Certificate]:
    """The CAs of the bundle to which the chain leads."""
    return [ca for ca in _certificates(bundle) if any(each == ca or _is_signed_by(each, ca) for each in _certificates(chain))]


def _new_ca(now: datetime) -> Pair:
    # A unique name lets a client find the issuer in a bundle.
    return authority(f"copyhold-admission-{token_hex(4)}", now, CA_LIFETIME)


def _issue(ca: Pair, hosts: Sequence[str], now: datetime) -> tuple[str, str]:
    pair = issue(ca, NAME, hosts, now, LIFETIME)
    return pair.certificate, pair.key


class Certificates(ABC):
    """The server's certificate. Call `refresh` before the first use, and then periodically."""

    def __init__(self) -> None:
        self._context: ssl.SSLContext | None = None
        self._active: tuple[str, str] = ("", "")
        self.bundle = ""
        self.expires: datetime | None = None  # the end of the served certificate or of its CA
        self.announce: Callable[[str], Awaitable[None]] | None = None  # awaited with a changed bundle before it is used

    @abstractmethod
    async def refresh(self) -> None:
        """Read or renew the certificate, and set `bundle` to the CAs that clients must trust, as PEM.

        Raises Invalid if the certificate is unusable, or an API error. The previous certificate is then still served.
        """

    def front(self) -> ssl.SSLContext:
        """A TLS context that selects the current certificate at each handshake."""
        front = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        front.minimum_version = ssl.TLSVersion.TLSv1_2

        def choose(connection: ssl.SSLObject | ssl.SSLSocket, _name: str | None, _front: ssl.SSLContext) -> None:
            if self._context is not None:
                connection.context = self._context

        # The callback also runs without SNI. Reloading one context would not work: a certificate with another key type is added
        # beside the old one.
        front.sni_callback = choose
        return front

    def defects(self, host: str) -> list[str]:
        """Why an API server that calls this host would refuse the served certificate."""
        chain, found = self._active[0], []
        if not any(fnmatchcase(host, name) for leaf in _certificates(chain)[:1] for name in _hosts(leaf)):
            found.append(f"the webhook certificate is not valid for {host}: issue it for that name")
        if self.bundle and not _anchors(self.bundle, chain):
            found.append("the webhook certificate is not signed by a CA in ca.crt: add its CA to that file")
        return found

    async def _activate(self, bundle: str, chain: str, key: str) -> None:
        context = self._context if (chain, key) == self._active else serving(chain, key)
        end = x509.load_pem_x509_certificate(chain.encode()).not_valid_after_utc
        if self.announce is not None and bundle != self.bundle:
            await self.announce(bundle)
        self._context, self._active, self.bundle = context, (chain, key), bundle
        self.expires = min(end, max((ca.not_valid_after_utc for ca in _anchors(bundle, chain)), default=end))


class LocalCertificates(Certificates):
    """Certificates in memory, for a single replica that runs outside the cluster and registers its URL."""

    def __init__(self, hosts: Sequence[str], now: Clock) -> None:
        super().__init__()
        self._hosts = tuple(hosts)
        self._now = now
        self._held: CertificateData | None = None

    async def refresh(self) -> None:
        """Renew the certificates that are due."""
        self._held = renew(self._held, self._hosts, self._now())
        await self._activate(self._held.bundle, self._held.chain, self._held.key)


class SecretCertificates(Certificates):
    """Certificates in a Secret that all replicas share. Any replica may create or renew it."""

    def __init__(self, cluster: Cluster, namespace: str, hosts: Sequence[str], now: Clock) -> None:
        super().__init__()
        self._cluster = cluster
        self._namespace = namespace
        self._hosts = tuple(hosts)
        self._now = now
        self._held: CertificateData | None = None

    async def refresh(self) -> None:
        """Read the Secret, and write it if a renewal is due. A deleted Secret is recreated with its previous content."""
        for _ in range(MAX_ATTEMPTS):
            try:
                self._held = await self._sync_secret()
            except Stale as problem:
                if isinstance(problem, Gone) and problem.what == "namespace":
                    remedy = f"create namespace {self._namespace}, or name another one with --namespace"
                    raise Invalid(Reason.INVALID, f"Secret {self._namespace}/{NAME} cannot be created: {remedy}") from problem
                continue  # another replica wrote it first, so read it again
            await self._activate(self._held.bundle, self._held.chain, self._held.key)
            return
        raise Unavailable(f"Secret {self._namespace}/{NAME}: it keeps changing: find the other writer")

    async def _sync_secret(self) -> CertificateData:
        resource = await self._cluster.resource("v1", "Secret")
        live = await self._cluster.get(resource, self._namespace, NAME)
        held = _held(live) if live is not None else self._held
        wanted = renew(held, self._hosts, self._now())
        if live is None:
            await self._cluster.create(resource, self._namespace, _secret(self._namespace, wanted))
        elif wanted is not held:
            changed = _secret(self._namespace, wanted)
            await self._cluster.replace(resource, live | {"data": (live.get("data") or {}) | changed["data"]})
        return wanted


class FileCertificates(Certificates):
    """Certificates in a folder with `tls.crt`, `tls.key` and `ca.crt`, as cert-manager mounts them."""

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self._folder = folder

    async def refresh(self) -> None:
        """Read the files, which may have been replaced."""
        try:
            chain, key, bundle = ((self._folder / name).read_text() for name in ("tls.crt", "tls.key", "ca.crt"))
        except (OSError, UnicodeDecodeError) as error:
            why = error.strerror if isinstance(error, OSError) else "not text"
            remedy = "pass a folder with tls.crt, tls.key and ca.crt with --admission-certificate"
            raise Invalid(Reason.INVALID, f"{self._folder}: no certificate can be read ({why}): {remedy}") from error
        try:
            await self._activate(bundle, chain, key)
        except (ssl.SSLError, ValueError) as error:
            remedy = "tls.key must be the key of the first certificate in tls.crt, both as PEM and without a passphrase"
            raise Invalid(Reason.INVALID, f"{self._folder}: the certificate cannot be used: {remedy}") from error


def _secret(namespace: str, held: CertificateData) -> Manifest:
    texts = {"ca.crt": held.bundle, "ca.key": held.ca_key, "tls.crt": held.chain, "tls.key": held.key}
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": NAME, "namespace": namespace, "labels": dict(LABELS)},
        "type": "kubernetes.io/tls",
        "data": {name: b64encode(text.encode()).decode() for name, text in texts.items()},
    }


def _held(secret: Manifest) -> CertificateData:
    data = secret.get("data") or {}
    texts = [_text(data.get(name) or "") for name in ("ca.crt", "ca.key", "tls.crt", "tls.key")]
    return CertificateData(*texts)


def _text(value: str) -> str:
    return b64decode(value).decode("ascii", "replace")
