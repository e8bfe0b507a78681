"""Which transitions a chat gets, and the content of the messages. The tests read Slack's text; all formats share its lines."""

from dataclasses import replace
from typing import Any

import pytest

from copyhold.apis.meta import RBAC, Manifest
from copyhold.policy.permits.notifications.chat import is_news
from copyhold.policy.permits.notifications.chat_grants import SHOWN_GRANTS
from copyhold.policy.permits.permissions.risks import Risk
from tests.manager.permits.lifecycle import GRANT, Life
from tests.support.permit.chat import BOTH, LIVES, expire, notification, text


def headlines(life: Life) -> list[str]:
    """The first line of each message, without the permit and the cluster."""
    messages = [notification(life, index) for index in range(len(life.status["transitions"]))]
    return [text(each).partition(": permit ")[0] for each in messages if is_news(each)]


@pytest.mark.parametrize("name", LIVES)
def test_a_chat_gets_the_request_the_decision_each_failure_and_the_end(name: str) -> None:
    live, expected = LIVES[name]
    assert headlines(live(Life())) == expected


def test_a_request_has_the_cluster_the_roles_the_grants_and_the_command() -> None:
    life = Life().requested()
    assert text(notification(life, reason="INC-7")).splitlines() == [
        "*Review needed*: permit `solar/inc-1042` in cluster `prod`",
        "`alice` requested the local template `pods` for 30m",
        "Roles: `Role solar/reader`",
        "Reason: `INC-7`",
        "Grant: `User/alice` may `get` `pods` in `solar`",
        "Objects: `RoleBinding`",
        f"To review and approve: `copyhold permit approve inc-1042 -n solar --digest {life.status['request']['digest']}`",
    ]


def rule(resources: str, verbs: str = "get", group: str = "", **more: Any) -> Manifest:
    """A grant to alice."""
    return GRANT | {"resources": resources.split(), "verbs": verbs.split(), "apiGroups": [group]} | more


@pytest.mark.parametrize(
    ("life", "data", "shown", "absent"),
    [
        (Life().auto(), {}, "Grant: `User/alice` may `get` `pods`", "permit approve"),
        (Life().approved(), {"grants": [rule("secrets")]}, "Roles: `Role solar/reader`\nRisks: *Secrets*", "Grant:"),
        (Life().approved(), {"start": "2026-04-01T00:00:00Z"}, "Start: `2026-04-01T00:00:00Z`", "End:"),
        (Life().requested(), {"extends": "inc-1"}, "Extends: `inc-1`", "Start:"),
        (Life().requested(), {"grants": []}, "It grants no RBAC permissions.", "Grant:"),
        (Life().requested(), {"grants": None}, "The request has changed", "no RBAC"),
        (Life().failed(), {}, "Cause: ResourceApplyFailed\nMessage: `Role solar/reader: no`", "permit approve"),
        (expire(Life().requested(), "Withdrawn"), {}, "Cause: the request was withdrawn", "permit approve"),
        (expire(Life().requested(), "DeadlineExceeded"), {}, "Cause: no reviewer decided before the deadline", "End:"),
        (expire(Life().requested(), "Withdrawn"), {"start": "2026-04-01T00:00:00Z"}, "without access", "Start:"),
    ],
)
def test_a_message_has_the_details_of_its_transition(life: Life, data: Manifest, shown: str, absent: str) -> None:
    message = text(notification(life, **data))
    assert shown in message
    assert absent not in message


@pytest.mark.parametrize(
    ("grant", "line"),
    [
        (rule("secrets"), "`get` `secrets` in `solar` (Secrets)"),
        (rule("secrets", resourceNames=["db"]), "`get` `secrets` named `db` in `solar` (Secrets)"),
        (rule("secrets", group="vault.example.com"), "`get` `secrets` of `vault.example.com` in `solar`"),
        (rule("*", "list"), "`list` all resources of `core` in `solar` (Secrets, exec)"),
        (
            rule("widgets", "*", "*", namespace=""),
            "do anything with `widgets` of all API groups in the whole cluster (cluster-wide)",
        ),
        (rule("", nonResourceURLs=["/metrics"], namespace=""), "`get` the URLs `/metrics` in the whole cluster (cluster-wide)"),
        (
            {"subject": "User/alice", "namespace": "solar", "unresolved": "no role"},
            "do anything in `solar`, as far as Copyhold can tell: `no role` (unresolved)",
        ),
    ],
)
def test_a_grant_shows_its_names_its_api_groups_and_its_risks(grant: Manifest, line: str) -> None:
    assert f"Grant: `User/alice` may {line}" in text(notification(Life().requested(), grants=[grant])).splitlines()


def test_risk_shows_whether_it_is_limited_to_named_objects() -> None:
    named = [rule("secrets pods/exec", resourceNames=[f"db-{index}"]) for index in range(20)]
    limited, unlimited = (text(notification(Life().requested(), grants=each)) for each in (named, [*named, rule("secrets")]))
    assert f"Risk: *Secrets*, for named objects only. {Risk.SECRETS.explanation}" in limited
    assert f"Risk: *Secrets*. {Risk.SECRETS.explanation}" in unlimited
    assert "may `get` `secrets` in `solar`" in unlimited


def test_shortening_hides_no_risk() -> None:
    harmless = " ".join(f"a{index:02}-harmless" for index in range(60))
    grants = [rule(f"widgets{index}") for index in range(10)]
    grants += [rule("clusterroles", f"{harmless} escalate", RBAC, resourceNames=[str(index)]) for index in range(10)]
    grants += [rule(f"{harmless} secrets"), rule("secrets", subject="Group/all", namespace="vault")]
    lines = text(notification(Life().requested(), grants=grants)).splitlines()
    shown = [line for line in lines if line.startswith("Grant:")]
    assert len(shown) == SHOWN_GRANTS
    assert "may `escalate, a00-harmless" in shown[0]
    assert "`secrets, a00-harmless" in shown[-1]
    assert " more in `solar` (Secrets)" in shown[-1]
    assert "Not shown: 15 of 22 grants, for `Group/all, User/alice` in `solar, vault` (escalate, Secrets)" in lines


def test_a_message_that_an_earlier_release_stored_is_shown() -> None:
    """Such a message lacks the newer fields."""
    message = notification(Life().approved())
    old = {key: value for key, value in message.data.items() if key not in ("roles", "kinds", "approvers", "previousPhase")}
    assert is_news(replace(message, data=old))
    assert text(replace(message, data=old)).startswith(f"{BOTH}: permit `solar/inc-1042` in cluster `prod`")
