"""Builds the Event and the log line for a permit's transition.

Both contain the head of the audit trail, so that `copyhold permit verify --head` can later detect a truncated trail.
"""

import re
from hashlib import sha256
from types import MappingProxyType
from typing import Any

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import GROUP, Manifest, Ref
from copyhold.apis.reasons import Reason
from copyhold.manager.telemetry.events import EventType, Notice
from copyhold.policy.permits.audit.summary import length_of, summarize
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.wording import shorten

ACTOR_LABEL = f"event.{GROUP}/actor"
ACTOR_KIND_LABEL = f"event.{GROUP}/actor-kind"

_MAX_LABEL_LENGTH = 63  # the Kubernetes limit for a label value
_DIGITS = 8

BY_PHASE = MappingProxyType(
    {
        Phase.CREATED: (EventType.NORMAL, Reason.CREATED),
        Phase.REQUESTED: (EventType.NORMAL, Reason.REVIEW_NEEDED),
        Phase.PENDING: (EventType.NORMAL, Reason.REVIEW_NEEDED),
        Phase.DENIED: (EventType.NORMAL, Reason.DENIED),
        Phase.APPROVED: (EventType.NORMAL, Reason.APPROVED),
        Phase.ACTIVE: (EventType.NORMAL, Reason.ACTIVATED),
        Phase.FAILED: (EventType.WARNING, Reason.FAILED),
        Phase.RETRYING: (EventType.NORMAL, Reason.RETRYING),
        Phase.EXPIRED: (EventType.NORMAL, Reason.EXPIRED),
    }
)
"""The type and reason of the Event for a transition into each phase."""

BY_REASON = MappingProxyType(
    {
        TransitionReason.APPROVAL_RECORDED: (EventType.NORMAL, Reason.APPROVAL_RECORDED),
        TransitionReason.ACTIVATION_BEGUN: (EventType.NORMAL, Reason.ACTIVATING),
        TransitionReason.PREVIEW_CHANGED: (EventType.WARNING, Reason.REVIEW_NEEDED),
        TransitionReason.GRANTS_CHANGED: (EventType.WARNING, Reason.REVIEW_NEEDED),
        TransitionReason.APPROVAL_RULES_CHANGED: (EventType.WARNING, Reason.REVIEW_NEEDED),
        TransitionReason.DEADLINE_EXCEEDED: (EventType.WARNING, Reason.EXPIRED),
        TransitionReason.APPROVAL_LAPSED: (EventType.WARNING, Reason.EXPIRED),
        TransitionReason.SIGNING_KEY_UNKNOWN: (EventType.WARNING, Reason.EXPIRED),
        TransitionReason.GRANTS_WIDENED: (EventType.WARNING, Reason.GRANTS_WIDENED),
        TransitionReason.SUPERSEDED: (EventType.WARNING, Reason.SUPERSEDED),
        TransitionReason.REVOCATION_INCOMPLETE: (EventType.WARNING, Reason.REVOCATION_INCOMPLETE),
        TransitionReason.ACCESS_MAY_REMAIN: (EventType.WARNING, Reason.ACCESS_MAY_REMAIN),
        TransitionReason.SEARCH_INCOMPLETE: (EventType.WARNING, Reason.ACCESS_MAY_REMAIN),
    }
)
"""The Events for transition reasons that are more specific than the phase. They take precedence over `BY_PHASE`."""


def notice(permit: Manifest, transition: Manifest) -> Notice:
    """The Event about a transition of a permit. Its `action` is the reason of the transition."""
    type_, reason = BY_REASON.get(transition["reason"]) or BY_PHASE[Phase(transition["type"])]
    actor = transition["actor"]
    return Notice(
        Ref.of(permit),
        permit["metadata"]["uid"],
        type_,
        reason,
        transition["reason"],
        _note(summarize(permit, transition)),
        ((ACTOR_LABEL, actor_label(actor["name"])), (ACTOR_KIND_LABEL, actor["type"])),
    )


def line(permit: Manifest, transition: Manifest) -> dict[str, Any]:
    """The fields of a transition's log line. `reason` is the transition's reason, and `request_reason` the requester's."""
    summary = summarize(permit, transition)
    said = {
        "permit": Ref.of(permit),
        "uid": permit["metadata"]["uid"],
        "transition": transition["index"],
        "phase": transition["type"],
        "reason": transition["reason"],
        "actor": transition["actor"]["name"],
        "actor_kind": transition["actor"]["type"],
        "trail": transition["hash"],
        "template": summary["template"].get("name"),
        "template_kind": summary["template"].get("kind"),
        "request_reason": summary["reason"],
        "grant_count": len(summary["grants"] or ()),  # the log shortens long lists
    }
    said |= {key: summary[key] for key in ("requester", "reviewers", "grants", "duration", "start", "end")}
    return said | {key: transition[key] for key in ("digest", "until", "message") if transition.get(key)}


def actor_label(name: str) -> str:
    """Convert an actor's name to a label value. Eight digits of its SHA-256 keep similar names distinct."""
    digits = sha256(name.encode(errors="surrogatepass")).hexdigest()[:_DIGITS]
    plain = re.sub(r"[^A-Za-z0-9_.-]+", "-", name)[: _MAX_LABEL_LENGTH - _DIGITS - 1].strip("_.-")
    return f"{plain}-{digits}" if plain else digits


def _note(summary: Manifest) -> str:
    """Users' texts are quoted and shortened, so that the note always ends with the hash and stays within 1024 bytes."""
    transition = summary["transition"]
    actor = transition["actor"]
    who = "the controller" if actor["type"] == "System" else f"{actor['type']} {_quote(actor['name'], 100)}"
    until = f" until {transition['until']}" if transition.get("until") else ""
    template, length = _quote(summary["template"].get("name") or "", 100), shorten(length_of(summary), 40, str)
    parts = [f"{transition['type']}{until} by {who}: {_quote(summary['requester'] or '', 100)} requested {template} {length}"]
    texts = (("reason", summary["reason"], 280), ("message", transition.get("message"), 170))
    parts += [f"{label} {_quote(text, limit)}" for label, text, limit in texts if text]
    return f"{', '.join(parts)}; transition {transition['index']} of the trail is {transition['hash']}"


def _quote(text: str, limit: int) -> str:
    return '"' + shorten(text, limit, lambda char: f"\\{char}" if char in '"\\' else char) + '"'
