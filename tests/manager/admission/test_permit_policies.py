"""The admission policies for creating, changing and deleting a permit, and for writing its status."""

from collections.abc import Callable, Iterator
from copy import deepcopy
from dataclasses import dataclass
from typing import Any

import pytest

from copyhold.apis.meta import FINALIZER, GROUP, PARENT_EXTRA
from copyhold.manager.admission.permits import changes, deletion
from tests.manager.admission.actors import RBAC
from tests.support.api import Api, Manifest, Reply, eventually, ref
from tests.support.names import fresh
from tests.support.policies import refused

OURS = f"{GROUP}/v1alpha1"
CHANGES, DELETION = changes().name, deletion().name
RULES = [
    {"apiGroups": [GROUP], "resources": ["resourcepermits", "resourcepermits/status"], "verbs": ["*"]},
]
SPEC: Manifest = {"template": {"kind": "ResourcePermitTemplate", "name": "reader"}, "duration": "30m"}
TIME = "2030-01-01T00:00:00Z"
REQUEST: Manifest = {
    "template": {"kind": "ResourcePermitTemplate", "name": "reader", "uid": "t", "generation": 1},
    "impersonation": {"name": "runner", "namespace": "x"},
    "approvals": {"required": 2},
    "duration": "30m",
    "resources": [],
    "digest": "sha256:0",
}
FAILURE = {"stage": "Activation", "retryPhase": "Approved", "reason": "R", "message": "m"}


def step(index: int, phase: str, actor: str, previous: str = "") -> Manifest:
    """A transition without its signature, which the policies do not check."""
    head = {"previous": previous} if previous else {}
    made = {"index": index, "type": phase, "timestamp": TIME, "actor": {"name": actor, "type": "User"}, "reason": "R"}
    return made | head | {"hash": f"sha256:{index}"}


def status_in_phase(phase: str, **more: Any) -> Manifest:
    """The status of a permit that the controller moved to this phase."""
    steps = [step(0, "Created", "copyhold"), step(1, phase, "copyhold", "sha256:0")]
    return {"phase": phase, "request": REQUEST, "size": 1, "processedItems": [], "transitions": steps} | more


@dataclass(frozen=True, slots=True)
class Scene:
    """A namespace in which one user has all RBAC permissions for permits."""

    admin: Api
    namespace: str
    person: str

    @property
    def user(self) -> Api:
        return self.admin.as_user(self.person)

    def manager(self, uid: str) -> Api:
        """A client for the controller while it reconciles the permit with this UID."""
        return self.admin.as_user("system:serviceaccount:copyhold-system:copyhold", groups=MASTERS, extra={PARENT_EXTRA: [uid]})

    def permit(self, status: Manifest | None = None, **metadata: Any) -> Manifest:
        """Create a permit as the user, with this status."""
        permit = ref(OURS, "ResourcePermit", fresh("permit"), self.namespace) | {"spec": SPEC}
        permit["metadata"] |= metadata
        made: Manifest = self.user.create(permit).expect(201).body
        return self.wrote(made, status) if status is not None else made

    def wrote(self, permit: Manifest, status: Manifest) -> Manifest:
        """Write the status as the controller, and return the permit."""
        manager = self.manager(permit["metadata"]["uid"])
        body: Manifest = manager.replace(permit | {"status": status}, subresource="status").expect(200).body
        return body

    def status(self, permit: Manifest, status: Manifest) -> Reply:
        """Replace the status as the user, in a dry run."""
        return self.user.replace(permit | {"status": status}, subresource="status", dryRun="All")


MASTERS = ["system:masters"]


@pytest.fixture(scope="module")
def scene(admin: Api, policies: tuple[Manifest, ...]) -> Iterator[Scene]:
    """A namespace for this module, in which the permit policies are enforced."""
    scene = Scene(admin, fresh("permits"), fresh("alice"))
    admin.create(ref("v1", "Namespace", scene.namespace)).expect(201)
    admin.create(ref(f"{RBAC}/v1", "Role", "permits", scene.namespace) | {"rules": RULES}).expect(201)
    binding = ref(f"{RBAC}/v1", "RoleBinding", "permits", scene.namespace) | {
        "roleRef": {"apiGroup": RBAC, "kind": "Role", "name": "permits"},
        "subjects": [{"apiGroup": RBAC, "kind": "User", "name": scene.person}],
    }
    admin.create(binding).expect(201)
    probe = eventually(lambda: scene.permit({"phase": "Active"}))
    eventually(lambda: DELETION in scene.user.delete(probe, dryRun="All").message)
    yield scene
    admin.delete(ref("v1", "Namespace", scene.namespace)).expect(200, 202)


# Creation and updates


