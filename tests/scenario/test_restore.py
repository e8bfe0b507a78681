"""Restoring parents and targets from a backup, and targets whose managedFields were wiped."""

import asyncio
from collections.abc import Callable
from typing import Any

import pytest

from copyhold.apis.intent import Identity
from tests.scenario.cases.reconciles import item, look_again, target_writes, writes_of_another_look
from tests.support.api import Api, Manifest, ref
from tests.support.faults import Call, Fault, Faulty, Send
from tests.support.ownership import hold_of, holders, manager_of, marks, owns
from tests.support.policies import refused
from tests.support.scenario.restore import ONCE, PASSWORD, user
from tests.support.stage import Stage, config_map, group
from tests.support.velero import recreate, restore, restore_entries


def wipe(api: Api, target: Manifest) -> None:
    """Remove all entries from the managedFields of an object."""
    api.merge_patch(target, {"metadata": {"managedFields": [{}]}}).expect(200)


class Backup:
    """A TenantResource with a generated password and an unprotected ConfigMap, saved and then deleted."""

    def __init__(self, stage: Stage) -> None:
        self.space = stage.namespace("dev", stage.tenant())
        stage.grant(Identity(self.space, "default"), [{"apiGroups": [""], "resources": ["*"], "verbs": ["*"]}], self.space)
        self.manager = stage.manager()
        parent = stage.tenant_resource("app", self.space, *self.groups(a="1", b="1"))
        stage.ready(parent)
        self.secret = stage.read(ref("v1", "Secret", "db", self.space))
        self.settings = stage.api.merge_patch(config_map("settings", {}, self.space), {"data": {"hers": "1"}}).expect(200).body
        self.parent = stage.read(parent)
        stage.delete(parent)

    @staticmethod
    def groups(**data: str) -> list[Manifest]:
        """The two groups, with this data for the ConfigMap."""
        return [
            group(PASSWORD, policy=ONCE),
            group(config_map("settings", data), policy={"protect": False}),
        ]


@pytest.mark.e2e(but="False-True")
@pytest.mark.parametrize(("parent_first", "entries"), [(False, True), (False, False), (True, True), (True, False)])
def test_a_restored_parent_takes_over_its_restored_targets(stage: Stage, parent_first: bool, entries: bool) -> None:
    backup = Backup(stage)
    create = restore if entries else recreate
    if parent_first:
        parent = create(stage.api, backup.parent)
        assert "AwaitingRestore" in stage.ready(parent, "False")["message"]
    create(stage.api, backup.secret)
    create(stage.api, backup.settings)
    if not parent_first:
        parent = create(stage.api, backup.parent)
    for saved in (backup.secret, backup.settings):
        live = stage.becomes(saved, lambda live: holders(live) == {manager_of(parent)} and bool(hold_of(live, parent)))
        assert (live["data"], hold_of(live, parent)) == (saved["data"], "created")
        assert not [key for key in marks(live) if backup.parent["metadata"]["uid"] in key]
    stage.ready(parent)
    assert owns(stage.read(backup.secret), manager_of(parent), "data", "password")
    stage.grant_user(stage.name("alice"), [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["delete"]}], backup.space)
    refused(stage.api.as_user(stage.name("alice")).delete(backup.secret), "copyhold-protection")
    assert target_writes(writes_of_another_look(stage, backup.manager, parent)) == []
    stage.edit(parent, resources=backup.groups(a="2"))
    stage.ready(parent)
    assert stage.read(backup.settings)["data"] == {"a": "2", "hers": "1"}
    stage.delete(parent)
    stage.gone(backup.secret)
    stage.gone(backup.settings)


