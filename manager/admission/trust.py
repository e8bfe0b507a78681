"""Keeps the CAs of all replicas in the `caBundle` of the webhooks while a CA changes.

The replicas receive a new certificate at different times. Each adds its CA before it serves that certificate, and adds it again
if another writer removes it, as the releases up to 0.2.0 do. This module never creates a webhook configuration.
"""

import asyncio
from base64 import b64decode, b64encode
from collections.abc import Callable, Iterator, Sequence
from datetime import datetime, timedelta
from time import monotonic

import structlog

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem, Stale
from copyhold.manager.admission.certificates import Certificates, split_bundle
from copyhold.manager.admission.policies import API_VERSION, SELECTOR
from copyhold.manager.admission.webhooks import ATTEMPTS, address_of
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.kube.retries import retry_on
from copyhold.manager.kube.watch import WatchState, follow
from copyhold.policy.write import backoff

log = structlog.get_logger("copyhold")

OVERLAP = timedelta(hours=1)
"""How long a CA that this replica does not use stays in the bundle."""

SETTLE = 5.0
"""Seconds that the API servers get to load a new bundle."""


class Trust:
    """Maintains the CA bundles of the live webhooks that have the same address as those in `wanted`."""

    def __init__(
        self,
        cluster: Cluster,
        certificates: Certificates,
        wanted: Sequence[Manifest],
        now: Callable[[], datetime],
        settle: float = SETTLE,
    ) -> None:
        self._cluster, self._certificates, self._now, self._settle = cluster, certificates, now, settle
        self._names = [(_resource(each["kind"]), each["metadata"]["name"]) for each in wanted]
        self._addresses = [address_of(hook["clientConfig"]) for each in wanted for hook in each["webhooks"]]
        self._others: dict[str, datetime] = {}  # when each CA of another replica was first seen

    async def bundle(self) -> str:
        """The bundle to register: this replica's CAs, and those that other replicas may still need. Raises API errors."""
        live = [await self._cluster.get(resource, "", name) for resource, name in self._names]
        own, now = split_bundle(self._certificates.bundle), self._now()
        found = {ca for each in live for client in self._clients(each) for ca in _trusted(client)}
        self._others = {ca: self._others.get(ca, now) for ca in found - own}
        kept = {ca for ca, since in self._others.items() if now - since < OVERLAP}
        return "".join(sorted(own | kept)) if own and kept else self._certificates.bundle

    async def announce(self, bundle: str) -> None:
        """Add these CAs, and wait until the API servers have loaded them. Raises API errors."""
        await self.add(bundle)
        await asyncio.sleep(self._settle)

    async def add(self, bundle: str) -> bool:
        """Add these CAs to each webhook that lacks them. Returns True if a webhook was changed. Raises API errors."""
        return await retry_on(Stale, lambda: self._add(split_bundle(bundle)), ATTEMPTS)

    async def _add(self, cas: frozenset[str]) -> bool:
        added = False
        for resource, name in self._names:
            live = await self._cluster.get(resource, "", name)
            lacking = [client for client in self._clients(live) if not cas <= _trusted(client)]
            for client in lacking:
                client["caBundle"] = b64encode("".join(sorted(cas | _trusted(client))).encode()).decode()
            if live is not None and lacking:
                await self._cluster.replace(resource, live)
                log.info("CA added to the webhooks", name=f"{resource.kind}/{name}")
                added = True
        return added

    async def keep(self) -> None:
        """Until cancelled, add this replica's CAs after each change of a configuration."""
        changed, mark = asyncio.Event(), 0.0
        async with asyncio.TaskGroup() as tasks:
            for resource in {resource for resource, _ in self._names}:
                tasks.create_task(follow(self._cluster, resource, lambda _: changed.set(), _log, labels=SELECTOR, metadata=True))
            while True:
                await changed.wait()
                changed.clear()
                try:
                    if await self.add(self._certificates.bundle):
                        mark, pause = backoff.follow(mark, monotonic())  # another writer may keep reverting it
                        await asyncio.sleep(pause)
                except Problem as problem:  # the periodic update retries, and reports it in the check `webhook`
                    log.warning("CA not added to the webhooks", reason=str(problem.reason), message=str(problem))

    def _clients(self, configuration: Manifest | None) -> Iterator[Manifest]:
        clients = (hook["clientConfig"] for hook in (configuration or {}).get("webhooks") or ())
        return (client for client in clients if address_of(client) in self._addresses)


def _resource(kind: str) -> Resource:
    group, _, version = API_VERSION.partition("/")
    return Resource(group, version, kind, f"{kind.lower()}s", namespaced=False)


def _trusted(client: Manifest) -> frozenset[str]:
    return split_bundle(b64decode(client.get("caBundle") or "").decode("ascii", "replace"))


def _log(_state: WatchState, problem: Problem | None) -> None:
    if problem is not None:
        log.warning("webhook configurations not watched", reason=str(problem.reason), message=str(problem))
