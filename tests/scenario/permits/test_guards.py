"""The guards of permits, tried by ordinary users with the ClusterRoles that `deploy/` ships."""

from datetime import timedelta

import pytest

from copyhold.apis.copyhold.resourcepermit import LIST_TEMPLATES
from copyhold.manager.permits.signing.verify import check
from copyhold.policy.kube.timestamps import format_time
from tests.scenario.permits.actions import ADMISSION, pass_time, public_keys, target
from tests.support.api import Manifest, eventually, ref
from tests.support.permit.team import LOCAL_REVIEWER, REQUESTER, REVIEWER, annotate, last, team
from tests.support.permits import LOCAL, Permits, role_binding
from tests.support.rbac import allowed, in_force
from tests.support.stage import VERSION

__all__ = ["team"]

USER = {"type": "object", "properties": {"user": {"type": "string"}}}


def viewer(team: Permits) -> Manifest:
    """A group that binds `params.user` to the ClusterRole `view`."""
    return {"targets": [role_binding("{{ request.name }}", team.home, "view", "{{ params.user }}")]}


@pytest.mark.essential
def test_a_user_cannot_approve_access_that_a_service_account_requested_for_him(team: Permits) -> None:
    """With `edit`, the user can impersonate the requester."""
    team.stage.manager(permits=True)
    mallory, ci = team.bound("mallory", "edit", REVIEWER), team.stage.service_account("ci")
    in_force(team.stage.api, team.stage.create(role_binding("ci", team.home, REQUESTER, ci.user)))
    template = team.template("view", viewer(team), paramSchema=USER, approvals={"required": 2})
    permit = team.asked(template, by=ci.user, params={"user": mallory})
    assert "is granted access by this permit" in team.patch(permit, by=mallory, phase="Approved").expect(403).message
    assert team.approve(permit)["status"]["phase"] == "Requested"
    team.patch(permit, by=mallory, phase="Approved").expect(403)
    team.approve(permit, by=team.bound("carol", REVIEWER))
    team.reaches(permit, "Active")


@pytest.mark.e2e
def test_a_request_fails_if_it_grants_access_to_its_only_approver(team: Permits) -> None:
    team.stage.manager(permits=True)
    template = team.template(
        "view", viewer(team), paramSchema=USER, approvals={"approvers": [{"kind": "User", "name": team.bob}]}
    )
    assert team.asked(template, "Failed", params={"user": team.bob})["status"]["failure"]["reason"] == "NotApprovable"


@pytest.mark.e2e
@pytest.mark.essential
@pytest.mark.parametrize("webhook_registered", [True, pytest.param(False, marks=pytest.mark.soak)])
def test_a_restored_permit_grants_nothing(team: Permits, webhook_registered: bool) -> None:
    """Without the webhook, the saved signature is still valid for the name and the spec."""
    stage = team.stage
    manager = stage.manager(permits=True)
    permit = team.asked(team.template(approvals={"auto": True}, defaultDuration="1h"), "Active")
    saved = team.patch(permit, phase="Expired").expect(200).body
    team.ended(permit)
    del saved["metadata"]["resourceVersion"]
    if not webhook_registered:
        stage.api.delete(ref(ADMISSION, "MutatingWebhookConfiguration", stage.name("permits"))).expect(200)
        eventually(lambda: "seal" in team.as_(team.alice).create(saved, dryRun="All").expect(201).body["spec"]["requester"])
    team.as_(team.alice).create(saved).expect(201)
    team.ended(permit)  # it would be Active for an hour
    stage.api.get(target(team)).expect(404)
    assert [each["reason"] for each in manager.transitions[-2:]] == ["CreatedByUser", "Restored"]


@pytest.mark.e2e
def test_a_reviewer_can_only_lengthen_the_retention(team: Permits) -> None:
    team.stage.manager(permits=True)
    permit = team.asked(team.template(keepFor="365d"))
    assert "only lengthen" in team.patch(permit, phase="Approved", request={"keepFor": "0s"}).expect(422).message
    assert team.approve(permit, request={"keepFor": "400d"})["status"]["request"]["keepFor"] == "400d"


@pytest.mark.e2e
@pytest.mark.essential
def test_a_namespace_admin_ends_and_denies_local_permits_and_appoints_their_reviewers(team: Permits) -> None:
    stage = team.stage
    stage.manager(permits=True)
    admin, template = team.bound("admin", "admin"), team.template(keepFor="1h")
    carol = stage.name("carol")
    in_force(stage.api, team.as_(admin).create(role_binding("appointed", team.home, LOCAL_REVIEWER, carol)).expect(201).body)
    endless, unwanted = team.asked(template), team.asked(template)
    annotate(team, unwanted, admin, {"phase": "Denied", "review": {"message": "not today"}}).expect(200)
    assert team.reaches(unwanted, "Denied")["status"]["review"]["message"] == "not today"
    annotate(team, endless, carol, "Approved").expect(200)
    assert team.reaches(endless, "Active")["status"]["review"]["reviewer"]["name"] == carol
    annotate(team, endless, admin, "Expired").expect(200)
    ended = team.reaches(endless, "Expired")
    assert (last(ended), check(ended, public_keys(team))) == (("ExpiredByUser", admin), [])
    stage.gone(target(team))


@pytest.mark.e2e
def test_a_namespace_admin_cannot_review_global_permits(team: Permits) -> None:
    team.stage.manager(permits=True)
    admin = team.bound("admin", "admin")
    team.template("same")
    permit = team.asked(team.global_template("same"))
    for phase in ("Approved", "Denied", "Expired"):
        assert "its template is global" in annotate(team, permit, admin, phase).expect(403).message
        team.patch(permit, by=admin, phase=phase).expect(403)
    team.as_(admin).create(role_binding("appointed", team.home, REVIEWER, admin)).expect(403)


