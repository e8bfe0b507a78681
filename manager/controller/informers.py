"""Starts and stops the watches, and routes their events. All parents share them.

| Watch | Content | Triggers |
| --- | --- | --- |
| Copyhold's kinds | whole objects | the parent and its dependents; for a Template, its instances |
| parents of API groups that are not enabled | metadata | nothing; it only shows which parents exist |
| Capsule's Tenants, in place of Copyhold's | whole objects | the units of these Tenants |
| namespaces | metadata | the units of these namespaces |
| targets with the label copyhold.dev/managed, by kind | metadata | the unit of a target that differs from its record |
| sources, by query | metadata | the units that read them |
| a limited number of unmanaged objects | metadata | the unit that waits for the object |
| roles and bindings | metadata | the check of the generated ones; the refused watches of sources |
| ServiceAccounts, once a permit template exists | metadata | the templates that use the ServiceAccount |
| CRDs; Copyhold's admission policies | metadata | the parents that use or wait for a kind; the repair of the policies |
"""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Hashable, Iterable, Mapping
from contextlib import suppress
from contextvars import Context
from functools import partial
from math import inf
from time import monotonic

import structlog

from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, NATIVE, Kind, kinds, parents
from copyhold.apis.meta import MANAGED
from copyhold.apis.problems import Gone, Problem
from copyhold.manager.common.progress import ended
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.handlers import EventHandlers, cached_namespace, relevant_fields, resource_of
from copyhold.manager.controller.informer import ChangeHandler, Informer, StateHandler
from copyhold.manager.controller.policy_repair import PolicyRepair
from copyhold.manager.controller.source_watches import SourceWatches
from copyhold.manager.controller.target_watch import TargetWatch
from copyhold.manager.controller.triggers import Triggers
from copyhold.manager.controller.wait_watches import WaitWatches
from copyhold.manager.kube.discovery import REFRESH_INTERVAL
from copyhold.manager.kube.interfaces import Cluster, Event, Listing, Resource
from copyhold.manager.kube.resources import CAPSULE_TENANTS, CRDS, NAMESPACES, RBAC_RESOURCES, SERVICE_ACCOUNTS
from copyhold.manager.kube.watch import WatchState, follow
from copyhold.manager.reconcile.context import Wait
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.sources import Source
from copyhold.policy.kube.history import in_etcd
from copyhold.policy.rbac.generated import is_for_controller
from copyhold.policy.tenancy import CAPSULE_CRD, TenantSource, terminating, why_unknown

log = structlog.get_logger("copyhold")

SYNC_TIMEOUT = 10.0
"""Seconds that a reconcile waits for progress of the first list of a kind before it continues without the list."""

BATCH_DELAY = 0.005
"""Seconds for which changes of namespaces and Tenants are collected into one batch."""

NOT_STARTED = "everything: the watches have not started"

POLICIES = Resource(
    "admissionregistration.k8s.io", "v1", "ValidatingAdmissionPolicy", "validatingadmissionpolicies", namespaced=False
)
BINDINGS = Resource(
    "admissionregistration.k8s.io",
    "v1",
    "ValidatingAdmissionPolicyBinding",
    "validatingadmissionpolicybindings",
    namespaced=False,
)


