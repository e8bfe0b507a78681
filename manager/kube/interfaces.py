"""The `ClusterReader` and `Cluster` protocols. Their methods raise only `apis.problems` errors, never a library's exceptions."""

from collections.abc import AsyncGenerator, AsyncIterator, Callable
from dataclasses import field
from typing import Protocol, runtime_checkable

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class

WRITE_TIMEOUT = 10.0
"""Seconds after which a write whose connection was closed can no longer be executed. The API server cancels it at that moment."""


@value_class
class Resource:
    """A kind that the server serves, with the `verbs` from discovery. `short_names` are ignored in comparisons."""

    group: str
    version: str
    kind: str
    plural: str
    namespaced: bool
    verbs: frozenset[str] = frozenset()
    short_names: tuple[str, ...] = field(default=(), compare=False)
    has_status: bool = field(default=False, compare=False)  # whether discovery lists the subresource `status`

    @property
    def api_version(self) -> str:
        """`v1` or `apps/v1`."""
        return f"{self.group}/{self.version}" if self.group else self.version

    def path(self, namespace: str = "", name: str = "", subresource: str = "") -> str:
        """The URL path of the collection, of one object, or of its subresource."""
        root = f"/apis/{self.group}/{self.version}" if self.group else f"/api/{self.version}"
        place = f"/namespaces/{namespace}" if self.namespaced and namespace else ""
        return f"{root}{place}/{self.plural}" + (f"/{name}" if name else "") + (f"/{subresource}" if subresource else "")


@value_class
class Actor:
    """The ServiceAccount that a request impersonates, and its parent's UID, by which admission recognizes the controller."""

    identity: Identity
    parent: str
    restricted: bool = False  # admission refuses the request if it changes what the platform protects


@value_class
class Event:
    """One line of a watch: type ADDED, MODIFIED, DELETED or BOOKMARK, and the object."""

    type: str
    object: Manifest


@value_class
class Listing:
    """A complete list (all pages) and the resourceVersion from which a watch continues it."""

    items: list[Manifest]
    resource_version: str


class ClusterReader(Protocol):
    """Read access to a cluster.

    If `actor` is None, the controller reads with its own permissions. It does so only for metadata, for Copyhold's own kinds, and
    for roles and bindings, from which it computes the permissions that a permit grants.
    """

    async def resource(self, api_version: str, kind: str) -> Resource:
        """Look up a kind. Raises Blocked(KindUnknown) if discovery does not list it, and Unavailable if discovery fails."""
        ...

    async def any_version(self, group: str, kind: str) -> Resource:
        """Look up any served version of a kind, if possible the preferred one.

        Raises Blocked(KindUnknown) only if the kind certainly does not exist: discovery of its group succeeded, no version serves
        the kind, and all APIServices of the group are available. Raises Unavailable if that is uncertain.
        """
        ...

    async def served(self) -> tuple[Resource, ...]:
        """Every served kind, each in its preferred version."""
        ...

    def doubt(self) -> None:
        """Mark the discovery cache as outdated, so that the next lookup reloads it."""
        ...

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The object, or None if it does not exist. A denied read raises Forbidden."""
        ...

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
        """All objects of all pages. A 410 on a later page restarts the list. An empty `namespace` means all namespaces."""
        ...


@runtime_checkable
class Pager(Protocol):
    """A cluster that can also deliver a list page by page, so that the whole list is never in memory."""

    def pages(self, resource: Resource, namespace: str, *, labels: str, fields: str, metadata: bool) -> AsyncGenerator[Listing]:
        """The pages of one list. Raises Expired if the list must start again."""
        ...


@value_class
class Applied:
    """The result of an apply. `object` has only metadata, unless the full object was requested."""

    created: bool
    object: Manifest


class Cluster(ClusterReader, Protocol):
    """Read and write access to a cluster. Bodies are JSON bytes, and each method sends one request.

    `proof` is the UID of a parent for which the controller writes with its own permissions. It is sent as the impersonation
    extra, by which admission recognizes the controller.
    """

    async def get_raw(self, path: str, *, accept: str = "application/json") -> bytes:
        """The body of a GET on a path that is no resource, such as discovery."""
        ...

    async def apply(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        body: bytes,
        *,
        manager: str,
        force: bool = False,
        actor: Actor | None = None,
        proof: str = "",
        dry_run: bool = False,
        metadata: bool = True,
        sensitive: bool = False,
    ) -> Applied:
        """Server-side apply. Raises Conflict, Stale (uid, resourceVersion), Invalid, Forbidden, Gone, Unavailable.

        With `sensitive`, errors omit the server's message, because it may quote the body. A Secret is always sensitive.
        """
        ...

    async def json_patch(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        operations: list[Manifest],
        *,
        manager: str = "",
        actor: Actor | None = None,
        subresource: str = "",
        proof: str = "",
    ) -> Manifest:
        """Send a JSON patch. Returns only metadata, except for a subresource. Raises Stale if a `test` operation fails."""
        ...

    async def merge_patch(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        patch: Manifest,
        *,
        manager: str = "",
        subresource: str = "",
        proof: str = "",
        actor: Actor | None = None,
    ) -> Manifest:
        """Send a JSON merge patch, by default as the controller. Raises Stale if it contains an outdated resourceVersion."""
        ...

    async def create(self, resource: Resource, namespace: str, manifest: Manifest) -> Manifest:
        """Create an object as the controller. Raises Stale if it exists."""
        ...

    async def check_patch(
        self, resource: Resource, namespace: str, name: str, operations: list[Manifest], *, actor: Actor | None, sensitive: bool
    ) -> Manifest:
        """A server-side dry run of a JSON patch that stands for an apply. Returns the whole object."""
        ...

    async def check_create(self, resource: Resource, manifest: Manifest, *, actor: Actor | None, sensitive: bool = False) -> None:
        """A server-side dry run of a create. Raises its errors except AlreadyExists, which the server checks last."""
        ...

    async def replace(self, resource: Resource, manifest: Manifest) -> Manifest:
        """Replace an object as the controller. Raises Stale if the resourceVersion is outdated."""
        ...

    async def delete(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        *,
        uid: str,
        resource_version: str,
        actor: Actor | None = None,
        proof: str = "",
        late: bool = False,
    ) -> bool:
        """Delete an object with preconditions and background propagation. Returns False if the object is still terminating.

        `late` sends the request even if the Lease has expired. Use it only to delete an object that was created too late.
        """
        ...

    def watch(
        self,
        resource: Resource,
        namespace: str = "",
        *,
        labels: str = "",
        fields: str = "",
        since: str,
        metadata: bool = False,
        accepted: Callable[[], None] = lambda: None,
    ) -> AsyncIterator[Event]:
        """One watch request, with bookmarks, until the server ends it. `accepted` is called when the server has accepted it.

        Raises Expired for a 410 response or event, and Unavailable if the stream is cut or silent.
        """
        ...
