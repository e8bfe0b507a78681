"""Renders the chart in `resources.helm` for each namespace, as `helm template` does."""

from collections.abc import Sequence
from dataclasses import replace

from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.template import SetValue
from copyhold.manager.common.pacing import gathered
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.render.documents import ChartJob, ChartTexts, Document
from copyhold.manager.render.helm.chart import ChartRef, Release
from copyhold.manager.render.helm.lookup import Lookup
from copyhold.manager.stakater.chart_output import parse_chart
from copyhold.manager.stakater.errors import with_reason
from copyhold.manager.stakater.generated.keeper import Keeper
from copyhold.manager.stakater.generated.sources import Output, chart_source
from copyhold.manager.stakater.library import library
from copyhold.manager.stakater.v1.request import REPOSITORY, RenderRequest
from copyhold.manager.stakater.v1.sources import SourceObjects
from copyhold.manager.stakater.v1.texts import Answers, objects
from copyhold.policy.kube.capabilities import Capabilities
from copyhold.policy.stakater.hooks import installs
from copyhold.policy.stakater.keys import ENCODED, text
from copyhold.policy.substitution import EXPRESSION, is_null


async def render_releases(
    plan_ctx: PlanContext, originals: SourceObjects, asks: Sequence[RenderRequest], keeper: Keeper | None = None
) -> Answers:
    """The documents of the chart for each render request."""
    jobs = {at: ChartJob(one.chosen.chart, one.values) for at, one in enumerate(asks) if one.chosen.chart is not None}
    texts = dict(zip(jobs, await plan_ctx.renderer.charts(list(jobs.values())), strict=True))

    async def answer(request: RenderRequest, chart: ChartTexts | Problem) -> list[Document] | Problem:
        if isinstance(chart, Problem):
            return _helm_error(request, chart)
        try:
            return await _render_chart(plan_ctx, originals, request, chart, keeper)
        except Problem as problem:
            return _helm_error(request, problem)

    answers = dict(zip(jobs, await gathered(answer(asks[at], texts[at]) for at in jobs), strict=True))
    return [answers.get(at, []) for at in range(len(asks))]


async def _render_chart(
    plan_ctx: PlanContext, originals: SourceObjects, request: RenderRequest, texts: ChartTexts, keeper: Keeper | None
) -> list[Document]:
    charts = library(plan_ctx).charts
    if charts is None:
        raise Blocked(Reason.HELM_FAILED, "the controller has no helm program: add it to the image, or pass its path with --helm")
    release = await _release(originals, request, texts)
    if keeper is None:
        release = replace(release, capabilities=await library(plan_ctx).read_capabilities())
        return await _installed_documents(plan_ctx, await charts.render(release))

    async def render(capabilities: Capabilities | None, lookup: Lookup | None) -> Output:
        output = await charts.render_anew(replace(release, capabilities=capabilities), lookup)
        return await _installed_documents(plan_ctx, output), ()

    documents, _ = await keeper.render(request.unit, await chart_source(charts, release, render))
    return list(documents)


async def _installed_documents(plan_ctx: PlanContext, output: str) -> list[Document]:
    """Keep only the objects that helm would install. Other hooks would run immediately, at the wrong time."""
    try:
        crds, templates = await parse_chart(plan_ctx.renderer, output)
    except Problem as problem:
        raise with_reason(problem, Reason.HELM_FAILED) from problem
    answer = objects([*crds, *(document for document in templates if installs(document.manifest))])
    if isinstance(answer, Problem):
        raise with_reason(answer, Reason.HELM_FAILED)
    return answer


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


def _helm_error(one: RenderRequest, problem: Problem) -> Problem:
    return with_reason(problem, problem.reason, f"{one.chosen.at('helm')}: {problem}")
