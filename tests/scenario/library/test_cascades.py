"""Targets whose deletion Kubernetes ties to that of the owner: by an owner reference, or because they contain the owner."""

from dataclasses import replace

import pytest

from copyhold import Group
from tests.support.api import Manifest, eventually, ref
from tests.support.library import GROUP, OPEN, Shop, define, definition
from tests.support.stage import config_map


def reference(owner: Manifest) -> Manifest:
    """An owner reference, such as `kopf.adopt` adds."""
    return {"apiVersion": owner["apiVersion"], "kind": owner["kind"]} | {key: owner["metadata"][key] for key in ("name", "uid")}


@pytest.mark.parametrize("deleted", [False, True], ids=["no longer passed", "owner deleted"])
def test_an_orphaned_target_loses_its_reference_to_the_owner(shop: Shop, deleted: bool) -> None:
    """Otherwise the garbage collector deletes the target with the owner. Other references stay."""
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


@pytest.mark.parametrize("which", ["itself", "namespace", "crd"])
def test_an_owner_does_not_wait_for_a_target_that_waits_for_it(shop: Shop, which: str) -> None:
    """The owner adds a label to an object, and a user deletes that object."""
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
