"""The rules against self-approval by name, shorter retention, restored copies and requests that cannot be approved."""

from collections.abc import Callable
from typing import Any

import pytest

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import FINALIZER, Manifest
from copyhold.policy.permits.approval.approvable import check_approvable, check_reason
from copyhold.policy.permits.approval.approvals import met, recheck
from copyhold.policy.permits.lifecycle.controller_steps import begin, expire
from copyhold.policy.permits.lifecycle.user_steps import apply_request
from copyhold.policy.permits.permissions.grantees import is_grantee
from copyhold.policy.permits.request.extension import ended_early, ends_with, start_of
from copyhold.policy.permits.request.restore import arrives_as_copy, is_copy
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.snapshot import Snapshot
from copyhold.policy.permits.status.trail import seal_text
from tests.policy.permits.build import (
    BOT,
    NOW,
    PODS,
    SECRETS,
    SUE,
    TOM,
    active,
    approved,
    at,
    in_phase,
    permit,
    refusal,
    requested,
    rules,
    snapshot,
)

FOR_SUE = PODS | {"subject": "User/sue"}
END = "2026-08-31T10:35:00Z"


def refused(call: Callable[..., object], *arguments: Any) -> str:
    """The message of the refusal, or "" if there is none."""
    try:
        call(*arguments)
    except Refused as error:
        return error.message
    return ""


def with_spec(status: Manifest | None = None, **fields: Any) -> Manifest:
    """The permit of alice with more fields in its spec."""
    made = permit(status)
    return made | {"spec": made["spec"] | fields}


def target(api_version: str, kind: str, **fields: Any) -> Manifest:
    """A status whose snapshot has one target and no grants."""
    manifest = {"apiVersion": api_version, "kind": kind, "metadata": {"name": "sue", "namespace": "ci"}, **fields}
    return {"request": {"resources": [{"targets": [manifest]}]}}


def binding(kind: str, name: str) -> Manifest:
    """A status whose snapshot has one RoleBinding and no grants."""
    return target("rbac.authorization.k8s.io/v1", "RoleBinding", roleRef={"name": "sue"}, subjects=[{"kind": kind, "name": name}])


@pytest.mark.parametrize(
    ("status", "name", "expected"),
    [
        ({"grants": [FOR_SUE]}, "sue", True),
        ({"grants": [PODS | {"subject": "Group/sue"}]}, "sue", False),
        ({"grants": [PODS | {"subject": "ServiceAccount/ci/bot"}]}, BOT["name"], True),
        (binding("User", "sue"), "sue", True),
        (binding("User", "tom"), "sue", False),
        (binding("ServiceAccount", "bot"), BOT["name"], True),
        (target("user.openshift.io/v1", "Group", users=["sue"]), "sue", True),
        (target("user.openshift.io/v1", "Group", users=["suede"]), "sue", False),
        (target("v1", "ConfigMap", data={"contact": "sue"}), "sue", False),
    ],
)
def test_a_grantee_is_a_user_whom_the_snapshot_names(status: Manifest, name: str, expected: bool) -> None:
    assert is_grantee(status, name) is expected


def test_a_grantee_approves_only_with_self_approval() -> None:
    assert refusal(requested(snapshot(grants=[FOR_SUE])), {"phase": "Approved"}).code == 403
    assert approved(snapshot(rules(selfApproval="Allow"), grants=[FOR_SUE]))["phase"] == "Approved"


def test_a_stored_approval_of_a_grantee_does_not_count() -> None:
    """Release 0.1.0 recorded such approvals."""
    status = requested(snapshot(rules(required=2), grants=[FOR_SUE]))
    by = [{"reviewer": one, "time": "2026-08-31T10:01:00Z", "digest": status["request"]["digest"]} for one in (SUE, TOM)]
    half = permit(status | {"review": {"verdict": "Pending", "approvals": by[:1]}})
    assert apply_request(half, {"phase": "Approved"}, TOM, NOW).status["phase"] == "Requested"
    assert "is granted access" in refused(recheck, permit(status | {"review": {"approvals": by}}))


@pytest.mark.parametrize("keep", ["0", "0s", "29d", "719h59m"])
def test_a_reviewer_cannot_shorten_the_retention(keep: str) -> None:
    assert "set at least 30d" in refusal(requested(), {"phase": "Approved", "request": {"keepFor": keep}}).message


