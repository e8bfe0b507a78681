"""The outcome of one decision, from which the record of its target is updated."""

from copyhold.apis.problems import Conflict, Gone, Problem, Stale
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.restart.new_data import Write
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.state.records import settle


@value_class
class Outcome:
    """The result of one decision. If `record` is None, the record is dropped. `live` is the object in the response, if any."""

    decision: Decision
    record: Record | None
    problem: Problem | None = None
    live: Live | None = None
    wrote: bool = False
    write: Write | None = None  # with `policy.restart`: what a successful apply has done to the data
    orphan_digest: str = ""  # of an object that was orphaned; while it matches, the parent can manage the object again

    @property
    def stale(self) -> bool:
        """Whether the target changed concurrently, and must be read and planned again."""
        return isinstance(self.problem, Stale) and not isinstance(self.problem, Conflict)


def failure_outcome(owner: Owner, decision: Decision, problem: Problem) -> Outcome:
    """The outcome of a failed write. An unwanted target that no longer exists counts as pruned."""
    if isinstance(problem, Gone) and decision.item.desired is None:
        return Outcome(decision, None)
    return Outcome(decision, settle(decision, owner, problem), problem)


def unit_of(decision: Decision) -> str:
    """The unit or the part that renders the target of a decision, or that last rendered it."""
    source = decision.item.desired or decision.item.record
    return source.part if source is not None else WHOLE
