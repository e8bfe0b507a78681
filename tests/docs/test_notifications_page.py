"""The examples and tables of docs/guides/notifications.md agree with the code."""

import json
import re
import time
from typing import Any

import yaml

from copyhold.manager.permits.controller.events import line
from copyhold.manager.permits.notifications.receiver import FIELDS, parse_receiver
from copyhold.policy.permits.audit.summary import summarize
from copyhold.policy.permits.notifications.delivery import DeliveryResult
from copyhold.policy.permits.notifications.formats import CHATS
from copyhold.policy.permits.notifications.notification import Event, Notification
from copyhold.policy.permits.notifications.subscription import KEYS
from tests.docs.pages import DOCS, table
from tests.manager.permits.lifecycle import Life
from tests.support.receiver import receiver_secret

TEXT = (DOCS / "guides/notifications.md").read_text()
PERMIT = Life().active().permit
TRANSITION = PERMIT["status"]["transitions"][-1]
MESSAGE = Notification.of(summarize(PERMIT, TRANSITION)).in_cluster("prod").with_link("https://permits.example.com/permits/a/b")


def block(language: str, index: int = 0) -> str:
    """A code block in a language."""
    return str(re.findall(rf"^```{language}\n(.*?)^```$", TEXT, re.MULTILINE | re.DOTALL)[index])


def named(head: str) -> set[str]:
    """The names in the first column of a table."""
    return {name for row in table(TEXT, head) for name in re.findall(r"`(.+?)`", row[0])}


def test_the_example_verifies_a_message_for_the_example_secret() -> None:
    secrets = [each["stringData"] for each in yaml.safe_load_all(block("yaml"))]
    _, archive = (parse_receiver(receiver_secret("example", **fields), "example") for fields in secrets)
    body, headers = archive.request(MESSAGE, int(time.time()))
    scope: dict[str, Any] = {}
    exec(block("python"), scope)
    assert [scope["is_authentic"](secrets[1]["key"], headers, each) for each in (body, body + b" ")] == [True, False]
    sent, shown = json.loads(body), json.loads(block("json"))
    assert (sent["type"], list(sent), list(sent["data"])) == (shown["type"], list(shown), list(shown["data"]))


def test_the_example_accepts_either_key_during_a_rotation() -> None:
    new, old, other = (f"whsec_{letter * 44}" for letter in "ABC")
    receiver = parse_receiver(receiver_secret("example", url="https://127.0.0.1/", key=new, previousKey=old), "example")
    body, headers = receiver.request(MESSAGE, int(time.time()))
    scope: dict[str, Any] = {}
    exec(block("python"), scope)
    assert [scope["is_authentic"](key, headers, body) for key in (new, old, other)] == [True, True, False]


def test_subscription_example_uses_every_key_and_selects_the_example_message() -> None:
    fields = yaml.safe_load(block("yaml", 2))["stringData"]
    grant = {"subject": "User/alice", "namespace": "shop", "verbs": ["get"], "apiGroups": [""], "resources": ["secrets"]}
    data = summarize(PERMIT, PERMIT["status"]["transitions"][1]) | {
        "permit": {"namespace": "shop", "name": "incident-7"},
        "template": {"kind": "GlobalResourcePermitTemplate", "name": "db-password"},
        "roles": [{"kind": "ClusterRole", "name": "db-password"}],
        "grants": [grant | {"resourceNames": ["db"]}],
        "reason": "INC-7, orders are stuck",
    }
    message = Notification.of(data).in_cluster("prod-eu")
    receiver = parse_receiver(receiver_secret("example", **fields), "example")
    assert set(KEYS) <= set(fields)
    assert receiver.subscription.wants(message)
    assert block("text").removesuffix("9f2c...`\n") in json.loads(receiver.request(message, 0)[0])["text"]


def test_the_tables_are_complete() -> None:
    assert named("Key") == set(FIELDS)
    assert (named("Type"), named("`format`")) == (set(Event), set(CHATS))
    assert named("Field") == set(line(PERMIT, TRANSITION | {"message": "any"}))
    monitoring = (DOCS / "guides/monitoring.md").read_text()
    assert [result for result in DeliveryResult if f"`{result}`" not in monitoring] == []
