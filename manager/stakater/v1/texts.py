"""Renders the text sources of a v1 Template: `resources.manifests` and `resources.gotemplate`."""

from collections.abc import Sequence
from datetime import datetime

from apis.problems import Invalid, Problem
from apis.reasons import Reason
from manager.render.documents import Document, GoJob, SubstitutionJob
from manager.render.pool import Renderer
from manager.stakater.errors import with_reason
from manager.stakater.v1.request import RenderRequest
from policy.plan.placement import check_document

Answers = list[list[Document] | Problem]
"""One per Ask, in order; a source that a Template does not have renders nothing."""


def objects(answer: list[Document] | Problem) -> list[Document] | Problem:
    """The documents, or what keeps the first that is no object from being one: then nothing of its source is applied."""
    if isinstance(answer, Problem):
        return answer
    try:
        for document in answer:
            check_document(document.manifest, document.source)
    except Invalid as problem:
        return problem
    return answer


async def manifests(renderer: Renderer, asks: Sequence[RenderRequest]) -> Answers:
    """`resources.manifests`, their references replaced."""
    sources = {at: one.chosen.resources.manifests for at, one in enumerate(asks)}
    jobs = {at: SubstitutionJob(source, asks[at].values) for at, source in sources.items() if source}
    answers = dict(zip(jobs, await renderer.substituted(list(jobs.values())), strict=True))
    return [_told(one, answers.get(at, [])) for at, one in enumerate(asks)]


def _told(one: RenderRequest, answer: list[Document] | Problem) -> list[Document] | Problem:
    found = objects(answer)
    return with_reason(found, found.reason, f"{one.chosen.at('manifests')}: {found}") if isinstance(found, Problem) else found


async def gotemplates(renderer: Renderer, asks: Sequence[RenderRequest], now: datetime) -> Answers:
    """`resources.gotemplate`, whose root fields are the parameters and what is predefined; to ask for any other is an error."""
    jobs = {at: _job(one, text) for at, one in enumerate(asks) if (text := one.chosen.resources.gotemplate)}
    rendered = dict(zip(jobs, await renderer.gotemplates(list(jobs.values()), now), strict=True))
    texts = {at: answer for at, answer in rendered.items() if isinstance(answer, str)}
    read = dict(zip(texts, await renderer.manifests(list(texts.values()), "gotemplate"), strict=True))
    return [_answer(one, rendered.get(at, ""), read.get(at, [])) for at, one in enumerate(asks)]


def _answer(one: RenderRequest, text: str | Problem, documents: list[Document] | Problem) -> list[Document] | Problem:
    if isinstance(text, Problem):
        return with_reason(text, Reason.GOTEMPLATE_FAILED, f"{one.chosen.at('gotemplate')}: {text}")
    found = objects(documents)
    if isinstance(found, Problem):
        return with_reason(found, Reason.GOTEMPLATE_UNREADABLE, f"{one.chosen.at('gotemplate')}: {found}")
    return found


def _job(one: RenderRequest, text: str) -> GoJob:
    return GoJob(one.chosen.name, text, one.values.roots, missing_error=True, secret=False)
