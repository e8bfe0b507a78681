"""Changes to permissions, ServiceAccounts, templates and targets after a permit is approved or active."""

from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from unittest.mock import ANY

import pytest

from copyhold.apis.intent import Identity
from tests.scenario.permits.tampering import absent, active, given, look, refused, says, without_bind
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.permits import Permits, config_map
from tests.support.rbac import allowed
from tests.support.stage import RBAC, group
from tests.support.stage import config_map as a_map

pytestmark = pytest.mark.e2e

READ = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]
ALL = [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]


@dataclass
class Scene:
    """A template that binds alice to an existing role, and the template's ServiceAccount."""

    permits: Permits
    manager: RunningController
    clerk: Identity = field(init=False)
    role: Manifest = field(init=False)
    template: Manifest = field(init=False)

    def __post_init__(self) -> None:
        stage = self.permits.stage
        self.clerk = stage.service_account("clerk")
        stage.grant(self.clerk, ALL)
        self.right = stage.made[-1]
        self.role = stage.create(ref(f"{RBAC}/v1", "Role", "powers", self.permits.home) | {"rules": READ})
        self.template = self.permits.template(
            "access",
            {"targets": [self.wanted], "policy": {"creation": "Merge", "force": True}},
            config_map(),
            impersonation={"name": self.clerk.name},
            maxDuration="1h",
        )

    @property
    def wanted(self) -> Manifest:
        """The RoleBinding in the template."""
        subject = {"apiGroup": RBAC, "kind": "User", "name": "{{ request.username }}"}
        reference = {"apiGroup": RBAC, "kind": "Role", "name": "powers"}
        return self.binding | {"roleRef": reference, "subjects": [subject]}

    @property
    def binding(self) -> Manifest:
        """The RoleBinding that the permit creates."""
        return ref(f"{RBAC}/v1", "RoleBinding", "access", self.permits.home)

    def replace_role(self, rules: list[Manifest]) -> None:
        """Replace the role with another one of the same name."""
        self.permits.stage.delete(self.role)
        self.permits.stage.create(ref(f"{RBAC}/v1", "Role", "powers", self.permits.home) | {"rules": rules})

    def edit(self, **spec: object) -> None:
        """Change the template, and wait until it is available again."""
        self.permits.stage.edit(self.template, **spec)
        self.permits.stage.ready(self.template)

    def reach(self) -> None:
        """Advance the clock to the approved start time."""
        self.manager.clock.forward(minutes=61)
        look(self.manager)


@pytest.fixture
def scene(permits: Permits) -> Scene:
    """The scene, with a running controller."""
    return Scene(permits, permits.stage.manager(permits=True))


# Between the approval and the start.


def a_grown_role(scene: Scene) -> None:
    """The referenced role gets more rules."""
    scene.permits.stage.api.merge_patch(scene.role, {"rules": ALL}).expect(200)


def a_replaced_role(scene: Scene) -> None:
    """The role is recreated with the same rules. Its new creator could change it."""
    scene.replace_role(READ)


def a_role_that_is_gone(scene: Scene) -> None:
    """The role is deleted. Its next creator would decide what it grants."""
    scene.permits.stage.delete(scene.role)


def a_target_that_is_there(scene: Scene) -> None:
    """The target now exists, so it would be changed and not created."""
    subject = {"apiGroup": RBAC, "kind": "User", "name": "somebody"}
    scene.permits.stage.create(scene.wanted | {"subjects": [subject]})


SENT_BACK = {
    a_grown_role: "GrantsChanged",
    a_replaced_role: "GrantsChanged",
    a_role_that_is_gone: "GrantsChanged",
    a_target_that_is_there: "PreviewChanged",
}


@pytest.mark.parametrize("change", SENT_BACK, ids=lambda change: change.__name__)
def test_change_after_the_approval_requires_a_new_review(scene: Scene, change: Callable[[Scene], None]) -> None:
    permits = scene.permits
    permit = permits.asked(scene.template, startTime=_soon())
    seen = permit["status"]["request"]["digest"]
    permits.approve(permit)
    change(scene)
    scene.reach()
    back = permits.reaches(permit, "Requested")
    assert back["status"]["transitions"][-1]["reason"] == SENT_BACK[change]
    assert back["status"]["review"] == {"verdict": "Pending", "templateDigest": ANY}
    absent(permits, given(permits))
    if SENT_BACK[change] == "GrantsChanged":
        assert back["status"]["request"]["digest"] != seen
        absent(permits, scene.binding)
        refused(permits.patch(permit, phase="Approved", review={"digest": seen}), 409, says="has changed since your review")
    permits.approve(permit, review={"digest": back["status"]["request"]["digest"]})
    permits.reaches(permit, "Active")


