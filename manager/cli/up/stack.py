"""Runs the stack of `copyhold up`: installs the CRDs and policies, starts the controller, loads folders, shows the view."""

import asyncio
import contextlib
import socket
from collections.abc import Callable, Coroutine, Iterable, Sequence
from datetime import UTC, datetime
from functools import partial
from typing import Any

import click
from rich.console import Console, RenderableType
from rich.live import Live

from copyhold.apis.copyhold.resourcepermit import KIND as PERMIT
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked, Forbidden, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.app.inprocess import InProcess, Wiring, in_process, rest
from copyhold.manager.app.local_webhook import LocalWebhook
from copyhold.manager.app.publisher import Publisher, settings_of
from copyhold.manager.cli.shared.terminal import say
from copyhold.manager.cli.up.dashboard import ActivityLine, Watcher, board, rows
from copyhold.manager.client.examples.capsule import admitted, with_tenants_first
from copyhold.manager.client.examples.example import Setup
from copyhold.manager.client.examples.roles import restarter_roles
from copyhold.manager.client.installer import install
from copyhold.manager.dryrun.folder import declared_kinds, is_crd
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.dynamic import DynamicClient, with_retries
from copyhold.manager.kube.published_settings import reader_roles
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.manager.permits.controller import events
from copyhold.manager.permits.controller.context import PermitObserver
from copyhold.manager.reconcile.context import Observer
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.telemetry.events import EventType, Notice, Recorder
from copyhold.manager.telemetry.metrics import Metrics
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Endpoint
from copyhold.policy.restart.workloads import RESTARTER
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.ssa.payload import LAST_APPLIED
from copyhold.policy.tenancy import TenantSource

MANAGER = "copyhold-up"
"""The field manager for the objects and fields that the command adds to those in the files."""

KUBECTL = "kubectl"
"""The field manager of the files, so that `kubectl apply` can continue from them, on the client or on the server side.

For this manager, the API server replaces the annotation `LAST_APPLIED` with the applied object, or drops it if that is too large.
"""

FIRST_RECONCILE = 10.0
"""Seconds after which the command reports that it is ready, even if the loaded parents are still being reconciled."""

REFRESH = 1.0
"""Seconds between redraws when nothing happens, which keep the ages current."""

BURST = 0.1
"""Seconds to wait for further events before the dashboard is redrawn."""


async def live(
    head: str,
    endpoint: Endpoint,
    settings: ControllerSettings,
    setups: Sequence[Setup],
    charts: Charts,
    console_line: Callable[[], str] = str,
    announce: Callable[[], object] = str,
) -> None:
    """Run the stack until cancelled. Raises any problem that stops it.

    `announce` is called when the setups are applied and reconciled. The view then starts, with `head` and `console_line`.
    """
    client = Client(endpoint)
    try:
        cluster = ApiCluster(client)
        namespace = settings.namespace
        await install(cluster, namespace=namespace, allowed=settings.accounts.nameable, update=True, families=settings.families)
        view = _View(lambda: f"{head}\n{console_line()}".strip())
        recorder = Recorder(cluster, Metrics(), instance=socket.gethostname())
        webhook = LocalWebhook(namespace, observer=PermitObserver(_transition_callback(view.watcher, recorder)))
        # As an upgrade of the chart does, update the restarter of a stored cluster that has one.
        has_restarter = await cluster.get(RBAC_RESOURCES["ClusterRole"], "", RESTARTER, metadata=True) is not None
        for manifest in (*webhook.home, *reader_roles(namespace), *(restarter_roles(namespace) if has_restarter else ())):
            await DynamicClient(cluster).apply(manifest, manager=MANAGER, force=True)
        publisher = Publisher(cluster, namespace, settings_of(settings))
        await publisher.attempt()  # before the announcement, after which a user may run a command
        told = Observer(event=_event_callback(view.watcher, recorder), dropped=view.watcher.dropped)
        wiring = Wiring(endpoint, settings, observer=told, settled=view.watcher.settled, webhook=webhook, charts=charts)

        async def load_and_show(controller: InProcess) -> None:
            await _load(DynamicClient(cluster), setups, settings.tenants)
            with contextlib.suppress(TimeoutError):  # the view shows what is still in progress
                await asyncio.wait_for(rest(controller), FIRST_RECONCILE)
            announce()
            await view.show(controller)

        async with in_process(wiring) as controller:
            await _run_concurrently(recorder.run(), publisher.run(), load_and_show(controller))
    finally:
        await client.close(1.0)


async def _run_concurrently(*works: Coroutine[Any, Any, None]) -> None:
    """The first error cancels the other coroutines. A TaskGroup is not used, because it would wrap the error."""
    tasks = [asyncio.create_task(work) for work in works]
    left = set(tasks)
    try:
        while left:
            done, left = await asyncio.wait(left, return_when=asyncio.FIRST_COMPLETED)
            for task in done:
                task.result()
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


