"""Matching a change to `deletion: Orphan` to the records."""

import pytest

from copyhold.manager.reconcile.plan.orphan_groups import match_orphans
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.policy.prune.orphaning import orphan_groups
from tests.support.build import ME, record, want
from tests.support.pruning import BINDING, MAP, NOW
from tests.support.removals import BROKEN, RemovalScene
from tests.support.stage import group

ORPHAN = {"deletion": "Orphan"}


@pytest.fixture
def scene(monkeypatch):
    return RemovalScene(monkeypatch)


@pytest.mark.parametrize("edited", [True, False])
async def test_groups_that_were_matched_are_rendered_again_only_after_an_edit(scene, edited):
    before = scene.add_peer(ME, want("old") if edited else MAP, policy=ORPHAN)
    owner = scene.add_peer(ME, MAP, policy=ORPHAN, status={"orphanGroups": orphan_groups(before)})
    await match_orphans(scene.plan_ctx, owner, {MAP.key: record()}, NOW)
    assert bool(scene.rendered_units) is edited


async def test_an_invalid_spec_without_orphan_keeps_no_target(scene):
    owner = scene.add_peer(ME, MAP, policy={"creation": "Invalid"})
    assert await match_orphans(scene.plan_ctx, owner, {MAP.key: record()}, NOW) == ({}, {})


@pytest.mark.parametrize("named", [True, False])
async def test_a_group_that_fails_orphans_a_binding_only_if_it_names_it(scene, named):
    owner = scene.add_peer(
        ME, BINDING, policy=ORPHAN, spec={} if named else {"resources": [group(template="{{ x }}", policy=ORPHAN)]}
    )
    scene.desired.clear()
    scene.failures[ME] = [UnitProblem("solar-dev", BROKEN)]
    matched, unmatched = await match_orphans(scene.plan_ctx, owner, {BINDING.key: record(BINDING)}, NOW)
    assert list(matched) == ([BINDING.key] if named else [])
    assert [BROKEN.message in message for message in unmatched.values()] == ([] if named else [True])
