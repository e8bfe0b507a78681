"""Notifications of a running controller with its shipped RBAC, while receivers, the outbox or the controller fail."""

import json
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.apis.problems import Forbidden
from copyhold.manager.cli.permit.command import permit as permit_command
from copyhold.manager.permits.notifications.notifier import CURSOR
from copyhold.manager.permits.notifications.receiver import parse_receiver
from tests.scenario.permits.actions import expire, given, pass_time, target
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.faults import Call, Fault, Faulty, Once, fail, kill_after, kill_before
from tests.support.permit.receivers import add_receiver, archive, complete, controller, hang, headlines, outbox
from tests.support.permits import Permits, role_binding
from tests.support.rbac import in_force
from tests.support.receiver import Receiver, hashes_in
from tests.support.seed import every, stride

__all__ = ["archive"]

STRIDE = stride(3)


@pytest.mark.essential
def test_an_archive_and_a_chat_get_their_messages_while_another_receiver_hangs(
    permits: Permits, archive: Receiver, tmp_path: Path
) -> None:
    chat, slow = add_receiver(permits, "chat", format="slack").listen(), add_receiver(permits, "slow").listen()
    slow.respond = slow.hang
    archive.listen()
    controller(permits, "slow", "archive", "chat").start()
    permit = permits.asked(permits.template(defaultDuration="1h"), reason="<!channel>")
    eventually(chat.ids)  # after the decision, the message would have no command
    permits.reaches(permits.approve(permit), "Active")
    permits.patch(permit, phase="Expired").expect(200)
    permits.ended(permit)
    export = complete(archive, permit)
    eventually(lambda: chat.ids() == [hashes_in(export)[index] for index in (1, 2, 5)])
    assert [(request.id, request.signed) for request in archive.accepted] == [(each, True) for each in hashes_in(export)]
    assert f"--digest {permit['status']['request']['digest']}`" in chat.accepted[0].json["text"]
    (file := tmp_path / "export.json").write_text(json.dumps(export))
    verified = CliRunner().invoke(permit_command, ["verify", str(file), "--keys", str(file), "--known", archive.ids()[-1]])
    assert verified.exit_code == 0, verified.output


@pytest.mark.e2e
@pytest.mark.usefixtures("archive")
def test_a_chat_is_reminded_and_warned_once_and_learns_of_a_follow_up(permits: Permits) -> None:
    async def doubts(running: Any) -> list[str]:
        return list(parse_receiver(chat.secret("chat", format="slack", **keys), "chat").doubts(running.cache))

    selected = f"ResourcePermitTemplate/{permits.home}/{permits.stage.name('reader')}"
    keys = {"templates": selected, "mention": "<!here>", "remindAfter": "10m", "warnBefore": "15m"}
    chat = add_receiver(permits, "chat", format="slack", **keys).listen()
    manager = controller(permits, "chat").start()
    template = permits.template(defaultDuration="1h")
    other, permit = permits.asked(permits.template("other")), permits.asked(template)
    pass_time(manager, minutes=11)
    headlines(manager, chat, permit, 2)
    eventually(
        lambda: ["notification.copyhold.dev/sent" in each["metadata"]["annotations"] for each in outbox(permits)] == [True]
    )
    manager.restart()
    permits.approve(permit)
    permits.reaches(permit, "Active")
    pass_time(manager, minutes=50)
    headlines(manager, chat, permit, 4)
    follow_up = permits.asked(template, extends=permit["metadata"]["name"])
    permits.approve(follow_up)
    pass_time(manager, minutes=6)
    permits.reaches(follow_up, "Active")
    pass_time(manager, minutes=5)
    assert headlines(manager, chat, permit, 5) == [
        "<!here>\n*Review needed*",
        "<!here>\n*Still waiting for a review*",
        f"*Approved* by `{permits.bob}`",
        "*Ends soon*",
        "*Ended*",
    ]
    texts = "\n".join(each.json["text"] for each in chat.accepted)
    assert f"The follow-up `{follow_up['metadata']['name']}` continues the access." in texts
    assert other["metadata"]["name"] not in texts
    assert manager.call(doubts) == []


