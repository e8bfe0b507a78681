"""Checks the health of the targets that have `policy.wait`. A target is read again only after a watch event about it."""

from collections.abc import Mapping
from functools import cached_property
from itertools import islice

from apis.meta import Key, Manifest, older
from apis.problems import Forbidden, Problem
from apis.reasons import Reason
from apis.record import Record
from manager.pacing import gathered
from manager.reconcile.context import ReconcileContext
from manager.reconcile.denials import Denials
from manager.reconcile.executor import Outcome
from manager.reconcile.live import resource_of
from manager.reconcile.plan_context import PlanContext
from manager.reconcile.ssa import actor_for
from manager.reconcile.state import Checked, ParentState
from policy.plan.apply_condition import uses_now
from policy.plan.decide import Owner
from policy.plan.health import UNCHECKED, Health, judge, needs_check, with_health
from policy.ssa.payload import Desired

POLL_PERIOD = 30.0
"""Seconds between two reads of unhealthy targets whose kind the controller may not watch."""


def poll_delay(ctx: ReconcileContext, state: ParentState) -> float | None:
    """When to reconcile the parent again, if no watch will report that a target has become healthy."""
    kinds = {one.resource for one in state.records.counts if one.reason in (Reason.PROGRESSING, Reason.UNHEALTHY)}
    return POLL_PERIOD if state.health and kinds.intersection(ctx.scheduler.unwatched(state)) else None


class HealthChecks:
    """The checks that follow one execution of a plan."""

    def __init__(self, ctx: ReconcileContext, state: ParentState, owner: Owner) -> None:
        self._ctx, self._state, self._owner = ctx, state, owner
        self._due: dict[Key, tuple[Desired, Record, Checked]] = {}
        self._denials = Denials()

    @cached_property
    def _plan_ctx(self) -> PlanContext:
        return self._ctx.scheduler.plan_context(self._state.parent)

    def add(self, outcome: Outcome) -> None:
        """Give a settled target its known health. If that is outdated, the target is Progressing until `run` has read it."""
        state, key, desired, record = self._state, outcome.decision.key, outcome.decision.item.desired, outcome.record
        known = state.health.pop(key, None)
        if desired is None or record is None or not needs_check(desired, record):
            return
        if outcome.decision.item.live is None and not outcome.wrote:
            return  # it is deleted, and its condition does not let it be created again
        if known is None or outcome.wrote or not self._is_current(known, desired):
            known = Checked("", desired.policy.ready_expr, UNCHECKED)
            self._due[key] = desired, record, known
        self._put(desired, record, known)

    def _is_current(self, known: Checked, desired: Desired) -> bool:
        key, index = desired.key, self._plan_ctx.index
        live = index.live(key) if index.synced(key.group, key.kind) else None
        same = known.expression == desired.policy.ready_expr and not uses_now(known.expression or "")
        return same and live is not None and (live.version == known.version or older(live.version, known.version))

    def _put(self, desired: Desired, record: Record, checked: Checked) -> None:
        self._state.health[desired.key] = checked
        self._state.put(desired.key, with_health(record, checked.health, secret=desired.write_options.secret))

    async def run(self) -> list[tuple[str, Problem]]:
        """Read and judge the targets that are due. Returns the problems that need a retry, with their units."""
        failures: list[tuple[str, Problem]] = []
        # A nested reconcile may have checked or pruned a target in the meantime.
        due = (one for key, one in self._due.items() if self._state.health.get(key) is one[2])
        while part := list(islice(due, self._ctx.width)):
            bodies = await gathered(self._read(desired) for desired, _, _ in part)
            results = await self._evaluate([desired for desired, _, _ in part], bodies)
            for (desired, record, _), body in zip(part, bodies, strict=True):
                ready = results.get(desired.key)
                if isinstance(ready, Problem) and ready.reason == Reason.UNAVAILABLE:
                    body = ready
                if isinstance(body, Problem):
                    failures.append((desired.unit, body))
                    version, health = "", Health(body.reason, f"{body} (policy.wait reads the target)")
                else:
                    version, health = body["metadata"]["resourceVersion"] if body else "", judge(desired.key, body, ready)
                self._put(desired, record, Checked(version, desired.policy.ready_expr, health))
        return failures

    async def _read(self, desired: Desired) -> Manifest | Problem | None:
        cluster, key = self._ctx.cluster, desired.key
        try:
            return await cluster.get(resource_of(desired), key.namespace, key.name, actor=actor_for(self._owner))
        except Forbidden as problem:
            return await self._denials.explain(cluster, problem)
        except Problem as problem:
            return problem

    async def _evaluate(self, targets: list[Desired], bodies: list[Manifest | Problem | None]) -> Mapping[Key, bool | Problem]:
        pairs = zip(targets, bodies, strict=True)
        asked = {
            one.key: (one.policy.ready_expr, body) for one, body in pairs if one.policy.ready_expr and isinstance(body, dict)
        }
        if not asked:
            return {}
        return dict(zip(asked, await self._plan_ctx.renderer.readiness(list(asked.values()), self._ctx.clock.now()), strict=True))
