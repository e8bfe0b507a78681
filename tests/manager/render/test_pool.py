"""The worker pool with hostile templates and killed processes: only the hostile job fails."""

import asyncio
import os
import signal
import subprocess
import sys
import time
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from copyhold.apis.intent import Group, Policy, Query
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.selector import Requirement, Selector
from copyhold.manager.render.documents import Copy, Document, Job
from copyhold.manager.render.pool import Renderer
from copyhold.policy.kube.deep_json import decode_json, limit_depth
from tests.support.manager.render_pool import LIMITS, NOW, config, data
from tests.support.process import runs

SHORT = replace(LIMITS, wall=2.0)
TENANT = {"apiVersion": "copyhold.dev/v1alpha1", "kind": "Tenant", "metadata": {"name": "solar"}}


@pytest.fixture
async def renderer() -> AsyncIterator[Renderer]:
    """One worker with a generous time limit."""
    renderer = Renderer(limits=LIMITS)
    yield renderer
    await renderer.close()


def target(expression: str) -> Job:
    """A job that renders one expression in a group of its own."""
    return Job(Group(name="g", targets=(config(a=expression),)), {"tenant": TENANT})


def processes(renderer: Renderer) -> list[int]:
    """The idle worker processes."""
    return [worker._process.pid for worker in renderer._dispatcher._idle]


def about(process: int, what: str) -> str:
    """Read a file of a process from /proc."""
    return Path(f"/proc/{process}/{what}").read_text()


GOOD = target("{{ tenant.metadata.name }}")
ENDLESS = "{% for a in range(9999) %}{% for b in range(9999) %}{% for c in range(9999) %}{% endfor %}{% endfor %}{% endfor %}"


async def test_each_job_gets_its_result_in_order(renderer: Renderer) -> None:
    assert processes(renderer) == []
    assert await renderer.render([], NOW) == []
    answers = await renderer.render([target("{{ 5 }}"), target("{{ nope }}"), GOOD], NOW)
    assert answers[0] == [Document(config(a=5), "targets[0]", (("data", "a"),))]
    assert isinstance(answers[1], Invalid)
    assert (answers[1].reason, data(answers[2])) == (Reason.RENDER_FAILED, "solar")


@pytest.mark.e2e
async def test_copies_context_and_clock_reach_the_worker(renderer: Renderer) -> None:
    query = Query("", "v1", "ConfigMap", selector=Selector.of({"share": "yes"}))
    group = Group(
        name="g",
        policy=Policy(condition="object == null"),
        targets=(config(a="{{ context.pull[0].data.k }} {{ now }}"),),
        copies=(query,),
        labels={"for": "{{ namespace.metadata.name }}"},
    )
    original = {**config(a="1"), "metadata": {"name": "o", "uid": "u", "labels": {"share": "yes"}}}
    variables = {"context": {"pull": [{"data": {"k": "v"}}]}, "namespace": {"metadata": {"name": "dev"}}}
    (documents,) = await renderer.render([Job(group, variables, (Copy(original, 0),))], NOW)
    labelled = {"name": "x", "labels": {"for": "dev"}}
    assert documents == [
        Document({**config(a="v 2026-01-01T12:00:00Z"), "metadata": labelled}, "targets[0]"),
        Document({**config(a="1"), "metadata": {**labelled, "name": "o"}}, "namespacedItems[0]"),
    ]


@pytest.mark.e2e
async def test_shared_objects_are_sent_once() -> None:
    renderer = Renderer(limits=replace(LIMITS, frame=1 << 30))
    frames: list[bytes] = []

    async def recorded(frame: bytes, needs: str) -> list[Any]:
        frames.append(frame)
        return [{"documents": [], "warnings": [], "varies": False} for _ in range(200)]

    renderer._dispatcher.ask = recorded  # type: ignore[method-assign]
    group = Group("g", targets=(config(a="x" * 10_000),))
    context = [config(a="y" * 10_000)]
    await renderer.render([Job(group, {"tenant": TENANT, "context": {"a": context}}) for _ in range(200)], NOW)
    assert [len(frame) < 50_000 for frame in frames] == [True]


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("hostile", "message"),
    [
        pytest.param("{{ 'x' * 10**9 }}", "would make more than", id="a long string"),
        pytest.param(
            "{% set s = state(x=[]) %}{% for i in range(9999) %}{% set s.x = [s.x, 'y' * 4000000] %}{% endfor %}",
            "memory|ended twice|longer",
            id="a memory bomb",
        ),
        pytest.param("{{ '%1000000000d' % 1 }}", "memory", id="a wide number"),
        pytest.param("{% for i in range(9999) %}{{ 'x' * 9999 }}{% endfor %}", "more than 4194304 characters", id="huge output"),
        pytest.param("{{ cycler.__init__.__globals__ }}", "sandbox", id="an escape"),
        pytest.param("{{ lipsum.__globals__['os'] }}", "not defined", id="another escape"),
    ],
)
async def test_hostile_job_is_invalid_and_the_others_succeed(renderer: Renderer, hostile: str, message: str) -> None:
    await _is_alone_in_failing(renderer, hostile, message)


