"""`spec.rollout.revert`, and the history of changes."""

import json

import pytest
from click.testing import CliRunner

from copyhold.apis.meta import PAUSE_ROLLOUT
from copyhold.manager.cli.commands import main
from tests.support.api import eventually, ref
from tests.support.rollouts import CANARY, PRODUCTION, copy_of, later, running, version
from tests.support.stage import RBAC, config_map, group
from tests.support.workloads import shows

BAD_IN_PRODUCTION = "{{ 'bad' if namespace.metadata.labels.stage == 'prod' else 'new' }}"
OLD = config_map("old", {"v": "1"})
NEW = config_map("new", {"v": "1"})
SHARED = ref(f"{RBAC}/v1", "ClusterRole", "{{ tenant.metadata.name }}")


def gated(stage, *groups, revert="Immediate"):
    """Two namespaces in production, which needs a promotion from now on, and the canary."""
    fleet, manager = running(stage, 3, *groups, canary=CANARY, batchSize=1)
    fleet.change(*groups, stages=[PRODUCTION], revert=revert)
    stage.ready(fleet.parent)
    return fleet, manager


def halt_in_production(fleet, manager):
    """Promote the change, and let it fail in the first namespace."""
    fleet.promote()
    eventually(lambda: "failures" in (now := fleet.reaches(wave=2)) or "unhealthy" in now["internal"])  # the timeout starts here
    later(manager, minutes=10)
    fleet.reaches(phase="Halted", failures=fleet.spaces[:1])


def test_a_revert_repairs_production_without_a_promotion(stage):
    fleet, manager = gated(stage, version("1", OLD))
    fleet.change(version(BAD_IN_PRODUCTION, NEW))
    halt_in_production(fleet, manager)
    assert list(map(fleet.values, ("app", "old", "new"))) == ["bad 1 new", "1 1 -", "1 - 1"]

    manager.stop()
    fleet.change(version("1", OLD), interval="1h")
    manager.start()
    status = shows(stage, fleet.parent, "Succeeded")
    assert list(map(fleet.values, ("app", "old", "new"))) == ["1 1 1", "1 1 1", "- - -"]
    assert status["rollout"]["waves"] == 1
    assert "rosters" not in status["rollout"]["internal"]
    assert not any("baseline" in item for item in status["processedItems"])


@pytest.mark.e2e
def test_a_revert_waits_by_default_and_during_a_pause(stage):
    fleet, manager = gated(stage, version("1"), revert=None)
    fleet.change(version(BAD_IN_PRODUCTION))
    halt_in_production(fleet, manager)
    fleet.change(version("1"))
    fleet.reaches(waitingFor="Promotion")

    fleet.annotate("true", PAUSE_ROLLOUT)
    fleet.change(version("1"), revert="Immediate")
    fleet.reaches(waitingFor="Resume", reverting=fleet.spaces[:1])
    assert fleet.values() == "bad 1 1"
    fleet.annotate(None, PAUSE_ROLLOUT)
    fleet.reaches(phase="Complete")
    assert fleet.values() == "1 1 1"


@pytest.mark.e2e
@pytest.mark.usefixtures("small_batches")
def test_the_rest_of_a_partly_reverted_change_waits_for_its_promotion(stage, monkeypatch):
    monkeypatch.setattr("copyhold.policy.state.layout.INLINE", 1)
    fleet, manager = gated(stage, version("1"))
    fleet.change(version(BAD_IN_PRODUCTION, NEW))
    halt_in_production(fleet, manager)
    manager.restart()
    fleet.change(version("1", NEW))
    fleet.reaches(waitingFor="Promotion", pending=fleet.spaces[1:2])
    assert (fleet.values(), fleet.values("new")) == ("1 1 1", "1 - 1")


@pytest.mark.soak
@pytest.mark.parametrize(
    "edit",
    [[version("1", OLD, NEW)], [version("1")], [version("2", OLD)], [version("1", OLD), group(SHARED)]],
    ids=["a new target", "a removal", "another value", "a shared target"],
)
def test_no_other_change_skips_the_promotion_together_with_a_revert(stage, edit):
    fleet, manager = gated(stage, version("1", OLD))
    fleet.change(version(BAD_IN_PRODUCTION, OLD))
    halt_in_production(fleet, manager)
    fleet.change(*edit)
    fleet.reaches(waitingFor="Promotion")
    assert fleet.values().startswith("bad 1")


