"""Reads the outputs of a v2 instance from its objects, and finds its objects by label if the inventory is lost."""

import asyncio
from collections.abc import Iterable, Mapping

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked, Gone, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Actor, Cluster, Resource
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.resources import current_resource, resource_of
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.state.recover import recover
from copyhold.policy.account import account
from copyhold.policy.kube.jsonpath import VisitBudget
from copyhold.policy.stakater.outputs import MAX_VISITS, Extracted, context_of, extract, join_outputs, sources, visible_parameters
from copyhold.policy.stakater.v2labels import INSTANCE_UID


@value_class
class OutputValues:
    """The values of the outputs. `failures` is None if the Template has no outputs. `problems` are read errors to retry."""

    values: Mapping[str, Mapping[str, str]] | None = None
    failures: tuple[str, ...] | None = None
    sources: frozenset[Source] = frozenset()
    problems: tuple[Problem, ...] = ()


async def read_outputs(
    ctx: ReconcileContext, state: ParentState, template: Manifest, parameters: Mapping[str, object]
) -> OutputValues:
    """Read a Template's outputs as the instance's ServiceAccount. The caller must watch the returned `sources`.

    Never raises a Problem: an unreadable output is reported, and has no other effect.
    """
    declared = (template.get("spec") or {}).get("outputs") or ()
    if not declared:
        return OutputValues()
    reader = _Reader(ctx, state)
    context = context_of(state.parent.object, parameters)
    found = join_outputs([await reader.output(output, context) for output in declared])
    return OutputValues(found.values or None, found.failures, frozenset(reader.sources), tuple(reader.problems))


class _Reader:
    """Reads the objects of one instance, each only once."""

    def __init__(self, ctx: ReconcileContext, state: ParentState) -> None:
        plan_ctx, parent = ctx.scheduler.plan_context(state.parent), state.parent
        self._reader = plan_ctx.reader
        self._actor = Actor(account(parent.intent(), parent.namespace, plan_ctx.accounts), parent.uid)
        self._home = parent.namespace
        self._selector = f"{INSTANCE_UID}={parent.uid}"
        self._records = {record.ref: record for record in state.records.values() if record.uid and not record.gone}
        self._budget = VisitBudget(MAX_VISITS)
        self._read: dict[Key, Manifest | None] = {}
        self.sources: set[Source] = set()
        self.problems: list[Problem] = []

    async def output(self, output: Manifest, context: Manifest) -> Extracted:
        """Extract one output, or return its failure."""
        try:
            refs = sources(output, context, self._records, self._home, self._budget)
        except Invalid as problem:
            return Extracted(failures=(str(problem),))
        for ref in refs:
            # The objects of `fromAll` share one watch, because the number of watches is limited.
            place = ("", "", self._selector) if "fromAll" in output else (ref.namespace, ref.name, "")
            self.sources.add(Source(resource_of(self._records[ref]), *place))
        try:
            objects = await asyncio.gather(*(self._object(self._records[ref]) for ref in refs))
        except Problem as problem:
            self.problems.append(problem)
            return Extracted(failures=(f"output {output.get('name')!r}: {problem}",))
        return extract(output, [each for each in objects if each is not None], self._budget)

    async def _object(self, record: Record) -> Manifest | None:
        if record.key not in self._read:
            resource, ref = await current_resource(self._reader, resource_of(record)), record.ref
            self._read[record.key] = await self._reader.get(resource, ref.namespace, ref.name, actor=self._actor)
        return self._read[record.key]


def parameters_of(
    made: RenderedInstance | None, parent: Parent, resolved: Iterable[Manifest], *, frozen: bool
) -> dict[str, object]:
    """The parameters that outputs can use. An instance that is or becomes frozen can use only those in its status."""
    if made is None:
        return dict(visible_parameters(parent.status.get("resolvedParameters") or ()))
    return dict(visible_parameters(resolved)) if frozen else {each.name: each.value for each in made.parameters}


async def discover(cluster: Cluster, parent: Parent, tracked: Iterable[tuple[str, str]]) -> dict[Key, Record]:
    """Find the objects that an instance with an empty inventory provably owns, among all (group, kind) that it has rendered."""
    kinds = [await _served_resource(cluster, group, kind) for group, kind in tracked]
    return await recover(cluster, parent, [resource for resource in kinds if resource is not None])


async def _served_resource(cluster: Cluster, group: str, kind: str) -> Resource | None:
    """Any version of a kind. None if its CRD was deleted, which also deleted its objects."""
    try:
        return await cluster.any_version(group, kind)
    except (Blocked, Gone) as problem:
        if problem.reason in (Reason.KIND_UNKNOWN, Reason.ABSENT):
            return None
        raise
