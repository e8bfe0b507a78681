"""The protocol through which authentication, authorization and policies read stored objects. `Store` implements it."""

from collections.abc import Iterator
from typing import Protocol

from copyhold.apis.meta import Manifest
from copyhold.manager.embedded.storage.store import StoreKey


class Objects(Protocol):
    """Read access to stored objects. They are shared, so do not modify them.

    A resource name includes its group: `roles.rbac.authorization.k8s.io`.
    """

    def read(self, key: StoreKey) -> Manifest | None:
        """Return one object, or None."""

    def manifests(self, resource: str, namespace: str = "") -> Iterator[Manifest]:
        """Yield the objects of a resource, sorted by name. An empty `namespace` means all namespaces."""

    def touched(self, resource: str) -> int:
        """Return a number that changes whenever an object of the resource changes."""
