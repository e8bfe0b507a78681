"""Generates self-signed and CA-signed certificates with the same fields as sprig."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import UTC, timedelta
from typing import TYPE_CHECKING, Any, ClassVar, Final

from copyhold.apis.values import value_class
from copyhold.manager.render.gotemplate.errors import CallError
from copyhold.manager.render.gotemplate.function import CallContext, Functions, TemplateFunction
from copyhold.manager.render.gotemplate.sprig import keys
from copyhold.manager.render.gotemplate.sprig.objects import JsonObject
from copyhold.manager.render.gotemplate.sprig.table import INT, STRING
from copyhold.manager.render.gotemplate.value import LIST, encoded, string, text
from copyhold.policy.kube import go_base64

if TYPE_CHECKING:
    from cryptography import x509


@value_class
class Certificate(JsonObject):
    """A certificate and its private key, both as PEM. Sprig's functions accept and return this type."""

    cert: str
    key: str

    gotype: ClassVar[str] = "sprig.certificate"

    def fields(self) -> Mapping[str, str]:
        """The certificate and the key."""
        return {"Cert": self.cert, "Key": self.key}

    def text(self) -> str:
        """The certificate and the key, in braces."""
        return f"{{{self.cert} {self.key}}}"

    def json(self) -> Mapping[str, str]:
        """The fields as a JSON object."""
        return dict(self.fields())


@value_class
class _Signer:
    """A CA certificate and its key."""

    certificate: x509.Certificate
    key: keys.Key


@value_class
class _Request:
    """The requested contents of a certificate."""

    name: str
    ips: Sequence[Any] = ()
    hosts: Sequence[Any] = ()
    days: int = 0
    authority: bool = False


def _issue(context: CallContext, asked: _Request, key: keys.Key, by: _Signer | None = None) -> Certificate:
    """Issue a certificate for the key, valid from now. It is self-signed unless `by` is set. Raises CallError."""
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
    from cryptography.hazmat.primitives.serialization import Encoding

    addresses = [_address(context, ip) for ip in asked.ips]
    others = [*(_host(context, host) for host in asked.hosts), *addresses]
    context.budget.slow(4 * len(others))
    serial, now = int.from_bytes(context.bytes(16), "big"), context.now().astimezone(UTC).replace(microsecond=0)
    signing = key if by is None else by.key
    keys.signing(context, signing)
    try:
        subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, asked.name)] if asked.name else [])
        builder = (
            x509.CertificateBuilder()
            .subject_name(subject)
            .issuer_name(subject if by is None else by.certificate.subject)
            .public_key(key.public_key())
            .serial_number(max(serial, 1))
            .not_valid_before(now)
            .not_valid_after(now + timedelta(days=asked.days))
        )
        foreign = None if by is None or by.certificate.subject == subject else _identifier(by.certificate)
        for extension, critical in _extensions(asked, others, key, foreign):
            builder = builder.add_extension(extension, critical)
        certificate = builder.sign(signing, None if isinstance(signing, Ed25519PrivateKey) else hashes.SHA256())
    except (ValueError, OverflowError) as error:
        raise CallError(f"error creating certificate: {error}") from None
    return Certificate(certificate.public_bytes(Encoding.PEM).decode(), keys.written(key))


def _extensions(
    asked: _Request, others: Sequence[str | ipaddress.IPv4Address | ipaddress.IPv6Address], key: keys.Key, foreign: bytes | None
) -> Iterator[tuple[x509.ExtensionType, bool]]:
    """Yield (extension, critical) in Go's order. `foreign` is the key identifier of the signing CA, if there is one."""
    from cryptography import x509
    from cryptography.x509.oid import ExtendedKeyUsageOID

    usages = dict.fromkeys(("content_commitment", "data_encipherment", "key_agreement", "crl_sign"), False)
    yield (
        x509.KeyUsage(
            digital_signature=True,
            key_encipherment=True,
            key_cert_sign=asked.authority,
            encipher_only=False,
            decipher_only=False,
            **usages,
        ),
        True,
    )
    yield x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]), False
    yield x509.BasicConstraints(ca=asked.authority, path_length=None), True
    if asked.authority:
        yield x509.SubjectKeyIdentifier.from_public_key(key.public_key()), False
    if foreign is not None:
        yield x509.AuthorityKeyIdentifier(foreign, None, None), False
    if others:
        names = [x509.DNSName(one) if isinstance(one, str) else x509.IPAddress(one) for one in others]
        yield x509.SubjectAlternativeName(names), not asked.name


def _identifier(certificate: x509.Certificate) -> bytes | None:
    """Return the subject key identifier of the certificate, if it has one."""
    from cryptography import x509

    try:
        return certificate.extensions.get_extension_for_class(x509.SubjectKeyIdentifier).value.digest
    except x509.ExtensionNotFound:
        return None


