"""Adds the targets that Kubernetes deletes to a plan with `--delete`. No policy, cordon or wait of a parent keeps them."""

from collections.abc import Mapping
from dataclasses import replace

from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.client.planner.plan_report import PlannedTarget, PlanReport
from copyhold.manager.dryrun.deletions import Deletions
from copyhold.manager.dryrun.preview import Preview
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.policy.plan.decision import Decision, Item, Verb


def with_deleted_targets(report: PlanReport, records: Mapping[Key, Record], reader: ClusterReader) -> PlanReport:
    """The report with a removal for each existing target that `--delete` names, or whose namespace it deletes."""
    if not isinstance(reader, Deletions):
        return report
    deleted = {key: record for key, record in records.items() if record.uid and not record.gone and reader.deletes(key)}
    removals = (
        deleted_target(deleted[key], with_namespace=reader.deletes(Key("", "Namespace", "", key.namespace)))
        for key in sorted(deleted)
    )
    others = (each for each in report.targets if not reader.deletes(each.decision.key))
    returning = (_creation(each) for each in report.targets if reader.deletes(each.decision.key) and _returns(each.decision))
    notes = report.notes
    template = report.parent.template
    if template is not None and reader.deletes(template.key) and not report.parent.deleting:
        notes += (f"{template.key} cannot be deleted while this instance uses it: delete the instance first",)
    return replace(report, targets=(*removals, *returning, *others), notes=notes)


def _returns(decision: Decision) -> bool:
    """Whether the parent creates the target after its deletion. A deleted namespace or parent is planned as terminating."""
    item = decision.item
    is_wanted = item.desired is not None and not item.desired.own_unit and not item.namespace_terminating
    return decision.verb == Verb.CREATE or (is_wanted and decision.reason == Reason.TERMINATING)


def _creation(target: PlannedTarget) -> PlannedTarget:
    """The dry run does not count, because the object still exists on the server."""
    decision = replace(target.decision, verb=Verb.CREATE, reason=Reason.MISSING, message="after its deletion")
    return replace(target, decision=decision, preview=Preview())


def deleted_target(record: Record, *, with_namespace: bool) -> PlannedTarget:
    """A deletion that the parent does not send."""
    key = record.key
    message = f"Kubernetes deletes it with namespace {key.namespace}" if with_namespace else "it is deleted by --delete"
    decision = Decision(Item(key, None, None, record), Verb.REMOVE, Reason.TERMINATING, message, created=record.created)
    return PlannedTarget(decision, Preview())