@pytest.mark.e2e
@pytest.mark.usefixtures("archive")
def test_chat_messages_for_admin_and_edit_differ(permits: Permits) -> None:
    """The roles are the cluster's own. Only admin can write RoleBindings."""
    chat = add_receiver(permits, "chat", format="slack").listen()
    manager = controller(permits, "chat").start()
    runner = role_binding("runner", permits.home, "admin", f"system:serviceaccount:{permits.home}:{permits.account}")
    in_force(permits.stage.api, permits.stage.create(runner))
    for role in ("admin", "edit"):
        template = permits.template(role, {"targets": [role_binding(role, permits.home, role, permits.alice)]})
        headlines(manager, chat, permits.asked(template), 1)
        text = chat.accepted[-1].json["text"]
        assert f"Roles: `ClusterRole {role}`\nRisk: *escalate*" in text
        assert ("Risk: *Secrets*." in text, "Risk: *grants access*" in text) == (True, role == "admin")


@pytest.mark.soak
def test_messages_outlive_the_namespace_and_the_controller(permits: Permits, archive: Receiver) -> None:
    manager = controller(permits, "archive").start()
    permit = given(permits, permits.template(defaultDuration="1h", keepFor="365d"))
    namespace = ref("v1", "Namespace", permits.home)
    permits.stage.api.delete(namespace).expect(200)
    permits.stage.gone(namespace, timeout=60)
    manager.stop()
    archive.listen()
    manager.start()
    assert complete(archive, permit)["items"][0]["status"]["phase"] == "Expired"
    eventually(lambda: not outbox(permits))


@pytest.mark.soak
def test_a_withdrawal_is_announced(permits: Permits, archive: Receiver) -> None:
    manager = controller(permits, "archive").start()
    permit = permits.asked(permits.template())
    permits.as_(permits.alice).delete(permit).expect(200)
    permits.ended(permit)
    manager.stop()
    archive.listen()
    manager.start()
    last = complete(archive, permit)["items"][0]["status"]["transitions"][-1]
    assert (last["reason"], manager.transitions[-1]["hash"]) == ("Withdrawn", last["hash"])


@pytest.mark.soak
def test_an_end_by_the_requester_and_a_restored_copy_are_announced(permits: Permits, archive: Receiver) -> None:
    archive.listen()
    controller(permits, "archive").start()
    saved = given(permits, permits.template(defaultDuration="1h"))
    rule = {"apiGroups": ["copyhold.dev"], "resources": ["resourcepermits"], "verbs": ["patch"]}
    permits.stage.grant_user(permits.alice, [rule], permits.home)
    permits.as_(permits.alice).merge_patch(saved, {"metadata": {"annotations": {TRANSITION: "Expired"}}}).expect(200)
    permits.ended(saved)
    metadata = {key: saved["metadata"][key] for key in ("namespace", "name")}
    restored = permits.stage.api.create(saved | {"metadata": metadata}).expect(201).body
    trails = [complete(archive, each)["items"][0]["status"]["transitions"] for each in (saved, restored)]
    assert [(trail[-1]["reason"], len(trail)) for trail in trails] == [("ExpiredByUser", 6), ("Restored", 2)]


