"""Formats a chat message as an Adaptive Card for the webhooks of Microsoft Teams.

The text of users is in TextRuns, which have no Markdown. They do have `{{DATE()}}` and `{{TIME()}}`, and Teams adds `<at>`.
Microsoft Graph lists the IDs of a team's tags. Tags do not work through Microsoft 365 connectors.
"""

from collections.abc import Sequence

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.notifications.chat_text import BREAK, LINES_BEFORE_LINK, Bold, Line, Link, Quote, title_of

TAG = "tag:"
"""Starts the mention of a tag, `tag:NAME:ID`. Any other mention is the ID or the principal name of a user."""

_ESCAPES = {char: char + BREAK for char in "{<"}


def teams_message(lines: Sequence[Line], mentions: Sequence[str], link: Link | None = None) -> Manifest:
    """The request body."""
    entities = [_entity(mention) for mention in mentions]
    greeting = [{"type": "TextBlock", "text": " ".join(each["text"] for each in entities), "wrap": True}] if entities else []
    blocks = [{"type": "RichTextBlock", "spacing": "small", "inlines": [_run(part) for part in line]} for line in lines]
    if link:
        button = {"type": "Action.OpenUrl", "title": link.text, "url": link.url}
        blocks.insert(LINES_BEFORE_LINK, {"type": "ActionSet", "actions": [button]})
    card = {
        "type": "AdaptiveCard",
        "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
        "version": "1.2",
        "fallbackText": title_of(lines),
        "body": [*greeting, *blocks],
        "msteams": {"width": "Full", "entities": entities},
    }
    return {"type": "message", "attachments": [{"contentType": "application/vnd.microsoft.card.adaptive", "content": card}]}


def _run(part: str | Bold | Quote) -> Manifest:
    if isinstance(part, Quote):
        return {"type": "TextRun", "text": part.escaped(_ESCAPES), "fontType": "monospace"}
    if isinstance(part, Bold):
        return {"type": "TextRun", "text": part.text, "weight": "bolder"}
    return {"type": "TextRun", "text": part}


def _entity(mention: str) -> Manifest:
    name, _, tag = mention.removeprefix(TAG).partition(":")
    mentioned = {"id": tag, "name": name, "type": "tag"} if tag else {"id": name, "name": name}
    return {"type": "mention", "text": f"<at>{name}</at>", "mentioned": mentioned}
