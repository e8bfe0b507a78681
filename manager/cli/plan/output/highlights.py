"""The sections at the start of a plan: deletions of data, changes of access, and the kinds that are left out."""

from collections.abc import Iterator, Sequence
from functools import partial
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.manager.cli.plan.order_risks import cause, remedy
from copyhold.manager.cli.plan.output.groups import Entry, grouped
from copyhold.manager.cli.plan.output.targets import STYLES, PlanLine, claim_lines, fails, is_written, row, subject_changes, when
from copyhold.manager.client.planner.plan_report import Claims, Omission, OrderRisk, PlannedTarget, PlanReport
from copyhold.policy.kube.contents import grants_access
from copyhold.policy.plan.decision import Verb
from copyhold.policy.wording.causes import with_place


class Highlight(NamedTuple):
    """A section, and the number of its objects or kinds."""

    size: int
    lines: list[PlanLine]


def highlights(
    reports: Sequence[PlanReport], omissions: Sequence[Omission], claims: Sequence[Claims], *, verbose: bool
) -> dict[str, Highlight]:
    """The sections that are not empty, by title. Each deletion of data is named, even in a group."""
    targets = [(report.parent, target) for report in reports for target in report.targets]
    risks = [_risk_line(report.parent, risk) for report in reports for risk in report.risks]
    deletions = [_entry(parent, target) for parent, target in targets if target.outcome.deletes_data]
    by_user = [line for in_namespace in claims for line in _namespace_lines(in_namespace)]
    access = [_entry(parent, target) for parent, target in targets if _changes_access(target)]
    data = [*risks, *by_user, *grouped(deletions, verbose=verbose, names_all=True)]
    sections = {
        "Deletions of data": Highlight(len(risks) + len(claims) + len(deletions), data),
        "Changes of access": Highlight(len(access), list(grouped(access, verbose=verbose))),
        "Kinds that are left out": Highlight(len(omissions), [_omission_line(omission) for omission in omissions]),
    }
    return {title: found for title, found in sections.items() if found.size}


def _entry(parent: Parent, target: PlannedTarget) -> Entry:
    return Entry(target.decision.key, partial(_target_lines, parent, target))


def _namespace_lines(claims: Claims) -> Iterator[PlanLine]:
    yield row("remove", f"Namespace {claims.namespace}, by --delete", "bold red")
    yield from claim_lines(claims)


def _changes_access(target: PlannedTarget) -> bool:
    if subject_changes(target):
        return True
    final, key = target.outcome, target.decision.key
    if not grants_access(key) or not is_written(final):
        return False
    if final.verb in (Verb.CREATE, Verb.REMOVE) or final.preview.recreated:
        return True
    ignored = ".metadata.annotations" if key.kind == "ClusterRole" else ".metadata"  # a label can aggregate a ClusterRole
    paths = (*(change.path for change in final.preview.changes), *final.preview.falls)
    return any(not path.startswith(ignored) for path in paths)


def _target_lines(parent: Parent, target: PlannedTarget, subject: str) -> Iterator[PlanLine]:
    final = target.outcome
    verb = "recreate" if final.preview.recreated else final.verb.lower()
    text = f"{subject}{when(target)}, by {parent}"
    if changes := subject_changes(target):
        text += f": {'; '.join(changes)}"
    if role := next((change for change in final.preview.changes if change.path == ".roleRef.name" and change.after), None):
        text += f"; the role changes from {role.before} to {role.after}"
    yield row(final.count if fails(final) else verb, text, "bold red" if final.deletes_data else STYLES[final.verb])
    yield from claim_lines(final.claims)


def _risk_line(parent: Parent, risk: OrderRisk) -> PlanLine:
    return row("at risk", f"{risk.key} {cause(risk)}, by {parent}: {remedy(parent, risk.order)}", "bold red")


def _omission_line(omission: Omission) -> PlanLine:
    text = with_place(omission.kind, omission.message)
    return row("error", f"{text} (this may hide changes)", "bold red") if omission.may_hide_changes else row("note", text, "dim")
