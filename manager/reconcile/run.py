"""The values that last for one reconcile, and the saving of its status. `ParentState` has what outlives a reconcile."""

from dataclasses import replace

from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.hooks import Hooks
from copyhold.manager.reconcile.interruption import Interruption
from copyhold.manager.reconcile.report.step import save_status, status_facts
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.policy.agenda.interruption import is_deleted
from copyhold.policy.prune.budget import interrupted_removals


@value_class
class Run:
    """One reconcile of one parent."""

    ctx: ReconcileContext
    state: ParentState
    hooks: Hooks
    interruption: Interruption
    request: str  # the token of the user's request to reconcile that it answers, if any

    async def save(
        self,
        *,
        parent_problem: Problem | None = None,
        cordoned: bool = False,
        working: bool = False,
        outside: frozenset[Key] = frozenset(),
    ) -> None:
        """Save the records together with a status.

        `parent_problem` blocks the whole parent, and `outside` has the targets that are pruned in spite of it.
        `working` means that the reconcile is not complete.
        """
        facts = status_facts(self.ctx, self.state)
        facts = replace(facts, parent_problem=parent_problem, cordoned=cordoned, working=working, outside=outside)
        await save_status(self.ctx, self.state, facts, self.hooks.report)

    async def save_progress(self) -> None:
        """Save during the steps. The response can show a newer spec before the watch does."""
        await self.save(working=True)
        self.interruption.see(self.state.inventory.after(self.state.parent))

    def answer_request(self) -> None:
        """All that a request asks for is done, so the next final status repeats its token."""
        if self.request:
            self.state.request.completed = self.request

    async def end_interrupted(self, parent_problem: Problem | None = None) -> Result:
        """End because the parent has changed, and requeue it.

        The status records that no spec is applied completely, unless a `parent_problem` has kept this one from being applied.
        """
        state = self.state
        state.note_interrupted()
        state.put_all(interrupted_removals(state.parent, state.records))

        cached = self.ctx.scheduler.latest(state.parent)
        last_response = state.inventory.after(state.parent)
        if not is_deleted(cached) and not is_deleted(last_response):
            await self.save(parent_problem=parent_problem, working=True)
        state.use_saved_parent()
        return Result({WHOLE: 0.0})