@pytest.mark.soak
async def test_endless_job_is_invalid_and_the_others_succeed() -> None:
    renderer = Renderer(limits=SHORT)
    try:
        await _is_alone_in_failing(renderer, ENDLESS, "took longer than 2 s twice")
    finally:
        await renderer.close()


async def _is_alone_in_failing(renderer: Renderer, hostile: str, message: str) -> None:
    before, bad, after = await renderer.render([GOOD, target(hostile), target("{{ 1 + 1 }}")], NOW)
    assert (data(before), data(after)) == ("solar", 2)
    assert isinstance(bad, Invalid)
    assert bad.reason is Reason.RENDER_FAILED
    with pytest.raises(Invalid, match=message):
        raise bad


@pytest.mark.soak
async def test_group_that_keeps_exceeding_the_time_limit_is_tried_only_a_few_times() -> None:
    """A loop in a template for 200 namespaces must not block the worker for 200 times the limit."""
    stopped: list[str] = []
    renderer = Renderer(limits=SHORT, restarted=stopped.append)
    loop = "{% for a in range(9999) %}{% for b in range(9999) %}{% endfor %}{% endfor %}"
    group = Group(name="g", targets=(config(a=loop),))
    try:
        answers = await renderer.render([Job(group, {})] * 50 + [GOOD], NOW)
    finally:
        await renderer.close()
    assert all(isinstance(answer, Invalid) for answer in answers[:-1])
    assert data(answers[-1]) == "solar"
    assert len(stopped) <= 8


@pytest.mark.e2e
async def test_a_killed_worker_is_replaced_and_its_batch_rendered_again(renderer: Renderer) -> None:
    assert data((await renderer.render([GOOD], NOW))[0]) == "solar"
    (first,) = processes(renderer)
    os.kill(first, signal.SIGKILL)
    assert data((await renderer.render([GOOD], NOW))[0]) == "solar"
    (second,) = processes(renderer)
    loop = "{% for a in range(9999) %}{% for b in range(300) %}{% endfor %}{% endfor %}done"
    work = asyncio.create_task(renderer.render([GOOD, target(loop)], NOW))
    while processes(renderer):  # noqa: ASYNC110 - waits a few loop iterations until the worker is busy
        await asyncio.sleep(0)
    os.kill(second, signal.SIGKILL)
    assert [data(answer) for answer in await work] == ["solar", "done"]
    assert second not in processes(renderer)


