"""Assembles and runs one replica: credentials, API client, controller, Leases, webhook, probes and Events."""

import asyncio
import contextlib
import gc
import os
import signal
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any

import structlog

from copyhold.apis.intent import Family
from copyhold.apis.kind import NATIVE, kinds
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked, Forbidden, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.admission.lifetime import find_owners, installed_condition
from copyhold.manager.admission.serve import serve
from copyhold.manager.admission.status import WebhookStatus
from copyhold.manager.admission.sync import keep
from copyhold.manager.admission.webhooks import WebhookScope, WebhookSelection
from copyhold.manager.app import memory, preflight
from copyhold.manager.app.contact import Contact
from copyhold.manager.app.instrumentation import build_observer, request_observer
from copyhold.manager.app.leases import Leases
from copyhold.manager.app.optional_groups import optional_groups
from copyhold.manager.app.probes import Probes, serve_probes
from copyhold.manager.app.publisher import Publisher, settings_of
from copyhold.manager.app.restores import GuardedClient, RestoreGuard
from copyhold.manager.app.settings import Settings
from copyhold.manager.app.startup import Startup
from copyhold.manager.app.wiring import WiredController
from copyhold.manager.common.progress import ended
from copyhold.manager.controller.controller import TENANT_WORKERS, Controller
from copyhold.manager.controller.informers import NOT_STARTED
from copyhold.manager.election.elector import Elector as Holder
from copyhold.manager.election.elector import NoElection
from copyhold.manager.election.group import ElectionGroup
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.clock import ServerTime
from copyhold.manager.kube.config import load
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.platform import with_platform
from copyhold.manager.kube.version import check_version
from copyhold.manager.permits.controller import events
from copyhold.manager.permits.controller.context import PermitObserver, Permits
from copyhold.manager.permits.notifications.notifier import Notifier
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.permits.webhook.handlers import handlers, template_reader
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.helm.binary import HelmLimits
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.render.helm.pull.job import PullLimits
from copyhold.manager.render.pool import Renderer
from copyhold.manager.render.wire import WorkerLimits
from copyhold.manager.telemetry.events import Recorder
from copyhold.manager.telemetry.metrics import Metrics
from copyhold.manager.transport.client import URGENT
from copyhold.manager.transport.endpoint import Endpoint
from copyhold.policy.election.checks import Check
from copyhold.policy.memory import Budget

log = structlog.get_logger("copyhold")

POLICIES = "policies"
"""Used in place of a parent's UID to choose the shard, and so the replica, that repairs the admission policies."""

SKEW = timedelta(seconds=2)
"""A clock difference of this size is logged."""

SHUTDOWN_TIMEOUT = 10.0
"""Seconds that a graceful stop may take."""


async def run(settings: Settings) -> int:
    """Run until SIGINT or SIGTERM. Returns the exit code: 0 after a signal, 1 after a fatal error."""
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in (signal.SIGINT, signal.SIGTERM):
        loop.add_signal_handler(number, stop.set)
    try:
        async with serve_probes(settings.listen) as probes:
            while await _run_until_restored(settings, probes, stop):
                probes.restored()
    except Problem as problem:
        log.error("cannot run", reason=str(problem.reason), message=str(problem))
        return 1
    return 0 if stop.is_set() else 1


async def _run_until_restored(settings: Settings, probes: Probes, stop: asyncio.Event) -> bool:
    """Run one replica. Returns True if etcd was restored: a new replica with an empty cache must then replace it."""
    guard = RestoreGuard()
    async with contextlib.AsyncExitStack() as stack:
        starting = asyncio.ensure_future(stack.enter_async_context(replica(settings, probes, guard)))
        await _wait_for_either(stop, starting)
        if starting.cancel():  # a signal came while the start was waiting for the API server
            await asyncio.wait((starting,))
        if not starting.cancelled():
            await _wait_for_either(stop, starting.result())
        if stop.is_set():
            log.info("stopping")
        elif not guard.restored.done():
            log.error("the renewal of Leases has stopped: shutting down")
    return guard.restored.done() and not stop.is_set()


async def _wait_for_either(stop: asyncio.Event, other: asyncio.Future[Any]) -> None:
    stopped = asyncio.ensure_future(stop.wait())
    await asyncio.wait((stopped, other), return_when=asyncio.FIRST_COMPLETED)
    stopped.cancel()