@pytest.mark.e2e
def test_a_permit_does_not_start_after_its_namespace_stopped_matching_the_template(team: Permits) -> None:
    stage, home = team.stage, ref("v1", "Namespace", team.home)
    stage.api.merge_patch(home, {"metadata": {"labels": {"offer": stage.mark}}}).expect(200)
    manager = stage.manager(permits=True)
    permit = team.asked(team.global_template(namespaceSelectors=[{"matchLabels": {"offer": stage.mark}}]))
    team.approve(permit, request={"startTime": format_time(manager.clock() + timedelta(hours=2))})
    stage.api.merge_patch(home, {"metadata": {"labels": {"offer": None}}}).expect(200)
    pass_time(manager, hours=3)
    assert "no longer available in namespace" in team.reaches(permit, "Failed")["status"]["failure"]["message"]
    stage.api.get(target(team)).expect(404)
    stage.api.merge_patch(home, {"metadata": {"labels": {"offer": stage.mark}}}).expect(200)
    team.patch(permit, phase="Retrying").expect(200)
    team.reaches(permit, "Active")


@pytest.mark.e2e
def test_a_local_template_reports_that_it_does_not_restrict_editors(team: Permits) -> None:
    stage = team.stage
    stage.manager(permits=True)
    editor = team.as_(team.bound("editor", "edit"))
    [ready] = editor.get(team.template()).expect(200).body["status"]["conditions"]
    assert "does not restrict users with the role edit" in ready["message"]
    may = [
        allowed(stage.api, f"editor-{stage.mark}", verb="impersonate", resource="serviceaccounts", namespace=namespace)
        for namespace in (team.home, "runners")
    ]
    assert may == [True, False]


@pytest.mark.e2e
def test_a_denied_permit_is_kept_for_its_retention_and_then_deleted(team: Permits) -> None:
    manager = team.stage.manager(permits=True)
    permit = team.asked(team.template(keepFor="2h"))
    team.patch(permit, phase="Denied").expect(200)
    team.over(permit)
    assert "archive retention" in team.as_(team.alice).delete(permit).expect(403).message
    pass_time(manager, hours=3)
    team.ended(permit)


@pytest.mark.e2e
@pytest.mark.essential
def test_a_requester_ends_or_withdraws_her_own_permit_and_no_other(team: Permits) -> None:
    stage = team.stage
    manager = stage.manager(permits=True)
    other, template = team.bound("other", "edit"), team.template(keepFor="1h")
    active, waiting = team.asked(template), team.asked(template)
    for phase in ("Approved", "Denied"):
        annotate(team, active, team.alice, phase).expect(403)
    team.approve(active)
    team.reaches(active, "Active")
    assert "only end their own permits" in annotate(team, active, other, "Expired").expect(403).message
    assert "only by its requester" in team.as_(other).delete(waiting).expect(403).message
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "absent", "uid": "0"}
    team.as_(other).merge_patch(waiting, {"metadata": {"ownerReferences": [owner]}}).expect(403)
    annotate(team, active, team.alice, "Expired").expect(200)
    assert last(team.reaches(active, "Expired")) == ("ExpiredByUser", team.alice)
    team.as_(team.alice).delete(waiting).expect(200, 202)
    team.ended(waiting)
    assert "Withdrawn" in [each["reason"] for each in manager.transitions]


@pytest.mark.e2e
def test_reviewers_may_read_events(team: Permits) -> None:
    team.as_(team.bob).list("events.k8s.io/v1", "Event", team.home).expect(200)
    for user in (team.bob, team.bound("local", LOCAL_REVIEWER)):
        team.as_(user).list("v1", "Event", team.home).expect(200)


@pytest.mark.soak
def test_a_pending_request_to_end_a_permit_cannot_be_removed(team: Permits) -> None:
    manager = team.stage.manager(permits=True)
    permit = team.asked(team.template(approvals={"auto": True}, keepFor="1h"), "Active")
    manager.stop()
    admin = team.bound("admin", "admin")
    annotate(team, permit, admin, "Expired").expect(200)
    assert "still pending" in annotate(team, permit, team.alice, None).expect(409).message
    manager.start()
    assert last(team.reaches(permit, "Expired")) == ("ExpiredByUser", admin)


@pytest.mark.e2e
def test_a_user_of_one_namespace_sees_the_templates_that_are_offered_there(team: Permits) -> None:
    stage = team.stage
    stage.manager(permits=True)
    local, offered = team.template(), team.global_template(paramSchema=USER, maxDuration="1h")
    team.global_template("elsewhere", namespaceSelectors=[{"matchLabels": {"no": "match"}}])
    query = ref(VERSION, "ResourcePermit", "any", team.home) | {"spec": {"template": {"kind": LOCAL, "name": "any"}}}
    query["metadata"]["annotations"] = {LIST_TEMPLATES: "true"}
    answer = team.as_(team.alice).create(query, dryRun="All").expect(201).body["spec"]["params"]["templates"]
    found = {one["metadata"]["name"]: one["spec"] for one in answer if stage.mark in one["metadata"]["name"]}
    assert list(found) == [local["metadata"]["name"], offered["metadata"]["name"]]
    assert set(found[offered["metadata"]["name"]]) == {"paramSchema", "maxDuration", "approvals"}
    team.as_(team.alice).create(query).expect(422)
