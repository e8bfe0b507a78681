"""The formats that a receiver can choose, and the request body of a notification in each."""

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from enum import StrEnum

from apis.meta import Manifest
from policy.permits.chat import chat_lines, chat_link, is_unreviewed
from policy.permits.chat_text import Line, Link
from policy.permits.google_chat import google_chat_message
from policy.permits.notification import Notification
from policy.permits.slack import slack_message
from policy.permits.teams import TAG, teams_message

TYPE_PREFIX = "permit."


class Format(StrEnum):
    """The format of the request body."""

    JSON = "json"
    SLACK = "slack"
    GOOGLE_CHAT = "googlechat"
    TEAMS = "teams"


@dataclass(frozen=True, slots=True)
class Chat:
    """A chat service. `mention` is the regular expression of one mention, and `examples` explains it."""

    message: Callable[[Sequence[Line], Sequence[str], Link | None], Manifest]
    mention: str
    examples: str


CHATS = {
    Format.SLACK: Chat(
        slack_message,
        r"<!subteam\^\w+>|<!(here|channel)>|<@\w+>|@[\w.-]+",
        "`<!subteam^GROUP_ID>`, `<@USER_ID>` or `<!here>`",
    ),
    Format.GOOGLE_CHAT: Chat(google_chat_message, r"<users/(all|\d+)>", "`<users/all>` or `<users/USER_ID>`"),
    Format.TEAMS: Chat(
        teams_message,
        rf"{TAG}[\w.-]+:[\w+/=-]+|[\w.+'-]+@[\w.-]+|[0-9a-fA-F-]{{36}}",
        f"`{TAG}NAME:TAG_ID` or `user@example.com`",
    ),
}


def body_of(message: Notification, form: Format, mentions: Sequence[str]) -> bytes:
    """The request body. A chat gets UTF-8, because escapes would count towards its size limit."""
    if form is Format.JSON:
        event = {"type": TYPE_PREFIX + message.event, "timestamp": message.timestamp, "data": message.data}
        return json.dumps(event, separators=(",", ":")).encode()
    chat = CHATS[form].message(chat_lines(message), mentions if is_unreviewed(message) else (), chat_link(message))
    return json.dumps(chat, separators=(",", ":"), ensure_ascii=False).encode()
