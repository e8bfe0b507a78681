"""Access beyond the approved grants or the end is named in the status, the audit trail and the notifications."""

from datetime import UTC, datetime
from itertools import product
from typing import Any

import pytest

from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.apis.problems import Forbidden, Unavailable
from copyhold.manager.cli.permit.describe import whole
from copyhold.manager.controller import controller as controller_module
from copyhold.manager.controller import workers
from copyhold.manager.permits.controller import remains
from copyhold.manager.permits.signing import verify
from tests.scenario.permits.actions import expire, given, pass_time, public_keys, said
from tests.support.api import Manifest, eventually, ref
from tests.support.edits import claim
from tests.support.faults import Call, Fault, Faulty, fail
from tests.support.permit.receivers import add_receiver, archive, controller, hang, headlines
from tests.support.permits import LOCAL, Permits, config_map, role_binding
from tests.support.rbac import allowed, in_force
from tests.support.receiver import Receiver
from tests.support.stage import RBAC, VERSION

__all__ = ["archive"]

pytestmark = [pytest.mark.e2e, pytest.mark.usefixtures("archive")]


@pytest.fixture(autouse=True)
def shipped_roles(permits: Permits) -> None:
    """The requester and the reviewer have only the shipped roles."""
    permits.alice = permits.bound("requester", "copyhold-permit-requester")
    permits.bob = permits.bound("reviewer", "copyhold-permit-reviewer")


@pytest.fixture
def chat(permits: Permits) -> Receiver:
    """A Slack receiver."""
    return add_receiver(permits, "chat", format="slack").listen()


def grant(permits: Permits, role: str, **spec: Any) -> tuple[Manifest, Manifest]:
    """An Active permit that binds the requester to a ClusterRole, and its binding."""
    binding = role_binding(f"granted-{role}", permits.home, role, permits.alice)
    group = {"targets": [binding], "policy": {"protect": False}}
    permit = given(permits, permits.template(role, group, defaultDuration="1h", **spec))
    in_force(permits.stage.api, permits.stage.read(binding))
    return permit, binding


def reasons(permits: Permits, permit: Manifest) -> list[str]:
    """The reasons of the entries after the activation. The permit must pass verification."""
    assert verify.check(permit, public_keys(permits)) == []
    return [each["reason"] for each in permit["status"]["transitions"][5:]]


def described(permit: Manifest) -> str:
    """The description that the command prints."""
    return "\n".join(line.text for line in whole(permit, datetime.now(UTC)))


@pytest.mark.essential
def test_the_end_names_what_an_admin_has_left_although_the_permit_is_not_kept(
    permits: Permits, chat: Receiver, archive: Receiver
) -> None:
    archive.listen()
    manager = controller(permits, "chat", "archive").start()
    permit, binding = grant(permits, "admin")
    token = ref("v1", "Secret", "token", permits.home) | {"type": "kubernetes.io/service-account-token"}
    token["metadata"]["annotations"] = {"kubernetes.io/service-account.name": permits.account}
    spec = {"impersonation": {"name": permits.account}, "approvals": {"auto": True}, "resources": [config_map()]}
    template = ref(VERSION, LOCAL, "automatic", permits.home) | {"spec": spec}
    left = [role_binding("extra", permits.home, "admin", permits.alice), token, template]
    alice = permits.as_(permits.alice)
    for manifest in (*left, ref("v1", "Secret", "opaque", permits.home)):
        alice.create(manifest).expect(201)
    alice.merge_patch(permit, {"metadata": {"annotations": {TRANSITION: "Expired"}}}).expect(200)
    permits.ended(permit)

    assert headlines(manager, chat, permit, 3)[2:] == [
        f"*Revoked, but access may remain*, after an early end by `{permits.alice}`"
    ]
    assert "Open sessions continue" in chat.accepted[-1].json["text"]
    eventually(lambda: len(archive.ids()) == 7)
    exported = archive.accepted[-1].json["data"]["export"]["items"][0]
    assert reasons(permits, exported) == ["ExpiredByUser", "AccessMayRemain"]
    assert "unchecked" not in exported["status"]["active"]["remains"]
    for text in (chat.accepted[-1].json["text"], exported["status"]["transitions"][-1]["message"], described(exported)):
        assert all(f"{each['kind']} {permits.home}/{each['metadata']['name']} (created)" in text for each in left), text
        assert "opaque" not in text
    assert [permits.stage.api.get(each).status for each in (binding, *left)] == [404, 200, 200, 200]


