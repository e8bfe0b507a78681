"""Checks that the controller may impersonate a parent's ServiceAccount. A reconcile that writes nothing would not notice."""

from math import inf

from apis.intent import Identity
from manager.kube.interfaces import Cluster
from manager.kube.permissions import may_impersonate

VALIDITY = 60.0
"""Seconds for which the parents of one ServiceAccount share a positive answer."""


class Impersonation:
    """The ServiceAccounts that the API server has recently allowed. A denial is not kept, so each retry asks again."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._allowed: set[Identity] = set()
        self._valid_until = -inf

    async def is_allowed(self, account: Identity, now: float, *, fresh: bool) -> bool:
        """With `fresh`, no earlier answer counts. Raises Unavailable."""
        if now >= self._valid_until:
            self._allowed, self._valid_until = set(), now + VALIDITY
        if fresh or account not in self._allowed:
            if not await may_impersonate(self._cluster, account):
                self._allowed.discard(account)
                return False
            self._allowed.add(account)
        return True