@pytest.mark.parametrize(
    ("status", "reason", "kept"),
    [
        (requested(), "Withdrawn", False),
        (approved(), "Deleted", False),
        (active(snapshot(duration=None, maxDuration=None)), "Deleted", True),
        (requested() | {"transitions": active()["transitions"]}, "Withdrawn", True),
    ],
)
def test_a_deleted_permit_is_kept_only_if_it_ever_granted_access(status: Manifest, reason: str, kept: bool) -> None:
    assert ("keepUntil" in expire(status, reason, NOW)[0]) is kept


def sealed(**fields: Any) -> Manifest:
    """A permit that was created at 10:00, with these fields in its signed request."""
    made = permit()
    made["spec"]["requester"]["seal"] |= fields
    return made


@pytest.mark.parametrize(
    ("stored", "expected"),
    [
        pytest.param(sealed(time="2026-08-31T09:59:00Z"), False, id="new"),
        pytest.param(sealed(), False, id="signed by release 0.1.0"),
        pytest.param(sealed(time="2026-08-31T10:00:00Z", restored=True), True, id="recognised by admission"),
        pytest.param(sealed(time="2026-08-31T09:57:00Z"), True, id="signed long before its creation"),
        pytest.param(permit(finalizers=[FINALIZER]), True, id="created with the finalizer"),
        pytest.param(permit(labels={"velero.io/restore-name": "r"}), True, id="labelled by Velero"),
    ],
)
def test_a_stored_copy_is_recognised(stored: Manifest, expected: bool) -> None:
    assert is_copy(stored) is expected


def test_the_signature_covers_the_time_and_the_restored_flag() -> None:
    assert len({seal_text(one) for one in (sealed(), sealed(time=END), sealed(time=END, restored=True))}) == 3


@pytest.mark.parametrize(
    ("sent", "expected"),
    [
        (permit(), True),
        (with_spec({"transitions": [{}]}, requester=None), True),
        (with_spec(requester=SUE), False),
        (with_spec(requester="sue") | {"status": []}, False),
    ],
)
def test_a_manifest_with_an_earlier_signature_is_a_copy(sent: Manifest, expected: bool) -> None:
    """The output of a dry run is not a copy, because its requester has no signature."""
    assert arrives_as_copy(sent) is expected


def users(*names: str) -> list[Manifest]:
    """Approvers of the kind User."""
    return [{"kind": "User", "name": name} for name in names]


@pytest.mark.parametrize(
    ("approvals", "of", "possible"),
    [
        ({"approvers": users("alice")}, None, False),
        ({"approvers": users("alice"), "selfApproval": "Allow"}, None, True),
        ({"approvers": users("sue", "sue", "alice"), "required": 2}, None, False),
        ({"approvers": users(BOT["name"])}, None, False),
        ({"approvers": [{"kind": "Group", "name": "sre"}], "required": 9}, None, True),
        ({"approvers": users("sue")}, None, True),
        ({"approvers": users("sue")}, snapshot(grants=[FOR_SUE]), False),
        ({"conditions": ["'oncall' in requester.groups"]}, None, False),
        ({"conditions": ["'oncall' in requester.groups", "'dev' in requester.groups"]}, None, True),
        ({"conditions": ["'sre' in reviewer.groups && 'oncall' in requester.groups"]}, None, False),
        ({"conditions": ["'sre' in reviewer.groups || 'oncall' in requester.groups"]}, None, True),
        ({"conditions": ["has(reviewer.name)"]}, None, True),
        ({"conditions": ["reviewer.?uid.hasValue()"]}, None, True),
        ({"conditions": ["request.spec.reason.startsWith('INC-')"]}, None, False),
        ({"conditions": ["has(request.status.request)"]}, None, True),
        ({"conditions": ["request.status.request.duration == '5m'"]}, snapshot(), True),
        ({"conditions": ["grants.size() > 0"]}, None, True),
        ({"conditions": ["!grants.allow('get', '', 'secrets')"]}, snapshot(), True),
        ({"conditions": ["!grants.allow('get', '', 'secrets')"]}, snapshot(grants=[SECRETS]), False),
    ],
)
def test_a_request_is_refused_only_if_no_approval_is_possible(approvals: Manifest, of: Snapshot | None, possible: bool) -> None:
    """An approval counts as possible if it depends on the reviewer, on adjustments, or on grants that are not known yet."""
    assert (refused(check_approvable, approvals, permit(of and requested(of)), "t") == "") is possible


