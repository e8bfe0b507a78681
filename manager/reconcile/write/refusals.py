"""Keeps a target that the API server always refuses from rewriting the parent's status at each retry.

A create is first recorded as pending, which takes two writes of the status. With the library, these would also trigger an
operator that reacts to status changes, in an endless loop.
"""

from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.common.pacing import gathered
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.reconcile.read.denials import Denials
from copyhold.manager.reconcile.write.transfer import planned_dry_run
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.state.records import pending_record, settle


async def skip_refused(cluster: Cluster, plan: Plan) -> tuple[Plan, list[tuple[str, Problem]]]:
    """Skip the first write to each target that was refused before, if a server-side dry run fails with the same message.

    Also returns these refusals with their units, for the back-off.
    """
    refusals: list[tuple[str, Problem]] = []
    all_failed_before = all(write.item.record is not None and not write.item.record.ok for write in plan.writes)
    if not plan.writes or not all_failed_before:
        return plan, refusals  # the status changes anyway, and another write may create what a refused target lacks
    denials = Denials()

    async def skip_if_refused(decision: Decision) -> Decision:
        record = decision.item.record
        if record is None or decision.metadata_only:
            return decision
        if pending_record(decision, plan.owner) is None:
            return decision  # this write is not recorded in advance, so it costs no write of the status
        if record.reason == Reason.UNAVAILABLE:
            return decision  # a dry run would hang too
        try:
            await planned_dry_run(cluster, plan.owner, decision)
        except Problem as problem:  # any other problem is reported by the write itself
            refusal = await denials.explain_write(cluster, problem, decision, plan.owner)
            is_same_refusal = isinstance(refusal, Blocked | Invalid) and settle(decision, plan.owner, refusal) == record
            if is_same_refusal:
                refusals.append((record.part, refusal))
                return Decision(decision.item, Verb.SKIP, record.reason, record.message)
        return decision

    writes = {decision.key: decision for decision in await gathered(map(skip_if_refused, plan.writes))}
    return plan.having(writes.get(decision.key, decision) for decision in plan.decisions), refusals