class Informers:
    """The running watches of one controller."""

    def __init__(
        self,
        cluster: Cluster,
        cache: Cache,
        index: TargetIndex,
        triggers: Triggers,
        sources_bound: int,
        waits_bound: int,
        keep_policies: Callable[[], Awaitable[None]] | None,
        interrupted: Callable[[str, str], None] = lambda _resource, _cause: None,
        families: frozenset[Family] = NATIVE,
    ) -> None:
        self._cluster = cluster
        self._families = families
        self._handlers = EventHandlers(cache, triggers, self._tenant)
        self._cache = cache
        self._index = index
        self._triggers = triggers
        self._sources = SourceWatches(triggers, self._watch, self._end, sources_bound)
        self._waits = WaitWatches(triggers.queue, self._watch, self._end, waits_bound)
        self._policies = PolicyRepair(keep_policies)
        self._interrupted = interrupted
        self._streams: dict[Hashable, Informer] = {}
        self._unconfirmed: set[str] = set()
        self.on_rewound: Callable[[str], None] = lambda _plural: None  # called if a list shows that etcd was restored

        self._changed_namespaces: set[str] = set()
        self._changed_tenants: set[str] = set()
        self._tenancy_before = cache.tenancy
        self._flush_timer: asyncio.TimerHandle | None = None
        self._rediscovery_timer: asyncio.TimerHandle | None = None
        self._generations: dict[str, int] = {}  # the generation of each CRD
        self._crd_edit_timers: dict[str, asyncio.TimerHandle] = {}
        self._started = False
        self._uses_capsule = cache.tenant_source is TenantSource.CAPSULE
        self._tenants_unlisted = why_unknown(None)  # why Capsule's Tenants cannot be listed, or ""
        self._tenants_unserved = ""  # the same, if their CRD is deleted

    async def start(self) -> None:
        """Watch Copyhold's kinds and namespaces, and wait until they are listed."""
        served = [
            self._watch_own_kind(kind)
            for kind in kinds(self._families)
            if kind.status and not (self._uses_capsule and kind == TENANT)
        ]
        others = [self._watch_disabled_kind(kind) for kind in parents(EVERY - self._families)]
        streams = [
            *served,
            *others,
            self._watch("namespaces", NAMESPACES, self._namespace, metadata=True, core=True, atomic=True),
        ]
        crds = self._watch("crds", CRDS, self._crd, metadata=True)
        if self._policies.enabled:
            for name, resource in (("policies", POLICIES), ("bindings", BINDINGS)):
                self._watch(name, resource, self.repair_policies, metadata=True, labels="app.kubernetes.io/managed-by=copyhold")
        if self._uses_capsule:
            await self._watch_capsule_tenants(crds)

        await asyncio.gather(*(stream.synced.wait() for stream in streams))
        # The caller queues every object now, so the first lists need not trigger anything.
        self._changed_namespaces = set()
        self._changed_tenants = set()
        self._tenancy_before = self._cache.tenancy
        self._started = True

    async def stop(self) -> None:
        """End all watches."""
        lost_timers = (stream.lost_timer for stream in self._streams.values())
        for timer in (self._flush_timer, self._rediscovery_timer, *self._crd_edit_timers.values(), *lost_timers):
            if timer is not None:
                timer.cancel()

        tasks = [stream.task for stream in self._streams.values()]
        if self._policies.task is not None:
            tasks.append(self._policies.task)
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        self._streams.clear()

    @property
    def open(self) -> int:
        """The number of running watches that are not down."""
        return sum(not stream.down for stream in tuple(self._streams.values()))

    def refused(self, resource: Resource) -> bool:
        """Whether the controller may not watch this kind. Its targets are then compared only at the resync."""
        stream = self._streams.get(("target", resource.group, resource.kind))
        return stream is not None and stream.refused and stream.down

    def unconfirmed(self) -> list[str]:
        """The core watches that were interrupted, and have not compared the cache with a list since."""
        return sorted(self._unconfirmed)

    def down(self) -> Counter[tuple[str, str]]:
        """The number of failing watches, by resource and cause."""
        now = monotonic()
        failing = (stream for stream in tuple(self._streams.values()) if stream.outage.seconds(now))
        return Counter((stream.plural, WatchState.FORBIDDEN if stream.refused else WatchState.UNAVAILABLE) for stream in failing)

    def ended(self) -> list[str]:
        """One line for each watch whose task has ended."""
        return ended(stream.task for stream in tuple(self._streams.values()))

    def retry_failed(self) -> None:
        """End the back-off of all failed watches. Call it when the API server responds again."""
        for stream in self._streams.values():
            if stream.down:
                stream.again.set()

    def missing(self) -> list[str]:
        """The watches that have not completed their first list."""
        if not self._streams:
            return [NOT_STARTED]
        return [
            f"{name}: {stream.problem}" if stream.problem else name
            for name, stream in tuple(self._streams.items())
            if isinstance(name, str) and not stream.synced.is_set()
        ]

    def stalled(self, seconds: float) -> list[str]:
        """One line for each core watch that has been down for longer than `seconds`.

        The core watches are those of namespaces and of the enabled kinds: parents, Tenants and templates.
        """
        now = monotonic()
        return [
            f"the watch of {name} has been down for {down:.0f} s: {stream.problem}"
            for name, stream in tuple(self._streams.items())
            if stream.core and (down := stream.outage.seconds(now)) > seconds
        ]

    def _watch(
        self,
        name: Hashable,
        resource: Resource,
        handler: Callable[[Event], None],
        *,
        namespace: str = "",
        labels: str = "",
        fields: str = "",
        metadata: bool = False,
        seen: Callable[[], None] | None = None,
        lost: Callable[[], None] | None = None,
        listed: Callable[[Listing], None] = lambda _listing: None,
        failed: Callable[[], None] = lambda: None,
        optional: bool = False,
        core: bool = False,
        atomic: bool = False,
    ) -> Informer:
        """Start a watch, unless one with this `name` is running. The controller is ready once those with a `str` name are listed.

        `Informer` describes `core`, `StateHandler` the callbacks and `optional`, and `follow` the other options.
        """
        known = self._streams.get(name)
        if known is not None:
            return known

        again = asyncio.Event()
        changes = ChangeHandler(resource, handler)
        states = StateHandler(self._interrupted, seen, lost, failed, optional)

        def on_state(state: WatchState, problem: Problem | None) -> None:
            states.report(resource, state, problem)
            if name in self._streams:
                states.update(self._streams[name], state, problem)

        def on_rewound() -> None:
            if core or resource == CAPSULE_TENANTS or in_etcd(resource.group):
                self.on_rewound(resource.plural)

        def on_confirmed(confirmed: bool) -> None:
            if confirmed:
                self._unconfirmed.discard(str(name))
            else:
                self._unconfirmed.add(str(name))

        coroutine = follow(
            self._cluster,
            resource,
            changes.take,
            on_state,
            namespace=namespace,
            labels=labels,
            fields=fields,
            metadata=metadata,
            on_list=listed,
            again=again,
            optional=optional,
            paged=True,
            atomic=atomic,
            on_error=changes.on_error,
            any_version=metadata and not optional,  # the metadata is the same in every version
            on_rewound=on_rewound,
            on_confirmed=on_confirmed if core else None,
        )
        # A watch serves all tenants, so its requests must not count towards the reconcile that starts it.
        task: asyncio.Task[None] = asyncio.create_task(coroutine, name=f"watch {resource.plural}", context=Context())
        stream = Informer(task, again, core=core, plural=resource.plural)
        changes.stream = stream
        self._streams[name] = stream
        return stream

    def _end(self, name: Hashable) -> None:
        stream = self._streams.pop(name, None)
        if stream is not None:
            stream.task.cancel()

    # Copyhold's kinds.

    def _watch_own_kind(self, kind: Kind) -> Informer:
        return self._watch(kind.crd_name, resource_of(kind), self._handlers.handler(kind), core=True, atomic=not kind.is_parent)

    def _watch_disabled_kind(self, kind: Kind) -> Informer:
        """Watch the parents of a disabled API group, so that their targets are not treated as orphans."""
        return self._watch(kind.crd_name, resource_of(kind), self._handlers.disabled_parent, metadata=True, optional=True)

    def _tenant(self, name: str) -> None:
        self._changed_tenants.add(name)
        self._schedule_flush()

    # Capsule's Tenants.

    async def _watch_capsule_tenants(self, crds: Informer) -> None:
        """Watch Capsule's Tenants. The controller starts and stays healthy without them, so this is not a core watch."""

        def note(*, listed: bool) -> None:
            self._tenants_unlisted = "" if listed else why_unknown(stream.problem)
            self._note_unknown()

        def failed() -> None:
            if not stream.synced.is_set():
                note(listed=False)
                stream.synced.set()

        self._note_unknown()
        handler = self._handlers.handler(TENANT)
        seen = partial(note, listed=True)
        lost = partial(note, listed=False)
        stream = self._watch(CAPSULE_TENANTS, CAPSULE_TENANTS, handler, seen=seen, lost=lost, failed=failed, atomic=True)
        with suppress(TimeoutError):  # the parents report that the tenants are unknown
            async with asyncio.timeout(SYNC_TIMEOUT):
                await stream.synced.wait()
                await crds.synced.wait()

    def _note_unknown(self) -> None:
        self._cache.tenants_unknown = self._tenants_unserved or self._tenants_unlisted
        self._schedule_flush()

    # Namespaces.

    def _namespace(self, event: Event) -> None:
        name = event.object["metadata"]["name"]
        before = self._cache.namespaces.get(name)
        if event.type == "DELETED":
            self._cache.namespaces.pop(name, None)
        else:
            self._cache.namespaces[name] = cached_namespace(event.object)

        changed = event.type == "DELETED" or before is None or relevant_fields(before) != relevant_fields(event.object)
        if changed:
            self._changed_namespaces.add(name)
            self._schedule_flush()
            if name in self._triggers.reserved and terminating(event.object):
                self.repair_policies()  # some policies must now be deleted with this namespace

    def _schedule_flush(self) -> None:
        if self._started and self._flush_timer is None:
            self._flush_timer = asyncio.get_running_loop().call_later(BATCH_DELAY, self._flush)

    def _flush(self) -> None:
        """Process a batch of namespace and Tenant changes."""
        self._flush_timer = None
        namespaces = self._changed_namespaces
        self._changed_namespaces = set()
        tenants = self._changed_tenants
        self._changed_tenants = set()
        before = self._tenancy_before
        self._tenancy_before = self._cache.tenancy

        self._triggers.tenancy_changed(namespaces, tenants, before)

    # Targets.

    async def targets(self, resources: Iterable[Resource]) -> None:
        """Watch these kinds of targets, and wait until each is listed."""
        streams = self.begin(resources)
        started = monotonic()
        for stream in streams:
            while not stream.synced.is_set():
                deadline = max(started, stream.changed) + SYNC_TIMEOUT
                seconds = deadline - monotonic()
                if seconds <= 0:
                    log.warning("targets not seen in time", kinds=sorted({resource.plural for resource in resources}))
                    return
                with suppress(TimeoutError):  # the next round checks whether more pages have arrived
                    async with asyncio.timeout(seconds):
                        await stream.synced.wait()

    def begin(self, resources: Iterable[Resource]) -> list[Informer]:
        """Start watching these kinds of targets."""
        return [self._watch_targets(resource) for resource in resources]

    def _watch_targets(self, resource: Resource) -> Informer:
        watch = TargetWatch(resource, self._index, self._triggers, self.refused)
        return self._watch(
            ("target", resource.group, resource.kind),
            resource,
            watch.handle,
            labels=f"{MANAGED}=true",
            metadata=True,
            seen=watch.seen,
            lost=watch.lost,
            listed=watch.listed,
        )

    # Sources.

    def sources(self, uid: str, sources: Mapping[Source, frozenset[str]], since: float = inf) -> None:
        """Set the sources of a parent. `since` is the time at which it began to read them."""
        self._sources.put(uid, sources, since)

    def unwatched(self, sources: Iterable[Source]) -> list[Source]:
        """The sources whose watch is refused, or that are beyond the watch limit."""
        return self._sources.unwatched(sources)

    def accounts(self, changed: Callable[[Event], None], listed: Callable[[], None]) -> None:
        """Watch all ServiceAccounts, unless that watch runs already. Readiness of the controller does not depend on it."""
        self._watch(SERVICE_ACCOUNTS, SERVICE_ACCOUNTS, changed, metadata=True, seen=listed)

    def generated_roles(self, changed: Callable[[str, Event], None]) -> None:
        """Watch all roles and bindings, because no selector matches all generated ones. `changed` also receives the kind."""

        def handle(kind: str, event: Event) -> None:
            changed(kind, event)
            metadata = event.object["metadata"]
            if event.type != "DELETED" and is_for_controller(metadata["name"]):
                for name in self._sources.refused_in(metadata.get("namespace", "")):
                    self._streams[name].retry(monotonic())

        for kind, resource in RBAC_RESOURCES.items():
            self._watch(("generated", kind), resource, partial(handle, kind), metadata=True)

    # Unmanaged objects.

    def wait_for(self, uid: str, waits: set[Wait], *, keep: bool) -> None:
        """Set the unmanaged objects that a parent waits for. With `keep`, the waits of other units remain."""
        self._waits.put(uid, waits, keep=keep)

    def forget(self, uid: str) -> None:
        """Stop the watches of a parent that was deleted, or that moved to another replica."""
        self.sources(uid, {})
        self.wait_for(uid, set(), keep=False)

    # Kinds and policies.

    def _crd(self, event: Event) -> None:
        if self._started and event.object["metadata"]["name"].endswith(f".{TENANT.group}"):
            self.repair_policies()  # the policies have owner references to the CRDs
        if self._uses_capsule and event.object["metadata"]["name"] == CAPSULE_CRD:
            # The API server deletes every Tenant before it stops serving the kind. That must not prune their targets.
            removed = event.type == "DELETED" or terminating(event.object)
            self._tenants_unserved = why_unknown(Gone(CAPSULE_CRD, what="kind")) if removed else ""
            self._note_unknown()

        self._cluster.doubt()  # the cached discovery is outdated
        for stream in self._streams.values():
            if stream.refused or not stream.synced.is_set():
                stream.again.set()
        self._triggers.kinds_changed()

        # If discovery was read a moment ago, these reconciles still see the old kinds.
        if self._rediscovery_timer is not None:
            self._rediscovery_timer.cancel()
        self._rediscovery_timer = asyncio.get_running_loop().call_later(REFRESH_INTERVAL, self._triggers.kinds_changed)
        self._note_edit(event)

    def _note_edit(self, event: Event) -> None:
        """Report an edited CRD once the cached discovery has expired. The watch may use another version than a parent does."""
        name = event.object["metadata"]["name"]
        generation = event.object["metadata"].get("generation", 0)

        def report() -> None:
            del self._crd_edit_timers[name]
            self._cluster.doubt()
            self._triggers.kind_edited(name)

        if self._generations.pop(name, generation) != generation:
            if name in self._crd_edit_timers:
                self._crd_edit_timers[name].cancel()
            self._crd_edit_timers[name] = asyncio.get_running_loop().call_later(REFRESH_INTERVAL + 1, report)
        if event.type != "DELETED":
            self._generations[name] = generation

    def repair_policies(self, _event: Event | None = None) -> None:
        """Compare the admission policies with the wanted ones in the background, if this replica is responsible for them."""
        self._policies.request()
