"""Tests the situations on the page "When Copyhold deletes an object" that `removal/` does not.

Each function yields a parent and its target, creates the situation, and yields again. It then ends the wait, if any.
"""

import pytest

from copyhold.apis.meta import MANAGED
from tests.support.api import eventually
from tests.support.edits import MISSING, OLD, ORPHAN, OTHER, REFUSED, Edits, claim
from tests.support.rollouts import later
from tests.support.stage import config_map, group


def _created(it):
    yield (parent := it.parent("a", group(OLD))), OLD
    yield it.edit(parent, group(OTHER))


def _adopted(it):
    it.stage.create(it.at(config_map("old", {"own": "1"})))
    yield (parent := it.parent("a", group(OLD, policy={"creation": "Merge"}))), OLD
    yield it.edit(parent, group(OTHER))
    assert it.stage.read(it.at(OLD))["data"] == {"own": "1"}


def _orphan(it):
    yield (parent := it.parent("a", group(OLD))), OLD
    it.stage.edit(parent, cordoned=True, resources=[group(OLD, policy=ORPHAN)])
    yield it.stage.delete(parent)
    assert MANAGED not in it.stage.read(it.at(OLD))["metadata"].get("labels", {})


def _unmatched(it):
    opaque = {"template": "apiVersion: v1\nkind: Config{{ 'Map' }}\nmetadata: {name: old}"}
    it.stage.grant_for([group(OLD)])
    yield (parent := it.parent("a", opaque, group(OTHER))), OLD
    it.stage.edit(parent, resources=[opaque | {"context": MISSING, "policy": ORPHAN}, group(OTHER)])
    it.stage.api.delete(parent)
    yield it.stage.gone(parent)


def _cordoned(it):
    yield (parent := it.parent("a", group(OLD))), OLD
    yield it.edit(parent, group(OTHER), cordoned=True, ready="False")
    it.stage.delete(parent)


def _unrendered(it):
    yield (parent := it.parent("a", group(OLD))), OLD
    yield it.edit(parent, group(OTHER, context=MISSING), ready="False")
    it.edit(parent, group(OTHER))


def _budget(it):
    yield (parent := it.parent("a", group(OLD, OTHER, *(config_map(f"x{at}") for at in range(10))))), OLD
    yield (message := it.edit(parent, group(OTHER), ready="False"))
    it.confirm(parent, message)


def _wave(it):
    it.stage.namespace("first", it.tenant)
    yield (parent := it.parent("a", group(OLD))), OLD
    yield it.edit(parent, group(OTHER), rollout={"batchSize": 1, "interval": "1h"}, ready="Unknown")
    later(it.manager, hours=2)


def _replacement(it):
    yield (parent := it.parent("a", group(OLD))), OLD
    yield it.edit(parent, group(REFUSED), ready="False")
    it.edit(parent, group(config_map("new")))


def _shared(it):
    yield (parent := it.parent("a", group(OLD))), OLD
    it.parent("b", group(OLD))
    yield it.stage.delete(parent)


def _handover(it):
    yield (parent := it.parent("a", group(OLD))), OLD
    heir = it.parent("b", group(OLD), cordoned=True, ready="False")
    yield it.stage.api.delete(parent)
    it.stage.edit(heir, cordoned=False)
    it.stage.gone(parent)


def _recreate(it):
    yield (parent := it.parent("a", claim("slow"))), claim("slow")["targets"][0]
    yield it.edit(parent, claim("fast"), ready="False")
    it.confirm(parent, it.stage.condition(parent, "PruneBlocked")["message"])


@pytest.mark.e2e(but="_created-deleted-")
@pytest.mark.essential(only="_created-deleted-")
@pytest.mark.parametrize(
    ("situation", "result", "reason"),
    [
        (_created, "deleted", ""),
        (_adopted, "stays", ""),
        (_orphan, "stays", ""),
        (_unmatched, "stays", ""),
        (_cordoned, "waits", ""),
        (_unrendered, "waits", ""),
        (_budget, "waits", "PruneBlocked"),
        (_wave, "waits", "RolloutPending"),
        (_replacement, "waits", "ReplacementPending"),
        (_shared, "stays", ""),
        (_handover, "stays", "HandoverPending"),
        (_recreate, "waits", "PruneBlocked"),
    ],
)
def test_an_unwanted_target_is_deleted_waits_or_stays(stage, situation, result, reason):
    it = Edits(stage)
    steps = situation(it)
    parent, target = next(steps)
    uid = it.uid(target)
    assert uid
    next(steps)
    if reason:
        it.reports(parent, target, reason)
    assert it.uid(target) == (None if result == "deleted" else uid)
    next(steps, None)
    eventually(lambda: (it.uid(target) == uid) == (result == "stays"))
