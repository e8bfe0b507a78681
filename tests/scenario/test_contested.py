"""A target that another client keeps deleting is created again more and more slowly, and the parent reports that."""

from copyhold.policy.write.backoff import FIGHT_LIMIT
from tests.support.contest import delete_until_contested
from tests.support.stage import Stage, config_map, group


def test_repeatedly_deleted_target_is_contested_until_the_deletions_stop(stage: Stage) -> None:
    stage.manager()
    target = config_map("token", {"a": "1"}, stage.home)
    parent = stage.global_resource("token", group(target, policy={"protect": False}), scope="None", resyncPeriod="0s")
    stage.ready(parent)
    assert delete_until_contested(stage, parent, target) > FIGHT_LIMIT
    stage.there(target)
    stage.ready(parent)
