"""Renders the chart in `resources.helm` for each namespace, as `helm template` does."""

import asyncio
from collections.abc import Sequence

from apis.problems import Blocked, Invalid, Problem
from apis.reasons import Reason
from apis.stakater.template import SetValue
from manager.reconcile.plan_context import PlanContext
from manager.render.documents import ChartJob, ChartTexts, Document
from manager.render.helm.chart import ChartRef, Release
from manager.stakater.errors import with_reason
from manager.stakater.library import library
from manager.stakater.v1.request import REPOSITORY, RenderRequest
from manager.stakater.v1.sources import SourceObjects
from manager.stakater.v1.texts import Answers, objects
from policy.stakater.hooks import installs
from policy.stakater.keys import ENCODED, text
from policy.substitution import EXPRESSION, is_null


async def render_releases(plan_ctx: PlanContext, originals: SourceObjects, asks: Sequence[RenderRequest]) -> Answers:
    """The documents of the chart for each render request."""
    jobs = {at: ChartJob(one.chosen.chart, one.values) for at, one in enumerate(asks) if one.chosen.chart is not None}
    texts = await plan_ctx.renderer.charts(list(jobs.values()))
    printed = await asyncio.gather(
        *(_helm_output(plan_ctx, originals, asks[at], one) for at, one in zip(jobs, texts, strict=True))
    )
    rendered = dict(zip(jobs, printed, strict=True))
    outputs = {at: text for at, text in rendered.items() if isinstance(text, str)}
    read = await plan_ctx.renderer.manifests(list(outputs.values()), "helm")
    documents = {at: _installed_documents(asks[at], answer) for at, answer in zip(outputs, read, strict=True)}
    problems = {at: answer for at, answer in rendered.items() if isinstance(answer, Problem)}
    return [problems.get(at) or documents.get(at, []) for at in range(len(asks))]


def _installed_documents(one: RenderRequest, answer: list[Document] | Problem) -> list[Document] | Problem:
    """Keep only the objects that helm would install. Other hooks would run immediately, at the wrong time."""
    if isinstance(answer, Problem):
        return _helm_error(one, answer)
    found = objects([document for document in answer if installs(document.manifest)])
    return _helm_error(one, found) if isinstance(found, Problem) else found


async def _helm_output(
    plan_ctx: PlanContext, originals: SourceObjects, one: RenderRequest, texts: ChartTexts | Problem
) -> str | Problem:
    if isinstance(texts, Problem):
        return _helm_error(one, texts, texts.reason)
    charts = library(plan_ctx).charts
    if charts is None:
        message = "the controller has no helm program: add it to the image, or pass its path with --helm"
        return _helm_error(one, Blocked(Reason.HELM_FAILED, message))
    try:
        return await charts.render(await _release(originals, one, texts))
    except Problem as problem:
        return _helm_error(one, problem, problem.reason)


async def _release(originals: SourceObjects, one: RenderRequest, texts: ChartTexts) -> Release:
    """The input for helm, including credentials. Raises Invalid, Blocked and Unavailable."""
    for field in (f"{REPOSITORY}.name", f"{REPOSITORY}.repoUrl"):
        if not texts.plain.get(field):
            raise Invalid(Reason.HELM_FAILED, f"{field} is missing: add it")
    chart = ChartRef(
        url=texts.plain[f"{REPOSITORY}.repoUrl"],
        name=texts.plain[f"{REPOSITORY}.name"],
        version=texts.plain[f"{REPOSITORY}.version"],
        username=await _credential(originals, one, texts, f"{REPOSITORY}.username"),
        password=await _credential(originals, one, texts, f"{REPOSITORY}.password"),
    )
    helm = one.chosen.resources.helm
    settings = helm.set_values if helm else ()
    sets = tuple((name, *_set_value(setting, value)) for setting, (name, value) in zip(settings, texts.sets, strict=True))
    return Release(chart, texts.plain["releaseName"], one.unit.namespace, texts.values, sets)


def _set_value(setting: SetValue, value: str) -> tuple[str, bool]:
    """The value for `--set`, and whether it must be a string. Only `${{NAME}}` can be null and remove a default of the chart."""
    if not setting.force_string and EXPRESSION.fullmatch(setting.value) and is_null(value):
        return "null", False
    return value, setting.force_string or (value != setting.value and value.lower() == "null")


async def _credential(originals: SourceObjects, one: RenderRequest, texts: ChartTexts, place: str) -> str:
    """Read one key of a Secret, by default in the target namespace. Returns "" if no Secret is named."""
    key = texts.guarded.get(f"{place}.key")
    if key is None:
        return ""
    namespace, name = texts.guarded[f"{place}.namespace"] or one.unit.namespace, texts.guarded[f"{place}.name"]
    try:
        found = await originals.find("Secret", namespace, name, one.unit.key if namespace == one.unit.namespace else "")
    except Problem as problem:
        raise with_reason(problem, Reason.HELM_FAILED, f"{place}: {problem}") from problem
    try:
        return text(ENCODED, found, key)
    except Problem as problem:
        raise with_reason(problem, Reason.HELM_FAILED, f"{place}: Secret {namespace}/{name}: {problem}") from problem


def _helm_error(one: RenderRequest, problem: Problem, reason: Reason = Reason.HELM_FAILED) -> Problem:
    return with_reason(problem, reason, f"{one.chosen.at('helm')}: {problem}")
