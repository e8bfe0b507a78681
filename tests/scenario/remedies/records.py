"""Loses the inventory of a parent, and deletes the parent as the message then advises."""

from tests.support.api import Manifest, ref
from tests.support.stage import VERSION, Stage


def lose_a_target_record(stage: Stage, parent: Manifest) -> Manifest:
    """Delete a TargetRecord while the controller is down. Returns its backup."""
    [manager] = stage.managers
    manager.idle()
    manager.stop()
    backup = stage.read(ref(VERSION, "TargetRecord", stage.read(parent)["status"]["records"]["shards"][0]["name"]))
    stage.api.merge_patch(backup, {"metadata": {"finalizers": None}}).expect(200)
    stage.delete(backup)
    manager.start()
    return backup | {"metadata": {key: backup["metadata"][key] for key in ("name", "labels", "finalizers")}}


def delete_as_advised(stage: Stage, parent: Manifest) -> None:
    """Wait for the advice, and follow it up to the command."""
    advice = ("delete the parent with --cascade=orphan, remove Copyhold's finalizer", "`copyhold release --all`")
    stage.becomes(parent, lambda live: all(text in str(live["status"]["conditions"]) for text in advice))
    stage.api.delete(parent, propagation="Orphan").expect(200, 202)
    finalizers = [each for each in stage.read(parent)["metadata"]["finalizers"] if each == "orphan"]
    stage.api.merge_patch(parent, {"metadata": {"finalizers": finalizers}}).expect(200)
    stage.gone(parent, timeout=60)
