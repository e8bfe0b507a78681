"""Formats a chat message for Google Chat's incoming webhooks.

The field `text` has mentions and Markdown, but no way to escape them. The text of users is therefore only in a card's HTML.
"""

from collections.abc import Sequence

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.notifications.chat_text import BREAK, HTML, LINES_BEFORE_LINK, Line, Link, Quote, marked_up, title_of


def google_chat_message(lines: Sequence[Line], mentions: Sequence[str], link: Link | None = None) -> Manifest:
    """The request body."""
    if link:
        buttons = {"buttonList": {"buttons": [{"text": link.text, "onClick": {"openLink": {"url": link.url}}}]}}
        widgets = [*_paragraph(lines[:LINES_BEFORE_LINK]), buttons, *_paragraph(lines[LINES_BEFORE_LINK:])]
    else:
        widgets = _paragraph(lines)
    card = {"sections": [{"widgets": widgets}]}
    message = {"fallbackText": title_of(lines), "cardsV2": [{"cardId": "permit", "card": card}]}
    return message | ({"text": " ".join(mentions)} if mentions else {})


def _paragraph(lines: Sequence[Line]) -> list[Manifest]:
    """One widget, or none if there are no lines."""
    html = "<br>".join(marked_up(line, "<b>{}</b>".format, _italic) for line in lines)
    return [{"textParagraph": {"text": html}}] if html else []


def _italic(quote: Quote) -> str:
    return "<i>" + quote.escaped(HTML).replace("://", f":{BREAK}//") + "</i>"
