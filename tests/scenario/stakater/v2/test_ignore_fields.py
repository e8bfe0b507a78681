"""Copyhold still manages its own labels and annotations when `sync.ignoreFields` covers them."""

import pytest

from copyhold.apis.instance_keys import STRICT
from copyhold.policy.stakater.v2labels import INSTANCE_NAME, INSTANCE_REF, INSTANCE_UID
from tests.support.api import Manifest
from tests.support.templates import OUTPUT_FINALIZER, TemplateStage
from tests.support.v2 import becomes, config, edit, settings

ACTIVE = {"Synced": ("True", "SyncActive"), "Ready": ("True", "Reconciled")}


def sync(mode: str, *paths: str) -> Manifest:
    """`spec.sync` with these paths."""
    return {"mode": mode, "ignoreFields": list(paths)}


def test_removed_ownership_metadata_is_restored_although_it_is_ignored(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, settings("app"), sync=sync("revert", "metadata"))
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, ACTIVE)
    labels = {INSTANCE_UID: None, INSTANCE_NAME: "another", "team": "a"}
    taken = {"labels": labels, "annotations": {INSTANCE_REF: "another/one"}, "finalizers": None}
    app = config("app", stage.home)
    stage.api.merge_patch(app, {"metadata": taken}).expect(200)
    live = stage.becomes(app, lambda live: OUTPUT_FINALIZER in (live["metadata"].get("finalizers") or ()))
    metadata, name = live["metadata"], instance["metadata"]["name"]
    found = {key: metadata["labels"].get(key) for key in labels}
    assert found == {INSTANCE_UID: instance["metadata"]["uid"], INSTANCE_NAME: name, "team": "a"}
    assert metadata["annotations"][INSTANCE_REF] == f"{stage.home}/{name}"


@pytest.mark.soak
def test_drift_webhook_label_follows_the_mode_although_labels_are_ignored(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, settings("app"), sync=sync("revert", "metadata.labels"))
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, ACTIVE)
    app = config("app", stage.home)
    edit(stage, template, sync={"mode": "strict"})
    stage.becomes(app, lambda live: live["metadata"]["labels"].get(STRICT) == "true")
    edit(stage, template, sync={"mode": "revert"})
    stage.becomes(app, lambda live: STRICT not in live["metadata"]["labels"])
