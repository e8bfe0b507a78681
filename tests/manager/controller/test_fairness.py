"""Tenants take turns for workers, connections, render workers and the bytes of sources. The tests count, and do not measure."""

import asyncio
from contextlib import asynccontextmanager
from datetime import UTC, datetime

import pytest

from copyhold.apis.intent import Group
from copyhold.apis.meta import Ref
from copyhold.apis.problems import Invalid
from copyhold.manager.app.request_slots import Flow, RequestSlots
from copyhold.manager.common.plan_memory import PlanMemory, check_kept, keep
from copyhold.manager.common.progress import Progress
from copyhold.manager.common.source_budget import SourceBudget
from copyhold.manager.common.turns import TURN, FairSlots, Turn
from copyhold.manager.controller.queue import Queue
from copyhold.manager.controller.workers import STALLED, Workers
from copyhold.manager.render import spare
from copyhold.manager.render.documents import Job
from copyhold.manager.render.pool import Renderer
from copyhold.manager.render.wire import WorkerLimits
from copyhold.manager.telemetry.usage import TOP, WINDOW, ParentUsage
from copyhold.policy.memory import MIB


async def settle():
    for _ in range(20):
        await asyncio.sleep(0)


async def cancel(*tasks):
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


@asynccontextmanager
async def hanging_workers(count):
    """Workers whose reconciles never end. The part of a key before "/" is its tenant."""
    queue = Queue(tenant=lambda key: key.partition("/")[0])
    seconds = iter(range(10**6))
    progress = Progress(lambda: next(seconds))

    async def reconcile(_line, uid, _work):
        with progress.of(uid):
            await asyncio.Event().wait()

    workers = Workers(queue, progress, reconcile)
    for _ in range(count):
        workers.add("")
    await settle()
    try:
        yield queue, workers
    finally:
        await cancel(*workers.tasks.values())


async def test_a_tenant_leaves_workers_for_the_others():
    async with hanging_workers(16) as (queue, _):
        for tenant in "abc":
            for number in range(100):
                queue.add(f"{tenant}/{number}")
            await settle()
        assert [sum(key[0] == tenant for key in queue.running) for tenant in "abc"] == [12, 3, 1]


async def test_tenants_are_served_in_rotation():
    queue = Queue(tenant=lambda key: key[0])
    for key in ("a1", "a2", "a3", "b1", "c1", "b2"):
        queue.add(key)
    order = []
    while len(queue):
        order.append((await queue.take())[0])
        queue.done(order[-1])
    assert order == ["a1", "b1", "c1", "a2", "b2", "a3"]


async def test_a_limited_number_of_stalled_reconciles_give_way():
    async with hanging_workers(4) as (queue, workers):
        for number in range(100):
            queue.add(f"/{number}")
        counts = []
        for _ in range(8):
            await settle()
            counts.append(len(queue.running))
            workers.replace_stalled()
        assert (counts[:2], counts[-1]) == ([4, 8], 4 + STALLED)


async def test_slots_go_to_a_permit_first_and_survive_cancellations():
    slots = FairSlots(1)
    order = []

    async def use(tenant):
        TURN.set(Turn(tenant, is_permit=tenant == "p"))
        async with slots:
            order.append(tenant)

    await slots.acquire(Turn("a"))
    tasks = [asyncio.create_task(use(tenant)) for tenant in "xaabbp"]
    await settle()
    await cancel(tasks[0])
    slots.release(Turn("a"))
    await asyncio.gather(*tasks[1:])
    assert "".join(order) == "pbaba"

    await slots.acquire(Turn("a"))
    granted = asyncio.create_task(use("y"))
    await settle()
    slots.release(Turn("a"))
    await cancel(granted)
    assert slots.try_acquire(Turn("z"))


def test_a_tenant_leaves_slots_for_the_others():
    slots = FairSlots(100)
    assert [sum(slots.try_acquire(Turn(tenant)) for _ in range(100)) for tenant in "abc"] == [75, 19, 5]


@pytest.mark.e2e
async def test_a_quick_template_passes_a_slow_one_of_another_tenant(monkeypatch):
    monkeypatch.setattr(spare, "SECONDS", 600)
    renderer = Renderer(limits=WorkerLimits(wall=600, cpu=600), has_spare=True)

    async def render(tenant, template):
        TURN.set(Turn(tenant))
        return await renderer.render([Job(group=Group("", template=template), variables={}, place="x")], datetime.now(UTC))

    slow = asyncio.create_task(render("a", "{% for i in range(1000) %}" * 4 + "{% endfor %}" * 4))
    await settle()
    try:
        [[document]] = await asyncio.create_task(render("b", "{apiVersion: v1, kind: ConfigMap, metadata: {name: x}}"))
        assert (document.manifest["kind"], slow.done()) == ("ConfigMap", False)
    finally:
        await cancel(slow)
        await renderer.close()


async def test_only_the_oldest_of_the_large_readers_continues():
    budget = SourceBudget(30 * MIB)

    async def read(size):
        TURN.set(Turn())
        with budget.step() as step:
            await step.receive(size)

    with budget.step() as oldest:
        await oldest.receive(20 * MIB)
        large, small = (asyncio.create_task(read(size)) for size in (2 * MIB, MIB))
        await settle()
        assert (large.done(), small.done()) == (False, True)
        with pytest.raises(Invalid, match="more than 30 MiB: narrow the query"):
            await oldest.receive(11 * MIB)
    await large


def test_the_series_follow_the_recent_consumers():
    now = [0.0]
    usage = ParentUsage(lambda parent: parent.kind, lambda: now[0])
    parents = [Ref("", "v1", "TenantResource", "a", str(number)) for number in range(100)]
    for number, parent in enumerate(parents):
        usage.of(parent).requests = 1000 + number

    def names():
        now[0] += WINDOW
        return [sample.labels["name"] for family in usage.collect() for sample in family.samples]

    assert names() == [str(99 - rank) for rank in range(TOP)]
    usage.of(parents[50]).requests += 1
    assert names()[0] == "50"
    usage.forget(parents[50])
    assert "50" not in names()


async def test_a_second_large_plan_of_a_tenant_waits_without_its_memory():
    memory = PlanMemory(1600)
    discarded = []

    async def plan(turn, size):
        async def render():
            keep(size)
            check_kept()

        TURN.set(turn)
        await memory.run(render, lambda: discarded.append(size))

    first = Turn("a")
    plans = [(first, 200), (Turn("a"), 300), (Turn("a"), 50), (Turn("b"), 400)]
    tasks = [asyncio.create_task(plan(*each)) for each in plans]
    await settle()
    assert ([task.done() for task in tasks], discarded) == ([True, False, True, True], [300])
    memory.release(first)
    await asyncio.gather(*tasks)


async def test_a_free_connection_goes_to_the_tenant_with_the_fewest_and_survives_cancellations():
    slots = RequestSlots(3, spare=0, slow_after=3600, probe=None)
    a, b = Flow("a", "PATCH"), Flow("b", "PATCH")
    taken = [slots.try_acquire(a) for _ in range(3)]
    waiting = [asyncio.create_task(slots.acquire(flow)) for flow in (a, b, b, b)]
    await settle()
    await cancel(waiting[1])
    slots.release(taken[0], was_served=True)
    await cancel(waiting[2])  # it has just got the slot
    await settle()
    assert (waiting[0].done(), waiting[3].done()) == (False, True)
    slots.release(taken[1], was_served=True)
    assert (await waiting[0]).flow == a
    assert slots.try_acquire(b) is None