@pytest.mark.e2e(but="json_patch")
@pytest.mark.parametrize("after", ["json_patch", "apply"])
def test_managed_fields_that_are_restored_during_the_takeover_leave_no_trace(stage: Stage, after: str) -> None:
    """Velero's second request follows one of the controller's two writes, on a target with and one without a condition."""
    backup = Backup(stage)
    targets = {saved["kind"]: saved for saved in (backup.secret, backup.settings)}
    pending = dict(targets)

    def judge(call: Call) -> Fault | None:
        async def interfere(_faulty: Faulty, send: Send) -> Any:
            answer = await send()
            await asyncio.to_thread(restore_entries, stage.api, targets[call.resource.kind])
            del pending[call.resource.kind]
            return answer

        return interfere if call.verb == after and call.resource.kind in pending else None

    backup.manager.stop()
    for saved in targets.values():
        restore(stage.api, saved, entries=False)
    parent = restore(stage.api, backup.parent)
    stage.wrapped_manager(lambda cluster: Faulty(cluster, judge))
    stage.ready(parent)
    assert pending == {}
    for saved in targets.values():
        live = stage.becomes(saved, lambda live: manager_of(parent) in holders(live))
        assert (live["data"], holders(live), hold_of(live, parent)) == (saved["data"], {manager_of(parent)}, "created")
        assert not [key for key in marks(live) if backup.parent["metadata"]["uid"] in key]


@pytest.mark.e2e
def test_restored_parent_creates_the_targets_that_are_not_restored(stage: Stage) -> None:
    backup = Backup(stage)
    parent = restore(stage.api, backup.parent)
    stage.ready(parent, "False")
    backup.manager.clock.forward(seconds=61)
    look_again(stage, backup.manager, parent)
    stage.ready(parent)
    assert stage.read(backup.secret)["data"] != backup.secret["data"]


def test_another_parent_does_not_take_over_a_restored_target(stage: Stage) -> None:
    backup = Backup(stage)
    restore(stage.api, backup.settings)
    other = stage.tenant_resource("other", backup.space, backup.groups(a="1")[1])
    stage.ready(other, "False")
    assert item(stage, other, f"ConfigMap {backup.space}/settings")["reason"] == "Foreign"


def test_a_user_cannot_restore_or_forge_a_target(stage: Stage) -> None:
    backup = Backup(stage)
    alice = user(stage, backup.space)
    forged = config_map("settings", {}, backup.space, annotations=backup.settings["metadata"]["annotations"])
    labels = {"metadata": {"labels": backup.settings["metadata"]["labels"]}}
    for saved in (backup.secret, backup.settings):
        metadata = {key: saved["metadata"][key] for key in ("name", "namespace", "labels", "annotations")}
        assert "update on records.copyhold.dev" in alice.create(saved | {"metadata": metadata}).expect(403).message
    alice.create(forged).expect(201)
    refused(alice.merge_patch(forged, labels), "copyhold-origin")
    # Her own parent adds the label that she may not add, but removes the annotation first.
    hers = stage.tenant_resource(
        "hers", backup.space, group(config_map("settings"), policy={"creation": "Merge", "protect": False})
    )
    stage.ready(hers)
    parent = stage.tenant_resource("app", backup.space, backup.groups(a="1")[1])
    stage.ready(parent, "False")
    assert item(stage, parent, f"ConfigMap {backup.space}/settings")["reason"] == "Foreign"


def test_a_protected_target_of_the_first_release_is_taken_over_by_its_service_account(stage: Stage) -> None:
    """Release 0.1.0 wrote no origin annotation."""
    backup = Backup(stage)
    del backup.secret["metadata"]["annotations"][f"origin.copyhold.dev/{backup.parent['metadata']['uid']}"]
    restore(stage.api, backup.secret, entries=False)
    parent = stage.tenant_resource("app", backup.space, backup.groups()[0])
    stage.ready(parent)
    live = stage.read(backup.secret)
    assert (live["data"], hold_of(live, parent), hold_of(live, backup.parent)) == (backup.secret["data"], "created", None)


