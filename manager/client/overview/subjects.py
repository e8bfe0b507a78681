"""Lists and watches the objects that can have findings, as far as a user may read them."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden, Gone, Problem
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Event, Listing, Resource
from copyhold.manager.kube.watch import WatchState, follow
from copyhold.manager.kube.watch_view import Replace


@dataclass(slots=True)
class Source:
    """The objects of one kind. `namespace` is set if only that one was read."""

    kind: Kind
    resource: Resource
    namespace: str = ""
    name: str = ""
    listing: Listing | None = None  # None if the user may not read the kind
    objects: dict[str, Manifest] = field(default_factory=dict)

    @property
    def subjects(self) -> list[Parent]:
        """The objects with their kind."""
        return [Parent(self.kind, manifest) for manifest in self.objects.values()]

    async def read(self, cluster: ApiCluster, namespaces: Sequence[str]) -> None:
        """List the objects in the first of these namespaces that the user may read. "" stands for all."""
        for namespace in namespaces if self.kind.namespaced else ("",):
            try:
                self.listing = await cluster.list(self.resource, namespace, fields=self._fields)
            except Forbidden as problem:
                if problem.unauthenticated:
                    raise
                continue
            self.namespace = namespace
            self._update(Replace(self.listing))
            return

    async def watch(self, cluster: ApiCluster, on_change: Callable[[], None], on_problem: Callable[[Problem], None]) -> None:
        """Keep the objects up to date, until cancelled."""

        def handle(change: Replace | Event) -> None:
            self._update(change)
            on_change()

        def on_state(_state: WatchState, problem: Problem | None) -> None:
            if problem is not None:
                on_problem(problem)

        await follow(cluster, self.resource, handle, on_state, namespace=self.namespace, fields=self._fields, start=self.listing)

    @property
    def _fields(self) -> str:
        return f"metadata.name={self.name}" if self.name else ""

    def _update(self, change: Replace | Event) -> None:
        if isinstance(change, Replace):
            self.objects = {_place(item): item for item in change.listing.items}
        elif change.type == "DELETED":
            self.objects.pop(_place(change.object), None)
        else:
            self.objects[_place(change.object)] = change.object


def _place(manifest: Manifest) -> str:
    return f"{manifest['metadata'].get('namespace')}/{manifest['metadata']['name']}"


async def read_sources(cluster: ApiCluster, kinds: Sequence[Kind], namespaces: Sequence[str], name: str = "") -> list[Source]:
    """One source for each of these kinds that is installed. Raises Gone if none is."""
    served = await cluster.discovery.refresh()
    installed = [kind for kind in kinds if served.versions(kind.group, kind.kind)]
    if not installed:
        raise Gone(f"the cluster has no CRD {kinds[0].crd_name}: install Copyhold, or choose another cluster with --context")
    sources = [Source(kind, await cluster.resource(kind.api_version, kind.kind), name=name) for kind in installed]
    await asyncio.gather(*(source.read(cluster, namespaces) for source in sources))
    return sources
