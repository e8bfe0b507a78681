"""Reads the existing objects that a permit template needs for rendering, each once and as the ServiceAccount.

A group that reads Secrets is rendered twice: with the real values, and `blind`, with replaced values. A difference outside the
data of a Secret means that a Secret value would appear in plain text.
"""

import base64
from collections.abc import Sequence
from dataclasses import dataclass, field

from copyhold.apis.copyhold.query import Context
from copyhold.apis.intent import Engine, Group, Query
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.permits.snapshot.request import PermitRequest
from copyhold.manager.reconcile.read.denials import Denials
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.render.documents import LAST_APPLIED, visible
from copyhold.manager.render.requests import query_problem
from copyhold.policy.ssa.masking import is_secret

Found = dict[str, list[Manifest]]
"""The objects for each `index` of a template's context."""


@value_class
class GroupContext:
    """A group and its template variables.

    `blind` has the same variables with replaced Secret values, or is None without Secrets.
    """

    group: Group
    title: str  # "spec.resources[0]"
    variables: Manifest = field(repr=False)  # may contain Secrets
    blind: Manifest | None = field(default=None, repr=False)


@dataclass(slots=True)
class SourceReader:
    """Reads the context of one permit. `sources` has each source that was read, with its objects."""

    plan_ctx: PlanContext
    case: PermitRequest
    actor: Actor
    sources: dict[Source, list[Manifest]] = field(default_factory=dict, repr=False)

    async def readings(self) -> list[GroupContext]:
        """Read the context of each group.

        Raises Invalid for a wrong template, and Blocked if a source is missing or the ServiceAccount may not read it.
        """
        variables = {**self.case.variables, "namespace": self._namespace()}
        shared = _queries(self.case.spec.context)
        common = await self._read_queries(shared, variables, "spec.context.resources")
        return [
            await self._group_context(index, group, variables, shared, common) for index, group in enumerate(self.case.groups)
        ]

    def _namespace(self) -> Manifest:
        known = self.plan_ctx.tenancy.namespaces.get(self.case.namespace)
        if known is None:
            raise Blocked(Reason.SOURCE_MISSING, f"Namespace {self.case.namespace}: is not in the cache yet: retrying")
        return visible(known)

    async def _group_context(
        self, index: int, group: Group, variables: Manifest, shared: Sequence[Query], common: Found
    ) -> GroupContext:
        place = f"spec.resources[{index}].context.resources"
        for at, query in enumerate(group.context):
            if query.index in common:
                message = f"{place}[{at}].index: {query.index} is an index of spec.context too: rename one of them"
                raise Invalid(Reason.INVALID, message)
        context = common | await self._read_queries(group.context, variables, place, group.engine)
        secretive = any(map(_reads_secrets, (*shared, *group.context)))
        blind = {**variables, "context": mask_secrets(context)} if secretive else None
        return GroupContext(group, f"spec.resources[{index}]", {**variables, "context": context}, blind)

    async def _read_queries(
        self, queries: Sequence[Query], variables: Manifest, place: str, engine: Engine = Engine.JINJA
    ) -> Found:
        resolved = await self._render_queries(queries, variables, place) if queries and engine is Engine.JINJA else queries
        return {
            query.index: [visible(item) for item in await self._read(query, f"{place}[{at}]")]
            for at, query in enumerate(resolved)
        }

    async def _render_queries(self, queries: Sequence[Query], variables: Manifest, place: str) -> list[Query]:
        answers = await self.plan_ctx.renderer.queries([(query, variables) for query in queries])
        for at, answer in enumerate(answers):
            if isinstance(answer, Invalid):
                raise query_problem(f"{place}[{at}]", answer) from answer
            if isinstance(answer, Problem):
                raise answer
        return [answer for answer in answers if isinstance(answer, Query)]

    async def _read(self, query: Query, place: str) -> list[Manifest]:
        resource = await self.plan_ctx.reader.resource(query.api_version, query.kind)
        namespace = (query.namespace or self.case.namespace) if resource.namespaced else ""
        if self.case.local and resource.namespaced and namespace != self.case.namespace:
            message = (
                f"{place}.namespace: is {namespace}, but a ResourcePermitTemplate reads its own namespace "
                f"{self.case.namespace} only: remove the field, or use a GlobalResourcePermitTemplate"
            )
            raise Invalid(Reason.FOREIGN_NAMESPACE, message)
        source = Source(resource, namespace, query.name, str(query.selector) if query.selector else "")
        if source not in self.sources:
            try:
                self.sources[source] = await self._fetch(source)
            except Forbidden as problem:
                raise await Denials().explain(self.plan_ctx.reader, problem, self.case.parent.argument) from None
        items = self.sources[source]
        if query.name and not items and not query.optional:
            name = f"{namespace}/{query.name}" if namespace else query.name
            raise Blocked(Reason.SOURCE_MISSING, f"{place}: {query.kind} {name} does not exist: create it")
        return items

    async def _fetch(self, source: Source) -> list[Manifest]:
        reader = self.plan_ctx.reader
        if source.name:
            found = await reader.get(source.resource, source.namespace, source.name, actor=self.actor)
            return [] if found is None else [found]
        listing = await reader.list(source.resource, source.namespace, labels=source.selector, actor=self.actor)
        return sorted(listing.items, key=lambda item: (item["metadata"].get("namespace", ""), item["metadata"]["name"]))


def _queries(context: Context | None) -> tuple[Query, ...]:
    return () if context is None else tuple(one.query(one.index) for one in context.resources)


def _reads_secrets(query: Query) -> bool:
    return is_secret({"apiVersion": query.api_version, "kind": query.kind})


def mask_secrets(context: Found) -> Found:
    """The same objects, with each Secret value replaced by a placeholder."""
    return {index: [_mask_secret(item) for item in items] for index, items in context.items()}


def _mask_secret(item: Manifest) -> Manifest:
    if not is_secret(item):
        return item
    data = {key: base64.b64encode(f"value of {key}".encode()).decode() for key in item.get("data") or {}}
    metadata = {**item["metadata"]}
    if LAST_APPLIED in (metadata.get("annotations") or {}):
        metadata["annotations"] = {**metadata["annotations"], LAST_APPLIED: "{}"}  # it repeats the values
    return {**item, "metadata": metadata, "data": data}
