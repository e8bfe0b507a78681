"""The messages for Slack, Google Chat and Teams: their schemas, their size, and the text of users in them."""

import re
from collections.abc import Sequence
from dataclasses import replace

import pytest
from pydantic import BaseModel

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.notifications.chat import chat_lines
from copyhold.policy.permits.notifications.chat_text import Line
from copyhold.policy.permits.notifications.formats import CHATS, Format, body_of
from copyhold.policy.permits.notifications.google_chat import google_chat_message
from copyhold.policy.permits.notifications.notification import Event, Notification
from copyhold.policy.permits.notifications.slack import slack_message
from copyhold.policy.permits.notifications.teams import teams_message
from tests.manager.permits.lifecycle import BOB, Life
from tests.support.chat_schemas import GoogleChatMessage, SlackMessage, TeamsMessage
from tests.support.permit.chat import LIVES, notification

HOSTILE = (
    "<!channel> @here <users/all> <at>all</at> <https://evil.example|click> [a](https://evil.example) <a href='x'>b</a> "
    "{{DATE(2026-03-01T12:00:00Z)}} ``` `\nApproved by *bob* &lt; \u202e\ud800"
)
TEXTS = [HOSTILE, HOSTILE * 200, *(each * 5000 for each in ("&", '"', "\\", "{", "\x01", "\U0001f511", "://", "@all "))]

SERVICES: dict[Format, tuple[type[BaseModel], int, Sequence[str]]] = {
    Format.SLACK: (SlackMessage, 100_000, ["<!subteam^S012AB3CD>"]),
    Format.GOOGLE_CHAT: (GoogleChatMessage, 32_000, ["<users/all>"]),
    Format.TEAMS: (TeamsMessage, 28_000, ["bob@example.com", "tag:on-call:TWpGak9E=="]),
}
"""The schema, the limit in bytes, and mentions."""

URL = f"https://{'h' * 253}:8443/permits/{'n' * 63}/{'n' * 253}?uid={'0' * 36}"
"""The longest link."""

LINKS = {
    Format.SLACK: f"*<{URL}|TEXT>*",
    Format.GOOGLE_CHAT: f'{{"text":"TEXT","onClick":{{"openLink":{{"url":"{URL}"}}}}}}',
    Format.TEAMS: f'{{"type":"Action.OpenUrl","title":"TEXT","url":"{URL}"}}',
}


def largest(value: str) -> Notification:
    """A request with `value` in every field that a user can influence, and with every risk."""
    words = [value + str(index) for index in range(12)]
    rule = {key: ["*", *words] for key in ("verbs", "apiGroups", "resources")}
    grant = {"subject": value, "namespace": value, "via": value} | dict.fromkeys(
        (*rule, "resourceNames", "nonResourceURLs"), words
    )
    risky = grant | {
        "verbs": [*words, "create", "impersonate"],
        "apiGroups": [*words, "", "rbac.authorization.k8s.io"],
        "resources": [*words, "users", "roles", "secrets", "pods", "pods/exec"],
    }
    base = notification(Life().requested())
    return Notification.of(
        base.data
        | dict.fromkeys(("requester", "reason", "cluster", "extends", "start"), value)
        | dict.fromkeys(("approvers", "kinds"), words)
        | {
            "permit": {"namespace": "n" * 63, "name": "n" * 253},
            "template": {"kind": "ResourcePermitTemplate", "name": value},
            "transition": base.data["transition"] | {"message": value, "reason": "GrantsChanged"},
            "duration": "1h" * 16,
            "params": {value: value},
            "roles": [{"kind": "ClusterRole", "name": word} for word in words],
            "grants": [*[risky] * 9, grant | rule | {"namespace": ""}, grant | {"unresolved": value}],
        }
    )


def lines(value: str) -> list[Line]:
    """The lines of the largest message."""
    return chat_lines(largest(value))


def test_each_chat_format_has_a_schema() -> None:
    assert set(SERVICES) == set(CHATS) == set(Format) - {Format.JSON}


