"""Predicts which old targets a reconcile would keep, from the previews of its applies. Health cannot be predicted."""

from collections.abc import Awaitable, Callable, Mapping, Sequence, Set
from dataclasses import replace
from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Conflict
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.client.planner.plan_report import PlannedTarget
from copyhold.manager.client.planner.waits import WAITS, PastWaits, waiting
from copyhold.manager.common.pacing import gathered
from copyhold.manager.reconcile.plan.orphan_groups import match_orphans
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.prune.evidence import gather, pass_gates
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.plan.changes import with_pending_change
from copyhold.policy.plan.decision import PRUNES, Decision, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.subjects import Replacements
from copyhold.policy.prune.confirmations import confirmed_records, delays
from copyhold.policy.prune.evidence import NO_APPLIES, Applies, Evidence, InventoryView
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.state.records import settle

Look = Callable[[Decision], Awaitable[PlannedTarget]]


@value_class
class Prediction:
    """One preview of a parent. Plan with `records`, and pass the proposal to `targets`."""

    plan_ctx: PlanContext
    parent: Parent
    records: RecordIndex  # before the reconcile
    unmatched: Mapping[Key, str]
    now: datetime
    staying: Set[Key] = frozenset()  # the wanted targets that the proposal leaves out

    @classmethod
    async def of(cls, plan_ctx: PlanContext, parent: Parent, stored: Mapping[Key, Record], now: datetime) -> Prediction:
        """Start from the stored records, after applying any change to Orphan and any confirmation."""
        matched, unmatched = await match_orphans(plan_ctx, parent, stored, now)
        records = RecordIndex({**stored, **matched})
        records.update(confirmed_records(parent, records))
        return cls(plan_ctx, parent, records, unmatched, now)

    async def targets(self, proposal: Proposal, preview: Look) -> tuple[list[PlannedTarget], list[str]]:
        """Preview all targets, and pass the removals through the gates. Also returns the messages about delayed deletions."""
        plan, plan_ctx, parent = proposal.plan, self.plan_ctx, self.parent
        targets = await gathered(preview(each) for each in plan.decisions if each.verb not in PRUNES)
        removals = plan.having(plan.removals)
        evidence = await self.evidence(proposal, targets, removals)
        judged = await pass_gates(plan_ctx, removals, evidence)
        targets += await gathered(map(preview, judged.plan.decisions))
        after = _after(targets, plan)
        if confirmed := confirmed_records(parent, after):  # the files have the annotation together with the change
            decisions = (
                replace(one, item=replace(one.item, record=confirmed.get(one.key, one.item.record))) for one in plan.decisions
            )
            return await self.targets(replace(proposal, plan=plan.having(decisions)), preview)
        return targets, [message for _, message in delays(parent, after)]

    async def with_waits(self, proposal: Proposal, targets: list[PlannedTarget], preview: Look) -> list[PlannedTarget]:
        """The result of `targets`, with the end and the result of each removal that waits."""
        unwanted = [target.decision for target in targets if target.decision.item.desired is None]
        skipped = {each.key: each for each in unwanted if each.verb == Verb.SKIP and each.reason in WAITS}
        if not skipped:
            return targets
        past = PastWaits()
        owner = proposal.plan.owner
        removals = proposal.plan.having(
            past.resumed(each, owner) for each in unwanted if (each.writes and each.item.live) or each.key in skipped
        )
        applies = [target for target in targets if target.decision.item.desired is not None]
        judged = await pass_gates(self.plan_ctx, removals, await self.evidence(proposal, applies, removals), past.gates)
        results = await gathered(preview(each) for each in judged.plan.decisions if each.key in skipped)
        later = {result.decision.key: result for result in results}
        return [
            waiting(target, past.found[key] or [WAITS[target.reason]], later[key])
            if (key := target.decision.key) in later
            else target
            for target in targets
        ]

    async def evidence(self, proposal: Proposal, targets: Sequence[PlannedTarget], removals: Plan) -> Evidence:
        """The evidence for these removals, after the previewed targets."""
        unapplied = _after(targets, proposal.plan)
        applies = self._applies(proposal, targets, unapplied)
        return await gather(self.plan_ctx, removals, self._inventory(proposal, unapplied), applies, self.now)

    def _inventory(self, proposal: Proposal, unapplied: RecordIndex) -> InventoryView:
        """The inventory after the applies. Only the changes that would fail remain unfinished."""
        absent = {decision.key for decision in proposal.plan.decisions if decision.reason in (Reason.ABSENT, Reason.REPLACED)}
        records = RecordIndex({key: replace(record, change=None) for key, record in self.records.items() if key not in absent})
        records.update(unapplied.failed)
        return InventoryView(self.parent, records, records.keys() - proposal.wanted - self.staying, self.unmatched)

    def _applies(self, proposal: Proposal, targets: Sequence[PlannedTarget], unapplied: RecordIndex) -> Applies:
        if not proposal.rendered:
            return NO_APPLIES
        refused = (target.decision.item.desired for target in targets if target.decision.key in unapplied.failed)
        return Applies(
            units=proposal.selection.units,
            has_left=departures(self.parent.intent(), self.plan_ctx.tenancy, self.plan_ctx.reserved),
            postponed=lambda _decision: False,  # the report shows the result of all waves
            replacements=Replacements((desired for desired in refused if desired and is_binding(desired.key)), unapplied),
        )


def _after(targets: Sequence[PlannedTarget], plan: Plan) -> RecordIndex:
    """The records of the targets that would fail or be skipped."""
    records = RecordIndex()
    for target in targets:
        decision, record = target.decision, target.decision.item.record
        problem = target.preview.problem or (Conflict("", target.preview.taken) if target.verb != decision.verb else None)
        unhealthy = record is not None and record.reason in (Reason.PROGRESSING, Reason.UNHEALTHY) and decision.source.policy.wait
        if not (unhealthy and decision.reason == Reason.UNCHANGED):
            record = (
                with_pending_change(decision, settle(decision, plan.owner, problem), plan)
                if problem or not decision.writes
                else None
            )
        if record is not None:
            records[decision.key] = record
    return records
