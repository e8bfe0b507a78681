"""Which notifications a receiver gets, from the keys of its Secret.

The selection uses only names that a namespace's administrator cannot change: no labels, and a template together with its kind.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from fnmatch import fnmatchcase

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.resourcepermit import TemplateKind
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.permits.notifications.chat import CHAT_EVENTS, is_news
from copyhold.policy.permits.notifications.formats import CHATS, TYPE_PREFIX, Format
from copyhold.policy.permits.notifications.notification import REMINDERS, Event, Notification

DELAY_KEYS = {Event.REMINDER: "remindAfter", Event.EXPIRING: "warnBefore"}
KEYS = ("namespaces", "templates", "events", "mention", *DELAY_KEYS.values())

MAX_MENTIONS = 10

_NAMESPACE = "[a-z0-9*-]+"
_TEMPLATE = f"({TemplateKind.GLOBAL}|{TemplateKind.LOCAL}/{_NAMESPACE})/[a-z0-9*.-]+"


class InvalidKey(ValueError):
    """A key of a receiver's Secret has a wrong value. `remedy` never contains that value."""

    def __init__(self, key: str, remedy: str) -> None:
        super().__init__(key, remedy)
        self.key = key
        self.remedy = remedy


@value_class
class Subscription:
    """A receiver's selection. `namespaces` and `templates` are patterns, and select all if empty. `delays` are in seconds."""

    chat: bool
    namespaces: tuple[str, ...]
    templates: tuple[str, ...]
    events: frozenset[Event]
    mentions: tuple[str, ...]
    delays: Mapping[Event, float]

    def covers(self, namespace: str, template: Manifest) -> bool:
        """Whether the receiver selects the permits of a namespace that have this `spec.template`."""
        path = _path(template["kind"], namespace, template["name"])
        return _matches(namespace, self.namespaces) and _matches(path, self.templates)

    def unmatched(self, namespaces: Collection[str], templates: Iterable[Manifest]) -> Iterator[tuple[str, int]]:
        """The key and the position, from 1, of each pattern that matches none of these namespaces or permit templates."""
        paths = [_path(each["kind"], each["metadata"].get("namespace", ""), each["metadata"]["name"]) for each in templates]
        for key, patterns, names in (("namespaces", self.namespaces, namespaces), ("templates", self.templates, paths)):
            for position, pattern in enumerate(patterns, 1):
                if pattern not in names and not any(fnmatchcase(name, pattern) for name in names):
                    yield key, position

    def wants(self, message: Notification) -> bool:
        """Whether the receiver gets a notification."""
        selected = message.event in self.events and self.covers(message.data["permit"]["namespace"], message.data["template"])
        return selected and (not self.chat or is_news(message))


def parse_subscription(values: Mapping[str, str], form: Format) -> Subscription:
    """The subscription of a Secret with these values. An empty value counts as absent. Raises InvalidKey."""
    templates = f"`{TemplateKind.GLOBAL}/NAME` or `{TemplateKind.LOCAL}/NAMESPACE/NAME`"
    delays = {event: _seconds(values[key], key) for event, key in DELAY_KEYS.items() if values.get(key)}
    return Subscription(
        chat=form in CHATS,
        namespaces=_words(values, "namespaces", _NAMESPACE, "names of namespaces, such as `shop` or `prod-*`"),
        templates=_words(values, "templates", _TEMPLATE, f"templates, each as {templates}"),
        events=_events(values, form) | frozenset(delays),
        mentions=_mentions(values, form),
        delays=delays,
    )


def _path(kind: str, namespace: str, name: str) -> str:
    return f"{kind}/{namespace}/{name}" if kind == TemplateKind.LOCAL else f"{kind}/{name}"


def _matches(name: str, patterns: tuple[str, ...]) -> bool:
    return not patterns or any(fnmatchcase(name, pattern) for pattern in patterns)


def _words(values: Mapping[str, str], key: str, pattern: str, what: str) -> tuple[str, ...]:
    words = tuple(values.get(key, "").replace(",", " ").split())
    if values.get(key) and not (words and all(re.fullmatch(pattern, word) for word in words)):
        raise InvalidKey(key, f"set it to a comma-separated list of {what}")
    return words


def _events(values: Mapping[str, str], form: Format) -> frozenset[Event]:
    known = [event for event in Event if event in CHAT_EVENTS or form not in CHATS]
    words = _words(values, "events", f"({re.escape(TYPE_PREFIX)})?({'|'.join(known)})", f"these types: {', '.join(known)}")
    events = frozenset(Event(word.removeprefix(TYPE_PREFIX)) for word in words)
    for event, key in DELAY_KEYS.items():
        if event in events and not values.get(key):
            raise InvalidKey("events", f"set it to a list without `{event}`, or also set `{key}`")
    return events or frozenset(known).difference(DELAY_KEYS if form in CHATS else REMINDERS)


def _mentions(values: Mapping[str, str], form: Format) -> tuple[str, ...]:
    if not values.get("mention"):
        return ()
    if form not in CHATS:
        raise InvalidKey("mention", f"remove it, or set `format` to one of {', '.join(CHATS)}")
    mentions = _words(values, "mention", CHATS[form].mention, f"mentions such as {CHATS[form].examples}")
    if len(mentions) > MAX_MENTIONS:
        raise InvalidKey("mention", f"set it to at most {MAX_MENTIONS} mentions")
    return mentions


def _seconds(text: str, key: str) -> float:
    invalid = InvalidKey(key, "set it to a duration above zero, such as 15m, 2h or 1d")
    try:
        seconds = extended_seconds(text)
    except ValueError:
        raise invalid from None
    if not seconds:
        raise invalid
    return seconds
