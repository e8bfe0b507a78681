"""Reads the objects that templates and copies need, as the parent's ServiceAccount and once for each reconcile.

A group has *queries*, such as "the Secrets with this label". For one unit, a query resolves to a `Source`: a get or a list. The
result is *screened*, which leaves out the objects that descend from the same query, so that a parent does not feed on its own
output. `Inputs` also collects the sources to watch, and the *findings*: hints for the status, such as an empty result.
Throughout, `place` is the field path of a query, such as `spec.resources[0].forEach`.
A source is either read for one unit, such as a list in that unit's namespace, or shared by all units. The units are read in
*steps* of a few at a time. The sources of single units are dropped after each step, and the shared ones stay.
"""

import asyncio
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import NamedTuple

from copyhold.apis.advice import advised
from copyhold.apis.intent import Group, GroupRef, Identity, Intent, Pace, Query
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, split_api_version
from copyhold.apis.problems import Blocked, Forbidden, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common.pacing import gathered
from copyhold.manager.common.plan_memory import check_kept, keep
from copyhold.manager.common.source_budget import READING, SourceBudget, Step
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Resource
from copyhold.manager.reconcile.read.bases import Bases
from copyhold.manager.reconcile.read.denials import Denials
from copyhold.manager.reconcile.read.subject import Purpose, Subject
from copyhold.manager.render.documents import visible
from copyhold.manager.render.pool import Renderer
from copyhold.policy.plan.feedback import Screened, cycle_finding, distinction, reads_own_output, screen
from copyhold.policy.read.denials import rbac_argument
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.source_hints import Finding, query_finding
from copyhold.policy.ssa.lineage import query_id
from copyhold.policy.ssa.payload import SourceUse
from copyhold.policy.tenancy import Tenancy, Unit, check_reference


@value_class
class Source:
    """An object or a list that was read, and can be watched. An empty `namespace` means all namespaces."""

    resource: Resource
    namespace: str
    name: str
    selector: str
    ignores_status: bool = False
    has_items: bool = False  # it is the list of a `forEach`, so a change concerns only one item
    only: str = ""  # narrows a list to the object with this name; unlike `name`, it needs no permission to get

    def __str__(self) -> str:
        return " ".join(filter(None, (self.resource.plural, f"{self.namespace}/{self.name}".strip("/"), self.selector)))


class SourceReader(NamedTuple):
    """A group that reads a source for a unit."""

    unit: str
    group: GroupRef
    for_item: bool = False  # without an item, it would not read the source


