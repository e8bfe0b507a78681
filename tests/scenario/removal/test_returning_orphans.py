"""A parent takes back the objects that it has orphaned, unless they have changed."""

import pytest

from copyhold.apis.meta import MANAGED, TENANT_LABEL
from tests.scenario.removal.manifests import ORPHAN, claim, distribute, exists, for_tenant, reports
from tests.support.api import ref
from tests.support.stage import config_map, group

SETTINGS = config_map("settings", {"a": "1", "b": "1"})


def label(stage, space, tenant):
    stage.api.merge_patch(ref("v1", "Namespace", space), {"metadata": {"labels": {TENANT_LABEL: tenant}}}).expect(200)


def orphaned(stage, *targets):
    parent, space = distribute(stage, group(*targets, policy=ORPHAN))
    label(stage, space, None)
    stage.becomes(parent, lambda live: live["status"]["size"] == 0)
    return parent, space


@pytest.mark.essential
def test_a_parent_takes_its_orphans_back_after_a_restart(stage):
    manager = stage.manager(patience=0)
    parent, space = orphaned(stage, claim(), SETTINGS)
    before = [stage.read(target) for target in (claim(namespace=space), config_map("settings", namespace=space))]
    manager.restart()
    label(stage, space, stage.name("solar"))
    for old in before:
        new = stage.becomes(old, lambda live: MANAGED in live["metadata"].get("labels", ()))
        assert new["metadata"]["uid"] == old["metadata"]["uid"]

    stage.ready(stage.edit(parent, resources=[group(claim(), config_map("settings", {"a": "2"}))]))
    assert stage.read(before[1])["data"] == {"a": "2"}
    stage.edit(parent, resources=[group(SETTINGS)])
    reports(stage, parent, "PruneBlocked", "may contain data")
    assert exists(stage, before[0])


@pytest.mark.e2e(but="edited")
@pytest.mark.parametrize("change", ["edited", "replaced"])
def test_a_changed_orphan_is_left_alone(stage, change):
    stage.manager(patience=0)
    parent, space = orphaned(stage, SETTINGS)
    target = config_map("settings", SETTINGS["data"], space)
    if change == "edited":
        stage.api.merge_patch(target, {"data": {"c": "1"}}).expect(200)
    else:
        stage.delete(target)
        stage.create(target)
    before = stage.read(target)
    label(stage, space, stage.name("solar"))
    reports(stage, parent, "Ready", "TakeOver")
    assert stage.read(target) == before


@pytest.mark.e2e
def test_a_new_parent_is_advised_to_take_orphaned_data_over(stage):
    stage.manager(patience=0)
    parent, _ = distribute(stage, group(claim(), policy=ORPHAN))
    stage.delete(parent)
    parent = for_tenant(stage, "owner", group(claim(), policy=ORPHAN))
    assert "another name" not in reports(stage, parent, "Ready", "TakeOver")
    stage.ready(stage.edit(parent, resources=[group(claim(), policy=ORPHAN | {"creation": "TakeOver"})]))


@pytest.mark.essential(only="managed")
@pytest.mark.parametrize("labels", [{}, {MANAGED: "true"}], ids=["unmanaged", "managed"])
def test_a_tenant_cannot_pass_an_object_off_as_a_target_with_the_parents_field_manager(stage, labels):
    stage.manager(patience=0)
    parent, space = distribute(stage, group(config_map("first")))
    uid = parent["metadata"]["uid"]
    stage.create(config_map("settings", {"open": "1"}, space))
    forged = config_map("settings", None, space, labels={f"parent.copyhold.dev/{uid}": "created"} | labels)
    before = stage.api.apply(forged, manager=f"copyhold.dev/globaltenantresource/{uid}").expect(200).body

    assert "Foreign" in stage.ready(stage.edit(parent, resources=[group(SETTINGS)]), "False")["message"]
    assert stage.nudge(parent)["status"] == "False"
    assert stage.read(forged) == before
    stage.ready(stage.edit(parent, resources=[group(SETTINGS, policy={"creation": "TakeOver"})]))
    assert stage.read(forged)["data"] == SETTINGS["data"]
