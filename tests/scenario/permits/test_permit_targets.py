"""The targets of a permit: creation, protection and deletion."""

from datetime import datetime

import pytest

from tests.scenario.permits.actions import MAPS, clerk, pass_time, target
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import Clock
from tests.support.ownership import hold_of, holders, manager_of, marks
from tests.support.permits import Permits, config_map
from tests.support.policies import refused

PROTECTION = "copyhold-protection"
RBAC = "rbac.authorization.k8s.io"
EDITS: list[Manifest] = [
    {"data": {"for": "her"}},
    {"data": {"hers": "1"}},
    {"metadata": {"labels": {"copyhold.dev/protected": None}}},
    {"metadata": {"annotations": None}},
]


def test_target_of_an_auto_approved_permit_is_protected_and_deleted_at_expiry(permits: Permits) -> None:
    stage, alice = permits.stage, permits.as_(permits.alice)
    manager = stage.manager(permits=True)
    account = clerk(permits)
    template = permits.template(impersonation={"name": account.name}, approvals={"auto": True}, defaultDuration="1h")
    stage.grant_user(permits.alice, [MAPS], permits.home)
    permit = permits.asked(template, "Active")
    assert permit["status"]["review"]["reviewer"]["type"] == "System"
    assert permit["status"]["review"]["message"] == "Auto Approved"
    made, uid = stage.read(target(permits)), permit["metadata"]["uid"]
    assert made["data"] == {"for": permit["metadata"]["name"]}
    assert made["metadata"]["annotations"][f"active-until.copyhold.dev/{uid}"] == permit["status"]["active"]["until"]
    for edit in EDITS:
        message = refused(alice.merge_patch(made, edit), PROTECTION)
        assert f"ConfigMap temporary in namespace {permits.home} is protected by ResourcePermit {permits.home}/" in message
    refused(alice.delete(made), PROTECTION)
    refused(alice.delete(permit), "copyhold-permit-deletion")
    assert stage.read(made) == made
    pass_time(manager, hours=2)
    stage.gone(made)
    permits.ended(permit)


