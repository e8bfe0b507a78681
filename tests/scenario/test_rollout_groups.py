"""A target stays with its group when the groups of a rollout are reordered or edited."""

import pytest

from copyhold.apis.meta import PAUSE_ROLLOUT
from tests.support.api import Manifest, eventually
from tests.support.rollouts import later, running, version
from tests.support.stage import Stage, config_map, group

IMMEDIATE = {"policy": {"rollout": "Immediate"}}


def copied(stage: Stage, name: str) -> tuple[Manifest, Manifest]:
    """A new source, and a group that copies it by label. The spec therefore does not contain the name of the copy."""
    source = config_map(name, {"v": "1"}, stage.home)
    source["metadata"]["labels"] = {"copy": name}
    query = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "selector": {"matchLabels": {"copy": name}}}
    return stage.create(source), group(namespacedItems=[query])


@pytest.mark.e2e
def test_a_reorder_changes_neither_the_records_nor_the_pace_of_a_removal(stage):
    token, token_group = copied(stage, "token")
    settings, settings_group = copied(stage, "settings")
    fleet, manager = running(stage, 2, token_group | IMMEDIATE, settings_group, version("1"), batchSize=1)
    fleet.annotate("true", PAUSE_ROLLOUT)
    fleet.change(token_group | IMMEDIATE, settings_group, version("2"))
    stage.api.delete(settings).expect(200)
    eventually(lambda: "the removal waits for its wave" in str(stage.read(fleet.parent)["status"]))
    later(manager, seconds=0)
    before = stage.read(fleet.parent)["status"]

    fleet.change(settings_group, token_group | IMMEDIATE, version("2"))
    eventually(lambda: stage.read(fleet.parent)["status"]["observedGeneration"] > before["observedGeneration"])
    later(manager, seconds=0)
    after = stage.read(fleet.parent)["status"]
    assert after["processedItems"] == before["processedItems"]
    assert after["rollout"]["internal"]["rendered"] == before["rollout"]["internal"]["rendered"]

    stage.api.delete(token).expect(200)
    eventually(lambda: fleet.values("token") == "- -")
    assert (fleet.values(), fleet.values("settings")) == ("1 1", "1 1")


def test_a_waiting_removal_follows_its_group_to_immediate(stage):
    token, token_group = copied(stage, "token")
    fleet, manager = running(stage, 2, token_group, version("1"), batchSize=1)
    fleet.annotate("true", PAUSE_ROLLOUT)
    fleet.change(token_group, version("2"))
    eventually(lambda: stage.read(fleet.parent)["status"]["rollout"].get("waitingFor") == "Resume")
    stage.api.delete(token).expect(200)
    eventually(lambda: "the removal waits for its wave" in str(stage.read(fleet.parent)["status"]))

    manager.restart()
    fleet.change(version("2"), token_group | IMMEDIATE)
    eventually(lambda: fleet.values("token") == "- -")
    assert fleet.values() == "1 1"
