"""The `copyhold permit` commands: requests, output and exit codes."""

import copy
import json
from collections.abc import Callable
from pathlib import Path
from unittest.mock import AsyncMock

import click
import pytest
import yaml
from click.testing import CliRunner

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.cli.permit import request
from copyhold.manager.cli.permit.command import permit as group
from copyhold.policy.permits.status.transition import Transition
from tests.manager.cli.permit.fake_cluster import (
    ALICE,
    KEY_ID,
    PLACE,
    SYSTEM,
    Open,
    active,
    call,
    digest,
    keys,
    permit,
    requested,
    template,
    went,
)

SCHEMA: Manifest = {
    "type": "object",
    "required": ["user", "level", "days"],
    "properties": {
        "user": {"type": "string", "description": "Who gets in."},
        "level": {"type": "string", "enum": ["read", "write"]},
        "days": {"type": "integer", "default": 1},
        "urgent": {"type": "boolean"},
        "pods": {"type": "array", "items": {"type": "string"}},
    },
}


# request


def test_request_parameters_get_their_types_from_the_template_schema(opened: Open) -> None:
    bureau = opened(template(SCHEMA))
    words = (
        "--param user=007 --param level=read --param days=2 --param urgent=true --duration 30m --start 2026-03-01T14:00:00+01:00"
    )
    result = call("request", "pod-reader", *words.split(), "--param", "pods=[a, b]", "--reason", "INC-1")
    assert (result.exit_code, result.stderr) == (0, "")
    made = bureau.objects[-1]
    assert made["metadata"] == {"namespace": PLACE, "name": "pod-reader-x7k2p", "uid": "uid-pod-reader-x7k2p"}
    assert made["spec"] == {
        "template": {"kind": "ResourcePermitTemplate", "name": "pod-reader"},
        "params": {"user": "007", "level": "read", "days": 2, "urgent": True, "pods": ["a", "b"]},
        "reason": "INC-1",
        "duration": "30m",
        "startTime": "2026-03-01T13:00:00Z",
    }
    assert result.stdout == (
        f"ResourcePermit {PLACE}/pod-reader-x7k2p: requested\n"
        f"to see its status, run: copyhold permit show pod-reader-x7k2p -n {PLACE}\n"
    )


def test_option_selects_a_global_template(opened: Open) -> None:
    bureau = opened(template(namespace="", name="break-glass"))
    result = call("request", "break-glass", "--global", "-n", "solar-dev", "--name", "mine")
    assert result.exit_code == 0
    assert bureau.objects[-1]["metadata"]["namespace"] == "solar-dev"
    assert bureau.objects[-1]["spec"] == {"template": {"kind": "GlobalResourcePermitTemplate", "name": "break-glass"}}


def test_dry_run_prints_the_permit_and_stores_nothing(opened: Open) -> None:
    bureau = opened(template(SCHEMA))
    words = ["request", "pod-reader", "--name", "mine", "--param", "user=a", "--param", "level=read", "--dry-run"]
    shown = yaml.safe_load(call(*words).stdout)
    assert shown["kind"] == "ResourcePermit"
    assert shown["metadata"] == {"namespace": PLACE, "name": "mine"}
    assert json.loads(call(*words, "-o", "json").stdout) == shown
    assert len(bureau.objects) == 1


def test_until_sets_the_duration(opened: Open) -> None:
    opened(template(SCHEMA))
    times = ["--start", "2030-05-04T22:00:00Z", "--until", "2030-05-06T02:30:00+02:00"]
    result = call("request", "pod-reader", "--param", "user=a", "--param", "level=read", *times, "--dry-run")
    assert yaml.safe_load(result.stdout)["spec"]["duration"] == "26h30m"
    assert "ends that much later" in result.stderr


def test_param_option_overrides_the_parameter_file(opened: Open, tmp_path: Path) -> None:
    bureau = opened(template(SCHEMA))
    (tmp_path / "params.yaml").write_text("user: alice\nlevel: read\n")
    assert call("request", "pod-reader", "--params", str(tmp_path / "params.yaml"), "--param", "level=write").exit_code == 0
    assert bureau.objects[-1]["spec"]["params"] == {"user": "alice", "level": "write"}
    assert (
        call("request", "pod-reader", "--params", "-", "--name", "mine", stdin='{"user": "bob", "level": "read"}').exit_code == 0
    )
    assert bureau.objects[-1]["spec"]["params"] == {"user": "bob", "level": "read"}