REQUESTERS = [
    pytest.param(lambda scene: {"name": scene.person, "type": "User"}, True, id="the user"),
    pytest.param(lambda scene: {"name": scene.person, "type": "User", "groups": ["system:authenticated"]}, True, id="groups"),
    pytest.param(lambda scene: {"name": "bob", "type": "User"}, False, id="another user"),
    pytest.param(lambda scene: {"name": scene.person, "type": "System"}, False, id="the type System"),
    pytest.param(lambda scene: {"name": scene.person, "type": "User", "uid": "other"}, False, id="another UID"),
    pytest.param(lambda scene: {"name": scene.person, "type": "User", "groups": ["sre"]}, False, id="another group"),
]


@pytest.mark.parametrize(("requester", "passes"), REQUESTERS)
def test_requester_must_be_the_user_who_creates_the_permit(
    scene: Scene, requester: Callable[[Scene], Manifest], passes: bool
) -> None:
    spec = SPEC | {"requester": requester(scene)}
    reply = scene.user.create(ref(OURS, "ResourcePermit", fresh("permit"), scene.namespace) | {"spec": spec}, dryRun="All")
    if passes:
        reply.expect(201)
    else:
        assert f"but the user is {scene.person}: remove spec.requester" in refused(reply, CHANGES)


def test_spec_is_immutable(scene: Scene) -> None:
    permit = scene.permit()
    change = {"spec": {"duration": "8h"}}
    for who in (scene.user, scene.admin, scene.manager(permit["metadata"]["uid"])):
        assert "request a new permit" in refused(who.merge_patch(permit, change), CHANGES)
    scene.user.merge_patch(permit, {"metadata": {"labels": {"a": "b"}}}).expect(200)


def test_only_the_controller_or_an_administrator_can_remove_the_finalizer(scene: Scene) -> None:
    """Otherwise a requester could keep the access in other namespaces after the permit's namespace is deleted."""
    permit = scene.permit(finalizers=[FINALIZER])
    off = {"metadata": {"finalizers": None}}
    assert "delete on records.copyhold.dev" in refused(scene.user.merge_patch(permit, off, dryRun="All"), CHANGES)
    scene.user.merge_patch(permit, {"metadata": {"finalizers": [FINALIZER, "mine.example/x"]}}, dryRun="All").expect(200)
    scene.admin.merge_patch(permit, off, dryRun="All").expect(200)
    scene.manager(permit["metadata"]["uid"]).merge_patch(permit, off, dryRun="All").expect(200)


# The status

Edit = Callable[[Manifest, str], None]
"""Changes the status that follows a valid transition. The second argument is the user's name."""


def _set(path: str, value: Any) -> Edit:
    def edit(status: Manifest, person: str) -> None:
        *way, last = path.split(".")
        place: Any = status
        for part in way:
            place = place[int(part) if part.lstrip("-").isdigit() else part]
        place[last] = value

    return edit


def _drop(name: str) -> Edit:
    return lambda status, person: status.pop(name)


def _approvals(*names: str) -> Edit:
    def edit(status: Manifest, person: str) -> None:
        approvals = [{"reviewer": {"name": name or person, "type": "User"}, "time": TIME, "digest": "x"} for name in names]
        status["review"] = {"verdict": "Pending", "approvals": approvals}

    return edit


def _add_second_transition(status: Manifest, person: str) -> None:
    status["transitions"].append(step(3, "Approved", person, "sha256:2"))


def _drop_first_transition(status: Manifest, person: str) -> None:
    status["transitions"] = status["transitions"][1:]


def _swap(status: Manifest, person: str) -> None:
    first, second, third = status["transitions"]
    status["transitions"] = [second, first, third]


