"""Formats a plan as a comment on a pull request.

All text from manifests and from the cluster is in code blocks, in which markup, links and mentions have no effect.
"""

import re
from bisect import bisect_right
from collections.abc import Sequence

from copyhold.apis.problems import Problem
from copyhold.apis.values import value_class
from copyhold.manager.cli.plan.output.highlights import highlights
from copyhold.manager.cli.plan.output.targets import PlanLine, row
from copyhold.manager.cli.plan.output.text import OFFLINE, parent_lines, total
from copyhold.manager.client.planner.plan_report import Claims, Omission, PlanReport, exit_code, is_unchanged
from copyhold.policy.kube.conditions import cut
from copyhold.policy.wording.lists import counted

MAX_BYTES = 60_000
"""GitHub accepts 65,536 characters in a comment. The rest is left for text that a CI job adds."""

MAX_LINE = 2_000
"""The maximum length of a line, so that one message cannot displace its whole section."""


@value_class
class _Section:
    """A code block, and the Markdown before and after it."""

    opening: str
    lines: Sequence[PlanLine]
    closing: str = ""

    def first(self, count: int) -> str:
        """The section with this number of lines."""
        code = "\n".join(cut(line.text, MAX_LINE) for line in self.lines[:count])
        fence = "`" + max(re.findall("``+", code), key=len, default="``")
        hidden = len(self.lines) - count
        note = f"Not shown: {counted(hidden, 'line')}. Run the command with `-o text --verbose` to see all." if hidden else ""
        return "".join(f"{block}\n\n" for block in (self.opening, f"{fence}text\n{code}\n{fence}", note, self.closing) if block)

    def size(self, count: int) -> int:
        """The bytes that `first` returns."""
        return len(self.first(count).encode())

    def within(self, limit: int) -> str:
        """The section with as many lines as fit into `limit` bytes."""
        return self.first(bisect_right(range(1, len(self.lines) + 1), limit, key=self.size))


def comment(
    reports: Sequence[PlanReport], omissions: Sequence[Omission] = (), claims: Sequence[Claims] = (), *, offline: bool = False
) -> str:
    """The totals and the highlights, followed by the parents in collapsed sections."""
    heading = f"### Copyhold plan: {_verdict(reports, omissions, claims)}"
    totals = total(reports, omissions, claims, offline=offline)
    sections = [_Section(f"{heading}\n\n{OFFLINE}" if offline else heading, [totals])]
    for title, found in highlights(reports, omissions, claims, verbose=True).items():
        sections.append(_Section(f"#### {title} ({found.size})", found.lines))
    for verdict in ("errors", "changes", "no changes"):
        if parents := [report for report in reports if _verdict([report]) == verdict]:
            opening = f"<details><summary>{counted(len(parents), 'parent')} with {verdict}</summary>"
            lines = [line for report in parents for line in parent_lines(report, offline=offline, verbose=True)]
            sections.append(_Section(opening, lines, "</details>"))
    return _fit(sections)


def failure_comment(problem: Problem) -> str:
    """The comment for a problem that prevented the whole plan."""
    messages = (str(problem), *getattr(problem, "__notes__", ()))
    return _fit([_Section("### Copyhold plan: failed", [row("error", message, "") for message in messages])])


def _verdict(reports: Sequence[PlanReport], omissions: Sequence[Omission] = (), claims: Sequence[Claims] = ()) -> str:
    if exit_code(reports, omissions) == 1:
        return "errors"
    return "no changes" if all(map(is_unchanged, reports)) and not claims else "changes"


def _fit(sections: Sequence[_Section]) -> str:
    """Join the sections. Each gets an equal share of MAX_BYTES, and the larger ones get what the smaller ones leave."""
    texts: dict[str, str] = {}
    free = MAX_BYTES
    for section in sorted(sections, key=lambda each: each.size(len(each.lines))):
        texts[section.opening] = section.within(free // (len(sections) - len(texts)))
        free -= len(texts[section.opening].encode())
    return "".join(texts[section.opening] for section in sections)
