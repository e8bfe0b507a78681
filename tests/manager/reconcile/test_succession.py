"""When a parent inherits the target of another parent, and a follow-up permit that of its predecessor."""

from dataclasses import replace

import pytest

from copyhold.apis.record import PendingChange
from copyhold.manager.reconcile.plan.hooks import read_hooks_of
from tests.support.build import ME, OTHER, hold, item, live, parent, record, want
from tests.support.pruning import MAP, NOW, permit
from tests.support.removals import BROKEN, RemovalScene

OFFERED = record(change=PendingChange(next_parents=(ME,)))
FIRST = hold("first", kind="resourcepermit")


def with_succession(plan_ctx, of, target, now):
    return read_hooks_of(of).with_succession(plan_ctx, of, target, now)


@pytest.fixture
def scene(monkeypatch):
    return RemovalScene(monkeypatch)


@pytest.mark.parametrize(
    ("desired", "heirs", "records", "offered"),
    [
        pytest.param(MAP, [ME], [OFFERED], True, id="offered"),
        pytest.param(None, [ME], [OFFERED], False, id="not wanted"),
        pytest.param(MAP, ["third"], [OFFERED], False, id="not in the status"),
        pytest.param(MAP, [ME], [], False, id="not recorded"),
        pytest.param(MAP, [ME], [record()], False, id="not withdrawn"),
        pytest.param(MAP, [ME], [record(change=PendingChange(next_parents=("third",)))], False, id="offered to another parent"),
    ],
)
async def test_a_target_is_offered_only_to_the_heir_that_its_record_names(scene, desired, heirs, records, offered):
    scene.add_peer("sharing")
    other = scene.add_peer(OTHER, status={"heirs": heirs})
    scene.inventories[OTHER] = records
    held = hold("deleted"), hold("sharing"), hold(OTHER)
    target = item(desired, live(*held), managed_by=held)
    found = await with_succession(scene.plan_ctx, parent(), target, NOW)
    assert (found.managed_by, found.transfer_from) == (held, (other.manager,) if offered else ())


@pytest.mark.parametrize(
    ("extends", "facts", "condition"),
    [
        pytest.param("first", {}, True, id="follow-up"),
        pytest.param("", {}, False, id="unrelated"),
        pytest.param("deleted", {}, False, id="deleted predecessor"),
        pytest.param("", {"condition": True}, True, id="true condition"),
        pytest.param("first", {"condition": BROKEN}, BROKEN, id="failed condition"),
        pytest.param("first", {"desired": want(deletion="Orphan")}, False, id="stays anyway"),
        pytest.param("first", {"live": None}, False, id="absent"),
        pytest.param("first", {"live": live(FIRST, hold(kind="resourcepermit"))}, False, id="already shared"),
    ],
)
async def test_a_follow_up_permit_shares_the_target_of_its_predecessor_despite_a_false_condition(
    scene, extends, facts, condition
):
    scene.add_parent(permit("first"))
    target = replace(item(MAP, live(FIRST), condition=False, managed_by=(hold("deleted"), FIRST)), **facts)
    assert await with_succession(scene.plan_ctx, permit(ME, extends=extends), target, NOW) == replace(target, condition=condition)
