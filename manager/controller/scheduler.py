"""Gives a running reconcile access to the controller's cache, queue, watches and Leases."""

from collections.abc import Callable, Iterable, Set
from dataclasses import field, replace
from functools import partial

from copyhold.apis.kind import Parent
from copyhold.apis.meta import older
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common.plan_memory import PlanMemory
from copyhold.manager.common.source_budget import SourceBudget
from copyhold.manager.controller.current_tenancy import TenancyBarrier, current_tenancy
from copyhold.manager.controller.informers import Informers
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.controller.target_limit import TargetLimit
from copyhold.manager.controller.triggers import Triggers
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.reconcile.context import Observer
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.read.creation import check_creation
from copyhold.manager.reconcile.read.plan_context import Dependencies, InstanceSource, PlanContext
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.pool import Renderer
from copyhold.policy.settings import ControllerSettings


@value_class
class ReplicaScheduler:
    """The `Scheduler` of a running controller. The protocol documents the methods."""

    cluster: Cluster
    renderer: Renderer
    schemas: Schemas
    settings: ControllerSettings
    instances: InstanceSource | None
    elector: Elector
    observer: Observer
    triggers: Triggers
    informers: Informers
    limit: TargetLimit
    budget: SourceBudget
    memory: PlanMemory
    barrier: TenancyBarrier = field(default_factory=TenancyBarrier)

    def plan_context(self, parent: Parent | None = None) -> PlanContext:
        def note(text: str) -> None:
            if parent is not None:
                self.observer.event(parent, "Normal", Reason.SOURCE_MISSING, text)

        cache = self.triggers.cache
        others = Inventories(self.cluster, cache, self.triggers.states)
        return PlanContext(
            self.cluster,
            self.renderer,
            self.schemas,
            cache.tenancy,
            self.settings,
            self.triggers.index,
            exists=cache.exists,
            created_by=others.created_by,
            note=note,
            instances=self.instances,
            parent_of=self._parent_of,
            reaching=cache.reaching,
            permits_in=cache.permits_in,
            records_of=others.of,
            check_create=partial(check_creation, self.cluster),
            refresh=self._refresh,
            await_tenancy=partial(self.barrier.wait, self.cluster, cache),
            limit=self.limit.apply,
            keeps_roles=cache.has_prune_binding,
            deleted_roles=cache.deleted_roles,
            budget=self.budget,
            memory=self.memory if parent is not None and parent.kind.namespaced and not parent.traits.temporary else None,
        )

    async def _refresh(self, namespaces: Set[str] | None, *, all_tenants: bool) -> PlanContext:
        cache = self.triggers.cache
        tenancy = await current_tenancy(self.cluster, cache, namespaces, all_tenants=all_tenants)
        return replace(self.plan_context(), tenancy=tenancy, reaching=partial(cache.reaching, tenancy=tenancy))

    def _parent_of(self, uid: str) -> Parent | None:
        """The cached parent, or the response to this replica's last write if that is newer."""
        parent = self.triggers.cache.parents.get(uid)
        state = self.triggers.states.get(uid)
        if parent is None or state is None:
            return parent
        return state.parent if older(parent.resource_version, state.parent.resource_version) else parent

    def dependencies(self, parent: Parent) -> Dependencies:
        return self.triggers.cache.dependencies(parent)

    def latest(self, parent: Parent) -> Parent | None:
        return self.triggers.cache.parents.get(parent.uid)

    def holds(self, uid: str) -> bool:
        return self.elector.holds(uid)

    def grace(self, uid: str) -> float:
        return self.elector.young(uid)

    def urgent(self, parent: Parent, free: Callable[[str], bool]) -> frozenset[str]:
        return self.triggers.queue.urgent(parent.uid, free)

    def has_backlog(self, parent: Parent) -> bool:
        return self.triggers.queue.has_backlog(parent.uid)

    def watch(self, proposal: Proposal) -> None:
        self.informers.begin(proposal.kinds)

    def unwatched(self, state: ParentState) -> tuple[str, ...]:
        return tuple(sorted(resource.plural for resource in kinds_of(state) if self.informers.refused(resource)))

    def unwatched_sources(self, sources: Iterable[Source]) -> tuple[str, ...]:
        return tuple(sorted(map(str, self.informers.unwatched(sources))))

    def settled(self, state: ParentState, outcome: Outcome) -> None:
        # The watch event of this write will equal the index and trigger nothing, so other parents are triggered here.
        key = outcome.decision.key
        live = outcome.live
        index = self.triggers.index
        deleted = live is not None and (live.uid in state.in_flight.deleted or index.gone_since(key, live))
        exists_as_written = outcome.wrote and not deleted

        if exists_as_written and live is not None and live.holdings:
            before, after = index.note(key, live)
            self.triggers.target(key, before, after)
            if after is not live:  # a newer watch event arrived during the write, and was ignored then
                self.triggers.compare(state, key, after, changed=True)
        elif outcome.wrote and (live is not None or outcome.record is None):
            # The object is deleted or unmanaged now, and no further watch event will report that.
            known = live or outcome.decision.item.live
            self.triggers.target(key, index.remove(key, known.uid if known else ""), None)
        state.in_flight.discard(key)
        if live is not None and deleted:
            state.in_flight.forget_deleted(live.uid)
            self.triggers.compare(state, key, None)


def kinds_of(state: ParentState) -> frozenset[Resource]:
    """The resources of a parent's recorded targets."""
    recorded = (tally for tally in state.records.counts if tally.resource)
    return frozenset(Resource(kind.group, kind.version, kind.kind, kind.resource, not kind.cluster_scoped) for kind in recorded)
