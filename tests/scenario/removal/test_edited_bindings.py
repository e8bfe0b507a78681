"""A binding that Copyhold may not overwrite loses the people whom its parent has withdrawn, and no others."""

import pytest

from tests.scenario.removal.manifests import binding, distribute, reports, subjects
from tests.support.api import eventually
from tests.support.stage import group

OPEN = {"protect": False}
ONCE = {"condition": "object == null"}


def set_by_hand(stage, space, *names):
    stage.api.merge_patch(binding(namespace=space), {"subjects": binding(*names)["subjects"]}).expect(200)


@pytest.mark.e2e(but="conflict")
@pytest.mark.essential(only="conflict")
@pytest.mark.parametrize("policy", [OPEN, OPEN | ONCE, OPEN | ONCE | {"force": True}], ids=["conflict", "condition", "force"])
def test_the_people_that_a_user_has_added_stay(stage, policy):
    manager = stage.manager(patience=0)
    parent, space = distribute(stage, group(binding("alice", "bob"), policy=policy))
    set_by_hand(stage, space, "alice", "bob", "carol")
    manager.restart()
    stage.edit(parent, resources=[group(binding("bob"), policy=policy)])
    eventually(lambda: subjects(stage, space) == ["bob", "carol"])
    stage.nudge(parent)
    assert subjects(stage, space) == ["bob", "carol"]
    assert "RevocationPending" not in str(stage.read(parent)["status"])

    set_by_hand(stage, space, "alice", "bob", "carol")
    stage.edit(parent, resources=[group(binding("robot"), policy=policy)])
    eventually(lambda: subjects(stage, space) == ["alice", "carol"])


def test_a_false_condition_removes_people_and_adds_none(stage):
    stage.manager(patience=0)
    parent, space = distribute(stage, group(binding("alice", "bob"), policy=ONCE))
    stage.edit(parent, resources=[group(binding("bob", "carol"), policy=ONCE)], cordoned=True)
    reports(stage, parent, "RevocationPending", "is cordoned")
    stage.ready(stage.edit(parent, cordoned=False))
    assert subjects(stage, space) == ["bob"]
    stage.ready(stage.edit(parent, resources=[group(binding("bob", "carol"))]))
    assert subjects(stage, space) == ["bob", "carol"]


@pytest.mark.e2e(but="policy0-policy.force")
@pytest.mark.parametrize(("policy", "remedy"), [(OPEN, "policy.force"), (ONCE, "policy.condition")])
def test_access_waits_and_is_reported_if_the_record_lacks_the_people(stage, monkeypatch, policy, remedy):
    monkeypatch.setattr("copyhold.policy.plan.subjects.MAX_RECORDED", 1)
    stage.manager(patience=0)
    parent, space = distribute(stage, group(binding("alice", "bob"), policy=policy))
    if policy == OPEN:
        set_by_hand(stage, space, "bob", "alice")
    stage.edit(parent, resources=[group(binding("bob"), policy=policy)])
    assert "User alice" in reports(stage, parent, "RevocationPending", remedy)
    stage.edit(parent, resources=[group(binding("bob"), policy={"force": True})], dependsOn=[{"name": "missing"}])
    eventually(lambda: subjects(stage, space) == ["bob"])
