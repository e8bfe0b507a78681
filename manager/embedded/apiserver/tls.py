"""Creates the cluster's own CA, and a new serving certificate from it at each start."""

import ssl
from datetime import UTC, datetime, timedelta

from manager.transport.pki import Pair, authority, issue, serving

NAMES = ("localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc")
ADDRESSES = ("127.0.0.1", "::1")
LIFETIME = timedelta(days=3650)

Authority = Pair


def new_authority() -> Authority:
    """Make a CA. Certificates are judged by the real time, whatever clock a cluster has."""
    return authority("copyhold-ca", datetime.now(UTC), LIFETIME)


def server_context(authority: Authority) -> ssl.SSLContext:
    """What a server on loopback needs: a fresh key with a certificate of this CA."""
    made = issue(authority, "kube-apiserver", (*NAMES, *ADDRESSES), datetime.now(UTC), LIFETIME)
    return serving(made.certificate + authority.certificate, made.key)
