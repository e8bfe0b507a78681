"""An output that another client keeps deleting. Its finalizer makes each deletion two steps for the controller."""

from copyhold.policy.write.backoff import FIGHT_LIMIT
from tests.support.contest import delete_until_contested
from tests.support.templates import TemplateStage
from tests.support.v2 import config, settings


def test_repeatedly_deleted_output_is_contested_until_the_deletions_stop(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, settings("token"), sync={"mode": "revert"})
    instance = stage.phase(stage.v2_instance("app", template, stage.home))
    assert delete_until_contested(stage, instance, config("token", stage.home)) >= FIGHT_LIMIT
    stage.phase(instance)
    stage.read(config("token", stage.home))