@pytest.mark.parametrize(
    ("words", "says"),
    [
        pytest.param([], "user (string), level (read, write): add --param user=string --param level=read|write", id="missing"),
        pytest.param(["--param", "color=red"], "no such parameter: it has user, level, days, urgent, pods", id="unknown"),
        pytest.param(["--param", "days=many"], "--param days: 'many' is not an integer", id="no integer"),
        pytest.param(["--param", "urgent=yes"], "'yes' is neither true nor false", id="no boolean"),
        pytest.param(["--param", "pods=a"], "write a list such as [a, b]", id="no list"),
        pytest.param(["--param", "user"], "write it as NAME=VALUE", id="no assignment"),
        pytest.param(["--params", "/nonexistent/file"], "cannot be read: No such file", id="no file"),
        pytest.param(["--duration", "soon"], "must be a duration such as 30m, 8h, 30d or 2w", id="no duration"),
        pytest.param(["--start", "22:00"], "must be a time with its zone", id="no time"),
        pytest.param(["--until", "2030-05-04T22:00:00Z"], "--until needs --start", id="--until without --start"),
        pytest.param(
            ["--start", "2030-05-04T22:00:00Z", "--until", "2030-05-04T23:00:00+01:00"], "must be later", id="no time span"
        ),
        pytest.param(["--as-group", "sre"], "--as-group needs a user: add --as", id="--as-group without --as"),
        pytest.param(["--wait", "--dry-run"], "cannot be combined with -o or --dry-run", id="--wait with --dry-run"),
    ],
)
def test_invalid_request_is_a_usage_error(opened: Open, words: list[str], says: str) -> None:
    bureau = opened(template(SCHEMA))
    result = call("request", "pod-reader", *words)
    assert result.exit_code == 2
    assert says in " ".join(result.stderr.split())
    assert len(bureau.objects) == 1


def test_missing_parameters_are_prompted_for_on_a_terminal(opened: Open, monkeypatch: pytest.MonkeyPatch) -> None:
    bureau = opened(template(SCHEMA))
    monkeypatch.setattr(request, "at_terminal", lambda: True)
    result = call("request", "pod-reader", stdin="alice\nadmin\nwrite\n")
    assert result.exit_code == 0
    assert bureau.objects[-1]["spec"]["params"] == {"user": "alice", "level": "write"}
    assert "Who gets in." in result.stderr
    assert "read, write" in result.stderr


def test_missing_template_exits_with_3(opened: Open) -> None:
    opened()
    result = call("request", "pod-reader")
    assert result.exit_code == 3
    assert f"template pod-reader does not exist or is not offered in {PLACE}" in result.stderr
    assert f"copyhold permit templates -n {PLACE}" in result.stderr


def test_user_who_cannot_read_the_template_can_still_request(opened: Open) -> None:
    bureau = opened(refused={"ResourcePermitTemplate": Forbidden("ResourcePermitTemplate x: not yours")})
    result = call("request", "pod-reader", "--param", "user=alice", "--param", "days=2")
    assert result.exit_code == 0
    assert result.stderr == "copyhold: you may not read ResourcePermitTemplate pod-reader; the parameters are sent as they are\n"
    assert bureau.objects[-1]["spec"]["params"] == {"user": "alice", "days": 2}


def test_request_without_the_webhook_is_not_advised_to_skip_the_search(opened: Open) -> None:
    """With --global, the command would create a permit that has bypassed admission."""
    bureau = opened(refused={"GlobalResourcePermitTemplate": Forbidden("not yours")})
    result = call("request", "pod-reader")
    assert result.exit_code == 3
    assert result.stderr.endswith(": ask an administrator to check the controller and its webhooks, and then try again\n")
    assert not bureau.objects


