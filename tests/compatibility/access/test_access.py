"""The items, the sharers and the `failSafe` of a release keep their effect. `record.py` in this folder writes `access.tar.xz`."""

from dataclasses import replace

import pytest

from copyhold.manager.app.inprocess import rest
from copyhold.policy.state.items import records_of
from copyhold.policy.state.packing import pack_sharers
from copyhold.policy.state.shards import Shard, decode
from tests.compatibility.access.record import FAIL_SAFE, SPACES, item, job_of, member_label, shared_by_namespaces
from tests.compatibility.changes.record import FORMS, parent
from tests.compatibility.folder import name, unpack
from tests.compatibility.record_data import NAMESPACE, binding, is_ready, permit, reaches
from tests.compatibility.recordings import each_release
from tests.support.api import eventually, ref
from tests.support.scenario.upgrade import upgrade
from tests.support.stage import VERSION

pytestmark = each_release("access.tar.xz", since="0.4.0", slow=True)


@pytest.fixture(scope="module")
def shared(recording, tmp_path_factory):
    """The cluster of each release. Each test changes only its own objects."""
    with upgrade(recording, tmp_path_factory.mktemp("access")) as upgraded:
        yield upgraded


def targets_of(upgraded, form):
    """The stored targets of a parent, except for the numbered ConfigMaps that only fill its inventory."""
    prefix = f"{form}-"
    targets = (each for each in upgraded.opened.targets() if each["metadata"]["name"].startswith(prefix))
    return [each for each in targets if not each["metadata"]["name"].removeprefix(prefix).isdigit()]


def inventory(objects, form):
    """The records of a parent among these objects, by kind, namespace and name."""
    if form == "inline":
        (owner,) = (each for each in objects if name(each) == name(parent(form)))
        records = records_of(owner["status"]["processedItems"])
    else:
        (shard,) = (each for each in objects if each["kind"] == "TargetRecord")
        records = decode(Shard(name(shard), shard["shard"], shard["count"], shard["digest"], shard["data"]))
    return {(key.kind, key.namespace, key.name): record for key, record in records.items()}


def settle(upgraded, form, size):
    """Wait until the parent has this number of targets, and nothing left to do."""
    eventually(lambda: upgraded.api.get(parent(form)).expect(200).body["status"]["size"] == size)
    upgraded.call(rest, upgraded.controller)


def test_both_forms_of_inventory_have_items_and_sharers(recording, tmp_path):
    """A recording that lacks one of them would pass the other tests and prove less."""
    stored, _ = unpack(recording, tmp_path)
    for form in FORMS:
        records = inventory(stored, form)
        assert records["ConfigMap", NAMESPACE, f"{form}-cart-settings"].item == f"ConfigMap {NAMESPACE}/{form}-cart"
        for key in (
            ("RoleBinding", NAMESPACE, f"{form}-items"),
            ("Secret", NAMESPACE, f"{form}-items"),
            ("ClusterRole", "", f"{form}-namespaces"),
            ("ClusterRoleBinding", "", f"{form}-namespaces"),
        ):
            assert (len(records[key].sharers), records[key].scope) == (2, "Namespace")


def test_an_upgrade_deletes_and_rewrites_nothing(shared):
    """The records only learn which names an item has decided."""
    assert [each for each in shared.changed if not each.startswith("TargetRecord ")] == []
    (stored,) = (each for each in shared.opened.stored if each["kind"] == "TargetRecord")
    live = inventory([shared.api.get(stored).expect(200).body], "sharded")
    after, before = ({key: replace(each[key], selected=False) for key in each} for each in (live, inventory([stored], "sharded")))
    assert after == before
    assert not shared.written(shared.opened.targets())


@pytest.mark.parametrize("form", FORMS)
def test_a_deleted_item_loses_exactly_its_targets_and_the_last_one_also_the_shared_ones(shared, form):
    api = shared.api
    targets = [each for each in targets_of(shared, form) if "namespace" in each["metadata"]]
    size, deleted = api.get(parent(form)).expect(200).body["status"]["size"], set()
    by_both = {f"{kind} {NAMESPACE}/{form}-items" for kind in ("RoleBinding", "Secret")}
    for leaving, also in (("cart", set()), ("search", by_both)):
        deleted |= {f"ConfigMap {NAMESPACE}/{form}-{leaving}-settings", f"RoleBinding {NAMESPACE}/{form}-{leaving}", *also}
        api.delete(item(form, NAMESPACE, leaving)).expect(200)
        settle(shared, form, size - len(deleted))
        assert {name(each) for each in targets if api.get(each).status == 404} == deleted
        assert shared.written(targets) == deleted


@pytest.mark.parametrize("form", FORMS)
def test_a_shared_binding_stays_until_its_last_namespace_leaves(shared, form):
    api, targets = shared.api, shared_by_namespaces(form)

    def leave(namespace):
        api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": {member_label(form): None}}}).expect(200)

    def sharers():
        objects = [api.get(parent(form)).body, *api.list(VERSION, "TargetRecord").expect(200).body["items"]]
        return pack_sharers(inventory(objects, form)["ClusterRoleBinding", "", f"{form}-namespaces"].sharers or ())

    leave(SPACES[0])
    eventually(lambda: SPACES[0] not in sharers())
    shared.call(rest, shared.controller)
    assert not shared.written(each for each in targets_of(shared, form) if "namespace" not in each["metadata"])

    leave(SPACES[1])
    for target in targets:
        eventually(lambda target=target: api.get(target).expect(404))


def test_a_fail_safe_permit_verifies_keeps_its_job_and_is_revoked_at_its_end(shared):
    """The permit lasts two hours."""
    api = shared.api
    stored = {name(manifest): manifest for manifest in shared.opened.stored}
    active, granted = stored[name(permit(FAIL_SAFE))], stored[name(binding(FAIL_SAFE))]
    job = stored[name(job_of(active))]
    assert [owner["uid"] for owner in granted["metadata"]["ownerReferences"]] == [job["metadata"]["uid"]]
    assert job["spec"]["ttlSecondsAfterFinished"] > 0

    shared.at(1, 50)
    reaches(api, active, "Active")
    assert is_ready(api, active)
    assert "proved:" in shared.opened.permit("verify", FAIL_SAFE)
    assert not shared.written([job, granted])

    shared.at(2)
    reaches(api, active, "Expired")
    for target in (granted, job):
        eventually(lambda target=target: api.get(target).expect(404))
    assert "proved:" in shared.opened.permit("verify", FAIL_SAFE)