@pytest.mark.e2e
async def test_a_worker_has_no_environment_and_stays_small(renderer: Renderer, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COPYHOLD_TEST_SECRET", "hunter2")
    await renderer.render([GOOD], NOW)
    (process,) = processes(renderer)
    names = {entry.partition("=")[0] for entry in about(process, "environ").split("\0") if entry}
    assert names <= {"PYTHONPATH", "PYTHONDONTWRITEBYTECODE"}
    assert int(about(process, "status").partition("VmRSS:")[2].split()[0]) < 40_000
    rows = {line[:26].strip(): line[26:].split()[0] for line in about(process, "limits").splitlines()[1:]}
    assert (rows["Max file size"], rows["Max core file size"], rows["Max open files"]) == ("0", "0", "16")
    assert rows["Max address space"] == str(LIMITS.memory)


@pytest.mark.e2e
async def test_a_worker_that_has_grown_is_replaced() -> None:
    renderer = Renderer(limits=replace(LIMITS, resident=1))
    assert data((await renderer.render([GOOD], NOW))[0]) == "solar"
    assert processes(renderer) == []
    await renderer.close()


@pytest.mark.e2e
async def test_workers_end_when_the_renderer_is_closed(renderer: Renderer) -> None:
    await renderer.render([GOOD], NOW)
    (process,) = processes(renderer)
    await renderer.close()
    await renderer.close()
    with pytest.raises(ProcessLookupError):
        os.kill(process, 0)
    with pytest.raises(Unavailable):
        await renderer.render([GOOD], NOW)


@pytest.mark.e2e
def test_workers_end_when_their_parent_is_killed() -> None:
    code = (
        "import asyncio, datetime, os, signal\n"
        "from copyhold.manager.render.pool import Renderer\n"
        "from copyhold.manager.render.documents import Job\n"
        "from copyhold.apis.intent import Group\n"
        "async def main():\n"
        "    renderer = Renderer()\n"
        "    await renderer.render([Job(Group('g'), {})], datetime.datetime.now())\n"
        "    print(renderer._dispatcher._idle[0]._process.pid, flush=True)\n"
        "    os.kill(os.getpid(), signal.SIGKILL)\n"
        "asyncio.run(main())\n"
    )
    child = int(subprocess.run([sys.executable, "-c", code], check=False, stdout=subprocess.PIPE, text=True).stdout)
    for _ in range(500):
        if not runs(child):
            return
        time.sleep(0.01)
    raise AssertionError("the worker is still running")


@pytest.mark.soak
async def test_cancelling_ends_the_process_and_the_next_batch_has_another(renderer: Renderer) -> None:
    """A partial response must never be read as the next one."""
    await renderer.render([GOOD], NOW)
    (first,) = processes(renderer)
    loop = "{% for a in range(9999) %}{% for b in range(9999) %}{% endfor %}{% endfor %}"
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.2):
            await renderer.render([target(loop)], NOW)
    assert data((await renderer.render([GOOD], NOW))[0]) == "solar"
    assert first not in processes(renderer)


@pytest.mark.e2e
async def test_results_that_exceed_one_frame_are_requested_again() -> None:
    renderer = Renderer(limits=replace(LIMITS, answer=4 << 20))
    answers = await renderer.render([target("{{ 'x' * 1000000 }}") for _ in range(20)], NOW)
    assert [len(data(answer)) for answer in answers] == [1_000_000] * 20
    await renderer.close()


@pytest.mark.e2e
async def test_large_inputs_are_split_into_batches_and_an_oversized_job_is_invalid() -> None:
    renderer = Renderer(limits=replace(LIMITS, frame=100_000, largest=300_000))
    group = Group(name="g", targets=(config(a="{{ context.c[0] | length }}"),))
    sizes = [50_000, 90_000, 90_000, 200_000, 400_000]
    answers = await renderer.render([Job(group, {"context": {"c": ["y" * size]}}) for size in sizes], NOW)
    assert [data(answer) for answer in answers[:-1]] == sizes[:-1]
    assert isinstance(answers[-1], Invalid)
    await renderer.close()


@pytest.mark.e2e
async def test_two_workers_share_many_batches() -> None:
    renderer = Renderer(workers=2, limits=replace(LIMITS, jobs=10))
    answers = await renderer.render([target(f"{{{{ {n} }}}}") for n in range(40)], NOW)
    assert [data(answer) for answer in answers] == list(range(40))
    assert len(processes(renderer)) == 2
    await renderer.close()


@pytest.mark.e2e
async def test_query_strings_are_rendered_or_refused(renderer: Renderer) -> None:
    selector = Selector((Requirement("a", "In", ("{{ tenant.metadata.name }}", "x")), Requirement("b", "Exists")))
    query = Query("pull", "v1", "Secret", namespace="{{ namespace.metadata.name }}", name="p-{{ 1 }}", selector=selector)
    variables = {"tenant": TENANT, "namespace": {"metadata": {"name": "dev"}}}
    hostile = [
        Query("pull", "v1", "Secret", name="{{ '../x' }}"),
        Query("pull", "v1", "Secret", namespace="{{ nope }}"),
        Query("pull", "v1", "Secret", name="{{ [] }}"),
        Query("pull", "v1", "Secret", name="{{ '' }}"),
        Query("pull", "v1", "Secret", selector=Selector.of({"a": "{{ 'x,b' }}"})),
        Query("pull", "v1", "Secret", name="{{ now }}"),
    ]
    answers = await renderer.queries([(query, variables), *((bad, variables) for bad in hostile)])
    rendered = Selector((Requirement("a", "In", ("solar", "x")), Requirement("b", "Exists")))
    assert answers[0] == Query("pull", "v1", "Secret", namespace="dev", name="p-1", selector=rendered)
    assert all(isinstance(answer, Invalid) and answer.message.startswith((".name", ".selector")) for answer in answers[1:])