def _soon() -> str:
    return (datetime.now(UTC) + timedelta(hours=1)).strftime("%Y-%m-%dT%H:%M:%SZ")


def an_account_that_is_gone(scene: Scene) -> None:
    scene.permits.stage.delete(ref("v1", "ServiceAccount", scene.clerk.name, scene.clerk.namespace))


def an_account_without_rights(scene: Scene) -> None:
    scene.permits.stage.delete(scene.right)
    eventually(lambda: not allowed(scene.permits.stage.api, scene.clerk.user, verb="patch", resource="configmaps"))


def a_template_that_is_gone(scene: Scene) -> None:
    scene.permits.stage.delete(scene.template)


FAILED = {
    an_account_that_is_gone: "ServiceAccount",
    an_account_without_rights: "access",
    a_template_that_is_gone: "template",
}


@pytest.mark.parametrize("change", FAILED, ids=lambda change: change.__name__)
def test_permit_that_can_no_longer_be_applied_fails_and_creates_nothing(scene: Scene, change: Callable[[Scene], None]) -> None:
    permits = scene.permits
    permit = permits.asked(scene.template, startTime=_soon())
    permits.approve(permit)
    change(scene)
    scene.reach()
    failed = permits.reaches(permit, "Failed")
    assert failed["status"]["failure"]["stage"] == "Activation"
    assert FAILED[change] in failed["status"]["failure"]["message"]
    assert "active" not in failed["status"]
    absent(permits, given(permits))
    absent(permits, scene.binding)


def more_targets(scene: Scene) -> None:
    """The template gets more targets and another policy."""
    more = {"targets": [ref("v1", "ConfigMap", "more", scene.permits.home)]}
    scene.edit(resources=[config_map(protect=False, deletion="Orphan"), more])


def other_terms(scene: Scene) -> None:
    """The template gets automatic approval, a longer duration and another ServiceAccount."""
    scene.edit(approvals={"auto": True, "required": 1}, maxDuration="100h", impersonation={"name": scene.permits.account})


def an_account_of_the_same_name(scene: Scene) -> None:
    """The ServiceAccount is recreated. RBAC and the snapshot identify it only by name."""
    account = ref("v1", "ServiceAccount", scene.clerk.name, scene.clerk.namespace)
    scene.permits.stage.delete(account)
    scene.permits.stage.api.create(account).expect(201)


@pytest.mark.parametrize("change", [more_targets, other_terms, an_account_of_the_same_name], ids=lambda change: change.__name__)
def test_approved_snapshot_is_applied_although_the_template_has_changed(scene: Scene, change: Callable[[Scene], None]) -> None:
    permits = scene.permits
    permit = permits.asked(scene.template, startTime=_soon())
    before = permits.approve(permit)["status"]["request"]
    change(scene)
    scene.reach()
    live = permits.reaches(permit, "Active")
    assert live["status"]["request"] == before
    assert permits.stage.read(scene.binding)["subjects"][0]["name"] == permits.alice
    target = permits.stage.read(given(permits))
    assert target["metadata"]["labels"]["copyhold.dev/protected"] == "true"
    assert scene.clerk.user in target["metadata"]["annotations"].values()
    absent(permits, given(permits, "more"))
    scene.reach()
    permits.stage.gone(given(permits))
    permits.stage.gone(scene.binding)
    permits.ended(permit)


# While it is active.


def test_lost_permissions_of_the_service_account_do_not_prolong_the_access(scene: Scene) -> None:
    """The controller deletes the binding as itself. It reports the targets that it may not delete, and retries them."""
    permits = scene.permits
    permit = active(permits, scene.template, duration="30m")
    an_account_without_rights(scene)
    scene.reach()
    permits.stage.gone(scene.binding)
    told = eventually(lambda: [each for each in scene.manager.told if each.reason == "RemovedByManager"])
    assert "RoleBinding" in told[0].note
    message = says(permits, permit, "RevocationIncomplete")
    assert "temporary" in message
    permits.stage.grant(scene.clerk, ALL)
    permits.stage.gone(given(permits), timeout=40)
    permits.ended(permit)