@pytest.mark.soak
def test_a_parent_that_was_never_deleted_takes_over_its_restored_target(stage: Stage) -> None:
    manager = stage.manager()
    secret = ref("v1", "Secret", "db", stage.home)
    parent = stage.global_resource("db", group(PASSWORD | secret, policy=ONCE), scope="None")
    stage.ready(parent)
    saved = stage.read(secret)
    manager.stop()
    stage.api.as_user(stage.account.user).delete(secret).expect(200)
    uid = restore(stage.api, saved, entries=False)["metadata"]["uid"]
    manager.start()
    stage.becomes(parent, lambda live: [one["uid"] for one in live["status"]["processedItems"]] == [uid])
    assert stage.read(secret)["data"] == saved["data"]
    stage.delete(parent)
    stage.gone(secret)


def _applied_after_a_wipe(api: Api, target: Manifest) -> None:
    wipe(api, target)
    api.apply(target | {"data": {"hers": "1"}}, manager="alice").expect(200)


@pytest.mark.e2e(but="Owner-wipe")
@pytest.mark.parametrize("damage", [wipe, _applied_after_a_wipe])
@pytest.mark.parametrize("creation", ["Owner", "Merge"])
def test_a_target_with_wiped_managed_fields_stays_managed(
    stage: Stage, damage: Callable[[Api, Manifest], None], creation: str
) -> None:
    target, policy = config_map("x", {}, stage.home), {"protect": False, "creation": creation}
    if creation == "Merge":
        stage.create(target)
    stage.manager()
    parent = stage.global_resource("x", group(target | {"data": {"a": "1", "b": "1"}}, policy=policy), scope="None")
    stage.ready(parent)
    damage(stage.api, target)
    stage.becomes(target, lambda live: bool(holders(live)))
    stage.nudge(parent)
    stage.edit(parent, resources=[group(target | {"data": {"a": "2"}}, policy=policy)])
    stage.ready(parent)
    assert {key: value for key, value in stage.read(target)["data"].items() if key != "hers"} == {"a": "2"}


def test_fields_that_an_earlier_wipe_left_to_the_server_do_not_conflict(stage: Stage) -> None:
    """Release 0.1.0 applied again after a wipe, and so shares all fields with `before-first-apply`."""
    target, manager = config_map("x", {"a": "1"}, stage.home), stage.manager()
    parent = stage.global_resource("x", group(target, policy={"protect": False}), scope="None")
    stage.ready(parent)
    manager.stop()
    metadata = stage.read(target)["metadata"]
    wipe(stage.api, target)
    again = config_map("x", {"a": "1"}, stage.home, labels=metadata["labels"], annotations=metadata["annotations"])
    stage.api.apply(again, manager=manager_of(parent)).expect(200)
    stage.edit(parent, resources=[group(target | {"data": {"a": "2"}}, policy={"protect": False})])
    manager.start()
    stage.ready(parent)
    assert stage.read(target)["data"] == {"a": "2"}


def _restored_without_entries(api: Api, target: Manifest) -> None:
    saved = api.get(target).expect(200).body
    api.delete(target).expect(200)
    recreate(api, saved)


@pytest.mark.parametrize("damage", [wipe, _restored_without_entries])
@pytest.mark.parametrize("end", ["edit", "delete"])
@pytest.mark.soak
def test_the_fields_of_others_survive_the_loss_of_managed_fields(
    stage: Stage, damage: Callable[[Api, Manifest], None], end: str
) -> None:
    """The API server removes a whole map or list when its last owned part is released."""

    def account(name: str) -> Manifest:
        robot = ref("v1", "ServiceAccount", "robot", stage.home)
        return robot | {"metadata": robot["metadata"] | {"labels": {name: "1"}}, "secrets": [{"name": name}]}

    stage.create(config_map("x", {"hers": "1"}, stage.home))
    stage.create(account("hers"))
    targets, policy = [config_map("x", {"ours": "1"}, stage.home), account("ours")], {"creation": "Merge", "protect": False}
    manager = stage.manager()
    parent = stage.global_resource("x", group(*targets, policy=policy), scope="None")
    stage.ready(parent)
    manager.stop()
    for target in targets:
        damage(stage.api, target)
    manager.start()
    stage.nudge(parent)
    if end == "edit":
        stage.edit(
            parent,
            resources=[group(config_map("x", {}, stage.home), ref("v1", "ServiceAccount", "robot", stage.home), policy=policy)],
        )
        stage.ready(parent)
    else:
        stage.delete(parent)
    robot = stage.read(targets[1])
    assert stage.read(targets[0])["data"] == {"hers": "1"}
    assert ({"name": "hers"} in robot["secrets"], robot["metadata"]["labels"].keys() & {"hers", "ours"}) == (True, {"hers"})


