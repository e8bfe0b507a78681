"""The protocol through which authentication, authorization and policies read stored objects. `Store` implements it."""

from collections.abc import Iterator
from typing import Protocol

from apis.meta import Manifest
from manager.embedded.storage.store import StoreKey


class Objects(Protocol):
    """Stored objects, decoded and shared: nobody changes them. A resource is written `roles.rbac.authorization.k8s.io`."""

    def read(self, key: StoreKey) -> Manifest | None:
        """One object, or None."""

    def manifests(self, resource: str, namespace: str = "") -> Iterator[Manifest]:
        """The objects of a resource in the order of their names; of all namespaces when that is empty."""

    def touched(self, resource: str) -> int:
        """A number that is another one after each change to any object of the resource."""
