"""A fault at any request of a rotation loses no restart, causes no second one, and lets no bad password past the canary."""

import asyncio
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
import uvloop

from tests.support.api import ref
from tests.support.controller import options
from tests.support.faults import Once, kill_after, lose_answer
from tests.support.lanes import FAULTS, blow, noting, one_after_the_other, side_by_side
from tests.support.restarts import no_fault, player
from tests.support.rollouts import CANARY
from tests.support.rotation import WAIT, Rotation, restart_annotations, user_of
from tests.support.seed import every, stride
from tests.support.stage import VERSION, Stage, group
from tests.support.timeouts import scaled
from tests.support.workloads import report

LANES = 3

STEPS = [
    ("1", "Progressing", "0:0 0:0 1:1"),
    ("healthy", "Complete", "1:1 1:1 1:1"),
    ("bad", "Progressing", "1:1 1:1 bad:2"),
    ("failed", "Halted", "1:1 1:1 bad:2"),
    ("worse", "Progressing", "1:1 1:1 worse:3"),
    ("failed", "Halted", "1:1 1:1 worse:3"),
    ("1", "Progressing", "1:1 1:1 1:4"),
    ("healthy", "Complete", "1:1 1:1 1:4"),
]
"""A new password or a status of the canary's Deployment, and then the phase and `Rotation.state`."""


class Story:
    """Three namespaces, of which the last is the canary. Only its group has `wait`."""

    def __init__(self, stage):
        self.stage, self.fleet, self.time = stage, Rotation(stage, 3), datetime.now(UTC)
        self.canary = self.fleet.spaces[-1]
        groups = (
            self.fleet.copies(namespaceNames={"exclude": [self.canary]}),
            self.fleet.copies(policy=WAIT, namespaceSelector=CANARY),
        )
        self.fleet.create(*groups, canary=CANARY, batchSize=1)

    def remove_workloads(self):
        """Return to the first password. Without workloads, its rollout waits for nothing."""
        for each in self.fleet.workloads:
            self.stage.api.delete(each).expect(200)
        self.fleet.rotate("0")

    def create_workloads(self):
        """The canary is healthy, so a lost restart would let a bad password pass."""
        for space in self.fleet.spaces:
            self.stage.api.create(user_of("db", namespace=space)).expect(201)
        report(self.stage, self.canary)

    def act(self, word):
        """Perform a step."""
        if word in ("healthy", "failed"):
            report(self.stage, self.canary, healthy=word == "healthy")
        else:
            self.fleet.rotate(word)

    def pending(self, phase, passwords=None):
        """What is missing before the rollout rests in this phase."""
        status = self.stage.read(self.fleet.parent).get("status") or {}
        rollout = status.get("rollout") or {}
        if rollout.get("phase") != phase or (phase == "Progressing" and rollout.get("waitingFor") != "Health"):
            return f"not {phase}: {status}"
        return "" if passwords in (None, self.fleet.passwords()) else f"not {passwords}: {self.fleet.passwords()}"

    def difference(self, phase, state):
        """What is missing after a step."""
        return self.pending(phase) or ("" if (found := self.fleet.state()) == state else f"{found} instead of {state}")

    def check_annotations(self):
        """Each restart was for the present version of the copy."""
        for workload in self.fleet.workloads:
            copy = self.stage.read(ref("v1", "Secret", "db", workload["metadata"]["namespace"]))
            assert set(restart_annotations(self.stage, workload).values()) <= {copy["metadata"]["resourceVersion"]}


async def tell(story, playing, once, steps):
    """Perform the steps with one fault."""
    await asyncio.to_thread(story.remove_workloads)
    await playing.begin()
    await playing.until(partial(story.pending, "Complete", ["0"] * 3))
    await asyncio.to_thread(story.create_workloads)
    playing.judge = playing.life.faulty.judge = once
    for word, phase, state in steps:
        await asyncio.to_thread(story.act, word)
        if word in ("healthy", "failed"):
            story.time += timedelta(minutes=10 if word == "failed" else 0)
            playing.wake()
        await playing.until(partial(story.difference, phase, state))
        await asyncio.to_thread(story.check_annotations)
    playing.judge = no_fault
    await playing.again()
    await playing.until(partial(story.difference, *steps[-1][1:]))
    assert not [str(call) for call in playing.life.faulty.writes if call.resource.plural in ("secrets", "deployments")]
    await playing.end()


