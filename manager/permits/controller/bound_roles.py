"""Watches the roles behind the grants of an Active permit, and resolves the grants again if one has changed."""

import asyncio

import structlog

from copyhold.apis.meta import RBAC, Manifest, Ref
from copyhold.apis.problems import Problem
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.manager.permits.snapshot.grants import resolve
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.permits.activation.widening import widen
from copyhold.policy.permits.permissions.roles import ROLES, Role, RoleKey, role_status
from copyhold.policy.permits.status.schedule import needs_revocation, seconds_left
from copyhold.policy.permits.status.transition import StatusChange
from copyhold.policy.plan.decision import Owner

log = structlog.get_logger("copyhold")

CHECK_SECONDS = 3.0
"""The time limit of a check, because a user may end the permit meanwhile. A check never lasts beyond the regular end."""

CHECK_RETRY_DELAY = 10.0


async def check_roles(ctx: ReconcileContext, state: ParentState, status: Manifest) -> StatusChange | None:
    """The status with the permissions that the permit has gained. None if the check must be repeated."""
    digests = {
        RoleKey(role["kind"], role.get("namespace", ""), role["name"]): role.get("rulesDigest")
        for role in status.get("roles") or ()
        if role["kind"] in ROLES
    }
    state.set_sources(Source(RBAC_RESOURCES[key.kind], key.namespace, key.name, "") for key in digests)
    permit, now = state.parent, ctx.clock.now()
    if not state.records or needs_revocation(permit.object, now):
        return StatusChange(status)
    try:
        async with asyncio.timeout(min(CHECK_SECONDS, seconds_left(permit.object, now) or CHECK_SECONDS)):
            changed = [str(key) for key, digest in digests.items() if await _has_changed(ctx.cluster, key, digest)]
            if not changed:
                return StatusChange(status)
            runner = Owner(permit.manager, permit.uid, next(iter(state.records.values())).account, temporary=True)
            targets = [_with_live_rules(target) for group in status["request"]["resources"] for target in group["targets"]]
            current, _ = await resolve(ctx.cluster, targets, actor_for(runner))
            return await asyncio.to_thread(widen, status, current, changed)
    except (TimeoutError, Problem) as problem:
        log.warning("the roles of a permit were not checked", permit=str(permit), message=str(problem) or "no response in time")
        return None


async def _has_changed(reader: ClusterReader, key: RoleKey, digest: str | None) -> bool:
    live = await reader.get(RBAC_RESOURCES[key.kind], key.namespace, key.name)
    return live is not None and role_status(key, {key: Role.of(live)})["rulesDigest"] != digest


def _with_live_rules(target: Manifest) -> Manifest:
    """An omitted field keeps its live value, so an edit of the permit's own role counts unless it was repaired."""
    return target | {"rules": None} if Ref.of(target).group == RBAC else target