@pytest.mark.e2e(but="edit")
@pytest.mark.parametrize("end", ["edit", "delete"])
def test_a_release_keeps_the_keys_that_an_orphaning_parent_left_without_owner(stage: Stage, end: str) -> None:
    """The annotation keeps managedFields from being empty, in which case the API server would assign an owner itself."""
    target = config_map("x", {"kept": "1"}, stage.home)
    stage.manager()
    first = stage.global_resource("first", group(target, policy={"deletion": "Orphan", "protect": False}), scope="None")
    stage.ready(first)
    stage.api.merge_patch(target, {"metadata": {"annotations": {"note": "1"}}}).expect(200)
    stage.delete(first)
    second = stage.global_resource("second", group(target | {"data": {"added": "1"}}, policy={"creation": "Merge"}), scope="None")
    stage.ready(second)
    if end == "edit":
        stage.edit(second, resources=[group(ref("v1", "ConfigMap", "x", stage.home), policy={"creation": "Merge"})])
        stage.ready(second)
    else:
        stage.delete(second)
    assert stage.read(target)["data"] == {"kept": "1"}


def test_a_restored_target_with_field_protection_is_locked_until_it_is_taken_over(stage: Stage) -> None:
    """Without a managedFields entry, admission cannot tell which fields were applied."""
    target = config_map("x", {"a": "1"}, stage.home)
    stage.manager()
    parent = stage.global_resource("x", group(target, policy={"protection": "Fields"}), scope="None")
    stage.ready(parent)
    saved = stage.read(target)
    stage.delete(parent)
    restore(stage.api, saved, entries=False)
    refused(stage.api.merge_patch(target, {"data": {"a": "2"}}), "copyhold-protection")


@pytest.mark.soak
def test_the_defaults_of_a_wiped_deployment_block_no_later_edit(stage: Stage) -> None:
    """After the wipe, the defaulted fields have an owner, which they did not have before."""

    def web(*names: str, **spec: object) -> Manifest:
        pod = {
            "metadata": {"labels": {"app": "web"}},
            "spec": {"containers": [{"name": name, "image": "web:1"} for name in names]},
        }
        spec |= {"selector": {"matchLabels": {"app": "web"}}, "template": pod}
        return ref("apps/v1", "Deployment", "web", stage.home) | {"spec": spec}

    stage.manager()
    parent = stage.global_resource("web", group(web("web", "sidecar")), scope="None")
    stage.ready(parent)
    wipe(stage.api.as_user(stage.account.user), web())
    stage.becomes(web(), lambda live: bool(holders(live)))
    stage.edit(parent, resources=[group(web("web", replicas=2, strategy={"type": "Recreate"}))])
    stage.ready(parent)
    spec = stage.read(web())["spec"]
    assert (spec["replicas"], spec["strategy"], len(spec["template"]["spec"]["containers"])) == (2, {"type": "Recreate"}, 1)


def test_an_adopted_target_is_unlocked_although_its_managed_fields_were_wiped(stage: Stage) -> None:
    """Without an entry, a release would remove nothing, not even the protection."""
    target, manager = stage.create(config_map("x", {"hers": "1"}, stage.home)), stage.manager()
    parent = stage.global_resource("x", group(config_map("x", {}, stage.home), policy={"creation": "Merge"}), scope="None")
    stage.ready(parent)
    manager.stop()
    wipe(stage.api.as_user(stage.account.user), target)
    stage.api.delete(parent).expect(200)
    manager.start()
    stage.gone(parent)
    live = stage.read(target)
    assert (marks(live), live["data"]) == (set(), {"hers": "1"})
