"""Formats the report of `copyhold status` for a terminal of 100 columns."""

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from textwrap import wrap

from copyhold.manager.cli.status.report import Report
from copyhold.manager.client.overview.controller_health import ControllerHealth, Health
from copyhold.manager.client.overview.namespace_view import NamespaceView
from copyhold.manager.common.frontends import plain
from copyhold.manager.transport.agent import VERSION
from copyhold.policy.findings.coverage import Coverage
from copyhold.policy.findings.finding import Finding, Urgency
from copyhold.policy.kube.timestamps import span
from copyhold.policy.report.failure_parts import Failure
from copyhold.policy.wording.lists import counted, some

WIDTH = 100
DETAIL_LINES = 3
NAMESPACES = 5

Line = tuple[str, str]
"""A text and its style."""

_STYLES = {Urgency.ACCESS: "bold red", Urgency.FAILED: "bold red", Urgency.WAITING: "bold yellow", Urgency.NOTE: "bold"}
_INDENT = " " * 9
_QUOTE = f"{_INDENT}| "  # the bar keeps a user's text from imitating a command


def lines(report: Report, *, whole: bool) -> Iterator[Line]:
    """The lines of a report. Unless it is `whole`, long details and lists are shortened. A headline never is."""
    yield from _controller(report.controller)
    counts = ", ".join(counted(count, noun) for noun, count in report.checked.items() if count)
    yield f"Checked: {counts or 'no objects'}", ""
    for only in sorted({omission.only for omission in report.omissions}):
        kinds = ", ".join(sorted({omission.kind.kind for omission in report.omissions if omission.only == only}))
        place = f" outside namespace {only}" if only else ""
        yield from _wrapped(f"Left out, because you may not list them{place}: {kinds}", "yellow", first="")
    if report.findings and (gaps := _unlisted(report)):
        yield from _wrapped(f"Not checked: {', and '.join(gaps)}.", "yellow", first="")
    if report.namespace is not None:
        yield from _namespace(report.namespace, report.coverages)
    for finding in report.findings:
        yield "", ""
        yield from _finding(finding, report.now, whole=whole)
    if not report.findings and report.controller.health is not Health.DOWN:
        yield from _without_findings(report)


def _unlisted(report: Report) -> list[str]:
    """The gaps in other kinds than Copyhold's. A user who may not list even those is told so already."""
    gaps = {
        "the targets of deleted parents, in the kinds that you cannot list": report.may_miss_data,
        "whether roles or Applications need a step of the upgrade": report.may_miss_upgrade,
    }
    return [] if report.omissions else [text for text, is_gap in gaps.items() if is_gap]


def _without_findings(report: Report) -> Iterator[Line]:
    unchecked = []
    if report.controller.health is Health.UNKNOWN:
        unchecked.append("whether the controller runs")
    if report.omissions:
        unchecked.append("the objects that you may not list")
    unchecked += _unlisted(report)
    if report.namespace is not None and report.namespace.gap:
        unchecked.append("which parents select the namespace")
    if unfinished := sum(each.is_open for each in report.coverages):
        yield f"No findings, but the namespace may lack the targets of {counted(unfinished, 'parent')}.", "yellow"
    elif unchecked:
        yield from _wrapped(f"No findings, but not checked: {', and '.join(unchecked)}.", "yellow", first="")
    else:
        yield "Nothing needs attention.", "green"


def _namespace(view: NamespaceView, coverages: Sequence[Coverage]) -> Iterator[Line]:
    if view.gap:
        yield from _wrapped(f"Not checked: which parents select the namespace, because {view.gap}.", "yellow", first="")
        return
    membership = "" if view.world.unknown else f", of Tenant {view.tenant}" if view.tenant else ", of no Tenant"
    yield "", ""
    yield from _wrapped(f"Namespace {view.name}{membership}", "bold", first="")
    if view.note:
        yield from _wrapped(f"Note: {view.note}.", "yellow", first="  ", others="  ")
    for each in coverages:
        yield from _wrapped(str(each.parent), "yellow" if each.is_open else "", first=f"  {each.service:14}")
        bar = f"{' ' * 16}| "
        yield from _wrapped(each.text, "dim", first=bar, others=bar)
    if not coverages:
        yield "  No parent that you may read concerns it.", ""


def _controller(controller: ControllerHealth) -> Iterator[Line]:
    health = "health unknown" if controller.health is Health.UNKNOWN else controller.health
    version = f"version {controller.version or 'unknown'}"
    if controller.version not in ("", VERSION):
        version += f" (this command has {VERSION})"
    is_down = controller.health is Health.DOWN
    yield from _wrapped(f"Controller: {health} ({controller.detail}), {version}", "bold red" if is_down else "", first="")
    if is_down:
        yield from _wrapped("Nothing is applied or revoked, and the findings may be outdated.", "")
        yield from _command(controller.command)


def _finding(finding: Finding, now: datetime, *, whole: bool) -> Iterator[Line]:
    age = f", for {span(max(now - finding.since, timedelta()))}" if finding.since else ""
    yield from _wrapped(f"{finding.subject}{age}", _STYLES[finding.urgency], first=finding.urgency.name.ljust(len(_INDENT)))
    for failure in finding.failures:
        yield from _failure(failure)
    if not finding.failures:
        indent = _QUOTE if finding.is_quoted else _INDENT
        yield from _wrapped(finding.summary, "", first=indent, others=indent)
    names = finding.places.names
    if names and names != (finding.subject.namespace,):
        others = "" if finding.places.complete else ", and maybe others"
        yield from _wrapped(f"Namespaces: {some(names, len(names) if whole else NAMESPACES)}{others}", "")

    if not finding.is_quoted:
        yield from _wrapped(finding.detail, "dim", first=_QUOTE, others=_QUOTE, most=None if whole else DETAIL_LINES)
    yield from _wrapped(finding.remedy, "")
    if finding.failures and finding.action_command:
        yield from _wrapped("To resume the rollout in spite of the failure, without a question:", "")
        yield f"{_INDENT}  {finding.action_command}", ""
    yield from _command(finding.command)


def _failure(failure: Failure) -> Iterator[Line]:
    """Each part can contain a user's text, so each line has the bar."""
    yield from _wrapped(failure.headline, "bold", first=_QUOTE, others=_QUOTE)
    for label, text in (("Cause:", failure.cause), ("Remedy:", failure.remedy)):
        yield from _wrapped(text, "", first=f"{_QUOTE}  {label:8}", others=f"{_QUOTE}  {'':8}")


def _wrapped(text: str, style: str, *, first: str = _INDENT, others: str = _INDENT, most: int | None = None) -> Iterator[Line]:
    parts = wrap(plain(text), WIDTH, initial_indent=first, subsequent_indent=others, break_on_hyphens=False, max_lines=most)
    return ((part, style) for part in parts)


def _command(command: str) -> Iterator[Line]:
    """A long command is continued as a shell expects it."""
    *parts, last = wrap(command, WIDTH - len(_INDENT) - 4, break_long_words=False, break_on_hyphens=False)
    for number, part in enumerate((*(f"{part} \\" for part in parts), last)):
        yield f"{_INDENT}{' ' if number else '$'} {part}", "cyan"
