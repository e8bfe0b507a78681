"""Reads the objects that templates and copies need, as the parent's ServiceAccount and once for each reconcile."""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from functools import reduce
from typing import NamedTuple

from apis.intent import Engine, Group, GroupRef, Identity, Intent, Pace, Query
from apis.kind import Parent
from apis.meta import Key, Manifest, Ref, split_api_version
from apis.problems import Blocked, Forbidden, Invalid, Problem
from apis.reasons import Reason
from manager.common.pacing import gathered
from manager.common.plan_memory import check_kept, keep
from manager.common.source_budget import READING, SourceBudget, Step
from manager.kube.interfaces import Actor, ClusterReader, Resource
from manager.reconcile.bases import Bases
from manager.reconcile.denials import Denials
from manager.render.documents import Copy, Job, visible
from manager.render.pool import Renderer
from manager.render.requests import query_problem
from policy.plan.feedback import Screened, cycle_finding, distinction, is_ancestor, reads_own_output, screen
from policy.plan.groups import group_refs
from policy.plan.hints import Finding, copy_finding, keys_finding, query_finding
from policy.record_index import RecordIndex
from policy.ssa.lineage import NO_LINEAGE, Lineage, query_id
from policy.ssa.payload import SourceUse
from policy.tenancy import Tenancy, TenantSource, Unit, check_reference


@dataclass(frozen=True, slots=True)
class Source:
    """An object or a list that was read, and can be watched. An empty `namespace` means all namespaces."""

    resource: Resource
    namespace: str
    name: str
    selector: str

    def __str__(self) -> str:
        return " ".join(filter(None, (self.resource.plural, f"{self.namespace}/{self.name}".strip("/"), self.selector)))


class SourceReader(NamedTuple):
    """A group that reads a source for a unit."""

    unit: str
    group: GroupRef


Reads = dict[Source, "asyncio.Task[list[Manifest]]"]
"""The sources that have been read, or are being read."""


