"""Replaces the controller's cache, queue, watches and render workers for one call of the library."""

from collections.abc import Callable, Iterable, Sequence
from datetime import datetime

from copyhold.apis.intent import Group
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.read.plan_context import Dependencies, PlanContext
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.render.pool import Renderer
from copyhold.policy.cel import conditions as apply_condition


class ConditionsOnly(Renderer):
    """Evaluates CEL in this process, within CEL's cost limit. The library renders nothing, so it starts no worker."""

    async def check(self, groups: Sequence[Group]) -> list[Invalid]:
        found = []
        for group in groups:
            for name, text in (("condition", group.policy.condition), ("ready_expr", group.policy.ready_expr)):
                try:
                    if text is not None:
                        apply_condition.check(text)
                except Invalid as problem:
                    found.append(problem.reworded(f"{group.place}.policy.{name}: {problem}"))
        return found

    async def _verdicts(self, op: str, items: Sequence[tuple[str, Manifest | None]], now: datetime) -> list[bool | Problem]:
        evaluate = apply_condition.is_ready if op == "readiness" else apply_condition.holds
        verdicts: list[bool | Problem] = []
        for text, live in items:
            try:
                verdicts.append(evaluate(text, live, now))
            except Problem as problem:
                verdicts.append(problem)
        return verdicts


@value_class
class SingleCall:
    """The `Scheduler` of one call. Nothing is watched, and the caller ensures that only one process writes."""

    context: PlanContext

    def plan_context(self, parent: Parent) -> PlanContext:
        return self.context

    def dependencies(self, parent: Parent) -> Dependencies:
        return {}, {}

    def latest(self, parent: Parent) -> Parent | None:
        return parent

    def holds(self, uid: str) -> bool:
        return True

    def grace(self, uid: str) -> float:
        return 0.0

    def urgent(self, parent: Parent, free: Callable[[str], bool]) -> frozenset[str]:
        return frozenset()

    def has_backlog(self, parent: Parent) -> bool:
        return False

    def watch(self, proposal: Proposal) -> None:
        pass

    def unwatched(self, state: ParentState) -> tuple[str, ...]:
        return ()

    def unwatched_sources(self, sources: Iterable[Source]) -> tuple[str, ...]:
        return ()

    def settled(self, state: ParentState, outcome: Outcome) -> None:
        pass
