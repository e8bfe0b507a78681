"""The garbage collector gets no reason to delete a target that must stay."""

import pytest

from copyhold.apis.problems import Unavailable
from tests.scenario.removal.manifests import CONFIRM, ORPHAN, binding, claim, confirm, distribute, exists, reports, subjects
from tests.support.faults import Faulty, fail
from tests.support.rollouts import later
from tests.support.stage import config_map, group

OWNER = config_map("owner")
OTHER = config_map("other")


def placed(manifest, space):
    return manifest | {"metadata": manifest["metadata"] | {"namespace": space}}


def references(stage, space, *owners):
    found = [stage.read(placed(owner, space)) for owner in owners]
    return [
        {field: owner[field] for field in ("apiVersion", "kind")} | {field: owner["metadata"][field] for field in ("name", "uid")}
        for owner in found
    ]


def refer(stage, space, dependent, *owners):
    patch = {"metadata": {"ownerReferences": references(stage, space, *owners)}}
    stage.api.merge_patch(placed(dependent, space), patch).expect(200)


@pytest.mark.e2e
@pytest.mark.essential(only="together")
@pytest.mark.parametrize("when", ["together", "earlier"])
def test_an_orphan_loses_only_its_references_to_targets_that_may_be_deleted(stage, when):
    stage.manager(patience=0)
    parent, space = distribute(stage, group(OWNER), group(claim(), OTHER, policy=ORPHAN))
    refer(stage, space, claim(), OWNER)
    refer(stage, space, OTHER, OWNER, claim())
    if when == "earlier":
        stage.ready(stage.edit(parent, resources=[group(OWNER)]))
    stage.delete(parent)
    assert not exists(stage, placed(OWNER, space))
    assert not stage.read(claim(namespace=space))["metadata"].keys() & {"ownerReferences", "deletionTimestamp"}
    assert stage.read(placed(OTHER, space))["metadata"]["ownerReferences"] == references(stage, space, claim())


@pytest.mark.e2e(but="listed")
@pytest.mark.parametrize("few", [0, 20], ids=["listed", "read by name"])
def test_direct_and_indirect_owners_wait_for_the_confirmation_of_data(stage, monkeypatch, few):
    monkeypatch.setattr("copyhold.manager.reconcile.plan.dependents.FEW_TARGETS", few)
    stage.manager(patience=0)
    parent, space = distribute(stage, group(OWNER, binding("alice")), group(claim(), policy=CONFIRM))
    refer(stage, space, claim(), OWNER)
    refer(stage, space, OWNER, binding())
    stage.edit(parent, resources=[group(template="# nothing")])
    reports(stage, parent, "ContentsPending", "/data")
    assert exists(stage, claim(namespace=space))
    assert subjects(stage, space) == []
    confirm(stage, parent)
    stage.gone(binding(namespace=space))


def test_an_owner_waits_until_the_manifest_of_an_orphan_loses_the_reference(stage):
    manager = stage.manager(patience=0)
    parent, space = distribute(stage, group(OWNER))
    dependent = group(config_map("other", ownerReferences=references(stage, space, OWNER)), policy=ORPHAN)
    stage.ready(stage.edit(parent, resources=[group(OWNER), dependent]))
    stage.edit(parent, resources=[dependent])
    reports(stage, parent, "ContentsPending", "ownerReferences")
    stage.edit(parent, resources=[group(OTHER, policy=ORPHAN)])
    later(manager, minutes=1)
    stage.gone(placed(OWNER, space))


def test_recreate_does_not_delete_the_owner_of_an_orphan(stage):
    stage.manager(patience=0)
    kept = group(claim(), policy=ORPHAN)
    parent, space = distribute(stage, group(binding("robot"), policy={"recreate": True}), kept)
    refer(stage, space, claim(), binding())
    stage.edit(parent, resources=[group(binding("robot", role="edit"), policy={"recreate": True}), kept])
    reports(stage, parent, "Ready", "would also delete PersistentVolumeClaim")


@pytest.mark.e2e
def test_a_claim_that_cannot_be_read_delays_deletions_but_no_revocation(stage):
    def judge(call):
        return fail(Unavailable("timeout")) if call.name in unreadable else None

    unreadable = set()
    manager = stage.wrapped_manager(lambda cluster: Faulty(cluster, judge))
    parent, space = distribute(stage, group(binding("alice"), claim()))
    unreadable.add("data")
    stage.edit(parent, resources=[group(claim())])
    reports(stage, parent, "ContentsPending", "the owner references of")
    assert subjects(stage, space) == []
    unreadable.clear()
    later(manager, minutes=1)
    stage.gone(binding(namespace=space))
