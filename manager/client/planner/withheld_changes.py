"""Finds the applies that a false condition or a cordoned namespace holds back."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace

from copyhold.apis.reasons import Reason
from copyhold.manager.client.planner.plan_report import PlannedTarget
from copyhold.manager.client.planner.prediction import Look
from copyhold.manager.client.planner.waits import WAITS, waiting
from copyhold.manager.common.pacing import gathered
from copyhold.manager.dryrun.preview import changes
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Owner, Verb


async def with_withheld_changes(
    targets: Sequence[PlannedTarget], owner: Owner, look: Look, plan_again: Callable[[], Awaitable[Proposal]]
) -> list[PlannedTarget]:
    """The targets with these applies. A field that differs between two renderings is generated, and is no change."""
    withheld = [target.decision for target in targets if _is_withheld(target.decision)]
    previews = await gathered(look(_unconditional(decision, owner)) for decision in withheld)
    later = {target.decision.key: target for target in previews if target.succeeds}
    if any(target.preview.changes for target in later.values()):
        for second in (await plan_again()).plan.decisions:
            if second.key in later:
                later[second.key] = await _without_generated(later[second.key], second, owner, look)

    later = {key: target for key, target in later.items() if target.verb == Verb.CREATE or target.preview.changes}
    return [
        waiting(target, [WAITS[target.decision.reason]], later[key]) if (key := target.decision.key) in later else target
        for target in targets
    ]


def _is_withheld(decision: Decision) -> bool:
    item = decision.item
    is_unmet = decision.reason == Reason.CONDITION_NOT_MET and item.condition is False and not decision.writes
    return item.desired is not None and (is_unmet or decision.reason == Reason.NAMESPACE_CORDONED)


def _unconditional(decision: Decision, owner: Owner) -> Decision:
    return decide(replace(decision.item, condition=True), owner)


async def _without_generated(first: PlannedTarget, second: Decision, owner: Owner, look: Look) -> PlannedTarget:
    one, other = first.decision.item.desired, second.item.desired
    if one is None or other is None or one.digest == other.digest or not first.preview.changes:
        return first
    repeated = await look(_unconditional(second, owner))
    generated = {change.path for change in changes(first.preview.result, repeated.preview.result)}
    edits = tuple(change for change in first.preview.changes if change.path not in generated)
    return replace(first, preview=replace(first.preview, changes=edits))
