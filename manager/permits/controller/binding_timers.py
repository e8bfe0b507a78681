"""Creates and deletes the Jobs that end a permit's RoleBindings, with the controller's own permissions."""

import asyncio
import secrets
from collections.abc import Collection, Iterable
from contextlib import suppress
from dataclasses import field
from datetime import datetime

import orjson
import structlog

from copyhold.apis.intent import Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.resources import JOBS, QUOTAS, RBAC_RESOURCES
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.kube.conditions import cut
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.activation.binding_timers import (
    ALTERED,
    completion_deadline,
    is_timer_of,
    is_unaltered,
    new_timer,
    quota_obstacle,
    timed_bindings,
    timer_namespaces,
    timer_selector,
    untimed_note,
    with_owners,
)
from copyhold.policy.permits.activation.fail_safe import ttl_for

log = structlog.get_logger("copyhold")

WRITE_SECONDS = 3.0
"""How long a permit waits for the writes of its timers. A slow webhook for Jobs must not delay the access or its end."""

RETRY_DELAY = 10.0
"""Seconds until a timer is tried again after a temporary error. After a refusal, the next reconcile tries again."""

_LONGEST_ERROR = 300
_UNANSWERED = "the API server has not accepted the Job of its timer yet"


@value_class
class Timers:
    """`found` has the Job of each namespace, or why it has none. `unused` has the Jobs that must own nothing."""

    intent: Intent  # with the owner references
    bindings: frozenset[Key]
    found: dict[str, Manifest | str] = field(default_factory=dict)
    unused: tuple[Manifest, ...] = ()

    def recheck_in(self, now: datetime) -> float | None:
        """Seconds until a timer must be read or tried again. The TTL of a Job depends on the time of its completion."""
        deadlines = (completion_deadline(job) for job in self.found.values() if not isinstance(job, str))
        delays = [(each - now).total_seconds() for each in deadlines if each is not None and each > now]
        return min([*delays, *([RETRY_DELAY] if _UNANSWERED in self.found.values() else ())], default=None)


async def set_timers(ctx: ReconcileContext, state: ParentState, intent: Intent) -> Timers:
    """Find or create the timers of a permit, before its bindings are applied. Raises Unavailable if they cannot be read."""
    permit, until = state.parent, intent.gate.until if intent.gate else ""
    bindings = timed_bindings(intent, {key for key, record in state.records.items() if record.created})
    namespaces = sorted({key.namespace for key in bindings})
    try:
        existing, refusal = await _existing(ctx.cluster, permit, namespaces if until else ()), ""
    except Blocked as problem:  # without the list, each reconcile would create another Job
        existing, refusal = [], _refusal(problem)
    found: dict[str, Manifest | str] = dict.fromkeys(namespaces if until else (), refusal or _UNANSWERED)
    found |= {job["metadata"]["namespace"]: job for job in existing}

    async def set_one(namespace: str) -> None:
        found[namespace] = await _timer(ctx, permit, namespace, found[namespace], parse_time(until))

    with suppress(TimeoutError):  # an unfinished namespace keeps its Job, or stays unanswered
        async with asyncio.timeout(WRITE_SECONDS):
            await asyncio.gather(*map(set_one, () if refusal else found))

    known = ctx.scheduler.plan_context(permit).tenancy.namespaces
    jobs = {name: job for name, job in found.items() if not isinstance(job, str)}
    owners = {name: known[name] | {"apiVersion": "v1", "kind": "Namespace"} for name in namespaces if name in known} | jobs
    used = {job["metadata"]["uid"] for job in jobs.values()}
    unused = tuple(job for job in existing if job["metadata"]["uid"] not in used)
    return Timers(with_owners(intent, bindings, owners), bindings, found, unused)


async def _existing(cluster: Cluster, permit: Parent, namespaces: Iterable[str]) -> list[Manifest]:
    lists = await asyncio.gather(*(cluster.list(JOBS, name, labels=timer_selector(permit)) for name in namespaces))
    return [job for listing in lists for job in listing.items if is_timer_of(permit, job)]


