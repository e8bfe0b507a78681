"""Lists the findings of all kinds. `copyhold status` and the console's overview show this list."""

from collections.abc import Iterable, Iterator
from datetime import datetime

from apis.kind import EVERY, Parent, kinds
from apis.meta import Manifest
from policy.findings.coverage import Coverage, Service
from policy.findings.finding import Finding, Places, Urgency, changed_at, kubectl
from policy.findings.parents import parent_findings
from policy.findings.permits import permit_findings
from policy.kube.conditions import ready_of
from policy.permits.template_warnings import SUMMARIES

KINDS = tuple(kind for kind in kinds(EVERY) if kind.status)
"""The kinds that can have findings: parents, permits, templates and Tenants."""


def findings(subjects: Iterable[Parent], now: datetime, namespace: str = "", coverages: Iterable[Coverage] = ()) -> list[Finding]:
    """The findings that may affect a namespace, or all. The most urgent come first, and among them the oldest.

    A finding knows only the namespaces that have targets. The `coverages` add the parents that have yet to serve this one.
    """
    held_back = {each.parent.uid for each in coverages if each.service is Service.HELD_BACK}
    every = (finding for subject in subjects for finding in _findings_of(subject, now))
    found = (finding for finding in every if finding.concerns(namespace) or _holds_back(finding, held_back))
    return sorted(found, key=lambda finding: (finding.urgency, finding.since or now, str(finding.subject)))


def _holds_back(finding: Finding, parents: set[str]) -> bool:
    return finding.subject.uid in parents and finding.places.is_whole_parent


def _findings_of(subject: Parent, now: datetime) -> Iterator[Finding]:
    ready = ready_of(subject.status)
    if subject.traits.temporary:
        yield from permit_findings(subject, now)
    elif subject.kind.lower is not None:
        yield from parent_findings(subject, now)
    elif ready.get("status") == "False":
        yield _of_condition(subject, ready, Urgency.FAILED, f"It is not Ready ({ready.get('reason', '')}).")
    else:
        for condition in subject.status.get("conditions") or ():
            if summary := SUMMARIES.get(condition.get("type")):
                yield _of_condition(subject, condition, Urgency.NOTE, summary)


def _of_condition(subject: Parent, condition: Manifest, urgency: Urgency, summary: str) -> Finding:
    return Finding(
        subject=subject,
        urgency=urgency,
        reason=condition.get("reason", ""),
        summary=summary,
        remedy="Follow the message.",
        command=kubectl("describe", subject),
        detail=condition.get("message", ""),
        since=changed_at(condition),
        places=Places((subject.namespace,)) if subject.namespace else Places(complete=False),
    )
