"""A manual stage and a halt fail closed."""

import pytest

from tests.support.api import eventually
from tests.support.rollouts import CANARY, CHECKED, PRODUCTION, later, running, version
from tests.support.stage import config_map, group
from tests.support.workloads import shows

FIELDS_OF_0_2_0 = ("phase", "wave", "waves", "earlier", "current", "pending", "failures", "appliedAt", "revision")


def other(value):
    """A target that never fails."""
    return config_map("other", {"v": value})


def halt(fleet, manager, *groups):
    """Roll out these groups until they halt."""
    fleet.change(*groups)
    fleet.reaches(wave=1)
    later(manager, minutes=10)
    fleet.reaches(phase="Halted")


@pytest.mark.essential
def test_a_manual_stage_with_a_misspelt_selector_stops_the_namespaces_after_it(stage):
    fleet, _ = running(stage, 3, version("1"), canary=CANARY)
    fleet.change(version("2"), stages=[PRODUCTION | {"selector": {"matchLabels": {"stage": "prdo"}}}])
    shows(stage, fleet.parent, "Progressing", "check its selector; the stage production waits for its promotion")
    assert fleet.values() == "1 1 2"
    fleet.promote()
    fleet.reaches(phase="Complete")
    assert fleet.values() == "2 2 2"


@pytest.mark.e2e
@pytest.mark.parametrize("size", [1, 2], ids=["the first wave", "the last wave"])
def test_a_new_namespace_gets_all_targets_but_the_one_that_halted_the_rollout(stage, size):
    fleet, manager = running(stage, 2, version("1", other("1")), batchSize=size)
    halt(fleet, manager, version("bad", other("2")))
    fleet.spaces.append(stage.namespace("new", fleet.tenant))
    shows(stage, fleet.parent, "RolloutHalted", f"{fleet.spaces[2]} joined during the halt")
    later(manager.restart(), hours=1)
    assert (fleet.values().split()[2], fleet.values("other").split()[2]) == ("-", "2")

    fleet.change(version("3", other("2")))
    fleet.reaches(phase="Complete")
    assert fleet.values() == "3 3 3"


@pytest.mark.e2e
def test_a_halted_target_that_is_named_after_its_namespace_waits_for_the_resume(stage):
    def named(value):
        return group(config_map("{{ namespace.metadata.name }}", {"v": value}), other("1"), policy=CHECKED)

    fleet, manager = running(stage, 2, named("1"), canary=CANARY, batchSize=2)
    halt(fleet, manager, named("bad"))
    new = stage.namespace("new", fleet.tenant)
    fleet.spaces.append(new)
    fleet.reaches(joined=[new])
    assert (fleet.values(new), fleet.values("other")) == ("- - -", "1 1 1")
    fleet.annotate("go")
    eventually(lambda: fleet.values(new) == "- - bad")


def upgrade_with_edit(fleet, manager, *groups):
    """Reduce the status to what release 0.2.0 stored, and edit the parent before the controller starts."""
    manager.stop()
    status = fleet.stage.read(fleet.parent)["status"]
    del status["format"]
    status["rollout"] = {
        key: value for key, value in (status["rollout"] | status["rollout"]["internal"]).items() if key in FIELDS_OF_0_2_0
    }
    for item in status["processedItems"]:
        for key in ("change", "baseline", "resourceGroup"):
            item.pop(key, None)
    patch = [{"op": "replace", "path": "/status", "value": status}]
    fleet.stage.api.json_patch(fleet.parent, patch, subresource="status").expect(200)
    fleet.change(*groups)
    manager.start()


FAILING = {"unhealthy": version("bad"), "refused": group(config_map("app", {"v": "2", "not a key": ""}), policy=CHECKED)}


@pytest.mark.e2e
@pytest.mark.soak(but="unhealthy")
@pytest.mark.parametrize("failure", FAILING)
def test_a_halt_of_release_0_2_0_outlasts_an_unrelated_edit_during_the_upgrade(stage, failure):
    first, second = (group(other(value), policy=CHECKED) for value in "12")
    fleet, manager = running(stage, 2, version("1"), first, batchSize=1)
    halt(fleet, manager, FAILING[failure], first)
    upgrade_with_edit(fleet, manager, FAILING[failure], second)
    shows(stage, fleet.parent, "RolloutHalted", "other changes wait too (ConfigMap other)")
    assert fleet.values("other") == "1 1"

    fleet.change(version("3"), second)
    fleet.reaches(phase="Complete")
    assert (fleet.values(), fleet.values("other")) == ("3 3", "2 2")


@pytest.mark.e2e
@pytest.mark.soak(but="unhealthy-3")
@pytest.mark.parametrize(("failure", "value"), [("unhealthy", "3"), ("refused", "1")])
def test_a_fix_or_a_revert_during_the_upgrade_ends_a_halt_of_release_0_2_0(stage, failure, value):
    fleet, manager = running(stage, 2, version("1"), batchSize=1)
    halt(fleet, manager, FAILING[failure])
    upgrade_with_edit(fleet, manager, version(value))
    fleet.reaches(phase="Complete")
    assert fleet.values() == f"{value} {value}"
