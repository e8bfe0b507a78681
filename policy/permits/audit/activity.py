"""Decides which requests of an audit log were made under a permit, and which of them an auditor should read first."""

from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta
from enum import StrEnum
from itertools import chain, pairwise

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.kube.timestamps import LATEST, format_time, later, parse_time
from copyhold.policy.permits.audit.audit_event import AuditEvent, User
from copyhold.policy.permits.permissions.roles import Binding, subject
from copyhold.policy.permits.status.reasons import TransitionReason

SILENCE = timedelta(minutes=10)
"""A longer time without any event suggests that a file of the log is missing."""

BY_SUBJECT = "subject of the permit"

_FORBIDDEN = 403
_PERMITS = f"{KIND.plural}.{KIND.group}"
_WRITES = frozenset({"create", "update", "patch", "delete", "deletecollection"})
_READS = frozenset({"get", "list", "watch"})
_CONNECTIONS = frozenset({"exec", "attach", "portforward", "proxy", "ephemeralcontainers"})
_REVIEW_GROUPS = frozenset({"authorization.k8s.io", "authentication.k8s.io"})


class Flag(StrEnum):
    """Why a request is listed first."""

    AFTER_END = "AfterEnd"
    REFUSED = "Refused"
    IMPERSONATION = "Impersonation"
    EXEC = "Exec"
    SECRET_READ = "SecretRead"  # noqa: S105 (not a password)
    WRITE = "Write"


@value_class
class Granted:
    """When a permit granted access, and through which bindings."""

    start: datetime
    end: datetime | None
    bindings: frozenset[tuple[str, str]]  # each binding of the snapshot, with each of its subjects
    grants: frozenset[tuple[str, str]]  # `via` and `subject` of `status.grants`

    def is_over(self, at: datetime) -> bool:
        """Whether the permit had ended at that time."""
        return self.end is not None and at >= self.end


def granted_by(status: Manifest) -> Granted | None:
    """None if no activation has begun. The audit trail also has the activations that failed, unlike `status.active`."""
    transitions = status.get("transitions") or []
    begun = [index for index, each in enumerate(transitions) if each["reason"] == TransitionReason.ACTIVATION_BEGUN]
    if not begun:
        return None
    targets = [target for group in status["request"]["resources"] for target in group["targets"]]
    bindings = [Binding.of(each) for each in targets if each["kind"] in ("RoleBinding", "ClusterRoleBinding")]
    return Granted(
        start=parse_time(transitions[begun[0]]["timestamp"]),
        end=_end(transitions[begun[-1] :]),
        bindings=frozenset((str(binding), each) for binding in bindings for each in binding.subjects),
        grants=frozenset((str(each.get("via") or ""), each["subject"]) for each in status.get("grants") or ()),
    )


def _end(transitions: list[Manifest]) -> datetime | None:
    planned = [parse_time(each["until"]) for each in transitions if each.get("until")]
    ending = [each for each in transitions if each["type"] not in (Phase.APPROVED, Phase.ACTIVE)]
    # A timestamp is rounded down, so a request in the same second may have come before the transition.
    actual = [later(parse_time(each["timestamp"]), 1) for each in ending]
    return min(planned + actual, default=None)


def direct_link(granted: Granted, event: AuditEvent) -> str:
    """What links a request since the permit's start to the permit itself. Empty if nothing does."""
    acting = _subjects(event.impersonated if event.impersonated.name else event.user) | {event.subject}
    if any((event.binding, each) in granted.bindings for each in acting):
        return event.binding
    if granted.is_over(event.received):
        return ""
    if any(each in acting and via.endswith(f" through {event.binding}") for via, each in granted.grants):
        return event.binding
    holders = {each for _, each in granted.bindings | granted.grants}
    if event.code == _FORBIDDEN and acting & holders:
        return BY_SUBJECT
    # The log does not name the binding that allowed an impersonation.
    if event.impersonated.name and _subjects(event.user) & holders:
        return BY_SUBJECT
    return ""


def belongs_to_another(granted: Granted, others: Iterable[Granted], event: AuditEvent) -> bool:
    """Whether a use after the end was made under another permit, which has a binding of the same name."""
    active = (each for each in others if each.start <= event.received and not each.is_over(event.received))
    return granted.is_over(event.received) and any(direct_link(each, event) == event.binding for each in active)


def _subjects(user: User) -> set[str]:
    return {subject({"kind": "User", "name": user.name}, ""), *(f"Group/{group}" for group in user.groups)}


def flags_of(granted: Granted, event: AuditEvent) -> list[Flag]:
    """The flags of a request. An exec or a watch that was still open at the end counts as a use after the end."""
    connects = event.subresource in _CONNECTIONS
    is_review = event.resource.partition(".")[2] in _REVIEW_GROUPS
    # The console and the commands find out with a dry run what the user may request or approve.
    is_question = event.is_dry_run and event.resource == _PERMITS
    applies = {
        Flag.AFTER_END: granted.is_over(event.logged),
        Flag.REFUSED: event.code == _FORBIDDEN and not is_question,
        Flag.IMPERSONATION: bool(event.impersonated.name),
        Flag.EXEC: connects,
        Flag.SECRET_READ: event.resource == "secrets" and event.verb in _READS,
        Flag.WRITE: event.verb in _WRITES and not connects and not is_review and not is_question,
    }
    return [flag for flag in Flag if applies[flag]]


def coverage_gaps(granted: Granted, spans: Iterable[tuple[datetime, datetime]]) -> Iterator[str]:
    """Describe the parts of the permit's time that the log lacks. `spans` are the sorted periods that have events."""
    end = granted.end or LATEST
    for before, after in pairwise(chain([None], spans, [None])):
        if before and after:
            overlaps = before[1] < end and after[0] > granted.start
            if overlaps and after[0] - before[1] > SILENCE:
                yield f"it has no event from {format_time(before[1])} to {format_time(after[0])}"
        elif after and after[0] > granted.start:
            yield f"it starts at {format_time(after[0])}, after the permit's start"
        elif before and before[1] < end:
            yield f"it ends at {format_time(before[1])}, before the permit's end"
