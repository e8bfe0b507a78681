"""Issues and verifies ServiceAccount tokens. A token is bound to the ServiceAccount's uid and one audience, and expires.

The claims are those of the real server. Tokens are signed with a secret of this server (HS256). That is sufficient because no
OpenID documents are published, so no other party verifies them.
"""

import uuid
from collections.abc import Callable, Sequence
from datetime import datetime, timedelta

from joserfc import jwt
from joserfc.errors import JoseError
from joserfc.jwk import OctKey

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.attributes import ACCOUNT_PREFIX, AUTHENTICATED, User
from copyhold.manager.embedded.auth.objects import Objects
from copyhold.manager.embedded.auth.refusal import quoted_list
from copyhold.manager.embedded.storage.store import StoreKey

ISSUER = "https://kubernetes.default.svc"
AUDIENCE = ISSUER
"""The default audience of a token: this server."""

LEEWAY = timedelta(minutes=1)
EXTRA = "authentication.kubernetes.io/"
PRIVATE = "kubernetes.io"
_ALGORITHM = "HS256"


class BadToken(Exception):
    """The token is invalid. The message says why, and is returned in a TokenReview."""


@value_class
class BoundObject:
    """An object that must exist, in addition to the ServiceAccount, for a token to be valid."""

    resource: str  # pods, secrets, nodes
    name: str
    uid: str


_CLAIM = {"pods": "pod", "secrets": "secret", "nodes": "node"}


class Tokens:
    """Issues and verifies tokens. `key` is the server's 32-byte signing secret, which is stored with its data."""

    def __init__(self, key: bytes, objects: Objects, clock: Callable[[], datetime]) -> None:
        self._key = OctKey.import_key(key)
        self._objects = objects
        self._clock = clock

    def issue(self, account: Manifest, *, audiences: Sequence[str], seconds: int, bound: BoundObject | None = None) -> str:
        """Issue a token for a stored ServiceAccount. It expires after `seconds`."""
        metadata = account["metadata"]
        now = int(self._clock().timestamp())
        private: Manifest = {
            "namespace": metadata["namespace"],
            "serviceaccount": {"name": metadata["name"], "uid": metadata["uid"]},
        }
        if bound is not None:
            private[_CLAIM[bound.resource]] = {"name": bound.name, "uid": bound.uid}
        claims = {
            "aud": list(audiences),
            "exp": now + seconds,
            "iat": now,
            "iss": ISSUER,
            "jti": str(uuid.uuid4()),
            PRIVATE: private,
            "nbf": now,
            "sub": f"{ACCOUNT_PREFIX}{metadata['namespace']}:{metadata['name']}",
        }
        return jwt.encode({"alg": _ALGORITHM}, claims, self._key)

    def user(self, token: str, audiences: Sequence[str] = (AUDIENCE,)) -> tuple[User, tuple[str, ...]]:
        """Return the user of a token, and the requested audiences for which it is valid.

        Raises BadToken if the signature is wrong, the token has expired, no audience matches, or its ServiceAccount or bound
        object was deleted or recreated.
        """
        claims = self._claims(token)
        good = tuple(audience for audience in claims["aud"] if audience in audiences)
        if not good:
            raise BadToken(
                f"token audiences {quoted_list(claims['aud'])} is invalid for the target audiences {quoted_list(audiences)}"
            )
        self._check_validity_period(claims)
        private = claims[PRIVATE]
        namespace, account = private["namespace"], private["serviceaccount"]
        self._check_exists("serviceaccounts", namespace, account)
        extra = {f"{EXTRA}credential-id": (f"JTI={claims['jti']}",)}
        for resource, claim in _CLAIM.items():
            if claim in private:
                # The node of a Pod is only reported. It does not have to exist.
                if resource != "nodes" or "pod" not in private:
                    self._check_exists(resource, "" if resource == "nodes" else namespace, private[claim])
                if resource != "secrets":
                    extra |= {f"{EXTRA}{claim}-{part}": (private[claim][part],) for part in ("name", "uid")}
        groups = ("system:serviceaccounts", f"system:serviceaccounts:{namespace}", AUTHENTICATED)
        return User(claims["sub"], account["uid"], groups, extra), good

    def _claims(self, token: str) -> Manifest:
        try:
            return jwt.decode(token, self._key, [_ALGORITHM]).claims
        except (JoseError, ValueError, TypeError) as error:  # TypeError: the header has the wrong shape
            raise BadToken("invalid bearer token") from error

    def _check_validity_period(self, claims: Manifest) -> None:
        now = self._clock().timestamp()
        if now > claims["exp"] + LEEWAY.total_seconds():
            raise BadToken("service account token has expired")
        if now < claims["nbf"] - LEEWAY.total_seconds():
            raise BadToken("service account token is not valid yet")

    def _check_exists(self, resource: str, namespace: str, claimed: Manifest) -> None:
        """Raise BadToken if the object is missing, has another UID, or has been terminating for more than a minute."""
        live = self._objects.read(StoreKey(resource, namespace, claimed["name"]))
        if live is None:
            raise BadToken("service account token has been invalidated")
        if live["metadata"]["uid"] != claimed["uid"]:
            raise BadToken(f"service account UID ({live['metadata']['uid']}) does not match claim ({claimed['uid']})")
        since = live["metadata"].get("deletionTimestamp")
        if since is not None and datetime.fromisoformat(since) < self._clock() - LEEWAY:
            raise BadToken("service account token has been invalidated")
