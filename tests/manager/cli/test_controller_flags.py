"""The flags that repeat a setting of the controller."""

import pytest
from click.testing import CliRunner

from manager.cli.commands import main
from policy.published_settings import AFFECTED_KINDS, PublishedSettings
from policy.settings import DEFAULTS, FLAGS


@pytest.mark.parametrize("command", ["explain", "plan", "rbac", "render"])
def test_the_flags_are_in_the_second_section_of_the_help(command: str) -> None:
    first, second = CliRunner().invoke(main, [command, "--help"]).output.split("Advanced options:")
    assert "--context NAME" in first
    assert "--default-service-account" not in first
    assert "--default-service-account" in second


def test_a_flag_of_plan_can_override_each_setting() -> None:
    options = {each.name: each for each in main.commands["plan"].params}
    for name in {*AFFECTED_KINDS, "namespace", "families"} - {"permit_keep_for", "impersonation"}:  # no plan depends on these
        assert options[name].type.name != "boolean" or options[name].secondary_opts


@pytest.mark.parametrize("command", ["run", "up", "test", "explain", "plan", "rbac", "render"])
def test_the_default_of_a_flag_is_that_of_its_setting(command: str) -> None:
    with main.commands[command].make_context(command, ["name"] * (command in ("test", "explain"))) as context:
        flags = {name: value for name, value in context.params.items() if name in FLAGS - {"namespace"}}
    assert flags
    assert DEFAULTS.with_flags(**flags) == DEFAULTS


def test_each_published_value_is_a_setting() -> None:
    assert (
        PublishedSettings.model_fields.keys() - {"version", "kinds", "leases", "watches_secrets"}
        == AFFECTED_KINDS.keys()
        <= FLAGS
    )
