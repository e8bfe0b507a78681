"""Finds the instances of Helm charts that a change affects, without pulling a chart."""

from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace

from copyhold.apis.intent import Family
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.client.planner.cached_objects import gather
from copyhold.manager.client.planner.plan import plan_parents
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.client.planner.predicted_writes import TENANCY
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.dryrun.layer import Layer
from copyhold.manager.dryrun.preview import no_preview
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Listing, Resource
from copyhold.manager.render.helm.archives import Archive
from copyhold.manager.render.helm.charts import ChartRef, Charts, Release, RepositoryUnreachable
from copyhold.policy.prune.containers import NAMESPACE, is_container


class _Unpulled(Charts):
    """Acts like an unreachable repository. An instance reads its parameters and credentials before it notices that."""

    async def archive(self, release: Release) -> Archive:
        raise RepositoryUnreachable(f"the chart {release.chart.name} is not pulled")

    async def check(self, chart: ChartRef) -> None:
        """The check passes, so that the instance goes on to read its sources."""

    async def render(self, release: Release) -> str:
        raise RepositoryUnreachable(f"the chart {release.chart.name} is not pulled")


class _Recording(Layer):
    """Records what is read. An empty namespace or name stands for all."""

    def __init__(self, below: ClusterReader) -> None:
        super().__init__(below)
        self.keys: set[Key] = set()

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        self.keys.add(Key(resource.group, resource.kind, namespace if resource.namespaced else "", name))
        return await self._below.get(resource, namespace, name, actor=actor, metadata=metadata)

    async def list(
        self,
        resource: Resource,
        namespace: str = "",
        *,
        labels: str = "",
        fields: str = "",
        actor: Actor | None = None,
        metadata: bool = False,
    ) -> Listing:
        self.keys.add(Key(resource.group, resource.kind, namespace if resource.namespaced else "", ""))
        return await self._below.list(resource, namespace, labels=labels, fields=fields, actor=actor, metadata=metadata)


async def chart_instances(planner: Planner) -> dict[Key, frozenset[Key]]:
    """The instances of charts, each with the objects that it reads or manages. Raises the problems of reading."""
    if all(family is Family.NATIVE for family in planner.settings.families):
        return {}
    cache = await gather(planner.reader, planner.settings, planner.omit)
    instances = [parent for parent in cache.parents.values() if _has_chart(cache, parent)]
    return {parent.ref.key: await _inputs(planner, cache, parent) for parent in instances}


def _has_chart(cache: Cache, parent: Parent) -> bool:
    template = cache.operator_templates.get(parent.template.key) if parent.template else None
    return bool(template and (template.get("spec") or template.get("resources") or {}).get("helm"))


async def _inputs(planner: Planner, cache: Cache, parent: Parent) -> frozenset[Key]:
    reader, charts = _Recording(planner.reader), _Unpulled()
    try:
        await plan_parents(replace(planner, reader=reader, charts=charts, preview=no_preview), cache, [parent])
    finally:
        await charts.close()
    targets: set[Key] = set()
    with suppress(Problem):  # without its inventory, the instance has no plan either
        targets.update(await Inventories(planner.reader, cache).of(parent))
    templates = [parent.template.key] if parent.template else []
    namespaces = {parent.namespace, *filter(None, (key.namespace for key in targets))}  # "" for a cluster-scoped instance
    return frozenset({parent.ref.key, *templates, *targets, *reader.keys, *(Key(*NAMESPACE, "", name) for name in namespaces)})


def is_affected(inputs: Collection[Key], changed: Collection[Key]) -> bool:
    """Whether an instance depends on a changed object. Any Tenant can change its scope, and any CRD its capabilities."""
    return any(_affects_all(key) or _is_read(key, inputs) for key in changed)


def _affects_all(key: Key) -> bool:
    return key[:2] != NAMESPACE and (key[:2] in TENANCY or is_container(key))


def _is_read(key: Key, inputs: Collection[Key]) -> bool:
    """Whether the inputs have this object, or a list that contains it."""
    return any(key._replace(namespace=space, name=name) in inputs for space in ("", key.namespace) for name in ("", key.name))
