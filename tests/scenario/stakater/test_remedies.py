"""The advice in the status of a v2 TemplateInstance works. These kinds have no `policy`, so no message may name one."""

from collections.abc import Callable

import pytest
import yaml

from tests.support.api import Manifest
from tests.support.stage import config_map
from tests.support.templates import TemplateStage

pytestmark = pytest.mark.soak

Fix = Callable[[TemplateStage, Manifest, Manifest], object]
TEXT = yaml.safe_dump(config_map("app", {"a": "1"}))
DELETION = "templates.v2.stakater.com/deletion-policy"
FROM_SOURCE = {"name": "p", "valueFrom": {"configMapKeyRef": {"name": "late", "key": "k"}}}
DECLARED = {"parameters": [{"name": "p"}]}


def parameters(*given: Manifest) -> Fix:
    """Replace the parameters of the instance."""
    return lambda stage, _template, instance: stage.edit(instance, parameters=list(given))


@pytest.mark.parametrize(
    ("spec", "given", "advice", "fix"),
    [
        (DECLARED, [{"name": "q", "value": "1"}], "correct its name", parameters({"name": "p", "value": "1"})),
        (DECLARED, [{"name": "q", "value": "1"}], "or remove it", parameters()),
        (
            {"parameters": [{"name": "p", "required": True}]},
            [],
            "set it in spec.parameters",
            parameters({"name": "p", "value": "1"}),
        ),
        (
            {"parameters": [{"name": "p", "value": "0", "disableOverride": True}]},
            [{"name": "p", "value": "1"}],
            "OverrideNotAllowed",
            parameters(),
        ),
        (DECLARED, [FROM_SOURCE], "set a defaultValue", parameters(FROM_SOURCE | {"defaultValue": "1"})),
        (DECLARED, [FROM_SOURCE], "create it", lambda stage, *_: stage.create(config_map("late", {"k": "1"}, stage.home))),
        (
            {"gotemplate": yaml.safe_dump(config_map("app", annotations={DELETION: "Retain"}))},
            [],
            "set it to Delete or Orphan in the Template",
            lambda stage, template, _: stage.edit(
                template, gotemplate=yaml.safe_dump(config_map("app", annotations={DELETION: "Delete"}))
            ),
        ),
    ],
)
def test_the_advice_to_an_instance_works(
    stage: TemplateStage, spec: Manifest, given: list[Manifest], advice: str, fix: Fix
) -> None:
    """The instance becomes Ready."""
    stage.manager()
    template = stage.v2_template("app", stage.home, **{"gotemplate": TEXT} | spec)
    instance = stage.v2_instance("app", template, stage.home, *given)
    status = str(stage.becomes(instance, lambda live: advice in str(live.get("status")))["status"])
    assert "policy." not in status
    fix(stage, template, instance)
    stage.phase(instance)
