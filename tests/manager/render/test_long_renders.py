"""A long Go template renders with the default limits, lets other requests pass, and is not repeated for the same inputs."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import pytest

from bench.gotemplates import NAMESPACES, TEMPLATE, TENANTS, baseline, parameters
from copyhold.apis.problems import Invalid
from copyhold.manager.render import gotexts, wire
from copyhold.manager.render.batches import TRIED
from copyhold.manager.render.dispatch import Dispatcher
from copyhold.manager.render.documents import GoJob
from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.long_renders import LongRenders
from copyhold.manager.render.pool import Renderer
from copyhold.manager.render.requests import gojob_as_sent
from tests.support.rendering import LIMITS as SHARED_LIMITS
from tests.support.rendering import Forwarder

NOW = datetime(2026, 1, 31, tzinfo=UTC)
LIMITS = wire.WorkerLimits(wall=60.0, short_steps=1, template_steps=10**15)
SHORT = GoJob("short", "{{ .name | upper }}", {"name": "solar"})
ENDLESS = GoJob("endless", "{{ range 1000000000000000 }}{{ end }}", {})
COSTLY = '{{ range %d }}{{ $x := repeat 4000000 "x" }}{{ end }}'
"""Each iteration uses 62,500 steps, and almost no time."""


class Counting(Forwarder):
    """Counts the long renders that reach a worker."""

    long = 0

    async def ask_long(self, frame: bytes) -> dict[str, Any] | None:
        self.long += 1
        return await super().ask_long(frame)


class Watched(Dispatcher):
    """Sets `paused` whenever a worker has paused a long render."""

    def __init__(self, limits: wire.WorkerLimits) -> None:
        super().__init__(limits)
        self.paused = asyncio.Event()

    async def _release(self, worker: Any, answer: dict[str, Any]) -> None:
        await super()._release(worker, answer)
        if "paused" in answer:
            self.paused.set()


@pytest.fixture
async def single() -> AsyncIterator[Watched]:
    """One worker, which is due for replacement after every request."""
    workers = Watched(replace(LIMITS, resident=1))
    yield workers
    await workers.close()


def test_the_default_limit_allows_eight_times_the_nested_loops_of_a_large_cluster() -> None:
    """The test measures the steps of a small case, and scales them to 300 tenants and 3,000 namespaces."""
    budget = ExecutionBudget()
    gotexts.execute(gojob_as_sent(GoJob("t", TEMPLATE, {"parameters": parameters(30, 100)})), NOW, LIMITS, budget)
    assert 8 * (budget.limit - budget.steps) * TENANTS * NAMESPACES // (30 * 100) < wire.TEMPLATE_STEPS


@pytest.mark.soak
async def test_300_tenants_and_3000_namespaces_render_with_the_default_limits() -> None:
    """The inputs are whole objects, and the untrimmed actions write more blank lines than the output may have."""
    renderer, given = Renderer(), parameters()
    try:
        (text,) = await renderer.gotemplates([GoJob("t", TEMPLATE, {"parameters": given}, missing_error=True)], NOW)
        assert isinstance(text, str), text
        (documents,) = await renderer.manifests([text], "gotemplate")
    finally:
        await renderer.close()
    assert isinstance(documents, list), documents
    assert {one.manifest["metadata"]["name"]: one.manifest["data"]["namespaces"] for one in documents} == baseline(**given)


async def test_short_requests_are_answered_while_long_renders_never_end() -> None:
    workers = Watched(LIMITS)
    renderer = Renderer(dispatcher=workers)
    endless = [asyncio.create_task(renderer.gotemplates([replace(ENDLESS, name=name)], NOW)) for name in "abc"]
    try:
        await workers.paused.wait()
        assert await renderer.gotemplates([SHORT], NOW) == ["SOLAR"]
        assert await renderer.conditions([("1 < 2", None)], NOW) == [True]
        assert not any(task.done() for task in endless)
        assert renderer.long_seconds > 0
    finally:
        for task in endless:
            task.cancel()
        await asyncio.gather(*endless, return_exceptions=True)
        assert not any(worker.paused for worker in workers._idle)
        await renderer.close()


@pytest.mark.soak
async def test_a_paused_render_keeps_its_state_while_the_same_template_runs(single: Watched) -> None:
    renderer = Renderer(dispatcher=single)
    text = "{{ $sum := 0 }}{{ range $i := until (int .count) }}{{ $sum = add $sum $i }}{{ end }}{{ $sum }}"
    long = asyncio.create_task(renderer.gotemplates([GoJob("t", text, {"count": 100_000})], NOW))
    await single.paused.wait()
    assert await renderer.gotemplates([GoJob("t", text, {"count": 4})], NOW) == ["6"]
    assert await long == [str(sum(range(100_000)))]


@pytest.mark.soak
async def test_a_long_render_starts_again_if_another_job_ends_its_worker(single: Watched) -> None:
    renderer = Renderer(dispatcher=single)
    long = asyncio.create_task(renderer.gotemplates([GoJob("t", "{{ range 1000000 }}{{ end }}done", {})], NOW))
    for _ in range(2):
        await single.paused.wait()
        async with single._slots:
            single.paused.clear()
            await single._idle.pop().end()
    assert await long == ["done"]


@pytest.mark.parametrize(
    ("text", "renders"),
    [
        pytest.param(COSTLY % 10 + "{{ .a }}", 2, id="a result"),
        pytest.param(COSTLY % 10 + "{{ fail .a }}", 2, id="an error"),
        pytest.param("{{ now }}" + COSTLY % 100, 2, id="a template that exceeds the limit"),
        pytest.param(COSTLY % 10 + "{{ now.Year }}", 3, id="the time"),
        pytest.param(COSTLY % 10 + "{{ randAlpha 3 | len }}", 3, id="a random value"),
    ],
)
async def test_a_long_render_is_repeated_only_if_its_result_can_change(text: str, renders: int) -> None:
    workers = Counting(SHARED_LIMITS)
    renderer = Renderer(dispatcher=workers)
    first, second, _ = [await renderer.gotemplates([GoJob("t", text, {"a": a})], NOW) for a in "xxy"]
    assert str(first[0]) == str(second[0])
    assert workers.long == renders


async def test_a_runaway_template_does_not_use_all_steps_for_each_namespace() -> None:
    workers = Counting(SHARED_LIMITS)
    renderer = Renderer(dispatcher=workers)
    text = "{{ if .loop }}" + COSTLY % 100 + "{{ end }}ok"
    jobs = [GoJob("t", text, {"loop": number}) for number in (1, 2, 3, 4, 0)]
    for _ in range(2):
        *failed, last = await renderer.gotemplates(jobs, NOW)
        assert all(isinstance(one, Invalid) and "the limit is 1000000; " in one.message for one in failed)
        assert "--max-template-steps" in str(failed[-1])
        assert (last, workers.long) == ("ok", TRIED)


def test_the_least_recently_used_results_are_dropped() -> None:
    kept, jobs = LongRenders(most=25_000), [GoJob("t", "text", number) for number in range(3)]
    answer = {"text": "x" * 10_000, "repeatable": True}
    kept.keep(jobs[0], answer)
    kept.keep(jobs[1], answer)
    kept.find(jobs[:1])
    kept.keep(jobs[2], answer)
    assert kept.find(jobs) == [answer, None, answer]


@pytest.mark.parametrize(
    ("text", "limits", "message"),
    [
        pytest.param(
            '{{ $all := list }}{{ range 100 }}{{ $all = append $all (repeat 4000000 "x") }}{{ end }}',
            LIMITS,
            "values need more than 128 MiB",
            id="memory",
            marks=pytest.mark.soak,
        ),
        pytest.param(ENDLESS.text, replace(LIMITS, cpu=-10), "too long for its number of steps", id="time"),
    ],
)
def test_a_high_step_limit_allows_no_more_memory_or_uncounted_work(text: str, limits: wire.WorkerLimits, message: str) -> None:
    answer = gotexts.supervised(gojob_as_sent(GoJob("t", text, {})), NOW, limits, lambda: None)
    assert answer["exceeded"]
    assert answer["failure"].startswith("template: t:1:")
    assert message in answer["failure"]