def sweep(stage, numbers, fault, *, writes_only, steps=STEPS):
    """Run the steps with the fault at each of these requests. Returns the number of injected faults."""

    async def lane(story, renderer):
        settings = options(story.stage.account, patience=0.0)
        async with player(stage.access, story.stage.mark, settings, renderer, now=lambda: story.time) as playing:

            async def telling(number):
                once = Once(number, fault, writes_only)
                with noting(lambda: blow(once)):
                    await tell(story, playing, once, steps)
                return once.hit is not None

            return await one_after_the_other(numbers, telling)

    with ExitStack() as stack, asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        others = [Stage(stage.api, stage.access) for _ in range(LANES - 1)]
        for each in others:
            stack.callback(each.close)
        return runner.run(side_by_side([partial(lane, Story(each)) for each in (stage, *others)]))


@pytest.mark.soak
@pytest.mark.parametrize("inventory", ["status", "TargetRecords"])
@pytest.mark.parametrize(("fault", "writes_only"), FAULTS)
def test_a_fault_at_any_request_changes_no_restart(stage, request, monkeypatch, inventory, fault, writes_only):
    """As in a large parent, the TargetRecords come with batches."""
    if inventory == "TargetRecords":
        monkeypatch.setattr("copyhold.policy.state.layout.INLINE", 0)
        request.getfixturevalue("small_batches")
    step = 1 if fault is kill_after else stride(7)
    assert sweep(stage, every(step), fault, writes_only=writes_only) >= 21 // step
    stored = stage.api.list(VERSION, "TargetRecord").expect(200).body["items"]
    assert any(stage.mark in each["parent"]["name"] for each in stored) == (inventory == "TargetRecords")


@pytest.mark.e2e
def test_a_revert_repairs_a_restart_that_a_killed_controller_has_not_recorded(stage):
    story = Story(stage)

    def judge(call):
        return kill_after if call.resource.plural == "deployments" and call.writes else None

    async def lane(renderer):
        async with player(stage.access, stage.mark, options(stage.account), renderer, judge=judge) as playing:
            await playing.begin()
            await playing.until(partial(story.difference, "Complete", "0:0 0:0 0:0"))
            await asyncio.to_thread(story.act, "bad")
            await asyncio.wait_for(playing.life.faulty.killed.wait(), scaled(20))
            await asyncio.to_thread(story.act, "0")
            playing.judge = no_fault
            await playing.until(partial(story.difference, "Progressing", "0:0 0:0 0:2"))
        return 0

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(side_by_side([lane]))
    story.check_annotations()


@pytest.mark.e2e
@pytest.mark.parametrize("fault", [kill_after, lose_answer], ids=["killed", "no response"])
def test_a_generated_secret_restarts_its_users_although_its_write_is_not_recorded(stage, fault):
    """The write makes the condition false, so it is not repeated."""
    fleet = Rotation(stage, 1)
    secret = ref("v1", "Secret", "db", fleet.spaces[0])
    generated = ref("v1", "Secret", "db") | {"stringData": {"password": "1"}}
    policy = {"restart": True, "protect": False, "condition": "object == null"}
    selector = {"matchLabels": {"of": stage.mark}}
    report(stage, fleet.spaces[0])
    fleet.parent = stage.global_resource("app", group(generated, policy=policy), tenantSelector=selector)

    def judge(call):
        return fault if call.resource.plural == "secrets" and call.writes else None

    def difference(state):
        return "" if stage.api.get(secret).status == 200 and fleet.state() == state else f"not {state}"

    def regenerate():
        stage.ready(stage.edit(fleet.parent, resources=[group(generated | {"stringData": {"password": "2"}}, policy=policy)]))
        stage.api.delete(secret).expect(200)

    async def lane(renderer):
        async with player(stage.access, stage.mark, options(stage.account), renderer, judge=judge) as playing:
            await playing.begin()
            await playing.until(partial(difference, "1:1"))
            await asyncio.to_thread(regenerate)
            await playing.until(partial(difference, "2:2"))
        return 0

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(side_by_side([lane]))


@pytest.mark.e2e
def test_a_kill_at_some_requests_changes_no_restart(stage):
    """The short sweep of `make e2e`."""
    assert sweep(stage, iter((3, 4, 14)), kill_after, writes_only=True, steps=STEPS[:4]) == 3
