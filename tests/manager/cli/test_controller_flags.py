"""The flags that repeat a setting of the controller."""

import pytest
from click.testing import CliRunner

from manager.cli.commands import main
from manager.cli.plan_sources import PlanSources
from policy.plan.writing.target_limit import MAX_TENANT_TARGETS
from policy.published_settings import AFFECTED_KINDS


@pytest.mark.parametrize("command", ["explain", "plan", "rbac", "render"])
def test_the_flags_are_in_the_second_section_of_the_help(command: str) -> None:
    first, second = CliRunner().invoke(main, [command, "--help"]).output.split("Advanced options:")
    assert "--context NAME" in first
    assert "--default-service-account" not in first
    assert "--default-service-account" in second


def test_a_flag_of_plan_can_override_each_setting() -> None:
    options = {each.name: each for each in main.commands["plan"].params}
    for name in {*AFFECTED_KINDS, "namespace", "families"} - {"permit_keep_for"}:  # no plan depends on the retention
        assert options[name].type.name != "boolean" or options[name].secondary_opts


def test_the_default_target_limit_is_that_of_the_controller() -> None:
    assert PlanSources().max_tenant_targets == MAX_TENANT_TARGETS
