"""Builds the render jobs of groups from the results of their queries: one for each unit, or for each item of `forEach`.

A job is a group with all that its templates need, so that a worker can render it without a request. A group has three kinds of
queries: `forEach` selects its items, `context.resources` the lists for its templates, and `namespacedItems` the objects to copy.
Each query is rendered, read, and then filtered by its CEL expression `where`.
Throughout, `place` is the field path of a query, and a *finding* is a hint for the status.
The *lineage* of an object names the queries from which it descends, so that a query can leave out its own output.
"""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import NamedTuple

from copyhold.apis.intent import Engine, Query
from copyhold.apis.meta import Key, Manifest, Ref, split_api_version
from copyhold.apis.parts import part
from copyhold.apis.problems import Problem
from copyhold.manager.common.pacing import gathered
from copyhold.manager.common.plan_memory import reserve
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.reconcile.read.subject import Purpose, Subject
from copyhold.manager.render.documents import Copy, Job, visible
from copyhold.manager.render.requests import query_problem
from copyhold.policy.cel.conditions import identifiers
from copyhold.policy.copies import is_helm_release
from copyhold.policy.plan.feedback import Screened, cycle_finding, is_ancestor
from copyhold.policy.read.queries import depends_on_item, templated_texts
from copyhold.policy.render.item_digests import item_digest, selection_digest
from copyhold.policy.render.source_hints import Finding, copy_finding, helm_finding, keys_finding, renames_finding, where_finding
from copyhold.policy.ssa.lineage import NO_LINEAGE, Lineage, queries_among
from copyhold.policy.tenancy import Tenancy, TenantSource, Unit

Verdicts = Sequence[bool | Problem]
"""The result of `where` for each object of a query."""

EVALUATIONS = 2
"""The concurrent evaluations of `where` in a step. Each has the variables for all objects of its query."""

ENTRY_BYTES = 512
"""The bytes that each selected item or copy counts towards the memory limit of a plan.

They are counted because their number is the product of the numbers of units, items and sources.
"""

MEMBER_BYTES = 8
"""The bytes that each object of a context list counts towards that limit, if `where` has filtered the list."""

_NO_SELECTION = ""
"""`ItemDigest.selection` if it is unknown whether the team or the parent has deselected an item."""

_SELECT_FEWER = "select fewer objects with selector or where, or divide the namespaces among several TenantResources"


class Origin(NamedTuple):
    """What the documents of one job are rendered from."""

    subject: Subject
    lineage: Lineage = NO_LINEAGE  # of its context and its item
    undecided: Sequence[tuple[Key, Problem]] = ()  # the copies for whose source `where` has failed


Prepared = tuple[Origin, Job | Problem]


class _Context(NamedTuple):
    """The value of the template variable `context`, and the queries from which it descends."""

    lists: dict[str, list[Manifest]]  # by `Query.index`, the name under which a template finds a list
    lineage: Lineage = NO_LINEAGE


class _Evaluated(NamedTuple):
    """`Verdicts` in one byte for each object, because those of every item are kept until the end of the step."""

    selected: bytes
    problems: dict[int, Problem]  # by position