@pytest.mark.soak
def test_enabling_notifications_replays_nothing(permits: Permits, archive: Receiver) -> None:
    before = controller(permits).start()
    permit = given(permits, permits.template(defaultDuration="1h", keepFor="1h"))
    before.stop()
    assert CURSOR not in permits.stage.read(permit)["status"]
    assert [sent for sent in before.sent if sent.writes and "/secrets" in sent.path] == []
    archive.listen()
    manager = controller(permits, "archive").start()
    last = expire(permits, permit)["status"]["transitions"][-1]
    permits.stage.becomes(permit, lambda live: CURSOR not in live["status"])
    # The controller records a request when its response arrives, which is after the outbox is empty.
    eventually(lambda: any(sent.method == "DELETE" and "/secrets/notification-" in sent.path for sent in manager.sent))
    mark = len(manager.sent)
    assert manager.restart().writes_since(mark) == []
    assert [request.id for request in archive.requests] == [last["hash"]]


def with_broken_outbox(permits: Permits, fault: Fault) -> RunningController:
    """A running controller that cannot create messages."""

    def judge(call: Call) -> Fault | None:
        return fault if call.verb == "create" and call.resource.plural == "secrets" else None

    manager = controller(permits, "archive")
    manager.wrap = lambda cluster: Faulty(cluster, judge)
    return manager.start()


@pytest.mark.soak
@pytest.mark.parametrize("fault", [hang, fail(Forbidden("exceeded quota"))], ids=["hangs", "is refused"])
def test_a_broken_outbox_delays_no_grant_and_no_revocation(permits: Permits, archive: Receiver, fault: Fault) -> None:
    """Only the deletion of the Expired permit waits, because the permit is the only copy of the messages."""
    manager = with_broken_outbox(permits, fault)
    permit = given(permits, permits.template(defaultDuration="1h"))
    permits.stage.read(target(permits))
    pass_time(manager, hours=2)
    permits.stage.gone(target(permits))
    assert permits.reaches(permit, "Expired")["status"][CURSOR] == 0
    manager.idle()
    manager.stop()
    archive.listen()
    controller(permits, "archive").start()
    complete(archive, permit)
    permits.ended(permit)


@pytest.mark.soak
@pytest.mark.usefixtures("archive")
def test_a_broken_outbox_blocks_a_deletion_only_for_a_while(permits: Permits) -> None:
    """Otherwise it would block the deletion of the namespace too."""
    manager = with_broken_outbox(permits, fail(Forbidden("exceeded quota")))
    permit = permits.asked(permits.template())
    permits.as_(permits.alice).delete(permit).expect(200)
    permits.reaches(permit, "Expired")
    manager.idle()
    permits.stage.read(permit)
    pass_time(manager, minutes=6)
    permits.ended(permit)


@pytest.mark.soak
@pytest.mark.parametrize(("fault", "shift"), [(kill_before, 1), (kill_after, 2)], ids=["before", "after"])
def test_no_message_is_lost_when_the_controller_is_killed_at_a_write(
    permits: Permits, archive: Receiver, fault: Fault, shift: int
) -> None:
    archive.listen()
    manager = controller(permits, "archive").start()
    template = permits.template(defaultDuration="1h", approvals={"auto": True})
    for number in every(STRIDE, shift):
        if not _live_with_kill(permits, manager, archive, template, Once(number, fault, writes_only=True)):
            break
    assert number > 15


def _live_with_kill(permits: Permits, manager: RunningController, archive: Receiver, template: Manifest, once: Once) -> bool:
    """Take one permit from its request to its deletion. Returns whether the controller was killed."""
    lives: list[Faulty] = []

    def wrap(cluster: object) -> Faulty:
        lives.append(Faulty(cluster, once))  # type: ignore[arg-type]
        return lives[-1]

    def phase() -> str:
        if lives[-1].killed.is_set():
            manager.restart()
        reply = permits.stage.api.get(permit)
        return "deleted" if reply.status == 404 else str(reply.body["status"]["phase"])

    manager.wrap = wrap
    manager.restart()
    permit = permits.ask(template).expect(201).body
    eventually(lambda: phase() == "Active")
    permits.patch(permit, phase="Expired").expect(200)
    eventually(lambda: phase() == "deleted" and not outbox(permits))
    complete(archive, permit)
    return once.hit is not None
