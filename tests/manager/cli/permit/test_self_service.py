"""The permit commands for a user who is bound in one namespace, and who may not write the status."""

import asyncio
import json
from collections.abc import AsyncIterator
from typing import Any

import pytest
import yaml

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.permit import request
from copyhold.manager.client.permits import transition
from copyhold.manager.kube.interfaces import Event
from copyhold.policy.permits.status.conditions import with_ready
from copyhold.policy.permits.status.transition import Transition
from tests.manager.cli.permit.fake_cluster import (
    ALICE,
    NOW,
    PLACE,
    SYSTEM,
    FakeCluster,
    Open,
    active,
    call,
    keys,
    permit,
    requested,
    template,
    went,
)
from tests.support.permit.self_service import CAROL, named

LOCAL, GLOBAL = "ResourcePermitTemplate", "GlobalResourcePermitTemplate"
TITLE = f"ResourcePermit {PLACE}/incident-1042"
SCHEMA = {
    "required": ["ticket"],
    "properties": {"ticket": {"type": "string", "description": "The incident."}, "lines": {"type": "integer", "default": 10}},
}
RULES = {"required": 2, "approvers": [{"kind": "Group", "name": "sre"}], "reasonPattern": "INC-[0-9]+"}
DEBUG: Manifest = {
    "kind": GLOBAL,
    "metadata": {"name": "debug"},
    "spec": {"paramSchema": SCHEMA, "defaultDuration": "30m", "maxDuration": "8h", "approvals": RULES},
}
NO_GLOBALS: dict[str, Problem] = {GLOBAL: Forbidden("cannot read global templates")}
DENIED = Transition(Phase.DENIED, CAROL, "DeniedByReviewer")


def deleted(one: Manifest) -> Manifest:
    """The permit in the watch event of its deletion."""
    return one | {"metadata": one["metadata"] | {"deletionTimestamp": "2026-03-01T12:00:00Z"}}


# templates


def test_templates_shows_parameters_durations_and_approvers(opened: Open) -> None:
    spec = {"description": "Read the logs.\n\nNot in [b]prod[/b].\n", "approvals": {"auto": True}}
    offered = [DEBUG, {"kind": LOCAL, "metadata": {"name": "debug"}, "spec": spec, "roles": [{"kind": "Role", "name": "logs"}]}]
    opened(offered=offered)
    assert call("templates").stdout.splitlines() == [
        "debug (local)",
        "  purpose    Read the logs.",
        "             Not in [b]prod[/b].",
        "  binds      Role logs",
        "  duration   1h by default, at most 1h",
        "  approvals  automatic",
        "  start      at most 24h after the request",
        "debug (global; request it with --global)",
        "  binds      unknown roles, which the reviewer sees after rendering",
        "  duration   30m by default, at most 8h",
        "  approvals  2, by Group sre",
        "  reason     required, must contain a match of INC-[0-9]+",
        "  param      ticket (string), required: The incident.",
        "  param      lines (integer), default 10",
    ]
    assert json.loads(call("templates", "-o", "json").stdout)["items"] == offered


@pytest.mark.parametrize(
    ("rules", "lines"),
    [
        ({"maxStartDelay": "2h"}, ["start      at most 2h after the request"]),
        ({"auto": True, "maxStartDelay": "7d"}, ["start      at most 7d after the request"]),
        (
            {"autoIf": "'oncall' in requester.groups"},
            [
                "automatic  approved at once if this is true, and otherwise reviewed: 'oncall' in requester.groups",
                "start      at most 24h after the request, for an automatic approval",
            ],
        ),
    ],
)
def test_templates_and_show_explain_auto_if_and_max_start_delay(opened: Open, rules: Manifest, lines: list[str]) -> None:
    opened(requested(approvals=rules), keys(), offered=[DEBUG | {"spec": {"approvals": rules}}])
    for result in (call("templates"), call("show", "incident-1042")):
        assert "".join(f"  {line}\n" for line in lines) in result.stdout


