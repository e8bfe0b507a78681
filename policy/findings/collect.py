"""Lists the findings of all kinds. `copyhold status` and the console's overview show this list."""

from collections.abc import Container, Iterable, Iterator, Sequence
from datetime import datetime

from copyhold.apis.kind import EVERY, Parent, kinds
from copyhold.apis.meta import Key
from copyhold.policy.findings.coverage import Coverage, Service
from copyhold.policy.findings.finding import UNREADABLE, Finding, Places, Urgency, kubectl, of_condition
from copyhold.policy.findings.parents import parent_findings
from copyhold.policy.findings.permits import Remains, excess_findings, permit_findings
from copyhold.policy.findings.upgrade import offer_findings
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.permits.templates.warnings import WARNINGS

KINDS = tuple(kind for kind in kinds(EVERY) if kind.status)
"""The kinds that can have findings: parents, permits, templates and Tenants."""

_UNKNOWN = Remains()


def findings(
    subjects: Sequence[Parent],
    now: datetime,
    namespace: str = "",
    coverages: Iterable[Coverage] = (),
    others: Iterable[Finding] = (),
    *,
    remains: Remains = _UNKNOWN,
) -> list[Finding]:
    """The findings that may affect a namespace, or all. The most urgent come first, and among them the oldest.

    A finding knows only the namespaces that have targets. The `coverages` add the parents that have yet to serve this one.
    The `others` are sorted in.
    """
    held_back = {each.parent.uid for each in coverages if each.service is Service.HELD_BACK}
    every = [finding for subject in subjects for finding in _check(subject, now, remains.deleted)]
    live = {each.uid for each in subjects} if remains.recorded else ()  # a permit exists beside its record for a moment
    for permit in remains.recorded or ():
        if permit.uid not in live:
            every += excess_findings(permit, now, remains.deleted, is_recorded=True)
    found = (finding for finding in every if finding.concerns(namespace) or _holds_back(finding, held_back))
    return sorted((*found, *others), key=lambda finding: (finding.urgency, finding.since or now, str(finding.subject)))


def _holds_back(finding: Finding, parents: set[str]) -> bool:
    return finding.subject.uid in parents and finding.places.is_whole_parent


def _check(subject: Parent, now: datetime, deleted: Container[Key]) -> list[Finding]:
    """A status that cannot be read is a finding, and does not hide the other objects."""
    try:
        return list(_findings_of(subject, now, deleted))
    except UNREADABLE as error:
        unreadable = Finding(
            subject=subject,
            urgency=Urgency.FAILED,
            reason="StatusUnreadable",
            summary=f"It was not checked, because its status cannot be read ({type(error).__name__}).",
            remedy="Use the same version of Copyhold as the controller, or read the status yourself.",
            command=kubectl("describe", subject),
            places=Places(complete=False),
        )
        return [unreadable]


def _findings_of(subject: Parent, now: datetime, deleted: Container[Key]) -> Iterator[Finding]:
    if subject.traits.temporary:
        return permit_findings(subject, now, deleted)
    if subject.kind.is_parent:
        return parent_findings(subject, now)
    return _condition_findings(subject)


def _condition_findings(subject: Parent) -> Iterator[Finding]:
    """The findings of a template or a Tenant."""
    yield from offer_findings(subject)
    ready = ready_of(subject.status)
    command = kubectl("describe", subject)
    places = Places((subject.namespace,)) if subject.namespace else Places(complete=False)
    if ready.get("status") == "False":
        yield of_condition(subject, ready, Urgency.FAILED, command, places)
        return
    for condition in subject.status.get("conditions") or ():
        if condition.get("type") in WARNINGS:
            yield of_condition(subject, condition, Urgency.NOTE, command, places)
