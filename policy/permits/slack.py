"""Formats the summary of a transition as a message for Slack's incoming webhooks.

Each text of a user is one escaped line in a code span, so it cannot mention anyone, hide a link or imitate another line.
"""

import json
import re
import shlex
from collections.abc import Iterator

from apis.copyhold.permitstatus import ActorType, Phase
from apis.meta import Manifest
from policy.permits.grants import amounts_to_all
from policy.permits.summary import length_of, shorten

SHOWN_GRANTS = 5

_ESCAPES = {"&": "&amp;", "<": "&lt;", ">": "&gt;", "`": "'"}
_BROADCAST = re.compile(r"@(?=here|channel|everyone|all\b)", re.IGNORECASE)


def slack_message(summary: Manifest) -> Manifest:
    """The request body. `verbatim` stops Slack from linking URLs and names; other chat servers read only `text`."""
    sections = [text for text in map("\n".join, (_request(summary), _review(summary))) if text]
    return {
        "text": "\n".join(sections),
        "blocks": [{"type": "section", "text": {"type": "mrkdwn", "text": text, "verbatim": True}} for text in sections],
        "parse": "none",
        "unfurl_links": False,
        "unfurl_media": False,
    }


def _request(summary: Manifest) -> Iterator[str]:
    """The limits keep these lines below the 3000 characters of a section."""
    permit, transition = summary["permit"], summary["transition"]
    actor = "Copyhold" if transition["actor"]["type"] == ActorType.SYSTEM else _code(transition["actor"]["name"])
    place = _code(f"{permit['namespace']}/{permit['name']}", 320)
    yield f"Permit {place}: *{transition['type']}* by {actor} ({transition['reason']})"
    length = shorten(length_of(summary), 60, _escape)
    yield f"{_code(summary['requester'])} requested {_code(summary['template']['name'])} {length}"
    params = json.dumps(summary["params"], ensure_ascii=False) if summary["params"] else ""
    for label, text, limit in (
        ("Reason", summary["reason"], 600),
        ("Parameters", params, 400),
        ("Extends", summary["extends"], 120),
        ("Reviewers", ", ".join(summary["reviewers"]), 200),
        ("Message", transition.get("message"), 400),
        ("Start", summary["start"], 40),
        ("End", summary["end"], 40),
    ):
        if text and text.strip():
            yield f"{label}: {_code(text, limit)}"


def _review(summary: Manifest) -> Iterator[str]:
    """The grants and the command that approves them, if the transition asks for a review."""
    permit, transition = summary["permit"], summary["transition"]
    if transition["type"] != Phase.REQUESTED:
        return
    grants = summary["grants"] or []
    yield from map(_grant, grants[:SHOWN_GRANTS])
    if len(grants) > SHOWN_GRANTS:
        yield f"The command shows {len(grants) - SHOWN_GRANTS} more grants."
    words = ["copyhold", "permit", "approve", permit["name"], "-n", permit["namespace"], "--digest", transition["digest"]]
    yield f"To review and approve: {_code(shlex.join(words), 500)}"


def _grant(grant: Manifest) -> str:
    subject, where = _code(grant["subject"]), _code(grant["namespace"]) if grant.get("namespace") else "the whole cluster"
    if grant.get("unresolved"):
        return f"Grant: {subject} gets permissions in {where} that Copyhold cannot determine"
    resources = ", ".join([*grant.get("resources", ()), *grant.get("nonResourceURLs", ())])
    rule = _code(f"{', '.join(grant.get('verbs', ()))} {resources}", 160)
    return f"Grant: {subject} may {rule} in {where}" + (", which amounts to all permissions" if amounts_to_all(grant) else "")


def _code(text: str, limit: int = 120) -> str:
    """A code span. A zero-width space breaks `@here` for chat servers that find mentions in code spans too."""
    return "`" + _BROADCAST.sub("@\u200b", shorten(text, limit, _escape)) + "`"


def _escape(char: str) -> str:
    return _ESCAPES.get(char, char)