def test_a_user_who_may_not_request_sees_the_templates_that_they_can_list(opened: Open) -> None:
    ready = {"conditions": [{"type": "Ready", "status": "True"}]}
    templates = [
        template() | {"status": ready},
        template(name="broken"),
        template(name="here", namespace="") | {"status": ready | {"namespaces": [PLACE]}},
        template(name="there", namespace="") | {"status": ready | {"namespaces": ["other"]}},
    ]
    cluster = opened(*templates, refuse_create=Forbidden("cannot create"))
    result = call("templates")
    assert [line for line in result.stdout.splitlines() if line[0] != " "] == ["here (global)", "pod-reader (local)"]
    assert "you may not create permits here" in result.stderr
    cluster.refused = dict(NO_GLOBALS)
    assert "you may not list globalresourcepermittemplates" in call("templates").stderr
    cluster.refused[LOCAL] = Forbidden("cannot read templates")
    assert call("templates").exit_code == 1


@pytest.mark.parametrize(
    "words",
    [
        ["templates"],
        ["templates", "-o", "json"],
        ["templates", "-o", "yaml"],
        ["request", "debug"],
        ["request", "debug", "--param", "x=1"],
    ],
)
@pytest.mark.parametrize("terminal", [True, False])
def test_a_template_cannot_send_terminal_escapes(
    opened: Open, monkeypatch: pytest.MonkeyPatch, words: list[str], *, terminal: bool
) -> None:
    evil = "\x1b]0;x\x07\x9b2J\u202e"
    properties = {f"a{evil}": {"enum": [evil, "ok"], "description": evil}, f"b{evil}": {"type": "boolean"}, f"c{evil}": {}}
    spec = {"paramSchema": {"required": list(properties), "properties": properties}, "approvals": {"conditions": [evil]}}
    roles = [{"name": evil}, {"parameter": evil, "choices": [evil]}]
    opened(offered=[DEBUG | {"spec": spec | {"description": evil}, "roles": roles}], refused=NO_GLOBALS)
    monkeypatch.setattr(request, "at_terminal", lambda: terminal)
    output = call(*words, stdin="ok\ny\n1\n").output
    assert "]0;x" in output
    assert output.replace("\n", "").isprintable()


def test_escaped_yaml_reads_back_unchanged(opened: Open) -> None:
    offered = [DEBUG | {"spec": {"description": "a\u202eb\nc\u00a0é"}}]
    opened(offered=offered)
    assert yaml.safe_load(call("templates", "-o", "yaml").stdout)["items"] == offered


# request, extend


@pytest.mark.parametrize("words", [["--global"], []])
def test_parameters_get_their_types_from_a_global_template_that_the_user_cannot_read(opened: Open, words: list[str]) -> None:
    cluster = opened(offered=[DEBUG], refused=NO_GLOBALS)
    result = call("request", "debug", *words, "--param", "ticket=4711", "--param", "lines=5")
    assert (result.exit_code, result.stderr) == (0, "")
    assert cluster.objects[0]["spec"] == {"template": {"kind": GLOBAL, "name": "debug"}, "params": {"ticket": "4711", "lines": 5}}


def test_a_local_template_hides_a_global_one(opened: Open) -> None:
    """A command that worked before a global template was added keeps its meaning."""
    cluster = opened(template(name="debug"), template(name="debug", namespace=""))
    call("request", "debug")
    assert cluster.objects[-1]["spec"]["template"]["kind"] == LOCAL


@pytest.mark.parametrize("offered", [[DEBUG], None], ids=["listed", "not listed"])
def test_template_that_is_not_offered_exits_with_3(opened: Open, offered: list[Manifest] | None) -> None:
    opened(offered=offered, refused=NO_GLOBALS)
    assert call("request", "typo").exit_code == 3


@pytest.mark.parametrize("words", [["request", "pod-reader"], ["extend", "incident-1042", "--duration", "1h"]])
def test_a_dry_run_fails_with_the_refusal_of_the_server(opened: Open, words: list[str]) -> None:
    opened(template(), active(), refuse_create=Blocked(Reason.REFUSED, "spec.reason is required"))
    result = call(*words, "--dry-run")
    assert (result.exit_code, result.stdout, result.stderr) == (1, "", "copyhold: spec.reason is required\n")


def test_waiting_reports_a_denied_permit_that_is_deleted_at_once(opened: Open) -> None:
    """The watch starts at the version that the create returned, and not at a later list."""
    denied = named(went(requested(), DENIED), "mine")
    cluster = opened(template(), later=[denied, deleted(denied)])
    result = call("request", "pod-reader", "--name", "mine", "--wait")
    assert (result.exit_code, result.stderr, cluster.watched_since) == (4, "", "7")