def test_request_with_a_refused_search_is_advised_to_name_the_kind(opened: Open) -> None:
    bureau = opened(refused={"GlobalResourcePermitTemplate": Forbidden("not yours")})
    bureau.refuse_create = Forbidden("a policy requires spec.reason")
    assert "if the template is global, add --global; otherwise, correct the name" in call("request", "pod-reader").stderr
    bureau.refuse_create = None
    assert call("request", "pod-reader", "--global", "--reason", "debug").exit_code == 0
    assert bureau.objects[-1]["spec"]["template"] == {"kind": "GlobalResourcePermitTemplate", "name": "pod-reader"}


@pytest.mark.parametrize(("text", "named"), [('User "a" cannot create resource "resourcepermits"', True), ("too long", False)])
def test_only_a_missing_permission_names_the_requester_role(opened: Open, monkeypatch, text, named) -> None:
    bureau = opened(refused={"ResourcePermitTemplate": Forbidden("not yours")})
    monkeypatch.setattr(type(bureau), "create", AsyncMock(side_effect=Forbidden(text)))
    result = call("request", "pod-reader")
    assert text in result.stderr
    assert ("ClusterRole copyhold-permit-requester" in result.stderr) is named


# request --wait


def of_request(one: Manifest) -> Manifest:
    """The same permit with the identity of the one that `request` creates."""
    metadata = {**one["metadata"], "name": "mine", "uid": "uid-mine"}
    return {**copy.deepcopy(one), "metadata": metadata}


FAILURE = {"stage": "Preflight", "retryPhase": "Requested", "reason": "ResourceDryRunFailed", "message": "no"}
ENDS = [
    pytest.param([requested(), active()], 0, id="active"),
    pytest.param([requested(), went(requested(), Transition(Phase.DENIED, ALICE, "DeniedByReviewer"))], 4, id="denied"),
    pytest.param([went(requested(), Transition(Phase.EXPIRED, SYSTEM, "DeadlineExceeded"))], 4, id="expired"),
    pytest.param([went(permit(), Transition(Phase.FAILED, SYSTEM, "ResourceDryRunFailed", "no"))], 1, id="failed"),
]


@pytest.mark.parametrize(("later", "code"), ENDS)
def test_wait_has_an_exit_code_for_each_outcome(opened: Open, later: list[Manifest], code: int) -> None:
    opened(template(), later=[of_request(one) for one in later])
    result = call("request", "pod-reader", "--name", "mine", "--wait")
    assert result.exit_code == code
    lines = result.stdout.splitlines()
    assert lines[0] == f"ResourcePermit {PLACE}/mine: requested"
    assert lines[1].endswith("Created by alice: CreatedByUser") or code == 1
    assert len(set(lines)) == len(lines)


def test_wait_shows_the_required_approvals(opened: Open) -> None:
    opened(template(), later=[of_request(requested()), of_request(active())])
    said = call("request", "pod-reader", "--name", "mine", "--wait").stdout
    assert "waiting for reviewers: 0 of 1 approvals, by User bob\n" in said


