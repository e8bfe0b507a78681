"""Connects Template Operator's API groups to a process. No other module of `manager.app` imports `manager.stakater`."""

from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from functools import partial

from prometheus_client import CollectorRegistry

from copyhold.apis.intent import Family
from copyhold.apis.kind import parents
from copyhold.apis.meta import Manifest
from copyhold.manager.admission.server import Handler
from copyhold.manager.admission.webhooks import Place, WebhookScope
from copyhold.manager.app.optional_parts import ControllerParts, OptionalGroups
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.cache_sync import catch_up
from copyhold.manager.controller.triggers import Listeners
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.capabilities import CapabilityReader
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.reconcile.context import Observer
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.stakater import coexistence, webhook_configurations
from copyhold.manager.stakater.admission.handlers import handlers
from copyhold.manager.stakater.families import DROP_IN, LOOPS, InstanceReconciler, StatusLoops
from copyhold.manager.stakater.generated.store import RenderingStore, sweep_renderings
from copyhold.manager.stakater.library import library
from copyhold.manager.stakater.metrics import TemplateMetrics
from copyhold.manager.stakater.rendering import TemplateSource
from copyhold.manager.stakater.v1.hooks import HOOKS


class TemplateOperatorGroups(OptionalGroups):
    """The enabled API groups of Template Operator. The base class documents the methods."""

    async def check_unserved(self, cluster: Cluster, now: Callable[[], datetime], /) -> None:
        await coexistence.check(cluster, self.settings.families, now)

    def metrics(self, registry: CollectorRegistry, /) -> TemplateMetrics:
        return TemplateMetrics(registry, self.settings.families)

    def handlers(self, cluster: Cluster, missing_template: str = "refuse", /) -> Mapping[str, Handler]:
        return handlers(cluster, self.settings.families, self.settings.accounts, missing_template)

    def configurations(self, place: Place, bundle: str, reach: WebhookScope, /) -> Sequence[Manifest]:
        return webhook_configurations.configurations(self.settings.families, place, bundle, reach)

    def unregistered(self, plan_ctx: PlanContext, /, *, serves_webhooks: bool) -> set[str]:
        names = library(plan_ctx).unregistered
        if not serves_webhooks:
            names.add(webhook_configurations.name_of(Family.V2))
        return names

    def controller_parts(
        self,
        cluster: Cluster,
        cache: Cache,
        elector: Elector,
        now: Callable[[], datetime],
        plan_context: Callable[[], PlanContext],
        observer: Observer,
        charts: Charts | None,
        /,
    ) -> ControllerParts:
        kept = self.settings.families & DROP_IN if self.settings.keeps else ()
        loops = StatusLoops({one: LOOPS[one](cluster, cache, elector, now, plan_context, observer.kept) for one in kept})
        renderings = RenderingStore(cluster, self.settings.namespace, writer=cluster)
        wait = partial(catch_up, cluster, cache)
        return ControllerParts(
            reconcilers=dict.fromkeys(parents(DROP_IN), InstanceReconciler()),
            pruners=dict.fromkeys(parents(DROP_IN - {Family.V2}), HOOKS.finalize),
            instances=TemplateSource(cache.template, wait, charts, capabilities=CapabilityReader(cluster), renderings=renderings),
            loops=tuple(loops),
            listeners=Listeners(operator_template_changed=loops.changed),
            sweep=partial(sweep_renderings, cluster, renderings.namespace),
        )
