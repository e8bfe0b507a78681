"""Access to the cached Templates, the charts and the stored renderings, for the code that renders and validates Templates."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import field
from datetime import datetime

from copyhold.apis.intent import Family
from copyhold.apis.meta import KEEP_GENERATED, Key, Manifest, Ref
from copyhold.apis.values import value_class
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.status_loop import StatusLoop
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.capabilities import CapabilityReader
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.stakater.generated.keeper import Keeper
from copyhold.manager.stakater.generated.store import RenderingStore
from copyhold.manager.stakater.webhook_configurations import name_of
from copyhold.policy.kube.capabilities import Capabilities
from copyhold.policy.ssa.paths import parse
from copyhold.policy.stakater.frozen import mode
from copyhold.policy.stakater.generated.changes import KeptFields


@value_class
class Library:
    """The sources of Templates and charts."""

    templates: Callable[[Ref], Manifest | None] = lambda _ref: None  # None: the Template does not exist
    catch_up: Callable[[Ref], Awaitable[None]] | None = None  # waits for the cache; None if there is no watch that can lag
    charts: Charts | None = None  # None: charts are not rendered
    unregistered: set[str] = field(default_factory=set)  # the webhook configurations that are not registered
    capabilities: CapabilityReader | None = None  # None: there is no cluster
    renderings: RenderingStore | None = None  # None: each rendering generates new values

    async def read_capabilities(self) -> Capabilities | None:
        """The capabilities of the cluster, if there is one. Raises Unavailable."""
        return await self.capabilities.read() if self.capabilities else None


def library(plan_ctx: PlanContext) -> Library:
    """The library of a plan context, or an empty one."""
    return plan_ctx.instances if isinstance(plan_ctx.instances, Library) else Library()


def unenforced(plan_ctx: PlanContext, template: Manifest) -> bool:
    """Whether a v2 Template is strict, but the webhook that denies changes is not registered."""
    return name_of(Family.V2) in library(plan_ctx).unregistered and mode(template) == "strict"


def keeper_for(
    plan_ctx: PlanContext, inputs: Inputs, template: Manifest, now: datetime, *, frozen: bool, ignored: Sequence[str] = ()
) -> Keeper | None:
    """Create the keeper of an instance's generated values. `ignored` are its `ignoreFields`.

    Returns None if the rendering is not for the instance's own plan, or if there is no cluster.
    """
    sources = library(plan_ctx)
    if inputs.records is None or sources.renderings is None or sources.capabilities is None:
        return None
    kept = KeptFields(inputs.parent.annotations.get(KEEP_GENERATED, "").lower() == "true", tuple(map(parse, ignored)))
    return Keeper(plan_ctx, inputs, inputs.records, sources.renderings, sources.capabilities, template, now, frozen, kept)


class TemplateLoop[T](StatusLoop[Key]):
    """The status loop for the Templates of one API group. `_noted` keeps a value until its Template is deleted."""

    workers = 4  # pulling a chart takes a while

    def __init__(
        self,
        cluster: Cluster,
        cache: Cache,
        elector: Elector,
        now: Callable[[], datetime],
        plan_ctx: Callable[[], PlanContext],
        observer: Callable[[Key, bool, float], None],
    ) -> None:
        super().__init__(cluster, cache, elector, now)
        self._plan_ctx, self._observer = plan_ctx, observer
        self._noted: dict[Key, T] = {}

    def _get(self, key: Key) -> Manifest | None:
        return self._cache.operator_templates.get(key)

    def _forget(self, key: Key) -> None:
        self._noted.pop(key, None)

    def _observe(self, key: Key, failed: bool, seconds: float) -> None:
        self._observer(key, failed, seconds)
