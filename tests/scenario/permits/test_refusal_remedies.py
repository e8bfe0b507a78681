"""A refused request about a permit passes when the user follows the advice in the refusal."""

from typing import Any

import pytest

from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.apis.meta import FINALIZER, GROUP
from tests.scenario.remedies.commands import Run, run
from tests.support.api import Manifest, Reply, eventually, ref
from tests.support.permits import Permits

__all__ = ["run"]

pytestmark = pytest.mark.soak


def advises(reply: Reply, advice: str) -> str:
    """Assert that the request is refused with this advice, and return the message."""
    assert advice in reply.expect(403, 409, 422).message
    return reply.message


def active(permits: Permits, template: Manifest, **spec: Any) -> Manifest:
    """A permit of alice that bob has approved."""
    return permits.reaches(permits.approve(permits.asked(template, **spec)), "Active")


@pytest.mark.parametrize(
    ("offer", "wrong", "advice", "right"),
    [
        ({"maxDuration": "1h"}, {"duration": "2h"}, "request at most 1h", {"duration": "1h"}),
        ({}, {"startTime": "2020-01-01T00:00:00Z"}, "omit it to start on approval", {}),
        ({"approvals": {"requireReason": True}}, {}, "requires a reason: set it", {"reason": "an outage"}),
        ({"approvals": {"reasonPattern": "^INC"}}, {"reason": "an outage"}, "matches ^INC: set it", {"reason": "INC-1"}),
        ({}, {"extends": "missing"}, "request a new permit instead", {}),
    ],
    ids=["duration", "start", "reason", "pattern", "extends"],
)
def test_a_corrected_request_becomes_active(
    permits: Permits, offer: Manifest, wrong: Manifest, advice: str, right: Manifest
) -> None:
    permits.stage.manager(permits=True)
    template = permits.template(**offer)
    advises(permits.ask(template, **wrong), advice)
    active(permits, template, **right)


def test_a_corrected_follow_up_is_accepted(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    template = permits.template(defaultDuration="1h")
    first = active(permits, template)
    extends = first["metadata"]["name"]
    advises(permits.ask(permits.template("other"), extends=extends), "has another spec.template: copy that field")
    advises(permits.ask(template, extends=extends, startTime="2099-01-01T00:00:00Z"), "remove the field")
    assert permits.asked(template, extends=extends)["spec"]["startTime"] == first["status"]["active"]["until"]


def test_an_added_approver_makes_the_request_possible(permits: Permits) -> None:
    stage, (alice, bob) = permits.stage, ({"kind": "User", "name": name} for name in (permits.reviewer("alice"), permits.bob))
    stage.manager(permits=True)
    template = permits.template(approvals={"approvers": [alice]})
    advises(permits.ask(template), "add a reviewer to spec.approvals.approvers")
    stage.ready(stage.edit(template, approvals={"approvers": [alice, bob]}))
    permit = permits.asked(template)
    advises(permits.patch(permit, by=permits.alice, phase="Approved"), "ask another reviewer")
    permits.reaches(permits.approve(permit), "Active")


def test_an_approval_passes_with_the_reviewed_digest(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    permit = permits.asked(permits.template(approvals={"requireDigest": True}))
    advises(permits.patch(permit, phase="Approved"), "set it to the status.request.digest that you reviewed")
    permits.reaches(permits.approve(permit, review={"digest": permit["status"]["request"]["digest"]}), "Active")


@pytest.mark.parametrize(
    ("kind", "role"), [("template", "copyhold-permit-local-reviewer"), ("global_template", "copyhold-permit-reviewer")]
)
def test_the_advised_role_may_review(permits: Permits, kind: str, role: str) -> None:
    permits.stage.manager(permits=True)
    permit, approval = permits.asked(getattr(permits, kind)()), {"metadata": {"annotations": {TRANSITION: "Approved"}}}
    user = permits.bound("carol", "copyhold-permit-requester")
    advises(permits.as_(user).merge_patch(permit, approval), f"ClusterRole {role} ")
    permits.bound("carol", role)
    if kind == "template":
        permits.as_(user).merge_patch(permit, approval).expect(200)
    else:
        permits.approve(permit, by=user)
    permits.reaches(permit, "Active")


@pytest.mark.parametrize("phase", ["Created", "Requested", "Active"])
def test_the_command_in_a_refused_deletion_ends_the_permit(permits: Permits, run: Run, phase: str) -> None:
    permits.stage.manager(permits=True)
    missing = {"index": "s", "apiVersion": "v1", "kind": "ConfigMap", "name": "missing", "optional": False}
    template = permits.template(**{"context": {"resources": [missing]}} if phase == "Created" else {})
    permit = active(permits, template) if phase == "Active" else permits.asked(template, phase)
    message = advises(permits.as_(permits.requester("carol")).delete(permit), "with: copyhold permit ")
    run(*message.partition("with: copyhold ")[2].split())
    if phase == "Requested":
        permits.reaches(permit, "Denied")
    else:
        permits.over(permit)


def test_a_service_account_can_be_deleted_after_its_permit_has_expired(permits: Permits, run: Run) -> None:
    stage, owner = permits.stage, permits.as_(permits.bound("carol", "admin"))
    account = ref("v1", "ServiceAccount", permits.account, permits.home)
    stage.manager(permits=True)
    permit = active(permits, permits.template())
    eventually(lambda: advises(owner.delete(account, dryRun="All"), "expire it first"), timeout=20)
    run("permit", "expire", permit["metadata"]["name"], "-n", permits.home)
    stage.gone(ref("v1", "ConfigMap", "temporary", permits.home))
    eventually(lambda: owner.delete(account).expect(200), timeout=20)


def test_the_advised_verb_removes_the_finalizer(permits: Permits) -> None:
    stage, user = permits.stage, permits.bound("carol", "copyhold-permit-requester")
    manager = stage.manager(permits=True)
    permit, removal = active(permits, permits.template()), {"metadata": {"finalizers": None}}
    manager.stop()
    advises(permits.as_(user).merge_patch(permit, removal), f"you need the verb delete on records.{GROUP}, cluster-wide")
    stage.grant_user(user, [{"apiGroups": [GROUP], "resources": ["records"], "verbs": ["delete"]}])
    passed = permits.as_(user).merge_patch(permit, removal, dryRun="All").expect(200).body
    assert FINALIZER not in passed["metadata"].get("finalizers", ())
    manager.start()
