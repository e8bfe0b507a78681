"""Formats a plan as text: the highlights, each parent, and a last line with the totals."""

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import partial

from copyhold.manager.cli.plan.order_risks import cause
from copyhold.manager.cli.plan.output.groups import MIN_GROUP, Entry, grouped, shortened
from copyhold.manager.cli.plan.output.highlights import highlights
from copyhold.manager.cli.plan.output.targets import PlanLine, is_written, row, target_lines, when
from copyhold.manager.client.planner.plan_report import (
    COUNTS,
    Claims,
    Omission,
    PlannedTarget,
    PlanReport,
    PlanState,
    is_settled,
    is_unchanged,
)
from copyhold.manager.common.frontends import plain
from copyhold.policy.wording.causes import with_place
from copyhold.policy.wording.lists import counted, some

STATES = {PlanState.DELETING: "deleting", PlanState.CORDONED: "cordoned", PlanState.HELD: "blocked"}
WORDS = {word: f"to {word}" for word in COUNTS[:6]} | {"conflict": "in conflict"}
LATER_WORDS = WORDS | {"failed": "to fail"}
WAVE_NAMES = 10
"""The maximum number of namespaces that are shown for a wave."""
REMARKS = 3
"""The maximum number of warnings and notes in the line of an unchanged parent."""
OFFLINE = "This plan reads no cluster, only the files. To plan against a cluster, add --context NAME."
"""The first line of a plan that knows only the files."""


def lines(
    reports: Sequence[PlanReport],
    omissions: Sequence[Omission] = (),
    claims: Sequence[Claims] = (),
    *,
    offline: bool = False,
    verbose: bool = False,
) -> Iterator[PlanLine]:
    """Format the reports as lines of text. Unchanged targets are only counted, and equal ones are grouped unless `verbose`."""
    for title, section in highlights(reports, omissions, claims, verbose=verbose).items():
        yield PlanLine(title, "bold")
        yield from section.lines
        yield PlanLine("")
    for report in reports:
        yield from parent_lines(report, offline=offline, verbose=verbose)
    yield total(reports, omissions, claims, offline=offline)


def _no_changes(*, offline: bool) -> str:
    return "no changes to the objects in the files" if offline else "nothing to do"


def parent_lines(report: PlanReport, *, offline: bool, verbose: bool) -> Iterator[PlanLine]:
    """The lines of one parent."""
    if is_unchanged(report):
        yield _unchanged_line(report, _no_changes(offline=offline))
        return
    yield PlanLine(plain(_title(report)), "bold")
    if report.problem is not None:
        yield row("blocked", f"{report.problem.reason}: {report.problem}", "bold red")
    yield from _failure_lines(report, verbose=verbose)
    for risk in report.risks:
        yield row("at risk", f"{risk.key} is deleted {cause(risk)}", "bold red")
    shown = (target for target in report.targets if target.count != "unchanged" or not is_settled(target))
    yield from grouped([Entry(target.decision.key, partial(target_lines, target)) for target in shown], verbose=verbose)
    for wave in report.waves:
        remarks = (f"stage {wave.stage}" if wave.stage else "", "needs a promotion" if wave.promotion else "")
        stage = f" ({', '.join(filter(None, remarks))})" if any(remarks) else ""
        yield row(f"wave {wave.number}", f"{some(wave.units, WAVE_NAMES)}{stage}", "cyan")
    for note in report.notes:
        yield row("note", note, "dim")
    for warning in report.warnings:
        yield row("warning", warning, "yellow")


def _failure_lines(report: PlanReport, *, verbose: bool) -> Iterator[PlanLine]:
    places: dict[str, list[str]] = {}  # by message
    for failure in report.problems:
        message = f"{with_place(failure.source, str(failure.problem))} ({failure.problem.reason})"
        places.setdefault(message, []).append(failure.subject)
    for message, subjects in places.items():
        if verbose or len(subjects) < MIN_GROUP:
            yield from (row("failed", f"{subject}{message}", "bold red") for subject in subjects)
        else:
            yield row("failed", f"{len(subjects)} times: {message}", "bold red")
            yield row("", shortened([subject.removesuffix(": ") for subject in subjects]), "bold red")


def _title(report: PlanReport) -> str:
    account = f", as {report.account}" if report.account else ""
    state = "" if report.standing == PlanState.PLANNED else f" ({STATES[report.standing]})"
    return f"{report.parent}{account}{state}"


def _unchanged_line(report: PlanReport, verdict: str) -> PlanLine:
    skipped = Counter(target.reason for target in report.targets if target.count == "skipped")
    remarks = [*(f"warning: {warning}" for warning in report.warnings), *(f"note: {note}" for note in report.notes)]
    parts = [verdict, *(f"{number} skipped ({reason})" for reason, number in skipped.items()), *remarks[:REMARKS]]
    if len(remarks) > REMARKS:
        parts.append(f"{len(remarks) - REMARKS} more in -o yaml")
    return PlanLine(plain(f"{_title(report)}: {'; '.join(parts)}"), "yellow" if report.warnings else "dim")


def total(reports: Sequence[PlanReport], omissions: Sequence[Omission], claims: Sequence[Claims], *, offline: bool) -> PlanLine:
    """The line with the totals. A waiting target is counted by its outcome."""
    targets = [target for report in reports for target in report.targets]
    parts = [part for word in COUNTS for part in _counts(word, targets)]
    if bindings := sum(bool(target.granted or target.revoked) and not is_written(target) for target in targets):
        parts.append(f"access changes in {counted(bindings, 'binding')}")
    contents = [*claims, *filter(None, (target.outcome.claims for target in targets))]
    if lost := sum(len(content.names) for content in contents):
        parts.append(f"{counted(lost, 'claim')} deleted with a namespace")
    if unknown := sum(bool(content.unknown) for content in contents):
        parts.append(f"unknown claims in {counted(unknown, 'deleted namespace')}")
    if risks := sum(len(report.risks) for report in reports):
        parts.append(f"{risks} at risk")
    if blocked := sum(report.problem is not None for report in reports):
        parts.append(f"{counted(blocked, 'parent')} blocked")
    if problems := sum(len(report.problems) for report in reports):
        parts.append(counted(problems, "render error"))
    if any(omission.may_hide_changes for omission in omissions):
        parts.append("the plan is incomplete")
    return PlanLine(plain(", ".join(parts)) or _no_changes(offline=offline), "bold")


def _counts(word: str, targets: Sequence[PlannedTarget]) -> Iterator[str]:
    matching = [target for target in targets if target.outcome.count == word]
    ends = [when(target) for target in matching if target.later]
    if number := len(matching) - len(ends):
        yield f"{number} {WORDS.get(word, word)}"
    if ends:
        end = ends[0] if len(set(ends)) == 1 else " later"
        yield f"{len(ends)} {LATER_WORDS.get(word, word)}{end}"