@pytest.mark.parametrize(("words", "reason"), [([], "INC-1042"), (["--reason", "longer"], "longer")])
def test_a_follow_up_has_the_template_and_parameters_of_its_predecessor(opened: Open, words: list[str], reason: str) -> None:
    cluster = opened(named(active(), "first", params={"user": "alice"}, startTime="2026-03-01T11:00:00Z"))
    assert call("extend", "first", "--duration", "1h", *words).exit_code == 0
    assert cluster.objects[-1]["spec"] == {
        "template": {"kind": LOCAL, "name": "pod-reader"},
        "params": {"user": "alice"},
        "reason": reason,
        "duration": "1h",
        "extends": "first",
    }


def test_waiting_for_a_follow_up_ends_with_its_approval(opened: Open) -> None:
    approved = went(requested(startTime="2026-03-01T12:29:58Z"), Transition(Phase.APPROVED, CAROL, "ApprovedByUser"))
    follow_up = named(approved, "next", extends="incident-1042")
    opened(active(), later=[follow_up])
    result = call("extend", "incident-1042", "--duration", "1h", "--name", "next", "--wait")
    assert result.exit_code == 0
    assert result.stdout.endswith("next: Approved; it continues incident-1042 from 2026-03-01T12:29:58Z\n")
    opened(follow_up)
    assert "  extends    incident-1042\n" in call("show", "next").stdout


# Transitions by annotation.


@pytest.mark.parametrize(
    ("one", "words", "says"),
    [
        pytest.param(active(), ["expire", "--as", "alice"], "Expired", id="end"),
        pytest.param(requested(), ["expire", "--as", "alice"], "Expired (you withdrew the request)", id="withdraw"),
        pytest.param(requested(), ["expire"], "Expired", id="end another user's request"),
        pytest.param(requested(), ["deny"], "Denied", id="deny"),
        pytest.param(requested(), ["approve", "--yes"], "Approved", id="approve"),
        pytest.param(
            requested(approvals={"required": 2}),
            ["approve", "--yes"],
            "your approval is recorded, 1 of 2: it stays Requested until it has all approvals",
            id="one of two approvals",
        ),
        pytest.param(went(requested(), Transition(Phase.FAILED, SYSTEM, "No")), ["retry"], "Retrying", id="retry"),
    ],
)
def test_a_transition_falls_back_to_the_annotation(opened: Open, one: Manifest, words: list[str], says: str) -> None:
    cluster = opened(one, keys(), forbidden=("status",), controller=lambda _, changed: [deleted(changed)])
    result = call(*words, "incident-1042")
    assert (result.exit_code, result.stderr, result.stdout.splitlines()[-1]) == (0, "", f"{TITLE}: {says}")
    assert cluster.forbidden_writes == 0


@pytest.mark.parametrize("words", [["expire"], ["deny"], ["approve", "--yes"]], ids=" ".join)
def test_a_transition_can_be_repeated_after_the_webhook_was_absent(opened: Open, words: list[str]) -> None:
    cluster = opened(requested(), keys(), forbidden=("status",), admission=False)
    assert "then try again" in call(*words, "incident-1042").stderr
    cluster.admission = True
    result = call(*words, "incident-1042")
    assert (result.exit_code, result.stderr) == (0, "")


@pytest.mark.parametrize("forbidden", [("",), ("status",)])
def test_a_permit_is_ended_although_access_reviews_fail(opened: Open, forbidden: tuple[str, ...]) -> None:
    opened(active(), forbidden=forbidden, refused={"SelfSubjectAccessReview": Forbidden("no reviews")})
    assert call("expire", "incident-1042").exit_code == 0


@pytest.mark.parametrize("forbidden", [("status",), ("status", "")])
def test_a_dry_run_that_rbac_forbids_is_not_sent(opened: Open, forbidden: tuple[str, ...]) -> None:
    cluster = opened(requested(), forbidden=forbidden)
    assert (call("list", "--to-review").exit_code, cluster.forbidden_writes) == (0, 0)


@pytest.mark.parametrize(
    ("settings", "code", "says"),
    [
        pytest.param({"forbidden": ("status", "")}, 1, "ask a reviewer to do it", id="no permission"),
        pytest.param({"admission": False}, 1, "no transition was recorded", id="no webhook"),
        pytest.param(
            {"controller": lambda one, _: [went(one, DENIED)]},
            1,
            "another transition came first",
            id="another transition came first",
        ),
        pytest.param({"controller": lambda one, _: [deleted(one)]}, 3, "no longer exists", id="deleted"),
    ],
)
def test_transition_that_does_not_happen_is_a_failure(opened: Open, settings: Manifest, code: int, says: str) -> None:
    opened(requested(), **{"forbidden": ("status",)} | settings)
    result = call("deny", "incident-1042")
    assert (result.exit_code, result.stdout) == (code, "")
    assert says in result.stderr


