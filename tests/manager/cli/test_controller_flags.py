"""The flags that repeat a setting of the controller."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.policy.published_settings import AFFECTED_KINDS, PublishedSettings
from copyhold.policy.settings import DEFAULTS, FLAGS
from tests.support.api import ref
from tests.support.chart_values import values_flag


@pytest.mark.parametrize("command", ["run", "up", "test", "explain", "plan", "rbac", "render"])
def test_the_default_of_a_flag_is_that_of_its_setting(command: str) -> None:
    with main.commands[command].make_context(command, ["name"] * (command in ("test", "explain"))) as context:
        flags = {name: value for name, value in context.params.items() if name in FLAGS - {"namespace", "impersonation"}}
    assert flags
    assert DEFAULTS.with_flags(**flags) == DEFAULTS


@pytest.mark.parametrize("command", ["run", "up"])
@pytest.mark.parametrize(
    ("entries", "limit"), [([], ("copyhold-accounts/*", "*/copyhold-runner")), (["a/b"], ("a/b",)), (["a/b", "*/*"], ())]
)
def test_impersonation_is_limited_unless_the_flag_allows_all(command: str, entries: list[str], limit: tuple[str, ...]) -> None:
    with main.commands[command].make_context(command, [f"--may-impersonate={each}" for each in entries]) as context:
        assert context.params["impersonation"] == limit


@pytest.mark.parametrize(
    ("name", "allowed", "warns"),
    [("own", [], True), ("copyhold-runner", [], False), ("own", ["shop/own"], False)],
)
def test_plan_warns_of_a_service_account_outside_the_limit(tmp_path: Path, name: str, allowed: list[str], warns: bool) -> None:
    flags = [values_flag(tmp_path, impersonation={"serviceAccounts": allowed})] if allowed else []
    spec = {"serviceAccount": {"name": name}, "resources": [{"targets": [ref("v1", "ConfigMap", "a")]}]}
    parent = ref("copyhold.dev/v1alpha1", "TenantResource", "app", "shop") | {"spec": spec}
    namespace = ref("v1", "Namespace", "shop")
    namespace["metadata"]["labels"] = {"copyhold.dev/tenant": "shop"}
    files = "\n---\n".join(map(json.dumps, (ref("copyhold.dev/v1alpha1", "Tenant", "shop"), namespace, parent)))
    output = CliRunner().invoke(main, ["plan", "-f", "-", *flags], input=files).output
    assert "TenantResource shop/app" in output
    assert ("may not impersonate ServiceAccount shop/own" in output) is warns


def test_each_published_value_is_a_setting() -> None:
    assert (
        PublishedSettings.model_fields.keys() - {"version", "kinds", "leases", "watches_secrets"}
        == AFFECTED_KINDS.keys()
        <= FLAGS
    )
