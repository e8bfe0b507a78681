"""What `copyhold rollout promote`, `pause` and `resume` do in each state of a parent."""

from functools import partial

import pytest

from copyhold.apis.copyhold import globaltenantresource, tenantresource
from copyhold.apis.kind import Parent
from copyhold.apis.meta import PAUSE_ROLLOUT, PROMOTE_ROLLOUT, RESUME_ROLLOUT
from copyhold.apis.problems import Blocked
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.steering import is_current, pause, promote, promotion_result, resume
from tests.policy.rollout.world import edited

COMPLETE = edited(Progress(), rendered="c1")
RUNNING = edited(COMPLETE, phase=Phase.PROGRESSING, wave=1, current=frozenset("a"), pending=frozenset("bcd"))
HEALTH, STATUS, INTERVAL, STAGE, PAUSED = (
    edited(RUNNING, waiting_for=what, stage="staging", next_stage="production")
    for what in ("Health", "Status", "Interval", "Promotion", "Resume")
)
LAST = edited(HEALTH, pending=frozenset())
HALTED = edited(RUNNING, phase=Phase.HALTED, failures=frozenset("az"), accepted=frozenset("z"))
PAUSE = {PAUSE_ROLLOUT: "true"}
full = partial(promote, full=True)


def parent(progress, annotations=None, *, ready="Unknown Progressing", spec=None, **metadata) -> Parent:
    """A parent whose controller has observed the generation 1."""
    condition = dict(zip(("status", "reason"), ready.split(), strict=True), type="Ready", message="the cause")
    status = {"observedGeneration": 1, "conditions": [condition], "rollout": progress.stored()}
    metadata = {"name": "app", "generation": 1, "annotations": annotations or {}} | metadata
    kind = tenantresource.KIND if "namespace" in metadata else globaltenantresource.KIND
    return Parent(kind, {"metadata": metadata, "spec": {"rollout": {}} if spec is None else spec, "status": status})


CORDONED = partial(parent, spec={"rollout": {}, "cordoned": True})
BLOCKED = partial(parent, ready="False DependencyNotReady")


@pytest.mark.parametrize(
    ("command", "state", "annotations", "says"),
    [
        (promote, parent(STAGE), {PROMOTE_ROLLOUT: STAGE.promotion}, "promoted the change c1"),
        (promote, parent(STAGE, ready="False Failed"), {PROMOTE_ROLLOUT: STAGE.promotion}, "promoted"),
        (promote, parent(INTERVAL), {PROMOTE_ROLLOUT: INTERVAL.promotion}, "ended the interval"),
        (promote, parent(STAGE, {PROMOTE_ROLLOUT: STAGE.full_promotion}), {PROMOTE_ROLLOUT: STAGE.full_promotion}, "fully"),
        (partial(promote, change="c1"), parent(STAGE), {PROMOTE_ROLLOUT: STAGE.promotion}, "promoted"),
        (full, parent(HEALTH), {PROMOTE_ROLLOUT: HEALTH.full_promotion}, "fully promoted"),
        (full, parent(PAUSED, PAUSE), {PROMOTE_ROLLOUT: PAUSED.full_promotion}, "fully promoted"),
        (full, parent(COMPLETE), {}, "nothing to promote"),
        (full, parent(LAST), {}, "nothing to promote"),
        (pause, parent(HEALTH), PAUSE, "paused: 3 namespaces will wait, starting with the stage production"),
        (pause, parent(HEALTH, spec={"rollout": {}, "scope": "Tenant"}), PAUSE, "3 tenants"),
        (pause, parent(HEALTH, {PAUSE_ROLLOUT: "false"}), PAUSE, "paused"),
        (pause, parent(COMPLETE), PAUSE, "the next change starts no wave"),
        (pause, parent(HALTED), PAUSE, "also halted"),
        (pause, CORDONED(HEALTH), PAUSE, "spec.cordoned"),
        (pause, BLOCKED(HEALTH), PAUSE, "the cause"),
        (pause, parent(PAUSED, PAUSE), {}, "already paused"),
        (resume, parent(PAUSED, PAUSE), {PAUSE_ROLLOUT: None}, "ended the pause"),
        (resume, parent(PAUSED, PAUSE, generation=2), {PAUSE_ROLLOUT: None}, "ended the pause"),
        (resume, CORDONED(PAUSED, PAUSE), {PAUSE_ROLLOUT: None}, "spec.cordoned"),
        (resume, parent(HALTED, PAUSE), {PAUSE_ROLLOUT: None}, "the halt remains: a second `copyhold rollout resume app`"),
        (resume, parent(HALTED), {RESUME_ROLLOUT: HALTED.resume_token}, "in spite of 1 failed namespace (a)"),
        (partial(resume, change="c1"), parent(HALTED), {RESUME_ROLLOUT: HALTED.resume_token}, "resumed"),
        (partial(resume, change="c1"), parent(PAUSED, PAUSE), {PAUSE_ROLLOUT: None}, "ended the pause"),
        (resume, parent(COMPLETE), {}, "neither paused nor halted"),
        (resume, parent(STAGE), {}, "run `copyhold rollout promote app`"),
    ],
)
def test_a_command_changes_only_its_annotation(command, state, annotations, says):
    action = command(state)
    assert action.annotations == annotations
    assert says in action.message


