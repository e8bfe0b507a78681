"""Targets whose deletion Kubernetes ties to that of the owner: by an owner reference, or because they contain the owner."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from copyhold import Group
from tests.support.api import Manifest, eventually, ref
from tests.support.library import GROUP, OPEN, TARGET_RULES, Request, Shop, adopted, define, definition, reference
from tests.support.stage import config_map


@pytest.mark.parametrize("deleted", [False, True], ids=["no longer passed", "owner deleted"])
def test_an_orphaned_target_loses_its_reference_to_the_owner(shop: Shop, deleted: bool) -> None:
    """Otherwise the garbage collector deletes the target with the owner."""
    owner, other = shop.owner(), shop.owner("other")
    targets = [
        config_map("alone", {"a": "1"}, ownerReferences=[reference(owner)]),
        config_map("shared", ownerReferences=[reference(owner), reference(other)]),
    ]
    assert shop.settled(owner, Group("kept", targets, replace(OPEN, deletion="Orphan"))).ready
    assert shop.find("alone")["metadata"]["ownerReferences"] == [reference(owner)]
    assert shop.reconcile(shop.delete(owner) if deleted else owner).ready
    alone = shop.find("alone")
    assert (alone["data"], alone["metadata"].get("ownerReferences", [])) == ({"a": "1"}, [])
    assert shop.find("shared")["metadata"]["ownerReferences"] == [reference(other)]


@pytest.mark.e2e
@pytest.mark.parametrize("which", ["itself", "namespace", "crd"])
def test_an_owner_does_not_wait_for_a_target_that_waits_for_it(shop: Shop, which: str) -> None:
    crd, space = definition(kind := f"Cycle{which}"), shop.stage.namespace("cycle")
    define(shop.api, crd)
    owner = shop.owner(kind=kind, namespace=space)
    target = {
        "itself": ref(f"{GROUP}/v1", kind, "orders", space),
        "namespace": ref("v1", "Namespace", space),
        "crd": ref(crd["apiVersion"], crd["kind"], crd["metadata"]["name"]),
    }[which]
    target["metadata"]["labels"] = {"tier": "gold"}
    group = Group("labels", [target, config_map("a", namespace=shop.home)], replace(OPEN, creation="Merge"))
    assert shop.reconcile(owner, group).ready
    shop.api.delete(target).expect(200, 202)
    eventually(lambda: "deletionTimestamp" in shop.stage.read(owner)["metadata"], timeout=60)
    result = shop.reconcile(owner, group)
    assert (result.finalized, result.warnings, shop.names()) == (True, [], []), result.message
    shop.stage.gone(target, timeout=60)


def orphan(shop: Shop, owner: Manifest) -> Manifest:
    """Delete an owner with `--cascade=orphan`, and wait for the garbage collector. Returns the owner of the first watch event."""
    seen = shop.api.delete(owner, propagation="Orphan").expect(200, 202).body
    shop.stage.becomes(owner, lambda live: "orphan" not in live["metadata"]["finalizers"], timeout=60)
    return seen


@pytest.mark.essential
def test_the_callers_copy_of_the_owner_shows_an_orphaning_deletion(shop: Shop) -> None:
    shop.log_in(*TARGET_RULES)
    owner, until = shop.owner(), datetime.now(UTC) + timedelta(hours=1)
    shop.reconcile(owner, Group("data", [config_map("data")], OPEN), Group("grant", [config_map("grant")], OPEN, until=until))
    seen = orphan(shop, owner)
    assert sorted((each.action, each.name) for each in shop.plan(seen)) == [("Orphan", "data"), ("Remove", "grant")]
    assert shop.reconcile(seen).finalized
    assert (bool(shop.find("data")), shop.find("grant"), shop.names()) == (True, None, [])


@pytest.mark.essential
def test_the_earlier_versions_of_the_owner_show_an_orphaning_deletion(shop: Shop) -> None:
    """The caller's copy is from before the deletion, and another client has written the owner since."""
    owner = shop.owner()
    shop.reconcile(owner, Group("data", [config_map("data")], OPEN))
    orphan(shop, owner)
    shop.api.merge_patch(owner, {"metadata": {"annotations": {"later": "write"}}}).expect(200)
    assert shop.reconcile(owner).finalized
    assert (bool(shop.find("data")), shop.names()) == (True, [])


def test_an_orphaning_deletion_is_saved_before_the_first_target_is_written(shop: Shop) -> None:
    """The next call could no longer detect the orphaning deletion."""

    def fail(request: Request) -> None:
        if request.writes and "/configmaps/" in request.path:
            raise InterruptedError

    shop.log_in(*TARGET_RULES)
    owner = shop.owner()
    shop.reconcile(owner, Group("data", [config_map("data")], OPEN))
    seen, shop.before = orphan(shop, owner), fail
    with pytest.raises(InterruptedError):
        shop.reconcile(seen)
    shop.before = lambda _request: None
    assert shop.reconcile(shop.stage.read(owner)).finalized
    assert shop.find("data") is not None


@pytest.mark.essential(only="orphan")
@pytest.mark.parametrize("orphaning", [True, False], ids=["orphan", "background"])
def test_a_lost_owner_reference_shows_an_orphaning_deletion_that_no_caller_has_seen(shop: Shop, orphaning: bool) -> None:
    shop.log_in(*TARGET_RULES)
    owner = shop.owner()
    shop.reconcile(owner, Group("all", [adopted(config_map("a"), owner), adopted(config_map("b"), owner), config_map("c")], OPEN))
    if orphaning:
        orphan(shop, owner)
    else:
        shop.api.merge_patch(shop.find("a"), {"metadata": {"ownerReferences": None}}).expect(200)
        shop.delete(owner)
    assert shop.reconcile(shop.stage.read(owner)).finalized
    assert [shop.find(name) is not None for name in "abc"] == [orphaning] * 3


CLAIM = ref("v1", "PersistentVolumeClaim", "data") | {
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
}


@pytest.mark.essential(only="orphan-unknown")
@pytest.mark.parametrize("evidence", ["unknown", "history", "reference"])
@pytest.mark.parametrize("cascade", ["orphan", "background"])
def test_data_is_deleted_only_if_the_deletion_is_known_not_to_orphan(shop: Shop, cascade: str, evidence: str) -> None:
    """Without `list` on the owners, the call has no history, as after an outage of more than five minutes."""
    if evidence != "history":
        claims = {"apiGroups": [""], "resources": ["persistentvolumeclaims"], "verbs": ["get", "create", "patch", "delete"]}
        shop.log_in(*TARGET_RULES, claims)
    owner = shop.owner()
    settings = adopted(config_map("a"), owner) if evidence == "reference" else config_map("a")
    shop.reconcile(owner, Group("all", [CLAIM, settings], OPEN))
    claim = shop.stage.there(ref("v1", "PersistentVolumeClaim", "data", shop.home))
    if cascade == "orphan":
        orphan(shop, owner)
    else:
        shop.delete(owner)

    stays = cascade == "orphan" or evidence == "unknown"
    planned = {each.name: each.action for each in shop.plan(shop.stage.read(owner))}
    result = shop.reconcile(shop.stage.read(owner))
    live = shop.api.get(claim)
    assert (live.status == 200 and "deletionTimestamp" not in live.body["metadata"]) is stays
    assert planned["data"] == ("Orphan" if stays else "Remove")
    assert (shop.find("a") is not None) is (cascade == "orphan" and evidence != "unknown")
    assert any("targets with data stay: PersistentVolumeClaim" in each for each in result.warnings) is (evidence == "unknown")
