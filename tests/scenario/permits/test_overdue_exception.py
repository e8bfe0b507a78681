"""An administrator can restore the value of an exception while the controller is down."""

import re

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.scenario.permits.actions import given
from tests.support.permit.exceptions import Baseline
from tests.support.permit.follow_ups import ends


@pytest.mark.e2e
@pytest.mark.essential
def test_the_refusal_names_a_command_that_works_without_the_controller(permits, server, tmp_path):
    it, stage = Baseline(permits), permits.stage
    permit = given(permits, it.offer("both", pods="50", services="9"))
    it.reports("Overridden")
    it.manager.stop()
    permits.webhook.stop()
    try:
        restore = {"spec": {"hard": {"pods": "10"}}}
        refusal = stage.api.merge_patch(it.quota, restore).message
        [command] = re.findall(r"If the controller is down, [^`]*`copyhold ([^`]+)`", refusal)
        result = CliRunner().invoke(main, [*command.split(), "--yes", f"--kubeconfig={server.kubeconfig(tmp_path / 'config')}"])
        assert result.exit_code == 0, result.output
        assert stage.read(it.quota)["spec"] == restore["spec"]
    finally:
        permits.webhook.start()

    manager = stage.stopped_manager(permits=True, patience=0)
    manager.clock.forward(hours=2)
    stage.stack.enter_context(manager)
    ends(permits, permit)
    manager.idle()
    it.reports("Succeeded")
    it.has(pods="10")
    assert "is protected by GlobalTenantResource" in stage.api.merge_patch(it.quota, {"spec": {"hard": {"pods": "9"}}}).message