def test_a_controller_that_does_not_record_the_transition_is_reported(opened: Open, monkeypatch: pytest.MonkeyPatch) -> None:
    async def silent(*_: Any, **__: Any) -> AsyncIterator[Event]:
        yield await asyncio.Future[Event]()

    opened(active(), forbidden=("status",))
    monkeypatch.setattr(FakeCluster, "watch", silent)
    monkeypatch.setattr(transition, "TIMEOUT", 0)
    result = call("expire", "incident-1042")
    assert (result.exit_code, result.stdout) == (1, "")
    assert "is stored, but the controller has not recorded it" in result.stderr


def test_a_refusal_by_the_webhook_is_not_repeated_by_annotation(opened: Open) -> None:
    """Only an RBAC denial makes the command fall back to the annotation."""
    cluster = opened(requested(), keys())
    assert call("approve", "incident-1042", "--yes", "--as", "alice").exit_code == 1
    assert len(cluster.patches) == 1


# list


@pytest.mark.parametrize("forbidden", [(), ("status",)], ids=["by status", "by annotation"])
@pytest.mark.parametrize(
    ("words", "listed"),
    [
        pytest.param(["--mine"], ["own"], id="mine"),
        pytest.param(["--mine", "--as", "alice", "--phase", "active", "-A"], ["incident-1042"], id="mine and active"),
        pytest.param(["--to-review"], ["open"], id="to review"),
        pytest.param(["--to-review", "--as", "carol", "-A"], ["for-carol"], id="another reviewer"),
        pytest.param(["--to-review", "--mine"], [], id="no self-approval"),
    ],
)
def test_list_filters_combine(opened: Open, words: list[str], listed: list[str], forbidden: tuple[str, ...]) -> None:
    cluster = opened(
        active(),
        permit("new"),
        requested("open"),
        named(requested(), "own", requester=ALICE | {"name": "bob"}),
        requested("for-carol", approvals={"approvers": [{"kind": "User", "name": "carol"}]}),
        requested("half", approvals={"required": 2, "approvers": [{"kind": "User", "name": "bob"}]}),
        keys(),
    )
    assert call("approve", "half", "--yes").exit_code == 0
    cluster.forbidden, before = forbidden, json.dumps(cluster.objects)
    items = json.loads(call("list", *words, "-o", "json").stdout)["items"]
    assert ([each["metadata"]["name"] for each in items], json.dumps(cluster.objects)) == (listed, before)


def test_request_that_cannot_be_approved_shows_why_and_is_not_listed_to_review(opened: Open) -> None:
    waiting = named(requested(), "mine")
    blocked = waiting | {"status": with_ready(waiting["status"], NOW, "False", "NotApprovable", "bob is no approver")}
    opened(blocked, keys())
    assert call("list").stderr == f"ResourcePermit {PLACE}/mine is not ready: NotApprovable: bob is no approver\n"
    assert "  phase      Requested: bob is no approver\n" in call("show", "mine").stdout
    assert call("list", "--to-review").stdout == ""
    opened(template(), later=[waiting, blocked, waiting, went(waiting, DENIED)])
    lines = call("request", "pod-reader", "--name", "mine", "--wait").stdout.splitlines()
    assert lines[-3] == "not ready: NotApprovable: bob is no approver"
    assert lines[-4] == lines[-2] == "waiting for reviewers: 0 of 1 approvals, by User bob"


def test_to_review_fails_if_the_webhook_does_not_answer(opened: Open, monkeypatch: pytest.MonkeyPatch) -> None:
    """An empty list would tell the reviewer that nothing waits."""

    async def down(*_: Any, **__: Any) -> Manifest:
        raise Unavailable("failed calling webhook")

    opened(requested())
    monkeypatch.setattr(FakeCluster, "merge_patch", down)
    assert call("list", "--to-review").exit_code == 1


def test_a_request_does_not_try_to_read_a_forbidden_template(opened: Open) -> None:
    """`permit activity` would flag the refusal."""
    hidden = template(namespace="")
    cluster = opened(offered=[hidden], refused={hidden["kind"]: Forbidden("no get")})
    assert (call("request", "pod-reader").exit_code, cluster.refused_gets) == (0, 0)