STEPS = [
    pytest.param(lambda status, person: None, "", id="a valid transition"),
    pytest.param(_set("request.duration", "10m"), "", id="adjusted duration"),
    pytest.param(_set("request.startTime", TIME), "", id="adjusted start"),
    pytest.param(_set("request.keepFor", "1d"), "", id="adjusted retention"),
    pytest.param(_set("request.digest", "sha256:1"), "", id="adjusted digest"),
    pytest.param(_set("conditions", []), "", id="conditions"),
    pytest.param(_approvals(""), "", id="the user's own approval"),
    pytest.param(_approvals("bob"), "has a new approval that is not by", id="another user's approval"),
    pytest.param(_set("transitions.2.actor.name", "bob"), "requesting a lifecycle transition", id="another user's transition"),
    pytest.param(
        _set("transitions.2.actor.type", "System"), "requesting a lifecycle transition", id="a transition of the type System"
    ),
    pytest.param(_set("transitions.2.type", "Active"), "requesting a lifecycle transition", id="a transition to another phase"),
    pytest.param(_set("phase", "Active"), "requesting a lifecycle transition", id="a phase without its transition"),
    pytest.param(_add_second_transition, "requesting a lifecycle transition", id="two transitions"),
    pytest.param(_drop_first_transition, "requesting a lifecycle transition", id="a removed transition"),
    pytest.param(_drop("transitions"), "requesting a lifecycle transition", id="no audit trail"),
    pytest.param(_swap, "can only grow", id="other order"),
    pytest.param(_set("transitions.0.reason", "Other"), "can only grow", id="a changed earlier transition"),
    pytest.param(_set("transitions.2.previous", "sha256:0"), "can only grow", id="a wrong previous hash"),
    pytest.param(_set("transitions.2.index", 1), "can only grow", id="a wrong index"),
    pytest.param(_set("request.resources", [{"name": "x", "policy": {}, "targets": []}]), "Copyhold controller", id="snapshot"),
    pytest.param(_set("request.impersonation", {"name": "root", "namespace": "x"}), "Copyhold controller", id="impersonation"),
    pytest.param(_set("request.approvals", {"required": 1}), "Copyhold controller", id="rules of approval"),
    pytest.param(_set("request.maxDuration", "99d"), "Copyhold controller", id="maxDuration"),
    pytest.param(_drop("request"), "Copyhold controller", id="no snapshot"),
    pytest.param(_drop("processedItems"), "Copyhold controller", id="no items"),
    pytest.param(_set("size", 0), "Copyhold controller", id="size"),
    pytest.param(_set("serviceAccount", {"name": "root", "namespace": "x"}), "Copyhold controller", id="serviceAccount"),
    pytest.param(_set("grants", [{"subject": "User/x"}]), "Copyhold controller", id="grants"),
    pytest.param(_set("preview", [{"kind": "X", "name": "x", "verb": "Skip"}]), "Copyhold controller", id="preview"),
    pytest.param(_set("records", {"count": 1}), "Copyhold controller", id="records"),
    pytest.param(_set("active", {"from": TIME}), "Copyhold controller", id="activation"),
    pytest.param(_set("failure", FAILURE), "Copyhold controller", id="failure"),
    pytest.param(_set("keepUntil", TIME), "status.keepUntil", id="retention"),
]


@pytest.fixture(scope="module")
def waiting(scene: Scene) -> Manifest:
    """A permit that waits for its review."""
    return scene.permit(status_in_phase("Requested"))


@pytest.mark.parametrize(("edit", "says"), STEPS)
def test_user_can_write_the_status_only_by_adding_one_own_transition(
    scene: Scene, waiting: Manifest, edit: Edit, says: str
) -> None:
    status = deepcopy(waiting["status"])
    status["phase"] = "Approved"
    status["transitions"].append(step(2, "Approved", scene.person, "sha256:1"))
    edit(status, scene.person)
    reply = scene.status(waiting, status)
    if says:
        assert says in refused(reply, CHANGES)
    else:
        reply.expect(200)
    manager = scene.manager(waiting["metadata"]["uid"])
    manager.replace(waiting | {"status": status}, subresource="status", dryRun="All").expect(200)


def test_unchanged_status_is_accepted(scene: Scene, waiting: Manifest) -> None:
    scene.status(waiting, waiting["status"]).expect(200)


def test_first_status_also_needs_a_transition(scene: Scene) -> None:
    permit = scene.permit()
    assert "requesting a lifecycle transition" in refused(scene.status(permit, {"phase": "Approved"}), CHANGES)
    scene.status(permit, {"phase": "Expired", "transitions": [step(0, "Expired", scene.person)]}).expect(200)


def test_transition_to_expired_can_set_keep_until_but_not_change_it(scene: Scene) -> None:
    permit = scene.permit(status_in_phase("Active", active={"from": TIME}))
    ended = deepcopy(permit["status"]) | {"phase": "Expired", "keepUntil": TIME}
    ended["transitions"].append(step(2, "Expired", scene.person, "sha256:1"))
    scene.status(permit, ended).expect(200)
    for more in ({"size": 5}, {"active": {"from": TIME, "until": TIME}}):
        assert "Copyhold controller" in refused(scene.status(permit, ended | more), CHANGES)
    kept = scene.wrote(permit, permit["status"] | {"keepUntil": TIME})
    scene.status(kept, ended).expect(200)
    assert "status.keepUntil" in refused(scene.status(kept, ended | {"keepUntil": "2029-01-01T00:00:00Z"}), CHANGES)
    assert "status.keepUntil" in refused(scene.status(kept, {k: v for k, v in ended.items() if k != "keepUntil"}), CHANGES)