def failing_search(permits: Permits, fault: Fault) -> list[Call]:
    """Start a controller whose lists of the namespace's Secrets fail. Returns the growing list of these requests."""
    calls: list[Call] = []

    def judge(call: Call) -> Fault | None:
        if (call.verb, call.resource.plural, call.namespace) != ("list", "secrets", permits.home):
            return None
        calls.append(call)
        return fault

    manager = controller(permits)
    manager.wrap = lambda cluster: Faulty(cluster, judge)
    manager.start()
    return calls


@pytest.mark.soak
@pytest.mark.parametrize(("fault", "cause"), [(fail(Forbidden("no")), "Forbidden"), (hang, "no response in time")])
def test_an_incomplete_search_is_recorded(permits: Permits, monkeypatch: pytest.MonkeyPatch, fault: Fault, cause: str) -> None:
    if fault is hang:
        monkeypatch.setattr(remains, "SEARCH_SECONDS", 0.5)
    failing_search(permits, fault)
    permit = expire(permits, grant(permits, "admin", keepFor="1d")[0])
    pass_time(permits.stage.managers[-1], hours=1)
    ended = permits.stage.becomes(permit, lambda live: "retry" not in live["status"]["active"]["remains"])
    assert f"Secrets in {permits.home} ({cause})" in ended["status"]["active"]["remains"]["unchecked"]
    assert "is incomplete" in ended["status"]["transitions"][-1]["message"]
    assert "access may remain" in said(ended)[1]


def test_a_binding_is_named_although_the_api_server_was_busy_at_the_end(permits: Permits, chat: Receiver) -> None:
    busy = False
    manager = controller(permits, "chat")
    manager.wrap = lambda cluster: Faulty(
        cluster,
        lambda call: fail(Unavailable("429")) if busy and call.verb == "list" and call.namespace == permits.home else None,
    )
    manager.start()
    permit, _ = grant(permits, "admin", keepFor="1h")
    permits.as_(permits.alice).create(role_binding("extra", permits.home, "admin", permits.alice)).expect(201)
    busy = True
    expire(permits, permit)
    assert headlines(manager, chat, permit, 3)[2:] == [f"*Ended* by `{permits.bob}`"]
    assert "The search for remaining access continues" in chat.accepted[-1].json["text"]

    busy = False
    pass_time(manager, minutes=5)
    assert headlines(manager, chat, permit, 4)[3].startswith("*Revoked, but access may remain*")
    ended = permits.stage.read(permit)
    assert reasons(permits, ended) == ["ExpiredByUser", "AccessMayRemain"]
    assert ended["status"]["active"]["remains"].keys() == {"count", "objects"}
    assert "/extra (created)" in ended["status"]["transitions"][-1]["message"]
    assert "cannot check whether the holder has created ServiceAccount tokens" in said(ended)[1]