@asynccontextmanager
async def replica(
    settings: Settings, probes: Probes | None = None, guard: RestoreGuard | None = None
) -> AsyncIterator[asyncio.Future[None]]:
    """Run one replica within the block. Yields a future that is done if the replica must stop, as after a restore of etcd."""
    endpoint = await load(settings.kubeconfig, settings.context)
    failed: asyncio.Future[None] = asyncio.get_running_loop().create_future()
    async with contextlib.AsyncExitStack() as stack:
        if probes is None:
            probes = await stack.enter_async_context(serve_probes(settings.listen))
        metrics, guard = probes.metrics, guard or RestoreGuard()
        guard.restored.add_done_callback(lambda _restored: None if failed.done() else failed.set_result(None))
        electing = Leases(settings, metrics, guard.rewound)
        spare = (1 + TENANT_WORKERS) * settings.controller.workers * settings.controller.width
        client = GuardedClient(endpoint, guard, spare=spare, gate=electing.gate)
        stack.push_async_callback(client.close)
        clock = ServerTime(_utc_now, time.monotonic)
        cluster = ApiCluster(client, observer=request_observer(metrics), heard=clock.heard, warn=_warn)
        recorder = Recorder(cluster, metrics, instance=settings.identity)
        budget = memory.budget(settings.render_workers, charts=settings.controller.families != NATIVE)
        renderer = Renderer(
            workers=budget.render.count,
            limits=replace(
                WorkerLimits.of(settings.controller),
                memory=budget.render.each,
                resident=min(WorkerLimits().resident, budget.render.each // 2),
            ),
            rendered=metrics.rendered,
            restarted=metrics.render_worker_restarted,
            has_spare=memory.fits_spare_worker(budget),
        )
        stack.push_async_callback(renderer.close)
        optional = optional_groups(settings.controller)
        startup = Startup(restored=probes.restores > 0)
        permits = _permits(cluster, settings, clock, recorder, metrics)
        charts = _charts(settings, endpoint, stack, budget)
        webhook = WebhookStatus(metrics.reviewed)
        probes.checks = {Check.RUNNING: lambda: startup.waiting or [NOT_STARTED]}
        await startup.step("checking the Kubernetes version", lambda: check_version(cluster))
        await startup.step("checking the CRDs", lambda: _check_kinds(cluster, settings.controller.families))
        await startup.step("checking the permissions", lambda: preflight.check(cluster))
        detecting = partial(with_platform, cluster, settings.controller)
        settings = replace(settings, controller=await startup.step("detecting the platform", detecting))
        if settings.controller.platform.reserved_namespaces:
            log.info("platform settings", **settings.controller.platform.model_dump(mode="json"))
        if not settings.take_over:
            await startup.step("looking for Template Operator", lambda: optional.check_unserved(cluster, clock))
        await startup.step("writing the admission policies", lambda: _sync_policies(cluster, settings, NoElection()))
        served = (
            await startup.step("reading the signing keys", lambda: _enable_permits(permits, settings))
            if settings.native
            else None
        )
        controller = WiredController(
            cluster,
            renderer,
            Schemas(cluster.get_raw),
            replace(settings.controller, memory_limit=memory.container_limit()),
            elector=electing.holder,
            observer=build_observer(recorder, metrics, optional.metrics(metrics.registry)),
            keep_policies=lambda: _sync_policies(cluster, settings, electing.holder),
            now=clock,
            permits=served,
            charts=charts,
        )
        unregistered = optional.unregistered(controller.scheduler.plan_context(), serves_webhooks=settings.admission is not None)
        if settings.admission is not None:
            asked = dict(optional.handlers(cluster, settings.admission_missing_template))
            if settings.native:
                asked |= handlers(
                    cluster,
                    renderer,
                    permits.keyring.sign,
                    clock,
                    cache=controller.cache,
                    platform=settings.controller.platform,
                )
            installed = await startup.step(
                "checking the permissions", lambda: installed_condition(cluster, settings.controller.namespace)
            )
            serving = partial(
                serve,
                cluster,
                settings.admission,
                asked,
                namespace=settings.controller.namespace,
                holds=partial(electing.holder.holds, POLICIES),
                unregistered=unregistered,
                reach=WebhookScope(installed=installed),
                owned=True,
                status=webhook,
                asked=WebhookSelection(settings.native, optional.configurations),
            )
            await startup.step("registering the webhooks", lambda: stack.enter_async_context(serving()))
        draining = await stack.enter_async_context(contextlib.AsyncExitStack())
        telling = asyncio.create_task(_record(recorder), name="events")
        stack.push_async_callback(_flush_events, telling, recorder)
        stack.push_async_callback(electing.stop)  # runs after the controller has stopped, so no write is in flight
        stack.callback(guard.open)
        stack.push_async_callback(controller.stop)
        stack.callback(probes.stopping)
        informers, contact = controller.informers, Contact(cluster, settings.terms, guard.rewound)
        informers.on_rewound, guard.unconfirmed = guard.rewound, informers.unconfirmed
        # The replica is not ready before the check of its Leases runs, because a rollout would stop an old Pod too early.
        probes.checks = {Check.RUNNING: lambda: informers.missing() or ["the replica is starting"]}
        probes.measure = partial(_measure, metrics, controller, clock, webhook)
        _tune_garbage_collector()
        await asyncio.gather(controller.start(), renderer.warm())
        log.info("running", parents=len(controller.cache.parents), tenants=len(controller.cache.tenants))
        await electing.start(controller, failed)
        work = _compare_clocks(clock), contact.run(), probes.report(min(1.0, settings.terms.retry), electing.follow)
        tasks = list(map(asyncio.create_task, work))
        # No health check covers these tasks: the controller works without them.
        publishing = asyncio.create_task(_publisher(cluster, settings, electing.holder).run(), name="settings")
        for task in (*tasks, publishing):
            stack.callback(task.cancel)
        probes.checks = {
            Check.RUNNING: informers.missing,
            Check.API: contact.failing,
            Check.WATCHES: partial(informers.stalled, settings.terms.lease),
            Check.LEASES: electing.failing,
            Check.TASKS: lambda: controller.ended() + ended([telling, *tasks, *webhook.tasks]),
            Check.WORKERS: controller.stuck,
            Check.CERTIFICATE: lambda: webhook.expired(clock()),
            Check.WEBHOOK: lambda: webhook.problems,
        }
        yield failed
        if settings.admission_service and webhook.server is not None and not guard.restored.done():
            # The Service routes to this replica for some seconds more. The shards are released in the meantime.
            draining.push_async_callback(asyncio.wait, [asyncio.create_task(webhook.server.drain())])


def _publisher(cluster: Cluster, settings: Settings, holder: Holder) -> Publisher:
    published = settings_of(settings.controller, leases=settings.leases)
    return Publisher(cluster, settings.controller.namespace, published, ElectionGroup.of(settings.controller.kinds), holder)


def _charts(settings: Settings, endpoint: Endpoint, stack: contextlib.AsyncExitStack, budget: Budget) -> Charts | None:
    """The Helm renderer, if an API group with charts is enabled. It refuses to pull from the API server's address."""
    if settings.controller.families == NATIVE:
        return None
    servers = [endpoint.host, *filter(None, [os.environ.get("KUBERNETES_SERVICE_HOST")])]
    charts = Charts.of(
        settings.controller,
        servers=servers,
        limits=HelmLimits(data=budget.helm.each),
        pulls=PullLimits(memory=budget.pull.each),
        concurrent_runs=budget.helm.count,
        concurrent_pulls=budget.pull.count,
    )
    stack.push_async_callback(charts.close)
    return charts


async def _compare_clocks(clock: ServerTime, period: float = 60.0) -> None:
    """Log a warning if this host's clock differs from the API server's. Permits use the server's; logs and Leases the host's."""
    told = timedelta(0)
    while True:
        skew = clock.skew or timedelta(0)
        if abs(skew - told) >= SKEW:
            log.warning("this host's clock differs from the API server's", seconds_ahead=round(skew.total_seconds(), 1))
            told = skew
        await asyncio.sleep(period)


def _tune_garbage_collector() -> None:
    """Exclude the objects created at startup from garbage collection, and collect less often."""
    if gc.get_freeze_count():  # the replica from before a restore; at the first start, a collection would free very little
        gc.unfreeze()
        gc.collect()
    gc.freeze()
    gc.set_threshold(20_000, 20, 50)


async def _check_kinds(cluster: Cluster, families: frozenset[Family]) -> None:
    """Raise Blocked if the server does not serve one of the kinds that the controller needs."""
    for kind in (kind for kind in kinds(families) if kind.required):
        try:
            await cluster.resource(kind.api_version, kind.kind)
        except Forbidden as problem:
            remedy = "check the credentials, and that the controller's roles are installed (kubectl apply -k deploy/manager)"
            raise Forbidden(f"the API server refuses the controller ({problem}); {remedy}") from problem
        except Blocked as problem:
            if problem.reason != Reason.KIND_UNKNOWN:
                raise
            groups = "" if kind.family is Family.NATIVE else f" {kind.group}"
            remedy = f"install Copyhold's CRDs: copyhold crds{groups} | kubectl apply --server-side -f -"
            raise Blocked(problem.reason, f"the server does not serve {kind.kind} in {kind.api_version}; {remedy}") from problem


async def _sync_policies(cluster: Cluster, settings: Settings, holder: Holder) -> None:
    """Repair the admission policies. Every replica checks them at startup.

    After that only one replica does, because two versions would overwrite each other's policies forever.
    """
    if not holder.holds(POLICIES):
        return
    owners = await find_owners(cluster, settings.controller.namespace)
    written = await keep(
        cluster,
        manager_namespace=settings.controller.namespace,
        allowed=settings.controller.accounts.nameable,
        families=settings.guarded,
        owners=owners,
        platform=settings.controller.platform,
    )
    if written:
        log.info("admission policies written", names=list(written))


async def _enable_permits(permits: Permits, settings: Settings) -> Permits | None:
    """Return `permits` if this process handles permits.

    It does if it runs the webhook. Without the webhook, it does if signing keys exist, so that active permits still end on time.
    """
    if settings.admission is None and not await permits.keyring.there():
        log.info("permits are ignored: no admission is served (--admission-service or --admission-url)")
        return None
    await permits.keyring.refresh()
    if settings.admission is None:
        log.warning("no admission is served: permits cannot be requested or reviewed; active permits still end on time")
    return permits


def _permits(cluster: Cluster, settings: Settings, clock: ServerTime, recorder: Recorder, metrics: Metrics) -> Permits:
    """Build the shared signing keys, the observer and the notifier for permits."""

    def transition(permit: Manifest, made: Manifest) -> None:
        log.info("permit", **events.line(permit, made))
        recorder.record(events.notice(permit, made))

    def stands(permit: Manifest, phase: str, overdue: bool) -> None:
        metrics.permit(Ref.of(permit), phase, overdue=overdue)

    observer = PermitObserver(transition, stands, metrics.approved, metrics.removed)
    keyring, receivers = Keyring(cluster, settings.controller.namespace, clock), settings.notification_secrets
    notifier = Notifier(
        cluster,
        settings.controller.namespace,
        receivers,
        keyring,
        metrics.notifications,
        clock,
        settings.cluster_name,
        settings.console_url,
    )
    return Permits(
        keyring, settings.controller.namespace, template_reader(cluster), observer, notifier=notifier if receivers else None
    )


def _warn(text: str) -> None:
    log.warning("warning from the API server", message=text)


def _utc_now() -> datetime:
    return datetime.now(UTC)


async def _record(recorder: Recorder) -> None:
    URGENT.set(True)  # Events are written one at a time, so their queue would overflow if each waited behind the targets
    await recorder.run()


async def _flush_events(telling: asyncio.Task[None], recorder: Recorder) -> None:
    telling.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await telling
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(SHUTDOWN_TIMEOUT / 2):
            await recorder.flush(final=True)


def _measure(metrics: Metrics, controller: Controller, clock: ServerTime, webhook: WebhookStatus) -> None:
    if clock.skew is not None:
        metrics.clock_skew.set(clock.skew.total_seconds())
    if webhook.expires is not None:
        metrics.certificate_expiry.set(webhook.expires.timestamp())
    metrics.queue_depth.set(len(controller.queue))
    metrics.watches_open.set(controller.informers.open)
    metrics.watches_down(controller.informers.down())
