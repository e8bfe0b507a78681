"""Tests each row of the table "When Copyhold deletes an object".

Each function yields a parent and its target, creates the situation, and yields again. It then ends the wait, if any.
"""

import re
from pathlib import Path

import pytest

from apis.meta import MANAGED
from tests.support.api import eventually
from tests.support.edits import MISSING, OLD, ORPHAN, OTHER, REFUSED, Edits, claim
from tests.support.rollouts import later
from tests.support.stage import config_map, group

PAGE = (Path(__file__).parents[2] / "docs/concepts/deletion.md").read_text()
TABLE = re.sub(r"\]\([^)]*\)|[\[`]", "", PAGE[PAGE.index("| Situation") :].partition("\n\n")[0])
ROWS = [[cell.strip() for cell in line.split("|")[1:-1]] for line in TABLE.splitlines()[2:]]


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
    yield (parent := it.parent("a", opaque, group(OTHER))), OLD
    it.stage.edit(parent, resources=[opaque | {"context": MISSING, "policy": ORPHAN}, group(OTHER)])
    it.stage.api.delete(parent)
    yield it.stage.gone(it.at(OTHER))
    assert "missing does not exist" in it.stage.ready(parent, "False")["message"]
    it.stage.edit(parent, resources=[opaque | {"context": MISSING}, group(OTHER)])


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


SITUATIONS = {
    "The parent created": _created,
    "The parent adopted": _adopted,
    "The group has deletion: Orphan": _orphan,
    "The target may belong": _unmatched,
    "The parent is cordoned": _cordoned,
    "A template fails": _unrendered,
    "The removals exceed": _budget,
    "The removal is part": _wave,
    "A new or changed target": _replacement,
    "Another parent manages": _shared,
    "Another parent renders": _handover,
    "recreate would replace": _recreate,
}


@pytest.mark.essential
@pytest.mark.parametrize(
    ("start", "row"), list(zip(SITUATIONS, ROWS, strict=True)), ids=[one.__name__[1:] for one in SITUATIONS.values()]
)
def test_a_row_of_the_table_is_true(stage, start, row):
    """The expected result and the reason come from the page."""
    (situation, result, reason), it = row, Edits(stage)
    assert situation.startswith(start)
    steps = SITUATIONS[start](it)
    parent, target = next(steps)
    uid = it.uid(target)
    assert uid
    next(steps)
    if reason:
        it.reports(parent, target, reason)
    assert it.uid(target) == (uid if result.startswith("stays") else None)
    next(steps, None)
    lasts = result.startswith("stays") and ("until" not in result or "takes it over" in result)
    eventually(lambda: (it.uid(target) == uid) == lasts)
