"""A create, an adoption and a transfer restart the Pods that may have other data."""

import pytest

from tests.support.api import ref
from tests.support.rotation import Rotation
from tests.support.stage import group
from tests.support.workloads import report


def password(value, **policy):
    return group(ref("v1", "Secret", "db") | {"stringData": {"password": value}}, policy={"restart": True, **policy})


def test_a_create_restarts_only_the_users_that_have_a_ready_pod(stage):
    manager, fleet = stage.manager(), Rotation(stage, 2)
    report(stage, fleet.spaces[0])
    fleet.start(fleet.copies(policy={"restart": True, "protect": False}))
    fleet.becomes("0:1 0:0")

    copy = ref("v1", "Secret", "db", fleet.spaces[0])
    stage.api.delete(copy).expect(200)
    stage.there(copy)
    manager.idle()
    assert fleet.state() == "0:1 0:0"


@pytest.mark.e2e
@pytest.mark.parametrize("policy", [{"creation": "TakeOver"}, {"creation": "Merge", "force": True}], ids=["takeover", "merge"])
def test_an_adoption_restarts_if_the_data_differs(stage, policy):
    manager, fleet = stage.manager(), Rotation(stage, 2)
    for space, value in zip(fleet.spaces, "01", strict=True):
        stage.create(ref("v1", "Secret", "db", space) | {"stringData": {"password": value}})
        report(stage, space)
    fleet.start(password("1", **policy))
    manager.idle()
    assert fleet.state() == "1:1 1:0"


@pytest.mark.e2e
@pytest.mark.essential(only="other")
@pytest.mark.parametrize(("token", "state"), [("old", "old:0"), ("new", "new:1")], ids=["same", "other"])
def test_a_namespace_that_moves_to_another_team_restarts_if_its_secret_changes(stage, token, state):
    manager, fleet = stage.manager(), Rotation(stage, 1)
    namespace = ref("v1", "Namespace", fleet.spaces[0])
    stage.api.merge_patch(namespace, {"metadata": {"labels": {"team": "a"}}}).expect(200)
    parents = []
    for team, value in (("a", "old"), ("b", token)):
        one = password(value) | {"namespaceSelector": {"matchLabels": {"team": team}}}
        parents.append(stage.global_resource(team, one, tenantSelector={"matchLabels": {"of": stage.mark}}))
        stage.ready(parents[-1])
    fleet.parent = parents[-1]
    report(stage, fleet.spaces[0])
    uid = stage.read(ref("v1", "Secret", "db", fleet.spaces[0]))["metadata"]["uid"]

    stage.api.merge_patch(namespace, {"metadata": {"labels": {"team": "b"}}}).expect(200)
    stage.becomes(parents[0], lambda live: not live["status"].get("processedItems"))
    stage.ready(parents[1])
    manager.idle()
    assert fleet.state() == state
    assert stage.read(ref("v1", "Secret", "db", fleet.spaces[0]))["metadata"]["uid"] == uid
