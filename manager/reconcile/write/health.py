"""Checks the health of the targets that have `policy.wait`. A target is read again only after a watch event about it.

`add` takes the outcome of each decision, and reuses the last check if the target is unchanged. `run` then reads the others,
evaluates their `readyExpr` if they have one, and sets the health on their records.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import cached_property
from itertools import islice

from copyhold.apis.meta import Key, Manifest, older
from copyhold.apis.problems import Forbidden, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.common.pacing import gathered
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.denials import Denials
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import Checked, ParentState
from copyhold.policy.cel.conditions import uses_now
from copyhold.policy.health.rules import UNCHECKED, Health, judge, needs_check, predates_apply, with_health
from copyhold.policy.plan.decision import Owner

POLL_PERIOD = 30.0
"""Seconds between two reads of unhealthy targets whose kind the controller may not watch."""


def poll_delay(ctx: ReconcileContext, state: ParentState) -> float | None:
    """The seconds until the next reconcile, if no watch will report that a target has become healthy."""
    kinds = {tally.resource for tally in state.records.counts if tally.reason in (Reason.PROGRESSING, Reason.UNHEALTHY)}
    return POLL_PERIOD if state.health and kinds.intersection(ctx.scheduler.unwatched(state)) else None


class HealthChecks:
    """The checks that follow one execution of a plan, or that precede a wave."""

    def __init__(self, ctx: ReconcileContext, state: ParentState, owner: Owner) -> None:
        self._ctx = ctx
        self._state = state
        self._owner = owner
        self._due: dict[Key, tuple[Record, Checked]] = {}  # the targets that `run` reads
        self._denials = Denials()

    @cached_property
    def _plan_ctx(self) -> PlanContext:
        return self._ctx.scheduler.plan_context(self._state.parent)

    def add(self, outcome: Outcome) -> None:
        """Set the last check on the record of a target, if it still holds. Otherwise the target is Progressing until `run`."""
        state = self._state
        key = outcome.decision.key
        desired = outcome.decision.item.desired
        record = outcome.record

        last_check = state.health.pop(key, None)
        if desired is None or record is None or not needs_check(desired, record):
            return
        if outcome.decision.item.live is None and not outcome.wrote:
            return  # it is deleted, and its condition does not let it be created again

        expression = desired.policy.ready_expr
        if last_check is not None and not outcome.wrote:
            is_reusable = last_check.expression == expression and self._is_current(key, last_check)
            if is_reusable:
                self._put(record, last_check)
                return

        applied_version = last_check.applied if last_check else ""
        if outcome.wrote and outcome.live:
            applied_version = outcome.live.version
        unchecked = Checked("", expression, UNCHECKED, desired.write_options.secret, applied_version)
        self._due[key] = record, unchecked
        self._put(record, unchecked)

    def repeat(self, keys: Iterable[Key], *, trust_watch: bool) -> None:
        """Make `run` read the healthy targets among `keys` again, unless a trusted watch shows that they are unchanged.

        After one transient failure of such a read, the target keeps its health. Otherwise its wave would have to wait for the
        interval between two waves again.
        """
        for key in keys:
            last_check = self._state.health.get(key)
            record = self._state.records[key]
            if last_check is None or not record.ok:
                continue
            if not (trust_watch and self._is_current(key, last_check)):
                self._due[key] = record, last_check

    def _is_current(self, key: Key, last_check: Checked) -> bool:
        """Whether a check still holds: the watch has seen no newer version, and the expression does not depend on the time."""
        index = self._plan_ctx.index
        live = index.live(key) if index.synced(key.group, key.kind) else None
        unchanged = live is not None and (live.version == last_check.version or older(live.version, last_check.version))
        return unchanged and not uses_now(last_check.expression or "")

    def _put(self, record: Record, checked: Checked) -> None:
        self._state.health[record.key] = checked
        self._state.put(record.key, with_health(record, checked.health, secret=checked.secret))

    async def run(self) -> list[tuple[str, Problem]]:
        """Read and check the targets that are due. Returns the problems that need a retry, each with its unit or part."""
        failures: list[tuple[str, Problem]] = []
        due = iter(self._due.values())
        while chunk := list(islice(due, self._ctx.settings.width)):
            bodies = await gathered(self._read(record) for record, _ in chunk)
            results = await self._evaluate(chunk, bodies)
            for (record, last_check), body in zip(chunk, bodies, strict=True):
                if self._state.health.get(record.key) is not last_check:
                    continue  # an urgent batch has applied or checked the target in the meantime
                ready = results.get(record.key)
                if isinstance(ready, Problem) and ready.reason == Reason.UNAVAILABLE:  # retry it like a failed read
                    body = ready
                if isinstance(body, Problem):
                    failures.append((record.part, body))
                    self._put(record, _after_failure(last_check, body))
                else:
                    self._put(record, _after_read(record.key, last_check, body, ready))
        return failures

    async def _read(self, record: Record) -> Manifest | Problem | None:
        cluster = self._ctx.cluster
        key = record.key
        try:
            return await cluster.get(resource_of(record), key.namespace, key.name, actor=actor_for(self._owner))
        except Forbidden as problem:
            return await self._denials.explain(cluster, problem, self._owner.argument)
        except Problem as problem:
            return problem

    async def _evaluate(
        self, targets: list[tuple[Record, Checked]], bodies: list[Manifest | Problem | None]
    ) -> Mapping[Key, bool | Problem]:
        """The result of the expression of each target that has one, and that could be read."""
        asked = {}
        for (record, last_check), body in zip(targets, bodies, strict=True):
            if last_check.expression and isinstance(body, dict):
                asked[record.key] = last_check.expression, body
        if not asked:
            return {}

        results = await self._plan_ctx.renderer.readiness(list(asked.values()), self._ctx.clock.now())
        return dict(zip(asked, results, strict=True))


def _after_failure(last_check: Checked, problem: Problem) -> Checked:
    """The result of a check that failed. A target keeps its health through one transient failure."""
    if isinstance(problem, Unavailable) and last_check.version:
        return replace(last_check, version="")
    health = Health(problem.reason, f"{problem} (policy.wait reads the target)")
    return replace(last_check, version="", health=health, outdated=False)


def _after_read(key: Key, last_check: Checked, body: Manifest | None, ready: bool | Problem | None) -> Checked:
    version = body["metadata"]["resourceVersion"] if body else ""
    health = judge(key, body, ready)
    outdated = isinstance(body, dict) and predates_apply(key, body, last_check.applied)
    return replace(last_check, version=version, health=health, outdated=outdated)
