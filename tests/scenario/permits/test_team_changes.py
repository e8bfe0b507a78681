"""Permits follow a team that changes. Ordinary users with the ClusterRoles that `deploy/` ships try them."""

from datetime import timedelta

import pytest

from copyhold.manager.permits.signing.verify import check
from copyhold.policy.kube.timestamps import format_time
from tests.scenario.permits.actions import pass_time, public_keys, said, target
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.permit.team import LOCAL_REVIEWER, REQUESTER, REVIEWER, annotate, last, team
from tests.support.permits import Permits, config_map, role_binding
from tests.support.rbac import allowed, in_force
from tests.support.stage import RBAC

__all__ = ["team"]


AUTO = {"auto": True, "conditions": ["'break-glass' in requester.groups"]}
ON_CALL = ("break-glass",)
OWN = config_map("{{ request.name }}")


def later(manager: RunningController, **by: float) -> str:
    """A start time."""
    return format_time(manager.clock() + timedelta(**by))


def users(*names: str) -> list[Manifest]:
    """The `approvers` that name these users."""
    return [{"kind": "User", "name": name} for name in names]


def edit(team: Permits, template: Manifest, **spec: object) -> None:
    """Change the spec of a template."""
    team.stage.api.merge_patch(template, {"spec": spec}).expect(200)


def leave(team: Permits, user: str) -> None:
    """Delete the RoleBindings that an administrator created for a user."""
    for binding in team.stage.api.list(f"{RBAC}/v1", "RoleBinding", team.home).expect(200).body["items"]:
        if binding["metadata"]["name"].startswith(user):
            team.stage.delete(ref(f"{RBAC}/v1", "RoleBinding", binding["metadata"]["name"], team.home))


def reports(team: Permits, permit: Manifest, reason: str) -> str:
    """Wait until Ready has the reason, and return its message."""
    return said(team.stage.becomes(permit, lambda live: said(live)[0] == reason))[1]


@pytest.mark.e2e
def test_an_automatic_permit_starts_within_a_day_unless_it_is_a_follow_up(team: Permits) -> None:
    manager = team.stage.manager(permits=True)
    template = team.template(approvals=AUTO, defaultDuration="3d")
    assert "maxStartDelay" in team.ask(template, groups=ON_CALL, startTime=later(manager, days=365)).expect(422).message
    team.asked(template, "Approved", groups=ON_CALL, startTime=later(manager, hours=23))
    first = team.asked(template, "Active", groups=ON_CALL)
    team.asked(template, "Approved", groups=ON_CALL, extends=first["metadata"]["name"])
    weekly = team.template("weekly", approvals=AUTO | {"maxStartDelay": "7d"})
    team.ask(weekly, groups=ON_CALL, startTime=later(manager, days=6)).expect(201)
    team.ask(weekly, groups=ON_CALL, startTime=later(manager, days=8)).expect(422)


@pytest.mark.essential
def test_a_booked_permit_does_not_start_after_its_requester_lost_the_role(team: Permits) -> None:
    manager = team.stage.manager(permits=True)
    permit = team.approve(team.asked(team.template(), startTime=later(manager, hours=2)))
    leave(team, team.alice)
    pass_time(manager, hours=3)
    failure = team.reaches(permit, "Failed")["status"]["failure"]
    assert (failure["reason"], REQUESTER in failure["message"]) == ("RequesterNotPermitted", True)
    team.stage.api.get(target(team)).expect(404)
    team.bound("ann", REQUESTER)
    team.patch(permit, phase="Retrying").expect(200)
    team.reaches(permit, "Active")


@pytest.mark.e2e
@pytest.mark.essential
def test_a_permit_for_edit_cannot_renew_itself(team: Permits) -> None:
    stage = team.stage
    manager = stage.manager(permits=True)
    editor = {"targets": [role_binding("{{ request.name }}", team.home, "edit", "{{ request.username }}")]}
    template = team.template("edit", editor, approvals={"auto": True}, defaultDuration="1h")
    first = team.asked(template, "Active")
    second = team.asked(template, "Approved", extends=first["metadata"]["name"])
    leave(team, team.alice)
    eventually(lambda: allowed(stage.api, team.alice, verb="create", resource="configmaps", namespace=team.home))
    for asked, spec in ((template, {"extends": first["metadata"]["name"]}), (template, {}), (team.template("other"), {})):
        assert "access that a permit grants does not count" in team.ask(asked, **spec).expect(403).message
    pass_time(manager, minutes=56)
    assert team.reaches(second, "Failed")["status"]["failure"]["reason"] == "RequesterNotPermitted"


