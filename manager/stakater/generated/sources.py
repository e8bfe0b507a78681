"""Describes a Go template or a chart of any API group, so that the keeper can recognise its inputs and render it again."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from copyhold.apis.meta import Ref
from copyhold.apis.values import value_class
from copyhold.manager.render.documents import Document, GoJob
from copyhold.manager.render.helm.chart import Release
from copyhold.manager.render.helm.charts import Charts, RepositoryUnreachable
from copyhold.manager.render.helm.lookup import Lookup
from copyhold.manager.render.output import RenderedText
from copyhold.policy.kube.capabilities import Capabilities
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.stakater.generated.stored import Basis

Output = tuple[Sequence[Document], tuple[Ref, ...]]
"""The documents of one rendering, and the Helm hooks that are left out of them."""

RenderChart = Callable[[Capabilities | None, Lookup | None], Awaitable[Output]]


@value_class
class GoSource:
    """A Go template that uses random values. `first` is the rendering that has shown that."""

    basis: Basis
    first: Output
    render: Callable[[], Awaitable[Output]]


@value_class
class ChartSource:
    """A chart. Without capabilities, `render` gives helm no cluster."""

    render: RenderChart
    basis_for: Callable[[str], Basis]  # by the digest of an archive
    chart: str  # `StoredRendering.chart`
    archive: str = ""  # its digest; empty if no archive is available
    outage: str = ""  # why the repository is unreachable
    api_groups: frozenset[str] | None = None  # `Archive.api_groups`

    @property
    def basis(self) -> Basis:
        """The basis for its archive."""
        return self.basis_for(self.archive)


async def chart_source(charts: Charts, release: Release, render: RenderChart, values: Basis | None = None) -> ChartSource:
    """Pull the chart. An unreachable repository is no error yet, because a stored rendering may make the archive unnecessary."""
    chart = release.chart
    source = ChartSource(
        render, partial(chart_basis, release, values=values), digest_of([chart.place, chart.name, chart.version])
    )
    try:
        archive = await charts.archive(release)
    except RepositoryUnreachable as problem:
        return replace(source, outage=problem.message)
    return replace(source, archive=archive.digest, outage=charts.outage(chart), api_groups=archive.api_groups)


def go_basis(job: GoJob, parameters: Any, text: RenderedText) -> Basis:
    """Labels, annotations and the time are only context, because they change without an edit."""
    return Basis(digest_of([job.text, parameters]), None if text.uses_time else digest_of(job.data))


def chart_basis(release: Release, archive: str, values: Basis | None = None) -> Basis:
    """`archive` is the chart's digest. `values` stands for values that differ in each rendering.

    The archive of an exact version is only context, because repositories package the same version again.
    """
    values = values or Basis(release.values, "")
    version = release.chart.version if release.chart.exact else archive
    inputs = digest_of([release.chart.name, version, release.name, values.inputs, release.sets])
    return Basis(inputs, None if values.context is None else digest_of([archive, release.major, values.context]))
