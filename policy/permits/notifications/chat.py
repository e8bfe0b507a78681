"""Selects and formats the notifications for a chat: the request, the decision, each failure and the end."""

import json
import shlex
from collections.abc import Iterator

from copyhold.apis.copyhold.permitstatus import ActorType, Phase
from copyhold.apis.copyhold.resourcepermit import TemplateKind
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.audit.summary import length_of
from copyhold.policy.permits.end.sessions import OPEN_SESSIONS
from copyhold.policy.permits.notifications.chat_grants import grant_lines, risk_labels
from copyhold.policy.permits.notifications.chat_text import Bold, Line, Link, Quote, listed
from copyhold.policy.permits.notifications.notification import REMINDERS, WHILE_ACTIVE, Event, Notification
from copyhold.policy.permits.permissions.access import for_review
from copyhold.policy.permits.permissions.roles import RoleKey
from copyhold.policy.permits.status.reasons import REQUEST_AGAIN, TransitionReason
from copyhold.policy.permits.status.wording import shorten

CHAT_EVENTS = frozenset(Event) - {Event.CREATED, Event.ACTIVE, Event.RETRYING}

_REVIEWS = frozenset({Event.REQUESTED, Event.REMINDER})
"""The types that ask for a review."""

_STEPS = frozenset({TransitionReason.APPROVAL_RECORDED, TransitionReason.ACTIVATION_BEGUN})
"""Transitions within a phase."""

_TITLES = {Event.REMINDER: "Still waiting for a review", Event.EXPIRING: "Ends soon", Event.WIDENED: "Grants more than approved"}

_WARNINGS: dict[str, str] = {
    TransitionReason.REVOCATION_INCOMPLETE: "Revocation incomplete",
    TransitionReason.ACCESS_MAY_REMAIN: "Revoked, but access may remain",
    TransitionReason.SEARCH_INCOMPLETE: "Revoked, but not fully checked",
}
"""The titles that replace "Ended", by the outcome of the end."""

_FINDING_BYTES = 2000

_CAUSES: dict[str, str] = {
    TransitionReason.EXPIRED: "its duration is over",
    TransitionReason.DELETED: "the permit was deleted",
    TransitionReason.WITHDRAWN: "the request was withdrawn",
    TransitionReason.DEADLINE_EXCEEDED: "no reviewer decided before the deadline",
    TransitionReason.APPROVAL_LAPSED: "the approvals became too old before the activation",
}
"""Any other reason is shown unchanged, because its transition has a message."""


def is_news(message: Notification) -> bool:
    """Whether a chat gets the notification. A denial is the last message of its permit, and an outcome replaces the end."""
    data = message.data
    if data.get("outcome") and data["outcome"]["index"] != data["transition"]["index"]:
        return False
    step = data["transition"]["reason"] in _STEPS and message.event not in REMINDERS
    return message.event in CHAT_EVENTS and not step and data.get("previousPhase") != Phase.DENIED


def is_unreviewed(message: Notification) -> bool:
    """Whether the message is about access that no reviewer has approved. It then shows the grants."""
    return message.event in _REVIEWS or (message.event is Event.APPROVED and not _approvers(message.data))


def calls_group(message: Notification) -> bool:
    """Whether the message has the receiver's mentions."""
    return message.event is Event.WIDENED or (is_unreviewed(message) and not message.outdated)


def calls_requester(message: Notification) -> bool:
    """Whether the message is a reviewer's decision, for which the requester waits."""
    return message.event in (Event.APPROVED, Event.DENIED) and message.data["transition"]["actor"]["type"] != ActorType.SYSTEM


def chat_lines(message: Notification) -> list[Line]:
    """The message. The roles and the reason precede the grants, because a phone shows only the first lines."""
    data = message.data
    permit, template = data["permit"], data["template"]
    place = Quote(f"{permit['namespace']}/{permit['name']}", 320)
    scope = "global" if template["kind"] == TemplateKind.GLOBAL else "local"
    length = shorten(length_of(data), 60, str)
    return [
        (*_headline(message), ": permit ", place, " in cluster ", Quote(data["cluster"])),
        (Quote(data["requester"]), f" requested the {scope} template ", Quote(template["name"]), f" {length}"),
        *_finding(message),
        *_purpose(data),
        *_access(message),
        *_details(message),
        *_next_step(message),
    ]


def chat_link(message: Notification) -> Link | None:
    """The link to the permit's page in the console, if the notification has one."""
    url = message.data.get("url")
    return Link("Review and approve" if _asks_for_review(message) else "Open the permit", url) if url else None


def _asks_for_review(message: Notification) -> bool:
    return message.event in _REVIEWS and not message.outdated


def _cause(data: Manifest) -> Manifest:
    """The transition whose actor and comment are shown. For an outcome, that is the end."""
    transition: Manifest = data["ending"] if data.get("outcome") else data["transition"]
    return transition


