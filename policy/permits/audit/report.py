"""The rows of an access report, and the filters that select them."""

import re
from dataclasses import dataclass
from datetime import UTC, datetime, time, tzinfo

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.meta import RBAC, Key, Manifest, Ref, text_at
from copyhold.policy.kube.timestamps import EARLIEST, LATEST, later, parse_time
from copyhold.policy.permits.activation.fail_safe import without_timers
from copyhold.policy.permits.audit.ending import Ending, ending_of
from copyhold.policy.permits.audit.excess import Excess, excess_of
from copyhold.policy.permits.audit.summary import summarize
from copyhold.policy.permits.end.untraceable import untraceable_note
from copyhold.policy.permits.exceptions.preview import changed_fields
from copyhold.policy.permits.permissions.access import access_of, for_review, namespaces_of
from copyhold.policy.permits.permissions.grantees import is_grantee
from copyhold.policy.permits.permissions.grants import ANYBODY
from copyhold.policy.permits.permissions.risks import Risk, risks_of
from copyhold.policy.permits.status.fields import active_of
from copyhold.policy.permits.status.period import period_of
from copyhold.policy.permits.status.reasons import TransitionReason


@dataclass(frozen=True, slots=True, kw_only=True)
class Row:
    """The access of one permit."""

    namespace: str
    name: str
    uid: str
    template: str
    requester: str
    subjects: list[str]
    roles: list[str]
    objects: list[str]  # the targets other than roles and bindings
    changes: list[str]  # the fields that it sets on existing objects, each after the name of its object
    risks: list[Risk]
    where: list[str]  # empty for the whole cluster
    reason: str
    approvers: list[str]  # empty for an automatic approval
    phase: str
    start: datetime
    end: datetime | None
    planned_end: datetime | None
    findings: list[Excess]
    holders: list[str]
    ending: Ending
    untraceable: str

    @property
    def access(self) -> list[str]:
        """The roles, changes and objects for display. A changed object is named only with its fields."""
        whole = [name for name in self.objects if not any(change.startswith(f"{name} ") for change in self.changes)]
        return [*self.roles, *self.changes, *whole]


def holders_of(permit: Manifest) -> list[str]:
    """Who gets the access, for display. Other objects than roles and bindings count for the requester."""
    status = permit.get("status") or {}
    subjects = sorted({str(grant["subject"]) for grant in _grants(status)})
    names = ["unknown subjects" if each == ANYBODY else each.removeprefix("User/") for each in subjects]
    requester = text_at(permit, "spec", "requester", "name")
    is_for_requester = not names or ("request" in status and _objects(status))
    return list(dict.fromkeys(filter(None, [requester, *names]))) if is_for_requester else names


def _grants(status: Manifest) -> list[Manifest]:
    return [*(for_review(status).get("grants") or ()), *(active_of(status).get("addedGrants") or ())]


def _objects(status: Manifest) -> list[Key]:
    """The targets that the grants do not describe."""
    targets = [Ref.of(target).key for group in without_timers(status)["request"]["resources"] for target in group["targets"]]
    return [key for key in targets if key.group != RBAC] if _grants(status) else targets


def row_of(permit: Manifest) -> Row | None:
    """None if the permit has never granted access."""
    metadata, spec, status = permit["metadata"], permit["spec"], permit.get("status") or {}
    period = period_of(status)
    if not period.start:
        return None
    begun = [each for each in status["transitions"] if each["reason"] == TransitionReason.ACTIVATION_BEGUN][-1]
    grants, objects = _grants(status), _objects(status)
    places = [{"namespace": key.name if key.kind == "Namespace" else key.namespace} for key in objects]
    # A URL is in no namespace, and access to it does not make the other grants cluster-wide.
    places += [grant for grant in grants if not grant.get("nonResourceURLs")]
    return Row(
        namespace=str(metadata["namespace"]),
        name=str(metadata["name"]),
        uid=str(metadata["uid"]),
        template=str(spec["template"]["name"]),
        requester=str(spec["requester"]["name"]),
        subjects=sorted({str(grant["subject"]) for grant in grants}),
        roles=[str(role) for role, _ in access_of(permit).roles],
        objects=list(map(str, objects)),
        changes=changed_fields(status),
        risks=risks_of(grants),
        where=list(map(str, namespaces_of(places))),
        reason=str(spec.get("reason") or ""),
        approvers=list(map(str, summarize(permit, begun)["approvers"])),
        phase=str(status["phase"]),
        start=parse_time(period.start),
        end=parse_time(period.end) if period.end else None,
        planned_end=parse_time(begun["until"]) if begun.get("until") else None,
        findings=excess_of(status),
        holders=holders_of(permit),
        ending=ending_of(permit),
        untraceable=untraceable_note(status),
    )


@dataclass(frozen=True, slots=True, kw_only=True)
class Filters:
    """A row must match all filters that are set."""

    namespace: str = ""
    user: str = ""
    approver: str = ""
    template: str = ""
    since: datetime = EARLIEST
    until: datetime = LATEST

    def match(self, permit: Manifest, row: Row) -> bool:
        """Cluster-wide access matches every namespace. Any overlap with the period counts."""
        return (
            (not row.where or self.namespace in ("", row.namespace, *row.where))
            and (self.user in ("", row.requester, *row.subjects) or is_grantee(permit["status"], self.user))
            and self.approver in ("", *row.approvers)
            and self.template in ("", row.template)
            and row.start <= self.until
            and (row.end or LATEST) >= self.since
        )


def parse_period(since: str, until: str, now: datetime, zone: tzinfo = UTC) -> tuple[datetime, datetime]:
    """The first and the last moment. A date includes its whole day in `zone`. Raises ValueError with the field's name first."""
    first = _moment("since", since, time(tzinfo=zone), now) if since else EARLIEST
    last = _moment("until", until, time(23, 59, 59, tzinfo=zone, fold=1), now) if until else LATEST
    if first > last:
        raise ValueError(f"since: {since} is after the end of the period, {until}: swap the two values")
    return first, last


def _moment(field: str, text: str, time_of_day: time, now: datetime) -> datetime:
    try:
        if "-" not in text:
            return later(now, -min(extended_seconds(text), now.timestamp()))
        if re.fullmatch(r"[-\d]+", text):
            return datetime.combine(parse_time(f"{text}T00:00:00Z"), time_of_day)
        return parse_time(text)
    except ValueError:
        forms = "a date such as 2026-08-31, a time such as 2026-08-31T10:00:00Z, or an age such as 30d"
        raise ValueError(f"{field}: {text[:80]!r} is not a time: write {forms}") from None
