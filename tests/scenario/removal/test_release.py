"""`copyhold release --delete` passes the rules without the parent and its inventory."""

import pytest

from tests.scenario.remedies.commands import run
from tests.scenario.removal.manifests import CONFIRM, ORPHAN, binding, claim, exists, namespace, once
from tests.support.stage import config_map, group

__all__ = ["run"]


@pytest.mark.essential
def test_release_deletes_only_unguarded_configuration_and_access(stage, run):
    manager = stage.manager()
    space = stage.name("made")
    plain = config_map("plain", namespace=space)
    orphan = config_map("orphan", namespace=space)
    confirmed = binding("alice", namespace=space)
    data = namespace(stage), claim(namespace=stage.home)
    parent = once(stage, "owner", group(*data, orphan, confirmed), group(plain, policy=ORPHAN))
    stage.ready(
        stage.edit(parent, resources=[group(*data, plain), group(orphan, policy=ORPHAN), group(confirmed, policy=CONFIRM)])
    )
    once(stage, "other", group(claim("theirs", space), policy=ORPHAN))
    mark = manager.so_far()
    stage.nudge(parent)
    assert [sent for sent in manager.writes_since(mark) if space in sent.path] == []

    manager.stop()
    stage.api.merge_patch(parent, {"metadata": {"finalizers": None}}).expect(200)
    stage.delete(parent)
    output = run("release", "--parent", parent["metadata"]["uid"], "--delete", "--yes")
    assert [exists(stage, target) for target in (plain, orphan, confirmed, *data)] == [False, True, True, True, True]
    assert f"{space}/theirs" in output
    assert f"kubectl delete PersistentVolumeClaim data --namespace {stage.home}" in output
    stage.api.delete(data[1]).expect(200, 202)


@pytest.mark.e2e(but="by name")
@pytest.mark.parametrize("how", ["by name", "by parent"])
def test_a_released_claim_keeps_the_namespace_of_another_parent(stage, run, how):
    manager = stage.manager(patience=0)
    space = stage.name("made")
    owner = once(stage, "owner", group(namespace(stage)))
    elsewhere = config_map("elsewhere", namespace=stage.home)
    parent = once(stage, "other", group(claim(namespace=space), elsewhere, policy=ORPHAN))
    manager.stop()
    stage.api.merge_patch(parent, {"metadata": {"finalizers": None}}).expect(200)
    stage.delete(parent)
    if how == "by name":
        run("release", "PersistentVolumeClaim", "data", "--namespace", space, "--yes")
    run("release", "--parent", parent["metadata"]["uid"], "--yes")
    assert not stage.read(elsewhere)["metadata"].get("labels")

    manager.start()
    stage.delete(owner)
    assert exists(stage, namespace(stage))