@pytest.mark.soak
def test_a_requester_may_have_the_permission_by_a_group_or_as_an_administrator(team: Permits) -> None:
    stage = team.stage
    stage.manager(permits=True)
    binding = role_binding("developers", team.home, "edit", "developers")
    binding["subjects"][0]["kind"] = "Group"
    in_force(stage.api, stage.create(binding))
    for group in ("developers", "system:masters"):
        team.asked(team.template(group[:6], OWN, approvals={"auto": True}), "Active", by=stage.name("dana"), groups=(group,))


def test_a_request_ends_when_its_approvers_are_replaced_while_the_controller_is_down(team: Permits) -> None:
    manager = team.stage.manager(permits=True)
    carol, template = team.bound("carol", REVIEWER), team.template(approvals={"approvers": users(team.bob)})
    permit = team.asked(template)
    manager.stop()
    edit(team, template, approvals={"approvers": users(carol)})
    for reviewer in (team.bob, carol):
        assert "request a new permit" in team.patch(permit, by=reviewer, phase="Approved").expect(409).message
    manager.start()
    ended = team.reaches(permit, "Expired")
    assert (last(ended), check(ended, public_keys(team))) == (("TemplateChanged", "copyhold"), [])
    team.stage.ready(template)
    team.reaches(team.approve(team.asked(template), by=carol), "Active")


def test_a_retry_does_not_approve_the_snapshot_of_an_earlier_template(team: Permits) -> None:
    team.stage.manager(permits=True)
    taken, template = team.stage.create(target(team)), team.template(approvals={"auto": True})
    permit = team.asked(template, "Failed")
    edit(team, template, resources=[OWN])
    team.stage.delete(taken)
    team.patch(permit, phase="Retrying").expect(200)
    assert last(team.reaches(permit, "Expired")) == ("TemplateChanged", "copyhold")


@pytest.mark.e2e
def test_waiting_request_reports_that_its_template_is_no_longer_offered(team: Permits) -> None:
    team.stage.manager(permits=True)
    template = team.global_template()
    permit = team.asked(template)
    edit(team, template, namespaceSelectors=[{"matchLabels": {"no": "match"}}])
    assert "select the namespace again" in reports(team, permit, "NotApprovable")
    edit(team, template, namespaceSelectors=None)
    reports(team, permit, "Succeeded")
    team.stage.delete(template)
    assert "create this one again" in reports(team, permit, "NotApprovable")
    team.global_template()
    team.reaches(team.approve(permit), "Active")


@pytest.mark.e2e
def test_a_waiting_request_needs_the_present_maximum(team: Permits) -> None:
    team.stage.manager(permits=True)
    carol, template = team.bound("carol", LOCAL_REVIEWER), team.template(maxDuration="8h", approvals={"required": 2})
    permit = team.asked(template)
    edit(team, template, maxDuration="1h")
    assert "--duration 1h" in annotate(team, permit, carol, "Approved").expect(422).message
    annotate(team, permit, carol, {"phase": "Approved", "request": {"duration": "1h"}}).expect(200)
    waiting = team.stage.becomes(permit, lambda live: last(live) == ("ApprovalRecorded", carol))
    assert waiting["status"]["phase"] == "Requested"
    team.approve(permit)
    assert check(team.reaches(permit, "Active"), public_keys(team)) == []
    team.stage.read(target(team))


