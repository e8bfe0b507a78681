"""Creates the cluster's own CA, and a new serving certificate from it at each start."""

import ssl
from datetime import UTC, datetime, timedelta

from copyhold.manager.transport.pki import Pair, authority, issue, serving

NAMES = ("localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc")
ADDRESSES = ("127.0.0.1", "::1")
LIFETIME = timedelta(days=3650)

Authority = Pair


def new_authority() -> Authority:
    """Create a CA. It uses the real time and not the cluster's clock, because clients verify certificates with the real time."""
    return authority("copyhold-ca", datetime.now(UTC), LIFETIME)


def server_context(authority: Authority) -> ssl.SSLContext:
    """Build the TLS context of the server, with a new key and a certificate from this CA."""
    made = issue(authority, "kube-apiserver", (*NAMES, *ADDRESSES), datetime.now(UTC), LIFETIME)
    return serving(made.certificate + authority.certificate, made.key)