def test_largest_permit_can_still_be_expired(scene: Scene) -> None:
    """The policy must stay within the CEL cost budget with 199 transitions and a snapshot of the maximum size."""
    permit = scene.permit()
    steps = [step(0, "Created", "copyhold")]
    steps += [step(index, "Requested", "copyhold", f"sha256:{index - 1}") | {"message": "x" * 256} for index in range(1, 199)]
    targets = [
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": str(n)}, "data": {"a": "x" * 4000}} for n in range(120)
    ]
    resources = [{"name": "all", "policy": {"creation": "Owner"}, "targets": targets}]
    status = {"phase": "Requested", "request": REQUEST | {"resources": resources}, "transitions": steps}
    permit = scene.wrote(permit, status)
    ended = permit["status"] | {"phase": "Expired"}
    ended["transitions"] = [*ended["transitions"], step(199, "Expired", scene.person, "sha256:198")]
    scene.status(permit, ended).expect(200)


def test_user_extra_of_another_parent_does_not_allow_writing_a_permit(scene: Scene, waiting: Manifest) -> None:
    """Otherwise a tenant could write a permit's status through a template."""
    other = scene.manager(fresh("uid"))
    refused(other.replace(waiting | {"status": {"phase": "Active"}}, subresource="status", dryRun="All"), CHANGES)
    refused(other.merge_patch(waiting, {"spec": {"duration": "1h"}}, dryRun="All"), CHANGES)


# Deletion

EXPIRE = "ResourcePermit cannot be deleted before it has expired (current phase: {phase}): end it with: copyhold permit expire"
RETAIN = f"ResourcePermit cannot be deleted before archive retention expires at {TIME}"

PHASES = [
    pytest.param(None, "", id="none"),
    pytest.param({"phase": "Created"}, "", id="Created"),
    pytest.param({"phase": "Requested"}, "", id="Requested"),
    pytest.param({"phase": "Pending"}, "", id="Pending"),
    pytest.param({"phase": "Denied"}, EXPIRE, id="Denied"),
    pytest.param({"phase": "Approved"}, EXPIRE, id="Approved"),
    pytest.param({"phase": "Active"}, EXPIRE, id="Active"),
    pytest.param({"phase": "Active", "keepUntil": TIME}, EXPIRE, id="Active, with keepUntil"),
    pytest.param({"phase": "Failed"}, EXPIRE, id="Failed"),
    pytest.param({"phase": "Retrying"}, EXPIRE, id="Retrying"),
    pytest.param({"phase": "Expired"}, "", id="Expired"),
    pytest.param({"phase": "Expired", "keepUntil": TIME}, RETAIN, id="Expired, with a future keepUntil"),
    pytest.param(
        {"phase": "Expired", "keepUntil": "2020-01-01T00:00:00Z"}, "2020-01-01T00:00:00Z", id="Expired, with a past keepUntil"
    ),
]


@pytest.mark.parametrize(("status", "says"), PHASES)
def test_user_cannot_delete_a_permit_between_its_review_and_the_end_of_its_retention(
    scene: Scene, status: Manifest | None, says: str
) -> None:
    permit = scene.permit(status)
    reply = scene.user.delete(permit, dryRun="All")
    if says:
        assert says.format(phase=(status or {}).get("phase")) in refused(reply, DELETION)
        other = scene.admin.as_user(scene.person, extra={PARENT_EXTRA: [fresh("uid")]})
        refused(other.delete(permit, dryRun="All"), DELETION)
    else:
        reply.expect(200)
    scene.admin.delete(permit, dryRun="All").expect(200)
    scene.manager(permit["metadata"]["uid"]).delete(permit, dryRun="All").expect(200)


def test_delete_collection_is_checked_for_each_permit(scene: Scene) -> None:
    permit = scene.permit({"phase": "Active"}, labels={"one": fresh("x")})
    label = permit["metadata"]["labels"]["one"]
    refused(scene.user.delete_all(OURS, "ResourcePermit", scene.namespace, labelSelector=f"one={label}"), DELETION)


@pytest.mark.e2e
def test_namespace_with_an_active_permit_can_be_deleted_without_the_controller(scene: Scene) -> None:
    home = fresh("leaving")
    scene.admin.create(ref("v1", "Namespace", home)).expect(201)
    made = scene.admin.create(ref(OURS, "ResourcePermit", "active", home) | {"spec": SPEC}).expect(201).body
    scene.wrote(made, {"phase": "Active", "keepUntil": TIME})
    scene.admin.delete(ref("v1", "Namespace", home)).expect(200, 202)
    eventually(lambda: scene.admin.get(ref("v1", "Namespace", home)).status == 404, 30)