@pytest.mark.e2e
def test_a_pending_approval_does_not_save_a_request_whose_template_was_edited(team: Permits) -> None:
    """The approver is removed after the webhook has signed the annotation, and before the controller performs it."""
    manager = team.stage.manager(permits=True)
    carol, dave = (team.bound(word, LOCAL_REVIEWER) for word in ("carol", "dave"))
    template = team.template(approvals={"approvers": users(carol, dave)})
    permit = team.asked(template)
    manager.stop()
    annotate(team, permit, carol, "Approved").expect(200)
    assert "still pending" in annotate(team, permit, dave, "Approved").expect(409).message
    edit(team, template, approvals={"approvers": users(dave)})
    manager.start()
    assert last(team.reaches(permit, "Expired")) == ("TemplateChanged", "copyhold")


def test_a_booked_permit_ends_at_its_start_if_its_approver_was_removed(team: Permits) -> None:
    manager = team.stage.manager(permits=True)
    carol = team.bound("carol", REVIEWER)
    template = team.template(approvals={"approvers": users(team.bob, carol)})
    permit = team.approve(team.asked(template, startTime=later(manager, hours=2)))
    edit(team, template, approvals={"approvers": users(carol)})
    assert "ends at its start" in reports(team, permit, "ApprovalInvalid")
    pass_time(manager, hours=3)
    assert last(team.reaches(permit, "Expired")) == ("TemplateChanged", "copyhold")
    team.stage.api.get(target(team)).expect(404)


def test_a_booked_permit_starts_with_its_snapshot_after_an_edit_of_the_resources(team: Permits) -> None:
    manager = team.stage.manager(permits=True)
    template = team.template()
    permit = team.approve(team.asked(template, startTime=later(manager, hours=2)))
    edit(team, template, resources=[OWN])
    reports(team, permit, "TemplateChanged")
    pass_time(manager, hours=3)
    assert check(team.reaches(permit, "Active"), public_keys(team)) == []
    team.stage.read(target(team))


@pytest.mark.e2e
def test_the_requester_can_read_for_a_day_why_a_permit_was_denied(team: Permits) -> None:
    manager = team.stage.manager(permits=True)
    template = team.template()
    denied, unwanted, witness = (
        team.asked(template),
        team.asked(template),
        team.asked(team.template("short", approvals={"deadline": "1h"})),
    )
    for permit in (denied, unwanted):
        team.patch(permit, phase="Denied", review={"message": "use staging"}).expect(200)
        team.over(permit)
    team.stage.api.delete(unwanted).expect(200, 202)
    team.ended(unwanted)
    pass_time(manager, hours=23)
    team.ended(witness)  # the controller has seen the new time
    assert team.as_(team.alice).get(denied).expect(200).body["status"]["review"]["message"] == "use staging"
    pass_time(manager, hours=2)
    team.ended(denied)


def test_auto_if_approves_at_once_and_otherwise_a_reviewer_does(team: Permits) -> None:
    manager = team.stage.manager(permits=True)
    condition = f"'break-glass' in requester.groups && now < timestamp('{later(manager, hours=1)}')"
    template = team.template("on-call", OWN, approvals={"autoIf": condition, "required": 2})
    automatic = team.asked(template, "Active", groups=ON_CALL)
    assert (automatic["status"]["review"]["reviewer"]["type"], check(automatic, public_keys(team))) == ("System", [])
    assert "autoIf is false" in team.asked(template)["status"]["transitions"][-1]["message"]
    team.asked(template, groups=ON_CALL, startTime=later(manager, days=2))
    pass_time(manager, hours=2)
    assert team.approve(team.asked(template, groups=ON_CALL))["status"]["phase"] == "Requested"
    assert (
        "remove one of them" in team.stage.api.merge_patch(template, {"spec": {"approvals": {"auto": True}}}).expect(422).message
    )


@pytest.mark.e2e(but="now - timestamp(request.metadata.creationTimestamp) < duration('1h')")
@pytest.mark.parametrize(
    "condition",
    [
        "now - timestamp(request.metadata.creationTimestamp) < duration('1h')",
        "request.status.request.resources.size() == 1 && request.metadata.uid != ''",
    ],
)
def test_the_conditions_of_an_automatic_request_can_read_the_whole_permit(team: Permits, condition: str) -> None:
    """At admission, the permit has no creation time, UID or status yet."""
    team.stage.manager(permits=True)
    team.asked(team.template(approvals={"auto": True, "conditions": [condition]}), "Active")
