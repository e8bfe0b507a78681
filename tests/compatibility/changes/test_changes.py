"""A change that waited in a release still waits after an upgrade, and then completes. `record.py` writes `changes.tar.xz`."""

from functools import partial

import pytest

from copyhold.apis.meta import PROMOTE_ROLLOUT
from copyhold.policy.state.items import records_of
from copyhold.policy.state.shards import Shard, decode
from tests.compatibility.changes.record import FORMS, parent
from tests.compatibility.features.record import wait_for
from tests.compatibility.folder import name, unpack
from tests.compatibility.record_data import NAMESPACE, is_ready
from tests.compatibility.recordings import each_release
from tests.support.api import eventually
from tests.support.scenario.upgrade import upgrade
from tests.support.stage import config_map

pytestmark = each_release("changes.tar.xz", since="0.3.0", slow=True)


@pytest.fixture(scope="module")
def shared(recording, tmp_path_factory):
    """The cluster of each release. Each test changes only its own objects."""
    with upgrade(recording, tmp_path_factory.mktemp("changes")) as upgraded:
        yield upgraded


def test_both_forms_of_inventory_have_changes_and_heirs(recording, tmp_path):
    stored = {name(manifest): manifest for manifest in unpack(recording, tmp_path)[0]}
    (shard,) = (manifest for manifest in stored.values() if manifest["kind"] == "TargetRecord")
    inventories = {
        "inline": records_of(stored[name(parent("inline"))]["status"]["processedItems"]),
        "sharded": decode(Shard(name(shard), shard["shard"], shard["count"], shard["digest"], shard["data"])),
    }
    for form, records in inventories.items():
        changing = {key.name: record for key, record in records.items() if record.change}
        assert changing[f"{form}-new"].change.payload
        assert changing[f"{form}-old"].reason == "ReplacementPending"
        assert changing[f"{form}-moved"].change.next_parents == (stored[name(parent(f"{form}-heir"))]["metadata"]["uid"],)


def test_an_upgrade_changes_no_content(shared):
    assert shared.changed == []


def test_a_stage_starts_with_the_promotion_that_the_release_has_offered(shared):
    staged = parent("staged")
    (offered,) = (stored["status"]["rollout"]["promotion"] for stored in shared.opened.stored if name(stored) == name(staged))
    assert (shared.versions("staged"), shared.versions("retired")) == ("1 - 2 -", "1 - - -")

    shared.api.merge_patch(staged, {"metadata": {"annotations": {PROMOTE_ROLLOUT: offered}}}).expect(200)
    wait_for(shared.api, staged, phase="Complete")
    eventually(lambda: (shared.versions("staged"), shared.versions("retired")) == ("2 - 2 -", "- - - -"))


@pytest.mark.parametrize("form", FORMS)
def test_a_replaced_target_is_pruned_when_its_replacement_is_ready(shared, form):
    old = config_map(f"{form}-old", namespace=NAMESPACE)
    shared.api.get(old).expect(200)

    shared.api.merge_patch(config_map(f"{form}-new", namespace=NAMESPACE), {"data": {"healthy": "yes"}}).expect(200)
    eventually(lambda: shared.api.get(old).expect(404))


@pytest.mark.parametrize("form", FORMS)
def test_a_moved_target_is_taken_over_when_its_new_parent_is_uncordoned(shared, form):
    api = shared.api
    heir = parent(f"{form}-heir")
    moved = api.get(config_map(f"{form}-moved", namespace=NAMESPACE)).expect(200).body

    api.merge_patch(heir, {"spec": {"cordoned": False}}).expect(200)
    eventually(partial(is_ready, api, heir))
    eventually(lambda: not api.get(parent(form)).body["status"].get("heirs"))
    assert api.get(moved).expect(200).body["metadata"]["uid"] == moved["metadata"]["uid"]