def _address(context: CallContext, ip: Any) -> ipaddress.IPv4Address | ipaddress.IPv6Address:
    if not isinstance(ip, str):
        raise CallError(f"error parsing ip: {text(ip, context.budget)} is not a string")
    try:
        address = ipaddress.ip_address("%" if "%" in ip else ip)  # Go rejects an address with a zone
    except ValueError:
        raise CallError(f"error parsing ip: {ip}") from None
    mapped = address.ipv4_mapped if isinstance(address, ipaddress.IPv6Address) else None
    return mapped or address


def _host(context: CallContext, host: Any) -> str:
    if not isinstance(host, str):
        raise CallError(f"error processing alternate dns name: {text(host, context.budget)} is not a string")
    context.budget.take(len(host))
    return host


# Parsing the arguments


@contextmanager
def _error_prefix(words: str) -> Iterator[None]:
    """Prefix the message of a CallError with `words`."""
    try:
        yield
    except CallError as error:
        raise CallError(f"{words}: {error.message}") from None


def _subject_key(context: CallContext, key: str | None) -> keys.Key:
    """Parse the certificate's key, or generate one if none is given."""
    if key is None:
        return keys.common(context)
    context.source()
    with _error_prefix("parsing private key"):
        return keys.parsed(context, key)


def _signer(context: CallContext, ca: Certificate) -> _Signer:
    """Parse a CA certificate and its key. Raises CallError."""
    certificate = _certificate(context, encoded(ca.cert))
    with _error_prefix("error parsing private key"):
        key = keys.parsed(context, ca.key)
    with keys.allowing_dsa():
        certified = certificate.public_key()
    if key.public_key() != certified:
        raise CallError("error creating certificate: x509: provided PrivateKey doesn't match parent's PublicKey")
    return _Signer(certificate, key)


def _certificate(context: CallContext, data: bytes) -> x509.Certificate:
    """Parse a certificate, including all lazily parsed fields that are used later. Raises CallError."""
    from cryptography import x509
    from cryptography.exceptions import UnsupportedAlgorithm

    context.budget.slow(len(data) // 2)
    try:
        found = x509.load_pem_x509_certificate(data)
        with keys.allowing_dsa():
            _ = found.subject, found.public_key(), found.extensions
    except ValueError, UnsupportedAlgorithm, x509.DuplicateExtension:
        raise CallError("unable to decode certificate") from None
    return found


# The functions


def authority(context: CallContext, name: str, days: int, key: str | None = None) -> Certificate:
    """Generate a CA certificate, valid from now. A new key is generated if none is given."""
    return _issue(context, _Request(name, days=days, authority=True), _subject_key(context, key))


def self_signed(
    context: CallContext, name: str, ips: list[Any], hosts: list[Any], days: int, key: str | None = None
) -> Certificate:
    """Generate a self-signed certificate for a common name, IP addresses and host names."""
    return _issue(context, _Request(name, ips, hosts, days), _subject_key(context, key))


def signed(
    context: CallContext, name: str, ips: list[Any], hosts: list[Any], days: int, ca: Certificate, key: str | None = None
) -> Certificate:
    """Generate a certificate that is signed by `ca`."""
    return _issue(context, _Request(name, ips, hosts, days), _subject_key(context, key), _signer(context, ca))


def custom(context: CallContext, cert: str, key: str) -> Certificate:
    """Build a Certificate from Base64-encoded PEM. It is not checked that the key belongs to the certificate."""
    context.budget.slow((len(cert) + len(key)) // 2)
    certificate = go_base64.decode(encoded(cert))
    if certificate is None:
        raise CallError("unable to decode base64 certificate")
    private = go_base64.decode(encoded(key))
    if private is None:
        raise CallError("unable to decode base64 private key")
    _certificate(context, certificate)
    with _error_prefix("error parsing private key"):
        keys.read(context, string(private))
    return Certificate(string(certificate), string(private))


_SUBJECT_TYPES: Final = (STRING, LIST, LIST, INT)

FUNCTIONS: Functions = {
    function.name: function
    for function in (
        TemplateFunction("genCA", authority, (STRING, INT)),
        TemplateFunction("genCAWithKey", authority, (STRING, INT, STRING)),
        TemplateFunction("genSelfSignedCert", self_signed, _SUBJECT_TYPES),
        TemplateFunction("genSelfSignedCertWithKey", self_signed, (*_SUBJECT_TYPES, STRING)),
        TemplateFunction("genSignedCert", signed, (*_SUBJECT_TYPES, Certificate.gotype)),
        TemplateFunction("genSignedCertWithKey", signed, (*_SUBJECT_TYPES, Certificate.gotype, STRING)),
        TemplateFunction("buildCustomCert", custom, (STRING, STRING)),
    )
}
