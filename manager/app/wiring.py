"""Registers the reconcilers and background tasks with the controller, for `run`, `up` and `test` alike."""

from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from typing import Any

from copyhold.apis.copyhold.resourcepermit import KIND as PERMIT
from copyhold.apis.kind import Kind, parents
from copyhold.manager.app.optional_groups import optional_groups
from copyhold.manager.app.periodic import expiring_records, keeping_keys, sweeping
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.controller import Controller, Extensions
from copyhold.manager.controller.generated_roles import GeneratedRoleLoop
from copyhold.manager.controller.status_loop import StatusLoop
from copyhold.manager.controller.tenant_status import TenantStatusLoop
from copyhold.manager.controller.triggers import Listeners
from copyhold.manager.controller.version_sweep import sweep_versions
from copyhold.manager.election.elector import Elector, NoElection, ShardedElection
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.permits.controller.context import Permits
from copyhold.manager.permits.controller.leftovers import LeftoverLoop
from copyhold.manager.permits.controller.reconciler import PermitReconciler
from copyhold.manager.permits.controller.revoke import revoke
from copyhold.manager.permits.controller.standby import PermitStandby
from copyhold.manager.permits.controller.template_status import PermitTemplateLoop
from copyhold.manager.reconcile.context import Observer, Reconciler
from copyhold.manager.reconcile.read.plan_context import NO_UNIT
from copyhold.manager.reconcile.reconciler import ResourceReconciler
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.render.pool import Renderer
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.tenancy import TenantSource


class WiredController(Controller):
    """The controller for all of Copyhold's kinds. Without `permits` it ignores permits; without `charts` it renders none."""

    def __init__(
        self,
        cluster: Cluster,
        renderer: Renderer,
        schemas: Schemas,
        settings: ControllerSettings,
        *,
        elector: Elector | None = None,
        observer: Observer | None = None,
        now: Callable[[], datetime] = lambda: datetime.now(UTC),
        keep_policies: Callable[[], Awaitable[None]] | None = None,
        permits: Permits | None = None,
        charts: Charts | None = None,
    ) -> None:
        self.permits, self.charts = permits, charts
        cache = Cache(tenant_source=settings.tenants, reserved_patterns=settings.platform.reserved_namespaces)
        elector, observer = elector or NoElection(), observer or Observer()
        shared = isinstance(elector, ShardedElection)  # with any other elector, this process never takes over other parents
        common = cluster, cache, elector, now
        reconcilers: dict[Kind, Reconciler] = {kind: ResourceReconciler() for kind in parents() if not kind.traits.temporary}
        optional = optional_groups(settings).controller_parts(*common, lambda: self.scheduler.plan_context(), observer, charts)
        reconcilers |= optional.reconcilers

        async def sweep_saved() -> None:
            await sweep_versions(cluster, cache, settings.namespace, now())

        tasks: list[Callable[[], Coroutine[Any, Any, None]]] = [
            lambda: sweeping(cluster, self.index, cache, elector, permits, sweep_saved, optional.sweep)
        ]
        self._roles = GeneratedRoleLoop(*common, lambda uid: self.queue.add(uid, {NO_UNIT}))
        listeners = optional.listeners | Listeners(parent_or_template_changed=self._roles.grantee_changed)
        status_loops: list[StatusLoop[Any]] = [self._roles, *optional.loops]
        if settings.keeps and settings.tenants is TenantSource.COPYHOLD:
            tenants = TenantStatusLoop(*common)
            status_loops.append(tenants)
            listeners |= {"tenant_changed": tenants.changed}
        if permits is not None:
            templates = PermitTemplateLoop(
                *common,
                renderer.check,
                observer.template,
                accounts=settings.accounts,
                watch_accounts=lambda changed, listed: self.informers.accounts(changed, listed),
            )
            reconcilers[PERMIT] = PermitReconciler(replace(permits, keep_for=settings.permit_keep_for), now, cache.find)
            self._roles.role_changed = templates.role_changed
            status_loops.append(templates)
            tasks += [partial(keeping_keys, permits.keyring), partial(expiring_records, cluster, elector, now)]
            if (notifier := permits.notifier) is not None and (settings.kinds is None or PERMIT in settings.kinds):
                tasks.append(lambda: notifier.run(elector.holds, self.queue.add, cache))
            listeners |= {"permit_template_changed": templates.changed, "namespaces_changed": templates.moved}
            self.leftovers = LeftoverLoop(elector, permits.observer, standby=shared)
            tasks.append(lambda: self.leftovers.run(self))
            listeners |= {"target_changed": self.leftovers.targets.changed}
        for loop in status_loops:
            loop.observer = observer
            tasks.append(loop.run)
        pruners = {**optional.pruners, PERMIT: revoke}
        standby = PermitStandby(permits.keyring) if permits is not None and shared else None
        extensions = Extensions(reconcilers, tasks, optional.instances, listeners, pruners, standby)
        super().__init__(cluster, renderer, schemas, settings, extensions, cache, elector, observer, now, keep_policies)

    async def start(self) -> None:
        """Like `Controller.start`. It also watches the generated roles."""
        await super().start()
        self.informers.generated_roles(self._roles.take)