@pytest.mark.e2e
async def test_conditions_are_evaluated_independently(renderer: Renderer) -> None:
    aged = {"metadata": {"annotations": {"at": "2026-01-01T11:54:00Z"}}}
    wait = "object == null || now >= timestamp(object.metadata.annotations['at']) + duration('5m')"
    answers = await renderer.conditions([(wait, None), (wait, aged), ("object == null", {}), (wait, {}), ("nope", None)], NOW)
    assert answers[:3] == [True, True, False]
    assert isinstance(answers[3], Blocked)
    assert (answers[3].reason, isinstance(answers[4], Invalid)) == (Reason.CONDITION_FAILED, True)


@pytest.mark.e2e
async def test_condition_on_a_deep_object_names_the_depth_and_the_others_succeed(renderer: Renderer) -> None:
    deep = limit_depth(decode_json('{"a":' * 1030 + "1" + "}" * 1030))
    failed, other = await renderer.conditions([("object != null", deep), ("object != null", {})], NOW)
    assert (failed.reason, "nested deeper" in str(failed), other) == (Reason.CONDITION_FAILED, True, True)


@pytest.mark.e2e
async def test_condition_over_the_cost_limit_is_invalid_and_the_others_succeed(renderer: Renderer) -> None:
    numbers = {"l": list(range(10_000))}
    away = "object.l.all(a, object.l.all(b, object.l.exists(c, c == a + b || true)))"
    answers = await renderer.conditions([("object == null", None), (away, numbers), ("has(object.l)", numbers)], NOW)
    assert (answers[0], answers[2]) == (True, True)
    assert isinstance(answers[1], Invalid)


@pytest.mark.e2e
async def test_checking_reports_each_problem_with_its_path(renderer: Renderer) -> None:
    bad = Group(
        "bad",
        policy=Policy(condition="object.=1"),
        targets=(config(a="{{ x | nope }}"),),
        context=(Query("c", "v1", "Secret", name="{{ }}"),),
    )
    found = await renderer.check([Group("g", targets=(config(a="{{ tenant }}"),)), bad])
    assert [problem.message.split(": ")[0] for problem in found] == [
        "spec.resources[1].targets[0].data.a, line 1",
        "spec.resources[1].context.resources[0].name, line 1",
        "spec.resources[1].policy.condition",
    ]


@pytest.mark.e2e
async def test_two_thousand_documents_come_from_one_process(renderer: Renderer) -> None:
    quota: Manifest = {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": {"name": "baseline", "labels": {"tenant": "{{ tenant.metadata.name }}"}},
        "spec": {"hard": {"pods": "{{ 10 * 2 }}", "requests.cpu": "4"}},
    }
    group = Group("g", targets=tuple({**quota, "metadata": {**quota["metadata"], "name": f"q{n}"}} for n in range(10)))
    jobs = [Job(group, {"tenant": TENANT, "namespace": {"metadata": {"name": f"n{n}"}}}) for n in range(200)]
    answers = [*await renderer.render(jobs, NOW), *await renderer.render(jobs, NOW)]
    assert sum(len(answer) for answer in answers if not isinstance(answer, Problem)) == 4000
    assert len(processes(renderer)) == 1


@pytest.mark.e2e
async def test_a_warm_renderer_has_its_process_before_there_is_work(renderer: Renderer) -> None:
    await renderer.warm()
    (idle,) = renderer._dispatcher._idle
    assert await renderer.render([GOOD], NOW)
    assert renderer._dispatcher._idle == [idle]


@pytest.mark.soak
async def test_renders_and_worker_restarts_are_reported() -> None:
    results: list[str] = []
    causes: list[str] = []
    renderer = Renderer(limits=SHORT, rendered=lambda result, _seconds: results.append(result), restarted=causes.append)
    try:
        await renderer.render([GOOD, target(ENDLESS)], NOW)
    finally:
        await renderer.close()
    assert results == ["ok", "invalid"]
    assert causes == ["time", "time"]