@pytest.mark.soak
def test_a_search_that_hangs_delays_no_revocation(permits: Permits, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(remains, "SEARCH_SECONDS", 3600)
    monkeypatch.setattr(controller_module, "URGENT_WORKERS", 1)
    monkeypatch.setattr(workers, "STALLED", 0)
    calls = failing_search(permits, hang)
    for permit, binding in [grant(permits, "admin"), grant(permits, "edit")]:
        permits.patch(permit, phase="Expired").expect(200)
        permits.stage.gone(binding)
        eventually(lambda: calls)


def test_a_role_that_gains_secrets_is_recorded_and_announced_once(permits: Permits, chat: Receiver) -> None:
    manager = controller(permits, "chat").start()
    rule = {"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}
    role = permits.stage.create(ref(f"{RBAC}/v1", "ClusterRole", permits.stage.name("pods")) | {"rules": [rule]})
    permit, _ = grant(permits, role["metadata"]["name"], keepFor="1h")
    manager.watches_sources()
    permits.stage.api.merge_patch(role, {"rules": [rule | {"resources": ["pods", "secrets"]}]}).expect(200)

    assert headlines(manager, chat, permit, 3)[2] == "*Grants more than approved*"
    assert f"User/{permits.alice} may get secrets in {permits.home}" in chat.accepted[-1].json["text"]
    manager.restart().idle()
    live = permits.stage.read(permit)
    assert reasons(permits, live) == ["GrantsWidened"]
    assert [each["resources"] for each in live["status"]["active"]["addedGrants"]] == [["secrets"]]
    assert "grants that were not approved" in described(live)
    assert "remains" in expire(permits, permit)["status"]["active"]


def test_a_chat_hears_ended_only_after_the_revocation(permits: Permits, chat: Receiver) -> None:
    manager = controller(permits, "chat").start()
    permit, binding = grant(permits, "view", keepFor="1h")
    permits.stage.api.merge_patch(binding, {"metadata": {"finalizers": ["example.com/keep"]}}).expect(200)
    permits.patch(permit, phase="Expired").expect(200)
    permits.stage.becomes(permit, lambda live: said(live)[0] == "RevocationIncomplete")
    pass_time(manager, minutes=1)
    assert headlines(manager, chat, permit, 3)[2:] == [f"*Revocation incomplete*, after an early end by `{permits.bob}`"]
    assert binding["metadata"]["name"] in chat.accepted[-1].json["text"]

    permits.stage.api.merge_patch(binding, {"metadata": {"finalizers": None}}).expect(200)
    assert headlines(manager, chat, permit, 4)[3:] == [f"*Ended* by `{permits.bob}`"]
    assert reasons(permits, permits.stage.read(permit)) == ["ExpiredByUser", "RevocationIncomplete", "RevocationCompleted"]


@pytest.mark.essential
def test_the_incident_role_is_a_part_of_edit_without_lasting_access(permits: Permits) -> None:
    def permissions(name: str) -> set[tuple[str, ...]]:
        rules = permits.stage.read(ref(f"{RBAC}/v1", "ClusterRole", name))["rules"]
        return {each for rule in rules for each in product(rule["verbs"], rule["apiGroups"], rule["resources"])}

    user = permits.bound("holder", "copyhold-incident")
    assert permissions("copyhold-incident") - permissions("edit") == set()
    for request in (
        {"verb": "create", "resource": "serviceaccounts", "subresource": "token"},
        {"verb": "impersonate", "resource": "serviceaccounts"},
        {"verb": "create", "resource": "secrets"},
        {"verb": "list", "resource": "secrets"},
        {"verb": "create", "group": "copyhold.dev", "resource": "tenantresources"},
    ):
        assert not allowed(permits.stage.api, user, namespace=permits.home, **request), request


@pytest.mark.soak
def test_a_stuck_target_does_not_hide_what_remains(permits: Permits, chat: Receiver) -> None:
    manager = controller(permits, "chat").start()
    permit, binding = grant(permits, "admin", keepFor="1h")
    permits.stage.api.merge_patch(binding, {"metadata": {"finalizers": ["example.com/stay"]}}).expect(200)
    permits.stage.create(role_binding("extra", permits.home, "admin", permits.alice))
    permits.patch(permit, phase="Expired").expect(200)
    manager.clock.forward(seconds=11)
    eventually(lambda: any("/extra (created)" in each.json["text"] for each in chat.accepted))
    permits.stage.api.merge_patch(binding, {"metadata": {"finalizers": None}}).expect(200)


def test_a_follow_up_is_searched_from_the_start_of_the_first_permit(permits: Permits) -> None:
    manager = controller(permits).start()
    group = {"targets": [role_binding("granted", permits.home, "admin", permits.alice)]}
    template = permits.template("admin", group, defaultDuration="4m", keepFor="1h", approvals={"auto": True})
    first = permits.asked(template, "Active")
    permits.stage.create(role_binding("extra", permits.home, "admin", permits.alice))
    manager.clock.forward(seconds=60)
    ended = expire(permits, permits.asked(template, "Active", extends=first["metadata"]["name"]))
    assert "extra" in [each["name"] for each in ended["status"]["active"]["remains"]["objects"]]


def test_the_end_leaves_a_claim_to_a_parent_that_shares_it(permits: Permits) -> None:
    stage = permits.stage
    controller(permits).start()
    volume = claim("standard")["targets"][0] | {"metadata": {"name": "data", "namespace": permits.home}}
    permit = given(permits, permits.template("volume", {"targets": [volume]}, keepFor="1h", maxDuration="1h"))
    uid = stage.read(volume)["metadata"]["uid"]
    keeping = {"targets": [volume], "policy": {"creation": "Merge", "deletion": "Orphan"}}
    stage.ready(stage.global_resource("keep", keeping, scope="None"))
    expire(permits, permit)
    after = stage.read(volume)["metadata"]
    assert (after["uid"], after.get("deletionTimestamp")) == (uid, None)