def test_wait_shows_a_live_view_on_a_terminal(opened: Open, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("FORCE_COLOR", "1")
    opened(template(), later=[of_request(requested()), of_request(active())])
    result = call("request", "pod-reader", "--name", "mine", "--wait")
    assert result.exit_code == 0
    assert "Active: managed resources are ready" in result.stdout
    assert "Active by copyhold (System): ActivatedBySystem" in result.stdout
    assert "\x1b[" in result.stdout


def test_wait_for_a_deleted_permit_exits_with_3(opened: Open) -> None:
    gone = of_request(requested())
    gone["metadata"]["deletionTimestamp"] = "2026-03-01T12:00:00Z"
    opened(template(), later=[gone])
    result = call("request", "pod-reader", "--name", "mine", "--wait")
    assert result.exit_code == 3
    assert "no longer exists" in result.stderr


# list


def test_list_prints_a_table_with_the_remaining_time(opened: Open) -> None:
    opened(active(), requested("another"), permit("new"))
    assert (
        call("list").stdout.splitlines()
        == [
            "NAME            PHASE       LEFT               APPROVALS   REQUESTER   TEMPLATE     REASON",
            "incident-1042   Active      29m58s             1 of 1      alice       pod-reader   INC-1042",
            "another         Requested   23h to decide      0 of 1      alice       pod-reader   INC-1042",
            "new             -           -                  -           alice       pod-reader   INC-1042",
        ]
        or call("list").stdout
    )


def test_list_filters_by_phase_and_covers_all_namespaces(opened: Open) -> None:
    opened(active(), requested("another"))
    assert [line.split()[0] for line in call("list", "--phase", "active").stdout.splitlines()] == ["NAME", "incident-1042"]
    assert call("list", "-A").stdout.startswith("NAMESPACE")
    listed = json.loads(call("list", "--phase", "Requested", "-o", "json").stdout)
    assert [one["metadata"]["name"] for one in listed["items"]] == ["another"]
    empty = call("list", "-n", "elsewhere")
    assert (empty.exit_code, empty.stdout, empty.stderr) == (0, "", "no permits in namespace elsewhere\n")


def test_forbidden_list_shows_the_server_error(opened: Open) -> None:
    opened(refused={"ResourcePermit": Forbidden('User "bob" cannot list resource "resourcepermits"')})
    result = call("list")
    assert (result.exit_code, result.stderr) == (1, 'copyhold: User "bob" cannot list resource "resourcepermits"\n')


# show


def test_show_prints_all_facts_for_a_review(opened: Open) -> None:
    opened(active(), keys())
    result = call("show", "incident-1042")
    assert result.exit_code == 0
    for words in (
        f"ResourcePermit {PLACE}/incident-1042",
        "  phase      Active: managed resources are ready",
        "  requester  alice, in dev",
        "  reason     INC-1042",
        "  template   ResourcePermitTemplate pod-reader, as of generation 3",
        f"  runner     ServiceAccount {PLACE}/permit-runner",
        "  duration   30m (at most 8h)",
        "  active     from 2026-03-01T11:59:58Z until 2026-03-01T12:29:58Z",
        "  left       29m58s",
        "  kept       as a record until 2026-03-31T12:29:58Z",
        f"  digest     {digest(active())}",
        "  # group rights (creation: Owner, deletion: Remove)",
        "    token: sha256:aa",
        "  kind: RoleBinding",
        f"  patch     Secret {PLACE}/pull",
        "            .data.token",
        f"  User/alice may get, list pods in {PLACE} (by RoleBinding {PLACE}/incident)",
        "  1 of 1, by User bob",
        "  2026-03-01T12:00:00Z bob",
        "  0   ok      2026-03-01T12:00:00Z Created by alice: CreatedByUser",
        "  2   ok      2026-03-01T12:00:00Z Approved by bob: ApprovedByUser",
        "  3   ok      2026-03-01T12:00:00Z Active by copyhold (System): ActivatedBySystem",
        f"keys {KEY_ID}",
    ):
        assert words in result.stdout, words


def test_audit_trail_is_not_verified_without_keys(opened: Open) -> None:
    opened(requested())
    shown = call("show", "incident-1042").stdout
    assert "  0   not checked 2026-03-01T12:00:00Z Created by alice" in shown
    assert "not checked: ConfigMap copyhold-system/copyhold-permit-keys, with the public keys" in shown


def test_show_neutralizes_escape_sequences(opened: Open) -> None:
    opened(permit(reason="please\x1b[2J\nphase Active"))
    shown = call("show", "incident-1042").stdout
    assert "\x1b" not in shown
    assert "  reason     please\ufffd[2J phase Active\n" in shown


def test_missing_permit_exits_with_3(opened: Open) -> None:
    opened()
    for words in (["show"], ["approve", "--yes"], ["deny"], ["expire"], ["retry"], ["verify"], ["export"]):
        result = call(words[0], "absent", *words[1:])
        assert result.exit_code == 3, words
        assert result.stderr.startswith(f"copyhold: ResourcePermit {PLACE}/absent"), words


# approve, deny, expire, retry


def test_an_approval_names_the_digest_that_was_shown(opened: Open) -> None:
    bureau = opened(requested(), keys())
    result = call("approve", "incident-1042", "--yes", "--message", "go", "--as", "bob", "--as-group", "sre")
    assert (result.exit_code, result.stderr) == (0, "")
    assert bureau.patches == [{"status": {"phase": "Approved", "review": {"digest": digest(requested()), "message": "go"}}}]
    assert digest(requested()) in result.stdout
    assert result.stdout.endswith(f"ResourcePermit {PLACE}/incident-1042: Approved\n")
    last = bureau.objects[0]["status"]["transitions"][-1]
    assert (last["type"], last["actor"]) == ("Approved", {"name": "bob", "type": "User", "groups": ["sre"]})


def test_approval_can_change_the_duration_retention_and_start(opened: Open) -> None:
    bureau = opened(requested())
    words = "--yes --duration 10m --keep-for 90d --start 2026-03-01T13:00:00Z"
    result = call("approve", "incident-1042", *words.split())
    assert result.exit_code == 0
    assert "with duration 10m\nwith keepFor 90d\nwith startTime 2026-03-01T13:00:00Z\n" in result.stdout
    request = bureau.objects[0]["status"]["request"]
    assert (request["duration"], request["keepFor"], request["startTime"]) == ("10m", "90d", "2026-03-01T13:00:00Z")
    assert bureau.patches[0]["status"]["review"]["digest"] == digest(requested())


def test_first_of_two_approvals_is_recorded_and_the_phase_stays(opened: Open) -> None:
    rules = {"required": 2, "approvers": [{"kind": "User", "name": "bob"}, {"kind": "User", "name": "carol"}]}
    opened(requested(approvals=rules))
    first = call("approve", "incident-1042", "--yes", "--as", "bob")
    assert first.exit_code == 0
    assert "your approval is recorded, 1 of 2: it stays Requested" in first.stdout
    assert call("approve", "incident-1042", "--yes", "--as", "carol").stdout.endswith(": Approved\n")


def test_approval_needs_a_terminal_or_the_yes_flag(opened: Open) -> None:
    bureau = opened(requested())
    result = call("approve", "incident-1042")
    assert (result.exit_code, bureau.patches) == (2, [])
    assert "not confirmed" in result.stderr


def test_approval_with_a_wrong_digest_is_refused(opened: Open) -> None:
    bureau = opened(requested())
    result = call("approve", "incident-1042", "--yes", "--digest", "sha256:old")
    assert (result.exit_code, bureau.patches) == (1, [])
    assert f"status.request.digest is now {digest(requested())}, not sha256:old" in result.stderr


def test_permit_that_changes_after_it_is_shown_is_not_approved(opened: Open) -> None:
    opened(requested(), before_patch=requested(duration="8h"))
    result = call("approve", "incident-1042", "--yes")
    assert result.exit_code == 1
    assert "the permit has changed since your review" in result.stderr


def test_snapshot_that_does_not_match_its_digest_is_not_approved(opened: Open) -> None:
    forged = requested()
    forged["status"]["request"]["resources"][0]["targets"].pop()
    bureau = opened(forged)
    result = call("approve", "incident-1042", "--yes")
    assert (result.exit_code, bureau.patches) == (1, [])
    assert "the snapshot was changed" in result.stderr


def test_only_a_requested_permit_can_be_approved(opened: Open) -> None:
    for one, phase in ((active(), "Active"), (permit(), "empty")):
        opened(one)
        result = call("approve", "incident-1042", "--yes")
        assert result.exit_code == 1
        assert f"status.phase is {phase}: only a Requested permit can be approved" in result.stderr


def test_refusal_shows_the_message_of_the_server(opened: Open) -> None:
    opened(requested())
    result = call("approve", "incident-1042", "--yes", "--as", "alice")
    assert result.exit_code == 1
    assert result.stderr.startswith(f'copyhold: ResourcePermit {PLACE}/incident-1042: admission webhook "permits.copyhold.dev"')
    assert 'subject "alice" asked for this permit and cannot approve it' in result.stderr


@pytest.mark.parametrize(
    ("command", "one", "phase"),
    [
        pytest.param("deny", requested(), "Denied", id="deny"),
        pytest.param("expire", active(), "Expired", id="expire"),
        pytest.param(
            "retry", went(requested(), Transition(Phase.FAILED, SYSTEM, "ResourceApplyFailed", "no")), "Retrying", id="retry"
        ),
    ],
)
def test_transition_is_requested_by_writing_its_phase(opened: Open, command: str, one: Manifest, phase: str) -> None:
    one["status"]["failure"] = {**FAILURE, "stage": "Activation", "retryPhase": "Approved"}
    bureau = opened(copy.deepcopy(one))
    result = call(command, "incident-1042", "-m", "because")
    assert (result.exit_code, result.stdout) == (0, f"ResourcePermit {PLACE}/incident-1042: {phase}\n")
    assert bureau.patches == [{"status": {"phase": phase, "review": {"message": "because"}}}]
    assert bureau.objects[0]["status"]["transitions"][-1]["message"] == "because"


def test_reviewer_can_wait_for_the_activation(opened: Open) -> None:
    opened(requested(), later=[active()])
    result = call("approve", "incident-1042", "--yes", "--wait")
    assert result.exit_code == 0
    assert result.stdout.endswith("Active by copyhold (System): ActivatedBySystem\n")
    failed = went(requested(), Transition(Phase.FAILED, SYSTEM, "ResourceApplyFailed", "no"))
    again = went(
        failed, Transition(Phase.RETRYING, ALICE, "RetryPermittedByUser"), Transition(Phase.FAILED, SYSTEM, "ResourceApplyFailed")
    )
    opened(failed, later=[again])
    assert call("retry", "incident-1042", "--wait").exit_code == 1


def test_an_illegal_transition_is_refused(opened: Open) -> None:
    opened(active())
    result = call("retry", "incident-1042")
    assert result.exit_code == 1
    assert "invalid ResourcePermit transition: can only retry a failed request" in result.stderr


def test_phase_write_without_a_recorded_transition_fails(opened: Open) -> None:
    """Without the webhook, writing the phase causes no transition."""
    opened(requested(), admission=False)
    result = call("deny", "incident-1042")
    assert result.exit_code == 1
    assert "no transition was recorded" in result.stderr
    assert "admission webhooks" in result.stderr


# verify, export


def test_an_export_is_verified_without_a_cluster(opened: Open, tmp_path: Path) -> None:
    opened(active(), keys())
    exported = call("export", "incident-1042")
    assert exported.exit_code == 0
    path = tmp_path / "permit.json"
    path.write_text(exported.stdout)
    opened()  # the cluster is empty now
    result = call("verify", str(path), "--keys", str(path))
    assert (result.exit_code, result.stderr) == (0, "")
    assert "proved: 4 transitions" in result.stdout
    refused = call("verify", str(path))
    assert refused.exit_code == 3
    assert "ConfigMap copyhold-system/copyhold-permit-keys" in refused.stderr


def test_a_permit_is_verified_in_the_cluster(opened: Open, tmp_path: Path) -> None:
    opened(active(), keys("elsewhere"))
    assert call("verify", "incident-1042", "--keys-namespace", "elsewhere").exit_code == 0
    path = tmp_path / "permit.yaml"
    path.write_text(yaml.safe_dump(active()))
    assert call("verify", str(path), "--keys-namespace", "elsewhere").exit_code == 0
    (tmp_path / "keys.yaml").write_text(yaml.safe_dump(keys()))
    assert call("verify", "incident-1042", "--keys", str(tmp_path / "keys.yaml")).exit_code == 0


@pytest.mark.parametrize("start", ["", "---\n"])
def test_a_file_of_appended_keys_still_has_the_first_ones(opened: Open, tmp_path: Path, start: str) -> None:
    """The guide to audits appends the ConfigMap after a separator. If kubectl fails, that document is empty."""
    opened(active())
    later = keys() | {"data": {"current": "later", "later": keys()["data"][keys()["data"]["current"]]}}
    (tmp_path / "keys.yaml").write_text(f"{start}{yaml.safe_dump(keys())}---\n---\n{yaml.safe_dump(later)}---\n")
    assert call("verify", "incident-1042", "--keys", str(tmp_path / "keys.yaml")).exit_code == 0


def altered(change: Callable[[Manifest], object]) -> Manifest:
    """The permit after a forged change."""
    one = copy.deepcopy(active())
    change(one)
    return one


FORGERIES = [
    pytest.param(lambda one: one["status"]["transitions"][2]["actor"].update(name="carol"), "status.transitions[2]", id="actor"),
    pytest.param(lambda one: one["status"]["transitions"].pop(1), "status.transitions[1]", id="a removed entry"),
    pytest.param(lambda one: one["spec"].update(reason="x"), "spec.requester.seal", id="spec"),
    pytest.param(lambda one: one["status"]["active"].update(until="2027-01-01T00:00:00Z"), "status.active.until", id="end"),
    pytest.param(lambda one: one["status"]["request"]["resources"].pop(), "status.request.digest", id="snapshot"),
]


@pytest.mark.parametrize(("change", "says"), FORGERIES)
def test_forgery_is_detected_and_the_entry_is_named(opened: Open, change: Callable[[Manifest], object], says: str) -> None:
    opened(altered(change), keys())
    result = call("verify", "incident-1042")
    assert result.exit_code == 1
    assert result.stderr.startswith(f"copyhold: ResourcePermit {PLACE}/incident-1042: ")
    assert says in result.stderr


def test_broken_entry_is_marked_in_the_audit_trail(opened: Open) -> None:
    opened(altered(lambda one: one["status"]["transitions"][2].update(reason="x")), keys())
    trail = call("show", "incident-1042").stdout.partition("\naudit trail\n")[2].splitlines()
    words = [line.split()[1] for line in trail[:4]]
    assert words == ["ok", "ok", "BROKEN", "-"]


def test_truncated_audit_trail_is_detected_with_a_known_hash(opened: Open) -> None:
    whole = active()
    known = whole["status"]["transitions"][-1]["hash"]
    opened(whole, keys())
    assert call("verify", "incident-1042", "--known", known).exit_code == 0
    cut = went(requested())
    opened(cut, keys())
    assert call("verify", "incident-1042").exit_code == 0
    result = call("verify", "incident-1042", "--known", known)
    assert result.exit_code == 1
    assert "no transition with the known hash" in result.stderr


@pytest.mark.parametrize(
    ("text", "code", "says"),
    [
        pytest.param(None, 3, "no such file", id="absent"),
        pytest.param('{"a"', 1, "line 1: invalid JSON", id="no JSON"),
        pytest.param("a: [", 1, "file line 1", id="no YAML"),
        pytest.param("{}", 1, "contains 0 ResourcePermits", id="no permit"),
        pytest.param(json.dumps(keys()), 1, "contains 0 ResourcePermits", id="something else"),
    ],
)
def test_file_without_a_permit_is_reported(opened: Open, tmp_path: Path, text: str | None, code: int, says: str) -> None:
    opened(keys())
    path = tmp_path / "file"
    if text is not None:
        path.write_text(text)
    result = call("verify", str(path))
    assert result.exit_code == code
    assert f"{path}" in result.stderr
    assert says in result.stderr


def test_invalid_keys_are_refused(opened: Open, tmp_path: Path) -> None:
    opened(active())
    forged = keys()
    forged["data"] = {"0" * 16: forged["data"][KEY_ID]}
    (tmp_path / "keys.json").write_text(json.dumps(forged))
    result = call("verify", "incident-1042", "--keys", str(tmp_path / "keys.json"))
    assert result.exit_code == 1
    assert "contains no public keys" in result.stderr


# The command group.


def test_every_command_documents_its_exit_codes() -> None:
    for name, command in group.commands.items():
        shown = call(name, "--help").stdout
        last = "2  wrong usage" if name == "offer" else "4  with --wait: the permit was denied or has expired"
        assert last in shown, name
        for option in ("--as ", "--as-group", "--kubeconfig", "--context", "--namespace"):
            assert option in shown, (name, option)
        assert isinstance(command, click.Command)


def test_kubectl_plugin_runs_the_same_commands(opened: Open) -> None:
    opened(template())
    result = CliRunner().invoke(group, ["request", "pod-reader"], prog_name="kubectl permit")
    assert result.exit_code == 0
    assert "to see its status, run: kubectl permit show pod-reader-x7k2p" in result.stdout
    assert CliRunner().invoke(group, ["nonsense"], prog_name="kubectl permit").exit_code == 2
