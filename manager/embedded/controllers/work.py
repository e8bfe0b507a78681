"""The protocol that all control plane controllers implement: receive changes, then reconcile one key at a time."""

from collections.abc import Iterable
from typing import Protocol

from copyhold.manager.apimachinery.meta.attributes import AUTHENTICATED, User
from copyhold.manager.embedded.storage.store import StoreChange, StoreKey
from copyhold.manager.embedded.storage.target import DeleteOptions, RequestOptions

ACCOUNTS = "system:serviceaccounts"
SYSTEM = "kube-system"


class ControlLoop(Protocol):
    """A control plane controller."""

    def concerns(self, change: StoreChange) -> Iterable[StoreKey]:
        """Return the keys to reconcile after a change. This must not write to the store."""

    def sync(self, key: StoreKey) -> bool:
        """Reconcile one object. Return False or raise StatusError to be retried later."""


def account(name: str) -> User:
    """Return the ServiceAccount user of a controller, named as in a real cluster."""
    return User(f"system:serviceaccount:{SYSTEM}:{name}", groups=(ACCOUNTS, f"{ACCOUNTS}:{SYSTEM}", AUTHENTICATED))


def acting(name: str, *, manager: str = "kube-controller-manager") -> RequestOptions:
    """Return the options for a write by a controller."""
    return RequestOptions(account(name), manager=manager)


def deleting(name: str, *, uid: str | None = None, propagation: str | None = None) -> DeleteOptions:
    """Return the options for a delete by a controller."""
    return DeleteOptions(acting(name), uid=uid, propagation=propagation)