async def _timer(ctx: ReconcileContext, permit: Parent, namespace: str, job: Manifest | str, until: datetime) -> Manifest | str:
    try:
        return await (_create(ctx, permit, namespace, until) if isinstance(job, str) else _adjust(ctx, permit, job, until))
    except (Blocked, Invalid) as problem:
        return _refusal(problem)
    except Problem:  # temporary
        return job


def _refusal(problem: Problem) -> str:
    return f"the Job of its timer is refused: {cut(str(problem), _LONGEST_ERROR)}"


async def _create(ctx: ReconcileContext, permit: Parent, namespace: str, until: datetime) -> Manifest | str:
    """A server-side dry run comes first, so that a Job that admission would alter is never created."""
    if obstacle := quota_obstacle((await ctx.cluster.list(QUOTAS, namespace)).items):
        return obstacle
    job = new_timer(permit, namespace, secrets.token_hex(3), until, ctx.clock.now())
    place = JOBS, namespace, job["metadata"]["name"], orjson.dumps(job)
    for dry_run in (True, False):
        applied = await ctx.cluster.apply(*place, manager=permit.manager, proof=permit.uid, dry_run=dry_run, metadata=False)
        if not is_unaltered(permit, applied.object, job["spec"]["ttlSecondsAfterFinished"]):
            return ALTERED
    return applied.object


async def _adjust(ctx: ReconcileContext, permit: Parent, job: Manifest, until: datetime) -> Manifest | str:
    ttl, place = ttl_for(job, until, ctx.clock.now()), (JOBS, job["metadata"]["namespace"], job["metadata"]["name"])
    if job["spec"].get("ttlSecondsAfterFinished") != ttl:
        await ctx.cluster.merge_patch(*place, {"spec": {"ttlSecondsAfterFinished": ttl}}, proof=permit.uid)
        if (patched := await ctx.cluster.get(*place)) is None:
            return _UNANSWERED
        job = patched
    return job if is_unaltered(permit, job, ttl) else ALTERED


async def finish_timers(ctx: ReconcileContext, state: ParentState, timers: Timers) -> str:
    """After the apply, delete the Jobs that own nothing any more. Returns the `untimed_note`. Raises Unavailable."""
    if all(record.ok for key, record in state.records.items() if key in timers.bindings):
        await _delete(ctx.cluster, state.parent, timers.unused)
    if timers.intent.gate is None or not timers.intent.gate.until:
        return ""
    live: dict[Key, Manifest] = {key: {} for key, record in state.records.items() if is_binding(key) and record.uid}
    for key in timers.bindings & live.keys():
        found = await ctx.cluster.get(RBAC_RESOURCES[key.kind], key.namespace, key.name, metadata=True)
        live[key] = (found or {}).get("metadata") or {}
    return untimed_note(timers.intent, live, timers.found, ctx.clock.now())


async def delete_timers(cluster: Cluster, permit: Parent) -> None:
    """Delete the timers of a permit that has ended or failed. Kubernetes then deletes a binding that only they own."""
    try:
        await _delete(cluster, permit, await _existing(cluster, permit, timer_namespaces(permit.status)))
    except Blocked:  # an installation without permissions for Jobs has no timers
        return
    except Problem as problem:
        _log_staying(permit, str(problem))


async def _delete(cluster: Cluster, permit: Parent, jobs: Collection[Manifest]) -> None:
    try:
        async with asyncio.timeout(WRITE_SECONDS):
            for metadata in (job["metadata"] for job in jobs):
                place = JOBS, metadata["namespace"], metadata["name"]
                await cluster.delete(*place, uid=metadata["uid"], resource_version="", proof=permit.uid)
    except (Problem, TimeoutError) as problem:
        _log_staying(permit, str(problem))


def _log_staying(permit: Parent, message: str) -> None:
    log.warning("timer not deleted, so it stays until the planned end", parent=str(permit), message=message)
