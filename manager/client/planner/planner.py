"""The inputs of a read-only command that runs the controller's planner."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import datetime

from copyhold.apis.intent import Family
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.client.planner.plan_report import Omission
from copyhold.manager.common.plan_memory import PlanMemory
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.controller.target_limit import TargetLimit
from copyhold.manager.dryrun.listed_targets import ListedTargets
from copyhold.manager.dryrun.partial_change import GivenObjects
from copyhold.manager.dryrun.preview import DryRun, Previewer, no_preview
from copyhold.manager.kube.capabilities import CapabilityReader
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.plan_context import InstanceSource, PlanContext
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.render.pool import Renderer
from copyhold.manager.stakater.generated.store import RenderingStore
from copyhold.policy.account import Accounts, with_recorded
from copyhold.policy.settings import ControllerSettings


@value_class
class Planner:
    """The inputs of planning. `progress` gets the current step. Without `charts`, no Helm chart is rendered."""

    reader: ClusterReader
    renderer: Renderer
    schemas: Schemas
    settings: ControllerSettings
    preview: Previewer
    now: datetime
    progress: Callable[[str], None] = lambda _text: None
    charts: Charts | None = None
    default_names: tuple[str, ...] = ()  # the parents to plan if none is named; empty means all
    capabilities: CapabilityReader | None = None
    renderings: RenderingStore | None = None
    omit: Callable[[Omission], None] | None = None  # without it, a kind that cannot be read is an error
    given: GivenObjects | None = None  # only with a cluster
    listed: ListedTargets | None = None  # the reader and the previewer use it
    memory: PlanMemory | None = None  # limits each plan, in a process that serves several users
    rbac_options: str = ""  # `PlanContext.rbac_options`

    @property
    def accounts(self) -> Accounts:
        """The configured ServiceAccounts."""
        return self.settings.accounts

    def with_accounts(self, accounts: Accounts) -> Planner:
        """This planner with other ServiceAccounts."""
        return replace(self, settings=replace(self.settings, accounts=accounts))

    @property
    def only_renders(self) -> bool:
        """Whether the command needs only the manifests."""
        return self.preview is no_preview


def acting(planner: Planner, parent: Parent, records: Mapping[Key, Record]) -> Planner:
    """The planner for one parent. If the command has no ServiceAccount for it, the recorded one is used."""
    acted = {record.account for record in records.values() if record.account}
    return planner.with_accounts(with_recorded(planner.accounts, parent.kind.family, acted))


def plan_context(planner: Planner, cache: Cache, inventory: Inventories, note: Callable[[str], None]) -> PlanContext:
    """The PlanContext for planning one parent without a controller."""
    return PlanContext(
        reader=planner.reader,
        renderer=planner.renderer,
        schemas=planner.schemas,
        tenancy=cache.tenancy,
        settings=planner.settings,
        index=TargetIndex(),
        exists=cache.parents.__contains__,
        created_by=inventory.created_by,
        optimistic=False,
        note=note,
        instances=_instance_source(planner, cache),
        parent_of=cache.parents.get,
        reaching=cache.reaching,
        records_of=inventory.of,
        check_create=planner.preview.check_create if isinstance(planner.preview, DryRun) else None,
        limit=TargetLimit(cache, {}, planner.settings.max_tenant_targets).apply,
        memory=planner.memory,
        rbac_options=planner.rbac_options,
    )


def _instance_source(planner: Planner, cache: Cache) -> InstanceSource | None:
    if all(parent.kind.family is Family.NATIVE for parent in cache.parents.values()):
        return None
    from copyhold.manager.stakater.rendering import TemplateSource  # it takes long to import

    return TemplateSource(cache.template, charts=planner.charts, capabilities=planner.capabilities, renderings=planner.renderings)
