"""The memory for the requests to a worker grows with the sources, and not with the product of jobs and sources."""

import asyncio
from dataclasses import replace
from typing import Any

import pytest

from copyhold.apis.intent import Engine, Group, Query
from copyhold.manager.render import batches
from copyhold.manager.render.documents import GoJob, Job
from copyhold.manager.render.group import BatchVariables
from copyhold.manager.render.pool import Renderer
from tests.support.manager.render_pool import LIMITS, NOW, config, data
from tests.support.rendering import Forwarder

SIZE = 10_000
SOURCES = [config(a="x" * SIZE) | {"metadata": {"name": f"c{number}"}} for number in range(20)]


@pytest.fixture
def encoded(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """The size of each frame that has been encoded."""
    sizes = []
    encode = batches._frame

    def recorded(request: Any) -> Any:
        frame = encode(request)
        sizes.append(len(frame))
        return frame

    monkeypatch.setattr(batches, "_frame", recorded)
    return sizes


async def test_a_request_is_not_encoded_while_earlier_ones_of_its_reconcile_wait(encoded: list[int]) -> None:
    before_first_answer = []

    class Counting(Forwarder):
        async def ask(self, frame: bytes, needs: str) -> list[Any]:
            answers = await super().ask(frame, needs)
            before_first_answer.append(len(encoded))
            return answers

    renderer = Renderer(limits=LIMITS, dispatcher=Counting(LIMITS))
    query = Query("a", "v1", "Secret", name="{{ item.metadata.name }}")
    answers = await asyncio.gather(*(renderer.queries([(query, {"item": source})]) for source in SOURCES))
    assert [answer.name for (answer,) in answers] == [source["metadata"]["name"] for source in SOURCES]
    assert before_first_answer[0] == 1


@pytest.mark.parametrize(
    ("engine", "expression"),
    [(Engine.JINJA, "context.own[0].metadata.name"), (Engine.GOTEMPLATE, "(index .own 0).metadata.name")],
)
async def test_an_object_in_the_lists_of_many_items_is_sent_once(
    renderer: Renderer, encoded: list[int], engine: Engine, expression: str
) -> None:
    group = Group("g", template="apiVersion: v1\nkind: ConfigMap\ndata:\n  a: {{ " + expression + " }}", engine=engine)
    jobs = [Job(group, {"parent": config(), "context": {"own": SOURCES[first:]}}) for first in range(len(SOURCES))]
    assert [data(answer) for answer in await renderer.render(jobs, NOW)] == [source["metadata"]["name"] for source in SOURCES]
    assert max(encoded) < 2 * SIZE * len(SOURCES)


def test_a_worker_taints_an_object_in_several_lists_once() -> None:
    inputs = BatchVariables([SOURCES, SOURCES[1:]], "")
    first, second = (inputs.values({"context": {"own": number}}, marked=True)["context"]["own"] for number in range(2))
    assert first[1] is second[0]


async def test_a_batch_that_is_far_too_large_is_never_encoded(encoded: list[int]) -> None:
    limits = replace(LIMITS, frame=5 * SIZE)
    renderer = Renderer(limits=limits, dispatcher=Forwarder(limits))
    jobs = [GoJob("t", "{{ .number }}", {"number": number, "shared": SOURCES[0]}) for number in range(100)]
    assert await renderer.gotemplates(jobs, NOW) == [str(number) for number in range(100)]
    assert max(encoded) < 5 * limits.frame


async def test_inputs_that_json_cannot_represent_fail_only_their_job(renderer: Renderer) -> None:
    before, failed, after = await renderer.gotemplates([GoJob("t", "{{ . }}", value) for value in ("a", "\ud83d", "b")], NOW)
    assert (before, after) == ("a", "b")
    assert "a character that JSON cannot represent" in str(failed)
