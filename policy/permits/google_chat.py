"""Formats a chat message for Google Chat's incoming webhooks.

The field `text` has mentions and Markdown, but no way to escape them. The text of users is therefore only in a card's HTML.
"""

from collections.abc import Sequence

from apis.meta import Manifest
from policy.permits.chat_text import BREAK, HTML, Line, Quote, marked_up, title_of


def google_chat_message(lines: Sequence[Line], mentions: Sequence[str]) -> Manifest:
    """The request body."""
    html = "<br>".join(marked_up(line, "<b>{}</b>".format, _italic) for line in lines)
    card = {"sections": [{"widgets": [{"textParagraph": {"text": html}}]}]}
    message = {"fallbackText": title_of(lines), "cardsV2": [{"cardId": "permit", "card": card}]}
    return message | ({"text": " ".join(mentions)} if mentions else {})


def _italic(quote: Quote) -> str:
    return "<i>" + quote.escaped(HTML).replace("://", f":{BREAK}//") + "</i>"