@dataclass(slots=True)
class Inputs:
    """Reads the sources of one reconcile. `sources` maps each source to the units that read it ("" means all)."""

    reader: ClusterReader
    renderer: Renderer
    parent: Parent
    intent: Intent
    tenancy: Tenancy
    actor: Actor
    note: Callable[[str], None] = lambda _text: None
    sources: dict[Source, set[str]] = field(default_factory=dict)
    unserved: bool = False  # a queried kind is not served yet, so it cannot be watched
    findings: dict[str, list[Finding]] = field(default_factory=dict)  # by unit
    _seen: dict[int, tuple[list[Manifest], list[Manifest]]] = field(default_factory=dict)
    _denials: Denials = field(default_factory=Denials)
    _reads: Reads = field(default_factory=dict)
    _local: Reads = field(default_factory=dict)  # of single units
    _local_step: Step | None = None
    _shared_step: Step | None = None
    _uses: dict[tuple[Source, SourceUse], list[Key]] = field(default_factory=dict)
    common: Reads | None = None  # the sources of all units, if several batches share them
    readers: dict[Source, set[SourceReader]] = field(default_factory=dict)  # of the `common` sources
    records: RecordIndex | None = None  # the inventory, if the rendering is for the parent's own plan
    bases: Bases = field(default_factory=Bases)
    all_groups: Sequence[Group] = ()  # if `intent` has only some of them
    lineages: dict[tuple[str, str], Lineage] = field(default_factory=dict)  # of each context, by unit and group path
    _screened: dict[tuple[Source, str], Screened] = field(default_factory=dict)  # by the field path of the query
    _distinctions: dict[str, str] = field(default_factory=dict)

    @contextmanager
    def step(self, budget: SourceBudget) -> Iterator[Step]:
        """Count the lists that this block reads. Yields the count for those of single units, which are discarded at its end.

        The sources of all units count separately, so that one large namespace cannot make them fail.
        """
        with budget.step() as local, budget.step() as self._shared_step:
            self._local_step = local
            try:
                yield local
            finally:
                self._local.clear()
                self._seen.clear()
                self._screened.clear()
        if not self._shared_step.is_exceeded:
            keep(self._shared_step.size)
        check_kept()

    async def jobs(self, pairs: Sequence[tuple[Unit, Group, int]]) -> list[Job | Problem]:
        """The render job for each unit and group, or a Problem if one of its sources could not be read."""
        shared = _Shared(visible(self.parent.object))
        refs = group_refs(self.intent)
        return await gathered(self._job(unit, group, refs[index], shared) for unit, group, index in pairs)

    async def _job(self, unit: Unit, group: Group, ref: GroupRef, shared: "_Shared") -> Job | Problem:
        variables = shared.variables(unit, self.tenancy)
        if not group.context and not group.copies:
            return Job(group=group, variables={**variables, "context": {}}, place=ref.path)

        try:
            context = await self._context(unit, group, ref, variables)
            copies = await self._copies(unit, group, ref, variables)
        except Problem as problem:
            return problem.reworded(str(problem))  # its traceback refers to the objects that were read
        return Job(group=group, variables={**variables, "context": context}, copies=tuple(copies), place=ref.path)

    async def _context(self, unit: Unit, group: Group, ref: GroupRef, variables: Manifest) -> dict[str, list[Manifest]]:
        place = f"{ref.path}.context.resources"
        queries = await self._render_queries(group, group.context, variables, place)
        found = await asyncio.gather(
            *(self._read(unit, group, ref, query, unit.namespace, f"{place}[{at}]") for at, query in enumerate(queries))
        )
        self.lineages[unit.key, ref.path] = reduce(Lineage.joined, (each.lineage for each in found), NO_LINEAGE)
        return {query.index: self._visible(each.items) for query, each in zip(queries, found, strict=True)}

    def _visible(self, items: list[Manifest]) -> list[Manifest]:
        """A source as templates see it. All units get the same list, so that it is sent to a worker once."""
        if id(items) not in self._seen:
            self._seen[id(items)] = items, [visible(manifest) for manifest in items]
        return self._seen[id(items)][1]

    async def _copies(self, unit: Unit, group: Group, ref: GroupRef, variables: Manifest) -> list[Copy]:
        place = f"{ref.path}.namespacedItems"
        queries = await self._render_queries(group, group.copies, variables, place)
        copies: list[Copy] = []
        for at, query in enumerate(queries):
            found = await self._read(unit, group, ref, query, self.parent.namespace, f"{place}[{at}]", copied=True)
            # An object is never copied onto itself.
            renamed = query.copy_name not in ("", query.name)
            others = [each for each in found.copies if renamed or each[0]["metadata"].get("namespace") != unit.namespace]
            if found.items:
                self.found(unit, copy_finding(f"{place}[{at}]", unit.namespace, copies=bool(others)))
            if query.keys:
                self.found(unit, keys_finding(f"{place}[{at}].keys", query, (item for item, _ in others)))
            for item, lineage in others:
                if is_ancestor(item, lineage, unit.namespace, query.copy_name):
                    self.found(unit, cycle_finding(f"{place}[{at}]", Ref.of(item).key))
                else:
                    copies.append(Copy(item, at, query.copy_name, lineage))
        return copies

    async def _render_queries(self, group: Group, queries: Sequence[Query], variables: Manifest, place: str) -> list[Query]:
        """Render the templated strings of the queries."""
        if group.engine is Engine.NONE or not any(_is_templated(query) for query in queries):
            return list(queries)
        answers = await self.renderer.queries([(query, variables) for query in queries])
        for at, answer in enumerate(answers):
            if isinstance(answer, Problem):
                raise query_problem(f"{place}[{at}]", answer) from answer
        return [answer for answer in answers if isinstance(answer, Query)]

    async def _read(
        self, unit: Unit, group: Group, ref: GroupRef, query: Query, default: str, place: str, *, copied: bool = False
    ) -> Screened:
        with _with_field_path(place):
            resource = await self.reader.resource(query.api_version, query.kind)
        if copied and not resource.namespaced:
            message = f"{place}: cluster-scoped kind {query.api_version}/{query.kind} is not allowed: copy a namespaced kind"
            raise Invalid(Reason.CLUSTER_SCOPED, message)
        namespace = self._namespace(unit, query, default, place) if resource.namespaced else ""
        source = Source(resource, namespace, query.name, str(query.selector) if query.selector else "")

        # Queries in each unit's own namespace share one cluster-wide watch.
        follows = resource.namespaced and not query.namespace and namespace == unit.namespace and bool(unit.namespace)
        watched = replace(source, namespace="") if follows else source
        newest = self.intent.rollout is not None and group.policy.rollout is Pace.IMMEDIATE  # a rollout pins the common ones
        if self.common is not None and not follows and not newest:
            self.readers.setdefault(source, set()).add(SourceReader(unit.key, ref))
        is_own_list = not (copied or query.name) and bool(namespace) and namespace == unit.namespace  # it may be templated
        local = is_own_list and self.intent.rollout is None
        with _with_field_path(place):
            items = await self.read(source, unit.key if follows else "", watched, newest=newest, local=local)
        if (source, place) not in self._screened:
            reads_own = not copied and reads_own_output(group, query)
            named = watched if copied else replace(watched, selector="")  # a context has its index, which outlasts an edit
            self._screened[source, place] = screen(items, self._query_id(group, query, named, place), reads_own=reads_own)
        screened = self._screened[source, place]
        items = screened.items
        self.bases.note(unit, ref, namespace, items)

        if screened.looped:
            self._report_cycle(unit, query, cycle_finding(place, screened.looped[0]))
        elif query.name and not items:
            self._report_missing(query, namespace, place, copied=copied)
        shared = copied or (bool(namespace) and not follows)
        if (use := (source, SourceUse(place, shared))) not in self._uses:
            self._uses[use] = [Key(resource.group, resource.kind, *_place_of(item)) for item in items]
        if not (copied and items) and not screened.looped:  # whether a source is copied also depends on its namespace
            self.found(unit, query_finding(place, query, namespace, found=bool(items), copied=copied))
        return screened

    def _query_id(self, group: Group, query: Query, source: Source, place: str) -> str:
        if place not in self._distinctions:
            self._distinctions[place] = distinction(self.all_groups or self.intent.groups, group, query)
        return query_id(self.parent.uid, source.resource.group, str(source), query.index, self._distinctions[place])

    def _report_cycle(self, unit: Unit, query: Query, finding: Finding) -> None:
        """Raise Blocked for a required source."""
        if query.name and not query.optional:
            raise Blocked(Reason.SOURCE_MISSING, f"{finding.place}: {finding.gap}")
        self.found(unit, finding)

    def _namespace(self, unit: Unit, query: Query, default: str, place: str) -> str:
        """The namespace in which a query reads a namespaced kind. Raises a Problem if the parent may not read there."""
        namespace = query.namespace or default
        if self.parent.kind.namespaced:
            check_reference(unit, namespace, self.tenancy, place)
        if query.name and not namespace:
            raise Invalid(Reason.INVALID, f"{place}: namespace is missing: set it, or use a selector instead of name")
        return namespace

    def _report_missing(self, query: Query, namespace: str, place: str, *, copied: bool) -> None:
        """Raise Blocked for a required source, and add a note for an optional one."""
        name = f"{namespace}/{query.name}" if namespace else query.name
        message = f"{query.kind} {name} does not exist"
        if not query.optional:
            effect = "which prunes its copies" if copied else "and handle the empty list in the templates"
            raise Blocked(Reason.SOURCE_MISSING, f"{place}: {message}: create it, or set optional: true, {effect}")
        self.note(f"{message} and is optional: skipped")

    def uses(self) -> dict[Key, SourceUse]:
        """The objects that were read, and those that the spec names for other units."""
        uses = sorted(self._uses.items(), key=lambda entry: (entry[0][1].shared, entry[0][1].place))
        found = {key: use for (_, use), keys in uses for key in keys}
        for index, group in enumerate(self.intent.groups):
            for name, queries in (("context.resources", group.context), ("namespacedItems", group.copies)):
                for at, query in enumerate(queries):
                    key = Key(split_api_version(query.api_version)[0], query.kind, query.namespace, query.name)
                    found[key] = SourceUse(f"spec.resources[{index}].{name}[{at}]", shared=bool(query.namespace))
        return found

    def found(self, unit: Unit, finding: Finding) -> None:
        """Record a finding about a source or a template for a unit."""
        self.findings.setdefault(unit.key, []).append(finding)

    async def resource(self, api_version: str, kind: str) -> Resource:
        """Look up a kind, and set `unserved` if it is unknown. Raises the problems of discovery."""
        try:
            return await self.reader.resource(api_version, kind)
        except Blocked as problem:
            self.unserved = self.unserved or problem.reason == Reason.KIND_UNKNOWN
            raise

    def impersonating(self, account: Identity) -> "Inputs":
        """A reader for another ServiceAccount. It shares `sources`, but none of the objects that were read."""
        return replace(self, actor=replace(self.actor, identity=account), _reads={}, _local={}, common=None)

    def watch(self, source: Source, unit: str = "") -> None:
        """Record a source of the unit. The unit "" means all units."""
        self.sources.setdefault(source, set()).add(unit)

    async def read(
        self, source: Source, unit: str = "", watched: Source | None = None, *, newest: bool = False, local: bool = False
    ) -> list[Manifest]:
        """Read a source, and record it (or `watched`) as a source of the unit. A `local` one is kept only for this step."""
        self.watch(watched or source, unit)
        local = local or bool(unit)
        shared = self._reads if newest or self.common is None else self.common
        reads = self._local if local else shared
        if source not in reads:
            reads[source] = asyncio.ensure_future(self._fetch(source, self._local_step if local else self._shared_step))
        try:
            return await reads[source]
        except Forbidden as problem:
            raise await self._denials.explain(self.reader, problem) from None

    async def _fetch(self, source: Source, step: Step | None) -> list[Manifest]:
        READING.set(step)
        if source.name:
            found = await self.reader.get(source.resource, source.namespace, source.name, actor=self.actor)
            return [] if found is None else [found]
        async with step.listing() if step else nullcontext():
            listing = await self.reader.list(source.resource, source.namespace, labels=source.selector, actor=self.actor)
        return sorted(listing.items, key=_place_of)