def test_only_the_execution_account_can_write_a_protected_target(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    account, other = clerk(permits), clerk(permits)
    template = permits.template(impersonation={"name": account.name}, approvals={"auto": True})
    permits.asked(template, "Active")
    for who in (permits.bob, stage.name("outsider"), other.user):
        stage.grant_user(who, [MAPS], permits.home)
        refused(permits.as_(who).merge_patch(target(permits), {"data": {"more": "1"}}), PROTECTION)
        refused(permits.as_(who).delete(target(permits)), PROTECTION)
    permits.as_(account.user).merge_patch(target(permits), {"data": {"more": "1"}}).expect(200)


def test_requester_cannot_change_the_spec_or_the_status(permits: Permits) -> None:
    stage, alice = permits.stage, permits.as_(permits.alice)
    stage.manager(permits=True)
    template = permits.template(approvals={"auto": True}, defaultDuration="1h")
    permit = permits.asked(template, "Active")
    assert permits.patch(permit, by=permits.alice, phase="Expired").status == 403, "RBAC alone must deny alice the status update"
    rule = {"apiGroups": ["copyhold.dev"], "resources": ["resourcepermits", "resourcepermits/status"], "verbs": ["*"]}
    stage.grant_user(permits.alice, [rule], permits.home)
    refused(alice.merge_patch(permit, {"spec": {"duration": "100h"}}), "copyhold-permits")
    refused(alice.merge_patch(permit, {"metadata": {"finalizers": None}}), "copyhold-permits")
    message = permits.patch(permit, by=permits.alice, active={"until": "2099-01-01T00:00:00Z"}).expect(422).message
    assert "ResourcePermit status can only be changed by requesting a lifecycle transition" in message
    assert stage.read(permit)["status"]["active"] == permit["status"]["active"]


class Ticking(Clock):
    """A clock that advances one second at each reading, like a very slow machine."""

    def __call__(self) -> datetime:
        self.forward(seconds=1)
        return super().__call__()


@pytest.mark.e2e
def test_automatic_approval_verifies_on_a_slow_controller(permits: Permits) -> None:
    """The approval and its transition must have the same timestamp, although the steps between them take time."""
    stage = permits.stage
    manager = stage.stopped_manager(permits=True)
    manager.clock = Ticking()
    stage.stack.enter_context(manager)
    account = clerk(permits, MAPS | {"verbs": ["get"]})
    template = permits.template(impersonation={"name": account.name}, approvals={"auto": True})
    permit = permits.asked(template, "Failed")
    stage.grant(account, [MAPS], permits.home)
    permits.patch(permit, phase="Retrying").expect(200)
    retried = permits.reaches(permit, "Active")
    once = permits.asked(permits.template("once", config_map("other"), approvals={"auto": True}), "Active")
    for made, reason in ((retried, "RetrySucceeded"), (once, "ApprovedBySystem")):
        step = next(each for each in made["status"]["transitions"] if each["reason"] == reason)
        assert step["timestamp"] == made["status"]["review"]["approvals"][0]["time"]


def test_an_unrestricted_global_template_is_for_all_namespaces(permits: Permits) -> None:
    permits.stage.manager(permits=True)
    template = permits.global_template()
    assert permits.stage.read(template)["status"]["namespaces"] == ["*"]
    asked = permits.asked(template)
    assert asked["status"]["request"]["template"]["kind"] == "GlobalResourcePermitTemplate"


def test_unprotected_target_can_be_edited_with_rbac_permission(permits: Permits) -> None:
    """Copyhold repairs drift while the permit is active, and reports conflicts without forcing."""
    stage, outsider = permits.stage, permits.stage.name("outsider")
    manager = stage.manager(permits=True)
    account = clerk(permits)
    group = config_map(protect=False)
    template = permits.template(
        "open", group, impersonation={"name": account.name}, approvals={"auto": True}, defaultDuration="1h"
    )
    permit = permits.asked(template, "Active")
    stage.grant_user(outsider, [MAPS], permits.home)
    carol, made = permits.as_(outsider), stage.read(target(permits))
    carol.delete(made).expect(200)
    again = stage.becomes(made, lambda live: live["metadata"]["uid"] != made["metadata"]["uid"])
    assert again["data"] == made["data"]
    carol.merge_patch(made, {"data": {"for": "carol", "more": "1"}}).expect(200)
    told = stage.becomes(permit, lambda live: live["status"]["conditions"][0]["status"] == "False")
    assert told["status"]["phase"] == "Active"
    assert told["status"]["conditions"][0]["reason"] == "FieldTaken"
    assert stage.read(made)["data"] == {"for": "carol", "more": "1"}
    pass_time(manager, hours=2)
    stage.gone(made)
    permits.ended(permit)


def test_orphaned_target_stays_after_expiry_without_copyhold_metadata(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    account = clerk(permits)
    group = config_map(deletion="Orphan")
    template = permits.template(
        "leaves", group, impersonation={"name": account.name}, approvals={"auto": True}, defaultDuration="1h"
    )
    permit = permits.asked(template, "Active")
    before = stage.read(target(permits))
    assert hold_of(before, permit) == "created"
    assert holders(before) == {manager_of(permit)}
    pass_time(manager, hours=2)
    permits.ended(permit)
    after = stage.read(before)
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    assert after["data"] == {"for": permit["metadata"]["name"]}
    assert marks(after) == set()
    assert holders(after) == set()
    permits.stage.grant_user(permits.alice, [MAPS], permits.home)
    permits.as_(permits.alice).delete(after).expect(200)


@pytest.mark.e2e
def test_cluster_scoped_targets_are_deleted_without_owner_references(permits: Permits) -> None:
    stage, alice = permits.stage, permits.as_(permits.alice)
    manager = stage.manager(permits=True)
    reads = {"apiGroups": [""], "resources": ["nodes"], "verbs": ["list"]}
    keeps = {"resources": ["clusterroles", "clusterrolebindings"], "verbs": ["get", "create", "patch", "delete"]}
    account = clerk(permits, reads, {"apiGroups": [RBAC], **keeps}, namespace="")
    role = ref(f"{RBAC}/v1", "ClusterRole", stage.name("sees-nodes"))
    binding = ref(f"{RBAC}/v1", "ClusterRoleBinding", stage.name("sees-nodes"))
    template = permits.global_template(
        "nodes",
        {
            "targets": [
                role | {"rules": [reads]},
                binding
                | {
                    "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role["metadata"]["name"]},
                    "subjects": [{"apiGroup": RBAC, "kind": "User", "name": "{{ request.username }}"}],
                },
            ]
        },
        impersonation={"name": account.name, "namespace": account.namespace},
        defaultDuration="1h",
    )
    permit = permits.asked(template)
    assert [row["subject"] for row in permit["status"]["grants"]] == [f"User/{permits.alice}"]
    assert alice.list("v1", "Node").status == 403
    permits.approve(permit)
    permits.reaches(permit, "Active")
    for each in (role, binding):
        assert "ownerReferences" not in stage.read(each)["metadata"]
    eventually(lambda: alice.list("v1", "Node").expect(200))
    pass_time(manager, hours=2)
    stage.gone(binding)
    stage.gone(role)
    permits.ended(permit)
    eventually(lambda: alice.list("v1", "Node").expect(403))


def test_permit_without_a_limit_is_active_until_a_reviewer_ends_it(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template(maxDuration="0s")
    permit = permits.asked(template)
    permits.approve(permit)
    active = permits.reaches(permit, "Active")
    assert "until" not in active["status"]["active"]
    made = stage.read(target(permits))
    assert not [key for key in made["metadata"]["annotations"] if key.startswith("active-until.")]
    pass_time(manager, days=1000)
    manager.idle()
    assert stage.read(permit)["status"]["phase"] == "Active"
    permits.patch(permit, by=permits.bob, phase="Expired").expect(200)
    stage.gone(made)
    permits.ended(permit)


def test_permit_without_a_duration_ends_after_max_duration(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template(maxDuration="8h")
    permit = permits.asked(template)
    assert permit["status"]["request"]["duration"] == "8h"
    permits.approve(permit)
    active = permits.reaches(permit, "Active")
    assert active["status"]["active"]["until"]
    pass_time(manager, hours=9)
    stage.gone(target(permits))
    permits.ended(permit)
