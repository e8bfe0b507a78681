"""Finds the subjects that the bindings in a plan gain and lose."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.reasons import Reason
from copyhold.manager.client.planner.plan_report import PlannedTarget
from copyhold.manager.client.planner.prediction import Prediction
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.plan.without_rendering import propose_outside
from copyhold.manager.reconcile.prune.subjects import judge_access
from copyhold.manager.reconcile.read.bindings import read_binding, read_subjects
from copyhold.manager.reconcile.read.plan_context import PlanRequest
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.plan.apply_body import has_merged
from copyhold.policy.plan.decision import Owner, Verb
from copyhold.policy.prune.access import AccessRule, Unfinished, is_unapplied
from copyhold.policy.ssa.merge_lists import own_entries
from copyhold.policy.write.write_options import list_member


async def with_subjects(reader: ClusterReader, owner: Owner, target: PlannedTarget) -> PlannedTarget:
    """The target with the subjects that its write changes. Raises the problems of reading."""
    decision = target.decision
    if not is_binding(decision.key) or not target.succeeds or decision.verb == Verb.ORPHAN:
        return target
    before = await read_binding(reader, owner, decision) if decision.item.live else None
    old = _grants(before or {})
    new = _grants(target.preview.result or {})
    if decision.verb == Verb.RELEASE and before is not None:
        if has_merged(decision):
            old = _grants(before | {"subjects": own_entries(before, list_member(decision, owner), ".subjects")})
        elif ".subjects" not in target.preview.falls:
            return target
    old_role, new_role = (text_at(each or {}, "roleRef", "name") for each in (before, target.preview.result))
    return replace(target, granted=_names(new - old), revoked=_names(old - new), old_role=old_role, new_role=new_role)


def _grants(binding: Manifest) -> set[tuple[str, str]]:
    """Each subject with its role."""
    subjects = binding.get("subjects")
    role = f"{text_at(binding, 'roleRef', 'kind')} {text_at(binding, 'roleRef', 'name')}"
    return {(_title(subject), role) for subject in subjects} if isinstance(subjects, list) else set()


def _title(subject: Manifest) -> str:
    name = "/".join(filter(None, (text_at(subject, "namespace"), text_at(subject, "name"))))
    return f"{text_at(subject, 'kind')} {name}"


def _names(grants: Iterable[tuple[str, str]]) -> tuple[str, ...]:
    return tuple(sorted(subject for subject, _ in grants))


async def with_revocations(prediction: Prediction, proposal: Proposal, targets: Sequence[PlannedTarget]) -> list[PlannedTarget]:
    """The targets, with the people whom the controller removes from a binding that it can neither apply nor delete."""
    staying = (target for target in targets if is_binding(target.decision.key) and not target.succeeds)
    bindings = [Unfinished(proposal.withheld.get(each.decision.key, each.decision), each.reason) for each in staying]
    bindings = [each for each in bindings if each.decision.item.known and _differs(each)]
    if not bindings or not prediction.parent.traits.has_groups:
        return list(targets)

    evidence = await prediction.evidence(proposal, targets, proposal.plan.having(()))
    evidence.inventory.records.update({record.key: record for each in bindings if (record := each.decision.item.record)})
    applies, why_reserved = evidence.applies, evidence.reservations.why_waiting
    rule = AccessRule(evidence.inventory, applies.replacements, prediction.now, applies.has_left, why_reserved)
    concerned = {binding.decision.key: binding for binding in bindings if rule.concerns(binding.decision)}
    plan_ctx = prediction.plan_ctx
    subjects = await read_subjects(plan_ctx.reader, evidence.owner, (binding.decision for binding in concerned.values()))
    verdicts, _ = await judge_access(plan_ctx, rule, concerned, subjects)
    ending = {key: tuple(sorted(map(str, verdict.ending))) for key, verdict in verdicts.items() if verdict.ending}
    return [
        replace(each, revoked=ending[key], old_role=subjects[key].role) if (key := each.decision.key) in ending else each
        for each in targets
    ]


def _differs(binding: Unfinished) -> bool:
    return binding.decision.item.desired is None or is_unapplied(binding.decision)


async def only_access(prediction: Prediction, rendered: Proposal, request: PlanRequest, blocked: Reason) -> Proposal:
    """The proposal for a parent that a dependency blocks. It still prunes outside its scope, and ends withdrawn access."""
    plan_ctx = prediction.plan_ctx
    bindings = rendered.plan.having(write for write in rendered.plan.writes if is_binding(write.key))
    subjects = await read_subjects(plan_ctx.reader, bindings.owner, bindings.removals)
    of_people = [each for each in bindings.removals if each.key in subjects and subjects[each.key].only_people]
    pruning = await propose_outside(plan_ctx, prediction.parent, prediction.records, request, of_people)
    pruned = {decision.key for decision in pruning.plan.decisions}
    writes = (write for write in bindings.decisions if write.key not in pruned)
    plan = rendered.plan.having((*pruning.plan.decisions, *(write.postponed(blocked) for write in writes)))
    return replace(rendered, plan=plan, prune_message=pruning.prune_message)