def _place_of(item: Manifest) -> tuple[str, str]:
    return item["metadata"].get("namespace", ""), item["metadata"]["name"]


@dataclass(slots=True)
class _Shared:
    """The template variables that many units share, built once."""

    parent: Manifest
    tenants: dict[str, Manifest] = field(default_factory=dict)

    def variables(self, unit: Unit, tenancy: Tenancy) -> Manifest:
        found: Manifest = {"parent": self.parent}
        if unit.tenant:
            if unit.tenant not in self.tenants:
                self.tenants[unit.tenant] = _visible_tenant(tenancy.tenants[unit.tenant], tenancy.source)
            found["tenant"] = self.tenants[unit.tenant]
        if unit.namespace:
            found["namespace"] = visible(tenancy.namespaces[unit.namespace])
        return found


def _visible_tenant(tenant: Manifest, source: TenantSource) -> Manifest:
    """Capsule's generators also see the status and the resourceVersion. Every change of such a Tenant triggers a reconcile."""
    shown = visible(tenant)
    if source is not TenantSource.CAPSULE:
        return shown
    version = {"resourceVersion": tenant["metadata"]["resourceVersion"]}
    return shown | {"metadata": shown["metadata"] | version, "status": tenant.get("status") or {}}


@contextmanager
def _with_field_path(place: str) -> Iterator[None]:
    """Prefix the message of a problem with this field path in the spec."""
    try:
        yield
    except Problem as problem:
        raise problem.reworded(f"{place}: {problem}") from None


def _is_templated(query: Query) -> bool:
    texts = (query.name, query.namespace, query.copy_name, str(query.selector or ""))
    return any("{{" in text or "{%" in text for text in texts)
