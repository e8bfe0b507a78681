"""Builds TLS contexts for clients that accept the same certificates as Go's crypto/tls, and therefore as kubectl."""

import contextlib
import re
import ssl
import tempfile
from pathlib import Path

_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----", re.ASCII)


def client_context(authorities: str | None = None, *, insecure: bool = False) -> ssl.SSLContext:
    """A context that trusts the certificates of a PEM bundle, or the system's roots. Raises ValueError as `trust` does."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # Any certificate of the bundle is a trust anchor, also an intermediate CA or the server's own certificate.
    # `ssl.create_default_context` is not used, because it refuses a CA without a key identifier.
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if insecure:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    elif authorities is None:
        context.load_default_certs()
    else:
        trust(context, authorities)
    return context


def trust(context: ssl.SSLContext, bundle: str) -> None:
    """Trust the certificates of a PEM bundle, and ignore all other text in it. Raises ValueError if it has no certificate."""
    loaded = False
    for block in _CERTIFICATE.findall(bundle):
        with contextlib.suppress(ssl.SSLError):  # a damaged certificate does not invalidate the others
            context.load_verify_locations(cadata=block)
            loaded = True
    if not loaded:
        raise ValueError("no PEM certificate")


def present(context: ssl.SSLContext, certificate: str, key: str) -> None:
    """Use this client certificate for new connections. Raises ValueError if it is not PEM or does not match the key."""
    # The ssl module reads keys only from files. The folder is private, and exists only for this call.
    with tempfile.TemporaryDirectory(prefix="copyhold-") as folder:
        paths = Path(folder, "certificate"), Path(folder, "key")
        for path, text in zip(paths, (certificate, key), strict=True):
            path.touch(mode=0o600)
            path.write_bytes(text.encode(errors="replace"))
        try:
            context.load_cert_chain(*paths, password=_no_password)
        except ssl.SSLError:
            raise ValueError("no PEM certificate with its key") from None


def _no_password() -> str:
    raise ValueError("the key is encrypted")  # without this, OpenSSL would ask on the terminal
