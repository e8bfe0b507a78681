"""Creates CAs, issues server certificates and builds the TLS contexts that serve them."""

import ssl
import tempfile
from collections.abc import Sequence
from dataclasses import field
from datetime import datetime, timedelta
from ipaddress import ip_address
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from copyhold.apis.values import value_class

BACKDATED = timedelta(days=1)
"""How far a certificate is backdated, because a client's clock may be behind."""

END = "-----END CERTIFICATE-----\n"


@value_class
class Pair:
    """A certificate and its private key, as PEM."""

    certificate: str
    key: str = field(repr=False)

    def dump(self) -> bytes:
        """The certificate followed by the key, for storage."""
        return (self.certificate + self.key).encode()

    @classmethod
    def load(cls, kept: bytes) -> Pair:
        """Parse the output of `dump`."""
        certificate, mark, rest = kept.decode().partition(END)
        return cls(certificate + mark, rest)


def authority(name: str, now: datetime, lifetime: timedelta) -> Pair:
    """Create a self-signed CA with a new P-256 key."""
    key = ec.generate_private_key(ec.SECP256R1())
    subject = _name(name)
    usage = x509.KeyUsage(
        digital_signature=True,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        key_cert_sign=True,
        crl_sign=True,
        encipher_only=False,
        decipher_only=False,
    )
    made = (
        _builder(now, lifetime)
        .subject_name(subject)
        .issuer_name(subject)
        .public_key(key.public_key())
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(usage, critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .sign(key, hashes.SHA256())
    )
    return Pair(_pem(made), _key_pem(key))


def issue(ca: Pair, name: str, hosts: Sequence[str], now: datetime, lifetime: timedelta) -> Pair:
    """Issue a server certificate with a new P-256 key, for these DNS names and IP addresses."""
    signer = serialization.load_pem_private_key(ca.key.encode(), None)
    issuer = x509.load_pem_x509_certificate(ca.certificate.encode())
    key = ec.generate_private_key(ec.SECP256R1())
    made = (
        _builder(now, lifetime)
        .subject_name(_name(name))
        .issuer_name(issuer.subject)
        .public_key(key.public_key())
        .add_extension(x509.SubjectAlternativeName([_alternative_name(host) for host in hosts]), critical=False)
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer.public_key()), critical=False)  # type: ignore[arg-type]
        .sign(signer, hashes.SHA256())  # type: ignore[arg-type]
    )
    return Pair(_pem(made), _key_pem(key))


def serving(chain: str, key: str) -> ssl.SSLContext:
    """The TLS context of a server with this chain. Raises ssl.SSLError if the key does not match the first certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    # The ssl module reads keys only from files. The folder is private, and exists only for this call.
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder) / "chain.pem"
        file.touch(mode=0o600)
        file.write_text(chain + key)
        context.load_cert_chain(file)
    return context


def _alternative_name(host: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ip_address(host))
    except ValueError:
        return x509.DNSName(host)


def _builder(now: datetime, lifetime: timedelta) -> x509.CertificateBuilder:
    builder = x509.CertificateBuilder().serial_number(x509.random_serial_number())
    return builder.not_valid_before(now - BACKDATED).not_valid_after(now + lifetime)


def _name(common: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common)])


def _pem(certificate: x509.Certificate) -> str:
    return certificate.public_bytes(serialization.Encoding.PEM).decode()


def _key_pem(key: ec.EllipticCurvePrivateKey) -> str:
    encoding, form = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    return key.private_bytes(encoding, form, serialization.NoEncryption()).decode()
