"""Reads a cluster for a user who has fewer permissions than the controller."""

from collections.abc import Awaitable, Callable
from functools import partial

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone, ImpersonationDenied
from copyhold.apis.reasons import Reason
from copyhold.manager.dryrun.layer import Layer
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Listing, Resource


class Unreadable(Forbidden):
    """The user of the command may not read a kind. The controller and the parent's ServiceAccount may be able to."""

    def __init__(self, verb: str, resource: Resource, namespace: str) -> None:
        self.kind = f"{resource.kind}.{resource.group}".rstrip(".")
        name = f"{resource.plural}.{resource.group}".rstrip(".")
        place = f"namespace {namespace}" if namespace else "all namespaces"
        self.denied = f"you may not {verb} {name}" + (f" in {place}" if resource.namespaced else "")
        super().__init__(f"{self.denied}: ask an administrator for that permission")


class UserReads(Layer):
    """Reads as a parent's ServiceAccount if the user may impersonate it, and otherwise with the user's own permissions."""

    def __init__(self, below: ClusterReader) -> None:
        super().__init__(below)
        self._not_impersonated: set[Identity] = set()

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object. Raises Unreadable if the user lacks the permission, and Forbidden if the ServiceAccount does."""
        request = partial(self._below.get, resource, namespace, name, metadata=metadata)
        return await self._read(request, actor, "get", resource, namespace)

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
        """The matching objects. Raises like `get`."""
        request = partial(self._below.list, resource, namespace, labels=labels, fields=fields, metadata=metadata)
        return await self._read(request, actor, "list", resource, namespace)

    async def _read[T](
        self, request: Callable[..., Awaitable[T]], actor: Actor | None, verb: str, resource: Resource, namespace: str
    ) -> T:
        if actor is not None and actor.identity not in self._not_impersonated:
            try:
                return await request(actor=actor)
            except ImpersonationDenied:
                self._not_impersonated.add(actor.identity)
        try:
            return await request()
        except Forbidden as problem:
            if problem.unauthenticated:
                raise
            await self._check_served(resource)
            raise Unreadable(verb, resource, namespace) from problem

    async def _check_served(self, resource: Resource) -> None:
        """Raise Gone for a kind that is not installed. The API server checks the permission before it looks for the kind."""
        try:
            await self._below.resource(resource.api_version, resource.kind)
        except Blocked as problem:
            if problem.reason != Reason.KIND_UNKNOWN:
                raise
            raise Gone(str(problem), what="kind") from problem