@pytest.mark.parametrize(
    ("commands", "state", "says"),
    [
        ((promote, full, pause, resume), parent(COMPLETE, spec={}), "has no spec.rollout"),
        ((promote, full, pause, resume), parent(STAGE, deletionTimestamp="2026-01-01T00:00:00Z"), "is being deleted"),
        ((promote, full, resume), CORDONED(HALTED), "set spec.cordoned to false"),
        ((promote, full, resume), BLOCKED(STAGE), "is blocked.*the cause"),
        ((promote, full, resume), BLOCKED(HALTED, generation=2), "has not observed"),
        ((promote, full), parent(HALTED, ready="False RolloutHalted"), "is halted.*`copyhold rollout resume app`"),
        ((promote,), parent(PAUSED, PAUSE, namespace="shop"), "is paused.*`copyhold rollout resume app -n shop`"),
        ((promote,), parent(STAGE, PAUSE), "is paused"),
        ((promote,), parent(PAUSED), "has not observed"),
        ((promote,), parent(HEALTH), "not healthy yet.*--full"),
        ((promote,), parent(STATUS), "not healthy yet"),
        ((promote,), parent(LAST), "nothing to promote"),
        ((promote,), parent(COMPLETE), "is complete"),
        ((partial(promote, change="c0"), partial(full, change="")), parent(STAGE), "the present change is c1"),
        ((partial(full, change="c0"),), parent(COMPLETE), "the present change is c1"),
        ((partial(resume, change="c0"),), parent(HALTED), "nothing was resumed: the present change is c1"),
        ((partial(resume, change="c0"),), parent(PAUSED, PAUSE), "nothing was resumed: the present change is c1"),
        ((partial(resume, change="c1"),), parent(PAUSED, PAUSE, generation=2), "has not observed"),
    ],
)
def test_a_command_that_cannot_act_names_the_remedy(commands, state, says):
    for command in commands:
        with pytest.raises(Blocked, match=says):
            command(state)


@pytest.mark.parametrize(
    ("state", "current"),
    [
        (parent(STAGE), True),
        (parent(STAGE, generation=2), False),
        (parent(STAGE, PAUSE), False),
        (parent(PAUSED), False),
        (parent(edited(RUNNING, wave=0)), False),
        (parent(PAUSED, PAUSE), True),
        (parent(LAST, PAUSE), True),
        (parent(HALTED, PAUSE), True),
        (parent(HALTED, {RESUME_ROLLOUT: "now"}), False),
        (parent(STAGE, {PROMOTE_ROLLOUT: STAGE.promotion}), False),
        (parent(STAGE, {PROMOTE_ROLLOUT: "old"}), True),
        (BLOCKED(STAGE, PAUSE), True),
        (CORDONED(STAGE, PAUSE), True),
    ],
)
def test_the_status_is_current_when_no_request_awaits_an_answer(state, current):
    assert is_current(state) is current


NEXT = edited(HEALTH, wave=2, stage="production", current=frozenset("b"), pending=frozenset("cd"))


@pytest.mark.parametrize(
    ("before", "after", "says"),
    [
        (STAGE, NEXT, "wave 2 starts with 1 namespace of the stage production, and 2 more will follow"),
        (INTERVAL, edited(NEXT, stage="", pending=frozenset()), "wave 2 starts with 1 namespace"),
        (INTERVAL, STAGE, "the stage production waits for its promotion: run `copyhold rollout promote app`"),
        (STAGE, HEALTH, "the next wave starts when the earlier ones are healthy"),
    ],
)
def test_a_promotion_reports_what_starts(before, after, says):
    assert promotion_result(parent(before), parent(after), before.promotion) == says


@pytest.mark.parametrize(
    ("before", "after", "says"),
    [
        (STAGE, edited(STAGE, rendered="c2"), "nothing was promoted.*from c1 to c2"),
        (edited(STAGE, rendered="c2"), edited(STAGE, rendered="c2"), "nothing was promoted"),
        (HEALTH, HEALTH, "nothing was promoted"),
        (STAGE, HALTED, "is halted"),
    ],
)
def test_a_promotion_that_the_controller_ignores_fails(before, after, says):
    """The change or the step is no longer the one that the command has read."""
    with pytest.raises(Blocked, match=says):
        promotion_result(parent(before), parent(after), STAGE.promotion)
