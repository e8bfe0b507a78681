"""A finding has what failed, the cause and the remedy as separate parts."""

from datetime import UTC, datetime

import pytest
import yaml

from copyhold.apis.advice import advised
from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import RESUME_ROLLOUT
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.findings.parents import parent_findings
from copyhold.policy.report.failure_parts import Failure
from tests.scenario.removal.manifests import CONFIRM, claim
from tests.support.api import eventually
from tests.support.rollouts import CANARY, Rollouts, running, version
from tests.support.scenario.withdrawn import withdrawn
from tests.support.stage import config_map, group

UNMANAGED = "the object exists and is not managed by this parent"
ADOPT = "set policy.creation: Merge to adopt it, and policy.force: true to overwrite its values"


def parts(stage, parent, reason):
    def read():
        found = {each.reason: each.failures for each in parent_findings(Parent(KIND, stage.read(parent)), datetime.now(UTC))}
        assert found.get(reason), found
        return found[reason]

    return eventually(read)


def create(stage, *groups, **spec):
    return stage.global_resource("app", *groups, tenantSelector={"matchLabels": {"of": stage.mark}}, **spec)


@pytest.mark.parametrize(
    ("message", "remedies", "expected"),
    [
        ("it fails: do this", ["do this"], ("it fails", "do this")),
        ("it fails: first do this", ["do this", "first do this"], ("it fails", "first do this")),
        ("it fails: do this", [""], ("it fails: do this", "")),
        ("the content is withheld", ["quote the content"], ("the content is withheld", "")),
    ],
)
def test_only_a_remedy_that_ends_the_message_is_separated(message, remedies, expected):
    assert Failure.of("what", "", message, remedies)[2:] == expected


def test_a_problem_has_a_built_in_string_as_its_message():
    problem = Blocked(Reason.FOREIGN, advised("it fails", "do this"))
    longer = problem.reworded(advised("it fails again", "do that"))
    assert yaml.safe_load(yaml.safe_dump([str(problem), *problem.args, str(longer)]))[1:] == [str(problem), str(longer)]
    assert (problem.remedy, longer.remedy) == ("do this", "do that")


@pytest.mark.essential
def test_targets_with_one_cause_are_one_failure_until_they_are_fixed(stage):
    manager, spaces = stage.manager(), Rollouts(stage, 2).spaces
    taken = [stage.create(config_map("x", namespace=space)) for space in spaces]
    stage.ready(parent := create(stage, group(config_map("x"))), "False")
    expected = (Failure(f"Failed to apply ConfigMap {spaces[0]}/x and 1 other target", "Foreign", UNMANAGED, ADOPT),)
    assert parts(stage, parent, "Failed") == expected

    manager.stop()
    manager.start()
    stage.nudge(parent)
    manager.idle()
    assert parts(stage, parent, "Failed") == expected
    for each in taken:
        stage.delete(each)
    stage.ready(parent)
    assert "failures" not in stage.read(parent)["status"]


@pytest.mark.e2e
def test_a_missing_source_a_template_and_a_blocked_parent_have_parts(stage):
    stage.manager()
    (space,) = Rollouts(stage, 1).spaces
    source = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "x", "optional": False}
    parent = create(stage, group(namespacedItems=[source]))
    (failure,) = parts(stage, parent, "Failed")
    assert (failure.what, failure.remedy[:9]) == (f"Failed to render for namespace {space}", "create it")
    assert failure.cause.endswith(f"ConfigMap {stage.home}/x does not exist")

    stage.ready(stage.edit(parent, resources=[group(config_map("x", {"v": "{{ tenant.spec.absent }}"}))]), "False")
    (failure,) = parts(stage, parent, "Failed")
    assert failure.cause.endswith("`tenant.spec.absent` is not defined")
    assert failure.remedy == "if it is optional, use `is defined` or `default`"

    stage.edit(parent, dependsOn=[{"name": "absent"}])
    (failure,) = parts(stage, parent, "DependencyNotReady")
    assert failure[2:] == ("spec.dependsOn: absent does not exist", "create it, or remove the entry")


@pytest.mark.e2e
def test_a_halt_names_its_wave_and_its_target_and_no_annotation(stage):
    fleet, _ = running(stage, 2, version("1"), canary=CANARY)
    stage.create(config_map("taken", namespace=fleet.spaces[1]))
    fleet.change(version("2", config_map("taken")))
    halt, target = parts(stage, fleet.parent, "RolloutHalted")
    assert halt.what == "The rollout has halted in wave 1 of 2"
    assert halt.remedy == "correct or revert the change, or resume the rollout"
    assert target == Failure(f"Failed to apply ConfigMap {fleet.spaces[1]}/taken", "Foreign", UNMANAGED, ADOPT)
    assert RESUME_ROLLOUT in stage.condition(fleet.parent)["message"]


@pytest.mark.e2e
@pytest.mark.parametrize(("count", "policy"), [(0, CONFIRM), (11, {})], ids=["policy", "budget"])
def test_a_confirmation_names_no_annotation(stage, count, policy):
    others = (config_map(f"c{at}", namespace=stage.home) for at in range(count))
    parent = withdrawn(stage, *others, claim(namespace=stage.home), policy=policy)
    (failure,) = parts(stage, parent, "PruneBlocked")
    assert failure.what.endswith("needs a confirmation")
    assert ("confirmDeletion" if policy else "more than the budget") in failure.cause
    assert "annotate" not in str(failure)
