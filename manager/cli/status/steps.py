"""Reads the cluster for `copyhold status`, and prints the report once or after each change."""

import asyncio
import json
import time
from contextlib import suppress
from datetime import UTC, datetime
from functools import partial

import click

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Blocked, Gone, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.shared.connection import connect
from copyhold.manager.cli.shared.signals import until_signal
from copyhold.manager.cli.shared.terminal import put
from copyhold.manager.cli.status.account_users import read_role_bindings
from copyhold.manager.cli.status.leftovers import Leftovers, find_leftovers
from copyhold.manager.cli.status.report import Related, Report, report_of
from copyhold.manager.cli.status.text import lines
from copyhold.manager.cli.status.upgrade import read_upgrade_objects
from copyhold.manager.client.leftovers.left_data import find_left_data
from copyhold.manager.client.overview.controller_health import read_health
from copyhold.manager.client.overview.namespace_view import read_namespace, read_records
from copyhold.manager.client.overview.remains import read_remains
from copyhold.manager.client.overview.subjects import Source, read_sources
from copyhold.manager.common.frontends import report_retry
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.clock import ServerTime
from copyhold.policy.findings.collect import KINDS

PERIOD = 10.0
"""Seconds between two reports of a watch without events. The controller's health and some findings depend on the time."""

PAUSE = 1.0
"""Seconds in which a watch collects events."""


@value_class
class Request:
    """The arguments of `copyhold status`."""

    name: str
    namespace: str
    watch: bool
    output: str


async def show_status(request: Request, kubeconfig: str | None, context: str | None) -> int:
    """Print the status, and return the exit code."""
    now = ServerTime(lambda: datetime.now(UTC), time.monotonic)
    async with connect(kubeconfig, context, heard=now.heard, allow_as=True) as cluster:
        sources = await _read(cluster, request)
        related = await _read_related(cluster, sources, request)
        left = related.left
        if request.name and not (left.data.objects or left.locked) and not any(source.objects for source in sources):
            kind, place = sources[0].kind, f" in namespace {sources[0].namespace}" if sources[0].kind.namespaced else ""
            raise Gone(f"{kind.kind} {sources[0].name} does not exist{place}: correct the argument")
        if request.watch:
            await until_signal(_watch(cluster, sources, related, request, now))
            return 0
        report = await _report(cluster, sources, related, request, now())
    _print(report, request)
    return report.exit_code


async def _read(cluster: ApiCluster, request: Request) -> list[Source]:
    home = request.namespace or cluster.client.endpoint.namespace or "default"
    if not request.name:
        return _readable(await read_sources(cluster, KINDS, ("", home)), home)

    word, *names = request.name.split("/")
    kinds = [kind for kind in KINDS if kind.is_called(word)]
    if not kinds or len(names) not in (1, 2) or not all(names):
        raise click.UsageError(f"{request.name!r} names no parent, permit or template: write KIND/NAME, as in gtr/baseline")
    namespace = names[0] if len(names) == 2 else home
    return _readable(await read_sources(cluster, kinds, (namespace,), names[-1]), namespace)


async def _read_left(cluster: ApiCluster, sources: list[Source], request: Request) -> Leftovers:
    """What deleted parents have left behind: all of it, that in the namespace, or that of the named parent."""
    home = request.namespace or cluster.client.endpoint.namespace or "default"
    if not request.name:
        return await find_leftovers(cluster, request.namespace, home, [each for source in sources for each in source.subjects])
    source = sources[0]
    if not source.kind.traits.has_groups or not source.kind.is_parent:
        return Leftovers()
    home = source.namespace or home
    # A search for locked objects would read the targets of all other parents, which is too slow for each look at a parent.
    left = Leftovers(await find_left_data(cluster, "", home)) if source.objects else await find_leftovers(cluster, "", home, ())
    return left.of(Parent.named(source.kind, source.namespace, source.name))


async def _read_related(cluster: ApiCluster, sources: list[Source], request: Request) -> Related:
    subjects = [subject for source in sources for subject in source.subjects]
    return Related(
        await _read_left(cluster, sources, request),
        await read_role_bindings(cluster, subjects, request.namespace),
        await read_upgrade_objects(cluster, sources),
        await read_remains(cluster, subjects, with_records=not request.name),
    )


def _readable(sources: list[Source], namespace: str) -> list[Source]:
    if any(source.listing is not None for source in sources):
        return sources
    what = f"{sources[0].kind.kind}s" if len(sources) == 1 else "Copyhold's kinds"
    if any(source.kind.namespaced for source in sources):
        raise Blocked(Reason.FORBIDDEN, f"you may not list {what} in namespace {namespace}: name your namespace with -n")
    raise Blocked(Reason.FORBIDDEN, f"you may not list {what}: ask for the role copyhold-auditor")


async def _report(cluster: ApiCluster, sources: list[Source], related: Related, request: Request, now: datetime) -> Report:
    health, namespace = await read_health(cluster, now), request.namespace
    if not namespace or request.name:
        return report_of(health, sources, namespace, now, related=related)
    view = await read_namespace(cluster, namespace)
    subjects = [subject for source in sources for subject in source.subjects]
    coverages = await view.coverages(subjects, partial(read_records, cluster, namespace=namespace))
    return report_of(health, sources, namespace, now, view, coverages, related=related)


async def _watch(cluster: ApiCluster, sources: list[Source], related: Related, request: Request, now: ServerTime) -> None:
    changed = asyncio.Event()
    readable = (source for source in sources if source.listing is not None)
    tasks = [asyncio.create_task(source.watch(cluster, changed.set, report_retry)) for source in readable]
    shown, searched = None, time.monotonic()
    try:
        while True:
            changed.clear()
            try:
                if time.monotonic() >= searched + PERIOD:  # it lists every kind
                    related, searched = await _read_related(cluster, sources, request), time.monotonic()
                report = await _report(cluster, sources, related, request, now())
            except Unavailable as problem:
                report_retry(problem)
            else:
                if report.document != shown:
                    _print(report, request)
                shown = report.document
            await asyncio.sleep(PAUSE)
            with suppress(TimeoutError):  # the period has passed without an event
                await asyncio.wait_for(changed.wait(), PERIOD)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.wait(tasks)


def _print(report: Report, request: Request) -> None:
    if request.output == "json":
        click.echo(json.dumps(report.document, indent=None if request.watch else 2))
        return
    if request.watch:
        click.clear()
        put([(f"--- {report.now:%Y-%m-%d %H:%M:%S} UTC", "dim")])
    put(lines(report, whole=bool(request.name)))
