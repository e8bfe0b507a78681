"""Renders a v2 Template with resolved parameters into documents, from a Go template or a Helm chart."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import field, replace
from datetime import datetime
from functools import partial
from typing import Any

from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2template import Helm, TemplateSpec
from copyhold.apis.values import value_class
from copyhold.manager.render.documents import Document, GoJob
from copyhold.manager.render.helm.chart import ChartRef
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.render.helm.lookup import Lookup
from copyhold.manager.render.output import RenderedText
from copyhold.manager.render.pool import Renderer
from copyhold.manager.stakater.chart_output import parse_chart
from copyhold.manager.stakater.errors import with_reason
from copyhold.manager.stakater.generated.sources import ChartSource, GoSource, Output, chart_source, go_basis
from copyhold.manager.stakater.library import Library
from copyhold.manager.stakater.v2.release import ReadSecret, chart_of, release_of
from copyhold.policy.kube.capabilities import Capabilities
from copyhold.policy.render.documents import check_document
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.stakater.generated.stored import Basis
from copyhold.policy.stakater.hooks import hook_ref, is_hook

MOST = 500
"""The maximum number of objects of one instance. The status cannot list more, and an unlisted one could not be pruned."""

GOTEMPLATE, VALUES = "gotemplate", "helm.valuesTemplate"


@value_class
class TemplateData:
    """The data for templates: the parameter values and the instance. `withheld` has the strings that came from Secrets."""

    parameters: Mapping[str, Any]
    name: str
    namespace: str
    labels: Mapping[str, str] = field(default_factory=dict)
    secret: bool = False
    withheld: frozenset[str] = frozenset()
    missing_error: bool = True  # whether reading a missing key is an error

    def job(self, name: str, text: str) -> GoJob:
        """The job that renders this text with this data."""
        instance = {"name": self.name, "namespace": self.namespace, "labels": dict(self.labels)}
        data = {"parameters": dict(self.parameters), "instance": instance}
        return GoJob(name, text, data, missing_error=self.missing_error, secret=self.secret)


@value_class
class Engines:
    """The tools for rendering: the worker processes, helm if it is available, and the reader of credentials."""

    renderer: Renderer
    charts: Charts | None
    secret: ReadSecret
    now: datetime
    sources: Library = field(default_factory=Library)
    keep: Callable[[GoSource | ChartSource], Awaitable[Output]] | None = None  # None: generated values are not kept

    async def documents(self, spec: TemplateSpec, context: TemplateData) -> Sequence[Document]:
        """The documents, each with an identity. Raises problems with reason TemplateExecutionFailed or RepositoryUnreachable."""
        return (await self.render(spec, context))[0]

    async def render(self, spec: TemplateSpec, context: TemplateData) -> Output:
        """The `documents`, and the Helm hooks that are left out of them."""
        if spec.helm is None:
            return await self._render_template(context.job(GOTEMPLATE, spec.gotemplate or ""), context)
        return await self._render_chart(spec.helm, context)

    async def _render_template(self, job: GoJob, context: TemplateData) -> Output:
        text = await self._render_text(job)
        output = _check_documents(await self._parse(text, GOTEMPLATE)), ()
        if self.keep is None or not text.uses_random:
            return output
        render = partial(replace(self, keep=None)._render_template, job, context)
        return await self.keep(GoSource(go_basis(job, dict(context.parameters), text), output, render))

    async def _chart_output(self, text: str) -> Output:
        crds, templates = await parse_chart(self.renderer, text)
        hooks = tuple(hook_ref(one.manifest) for one in templates if is_hook(one.manifest))
        return _check_documents([*crds, *(one for one in templates if not is_hook(one.manifest))]), hooks

    async def _parse(self, text: str, title: str) -> list[Document]:
        (found,) = await self.renderer.manifests([text], title)
        if isinstance(found, Problem):
            raise executing(found)
        return found

    async def values(self, helm: Helm, context: TemplateData) -> RenderedText:
        """The YAML mapping of a release's values. Raises Invalid, Unavailable."""
        if helm.values_template is None:
            return RenderedText("")
        text = await self._render_text(context.job(VALUES, helm.values_template))
        (problem,) = await self.renderer.mappings([text], VALUES)
        if problem is not None:
            raise executing(problem)
        return text

    async def chart(self, helm: Helm) -> tuple[Charts, ChartRef]:
        """Return the helm runner and the chart reference. Raises a Problem with the reason RepositoryUnreachable."""
        if self.charts is None:
            message = (
                "failed to pull chart: the controller has no helm program: add it to the image, or pass its path with --helm"
            )
            raise Blocked(Reason.REPOSITORY_UNREACHABLE, message)
        try:
            return self.charts, await chart_of(helm.chart.repository, self.secret)
        except Problem as problem:
            raise with_reason(
                problem, Reason.REPOSITORY_UNREACHABLE, f"failed to pull chart: its credentials: {problem}"
            ) from problem

    async def _render_chart(self, helm: Helm, context: TemplateData) -> Output:
        values = await self.values(helm, context)
        charts, chart = await self.chart(helm)
        release = release_of(helm, chart, context.name, context.namespace, str(values), context.withheld)

        async def render(capabilities: Capabilities | None, lookup: Lookup | None) -> Output:
            text = await self.values(helm, context) if values.uses_random else values
            return await self._chart_output(
                await charts.render_anew(replace(release, values=text, capabilities=capabilities), lookup)
            )

        try:
            if self.keep is None:
                return await self._chart_output(
                    await charts.render(replace(release, capabilities=await self.sources.read_capabilities()))
                )
            return await self.keep(await chart_source(charts, release, render, _changing_values(helm, context, values)))
        except Problem as problem:
            raise executing(problem) from problem

    async def _render_text(self, job: GoJob) -> RenderedText:
        (text,) = await self.renderer.gotemplates([job], self.now)
        if isinstance(text, Problem):
            raise executing(text)
        return text


def _changing_values(helm: Helm, context: TemplateData, values: RenderedText) -> Basis | None:
    """The basis of a `valuesTemplate` whose output changes without an edit."""
    if not values.uses_random and not values.uses_time:
        return None
    basis = go_basis(context.job(VALUES, helm.values_template or ""), dict(context.parameters), values)
    return basis if values.uses_random else replace(basis, context=digest_of(str(values)))


def executing(problem: Problem) -> Problem:
    """Set the problem's reason to TemplateExecutionFailed, unless it is RepositoryUnreachable."""
    return problem if problem.reason is Reason.REPOSITORY_UNREACHABLE else with_reason(problem, Reason.TEMPLATE_EXECUTION_FAILED)


def _check_documents(documents: Sequence[Document]) -> Sequence[Document]:
    if len(documents) > MOST:
        message = f"it renders {len(documents)} objects, and an instance has at most {MOST}: split the Template"
        raise Invalid(Reason.TEMPLATE_EXECUTION_FAILED, message)
    for document in documents:
        try:
            check_document(document.manifest, document.source)
        except Invalid as problem:
            raise executing(problem) from None
    return documents