def _event_callback(watcher: Watcher, recorder: Recorder) -> Callable[[Parent, str, Reason, str], None]:
    def event(parent: Parent, type_: str, reason: Reason, note: str) -> None:
        watcher.told(parent, type_, reason, note)
        recorder.record(Notice(parent.ref, parent.uid, EventType(type_), reason, "Reconcile", note))

    return event


def _transition_callback(watcher: Watcher, recorder: Recorder) -> Callable[[Manifest, Manifest], None]:
    def transition(permit: Manifest, made: Manifest) -> None:
        watcher.stepped(permit, made)
        recorder.record(events.notice(permit, made))

    return transition


async def _load(client: DynamicClient, setups: Iterable[Setup], tenants: TenantSource) -> None:
    """Apply the objects in order, and overwrite existing ones. An error names the file and the line."""

    async def apply(manifest: Manifest, where: str, *, awaited: bool) -> None:
        await _apply(client, manifest, where, awaited=awaited)
        if capsule and (member := await admitted(client, manifest)) != manifest:
            metadata = {field: member["metadata"][field] for field in ("name", "ownerReferences")}
            await client.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}, manager=MANAGER, force=True)

    capsule = tenants is TenantSource.CAPSULE
    for setup in [await with_tenants_first(client, each) for each in setups] if capsule else setups:
        declared = {(each.api_version, each.kind) for each in declared_kinds(filter(is_crd, setup.objects))}
        for manifest in setup.objects:
            ref = Ref.of(manifest)
            where = setup.places.get(ref.key, str(ref))
            try:
                await with_retries(partial(apply, manifest, where, awaited=(ref.api_version, ref.kind) in declared))
            except Problem as problem:
                raise Invalid(problem.reason, f"{where}: cannot be applied: {problem}") from problem


async def _apply(client: DynamicClient, manifest: Manifest, where: str, *, awaited: bool) -> None:
    """Apply one object, and create its namespace if necessary. `awaited`: its CRD was applied a moment ago."""
    ref = Ref.of(manifest)
    try:
        resource = await client.cluster.resource(ref.api_version, ref.kind)
    except Blocked as problem:
        if awaited or problem.reason != Reason.KIND_UNKNOWN:
            raise
        say(f"copyhold: skipped {where}: {problem}")
        return
    namespace = (ref.namespace or "default") if resource.namespaced else ""
    if namespace and await client.read(Ref("", "v1", "Namespace", "", namespace)) is None:
        await client.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})
        say(f"copyhold: created the Namespace {namespace}, because {where} needs it")
    metadata = {name: value for name, value in manifest["metadata"].items() if name != "namespace"}
    metadata |= {"namespace": namespace} if namespace else {}
    metadata["annotations"] = (metadata.get("annotations") or {}) | {LAST_APPLIED: "{}"}
    try:
        await client.apply(manifest | {"metadata": metadata}, manager=KUBECTL, force=True)
    except Blocked as problem:
        # A permit can be refused until its template is Ready. Any other invalid spec stays invalid, so it is not retried.
        if problem.reason != Reason.REFUSED or isinstance(problem, Forbidden) or ref.kind == PERMIT.kind:
            raise
        raise Invalid(problem.reason, str(problem)) from problem
    if namespace and not ref.namespace:
        say(f"copyhold: applied {ref} in the namespace default, because {where} names no namespace")


class _View:
    """Shows the dashboard on a terminal, and otherwise prints one line for each event."""

    def __init__(self, head: Callable[[], str]) -> None:
        self._head = head
        self._console = Console(highlight=False)
        self._news = asyncio.Event()
        self._lines: list[ActivityLine] = []
        # The lines are printed later, so that a closed pipe cannot break a reconcile.
        self.watcher = Watcher(self._lines.append, self._news.set)

    async def show(self, controller: InProcess) -> None:
        """Show the view until cancelled."""
        if not self._console.is_terminal:
            while True:
                self._news.clear()
                for line in self._take_lines():
                    click.echo(str(line))
                await self._news.wait()
        with Live(console=self._console, auto_refresh=False, transient=False, vertical_overflow="crop") as live:
            while True:
                self._news.clear()
                self._take_lines()
                live.update(self._board(controller), refresh=True)
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(REFRESH):
                        await self._news.wait()
                await asyncio.sleep(BURST)

    def _take_lines(self) -> list[ActivityLine]:
        lines = self._lines[:]
        self._lines.clear()
        return lines

    def _board(self, controller: InProcess) -> RenderableType:
        parents = rows(controller.cache.parents.values(), controller.states, self.watcher.news)
        return board(self._head(), parents, self.watcher.last, datetime.now(UTC), self._console.height)
