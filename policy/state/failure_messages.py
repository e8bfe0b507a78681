"""The message that a record gets after a failed write: the cause, and a remedy that depends on who else writes the object."""

from copyhold.apis.advice import advised, prefixed
from copyhold.apis.problems import Conflict, Gone, Problem, Rejected, TooLarge
from copyhold.policy.plan.decision import Item, Owner
from copyhold.policy.plan.ownership.precedence import locks
from copyhold.policy.plan.ownership.provenance import deleted_parents
from copyhold.policy.plan.remedies import field_taken_remedy, left_behind_message
from copyhold.policy.ssa.payload import Desired

OTHER_CLIENTS = "fields of other clients may be the cause: correct them in the live object, or correct the target"


def failure_message(problem: Problem, item: Item, desired: Desired, owner: Owner) -> str:
    """The cause of a failed write, with its remedy."""
    if isinstance(problem, Gone) and problem.what == "namespace":
        return advised(str(problem), "create the namespace")
    if _may_be_due_to_clients(problem, item, owner):
        return advised(str(problem), OTHER_CLIENTS, "; ")
    if isinstance(problem, Conflict):
        return _conflict_message(problem, item, desired, owner)
    return problem.advice


def _may_be_due_to_clients(problem: Problem, item: Item, owner: Owner) -> bool:
    """Whether the server has rejected the merged object, and that object is open to other clients."""
    is_about_result = isinstance(problem, TooLarge) or (isinstance(problem, Rejected) and not problem.immutable)
    if not is_about_result or item.live is None:
        return False
    mine = item.live.held_by(owner.manager)
    return mine is None or mine.mark != "created" or not locks(mine, item.key)


def _conflict_message(problem: Conflict, item: Item, desired: Desired, owner: Owner) -> str:
    held = "; ".join(f"{field} is owned by field manager {manager!r}" for field, manager in sorted(problem.fields.items()))
    if blocking := _blocking_deleted_parents(problem, item, owner):
        return prefixed(f"{held}: ", left_behind_message(blocking, field_taken_remedy(desired, (), permit=False)))
    local = [hold.manager for hold in item.lower]
    return advised(held, field_taken_remedy(desired, problem.managers, permit=owner.temporary, local=local))


def _blocking_deleted_parents(problem: Conflict, item: Item, owner: Owner) -> set[str]:
    """The UIDs of the deleted parents whose field managers own a conflicting field."""
    if item.live is None or owner.temporary:
        return set()
    managers = problem.managers
    return {uid for uid in deleted_parents(item, item.live, owner) if any(manager.endswith(f"/{uid}") for manager in managers)}
