"""A parent with an inventory has its finalizer, and the way in which it is deleted decides what happens to its targets."""

import pytest

from copyhold.apis.meta import FINALIZER
from tests.support.api import Manifest
from tests.support.deletion import NoFinalizers, finalizers, replace, unguard
from tests.support.ownership import marks
from tests.support.policies import refused
from tests.support.stage import Stage, config_map, group


def serving(stage: Stage) -> tuple[Manifest, Manifest]:
    """A Ready parent, and its protected target."""
    target = config_map("settings", {"a": "1"}, stage.home)
    parent = stage.global_resource("settings", group(target), scope="None")
    stage.ready(parent)
    return parent, target


@pytest.mark.e2e(but="unchanged")
@pytest.mark.parametrize(
    "edit", [{}, {"cordoned": True}, {"dependsOn": [{"name": "absent"}]}], ids=["unchanged", "cordoned", "blocked"]
)
def test_a_replaced_parent_gets_its_finalizer_back(stage: Stage, edit: Manifest) -> None:
    stage.manager()
    parent, target = serving(stage)
    stage.edit(parent, **edit)
    replace(stage, parent)
    assert finalizers(stage, parent) == [FINALIZER]
    stage.delete(parent)
    stage.api.get(target).expect(404)


def test_a_parent_that_was_replaced_during_a_restart_gets_its_finalizer_back(stage: Stage) -> None:
    """No watch event reports the lost finalizer."""
    manager = stage.manager()
    parent, _ = serving(stage)
    manager.stop()
    replace(stage, parent)
    manager.start()
    assert finalizers(stage, parent) == [FINALIZER]


@pytest.mark.e2e(but="Background")
@pytest.mark.parametrize("propagation", ["Background", "Foreground"])
def test_a_parent_that_is_deleted_before_its_finalizer_is_back_prunes(stage: Stage, propagation: str) -> None:
    """`kubectl replace && kubectl delete` can be faster than the controller."""
    stage.wrapped_manager(cluster := NoFinalizers())
    parent, target = serving(stage)
    unguard(stage, parent, cluster)
    stage.api.delete(parent, propagation=propagation).expect(200, 202)
    stage.gone(target)


def test_a_parent_that_is_orphaned_before_its_finalizer_is_back_unlocks_its_targets(stage: Stage) -> None:
    stage.wrapped_manager(cluster := NoFinalizers())
    parent, target = serving(stage)
    unguard(stage, parent, cluster)
    stage.api.delete(parent, propagation="Orphan").expect(200, 202)
    assert stage.becomes(target, lambda live: not marks(live))["data"] == {"a": "1"}


def test_a_forced_deletion_prunes_nothing(stage: Stage) -> None:
    """An administrator who removes the finalizer from a terminating parent wants the controller to stop."""
    manager = stage.manager()
    runner = stage.service_account("limited")
    stage.grant(runner, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "create", "patch"]}])
    target = config_map("settings", {"a": "1"}, stage.home)
    parent = stage.global_resource("x", group(target), scope="None", serviceAccount={"name": "limited", "namespace": stage.home})
    stage.ready(parent)
    stage.api.delete(parent).expect(200)
    stage.ready(parent, "False")
    stage.api.merge_patch(parent, {"metadata": {"finalizers": None}}).expect(200)
    manager.idle()
    assert [event for event in manager.told if event.reason == "TargetsLeftBehind"] == []


def test_an_orphaning_deletion_keeps_the_targets_unlocked_although_the_controller_was_down(stage: Stage) -> None:
    """The garbage collector must not remove the finalizer `orphan` before the controller has seen it."""
    manager = stage.manager()
    stage.create(config_map("adopted", {"theirs": "1"}, stage.home))
    created, adopted = (config_map(name, {"a": "1"}, stage.home) for name in ("created", "adopted"))
    parent = stage.global_resource("x", group(created), group(adopted, policy={"creation": "Merge"}), scope="None")
    stage.ready(parent)
    manager.stop()
    stage.api.delete(parent, propagation="Orphan").expect(200, 202)
    refused(stage.api.merge_patch(parent, {"metadata": {"finalizers": [FINALIZER]}}), "copyhold-orphaning")
    manager.start()
    stage.gone(parent, timeout=60)
    found = [stage.read(each) for each in (created, adopted)]
    assert [(live["data"], bool(marks(live))) for live in found] == [({"a": "1"}, False), ({"a": "1", "theirs": "1"}, False)]
    stage.api.delete(created).expect(200)