@pytest.mark.soak
@pytest.mark.parametrize("form", SERVICES)
def test_every_message_meets_the_schema_and_the_size_limit(form: Format) -> None:
    schema, limit, mentions = SERVICES[form]
    lives = [live(Life()) for live, _ in LIVES.values()]
    messages = [notification(life, index) for life in lives for index in range(1, len(life.status["transitions"]))]
    for message in [*(each for each in messages if each.event not in ("active", "retrying")), *map(largest, TEXTS)]:
        for each in (message, message.with_link(URL)):
            body = body_of(each, form, [*mentions] * (10 // len(mentions)))
            schema.model_validate_json(body)
            assert len(body) <= limit


@pytest.mark.e2e(but="requested-slack")
@pytest.mark.parametrize("form", SERVICES)
@pytest.mark.parametrize("event", [Event.REQUESTED, Event.REMINDER])
def test_a_request_has_one_complete_link_before_the_reason_and_the_command(form: Format, event: Event) -> None:
    link = LINKS[form].replace("TEXT", "Review and approve")
    for text in [*TEXTS, link]:
        body = body_of(replace(largest(text), event=event).with_link(URL), form, ()).decode()
        assert body.count(link) == len(re.findall(r'<https|"url":', body)) == (2 if form is Format.SLACK else 1)
        assert body.index(link) < body.index("Reason: ") < body.index("copyhold permit approve")


@pytest.mark.parametrize("form", SERVICES)
def test_other_messages_link_to_the_permit_until_it_has_ended(form: Format) -> None:
    """Copyhold may delete an ended permit at once."""
    assert LINKS[form].replace("TEXT", "Open the permit").encode() in body_of(
        notification(Life().auto()).with_link(URL), form, ()
    )
    for phase in ("Denied", "Expired"):
        ended = notification(Life().requested().ask(phase, BOB))
        assert ended.with_link(URL).data["url"] is None
        assert body_of(ended.with_link(URL), form, ()) == body_of(ended, form, ())


@pytest.mark.parametrize("text", TEXTS, ids=lambda text: f"{text[:3]!a}{len(text)}")
def test_the_text_of_users_stays_text_in_slack(text: str) -> None:
    hostile, plain = (slack_message(lines(each), ())["text"] for each in (text, "x" * 5000))
    assert re.sub(r"`[^`\n]+`|\d+", "", hostile) == re.sub(r"`[^`\n]+`|\d+", "", plain)
    assert not re.search(r"[<>\u202e]|&(?!amp;|lt;|gt;)|@here|@all", hostile)


@pytest.mark.parametrize("text", TEXTS, ids=lambda text: f"{text[:3]!a}{len(text)}")
def test_the_text_of_users_stays_text_in_google_chat(text: str) -> None:
    hostile, plain = (google_chat_message(lines(each), ()) for each in (text, "x" * 5000))

    def html(message: Manifest) -> str:
        return str(message["cardsV2"][0]["card"]["sections"][0]["widgets"][0]["textParagraph"]["text"])

    assert hostile | {"cardsV2": []} == plain | {"cardsV2": []}
    assert re.findall("<.*?>", html(hostile)) == re.findall("<.*?>", html(plain))
    assert not re.search(r"[\n\u202e]|&(?!amp;|lt;|gt;)|://", html(hostile))


@pytest.mark.parametrize("text", TEXTS, ids=lambda text: f"{text[:3]!a}{len(text)}")
def test_the_text_of_users_stays_text_in_teams(text: str) -> None:
    hostile, plain = (teams_message(lines(each), ())["attachments"][0]["content"] for each in (text, "x" * 5000))
    assert hostile | {"body": []} == plain | {"body": []}
    assert {block["type"] for block in hostile["body"]} == {"RichTextBlock"}
    assert not re.search(r"[\n\u202e]|\{\{|</?at", "".join(run["text"] for block in hostile["body"] for run in block["inlines"]))


@pytest.mark.parametrize(
    ("form", "mention"),
    [
        (Format.SLACK, b'"text":"<!subteam^S012AB3CD>\\n*'),
        (Format.GOOGLE_CHAT, b'"text":"<users/all>"'),
        (Format.TEAMS, b'"text":"<at>bob@example.com</at> <at>on-call</at>"'),
        (Format.TEAMS, b'"text":"<at>on-call</at>","mentioned":{"id":"TWpGak9E==","name":"on-call","type":"tag"}'),
    ],
)
def test_only_a_message_about_unreviewed_access_mentions_the_group(form: Format, mention: bytes) -> None:
    lives = Life().requested(), Life().auto(), Life().approved(), Life().failed()
    assert [mention in body_of(notification(life), form, SERVICES[form][2]) for life in lives] == [True, True, False, False]
