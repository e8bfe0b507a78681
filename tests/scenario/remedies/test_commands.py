"""A command that fails on a cluster succeeds after the change that it advises."""

import pytest

from copyhold.apis.meta import MANAGED
from tests.scenario.remedies.commands import Run, run
from tests.scenario.remedies.rows import X, in_a
from tests.scenario.remedies.scene import Scene
from tests.support.stage import Stage, group

__all__ = ["run"]

pytestmark = pytest.mark.soak


def is_managed(scene: Scene) -> bool:
    """Whether the target in `a` has Copyhold's labels. It must have its content."""
    live = scene.stage.read(in_a(scene, X))
    assert live["data"] == X["data"]
    return MANAGED in live["metadata"].get("labels", {})


def test_release_names_each_missing_flag(stage: Stage, run: Run) -> None:
    scene, release = Scene(stage), ("release", "configmap/x")
    scene.ready(group(X))
    stage.managers[0].stop()
    assert "add -n NAMESPACE" in run(*release, code=2)
    assert "--force removes them too" in run(*release, "-n", scene.a)
    assert "add --yes" in run(*release, "-n", scene.a, "--force", code=2)
    assert is_managed(scene)
    run(*release, "-n", scene.a, "--force", "--yes")
    assert not is_managed(scene)


def test_release_of_a_parent_that_exists_keeps_the_targets(stage: Stage, run: Run) -> None:
    """The command promises to keep the content, and a plain deletion of the parent would prune it."""
    scene = Scene(stage)
    scene.ready(group(X))
    release = ("release", "--parent", scene.parent["metadata"]["uid"], "-n", scene.a, "--yes")
    assert "delete the parent first, with --cascade=orphan to keep its targets" in run(*release, code=1)
    stage.api.delete(scene.parent, propagation="Orphan").expect(200, 202)
    stage.gone(scene.parent, timeout=60)
    run(*release)
    assert not is_managed(scene)
