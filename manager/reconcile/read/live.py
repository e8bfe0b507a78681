"""Provides the live state of targets: from the index if possible, and otherwise from the API server.

The *index* is the controller's cache of the metadata of managed objects. A `Live` is the summary of that metadata for one
object.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import field

from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked, Gone, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Resource
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.reconcile.read.denials import Denials
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.policy.ssa.ownership import Holding, Live, may_exist, observe
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import Tenancy, terminating

CreatedBy = Callable[[str, Key], Awaitable[bool]]
"""Whether the parent with this UID has recorded that it created this target."""


@value_class
class LiveReader:
    """Reads live targets for one reconcile.

    With `optimistic`, a target without a record or an index entry counts as absent. The create fails if that is wrong.
    """

    reader: ClusterReader
    actor: Actor
    tenancy: Tenancy
    index: TargetIndex
    exists: Callable[[str], bool]  # whether the parent with this UID exists
    created_by: CreatedBy
    related: frozenset[str]  # the `Holding.manager_prefix` of each kind of parent that may share objects with this one
    optimistic: bool = True
    argument: str = ""  # names the parent in the `copyhold rbac` command that a remedy suggests
    _absent: dict[str, asyncio.Task[bool]] = field(default_factory=dict, init=False)  # for uncached namespaces
    _denials: Denials = field(default_factory=Denials, init=False)

    async def explain(self, problem: Problem) -> Problem:
        """The problem of a read, with the cause and remedy if RBAC denied it."""
        return await self._denials.explain(self.reader, problem, self.argument)

    def cached(self, resource: Resource, key: Key, record: Record | None, *, fresh: bool = False) -> tuple[bool, Live | None]:
        """Look a target up without a request. There are three results:

        - `(True, live)`: the index has the target, and the parent has recorded and owns it.
        - `(True, None)`: the target counts as absent.
        - `(False, ...)`: the target must be read from the API server, which `live` does.
        """
        if not resource.plural:  # such as the record of a faulty manifest, which was never applied
            return True, None

        # For a kind without a watch, the index contains only the last response, which may be outdated.
        is_indexed = not fresh and self.index.synced(key.group, key.kind) and self._knows_namespace(key)
        known = self.index.live(key) if is_indexed else None
        if known is not None:
            # The index omits the origin annotations, by which a parent recognises an object that it has not recorded.
            is_recorded = record is not None and record.uid == known.uid
            is_cached = is_recorded and any(hold.parent == self.actor.parent for hold in known.holdings)
            return is_cached, known

        assumed_absent = not fresh and self.optimistic and record is None
        # A namespace is never assumed to be absent: it may just have been deleted, and a create would restore it.
        is_cached = assumed_absent and (key.group, key.kind) != ("", "Namespace")
        return is_cached, None

    async def live(self, resource: Resource, key: Key, record: Record | None, *, fresh: bool = False) -> Live | None:
        """The metadata of the live target, or None if it is absent. Raises the problems of reading."""
        is_cached, known = self.cached(resource, key, record, fresh=fresh)
        if is_cached:
            return known
        if await self._namespace_is_deleted(key):
            return None
        found = await self._metadata(resource, key)
        return None if found is None else observe(found)

    async def body(self, resource: Resource, key: Key) -> Manifest | None:
        """The whole live target, read as the parent's ServiceAccount. A forbidden read raises; it never counts as absence."""
        if await self._namespace_is_deleted(key):
            return None
        return await self.reader.get(resource, key.namespace, key.name, actor=self.actor)

    async def _metadata(self, resource: Resource, key: Key) -> Manifest | None:
        try:
            return await read_metadata(self.reader, resource, key, self.actor)
        except Gone as problem:
            if problem.what != "kind":
                return None
        return await self._read_other_version(key)

    async def _read_other_version(self, key: Key) -> Manifest | None:
        """Read through another version, because this one is not served. If the kind was removed, so were its objects."""
        try:
            served = await self.reader.any_version(key.group, key.kind)
        except Blocked as problem:
            if problem.reason == Reason.KIND_UNKNOWN:
                return None
            raise
        try:
            return await read_metadata(self.reader, served, key, self.actor)
        except Gone as problem:  # one of several API servers may not serve the kind yet
            raise Unavailable(f"{key}: {served.api_version} is listed in API discovery, but does not respond") from problem

    def _knows_namespace(self, key: Key) -> bool:
        return not key.namespace or key.namespace in self.tenancy.namespaces

    async def _namespace_is_deleted(self, key: Key) -> bool:
        """Whether the target's namespace is deleted. A 403 would hide that, because the RoleBinding is deleted with it.

        A namespace that is missing from the cache may just be new, so it is read from the API server.
        """
        if self._knows_namespace(key):
            return False
        if key.namespace not in self._absent:
            self._absent[key.namespace] = asyncio.create_task(self._is_absent(key.namespace))
        return await self._absent[key.namespace]

    async def _is_absent(self, namespace: str) -> bool:
        place = Key(NAMESPACES.group, NAMESPACES.kind, "", namespace)
        return await read_metadata(self.reader, NAMESPACES, place, self.actor) is None

    def namespace_is_terminating(self, key: Key) -> bool:
        """Whether the target's namespace is terminating. Nothing is applied or deleted there."""
        return bool(key.namespace) and terminating(self.tenancy.namespaces.get(key.namespace))

    def other_parents(self, live: Live | None, manager: str) -> tuple[Holding, ...]:
        """The other existing parents that own this object, according to its managedFields."""
        holdings = live.holdings if live else ()
        return tuple([hold for hold in holdings if hold.manager != manager and may_exist(hold.manager, self.exists)])

    async def creator(
        self, desired: Desired, holdings: tuple[Holding, ...], transfer_from: tuple[str, ...] = ()
    ) -> Holding | None:
        """Find the holding of the parent that has created an object. Both its label and its record must confirm that.

        Only a parent of a `related` kind counts, or one that transfers the object to this parent (`transfer_from`).
        """
        for hold in holdings:
            may_share = hold.manager_prefix in self.related or hold.manager in transfer_from
            is_candidate = may_share and hold.mark == "created"
            if is_candidate and await self.created_by(hold.parent, desired.key):
                return hold
        return None
