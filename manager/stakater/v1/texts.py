"""Renders the text sources of a v1 Template: `resources.manifests` and `resources.gotemplate`."""

from collections.abc import Sequence
from datetime import datetime

from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.common.pacing import gathered
from copyhold.manager.render.documents import Document, GoJob, SubstitutionJob
from copyhold.manager.render.output import RenderedText
from copyhold.manager.render.pool import Renderer
from copyhold.manager.stakater.errors import with_reason
from copyhold.manager.stakater.generated.keeper import Keeper
from copyhold.manager.stakater.generated.sources import GoSource, Output, go_basis
from copyhold.manager.stakater.v1.request import RenderRequest
from copyhold.policy.render.documents import check_document

Answers = list[list[Document] | Problem]
"""One result for each render request, in order. A source that the Template omits has no documents."""


def objects(answer: list[Document] | Problem) -> list[Document] | Problem:
    """Return the documents, or the error of the first invalid one. In that case nothing from its source is applied."""
    if isinstance(answer, Problem):
        return answer
    try:
        for document in answer:
            check_document(document.manifest, document.source)
    except Invalid as problem:
        return problem
    return answer


async def manifests(renderer: Renderer, asks: Sequence[RenderRequest]) -> Answers:
    """Render `resources.manifests` by replacing the references in them."""
    sources = {at: one.chosen.resources.manifests for at, one in enumerate(asks)}
    jobs = {at: SubstitutionJob(source, asks[at].values) for at, source in sources.items() if source}
    answers = dict(zip(jobs, await renderer.substituted(list(jobs.values())), strict=True))
    return [_check_manifests(one, answers.get(at, [])) for at, one in enumerate(asks)]


def _check_manifests(one: RenderRequest, answer: list[Document] | Problem) -> list[Document] | Problem:
    found = objects(answer)
    return with_reason(found, found.reason, f"{one.chosen.at('manifests')}: {found}") if isinstance(found, Problem) else found


async def gotemplates(renderer: Renderer, asks: Sequence[RenderRequest], now: datetime, keeper: Keeper | None = None) -> Answers:
    """Render `resources.gotemplate`. It can use the parameters and the predefined values. Any other root field is an error."""
    jobs = {at: _job(one, text) for at, one in enumerate(asks) if (text := one.chosen.resources.gotemplate)}
    rendered = dict(zip(jobs, await renderer.gotemplates(list(jobs.values()), now), strict=True))
    texts = {at: answer for at, answer in rendered.items() if isinstance(answer, str)}
    read = dict(zip(texts, await renderer.manifests(list(texts.values()), "gotemplate"), strict=True))
    answers = [_check_gotemplate(one, rendered.get(at, ""), read.get(at, [])) for at, one in enumerate(asks)]
    if keeper is None:
        return answers

    generating = [at for at, text in texts.items() if text.uses_random]
    kept = await gathered(_keep_generated(keeper, asks[at], jobs[at], texts[at], answers[at]) for at in generating)
    for at, answer in zip(generating, kept, strict=True):
        answers[at] = answer
    return answers


async def _keep_generated(
    keeper: Keeper, request: RenderRequest, job: GoJob, text: RenderedText, first: list[Document] | Problem
) -> list[Document] | Problem:
    async def render() -> Output:
        (answer,) = await gotemplates(keeper.plan_ctx.renderer, [request], keeper.now)
        if isinstance(answer, Problem):
            raise answer
        return answer, ()

    if isinstance(first, Problem):
        return first
    try:
        documents, _ = await keeper.render(request.unit, GoSource(go_basis(job, request.chosen.given, text), (first, ()), render))
    except Problem as problem:
        return problem
    return list(documents)


def _check_gotemplate(one: RenderRequest, text: str | Problem, documents: list[Document] | Problem) -> list[Document] | Problem:
    if isinstance(text, Problem):
        return with_reason(text, Reason.GOTEMPLATE_FAILED, f"{one.chosen.at('gotemplate')}: {text}")
    found = objects(documents)
    if isinstance(found, Problem):
        return with_reason(found, Reason.GOTEMPLATE_UNREADABLE, f"{one.chosen.at('gotemplate')}: {found}")
    return found


def _job(one: RenderRequest, text: str) -> GoJob:
    return GoJob(one.chosen.name, text, one.values.roots, missing_error=True, secret=False)