_IF_OPTIONAL = {
    Purpose.CONTEXT: "and handle the empty list in the templates",
    Purpose.COPY: "which prunes its copies",
    Purpose.ITEMS: "which prunes its targets",
}
"""What `optional: true` entails, for the remedy of a missing source."""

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
    note: Callable[[str], None] = lambda _text: None  # reports that an optional source is missing
    rbac_options: str = ""  # the options for the `copyhold rbac` command that a remedy suggests
    # The shared sources, if several batches use the same reads. A rollout pins these reads.
    common: Reads | None = None
    records: RecordIndex | None = None  # the inventory, if the rendering is for the parent's own plan
    all_groups: Sequence[Group] = ()  # if `intent` has only some of them
    only_items: dict[str, set[Key]] = field(default_factory=dict)  # for the units of which only some parts are planned

    # What the reads have found out.
    sources: dict[Source, set[str]] = field(default_factory=dict)
    readers: dict[Source, set[SourceReader]] = field(default_factory=dict)  # who reads each `common` source
    unserved: bool = False  # a queried kind is not served yet, so it cannot be watched
    findings: dict[str, list[Finding]] = field(default_factory=dict)  # by unit
    bases: Bases = field(default_factory=Bases)
    item_digests: dict[tuple[str, str], str] = field(default_factory=dict)  # of the units' own items, by part and group path
    # The objects that each use of a source has found. `uses` reports them.
    _uses: dict[tuple[Source, SourceUse], list[Key]] = field(default_factory=dict)

    # Caches.
    _reads: Reads = field(default_factory=dict)  # the shared sources that are not in `common`
    _local: Reads = field(default_factory=dict)  # the sources of single units, until the end of the step
    _visible: dict[int, tuple[list[Manifest], list[Manifest]]] = field(default_factory=dict)  # by the id of a list
    _screened: dict[tuple[Source, str], Screened] = field(default_factory=dict)  # by the field path of the query
    _distinctions: dict[str, str] = field(default_factory=dict)  # what tells a query from an equal one in another group
    _denials: Denials = field(default_factory=Denials)

    # The sizes of the lists that the current step has read.
    _local_step: Step | None = None
    _shared_step: Step | None = None

    @contextmanager
    def step(self, budget: SourceBudget) -> Iterator[Step]:
        """Read the sources of some units in this block, and count the size of the lists against the budget.

        Yields the count for the lists of single units, which are discarded at the end of the block. The shared sources
        count separately, so that one large namespace cannot make them fail.
        """
        with budget.step() as local, budget.step() as self._shared_step:
            self._local_step = local
            try:
                yield local
            finally:
                self._local.clear()
                self._visible.clear()
                self._screened.clear()
        # The shared sources stay, so they count towards the memory of the plan.
        if not self._shared_step.is_exceeded:
            keep(self._shared_step.size)
        check_kept()

    def visible(self, items: list[Manifest], *, status: bool) -> list[Manifest]:
        """A source as templates see it. All units get the same list, so that it is sent to a worker once."""
        if id(items) not in self._visible:
            self._visible[id(items)] = items, [visible(manifest, status=status) for manifest in items]
        return self._visible[id(items)][1]

    async def query(self, subject: Subject, query: Query, place: str, purpose: Purpose) -> Screened:
        """The objects of a rendered query, before its `where`. Raises a Problem that names the field path `place`."""
        unit = subject.unit
        copied = purpose is Purpose.COPY
        source = await self._source(unit, query, place, purpose)
        namespace = source.namespace

        # 1. Choose what to watch. Queries in each unit's own namespace share one cluster-wide watch.
        is_in_unit_namespace = bool(namespace) and namespace == unit.namespace  # also if a template has named it
        defaults_to_unit = is_in_unit_namespace and not query.namespace
        is_in_own_namespace = defaults_to_unit or (source.has_items and subject.owns_items_in(namespace))
        watched = replace(source, namespace="") if is_in_own_namespace else source

        # 2. Read. A rollout pins the sources that units share, except for a group that skips the waves.
        unpinned = self.intent.rollout is not None and subject.group.policy.rollout is Pace.IMMEDIATE
        can_be_pinned = not is_in_own_namespace and not unpinned
        if self.common is not None and can_be_pinned:
            self.readers.setdefault(source, set()).add(SourceReader(unit.key, subject.ref, bool(subject.item)))
        # A list in the unit's namespace is dropped after the step, unless a rollout may need it for its digests.
        is_list_for_templates = not (copied or query.name)
        is_own_list = is_list_for_templates and is_in_unit_namespace
        local = is_own_list and self.intent.rollout is None
        with _with_field_path(place):
            items = await self.read(source, unit.key if is_in_own_namespace else "", watched, unpinned=unpinned, local=local)

        # 3. Leave out the query's own output.
        if (source, place) not in self._screened:
            # The ID of a query depends on its source. For a copy, that is the real source and not the watched one, so that the
            # unit whose namespace contains the source gets the same ID as all others.
            identifying_source = source if copied else watched
            self._screened[source, place] = self._screen(items, subject.group, query, identifying_source, place, purpose)
        screened = self._screened[source, place]
        self.bases.note(subject, purpose, namespace, screened.items)

        # 4. Report a cycle, a missing object or an empty result.
        if screened.looped:
            self._report_cycle(subject, query, cycle_finding(place, screened.looped[0]))
        elif query.name and not screened.items:
            self._report_missing(query, namespace, place, purpose)
        is_shared = copied or (bool(namespace) and not is_in_own_namespace)
        self._note_use(source, SourceUse(place, is_shared, "" if copied else screened.query), screened)
        is_empty = not screened.items and not screened.looped
        # If screening has emptied a list for the templates, the query did find objects, so no hint calls it empty.
        has_own_output = bool(items) and is_list_for_templates
        if is_empty and not has_own_output:
            self.add_finding(unit, query_finding(place, query, namespace, found=False, copied=copied), subject.item)
        return screened

    async def single_items(self, subject: Subject, query: Query, place: str, keys: Iterable[Key]) -> Screened:
        """Like `query` for `forEach`, but it reads only these objects."""
        whole = await self._source(subject.unit, query, place, Purpose.ITEMS)
        wanted = sorted(key for key in keys if whole.namespace in ("", key.namespace))
        with _with_field_path(place):
            found = await gathered(
                self._read_once(self._reads, replace(whole, namespace=key.namespace, only=key.name)) for key in wanted
            )
        screened = self._screen(list(chain.from_iterable(found)), subject.group, query, whole, place, Purpose.ITEMS)
        self.bases.note(subject, Purpose.ITEMS, whole.namespace, screened.items)
        self._note_use(whole, SourceUse(place, bool(query.namespace)), screened)
        for key in screened.looped:
            self.add_finding(subject.unit, cycle_finding(place, key), str(key))
        return screened

    async def _source(self, unit: Unit, query: Query, place: str, purpose: Purpose) -> Source:
        """Resolve the kind and the namespace of a query for a unit. Raises a Problem if the query is not allowed."""
        with _with_field_path(place):
            resource = await self.reader.resource(query.api_version, query.kind)
        if purpose is Purpose.COPY and not resource.namespaced:
            message = f"{place}: cluster-scoped kind {query.api_version}/{query.kind} is not allowed: copy a namespaced kind"
            raise Invalid(Reason.CLUSTER_SCOPED, message)
        default = self.parent.namespace if purpose is Purpose.COPY else unit.namespace
        namespace = self._namespace(unit, query, default, place) if resource.namespaced else ""
        selector = str(query.selector) if query.selector else ""
        has_items = purpose is Purpose.ITEMS and not query.name
        return Source(resource, namespace, query.name, selector, ignores_status=not query.status, has_items=has_items)

    def _note_use(self, source: Source, use: SourceUse, found: Screened) -> None:
        if (source, use) not in self._uses:
            self._uses[source, use] = [
                Key(source.resource.group, source.resource.kind, *_namespace_and_name(item)) for item in found.items
            ]

    def _screen(
        self, items: list[Manifest], group: Group, query: Query, watched: Source, place: str, purpose: Purpose
    ) -> Screened:
        """Compute the ID of a query, and leave out the objects whose lineage annotation names it as an ancestor."""
        if purpose is Purpose.ITEMS:
            # No edit of the query changes this ID. Otherwise the group's own targets would count as items for a moment.
            return screen(items, query_id(self.parent.uid, watched.resource.group, query.kind), reads_own=False)

        if place not in self._distinctions:
            self._distinctions[place] = distinction(self.all_groups or self.intent.groups, group, query)
        # A list of the context is identified by its name, `query.index`, so an edit of its selector keeps the ID.
        identifying_source = watched if purpose is Purpose.COPY else replace(watched, selector="")
        own = query_id(self.parent.uid, watched.resource.group, str(identifying_source), query.index, self._distinctions[place])
        return screen(items, own, reads_own=purpose is Purpose.CONTEXT and reads_own_output(group, query), keys=query.keys)

    def _report_cycle(self, subject: Subject, query: Query, finding: Finding) -> None:
        """Report that a source descends from the query's own output. Raises Blocked if it is required."""
        if query.name and not query.optional:
            raise Blocked(Reason.SOURCE_MISSING, f"{finding.place}: {finding.hint}")
        self.add_finding(subject.unit, finding, subject.item)

    def _namespace(self, unit: Unit, query: Query, default: str, place: str) -> str:
        """The namespace in which a query reads a namespaced kind. Raises a Problem if the parent may not read there."""
        namespace = query.namespace or default
        if self.parent.kind.namespaced:
            check_reference(unit, namespace, self.tenancy, place)
        if query.name and not namespace:
            raise Invalid(Reason.INVALID, f"{place}: namespace is missing: set it, or use a selector instead of name")
        return namespace

    def _report_missing(self, query: Query, namespace: str, place: str, purpose: Purpose) -> None:
        """Raise Blocked for a required source, and add a note for an optional one."""
        name = f"{namespace}/{query.name}" if namespace else query.name
        message = f"{query.kind} {name} does not exist"
        if not query.optional:
            remedy = f"create it, or set optional: true, {_IF_OPTIONAL[purpose]}"
            raise Blocked(Reason.SOURCE_MISSING, advised(f"{place}: {message}", remedy))
        self.note(f"{message} and is optional: skipped")

    def uses(self) -> dict[Key, SourceUse]:
        """How the parent uses each source object: those that were read, and those that the spec names for other units."""
        # If an object has several uses, the last one counts, so the shared ones come last.
        found = {}
        uses = [(use, keys) for (_, use), keys in self._uses.items()]
        for use, keys in sorted(uses, key=lambda entry: (entry[0].shared, entry[0].place)):
            for key in keys:
                found[key] = use

        for index, group in enumerate(self.intent.groups):
            for place, query in group.queries.items():
                key = Key(split_api_version(query.api_version)[0], query.kind, query.namespace, query.name)
                reader = found[key].query if key in found else ""
                found[key] = SourceUse(f"spec.resources[{index}].{place}", shared=bool(query.namespace), query=reader)
        return found

    def add_finding(self, unit: Unit, finding: Finding, item: str = "") -> None:
        """Record a finding about a source or a template for a unit. It is normal that a query is empty for one item."""
        if not item:
            self.findings.setdefault(unit.key, []).append(finding)
        elif finding.always:
            self.findings.setdefault(unit.key, []).append(finding._replace(item=item))

    async def resource(self, api_version: str, kind: str) -> Resource:
        """Look up a kind, and set `unserved` if it is unknown. Raises the problems of discovery."""
        try:
            return await self.reader.resource(api_version, kind)
        except Blocked as problem:
            self.unserved = self.unserved or problem.reason == Reason.KIND_UNKNOWN
            raise

    def impersonating(self, account: Identity) -> Inputs:
        """A reader for another ServiceAccount. It shares `sources`, but none of the objects that were read."""
        return replace(self, actor=replace(self.actor, identity=account), _reads={}, _local={}, common=None)

    def watch(self, source: Source, unit: str = "") -> None:
        """Record a source of the unit. The unit "" means all units."""
        self.sources.setdefault(source, set()).add(unit)

    async def read(
        self, source: Source, unit: str = "", watched: Source | None = None, *, unpinned: bool = False, local: bool = False
    ) -> list[Manifest]:
        """Read a source, and record that a change of it concerns the unit. `watched` is recorded in its place, if it is given.

        The result is cached in one of three places:

        - until the end of the step, if it is `local` or is read for one `unit`
        - in `common`, which the batches share and a rollout pins
        - in this object alone, if it is `unpinned` or there is no `common`
        """
        self.watch(watched or source, unit)
        local = local or bool(unit)
        shared = self._reads if unpinned or self.common is None else self.common
        return await self._read_once(self._local if local else shared, source)

    async def _read_once(self, reads: Reads, source: Source) -> list[Manifest]:
        """Read a source unless `reads` has it. Concurrent callers wait for the same request."""
        if source not in reads:
            step = self._local_step if reads is self._local else self._shared_step
            reads[source] = asyncio.ensure_future(self._fetch(source, step))
        try:
            return await reads[source]
        except Forbidden as problem:
            # `copyhold rbac` does not cover the ServiceAccount that reads the parameters of an instance.
            argument = rbac_argument(self.parent, self.rbac_options) if self.parent.traits.has_groups else ""
            raise await self._denials.explain(self.reader, problem, argument) from None

    async def _fetch(self, source: Source, step: Step | None) -> list[Manifest]:
        READING.set(step)  # the client counts the size of its responses there
        if source.name:
            found = await self.reader.get(source.resource, source.namespace, source.name, actor=self.actor)
            return [] if found is None else [found]
        async with step.listing() if step else nullcontext():
            listing = await self.reader.list(
                source.resource, source.namespace, labels=source.selector, fields=_name_selector(source.only), actor=self.actor
            )
        return sorted(listing.items, key=_namespace_and_name)


def _namespace_and_name(item: Manifest) -> tuple[str, str]:
    return item["metadata"].get("namespace", ""), item["metadata"]["name"]


@contextmanager
def _with_field_path(place: str) -> Iterator[None]:
    """Prefix the message of a problem with this field path in the spec."""
    try:
        yield
    except Problem as problem:
        raise problem.reworded(f"{place}: {problem}") from None


def _name_selector(name: str) -> str:
    """The field selector for one name, with its special characters escaped, or "" for all objects."""
    if not name:
        return ""
    return "metadata.name=" + re.sub(r"[\\,=]", r"\\\g<0>", name)