class Jobs:
    """Builds the jobs of one step of reading."""

    def __init__(self, inputs: Inputs) -> None:
        self._inputs = inputs
        self._shared = _SharedVariables(visible(inputs.parent.object))
        self._selections: dict[str, str] = {}  # by the field path of `forEach`
        self._verdicts: dict[tuple[object, ...], tuple[object, asyncio.Future[_Evaluated]]] = {}
        self._evaluating = asyncio.Semaphore(EVALUATIONS)

    async def prepare(self, subjects: Sequence[Subject]) -> list[Prepared]:
        """The jobs, or a Problem for each subject and each item whose sources could not be read."""
        return list(chain.from_iterable(await gathered(map(self._prepare, subjects))))

    async def _prepare(self, subject: Subject) -> list[Prepared]:
        variables = self._shared.variables(subject.unit, self._inputs.tenancy)
        query = subject.group.for_each
        if query is None:
            return [await self._job(subject, variables, _Context({}))]
        try:
            jobs = []
            for narrowed in await self._within_tenant(subject.unit, query):
                jobs += await self._jobs_of_items(subject, narrowed, variables)
        except Problem as problem:
            return [_failure(subject, problem)]
        return jobs

    async def _within_tenant(self, unit: Unit, query: Query) -> list[Query]:
        """With scope Tenant, one query for each namespace of the Tenant. It must not get the items of other Tenants."""
        is_tenant = bool(unit.tenant) and not unit.namespace
        if not is_tenant or query.namespace:
            return [query]
        if not (await self._inputs.resource(query.api_version, query.kind)).namespaced:
            return [query]
        return [replace(query, namespace=name) for name in self._inputs.tenancy.members(unit.tenant)]

    async def _jobs_of_items(self, subject: Subject, query_template: Query, variables: Manifest) -> list[Prepared]:
        """Build one job for each item that a query of `forEach` selects."""
        inputs = self._inputs

        # If only some items of the unit are planned, `keys` has those of this kind. Otherwise it is empty.
        kind = split_api_version(query_template.api_version)[0], query_template.kind
        keys = {key for key in inputs.only_items.get(subject.unit.key, ()) if key[:2] == kind}
        if subject.unit.key in inputs.only_items and not keys:
            return []

        # Read the items, and evaluate `where`, which may use the context.
        place = f"{subject.ref.path}.forEach"
        query = await self._render_query(subject, query_template, variables, place)
        if keys and not query.name:
            found = await inputs.single_items(subject, query, place, keys)
        else:
            found = await inputs.query(subject, query, place, Purpose.ITEMS)
        context = await self._complete_context(subject, variables, _Context({}))
        objects = inputs.visible(found.items, status=query.status)
        verdicts = await self._where(query, found, variables | {"context": context.lists}, place)
        self._report_where(subject, query, verdicts, place)
        if place not in self._selections:
            self._selections[place] = selection_digest(subject.group, inputs.intent.scope)

        async def job(manifest: Manifest, ancestors: frozenset[str], verdict: bool | Problem) -> Prepared:
            key = Ref.of(manifest).key
            own = subject._replace(item=str(key))
            if subject.owns_items_in(key.namespace):
                # The digest lets a rollout tell whether the team or the parent has changed an item. It normally covers
                # the fields of the spec that select the items: if those are unchanged and the item is gone, its team has removed
                # it. They are left out for an item that is also a target of this parent, because a rollout can delete or
                # relabel that item.
                is_target = key in (inputs.records or ())
                digest = item_digest(query, manifest, _NO_SELECTION if is_target else self._selections[place])
                inputs.item_digests[part(own.unit.key, own.item), own.ref.path] = digest
            if isinstance(verdict, Problem):
                return _failure(own, verdict)
            lineage = context.lineage.joined(Lineage(frozenset({found.query}), queries_among(ancestors)))
            return await self._job(own, variables | {"item": manifest}, context._replace(lineage=lineage))

        # An item whose `where` has failed stays in the list, so that it gets its Problem.
        wanted = []
        for manifest, ancestors, verdict in zip(objects, found.ancestors, verdicts, strict=True):
            if verdict is False:
                continue
            if not keys or Ref.of(manifest).key in keys:
                wanted.append((manifest, ancestors, verdict))
        reserve(ENTRY_BYTES * len(wanted), place, _SELECT_FEWER)
        return await gathered(job(*row) for row in wanted)

    async def _job(self, subject: Subject, variables: Manifest, context: _Context) -> Prepared:
        """Build the job of one unit or item: read the rest of its context, and the objects that it copies."""
        copies: list[Copy] = []
        undecided: list[tuple[Key, Problem]] = []
        try:
            if len(context.lists) < len(subject.group.context):
                context = await self._complete_context(subject, variables, context)
            for position in range(len(subject.group.copies)):
                found, failures = await self._copies(subject, position, variables)
                copies += found
                undecided += failures
        except Problem as problem:
            return _failure(subject, problem)
        job = Job(subject.group, variables | {"context": context.lists}, tuple(copies), subject.ref.path)
        return Origin(subject, context.lineage, undecided), job

    async def _complete_context(self, subject: Subject, variables: Manifest, known: _Context) -> _Context:
        """Add the missing lists to the `known` context. A list whose query uses the item waits until there is an item."""
        lacks_item = subject.group.for_each is not None and not subject.item
        readable = []
        for position, query in enumerate(subject.group.context):
            if query.index in known.lists:
                continue
            if lacks_item and depends_on_item(query):
                continue
            readable.append(position)
        contexts = await asyncio.gather(*(self._read_context_list(subject, position, variables) for position in readable))

        lists = dict(known.lists)
        lineage = known.lineage
        for context in contexts:
            lists |= context.lists
            lineage = lineage.joined(context.lineage)
        return _Context(lists, lineage)

    async def _read_context_list(self, subject: Subject, position: int, variables: Manifest) -> _Context:
        """One list of the context. Raises if `where` fails for an object, because an incomplete list could prune targets."""
        place = f"{subject.ref.path}.context.resources[{position}]"
        query = await self._render_query(subject, subject.group.context[position], variables, place)
        found = await self._inputs.query(subject, query, place, Purpose.CONTEXT)
        objects = self._inputs.visible(found.items, status=query.status)
        verdicts = await self._where(query, found, variables, place)
        self._report_where(subject, query, verdicts, place)
        if not query.where:
            return _Context({query.index: objects}, found.lineage)

        selected = []
        for manifest, verdict in zip(objects, verdicts, strict=True):
            if isinstance(verdict, Problem):
                raise _with_object_name(manifest, verdict)
            if verdict:
                selected.append(manifest)
        reserve(MEMBER_BYTES * len(selected), place, _SELECT_FEWER)
        return _Context({query.index: selected}, found.lineage)

    async def _copies(self, subject: Subject, position: int, variables: Manifest) -> tuple[list[Copy], list[tuple[Key, Problem]]]:
        """Return the copies of one query, and the key and the problem of each copy for whose source `where` has failed."""
        namespace = subject.unit.namespace
        place = f"{subject.ref.path}.namespacedItems[{position}]"
        query = await self._render_query(subject, subject.group.copies[position], variables, place)
        found = await self._inputs.query(subject, query, place, Purpose.COPY)
        verdicts = await self._where(query, found, variables, place)
        reserve(ENTRY_BYTES * sum(verdict is not False for verdict in verdicts), place, _SELECT_FEWER)

        copies = []
        undecided = []
        has_other_source = False  # whether any source is not the target itself
        for (source, lineage), verdict in zip(found.copies, verdicts, strict=True):
            is_own_target = query.copy_name in ("", query.name) and source["metadata"].get("namespace") == namespace
            if is_own_target or verdict is False:
                continue
            has_other_source = True
            is_helm_record = query.selects_all and is_helm_release(source)
            if is_helm_record and not self._still_copies_helm_release(subject, source, query, place):
                continue
            if isinstance(verdict, Problem):
                undecided.append((_copy_key(source, query, namespace), _with_object_name(source, verdict)))
            elif is_ancestor(source, lineage, namespace, query.copy_name):  # the copy would overwrite its own original
                self._report(subject, cycle_finding(place, Ref.of(source).key))
            else:
                copies.append(Copy(source, position, query.copy_name, lineage))

        if any(verdicts):
            self._report(subject, copy_finding(place, namespace, copies=has_other_source))
        else:
            self._report_where(subject, query, verdicts, place)
        self._report_keys(subject, query, copies, place)
        return copies, undecided

    def _report_keys(self, subject: Subject, query: Query, copies: list[Copy], place: str) -> None:
        if query.keys:
            self._report(subject, keys_finding(f"{place}.keys", query, (copy.manifest for copy in copies)))
        if query.rename_keys:
            self._report(subject, renames_finding(f"{place}.renameKeys", query, (copy.manifest for copy in copies)))

    def _still_copies_helm_release(self, subject: Subject, source: Manifest, query: Query, place: str) -> bool:
        """Whether a release record of Helm has a copy already, and report that in a hint.

        Copyhold copied these records before 0.4.0. Such a copy stays, because an upgrade deletes nothing.
        """
        is_recorded = _copy_key(source, query, subject.unit.namespace) in (self._inputs.records or ())
        self._report(subject, helm_finding(place, copied=is_recorded))
        return is_recorded

    async def _render_query(self, subject: Subject, query: Query, variables: Manifest, place: str) -> Query:
        """Evaluate the templates in the fields of a query, such as a name that depends on the namespace."""
        if subject.group.engine is Engine.NONE or not templated_texts(query):
            return query
        (answer,) = await self._inputs.renderer.queries([(query, variables)])
        if isinstance(answer, Problem):
            raise query_problem(place, answer) from answer
        return answer

    async def _where(self, query: Query, found: Screened, variables: Manifest, place: str) -> Verdicts:
        """The result of `where` for each object. Units share it, unless the expression reads their own variables."""
        if not query.where or not found.items:
            return [True] * len(found.items)
        names = identifiers(query.where)
        # In `where`, `item` is the object that is tested, so the item of `forEach` is called `each`.
        offered = {"each" if name == "item" else name: value for name, value in variables.items()}
        used = {name: value for name, value in offered.items() if name in names}

        # Units share the result if they have the same objects, and the same values of the variables that the expression uses.
        key = (place, id(found), *map(id, used.values()))
        if key not in self._verdicts:
            objects = self._inputs.visible(found.items, status=query.status)
            task = asyncio.ensure_future(self._evaluate(query.where, objects, used, place))
            self._verdicts[key] = (found, used), task  # keep both alive: an id is unique only while its object exists
        _, evaluation = self._verdicts[key]
        selected, problems = await evaluation
        return [problems.get(position, bool(verdict)) for position, verdict in enumerate(selected)]

    async def _evaluate(self, text: str, objects: list[Manifest], variables: Manifest, place: str) -> _Evaluated:
        async with self._evaluating:
            verdicts = await self._inputs.renderer.where(text, [variables | {"item": manifest} for manifest in objects])
        problems = {
            position: _with_path_of_where(place, verdict)
            for position, verdict in enumerate(verdicts)
            if isinstance(verdict, Problem)
        }
        return _Evaluated(bytes(verdict is True for verdict in verdicts), problems)

    def _report_where(self, subject: Subject, query: Query, verdicts: Verdicts, place: str) -> None:
        if verdicts:
            self._report(subject, where_finding(place, query, found=any(verdicts)))

    def _report(self, subject: Subject, finding: Finding) -> None:
        self._inputs.add_finding(subject.unit, finding, subject.item)


