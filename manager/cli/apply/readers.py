"""Lets the planner run before a ServiceAccount has its roles, and for a user who can read only some namespaces."""

from collections.abc import Collection

from copyhold.apis.kind import find
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden, QuotaExceeded
from copyhold.apis.reasons import Reason
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.dryrun.folder import VERSION, Folder
from copyhold.manager.dryrun.layer import Layer
from copyhold.manager.dryrun.preview import DryRun, Preview, preview_of
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.manager.dryrun.validation import Validating
from copyhold.manager.kube.interfaces import Actor, Cluster, ClusterReader, Listing, Resource
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.policy.plan.decision import Decision, Owner


class UserView(Layer):
    """Reads as the user in place of the `pending` ServiceAccounts. A denied list of all namespaces reads only `homes`."""

    def __init__(self, below: ClusterReader, homes: Collection[str] = (), pending: Collection[str] = ()) -> None:
        super().__init__(below)
        self._homes = sorted(homes)
        self._pending = pending

    def _actor_or_user(self, actor: Actor | None) -> Actor | None:
        return None if actor is None or actor.identity.user in self._pending else actor

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object."""
        return await self._below.get(resource, namespace, name, actor=self._actor_or_user(actor), metadata=metadata)

    async def list(
        self,
        resource: Resource,
        namespace: str = "",
        *,
        labels: str = "",
        fields: str = "",
        actor: Actor | None = None,
        metadata: bool = False,
    ) -> Listing:
        """The matching objects."""

        async def read(place: str) -> Listing:
            acting = self._actor_or_user(actor)
            return await self._below.list(resource, place, labels=labels, fields=fields, actor=acting, metadata=metadata)

        try:
            return await read(namespace)
        except Unreadable:
            if namespace or actor or not self._homes:
                raise
            kind = find(resource.group, resource.kind)
            if kind is not None and kind.is_parent and not kind.namespaced:
                return Listing([], VERSION)  # a handover to the platform then looks like a deletion
            if not resource.namespaced and resource != NAMESPACES:
                raise
        if resource.namespaced:
            return Listing([item for home in self._homes for item in (await read(home)).items], VERSION)
        return Listing([found for home in self._homes if (found := await self.get(NAMESPACES, "", home))], VERSION)


class PendingDryRun(DryRun):
    """Computes the preview itself if the server refuses it to one of the `pending` ServiceAccounts."""

    def __init__(self, cluster: Cluster, planner: Planner, files: Folder, pending: Collection[str]) -> None:
        super().__init__(cluster, listed=planner.listed)
        self._reader = planner.reader
        self._pending = pending
        self._validated = Validating(files, self._simulate)

    async def __call__(self, decision: Decision, owner: Owner) -> Preview:
        """The preview as it is once the roles exist."""
        preview = await super().__call__(decision, owner)
        problem = preview.problem
        is_denied = isinstance(problem, Forbidden) and problem.reason == Reason.FORBIDDEN
        if is_denied and not isinstance(problem, QuotaExceeded) and self._is_pending(actor_for(owner)):
            return await self._validated(decision, owner)
        return preview

    async def check_create(self, resource: Resource, manifest: Manifest, *, actor: Actor, sensitive: bool) -> None:
        """The generated roles will allow the create."""
        if not self._is_pending(actor):
            await super().check_create(resource, manifest, actor=actor, sensitive=sensitive)

    async def check_delete(self, decision: Decision, owner: Owner, argument: str) -> None:
        """The generated roles will allow the deletion."""
        if not self._is_pending(actor_for(owner)):
            await super().check_delete(decision, owner, argument)

    def _is_pending(self, actor: Actor | None) -> bool:
        return actor is not None and actor.identity.user in self._pending

    async def _simulate(self, decision: Decision, owner: Owner) -> Preview:
        key = decision.key
        live = await self._reader.get(resource_for(decision), key.namespace, key.name) if decision.item.live else None
        return preview_of(decision, owner, live)
