"""The protocol that all control plane controllers implement: receive changes, then reconcile one key at a time."""

from collections.abc import Iterable
from typing import Protocol

from manager.apimachinery.meta.attributes import AUTHENTICATED, User
from manager.embedded.storage.store import StoreChange, StoreKey
from manager.embedded.storage.target import DeleteOptions, RequestOptions

ACCOUNTS = "system:serviceaccounts"
SYSTEM = "kube-system"


class ControlLoop(Protocol):
    """One of them."""

    def concerns(self, change: StoreChange) -> Iterable[StoreKey]:
        """What a change gives to do; it writes nothing."""

    def sync(self, key: StoreKey) -> bool:
        """Do what there is to do about one object. False: it has to be tried again after a while. Raises StatusError likewise."""


def account(name: str) -> User:
    """The ServiceAccount that a controller acts as, like those of the real ones."""
    return User(f"system:serviceaccount:{SYSTEM}:{name}", groups=(ACCOUNTS, f"{ACCOUNTS}:{SYSTEM}", AUTHENTICATED))


def acting(name: str, *, manager: str = "kube-controller-manager") -> RequestOptions:
    """How a controller writes."""
    return RequestOptions(account(name), manager=manager)


def deleting(name: str, *, uid: str | None = None, propagation: str | None = None) -> DeleteOptions:
    """How a controller deletes."""
    return DeleteOptions(acting(name), uid=uid, propagation=propagation)
