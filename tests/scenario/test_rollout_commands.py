"""The commands of `copyhold rollout`, and the waves in `copyhold plan`."""

import json
import re

import pytest
from click.testing import CliRunner

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import PAUSE_ROLLOUT, RESUME_ROLLOUT
from copyhold.apis.problems import Blocked, Gone
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.rollout.status import outcome
from copyhold.manager.cli.rollout.steer import caught_up, perform
from copyhold.manager.cli.shared.connection import connect
from copyhold.policy.rollout.steering import pause, promote
from tests.support.rollouts import Rollouts, later, version
from tests.support.timeouts import scaled
from tests.support.workloads import shows


@pytest.fixture
def run(server, tmp_path):
    """Runs a command against the test's server."""
    return lambda *words: CliRunner().invoke(main, [*words, "--kubeconfig", str(server.kubeconfig(tmp_path / "kubeconfig"))])


@pytest.mark.soak
def test_the_commands_follow_a_rollout(stage, run):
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


@pytest.mark.e2e
def test_the_commands_steer_a_rollout(stage, run):
    fleet, manager, name = Rollouts(stage, 3), stage.manager(), stage.name("app")

    def says(words: str, code: int, text: str) -> str:
        result = run("rollout", *words.split(), name)
        assert (result.exit_code, text in result.output) == (code, True), result.output
        return result.output

    staging = {"name": "staging", "selector": {"matchLabels": {"stage": "dev"}}}
    production = {"name": "production", "selector": {"matchLabels": {"stage": "prod"}}, "promotion": "Manual"}
    fleet.create(version("1"), stages=[staging, production], batchSize=1, interval="1h")
    shows(stage, fleet.parent, "Progressing", "spec.rollout.interval")
    says("pause", 0, "2 namespaces will wait, starting with the stage production")
    says("promote", 1, "is paused")
    change = re.findall(r"^change (\w+)$", says("status --timeout 50ms", 1, "is paused"), re.MULTILINE)[0]
    says("resume", 0, "ended the pause")
    says("promote", 0, "the stage production waits for its promotion")
    says("promote --change other", 1, f"the present change is {change}")
    assert fleet.values() == "- - 1"
    says(f"promote --change {change}", 0, "1 namespace of the stage production")
    says("promote --full", 0, "fully promoted")
    says("status", 0, "3/3 updated")

    fleet.change(version("bad"))
    says("promote", 1, "not healthy yet")
    later(manager, minutes=10)
    says("promote --full", 1, "is halted")
    says("pause", 0, "also halted")
    says("resume", 0, "the halt remains")
    says("resume", 0, f"1 failed namespace ({fleet.spaces[2]})")
    says("pause", 0, "paused")
    fleet.change(version("2"))
    says("promote --full", 0, "the pause remains")
    says("status", 0, "3/3 updated")
    assert fleet.values() == "2 2 2"

    manager.stop()
    says("resume", 0, "no wave is waiting")
    fleet.change(version("3"))
    says("promote --timeout 50ms", 1, "has not observed")
    says("pause --timeout 50ms", 1, "is set and will take effect")
    manager.start()
    shows(stage, fleet.parent, "Progressing", "is paused")
    assert fleet.values() == "2 2 2"


async def test_a_command_does_not_annotate_another_parent_of_the_same_name(stage, server, tmp_path):
    """The UID is a precondition of the patch."""
    stored = Rollouts(stage, 1).create(version("1"))
    earlier = Parent(KIND, stored | {"metadata": stored["metadata"] | {"uid": "earlier"}})
    async with connect(str(server.kubeconfig(tmp_path / "kubeconfig")), None) as cluster:
        with pytest.raises(Gone, match="was deleted or replaced"):
            await perform(cluster, earlier, pause(earlier), 0)
    assert not Parent(KIND, stage.read(stored)).annotations


async def test_a_promotion_of_an_earlier_change_fails_and_a_revert_can_skip_the_waves(stage, server, tmp_path):
    """The change is replaced between the command's read and its patch."""
    fleet, manager = Rollouts(stage, 3), stage.manager()
    fleet.create(version("1"), batchSize=1, interval="1h")
    shows(stage, fleet.parent, "Progressing", "spec.rollout.interval")
    seen = Parent(KIND, stage.read(fleet.parent))
    fleet.change(version("bad"))
    async with connect(str(server.kubeconfig(tmp_path / "kubeconfig")), None) as cluster:
        with pytest.raises(Blocked, match="nothing was promoted"):
            await perform(cluster, seen, promote(seen, full=True), scaled(20))
        later(manager, minutes=10)
        shows(stage, fleet.parent, "RolloutHalted")
        assert fleet.values() == "bad - -"
        fleet.change(version("1"))
        reverted = await caught_up(cluster, Parent(KIND, stage.read(fleet.parent)), scaled(20))
        assert await perform(cluster, reverted, promote(reverted, full=True), scaled(20)) == 0
    stage.ready(fleet.parent)
    assert fleet.values() == "1 1 1"


@pytest.mark.parametrize(
    ("rollout", "annotations", "line"),
    [
        ({"stage": "staging"}, {}, "0/2 updated, stage staging: the cause"),
        ({"stage": "canary"}, {}, "0/2 updated, stage canary: the cause"),
        ({}, {}, "0/2 updated: the cause"),
        ({"waitingFor": "Resume"}, {PAUSE_ROLLOUT: "true"}, "0/2 updated: the cause"),
        ({"waitingFor": "Resume"}, {}, "waiting for the controller to observe the change"),
        ({"waitingFor": "Interval"}, {PAUSE_ROLLOUT: "true"}, "waiting for the controller to observe the change"),
    ],
)
def test_the_status_shows_the_stage_and_no_outdated_state(rollout, annotations, line):
    condition = {"type": "Ready", "status": "False", "reason": "Failed", "message": "the cause"}
    progress = {"phase": "Progressing", "wave": 1, "total": 2, "pending": ["b"]} | rollout
    manifest = {
        "metadata": {"name": "app", "generation": 1, "annotations": annotations},
        "spec": {"rollout": {"stages": [{"name": "staging"}]}},
        "status": {"observedGeneration": 1, "conditions": [condition], "rollout": progress},
    }
    code, shown = outcome(Parent(KIND, manifest))
    assert (code, shown.split("] ")[-1]) == (None, line)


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
    condition = dict(zip(("status", "reason"), ready.split(), strict=True), type="Ready", message="")
    status = {"observedGeneration": 1, "conditions": [condition], "rollout": {"phase": phase}}
    manifest = {"metadata": {"generation": 1}, "status": status} | other
    assert outcome(Parent(KIND, manifest | {"metadata": manifest["metadata"] | {"name": "app"}}))[0] == code


@pytest.mark.e2e
def test_the_command_in_the_status_promotes_a_tenant_resource(stage, run):
    fleet = Rollouts(stage, 2)
    stage.service_account("default", fleet.spaces[0], cluster_admin=True)
    stage.manager()
    stages = [{"name": "canary", "selector": {"matchLabels": {"stage": "dev"}}, "promotion": "Manual"}]
    parent = stage.tenant_resource("app", fleet.spaces[0], version("1"), rollout={"stages": stages, "interval": "1h"})
    shows(stage, parent, "Progressing", "before wave 1 of 2; the stage canary waits for its promotion")
    assert fleet.values() == "- -"
    command = re.findall(r"`copyhold (.*)`", stage.condition(parent)["message"])[0]
    assert run(*command.split()).exit_code == 0
    shows(stage, parent, "Progressing", "wave 1 of 2 (stage canary); waiting for spec.rollout.interval")
    assert fleet.values() == "- 1"
