"""Work that a release had begun continues after an upgrade. `record.py` in this folder writes `features.tar.xz`.

The tests share one cluster. Each changes only its own objects, and none moves the clock backwards.
"""

import gzip
import json
from base64 import b64decode
from functools import partial

import pytest

from copyhold.apis.meta import RESUME_ROLLOUT
from copyhold.manager.app.inprocess import rest
from copyhold.manager.permits.notifications.notifier import Notifier
from copyhold.manager.telemetry.metrics import Metrics
from tests.compatibility.controller import RECEIVER
from tests.compatibility.features.record import (
    BUILDER,
    HALTED,
    MERGING,
    OWNERS,
    RUNNING,
    SPACES,
    change,
    outbox,
    owner,
    reconcile,
    wait_for,
)
from tests.compatibility.folder import name, unpack
from tests.compatibility.record_data import NAMESPACE, binding, is_ready, permit, reaches
from tests.compatibility.recordings import each_release
from tests.support.api import eventually
from tests.support.ownership import holders, marks
from tests.support.receiver import Receiver
from tests.support.scenario.upgrade import upgrade

pytestmark = each_release("features.tar.xz", since="0.2.0", slow=True)

REJECTED = "notification.copyhold.dev/rejected"


@pytest.fixture(scope="module")
def shared(recording, tmp_path_factory):
    """The cluster of each release."""
    with upgrade(recording, tmp_path_factory.mktemp("features")) as upgraded:
        yield upgraded


def test_the_folder_has_every_feature(recording, tmp_path):
    """A recording that lacks one of them would pass the other tests and prove less."""
    stored = {name(each): each for each in unpack(recording, tmp_path)[0]}
    for parent, phase, failures in ((RUNNING, "Progressing", []), (HALTED, "Halted", ["solar-eu"])):
        rollout = stored[name(parent)]["status"]["rollout"]
        assert (rollout["phase"], rollout.get("failures", [])) == (phase, failures)
        assert (rollout["earlier"], rollout["current"], rollout["pending"]) == (["solar-dev"], ["solar-eu"], list(SPACES[2:]))
    assert "healthySince" in stored[name(RUNNING)]["status"]["rollout"]
    assert stored["ConfigMap solar-eu/halted"]["data"] == {"v": "2"}

    assert sum(key.startswith("merged-lists.") for key in marks(stored[name(BUILDER)])) == len(MERGING)

    first, second = (stored[name(permit(each))] for each in ("first", "second"))
    assert (first["status"]["phase"], second["status"]["phase"], second["spec"]["extends"]) == ("Active", "Approved", "first")

    secrets = [each for each in stored.values() if each.get("type") == "copyhold.dev/notification"]
    assert len(secrets) == len(first["status"]["transitions"]) + len(second["status"]["transitions"])
    assert sum(REJECTED in marks(each) for each in secrets) == 1
    assert any("notification.copyhold.dev/not-before" in marks(each) for each in secrets)
    assert f"Secret copyhold-system/{RECEIVER}" not in stored

    assert {each: len(stored[name(owner(each))]["status"]["processedItems"]) for each in OWNERS} == {"orders": 4, "stock": 1}


def test_an_upgrade_changes_no_content(shared):
    assert shared.changed == []


def test_a_running_rollout_continues_wave_by_wave(shared):
    for minutes, running, retired in ((50, "2 2 1 1", "- - 1 1"), (65, "2 2 2 1", "- - - 1"), (130, "2 2 2 2", "- - - -")):
        shared.at(0, minutes)
        eventually(lambda wanted=(running, retired): (shared.versions("running"), shared.versions("retired")) == wanted)
        wait_for(shared.api, RUNNING, updated=running.count("2"))
        shared.call(rest, shared.controller)  # the interval has started before the clock moves again
    shared.at(4)
    wait_for(shared.api, RUNNING, phase="Complete", updated=4)
    eventually(partial(is_ready, shared.api, RUNNING))


def stays_halted(upgraded):
    """The failed namespace is healthy again, so a controller that has lost the halt would go on."""
    upgraded.at(4)
    wait_for(upgraded.api, HALTED, phase="Halted", wave=2, pending=list(SPACES[2:]))
    assert upgraded.versions("halted") == "2 2 1 1"
    assert not upgraded.written(each for each in upgraded.opened.targets() if each["metadata"]["name"] == "halted")


def test_a_halted_rollout_stays_halted_until_it_is_resumed(shared):
    stays_halted(shared)
    shared.api.merge_patch(HALTED, {"metadata": {"annotations": {RESUME_ROLLOUT: "1"}}}).expect(200)
    wait_for(shared.api, HALTED, phase="Complete")
    assert shared.versions("halted") == "2 2 2 2"


@pytest.mark.soak
def test_a_halted_rollout_stays_halted_until_it_is_fixed(recording, tmp_path):
    with upgrade(recording, tmp_path) as own:
        stays_halted(own)
        change(own.api, HALTED, "3", interval="1h")
        wait_for(own.api, HALTED, phase="Progressing", wave=1, current=["solar-eu"], updated=1)
        assert own.versions("halted") == "2 3 1 1"
        change(own.api, HALTED, "3", interval="0s")
        wait_for(own.api, HALTED, phase="Complete")
        assert own.versions("halted") == "3 3 3 3"


