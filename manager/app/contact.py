"""Checks periodically that the API server accepts the controller. An open watch outlives its credentials and permissions."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from time import monotonic

from copyhold.apis.meta import older
from copyhold.apis.problems import Forbidden, Problem
from copyhold.manager.app import preflight
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.permissions import is_allowed
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.transport.client import URGENT
from copyhold.policy.election.leases import Terms


class Contact:
    """The check `api`. It calls `rewound` if the cluster's resourceVersion has decreased."""

    def __init__(self, cluster: Cluster, terms: Terms, rewound: Callable[[str], None]) -> None:
        self._cluster, self._terms, self._rewound = cluster, terms, rewound
        self._version = ""
        self._failed: tuple[float, str] | None = None  # when the failures began, and the last error

    async def run(self) -> None:
        """Check until cancelled."""
        URGENT.set(True)  # slow writes of targets must not delay the check
        while True:
            began = monotonic()
            try:
                async with asyncio.timeout(self._terms.request):
                    await self._check()
                self._failed = None
            except (Problem, TimeoutError) as problem:
                self._failed = self._failed[0] if self._failed else began, str(problem) or "no answer in time"
            await asyncio.sleep(self._terms.retry if self._failed else self._terms.request)

    async def _check(self) -> None:
        """Send the review first. A list is retried after a cut connection, so its timeout would hide the cause."""
        allowed = True
        with suppress(Forbidden):  # a cluster may refuse reviews; that was logged at startup
            allowed = await is_allowed(self._cluster, preflight.EXTRA)
        listing = await self._cluster.list(NAMESPACES, fields="metadata.name=default", metadata=True)
        if older(listing.resource_version, self._version):
            self._rewound(NAMESPACES.plural)
        self._version = listing.resource_version
        if not allowed:
            raise Forbidden(preflight.REFUSED)

    def failing(self) -> list[str]:
        """One line if the check has failed for longer than a Lease lasts."""
        if (failed := self._failed) is None or (seconds := monotonic() - failed[0]) <= self._terms.lease:
            return []
        return [f"requests to the API server have failed for {seconds:.0f} s: {failed[1]}"]
