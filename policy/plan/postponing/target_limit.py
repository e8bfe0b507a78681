"""Stops the new targets of a Tenant that has reached its limit. Existing targets are still updated and repaired."""

from copyhold.apis.advice import advised
from copyhold.apis.problems import Blocked, Problem
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.record_index import RecordIndex


def count_admitted(records: RecordIndex) -> int:
    """The number of a parent's targets that count towards the limit."""
    return sum(count for tally, count in records.counts.items() if tally.reason != Reason.TARGET_LIMIT_REACHED)


def new_targets(plan: Plan) -> list[Decision]:
    """The writes to targets that do not count yet. The object of another parent is not new, and must be able to move."""
    unshared = (write for write in plan.writes if not write.item.managed_by)
    return [write for write in unshared if write.item.record is None or write.item.record.reason == Reason.TARGET_LIMIT_REACHED]


def within_limit(plan: Plan, room: int, tenant: str, limit: int) -> Plan:
    """The plan with at most `room` new targets."""
    excess = {decision.key for decision in new_targets(plan)[room:]}
    if not excess:
        return plan
    message = advised(
        f"the TenantResources of Tenant {tenant} have reached the limit of {limit} targets",
        "remove targets from one of them, or ask an administrator to raise --max-tenant-targets",
    )
    return plan.having(
        decision.postponed(Reason.TARGET_LIMIT_REACHED, message) if decision.key in excess else decision
        for decision in plan.decisions
    )


def limit_problems(plan: Plan) -> list[tuple[str, Problem]]:
    """The units that must be retried, because no event shows that another parent has removed targets."""
    units = {decision.source.unit for decision in plan.decisions if decision.reason is Reason.TARGET_LIMIT_REACHED}
    return [(unit, Blocked(Reason.TARGET_LIMIT_REACHED, "")) for unit in sorted(units)]