def test_parents_remove_only_their_own_entries_of_a_merged_list(shared):
    """`own` was there before, both parents added `shared`, and a user adds `later`."""
    api = shared.api

    def entries():
        return sorted(each["name"] for each in api.get(BUILDER).expect(200).body["imagePullSecrets"])

    assert entries() == ["a", "b", "own", "shared"]
    api.json_patch(BUILDER, [{"op": "add", "path": "/imagePullSecrets/-", "value": {"name": "later"}}]).expect(200)
    for parent, left in zip(MERGING, (["b", "later", "own", "shared"], ["later", "own"]), strict=True):
        api.delete(parent).expect(200, 202)
        eventually(lambda parent=parent: api.get(parent).expect(404))
        assert entries() == left
    released = api.get(BUILDER).body
    assert marks(released) | holders(released) == set()


def test_a_library_owner_writes_nothing_and_finalizes_exactly_its_targets(shared):
    api, kubeconfig = shared.api, shared.opened.kubeconfig
    stored = {name(each): each for each in shared.opened.stored}
    owners = [stored[name(owner(each))] for each in OWNERS]
    targets = [each for each in shared.opened.targets() if any("/database/" in holder for holder in holders(each))]
    for each in owners:
        result = reconcile(kubeconfig, each)
        assert (result.ready, result.changes, result.warnings) == (True, [], [])
    assert not shared.written([*owners, *targets])

    assert reconcile(kubeconfig, api.delete(owners[0]).expect(200, 202).body).finalized
    api.get(owners[0]).expect(404)
    assert not shared.written([owners[1], stored[f"ConfigMap {NAMESPACE}/stock"]])
    left = [reply.body for reply in map(api.get, targets) if reply.status != 404]
    assert {each["metadata"]["name"]: (each["data"], bool(marks(each) | holders(each))) for each in left} == {
        "adopted": ({"owner": "application"}, False),
        "orders-kept": ({"v": "1"}, False),
        "stock": ({"v": "1"}, True),
    }


def deliver(upgraded, **fields):
    """Send the stored outbox to a receiver with these keys. Returns the messages that waited, and the requests."""
    api, controller = upgraded.api, upgraded.controller
    (rejected,) = (each for each in outbox(api) if REJECTED in marks(each))
    waiting = [
        json.loads(gzip.decompress(b64decode(each["data"]["message.json.gz"]))) for each in outbox(api) if each != rejected
    ]
    upgraded.at(4)
    with Receiver().listen() as receiver:
        api.create(receiver.secret(RECEIVER, **fields)).expect(201)
        keyring, metrics = controller.permits.keyring, Metrics().notifications
        notifier = Notifier(controller.ctx.cluster, "copyhold-system", [RECEIVER], keyring, metrics, controller.clock, "prod")
        upgraded.call(notifier.senders[RECEIVER].deliver, lambda: True)
    assert outbox(api) == [rejected]
    return sorted(waiting, key=lambda each: (each["permit"]["name"], each["transition"]["index"])), receiver.requests


def test_the_outbox_is_delivered(shared):
    waiting, requests = deliver(shared)
    assert all(each.signed for each in requests)
    sent = sorted((each.json["data"] for each in requests), key=lambda each: each["permit"]["name"])
    assert sent == [each | {"cluster": "prod"} for each in waiting]


@pytest.mark.soak
def test_the_outbox_is_delivered_to_a_chat(recording, tmp_path):
    """The stored messages lack the roles and the approvers."""
    with upgrade(recording, tmp_path) as upgraded:
        waiting, requests = deliver(upgraded, format="slack")
    news = [each["transition"] for each in waiting if each["transition"]["reason"].startswith(("PendingReview", "ApprovedBy"))]
    assert news
    assert sorted(each.id for each in requests) == sorted(each["hash"] for each in news)
    assert all("in cluster `prod`" in each.json["text"] for each in requests)


def test_a_follow_up_permit_verifies_and_takes_over(shared):
    """Both permits last two days."""
    api, granted = shared.api, binding("on-call")
    (uid,) = (each["metadata"]["uid"] for each in shared.opened.targets() if name(each) == name(granted))

    def expect(*phases):
        for each, phase in zip(("first", "second"), phases, strict=True):
            reaches(api, permit(each), phase)
            assert "proved:" in shared.opened.permit("verify", each)

    shared.at(47)
    expect("Active", "Approved")
    shared.at(47, 57)
    expect("Active", "Active")
    shared.at(49)
    expect("Expired", "Active")
    eventually(lambda: not api.get(permit("first")).body["status"].get("processedItems"))
    assert api.get(granted).expect(200).body["metadata"]["uid"] == uid
    shared.at(97)
    expect("Expired", "Expired")
    eventually(lambda: api.get(granted).expect(404))
