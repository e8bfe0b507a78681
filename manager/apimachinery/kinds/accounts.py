"""Reduces the Secret references of a ServiceAccount to their names."""

from datetime import datetime

from copyhold.apis.meta import Manifest


def make(account: Manifest, now: datetime) -> None:
    """Reduce the Secret references of a new ServiceAccount to names."""
    del now
    _names(account)


def mend(new: Manifest, old: Manifest) -> None:
    """Reduce the Secret references of an updated ServiceAccount to names."""
    del old
    _names(new)


def _names(account: Manifest) -> None:
    if "secrets" in account:
        account["secrets"] = [{"name": each["name"]} if each.get("name") else {} for each in account["secrets"]]
