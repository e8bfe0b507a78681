"""The formats that a receiver can choose, and the request body of a notification in each."""

import json
import re
from collections.abc import Callable, Sequence
from enum import StrEnum

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.permits.notifications.chat import calls_group, calls_requester, chat_lines, chat_link
from copyhold.policy.permits.notifications.chat_text import Line, Link
from copyhold.policy.permits.notifications.google_chat import google_chat_message
from copyhold.policy.permits.notifications.notification import Notification
from copyhold.policy.permits.notifications.slack import slack_message
from copyhold.policy.permits.notifications.teams import TAG, teams_message

TYPE_PREFIX = "permit."

_ADDRESS = re.compile(r"(?:.*[:#])?([\w.+'-]{1,64}@[\w.-]{1,255})", re.ASCII)
"""A user name that is an email address, after an optional prefix such as `oidc:`."""


class Format(StrEnum):
    """The format of the request body."""

    JSON = "json"
    SLACK = "slack"
    GOOGLE_CHAT = "googlechat"
    TEAMS = "teams"


@value_class
class Chat:
    """A chat service. `mention` is the regular expression of one mention, and `examples` explains it."""

    message: Callable[[Sequence[Line], Sequence[str], Link | None], Manifest]
    mention: str
    examples: str
    by_address: bool = False  # whether an email address is a mention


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
        by_address=True,
    ),
}


def body_of(message: Notification, form: Format, mentions: Sequence[str]) -> bytes:
    """The request body. A chat gets UTF-8, because escapes would count towards its size limit."""
    if form is Format.JSON:
        event = {"type": TYPE_PREFIX + message.event, "timestamp": message.timestamp, "data": message.data}
        return json.dumps(event, separators=(",", ":")).encode()
    chat = CHATS[form].message(chat_lines(message), _mentions(message, CHATS[form], mentions), chat_link(message))
    return json.dumps(chat, separators=(",", ":"), ensure_ascii=False).encode()


def _mentions(message: Notification, chat: Chat, group: Sequence[str]) -> Sequence[str]:
    if calls_group(message):
        return group
    address = _ADDRESS.fullmatch(message.data["requester"])
    return [address[1]] if address and chat.by_address and calls_requester(message) else []