@pytest.mark.parametrize(
    ("approvals", "reason", "accepted"),
    [
        ({}, None, True),
        *(({"requireReason": True}, blank, False) for blank in (None, "", " \n\t", "\u00a0\u200b")),
        ({"requireReason": True}, "障害", True),
        ({"reasonPattern": "INC-[0-9]+"}, "see INC-7: orders are stuck", True),
        ({"reasonPattern": "^INC-[0-9]+$"}, "INC-7\n", False),
        ({"reasonPattern": ".*"}, " ", False),
    ],
)
def test_a_required_reason_must_be_stated(approvals: Manifest, reason: str | None, accepted: bool) -> None:
    assert (refused(check_reason, approvals, reason, "t") == "") is accepted


def test_a_blank_reason_is_absent_in_conditions() -> None:
    """`has(request.spec.reason)` is the other way to demand a reason."""
    condition = {"conditions": ["has(request.spec.reason)"]}
    assert [met(condition, with_spec(reason=reason), None, ()) for reason in (" ", "INC-7")] == [False, True]


@pytest.mark.parametrize(
    ("fields", "extended", "message"),
    [
        ({}, None, "does not exist"),
        ({"requester": SUE}, permit(active()), "another user"),
        ({}, permit(approved()), "is not Active"),
        ({}, permit(active(snapshot(duration="1s"))), "is not Active"),
        ({}, permit(active(snapshot(duration=None, maxDuration=None))), "has no end"),
        ({"params": {"user": "tom"}}, permit(active()), "another spec.params"),
        ({"template": {"kind": "ResourcePermitTemplate", "name": "other"}}, permit(active()), "another spec.template"),
        ({"startTime": "2026-08-31T12:00:00Z"}, permit(active()), "spec.startTime"),
    ],
)
def test_a_follow_up_must_continue_an_active_permit(fields: Manifest, extended: Manifest | None, message: str) -> None:
    assert message in refused(start_of, with_spec(extends="incident", **fields), extended, at(10))


def test_a_follow_up_lasts_for_its_duration_from_the_end_of_the_extended_permit() -> None:
    assert start_of(with_spec(extends="incident"), permit(active()), at(10)) == END
    follow_up = snapshot(startTime=END, extends="incident")
    ends = [begin(approved(follow_up), at(minutes))[0]["active"]["until"] for minutes in (30, 40)]
    assert ends == ["2026-08-31T11:05:00Z", "2026-08-31T11:10:00Z"]
    assert refusal(requested(follow_up), {"phase": "Approved", "request": {"startTime": "2026-08-31T12:00:00Z"}}).code == 422


@pytest.mark.parametrize(
    ("extended", "minutes", "expected"),
    [
        (permit(active()), 30, False),
        (permit(in_phase(Phase.EXPIRED)), 40, True),
        (permit({"phase": "Expired", "transitions": [{"type": "Expired", "timestamp": END}]}), 40, False),
        (permit({"phase": "Expired", "transitions": [{"type": "Expired", "timestamp": END}]}), 34, False),
        (None, 30, True),
        (None, 35, False),
    ],
)
def test_an_early_end_of_the_extended_permit_is_noticed(extended: Manifest | None, minutes: int, expected: bool) -> None:
    assert ended_early({"startTime": END}, extended, at(minutes)) is expected


@pytest.mark.parametrize(
    ("status", "expected"),
    [
        ({"phase": "Requested"}, True),
        ({"phase": "Failed"}, True),
        ({"phase": "Denied"}, False),
        ({"phase": "Active", "active": {"extendedUid": permit()["metadata"]["uid"]}}, True),
        ({"phase": "Active", "active": {"extendedUid": "an earlier permit with that name"}}, False),
        pytest.param({"phase": "Active", "active": {"firstFrom": END}}, False, id="started by release 0.7.0"),
    ],
)
def test_a_follow_up_ends_with_its_permit(status: Manifest, expected: bool) -> None:
    follow_up = status | {"request": {"extends": "incident", "startTime": END}}
    assert ends_with(follow_up, permit(in_phase(Phase.EXPIRED)), at(40)) is expected
