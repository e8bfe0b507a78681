"""Restoring Template instances and their targets from a backup."""

from itertools import permutations

import pytest

from tests.support.api import Manifest, eventually, ref
from tests.support.controller import LABEL
from tests.support.scenario.restore import user
from tests.support.template_webhook import template_webhook
from tests.support.templates import LEGACY, V1, TemplateStage, labelled
from tests.support.v2 import conditions, message
from tests.support.velero import BACKUP_NAME, RESTORE_NAME, overwrite, recreate, restore, restore_entries, update

PASSWORD = "apiVersion: v1\nkind: Secret\nmetadata: {name: db}\nstringData: {password: 'x{{ randAlphaNum 24 }}'}\n"
KINDS = ("v1", "v2", "cluster", "legacy", "group")
CASES = [pytest.param(kind, marks=[] if kind in KINDS[:2] else [pytest.mark.soak]) for kind in KINDS]


class Backup:
    """An instance with a generated password, its Template and its Secret, as they were stored."""

    def __init__(self, stage: TemplateStage, kind: str, text: str = PASSWORD, **sync: object) -> None:
        self.stage, self.manager = stage, stage.manager()
        self.space = stage.namespace("dev", team=stage.mark)
        if kind == "v2":
            template = stage.v2_template("app", self.space, text, sync=sync)
            instance = stage.v2_instance("app", template, self.space)
        else:
            template = stage.template("app", group=V1 if kind in ("v1", "cluster") else LEGACY, gotemplate=text)
            if kind in ("v1", "legacy"):
                instance = stage.instance("app", template, self.space, sync=bool(sync))
            else:
                instance = stage.cluster_instance("app", template, labelled(team=stage.mark), sync=bool(sync))
        stage.ready(instance)
        self.template, self.instance, self.secret = map(stage.read, (template, instance, ref("v1", "Secret", "db", self.space)))

    def lose(self) -> Backup:
        """Delete all three. The garbage collector of a new server may not know the instance's kind yet."""
        for each in (self.instance, self.secret, self.template):
            self.stage.delete(each)
        return self

    def restore_status(self) -> None:
        """Write the saved status over that of the instance."""
        patch = [{"op": "add", "path": "/status", "value": self.instance["status"]}]
        self.stage.api.json_patch(self.instance, patch, subresource="status").expect(200)

    def check(self) -> None:
        """The instance is Ready and has recorded the Secret, whose metadata names it and whose password is unchanged."""
        stage, uid = self.stage, self.stage.read(self.instance)["metadata"]["uid"]
        stage.becomes(self.instance, lambda live: uid in str(live["status"].get("records")))
        stage.ready(self.instance)
        self.manager.idle()
        live, saved = stage.read(self.secret), self.secret["metadata"]
        assert live["data"] == self.secret["data"]
        for field in ("labels", "annotations", "ownerReferences", "finalizers"):
            assert str(live["metadata"].get(field)).count(uid) == str(saved.get(field)).count(self.instance["metadata"]["uid"])
            own = [key for key in live["metadata"].get(field, ()) if key not in (RESTORE_NAME, BACKUP_NAME)]
            assert len(own) == len(saved.get(field, ()))
        assert live["metadata"]["labels"][f"parent.copyhold.dev/{uid}"] == "created"


def with_metadata(saved: Manifest, **fields: object) -> Manifest:
    """The object with these fields in its metadata."""
    return saved | {"metadata": saved["metadata"] | fields}


@pytest.mark.e2e(but="v1")
@pytest.mark.essential(only="v1")
@pytest.mark.parametrize("kind", CASES)
def test_a_restore_in_veleros_order_keeps_the_password(stage: TemplateStage, kind: str) -> None:
    with template_webhook(stage):
        backup = Backup(stage, kind).lose()
        restore(stage.api, backup.secret)
        restore(stage.api, backup.instance)
        stage.becomes(backup.instance, lambda live: "does not exist" in message(live))
        restore(stage.api, backup.template)
        backup.check()
        if kind == "v2":
            stage.edit(backup.template, sync={"mode": "revert"})
        else:
            stage.edit(backup.instance, sync=True)
        stage.ready(backup.instance)
        backup.manager.idle()
        backup.check()


@pytest.mark.soak
@pytest.mark.parametrize("entries", [True, False])
@pytest.mark.parametrize("kind", KINDS)
def test_every_order_keeps_the_password(stage: TemplateStage, kind: str, entries: bool) -> None:
    """The controller reacts to each object before the next one arrives, and to a Secret before its managedFields arrive."""
    backup = Backup(stage, kind)
    for order in permutations((backup.secret, backup.instance, backup.template)):
        backup.lose()
        for saved in order:
            restore(stage.api, saved, entries=False)
            backup.manager.idle()
            if entries:
                restore_entries(stage.api, saved)
        backup.check()
    stage.delete(backup.instance)
    stage.gone(backup.secret, timeout=60)


@pytest.mark.soak
@pytest.mark.parametrize("kind", CASES)
def test_a_restored_status_does_not_block_the_instance(stage: TemplateStage, kind: str) -> None:
    """The restored status lists the TargetRecords of the old UID."""
    backup = Backup(stage, kind).lose()
    backup.manager.stop()
    for saved in (backup.secret, backup.instance, backup.template):
        restore(stage.api, saved)
    backup.restore_status()
    backup.manager.start()
    backup.check()