def _headline(message: Notification) -> Line:
    data = message.data
    actor = _cause(data)["actor"]
    by: Line = () if actor["type"] == ActorType.SYSTEM else (" by ", Quote(actor["name"]))
    after_approval = data.get("previousPhase") == Phase.APPROVED
    if warning := _WARNINGS.get(data["transition"]["reason"]):
        return (Bold(warning), ", after an early end", *by) if by else (Bold(warning),)
    match message.event:
        case Event.REQUESTED if message.outdated:
            return (Bold("Requested, and no longer waiting"),)
        case Event.REQUESTED:
            return (Bold("Review needed again" if after_approval else "Review needed"),)
        case Event.APPROVED if not _approvers(data):
            return (Bold("Approved automatically"),)
        case Event.APPROVED:
            verdict = (Bold("Approved"), " by ") if by else (Bold("Retried"), ", as approved by ")
            return *verdict, *listed(_approvers(data), 1200)
        case Event.FAILED if "previousPhase" in data:
            return (Bold("Failed at activation" if after_approval else "Failed before its review"),)
        case Event.EXPIRED:
            return Bold("Ended" if data["end"] else "Ended without access"), *by
        case Event.DENIED:
            return Bold("Denied"), *by
        case _:
            return (Bold(_TITLES.get(message.event, message.event.capitalize())),)


def _approvers(data: Manifest) -> list[str]:
    return list(data["approvers" if "approvers" in data else "reviewers"])


def _finding(message: Notification) -> Iterator[Line]:
    if message.data.get("unverified"):
        yield ("Only the end is verified. A replaced or unknown key signed the request and its approvals.",)
    if message.event in WHILE_ACTIVE.values() or message.data.get("outcome"):
        yield "Finding: ", Quote((message.data.get("outcome") or message.data["transition"])["message"], _FINDING_BYTES)
    if (remains := message.data.get("remains") or {}).get("retry"):
        yield "The search for remaining access continues for ", *listed(remains["unchecked"], 400)


def _purpose(data: Manifest) -> Iterator[Line]:
    named = for_review(data).get("roles") or ()
    if roles := [str(RoleKey(role["kind"], role.get("namespace", ""), role["name"])) for role in named]:
        yield "Roles: ", *listed(roles, 400)
    if (data["reason"] or "").strip():
        yield "Reason: ", Quote(data["reason"], 600)


def _access(message: Notification) -> Iterator[Line]:
    data = message.data
    if not is_unreviewed(message):
        yield from risk_labels([*(data["grants"] or ()), *(data.get("addedGrants") or ())])
    elif data["grants"] is None:
        yield ("The request has changed since this transition, so this message cannot show its grants.",)
    else:
        yield from grant_lines(for_review(data)["grants"])
        if data.get("kinds"):
            yield "Objects: ", *listed(data["kinds"], 300)


def _details(message: Notification) -> Iterator[Line]:
    data, transition = message.data, _cause(message.data)
    by_system = transition["actor"]["type"] == ActorType.SYSTEM
    if by_system and message.event in (Event.FAILED, Event.EXPIRED):
        yield (f"Cause: {_CAUSES.get(transition['reason'], transition['reason'])}",)
    if blocked := data.get("blocked"):
        yield "Cause: ", Quote(f"{blocked['reason']}: {blocked['message']}", 600)
    automatic = by_system and message.event is Event.APPROVED
    for label, text, limit, wanted in (
        ("Message", transition.get("message"), 400, not automatic and message.event not in (*REMINDERS, *WHILE_ACTIVE.values())),
        ("Parameters", data["params"] and json.dumps(data["params"], ensure_ascii=False), 400, is_unreviewed(message)),
        ("Extends", data["extends"], 120, True),
        ("Start", data["start"], 40, data["end"] or message.event in (*_REVIEWS, Event.APPROVED)),
        ("End", data["end"], 40, True),
    ):
        if wanted and text and text.strip():
            yield f"{label}: ", Quote(text, limit)


def _next_step(message: Notification) -> Iterator[Line]:
    data = message.data
    if _asks_for_review(message):
        if approvers := _approvers(data):
            yield "Approved so far by ", *listed(approvers, 300)
        yield "To review and approve: ", _command(data, "approve", "--digest", data["transition"]["digest"])
    if message.event is Event.EXPIRING:
        yield "The requester can extend it: ", _command(data, "extend", "--duration", data["duration"] or "1h")
    if message.event is Event.WIDENED:
        yield "To end it: ", _command(data, "expire")
    if message.event is Event.SUPERSEDED:
        yield (REQUEST_AGAIN,)
    if data.get("followUp"):
        yield "The follow-up ", Quote(data["followUp"], 260), " continues the access."
    elif data.get("openSessions"):
        yield (OPEN_SESSIONS,)


def _command(data: Manifest, verb: str, *flags: str) -> Quote:
    return Quote(shlex.join(["copyhold", "permit", verb, data["permit"]["name"], "-n", data["permit"]["namespace"], *flags]), 500)