def test_deleted_service_account_does_not_prolong_the_access(scene: Scene) -> None:
    """RBAC still grants permissions to the name of the deleted ServiceAccount."""
    permits = scene.permits
    permit = active(permits, scene.template, duration="30m")
    an_account_that_is_gone(scene)
    scene.reach()
    permits.stage.gone(scene.binding)
    permits.stage.gone(given(permits))
    permits.ended(permit)


@pytest.mark.parametrize("bind", [True, False], ids=["by the controller", "by the ServiceAccount"])
def test_a_binding_blocked_by_a_finalizer_is_emptied(scene: Scene, bind: bool) -> None:
    permits = scene.permits
    if not bind:
        scene.manager.wrap = without_bind
        scene.manager.restart()
    permit = active(permits, scene.template, duration="30m")
    mallory = permits.stage.api.as_user("mallory", groups=["system:masters"])
    mallory.merge_patch(scene.binding, {"metadata": {"finalizers": ["example.com/stay"]}}).expect(200)
    scene.reach()
    held = permits.stage.becomes(scene.binding, lambda live: not live.get("subjects"))
    assert held["metadata"]["deletionTimestamp"]
    permits.stage.gone(given(permits))
    message = says(permits, permit, "RevocationIncomplete")
    assert "RoleBinding" in message
    assert "access" in message
    permits.stage.read(permit)
    mallory.merge_patch(scene.binding, {"metadata": {"finalizers": None}}).expect(200)
    permits.stage.gone(scene.binding)
    permits.ended(permit)


def test_role_blocked_by_a_finalizer_loses_its_rules(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    role = ref(f"{RBAC}/v1", "Role", "given", permits.home)
    template = permits.template("roles", {"targets": [role | {"rules": READ}]}, maxDuration="1h")
    permit = active(permits, template)
    stage.api.merge_patch(role, {"metadata": {"finalizers": ["example.com/stay"]}}).expect(200)
    manager.clock.forward(hours=2)
    look(manager)
    stage.becomes(role, lambda live: not live.get("rules"))
    says(permits, permit, "RevocationIncomplete")
    stage.api.merge_patch(role, {"metadata": {"finalizers": None}}).expect(200)
    permits.ended(permit)


def test_target_shared_with_a_tenant_resource_is_still_deleted_at_expiry(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    solar = stage.tenant()
    labels = {"copyhold.dev/tenant": solar}
    stage.api.merge_patch(ref("v1", "Namespace", permits.home), {"metadata": {"labels": labels}}).expect(200)
    permit = active(permits, permits.template(maxDuration="1h"))
    before = stage.read(given(permits))
    joined = group(a_map("temporary", {"theirs": "1"}), policy={"creation": "Merge"})
    parent = stage.tenant_resource("joins", permits.home, joined, serviceAccount={"name": permits.account})
    stage.ready(parent)
    assert stage.read(given(permits))["data"] == {"for": permit["metadata"]["name"], "theirs": "1"}
    manager.clock.forward(hours=2)
    look(manager)
    permits.ended(permit)
    after = stage.becomes(given(permits), lambda live: live["metadata"]["uid"] != before["metadata"]["uid"])
    assert after["data"] == {"theirs": "1"}


def test_a_permit_cannot_merge_into_the_target_of_another_permit(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    first = active(permits, permits.template("first", config_map(), maxDuration="1h"))
    second_group = {"policy": {"creation": "Merge"}, "targets": [a_map("temporary", {"mine": "1"})]}
    second = permits.asked(permits.template("second", second_group, maxDuration="1h"), "Failed")
    assert "shares it only with its follow-ups" in second["status"]["failure"]["message"]
    assert stage.read(given(permits))["data"] == {"for": first["metadata"]["name"]}


def test_edited_target_is_repaired_and_deleted_at_expiry(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    role = ref(f"{RBAC}/v1", "Role", "given", permits.home)
    policy = {"protect": False, "force": True}
    template = permits.template("roles", {"targets": [role | {"rules": READ}], "policy": policy}, maxDuration="1h")
    permit = active(permits, template)
    stage.api.merge_patch(role, {"rules": ALL}).expect(200)
    stage.becomes(role, lambda live: live["rules"] == READ)
    stage.api.delete(role).expect(200)
    stage.there(role)
    permits.patch(permit, phase="Expired").expect(200)
    stage.gone(role)
    permits.ended(permit)