@pytest.mark.soak
@pytest.mark.parametrize("kind", CASES)
def test_a_lost_status_keeps_the_password(stage: TemplateStage, kind: str) -> None:
    backup = Backup(stage, kind)
    backup.manager.stop()
    stage.api.merge_patch(backup.instance, {"status": None}, subresource="status").expect(200)
    assert stage.read(backup.instance)["status"] == {"observedGeneration": -1}
    backup.manager.start()
    backup.check()


@pytest.mark.soak
@pytest.mark.parametrize("kind", CASES)
def test_an_instance_from_git_keeps_a_restored_password(stage: TemplateStage, kind: str) -> None:
    """Only the Secret shows that there was a restore."""
    backup = Backup(stage, kind).lose()
    restore(stage.api, backup.secret)
    for saved in (backup.template, backup.instance):
        recreate(stage.api, with_metadata(saved, finalizers=[]))
    backup.check()


@pytest.mark.soak
@pytest.mark.parametrize("kind", CASES)
def test_a_target_that_is_not_restored_is_created_after_the_wait(stage: TemplateStage, kind: str) -> None:
    backup = Backup(stage, kind).lose()
    for saved in (backup.template, backup.instance):
        restore(stage.api, saved)
    waiting = stage.becomes(backup.instance, lambda live: "AwaitingRestore" in message(live))
    assert conditions(waiting)["Ready"][0] == "False"
    stage.api.get(backup.secret).expect(404)
    backup.manager.clock.forward(minutes=2)
    stage.api.merge_patch(waiting, {"metadata": {"annotations": {"example.com/reconcile": "now"}}}).expect(200)
    stage.ready(waiting)
    assert stage.read(backup.secret)["data"] != backup.secret["data"]


@pytest.mark.soak
@pytest.mark.parametrize("entries", [True, False])
def test_an_ignored_field_keeps_its_restored_value(stage: TemplateStage, entries: bool) -> None:
    backup = Backup(stage, "v2", mode="revert", ignoreFields=["data.password"]).lose()
    for saved in (backup.secret, backup.instance, backup.template):
        restore(stage.api, saved, entries=entries)
    backup.check()


@pytest.mark.soak
def test_an_edit_that_sync_ignores_survives_a_restore(stage: TemplateStage) -> None:
    label = "name: db, labels: {multi-tenant-operator/ignore-resource-updates: ''}"
    backup = Backup(stage, "v1", PASSWORD.replace("name: db", label).replace("{{ randAlphaNum 24 }}", ""), sync=True).lose()
    backup.secret["data"] = {"password": "bWluZQ=="}
    for saved in (backup.secret, backup.instance, backup.template):
        restore(stage.api, saved)
    backup.check()


@pytest.mark.soak
def test_a_cluster_instance_waits_for_the_targets_of_a_restored_namespace(stage: TemplateStage) -> None:
    backup = Backup(stage, "cluster")
    namespace = stage.read(ref("v1", "Namespace", backup.space))
    stage.delete(namespace)
    restore(stage.api, namespace)
    eventually(lambda: "AwaitingRestore" in message(stage.read(backup.instance)))
    restore(stage.api, backup.secret)
    backup.check()


@pytest.mark.soak
@pytest.mark.parametrize("kind", CASES)
def test_a_status_that_is_restored_after_the_takeover_is_built_again(stage: TemplateStage, kind: str) -> None:
    """Velero restores the status in a later request."""
    backup = Backup(stage, kind).lose()
    for saved in (backup.secret, backup.template, backup.instance):
        restore(stage.api, saved)
    backup.check()
    backup.restore_status()
    backup.check()


@pytest.mark.soak
@pytest.mark.parametrize("kind", ["cluster", "v2"])
def test_an_update_puts_the_saved_password_back_under_a_frozen_instance(stage: TemplateStage, kind: str) -> None:
    backup = Backup(stage, kind).lose()
    for saved in (backup.template, backup.instance):
        recreate(stage.api, with_metadata(saved, finalizers=[]))
    stage.ready(backup.instance)
    update(stage.api, backup.secret).expect(200)
    backup.manager.restart()
    backup.manager.idle()
    stage.ready(backup.instance)
    assert stage.read(backup.secret)["data"] == backup.secret["data"]
    stage.delete(backup.instance)
    stage.gone(backup.secret, timeout=60)


@pytest.mark.e2e
@pytest.mark.essential
def test_only_an_administrator_restores_over_the_object_of_a_strict_instance(stage: TemplateStage) -> None:
    text = PASSWORD.replace("name: db", f"name: db, labels: {{{LABEL}: {stage.mark}}}")
    with template_webhook(stage):
        backup = Backup(stage, "v2", text, mode="strict", ignoreFields=["data.password"]).lose()
        for saved in (backup.template, backup.instance):
            recreate(stage.api, with_metadata(saved, finalizers=[]))
        stage.ready(backup.instance)
        assert "copyhold explain Secret/" in overwrite(user(stage, backup.space), backup.secret).expect(403).message

        update(stage.api, backup.secret).expect(200)
        stage.becomes(backup.secret, lambda live: backup.instance["metadata"]["uid"] not in str(live["metadata"]["labels"]))
        backup.check()
        stage.api.merge_patch(backup.secret, {"stringData": {"added": "1"}}).expect(403)
        restore_entries(stage.api, backup.secret)
