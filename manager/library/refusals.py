"""Keeps a target that the API server always refuses from rewriting the owner's status at each call.

A create is first recorded as pending. That would trigger an operator that reacts to status changes, in an endless loop.
"""

import asyncio
from dataclasses import replace

from apis.problems import Blocked, Invalid, Problem
from manager.kube.interfaces import Cluster
from manager.reconcile.denials import Denials
from manager.reconcile.ssa import dry_run
from policy.plan.decide import Decision, Verb
from policy.plan.order import Plan
from policy.plan.records import announce, settle


async def skip_refused(cluster: Cluster, plan: Plan) -> Plan:
    """Skip the first write to each target that was refused before, if a server-side dry run fails with the same message."""
    if any(each.item.record is None or each.item.record.ok for each in plan.writes):
        return plan  # the status changes anyway, and this write may create what the refused target lacks
    denials = Denials()

    async def checked(decision: Decision) -> Decision:
        record = decision.item.record
        if record is None or decision.remark or announce(decision, plan.owner) is None:
            return decision
        try:
            await dry_run(cluster, plan.owner, decision)
        except Problem as problem:  # any other problem is reported by the write itself
            refusal = await denials.explain(cluster, problem)
            if isinstance(refusal, Blocked | Invalid) and settle(decision, plan.owner, refusal) == record:
                return Decision(decision.item, Verb.SKIP, record.reason, record.message)
        return decision

    return replace(plan, decisions=tuple(await asyncio.gather(*map(checked, plan.decisions)))) if plan.writes else plan
