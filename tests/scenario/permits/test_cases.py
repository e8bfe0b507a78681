"""Known failures of other temporary access systems: approval and expiry."""

import threading
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from copyhold.manager.permits.signing import verify
from tests.scenario.permits.actions import expire, given, pass_time, public_keys, said, target, token_of, wake
from tests.support.api import Manifest, Reply, eventually, ref
from tests.support.permits import LOCAL, Permits, config_map
from tests.support.stage import GROUP, RBAC, VERSION

pytestmark = pytest.mark.soak

STATUS: dict[str, Any] = {"apiGroups": [GROUP], "resources": ["resourcepermits", "resourcepermits/status"], "verbs": ["*"]}
FAR = "2099-01-01T00:00:00Z"


def soon(**by: float) -> str:
    """A future timestamp in the format that users write."""
    return (datetime.now(UTC) + timedelta(**by)).strftime("%Y-%m-%dT%H:%M:%SZ")


def types(permit: Manifest) -> list[str]:
    """The phases that a permit has been through."""
    return [each["type"] for each in permit["status"]["transitions"]]


# Time.


def test_access_ends_after_a_controller_restart_in_any_phase(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    permit = permits.asked(permits.template(defaultDuration="1h"))
    manager.restart()
    permits.approve(permit, request={"startTime": soon(minutes=30)})
    manager.restart()
    assert permits.reaches(permit, "Approved")["status"].get("active") is None
    pass_time(manager, minutes=45)
    permits.reaches(permit, "Active")
    manager.restart()
    stage.read(target(permits))
    pass_time(manager, minutes=61)
    stage.gone(target(permits))
    permits.ended(permit)


def test_permits_that_expired_during_an_outage_end_at_startup(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template(defaultDuration="1h", approvals={"deadline": "24h"})
    later = permits.asked(permits.template("later", config_map("later")))
    permits.approve(later, request={"startTime": soon(hours=1)})
    kept = expire(permits, given(permits, permits.template("kept", config_map("kept"), defaultDuration="1h", keepFor="1h")))
    every = [permits.asked(template), later, given(permits, template), kept]
    manager.stop()
    manager.clock.forward(days=3)
    manager.start()
    stage.gone(target(permits))
    for permit in every:
        permits.ended(permit)
    stage.api.get(target(permits, "later")).expect(404)


def test_expiry_needs_no_watch_event(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    permit = permits.asked(permits.template(defaultDuration="2s", keepFor="1h"))
    permits.approve(permit)
    done = permits.reaches(permit, "Expired")
    assert done["status"]["transitions"][-1]["reason"] == "ExpiredBySystem"
    stage.gone(target(permits))


def test_approval_after_the_deadline_is_refused(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.stopped_manager(permits=True)
    manager.clock.forward(hours=-1)  # the controller's clock is behind, so it has not reached the deadline
    with manager:
        asked = permits.asked(permits.template(approvals={"deadline": "1s"}, keepFor="1h"))

        def late() -> Reply:
            trial = permits.as_(permits.bob).merge_patch(
                asked, {"status": {"phase": "Approved"}}, subresource="status", dryRun="All"
            )
            return trial.expect(409)

        eventually(late)
        message = permits.patch(asked, phase="Approved").expect(409).message
        assert "its approvals.deadline was" in message
        pass_time(manager, hours=1, minutes=1)
        done = permits.reaches(asked, "Expired")
        assert done["status"]["transitions"][-1]["reason"] == "DeadlineExceeded"
        permits.patch(done, phase="Approved").expect(422)
        assert "Active" not in types(permits.stage.read(asked))


# Approvers.


def test_member_of_the_approver_group_cannot_approve_her_own_permit(permits: Permits) -> None:
    stage = permits.stage
    stage.grant_user(permits.alice, [STATUS], permits.home)
    stage.manager(permits=True)
    template = permits.template(approvals={"approvers": [{"kind": "Group", "name": "sre"}]})
    asked = permits.asked(template)
    message = permits.patch(asked, by=permits.alice, groups=("sre",), phase="Approved").expect(403).message
    assert f'subject "{permits.alice}" asked for this permit and cannot approve it' in message
    permits.patch(asked, groups=("sre",), phase="Approved").expect(200)
    permits.reaches(asked, "Active")


def test_service_account_is_the_same_user_by_token_and_by_impersonation(permits: Permits) -> None:
    """A token has a UID, and an impersonated identity has none."""
    stage = permits.stage
    bot = stage.service_account("bot")
    stage.grant(bot, [STATUS], permits.home)
    stage.manager(permits=True)
    approvers = [{"kind": "ServiceAccount", "name": bot.user}, {"kind": "User", "name": permits.bob}]
    template = permits.template(approvals={"approvers": approvers})
    permit = ref(VERSION, "ResourcePermit", stage.name("by-token"), permits.home)
    permit["spec"] = {"template": {"kind": LOCAL, "name": template["metadata"]["name"]}}
    by_token = stage.api.with_token(token_of(permits, bot.name))
    stage.made.append(by_token.create(permit).expect(201).body)
    asked = permits.reaches(permit, "Requested")
    assert asked["spec"]["requester"]["uid"]
    for way in (by_token, stage.api.as_user(bot.user)):
        reply = way.merge_patch(asked, {"status": {"phase": "Approved"}}, subresource="status")
        assert "asked for this permit and cannot approve it" in reply.expect(403).message


@pytest.mark.parametrize(
    "approvers",
    [
        pytest.param([], id="empty list"),
        pytest.param({}, id="map"),
        pytest.param([{}], id="an empty entry"),
        pytest.param([{"kind": "Group", "name": ""}], id="no name"),
        pytest.param([{"kind": "Everybody", "name": "x"}], id="an unknown kind"),
    ],
)
def test_empty_list_of_approvers_is_refused(permits: Permits, approvers: Any) -> None:
    body = {"impersonation": {"name": permits.account}, "resources": [config_map()], "approvals": {"approvers": approvers}}
    template = ref(VERSION, LOCAL, permits.stage.name("open"), permits.home) | {"spec": body}
    assert "approvers" in permits.stage.api.create(template).expect(400, 422).message


@pytest.mark.parametrize("approvals", [{}, {"approvers": None}], ids=["omitted", "null"])
def test_without_approvers_rbac_decides_and_the_template_warns(permits: Permits, approvals: Manifest) -> None:
    stage = permits.stage
    bot = stage.service_account("bot")
    stage.grant(bot, [STATUS], permits.home)
    stage.manager(permits=True)
    template = permits.template(approvals=approvals)
    assert "approvers" in stage.ready(template)["message"]
    asked = permits.asked(template)
    assert permits.patch(asked, by=permits.requester("carol"), phase="Approved").status == 403
    message = permits.patch(asked, by=bot.user, phase="Approved").expect(403).message
    assert "is not permitted to approve requests" in message
    permits.approve(asked)
    permits.reaches(asked, "Active")


TEAMS = {
    "required": 2,
    "approvers": [{"kind": "Group", "name": "team-a"}, {"kind": "Group", "name": "team-b"}],
    "conditions": [
        "!request.status.review.?approvals.orValue([]).exists(a, a.reviewer.name != reviewer.name"
        " && a.reviewer.groups.exists(g, g in reviewer.groups && g in ['team-a', 'team-b']))"
    ],
}
"""Requires two approvers who have no team in common."""


def test_two_teams_must_both_agree(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    carol, dave = permits.reviewer("carol"), permits.reviewer("dave")
    asked = permits.asked(permits.template(approvals=TEAMS))
    permits.patch(asked, groups=("team-a",), phase="Approved").expect(200)
    assert "has approved already" in permits.patch(asked, groups=("team-a", "team-b"), phase="Approved").expect(403, 409).message
    assert "none of the approval conditions" in permits.patch(asked, by=carol, groups=("team-a",), phase="Approved").message
    live = stage.read(asked)
    assert live["status"]["phase"] == "Requested"
    assert len(live["status"]["review"]["approvals"]) == 1
    permits.patch(asked, by=dave, groups=("team-b",), phase="Approved").expect(200)
    permits.reaches(asked, "Active")


# Start times and the audit trail.


def test_start_time_in_the_past_is_refused(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    template = permits.template()
    past = "2020-01-01T00:00:00Z"
    assert f"start time {past} must be in the future" in permits.ask(template, startTime=past).expect(422).message
    asked = permits.asked(template)
    reply = permits.patch(asked, phase="Approved", request={"startTime": past}).expect(422)
    assert "status.request.startTime: must be in the future" in reply.message


def test_permit_without_a_start_time_starts_at_once(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    live = given(permits, permits.template())
    assert "startTime" not in live["status"]["request"]


def test_permit_whose_approval_expired_during_an_outage_is_never_active(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    asked = permits.asked(permits.template(defaultDuration="1h", keepFor="30d"))
    permits.approve(asked, request={"startTime": soon(hours=1)})
    manager.stop()
    manager.clock.forward(hours=26)
    manager.start()
    done = permits.reaches(asked, "Expired")
    assert done["status"]["transitions"][-1]["reason"] == "ApprovalLapsed"
    assert "Active" not in types(done)
    stage.api.get(target(permits)).expect(404)


def test_ending_a_permit_keeps_its_audit_trail(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    stage.service_account("powerless")
    template = permits.template(keepFor="1h")
    denied, approved = permits.asked(template), permits.asked(permits.template("later", config_map("later"), keepFor="1h"))
    permits.patch(denied, phase="Denied", review={"message": "no"}).expect(200)
    permits.approve(approved, request={"startTime": FAR}, review={"message": "yes"})
    fails = permits.template("fails", impersonation={"name": "powerless"}, keepFor="1h")
    every = [permits.asked(template), denied, approved, permits.asked(fails, phase="Failed"), given(permits, template)]
    for permit in every:
        before = stage.read(permit)["status"]
        permits.patch(permit, phase="Expired", review={"message": "dropped"}).expect(200)
        after = stage.becomes(permit, lambda live: said(live)[0] == "Expired")
        status = after["status"]
        dropped = status["transitions"][len(before["transitions"])]
        assert status["transitions"][: len(before["transitions"])] == before["transitions"]
        assert (dropped["actor"]["name"], dropped["reason"], dropped["message"]) == (permits.bob, "ExpiredByUser", "dropped")
        if "active" in before:
            before["active"]["ended"] = dropped["timestamp"]
        assert {name: status.get(name) for name in ("review", "request", "failure", "active")} == {
            name: before.get(name) for name in ("review", "request", "failure", "active")
        }
        assert verify.check(after, public_keys(permits)) == []


# Targets and granted permissions.


def test_deleted_target_is_recreated_and_deleted_at_expiry(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    permit = given(permits, permits.template("open", config_map(protect=False), keepFor="1h"))
    first = stage.read(target(permits))
    stage.api.delete(first).expect(200)
    stage.becomes(first, lambda live: live["metadata"]["uid"] != first["metadata"]["uid"])
    stage.becomes(permit, lambda live: said(live)[0] == "Succeeded")
    expire(permits, permit)
    stage.gone(first)


def test_unmanaged_replacement_of_a_target_is_not_deleted(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    permit = given(permits, permits.template("open", config_map(protect=False), keepFor="1h"))
    manager.stop()
    stage.api.delete(target(permits)).expect(200)
    theirs = stage.create(target(permits) | {"data": {"theirs": "1"}})
    permits.patch(permit, phase="Expired").expect(200)
    manager.start()
    stage.becomes(permit, lambda live: said(live)[0] == "Expired")
    assert stage.read(theirs)["metadata"]["uid"] == theirs["metadata"]["uid"]
    assert stage.read(theirs)["data"] == {"theirs": "1"}


def test_deleted_target_namespace_does_not_block_the_end_of_the_permit(permits: Permits) -> None:
    stage = permits.stage
    other = stage.namespace("other")
    stage.manager(permits=True)
    permit = given(permits, permits.global_template("away", config_map("temporary", other), keepFor="1h"))
    stage.read(ref("v1", "ConfigMap", "temporary", other))
    stage.delete(ref("v1", "Namespace", other))
    done = expire(permits, permit)
    assert not done["status"].get("processedItems")


def test_permission_to_create_tokens_counts_as_all_permissions(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    rules = [{"apiGroups": [""], "resources": ["serviceaccounts/token"], "verbs": ["create"]}]
    role: Manifest = {"apiVersion": f"{RBAC}/v1", "kind": "Role", "metadata": {"name": "minter"}, "rules": rules}
    bound: Manifest = {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "metadata": {"name": "minter"}}
    bound |= {
        "roleRef": {"apiGroup": RBAC, "kind": "Role", "name": "minter"},
        "subjects": [{"apiGroup": RBAC, "kind": "User", "name": "{{ request.username }}"}],
    }
    conditions = ["!grants.allow('get', '', 'secrets')"]
    asked = permits.asked(permits.template("mints", {"targets": [role, bound]}, approvals={"conditions": conditions}), "Failed")
    [row] = asked["status"]["grants"]
    assert row["resources"] == ["serviceaccounts/token"]
    assert row["subject"] == f"User/{permits.alice}"
    assert asked["status"]["failure"]["reason"] == "NotApprovable"
    permits.patch(asked, phase="Approved").expect(422)


# Concurrent transitions.


def test_only_one_of_a_concurrent_expiry_and_denial_is_written(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template(approvals={"deadline": "24h"}, keepFor="30d")
    every = [permits.asked(template) for _ in range(10)]
    replies: dict[str, int] = {}

    def deny() -> None:
        for permit in reversed(every):
            replies[permit["metadata"]["name"]] = permits.patch(permit, phase="Denied").status

    bob = threading.Thread(target=deny)
    bob.start()
    pass_time(manager, hours=25)
    bob.join()
    for permit in every:
        denied = replies[permit["metadata"]["name"]] == 200
        live = permits.reaches(permit, "Denied" if denied else "Expired")
        assert types(live) == ["Created", "Requested", "Denied" if denied else "Expired"]
        assert verify.check(live, public_keys(permits)) == []
    wake(manager)
    manager.idle()
    assert {permits.stage.read(permit)["status"]["phase"] for permit in every} <= {"Denied", "Expired"}
