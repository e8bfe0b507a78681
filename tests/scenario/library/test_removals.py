"""The removal rule serves the owners of the Python library too."""

import pytest

from copyhold import Group, Policy
from tests.support.edits import OLD, OTHER, REFUSED, claim
from tests.support.library import OPEN

ORPHAN = Policy(protect=False, deletion="Orphan")


def test_a_refused_replacement_keeps_the_old_target(shop):
    owner = shop.owner()
    shop.reconcile(owner, Group("all", [OLD, OTHER], OPEN))
    for targets in ([REFUSED, OTHER], [REFUSED], [REFUSED]):
        assert "keeping 1 old target" in shop.reconcile(owner, Group("all", targets, OPEN)).message
    assert (shop.names(), [each for each in shop.sent if each.writes]) == (["old"], [])


@pytest.mark.essential
def test_change_to_orphan_takes_effect_in_the_call_that_finalizes(shop):
    owner, groups = shop.owner(), [Group("kept", [OLD], ORPHAN), Group("rest", [OTHER | {"data": {"a": b""}}], OPEN)]
    shop.reconcile(owner, Group("all", [OLD, OTHER], OPEN))
    owner = shop.delete(owner)
    assert [each.action for each in shop.plan(owner, *groups)] == ["Orphan", "Remove"]
    assert shop.reconcile(owner, *groups).finalized
    assert (bool(shop.find("old")), shop.find("other")) == (True, None)


def test_recreating_a_claim_needs_the_annotation_on_the_owner(shop):
    owner = shop.owner()
    slow, fast = (Group("data", claim(name)["targets"], Policy(protect=False, recreate=True)) for name in ("slow", "fast"))
    shop.reconcile(owner, slow)
    before = shop.find("data", "PersistentVolumeClaim")
    key, _, digest = shop.reconcile(owner, fast).message.split()[-1].partition("=")
    assert shop.find("data", "PersistentVolumeClaim") == before
    shop.api.merge_patch(owner, {"metadata": {"annotations": {key: digest}}}).expect(200)
    shop.reconcile(owner, fast)
    assert [each.path.rpartition("/")[2] for each in shop.sent if each.method == "DELETE"] == ["data"]
