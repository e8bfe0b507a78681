"""Formats a chat message for Slack's incoming webhooks.

Text from a user is one escaped line in a code span, so it cannot mention anyone, hide a link or imitate another line.
"""

import re
from collections.abc import Sequence

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.notifications.chat_text import BREAK, HTML, LINES_BEFORE_LINK, Line, Link, Quote, marked_up

MAX_SECTION = 3000

_ESCAPES = HTML | {"`": "'"}
_BROADCAST = re.compile(r"@(?=here|channel|everyone|all\b)", re.IGNORECASE)


def slack_message(lines: Sequence[Line], mentions: Sequence[str], link: Link | None = None) -> Manifest:
    """The request body. `verbatim` stops Slack from linking URLs and names; other chat servers read only `text`."""
    texts = [marked_up(line, "*{}*".format, _code) for line in lines]
    if link:  # not a button, because Slack expects an app to acknowledge each click on one
        texts.insert(LINES_BEFORE_LINK, f"*<{link.url}|{link.text}>*")
    sections = [" ".join(mentions)] if mentions else []
    for text in texts:
        fits = sections and len(sections[-1]) + len(text) < MAX_SECTION
        sections.append(f"{sections.pop()}\n{text}" if fits else text)
    return {
        "text": "\n".join(sections),
        "blocks": [{"type": "section", "text": {"type": "mrkdwn", "text": text, "verbatim": True}} for text in sections],
        "parse": "none",
        "unfurl_links": False,
        "unfurl_media": False,
    }


def _code(quote: Quote) -> str:
    """A code span. Some chat servers find `@here` in code spans too."""
    return "`" + _BROADCAST.sub(f"@{BREAK}", quote.escaped(_ESCAPES)) + "`"
