"""Checks that the controller may impersonate a parent's ServiceAccount. A reconcile that writes nothing would not notice."""

from collections import Counter
from math import inf

from copyhold.apis.intent import Identity
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.permissions import may_impersonate

VALIDITY = 60.0
"""Seconds for which the parents of one ServiceAccount share a positive answer."""


class Impersonation:
    """The ServiceAccounts that the API server has recently allowed. A denial is not kept, so each retry asks again."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._allowed: set[Identity] = set()
        self._reviews = Counter[str]()  # by the name of the ServiceAccount
        self._valid_until = -inf

    async def is_allowed(self, account: Identity, now: float, *, fresh: bool) -> bool:
        """Whether the controller may impersonate the ServiceAccount. With `fresh`, no earlier answer counts.

        Raises Unavailable.
        """
        if now >= self._valid_until:
            self._allowed = set()
            self._reviews = Counter()
            self._valid_until = now + VALIDITY

        in_all_namespaces = Identity("", account.name)
        if not fresh and (account in self._allowed or in_all_namespaces in self._allowed):
            return True

        if not await may_impersonate(self._cluster, account):
            self._allowed -= {account, in_all_namespaces}
            return False
        self._allowed.add(account)

        # Tenants usually share a name, such as copyhold-runner. If a name comes again, one review may answer for all of them.
        self._reviews[account.name] += 1
        if self._reviews[account.name] == 2 and await may_impersonate(self._cluster, in_all_namespaces):
            self._allowed.add(in_all_namespaces)
        return True