@pytest.mark.e2e
def test_immediate_groups_and_false_conditions_do_not_delay_a_revert(stage):
    def others(value):
        token = group(config_map("token", {"v": value}), policy={"rollout": "Immediate"})
        return token, group(config_map("once", {"v": value}), policy={"condition": "object == null"})

    fleet, manager = gated(stage, version("1"), *others("1"))
    fleet.change(version(BAD_IN_PRODUCTION), *others("2"))
    halt_in_production(fleet, manager)
    fleet.spaces.append(stage.namespace("new", fleet.tenant, stage="prod"))
    fleet.reaches(joined=fleet.spaces[3:])
    fleet.change(version("1"), *others("3"))
    fleet.reaches(phase="Complete")
    assert list(map(fleet.values, ("app", "token", "once"))) == ["1 1 1 1", "3 3 3 3", "1 1 1 2"]


def join_at_the_gate(fleet):
    """A new namespace in production gets version 2 at once."""
    fleet.reaches(waitingFor="Promotion")
    fleet.spaces.append(fleet.stage.namespace("new", fleet.tenant, stage="prod", late="yes"))
    eventually(lambda: fleet.values().endswith(" 2"))
    fleet.reaches(total=4)


@pytest.mark.e2e
@pytest.mark.soak(but="with the canary")
@pytest.mark.parametrize(
    "change",
    [version("2", NEW), version("{{ '2' if namespace.metadata.labels.stage == 'prod' else '1' }}", OLD)],
    ids=["with the canary", "alone"],
)
def test_a_namespace_that_joined_at_a_gate_follows_the_revert(stage, change):
    fleet, manager = gated(stage, version("1", OLD))
    fleet.change(change)
    join_at_the_gate(fleet)
    manager.restart()
    fleet.change(version("1", OLD))
    fleet.reaches(phase="Complete")
    assert list(map(fleet.values, ("app", "old", "new"))) == ["1 1 1 1", "1 1 1 1", "- - - -"]


@pytest.mark.e2e
@pytest.mark.soak(but="another value")
@pytest.mark.parametrize(
    "edit",
    [[version("3", OLD)], [version("1")], [version("1", OLD), group(NEW, namespaceSelector={"matchLabels": {"late": "yes"}})]],
    ids=["another value", "a removal", "a group of its own"],
)
def test_a_namespace_that_joined_at_a_gate_waits_for_any_other_change(stage, edit):
    fleet, _ = gated(stage, version("1", OLD))
    fleet.change(version("2", OLD))
    join_at_the_gate(fleet)
    fleet.change(*edit)
    assert fleet.spaces[3] in fleet.reaches(waitingFor="Promotion")["pending"]
    assert fleet.values().endswith(" 2")


@pytest.mark.e2e
def test_the_revert_of_a_refused_change_needs_no_promotion(stage):
    def immutable(value):
        return group(config_map("app", {"v": value}) | {"immutable": True}, policy={"recreate": True})

    fleet, manager = gated(stage, immutable("1"))
    stage.create(config_map("new", {"v": "mine"}, fleet.spaces[0]))
    fleet.change(immutable("2"), group(NEW))
    halt_in_production(fleet, manager)
    eventually(lambda: fleet.values() == "2 1 2")
    fleet.change(immutable("1"))
    fleet.reaches(phase="Complete")
    assert (fleet.values(), fleet.values("new")) == ("1 1 1", "mine - -")


@pytest.mark.e2e
def test_the_history_lists_a_halt_and_the_revert_of_its_source(stage, server, tmp_path):
    def history(*flags):
        kubeconfig = str(server.kubeconfig(tmp_path / "kubeconfig"))
        return CliRunner().invoke(main, ["rollout", "history", stage.name("app"), *flags, "--kubeconfig", kubeconfig])

    source = config_map("app", {"v": "1"}, stage.home)
    stage.create(source)
    ready = "object.data.v == '1' || object.metadata.namespace.contains('n02')"
    fleet, manager = gated(stage, copy_of(source) | {"policy": {"readyExpr": ready}})
    stage.api.merge_patch(source, {"data": {"v": "2"}}).expect(200)
    halt_in_production(fleet, manager)
    manager.stop()
    stage.api.merge_patch(source, {"data": {"v": "1"}}).expect(200)
    manager.start()
    fleet.reaches(phase="Complete")
    assert fleet.values() == "1 1 1"

    cause = f"source changed: configmaps {stage.home}/app"
    entries = json.loads(history("-o", "json").stdout)["history"]
    found = [(entry["cause"], entry["result"], entry["updated"], entry["failed"]) for entry in entries]
    assert found == [("first rollout", "Complete", 3, 0), (cause, "Halted", 1, 1), (cause, "Complete", 3, 0)]
    assert history().stdout.splitlines()[2].split(maxsplit=6)[3:] == ["Halted", "1/3", "1", cause]

    stage.edit(fleet.parent, rollout=None)
    refused = history()
    assert (refused.exit_code, "has no spec.rollout" in refused.stderr) == (1, True)
