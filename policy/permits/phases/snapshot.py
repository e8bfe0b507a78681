"""The snapshot of a permit together with its preview, grants and roles, before they are written to the status."""

from collections.abc import Sequence

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.permits.approval.digest import digest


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