def _failure(subject: Subject, problem: Problem) -> Prepared:
    """The result for a subject that has no job. It has a copy of the problem, without the traceback."""
    return Origin(subject), problem.reworded(str(problem))  # a traceback would keep the objects that were read


def _with_path_of_where(place: str, problem: Problem) -> Problem:
    separator = ", " if problem.message.startswith("line ") else ": "
    return problem.reworded(f"{place}.where{separator}{problem}")


def _with_object_name(manifest: Manifest, problem: Problem) -> Problem:
    return problem.reworded(f"{Ref.of(manifest).key}: {problem}")


def _copy_key(source: Manifest, query: Query, namespace: str) -> Key:
    key = Ref.of(source).key
    return key._replace(namespace=namespace, name=query.copy_name or key.name)


@dataclass(slots=True)
class _SharedVariables:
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
    """The Tenant as templates see it.

    For a Tenant of Capsule, that includes the status and the resourceVersion, which Capsule's generators see too. Every change
    of such a Tenant triggers a reconcile.
    """
    shown = visible(tenant)
    if source is not TenantSource.CAPSULE:
        return shown
    version = {"resourceVersion": tenant["metadata"]["resourceVersion"]}
    return shown | {"metadata": shown["metadata"] | version, "status": tenant.get("status") or {}}
