"""Checks the health of the targets that have `policy.wait`. A target is read again only after a watch event about it."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import cached_property
from itertools import islice

from apis.meta import Key, Manifest, older
from apis.problems import Forbidden, Problem, Unavailable
from apis.reasons import Reason
from apis.record import Record
from manager.common.pacing import gathered
from manager.reconcile.actions.outcome import Outcome
from manager.reconcile.context import ReconcileContext
from manager.reconcile.denials import Denials
from manager.reconcile.live import resource_of
from manager.reconcile.plan_context import PlanContext
from manager.reconcile.ssa import actor_for
from manager.reconcile.state import Checked, ParentState
from policy.health.rules import UNCHECKED, Health, judge, needs_check, predates_apply, with_health
from policy.plan.apply_condition import uses_now
from policy.plan.decide import Owner

POLL_PERIOD = 30.0
"""Seconds between two reads of unhealthy targets whose kind the controller may not watch."""


def poll_delay(ctx: ReconcileContext, state: ParentState) -> float | None:
    """The seconds until the next reconcile, if no watch will report that a target has become healthy."""
    kinds = {one.resource for one in state.records.counts if one.reason in (Reason.PROGRESSING, Reason.UNHEALTHY)}
    return POLL_PERIOD if state.health and kinds.intersection(ctx.scheduler.unwatched(state)) else None


class HealthChecks:
    """The checks that follow one execution of a plan, or that precede a wave."""

    def __init__(self, ctx: ReconcileContext, state: ParentState, owner: Owner) -> None:
        self._ctx, self._state, self._owner = ctx, state, owner
        self._due: dict[Key, tuple[Record, Checked]] = {}
        self._denials = Denials()

    @cached_property
    def _plan_ctx(self) -> PlanContext:
        return self._ctx.scheduler.plan_context(self._state.parent)

    def add(self, outcome: Outcome) -> None:
        """Set the known health on the record of a target. If it is outdated, the target is Progressing until `run` reads it."""
        state, key, desired, record = self._state, outcome.decision.key, outcome.decision.item.desired, outcome.record
        known = state.health.pop(key, None)
        if desired is None or record is None or not needs_check(desired, record):
            return
        if outcome.decision.item.live is None and not outcome.wrote:
            return  # it is deleted, and its condition does not let it be created again
        expression = desired.policy.ready_expr
        if known is None or outcome.wrote or known.expression != expression or not self._is_current(key, known):
            applied = outcome.live.version if outcome.wrote and outcome.live else known.applied if known else ""
            known = Checked("", expression, UNCHECKED, desired.write_options.secret, applied)
            self._due[key] = record, known
        self._put(record, known)

    def repeat(self, keys: Iterable[Key], *, trust_watch: bool) -> None:
        """Make `run` read the healthy targets among `keys` again, unless a trusted watch shows that they are unchanged.

        After one transient failure of such a read, the target keeps its health. Its wave would otherwise need another interval.
        """
        for key in keys:
            known, record = self._state.health.get(key), self._state.records[key]
            if known is not None and record.ok and not (trust_watch and self._is_current(key, known)):
                self._due[key] = record, known

    def _is_current(self, key: Key, known: Checked) -> bool:
        index = self._plan_ctx.index
        live = index.live(key) if index.synced(key.group, key.kind) else None
        unchanged = live is not None and (live.version == known.version or older(live.version, known.version))
        return unchanged and not uses_now(known.expression or "")

    def _put(self, record: Record, checked: Checked) -> None:
        self._state.health[record.key] = checked
        self._state.put(record.key, with_health(record, checked.health, secret=checked.secret))

    async def run(self) -> list[tuple[str, Problem]]:
        """Read and check the targets that are due. Returns the problems that need a retry, with their units."""
        failures: list[tuple[str, Problem]] = []
        # A nested reconcile may have checked or pruned a target in the meantime.
        due = (one for key, one in self._due.items() if self._state.health.get(key) is one[1])
        while part := list(islice(due, self._ctx.width)):
            bodies = await gathered(self._read(record) for record, _ in part)
            results = await self._evaluate(part, bodies)
            for (record, known), body in zip(part, bodies, strict=True):
                ready = results.get(record.key)
                if isinstance(ready, Problem) and ready.reason == Reason.UNAVAILABLE:
                    body = ready
                if isinstance(body, Problem):
                    failures.append((record.unit, body))
                    if isinstance(body, Unavailable) and known.version:
                        self._put(record, replace(known, version=""))
                        continue
                    version, health = "", Health(body.reason, f"{body} (policy.wait reads the target)")
                else:
                    version, health = body["metadata"]["resourceVersion"] if body else "", judge(record.key, body, ready)
                outdated = isinstance(body, dict) and predates_apply(record.key, body, known.applied)
                self._put(record, replace(known, version=version, health=health, outdated=outdated))
        return failures

    async def _read(self, record: Record) -> Manifest | Problem | None:
        cluster, key = self._ctx.cluster, record.key
        try:
            return await cluster.get(resource_of(record), key.namespace, key.name, actor=actor_for(self._owner))
        except Forbidden as problem:
            return await self._denials.explain(cluster, problem)
        except Problem as problem:
            return problem

    async def _evaluate(
        self, targets: list[tuple[Record, Checked]], bodies: list[Manifest | Problem | None]
    ) -> Mapping[Key, bool | Problem]:
        pairs = zip(targets, bodies, strict=True)
        asked = {one.key: (known.expression, body) for (one, known), body in pairs if known.expression and isinstance(body, dict)}
        if not asked:
            return {}
        return dict(zip(asked, await self._plan_ctx.renderer.readiness(list(asked.values()), self._ctx.clock.now()), strict=True))
