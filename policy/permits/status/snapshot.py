"""The snapshot of a permit together with its preview, grants and roles, and the digest for which an approval is valid."""

from collections.abc import Sequence
from hashlib import sha256

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.kube.canonical import canonical


@value_class
class Snapshot:
    """The subject of a review: the rendered request, its preview, the permissions that it grants, and their roles."""

    request: Manifest
    preview: Sequence[Manifest] = ()
    grants: Sequence[Manifest] = ()
    roles: Sequence[Manifest] = ()

    @classmethod
    def of(cls, status: Manifest) -> Snapshot:
        """Read the snapshot from a status."""
        return cls(status["request"], status.get("preview") or (), status.get("grants") or (), status.get("roles") or ())

    @property
    def digest(self) -> str:
        """The digest that an approval refers to."""
        return digest(self.request, self.grants, self.roles)

    def into(self, status: Manifest) -> Manifest:
        """Return the status with this snapshot and its digest."""
        rest = {"preview": list(self.preview), "grants": list(self.grants), "roles": list(self.roles)}
        return status | {"request": self.request | {"digest": self.digest}} | rest


_EXCLUDED_FIELDS = frozenset({"digest", "secret"})
"""The digest itself, and the name of the Secret with the unmasked values. Neither affects what the permit grants."""


def digest(request: Manifest, grants: Sequence[Manifest], roles: Sequence[Manifest]) -> str:
    """The SHA-256 of the snapshot, its grants and their roles, in the form that the API server stores.

    `request` includes the ServiceAccount, the policies, the approval rules, the duration, the start time and the retention.
    """
    covered = {field: value for field, value in request.items() if field not in _EXCLUDED_FIELDS}
    text = canonical({"request": covered, "grants": list(grants), "roles": list(roles)})
    return f"sha256:{sha256(text).hexdigest()}"
