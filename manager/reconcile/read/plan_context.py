"""The inputs of the planner: the cluster as the controller sees it, and the part of a parent to plan.

A *source* is an object that a group reads, and an *instance* is a parent that refers to a Template. An instance can *freeze* a
unit: its targets stay as they were applied.
"""

from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence, Set
from dataclasses import field
from datetime import datetime
from typing import Protocol

from copyhold.apis import parts
from copyhold.apis.intent import NO_GROUP, Group, GroupRef, Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Problem
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.common.plan_memory import PlanMemory
from copyhold.manager.common.source_budget import SourceBudget
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.live import CreatedBy
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.pool import Renderer
from copyhold.policy.account import Accounts
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.budget import Pruned
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.tenancy import Tenancy, Unit, reserved_namespaces

NO_UNIT = "-"
"""A name that no unit has. A partial reconcile of it only updates the hints and the progress in the status."""

Dependencies = tuple[Mapping[str, tuple[str, ...]], Mapping[str, bool]]
"""Two mappings by parent name: the names that the parent depends on, and whether it is Ready."""


class InstanceSource(Protocol):
    """Renders the parents that refer to a Template instead of containing their manifests."""

    async def sync(self, parent: Parent, intent: Intent) -> None:
        """Wait for the current version of the Template, if a later reconcile could not correct an outdated one."""

    async def render(
        self, plan_ctx: PlanContext, inputs: Inputs, intent: Intent, pairs: Sequence[tuple[Unit, Group]], now: datetime
    ) -> list[RenderedInstance | Problem]:
        """Render the Template for each unit, in order."""

    def frozen(self, parent: Parent, intent: Intent, namespaces: Mapping[str, Manifest]) -> frozenset[str]:
        """The units whose targets are neither rendered nor repaired any more."""

    def may_freeze(self, parent: Parent, intent: Intent) -> bool:
        """Whether the targets may be frozen after this rendering."""

    def with_texts(self, group: Group) -> Group:
        """The group with the manifests and the Go template of its Template, so that they can be searched for names."""


class Refresh(Protocol):
    """Corrects the cached tenancy with consistent reads."""

    async def __call__(self, namespaces: Set[str] | None, *, all_tenants: bool) -> PlanContext:
        """The context in which these namespaces (None means all) and their Tenants are current."""


@value_class
class PlanContext:
    """Everything that the planner reads besides the parent. The controller and `copyhold plan` both build one."""

    reader: ClusterReader
    renderer: Renderer
    schemas: Schemas
    tenancy: Tenancy
    settings: ControllerSettings
    index: TargetIndex
    exists: Callable[[str], bool]  # whether the parent with this UID exists
    created_by: CreatedBy
    optimistic: bool = True  # a target without a record or an index entry counts as absent, without a request
    note: Callable[[str], None] = lambda _text: None  # reports that an optional source is missing
    instances: InstanceSource | None = None
    parent_of: Callable[[str], Parent | None] = lambda _uid: None  # the newest known version of a parent
    limit: Callable[[Plan], Plan] = lambda plan: plan  # skips the new targets that exceed the limit of the parent's Tenant
    reaching: Callable[[set[str]], Iterable[Parent]] = lambda _namespaces: ()  # the parents with possible targets there
    permits_in: Callable[[str], Iterable[Parent]] = lambda _namespace: ()  # the ResourcePermits of a namespace
    records_of: Callable[[Parent], Awaitable[Mapping[Key, Record]]] | None = None  # the inventory of another parent
    check_create: Callable[..., Awaitable[None]] | None = None  # a dry run of a create; None without a server
    refresh: Refresh | None = None  # None if `tenancy` is not from a cache
    await_tenancy: Callable[[], Awaitable[None]] | None = None  # waits until that cache is current, or raises a Problem
    budget: SourceBudget = field(default_factory=SourceBudget)  # limits the size of the lists that are read
    keeps_roles: Callable[[Parent], bool] = lambda _parent: False  # the parent keeps a role with which it can still prune
    deleted_roles: Callable[[Parent], Sequence[Key]] = lambda _parent: ()  # the prune roles that stay for its targets
    memory: PlanMemory | None = None  # limits the memory of the concurrent plans of local parents
    rbac_options: str = ""  # the options of a command that name its files and its cluster

    @property
    def accounts(self) -> Accounts:
        """The configured ServiceAccounts."""
        return self.settings.accounts

    @property
    def reserved(self) -> frozenset[str]:
        """The namespaces that no scope selects."""
        return reserved_namespaces(self.accounts.manager_namespace, self.tenancy)


@value_class
class PlanRequest:
    """The part of a parent to plan."""

    now: datetime
    units: frozenset[str] | None = None  # units and parts; None: all
    fresh: frozenset[Key] = frozenset()  # targets to read from the API server instead of the index
    recent: tuple[Pruned, ...] = ()  # removals that count against the delete budget
    only: frozenset[Key] | None = None  # None: all targets of the units
    frozen: frozenset[str] = frozenset()  # units that are left unchanged


@value_class
class UnitProblem:
    """A problem that leaves the desired targets of a unit partly unknown. Nothing is pruned in that unit, or item."""

    unit: str
    problem: Problem
    source: str = ""  # the field path in the spec
    ref: Ref | None = None  # the manifest that has the problem
    group: GroupRef = NO_GROUP
    item: str = ""  # of `forEach`
    only: Key | None = None  # the only target that is unknown

    @property
    def subject(self) -> str:
        """The unit and the item as the start of a message."""
        return "".join(f"{name}: " for name in (self.unit, self.item) if name)

    @property
    def part(self) -> str:
        """The name of the unit, or of the item in it, that must be planned again."""
        return parts.part(self.unit, self.item)


def frozen_units(plan_ctx: PlanContext, parent: Parent, intent: Intent) -> frozenset[str]:
    """The units whose targets are left unchanged."""
    if intent.instance is None or plan_ctx.instances is None:
        return frozenset()
    return plan_ctx.instances.frozen(parent, intent, plan_ctx.tenancy.namespaces)
