"""The renderer limits what templates generate, but accepts any object that the API server has stored."""

from collections.abc import AsyncIterator
from dataclasses import replace
from typing import Any

import pytest

from copyhold.apis.intent import Engine, Group, Query
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Problem
from copyhold.manager.render import wire
from copyhold.manager.render.documents import Copy, Document, GoJob, Job
from copyhold.manager.render.pool import Renderer
from tests.support.manager.render_pool import LIMITS, NOW

BINARY = {"blob": "AAAA" * 300_000}
"""900 kB, in base64."""

COPIES = Group("g", copies=(Query("", "v1", "ConfigMap"),), labels={"for": "{{ namespace }}"})


@pytest.fixture
async def renderer() -> AsyncIterator[Renderer]:
    """A renderer with the real size limits."""
    renderer = Renderer(limits=LIMITS)
    yield renderer
    await renderer.close()


def stored(number: int = 0, **fields: Any) -> Manifest:
    """A ConfigMap, by default with 900 kB of binary data."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": f"c{number}"}} | (fields or {"binaryData": BINARY})


def manifests(answer: list[Document] | Problem) -> list[Manifest]:
    """The manifests of a successful answer."""
    assert not isinstance(answer, Problem), answer
    return [document.manifest for document in answer]


@pytest.mark.parametrize(("count", "content"), [(100, {"binaryData": BINARY}), (30_000, {"data": {"a": "{{ 1" + "x" * 200}})])
@pytest.mark.soak
async def test_copies_of_any_size_and_number_get_their_metadata(renderer: Renderer, count: int, content: Manifest) -> None:
    """Together, the copies exceed every limit of a worker."""
    copies = tuple(Copy(stored(number, **content), 0) for number in range(count))
    answers = await renderer.render([Job(COPIES, {"namespace": name}, copies) for name in "ab"], NOW)
    assert [manifests(answer) for answer in answers] == [
        [stored(**content) | {"metadata": {"name": f"c{number}", "labels": {"for": name}}} for number in range(count)]
        for name in "ab"
    ]


async def test_a_copy_that_cannot_be_encoded_is_named(renderer: Renderer) -> None:
    """A custom resource can be nested more deeply than the JSON library writes."""
    deep: Any = "x"
    for _ in range(300):
        deep = [deep]
    (answer,) = await renderer.render([Job(COPIES, {"namespace": "a"}, (Copy(stored(spec=deep), 0),))], NOW)
    assert isinstance(answer, Invalid)
    assert answer.message.startswith("namespacedItems[0]: c0 is nested deeper")


LOOP = "{% for one in context.all %}---\n{{ one | tojson }}\n{% endfor %}"


@pytest.mark.soak
@pytest.mark.parametrize(
    ("group", "read", "count"),
    [
        pytest.param(Group("g", targets=(stored(),)), 0, 1, id="written in the spec"),
        pytest.param(Group("g", targets=(stored(),), engine=Engine.NONE), 0, 1, id="written in the spec, without an engine"),
        pytest.param(Group("g", targets=(stored(binaryData="{{ context.all[0].binaryData }}"),)), 1, 1, id="an expression"),
        pytest.param(Group("g", template=LOOP), 35, 35, id="a loop over 42 MB"),
    ],
)
async def test_a_template_passes_on_large_objects(renderer: Renderer, group: Group, read: int, count: int) -> None:
    (answer,) = await renderer.render([Job(group, {"context": {"all": [stored(number) for number in range(read)]}})], NOW)
    assert manifests(answer) == [stored(number) for number in range(count)]


@pytest.mark.soak
async def test_a_go_template_passes_on_a_large_parameter(renderer: Renderer) -> None:
    """Template Operator's v2 API copies an object in this way."""
    text = "{apiVersion: v1, kind: ConfigMap, metadata: {name: c0}, binaryData: {blob: {{ .blob }} }}"
    (rendered,) = await renderer.gotemplates([GoJob("copy", text, BINARY)], NOW)
    assert isinstance(rendered, str)
    assert manifests((await renderer.manifests([rendered], "gotemplate"))[0]) == [stored()]


@pytest.mark.soak
async def test_a_large_context_is_sent_once_for_many_namespaces() -> None:
    """Splitting the batch would not make its frames smaller."""
    renderer = Renderer(limits=replace(LIMITS, frame=wire.MIB))
    frames: list[bytes] = []

    async def recorded(frame: bytes, needs: str) -> list[Any]:
        frames.append(frame)
        return [{"documents": [], "warnings": [], "varies": False} for _ in range(200)]

    renderer._dispatcher.ask = recorded  # type: ignore[method-assign]
    group, context = Group("g"), [stored()]
    await renderer.render([Job(group, {"context": {"all": context}}) for _ in range(200)], NOW)
    assert len(frames) == 1
