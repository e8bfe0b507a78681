"""The pending changes of a parent, from the planner of `copyhold plan`, which withholds the values that come from Secrets.

The console never impersonates. It reads as its user, and computes each apply from managedFields instead of a dry run.
"""

import asyncio
from collections import defaultdict
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Forbidden, ImpersonationDenied, Invalid, Problem
from copyhold.manager.cli.console.page import Page
from copyhold.manager.cli.console.preview import field_diff
from copyhold.manager.cli.console.rules.names import drift_of
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.client.planner.plan import Planner, plan
from copyhold.manager.client.planner.plan_report import Omission, PlannedTarget, PlanReport
from copyhold.manager.common.plan_memory import PlanMemory
from copyhold.manager.dryrun.layer import Layer
from copyhold.manager.dryrun.preview import Preview, preview_of
from copyhold.manager.dryrun.user_reads import UserReads
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Listing, Resource
from copyhold.manager.kube.published_settings import known_settings
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.pool import Renderer
from copyhold.manager.render.wire import WorkerLimits
from copyhold.policy.agenda.requests import handled_token
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.settings import assumed_settings

PLAN_SECONDS = 30.0
"""The time limit of a plan, with its wait. The users take turns, because each plan starts a process that renders."""

PLAN_BYTES = 128 * 2**20
"""The limit of a plan's sources and manifests, so that one tenant cannot exhaust the memory of the shared console."""

KEEP_SECONDS = 120.0
"""How long an open page keeps a plan while its rollout or its drift stands still."""


class ChangeEntry(NamedTuple):
    """What happens to one or more targets. Each of the `lines` starts with `+`, `-`, a space, or `@` for a field path."""

    verb: str
    kind: str
    name: str
    lines: tuple[str, ...]
    warning: str
    note: str


class Changes(NamedTuple):
    """Each change with the namespaces that get it, warnings and removals first. `gaps` say why some may be missing."""

    entries: list[tuple[ChangeEntry, list[str]]]
    gaps: list[str]


async def read_changes(page: Page, parent: Parent) -> Changes | None:
    """None unless a rollout is running, or the parent is cordoned."""
    progress = Progress.of(parent.status)
    if progress.phase is Phase.COMPLETE and not parent.cordoned:
        return None
    compared = handled_token(parent), drift_of(parent).get("message")
    version = f"{parent.generation} {progress.digests.rendered} {progress.updated} {compared}"
    load = partial(_read, page.viewer, parent, page.site.planning)
    try:
        return await page.viewer.cached((parent.uid, "changes"), load, version=version, seconds=KEEP_SECONDS)
    except Problem as problem:
        return Changes([], [str(problem)])


async def _read(viewer: Viewer, parent: Parent, turn: asyncio.Lock) -> Changes:
    omissions: list[Omission] = []
    try:
        async with asyncio.timeout(PLAN_SECONDS), viewer.planning, turn:
            report = await _plan(viewer, parent, omissions.append)
    except TimeoutError:
        return Changes([], [f"The plan takes more than {PLAN_SECONDS:.0f} seconds: run `copyhold plan {parent.argument}`."])
    except Invalid:
        if unlisted := [each for each in omissions if each.kind == f"{parent.kind.kind}.{parent.kind.group}"]:
            raise Forbidden(unlisted[0].message) from None  # the planner has not found the parent
        raise
    places: defaultdict[ChangeEntry, list[str]] = defaultdict(list)
    for target in report.targets:
        if target.outcome.count not in ("unchanged", "skipped"):
            places[_change(target.decision.key, target.outcome)].append(target.decision.key.namespace)
    gaps = [*map(str, filter(None, [report.problem])), *(f"{each.subject}{each.problem}" for each in report.problems)]
    gaps += [each.message for each in omissions if each.kind.startswith("Tenant.")]
    entries = sorted(places.items(), key=lambda entry: (not entry[0].warning, entry[0].verb != "remove", entry[0]))
    return Changes(entries, gaps)


async def _plan(viewer: Viewer, parent: Parent, omit: Callable[[Omission], None]) -> PlanReport:
    cluster = viewer.cluster
    namespace, published = await known_settings(cluster)
    settings = assumed_settings().with_flags(namespace=namespace, **published)
    reader = UserReads(_WithoutImpersonation(cluster))
    renderer = Renderer(limits=WorkerLimits.of(settings))
    schemas, preview = Schemas(cluster.get_raw), partial(_preview, reader)
    planner = Planner(reader, renderer, schemas, settings, preview, viewer.now(), omit=omit, memory=PlanMemory(PLAN_BYTES))
    try:
        return (await plan(planner, [f"{parent.kind.kind}/{parent.namespace}/{parent.name}"]))[0]
    finally:
        await renderer.close()


async def _preview(reader: ClusterReader, decision: Decision, owner: Owner) -> Preview:
    is_edit = decision.writes and decision.verb not in (Verb.CREATE, Verb.REMOVE, Verb.ORPHAN)
    live = await reader.get(resource_for(decision), decision.key.namespace, decision.key.name) if is_edit else None
    return preview_of(decision, owner, live)


def _change(key: Key, target: PlannedTarget) -> ChangeEntry:
    preview = target.preview
    lines = [line for each in preview.changes for line in field_diff(each.path, each.before, each.after)]
    lines += [line for path in preview.falls for line in (f"@ {path}", "  (removed, or returns to its default)")]
    lines += [line for path, owner in sorted(preview.taken.items()) for line in (f"@ {path}", f"  (set by {owner})")]
    warning = note = ""
    if not target.succeeds:
        warning = target.message or str(target.reason)
    elif target.deletes_data:
        warning = "Any data in the object is deleted."
    if preview.changes and all(each.before is None and each.after is None for each in preview.changes):
        note = "The values are hidden, because they may come from a Secret."
    elif target.verb == Verb.APPLY and target.succeeds and not lines:
        note = "Only Copyhold's labels and annotations change."
    return ChangeEntry(target.count, key.kind, key.name, tuple(lines), warning, note)


class _WithoutImpersonation(Layer):
    """Refuses each read as a ServiceAccount, so that `UserReads` repeats it as the user."""

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        if actor is not None:
            raise ImpersonationDenied("the console never impersonates")
        return await self._below.get(resource, namespace, name, metadata=metadata)

    async def list(
        self,
        resource: Resource,
        namespace: str = "",
        *,
        labels: str = "",
        fields: str = "",
        actor: Actor | None = None,
        metadata: bool = False,
    ) -> Listing:
        if actor is not None:
            raise ImpersonationDenied("the console never impersonates")
        return await self._below.list(resource, namespace, labels=labels, fields=fields, metadata=metadata)
