"""`copyhold rollout status`, and the waves in `copyhold plan`."""

import json

import pytest
from click.testing import CliRunner

from apis.copyhold.globaltenantresource import KIND
from apis.kind import Parent
from apis.meta import RESUME_ROLLOUT
from manager.cli.commands import main
from manager.cli.rollout_status import outcome
from tests.support.rollouts import Rollouts, later, version
from tests.support.workloads import shows


@pytest.fixture
def run(server, tmp_path):
    """Runs a command against the test's server."""
    return lambda *words: CliRunner().invoke(main, [*words, "--kubeconfig", str(server.kubeconfig(tmp_path / "kubeconfig"))])


def test_the_commands_follow_a_rollout(stage, run):
    """It completes, is still running at the timeout, and halts."""
    fleet, manager, name = Rollouts(stage, 3), stage.manager(), stage.name("app")
    fleet.create(version("1"), batchSize=2, interval="100ms")
    done = run("rollout", "status", name)
    assert (done.exit_code, done.stdout.splitlines()[-1]) == (0, "[####################] 3/3 updated: reconciled 3 targets")

    fleet.change(version("bad"))
    shows(stage, fleet.parent, "Progressing", "waiting for 2 targets")
    slow = run("rollout", "status", f"gtr/{name}", "--timeout", "50ms")
    assert (slow.exit_code, "raise --timeout" in slow.stderr) == (1, True)

    later(manager, minutes=10)
    halted = run("rollout", "status", name)
    assert (halted.exit_code, "0/3 updated, 2 failed: rollout halted in wave 1 of 2" in halted.stdout) == (1, True)
    (planned,) = json.loads(run("plan", f"gtr/{name}", "-o", "json").stdout)["parents"]
    assert planned["waves"] == [{"wave": 1, "units": fleet.spaces[:2]}, {"wave": 2, "units": fleet.spaces[2:]}]
    assert "halted" in planned["notes"][0]

    assert f"TenantResource shop/{name} does not exist" in run("rollout", "status", name, "-n", "shop").stderr
    assert run("rollout", "status", "deployment/web").exit_code == 2


@pytest.mark.parametrize(
    ("ready", "phase", "other", "code"),
    [
        ("True Succeeded", "Complete", {"metadata": {"generation": 2}}, None),
        ("True Succeeded", "Complete", {"spec": {"cordoned": True}}, 1),
        ("False Failed", "Progressing", {}, None),
        ("False Failed", "Complete", {}, 1),
        ("False Invalid", "Progressing", {}, 1),
        ("False DependencyNotReady", "Complete", {}, None),
        ("False RolloutHalted", "Halted", {"metadata": {"generation": 1, "annotations": {RESUME_ROLLOUT: "now"}}}, None),
    ],
)
def test_the_status_decides_whether_the_command_ends(ready, phase, other, code):
    """It goes on while the controller has not seen an edit, and while failures are within `maxFailures`."""
    condition = dict(zip(("status", "reason"), ready.split(), strict=True), type="Ready", message="")
    status = {"observedGeneration": 1, "conditions": [condition], "rollout": {"phase": phase}}
    manifest = {"metadata": {"generation": 1}, "status": status} | other
    assert outcome(Parent(KIND, manifest | {"metadata": manifest["metadata"] | {"name": "app"}}))[0] == code
