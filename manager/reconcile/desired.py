"""Computes the desired targets: reads the sources, renders each group for each unit, and assigns namespaces."""

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from itertools import chain, groupby

from apis.intent import NO_GROUP, Group, GroupRef, Intent, ScopeKind
from apis.meta import Key, Ref
from apis.problems import Invalid, Problem
from apis.reasons import Reason
from apis.record import Record
from manager.common.pacing import paced
from manager.kube.interfaces import ClusterReader
from manager.reconcile.plan_context import PlanContext, UnitProblem
from manager.reconcile.rendered import RenderedInstance
from manager.reconcile.sources import Inputs
from manager.render.documents import Document, Documents, Job
from policy.plan.batching import lists_own_namespace, units_per_step
from policy.plan.decide import Owner
from policy.plan.feedback import independent_targets
from policy.plan.groups import group_refs
from policy.plan.hints import template_finding, warning_finding
from policy.plan.order import distinct
from policy.plan.placement import KindInfo, Place, check_document, place
from policy.plan.prune_budget import is_blocked
from policy.ssa.lineage import NO_LINEAGE
from policy.ssa.ownership import Live
from policy.ssa.payload import Desired
from policy.tenancy import Unit, serves


@dataclass(slots=True)
class Rendering:
    """The rendered targets. `unknown` contains the units that had a problem."""

    desired: dict[Key, Desired] = field(default_factory=dict)
    problems: list[UnitProblem] = field(default_factory=list)
    unknown: set[str] = field(default_factory=set)
    noted: dict[Key, Record] = field(default_factory=dict)
    instances: dict[str, RenderedInstance] = field(default_factory=dict)  # by unit
    failed: dict[str, Problem] = field(default_factory=dict)  # the units that could not be rendered at all
    observed: dict[Key, Live | None] = field(default_factory=dict)  # the live state on which a manifest depends

    def fail(self, unit: str, problem: Problem, source: str = "", ref: Ref | None = None, group: GroupRef = NO_GROUP) -> None:
        """Record a problem. The desired targets of this unit are then not fully known."""
        self.problems.append(UnitProblem(unit, problem, source, ref, group))
        self.unknown.add(unit)


async def render(
    plan_ctx: PlanContext,
    inputs: Inputs,
    intent: Intent,
    owner: Owner,
    units: Sequence[Unit],
    records: Mapping[Key, Record],
    now: datetime,
) -> Rendering:
    """Render all groups for these units."""
    result = Rendering()
    pairs = [
        (unit, group, index)
        for unit in units
        for index, group in enumerate(intent.groups)
        if serves(group, unit, plan_ctx.tenancy)
    ]

    refs = group_refs(intent)
    independent = [independent_targets(group) for group in intent.groups]
    in_controller = inputs.parent.traits.in_controller
    documents: list[tuple[Document, Place]] = []
    answers = await _render_in_steps(plan_ctx, inputs, intent, pairs, now)
    async for (unit, group, index), answer in paced(zip(pairs, answers, strict=True)):
        group_ref = refs[index]
        if isinstance(answer, Problem):
            result.fail(unit.key, answer, group_ref.path, group=group_ref)
            result.failed[unit.key] = answer
            continue
        if isinstance(answer, RenderedInstance):
            _record_instance(result, unit, answer, group_ref)
        else:
            _report_findings(inputs, unit, group, group_ref, answer)
            group_ref = inputs.bases.with_basis(unit, group, group_ref)

        reads_secrets = group.reads_secrets
        lineage = inputs.lineages.get((unit.key, group_ref.path), NO_LINEAGE)
        for document in answer.documents if isinstance(answer, RenderedInstance) else answer:
            where = Place(
                unit,
                intent.scope.kind,
                inputs.parent.kind.namespaced,
                owner.account,
                group.policy,
                f"{group_ref.path}{'.' if group.instance is None else ' '}{document.source}",
                until=intent.gate.until if intent.gate else "",
                trusted=bool(group.rendered) or group.instance is not None,
                elsewhere=group.instance is not None and group.instance.elsewhere,
                write_options=replace(document.write_options, secret=True) if reads_secrets else document.write_options,
                immutable=bool(group.rendered) and in_controller,
                library=not in_controller,
                group=group_ref,
                lineage=NO_LINEAGE if document.source in independent[index] else document.lineage or lineage,
            )
            documents.append((document, where))

    targets = await _to_targets(plan_ctx, documents, result, records)
    result.desired, clashes = distinct(targets)
    _mark_sources(result, inputs, intent)
    for target in targets if clashes else ():
        if target.key in clashes:
            result.fail(target.unit, clashes[target.key], target.sources[0], target.ref, target.groups[0])
            _record_fault(result, target.ref, target.unit, target.tenant, clashes[target.key], records)
    return result


def _report_findings(inputs: Inputs, unit: Unit, group: Group, group_ref: GroupRef, documents: list[Document]) -> None:
    """Report whether the template has rendered an object, and its warnings."""
    if group.template:
        rendered = any(document.source.startswith("template") for document in documents)
        inputs.found(unit, template_finding(f"{group_ref.path}.template", rendered=rendered))
    if isinstance(documents, Documents):
        for field_path, warning in documents.warnings:
            inputs.found(unit, warning_finding(field_path, warning, unit))


def _mark_sources(result: Rendering, inputs: Inputs, intent: Intent) -> None:
    """Mark the targets that the parent also reads."""
    by_namespace = intent.scope.kind in (ScopeKind.NAMESPACE, ScopeKind.ALL_NAMESPACES)
    for key, use in inputs.uses().items():
        if key in result.desired:
            as_source = replace(use, shared=use.shared and by_namespace)
            result.desired[key] = replace(result.desired[key], as_source=as_source)


def _record_instance(result: Rendering, unit: Unit, made: RenderedInstance, group: GroupRef) -> None:
    """Record a rendered instance. If some sources failed, the rest is applied and nothing is pruned."""
    result.instances[unit.key] = made
    if made.generated is not None:
        result.observed.update(made.generated.observed)
    for problem in made.problems:
        result.fail(unit.key, problem, group.path, group=group)


async def _render_in_steps(
    plan_ctx: PlanContext, inputs: Inputs, intent: Intent, pairs: Sequence[tuple[Unit, Group, int]], now: datetime
) -> list[RenderedInstance | list[Document] | Problem]:
    """Like `_render_pairs`. If each unit lists its own namespace, only a few of these lists are in memory at a time."""
    if intent.instance is not None:  # its units are rendered together
        return await _render_pairs(plan_ctx, inputs, intent, pairs, now)
    if not lists_own_namespace(intent):
        with inputs.step(plan_ctx.budget):
            return await _render_pairs(plan_ctx, inputs, intent, pairs, now)

    waiting = [list(own) for _, own in groupby(pairs, key=lambda pair: pair[0].key)]
    answers = []
    count = 1
    while units := waiting[:count]:
        with inputs.step(plan_ctx.budget) as step:
            rendered = await _render_pairs(plan_ctx, inputs, intent, list(chain.from_iterable(units)), now)
        if len(units) == 1 or not step.is_exceeded:  # otherwise each of them may fit alone
            answers += rendered
            del waiting[:count]
        count = 1 if step.is_exceeded else units_per_step(len(units), step.size)
    return answers


async def _render_pairs(
    plan_ctx: PlanContext, inputs: Inputs, intent: Intent, pairs: Sequence[tuple[Unit, Group, int]], now: datetime
) -> list[RenderedInstance | list[Document] | Problem]:
    """The documents or the problem for each pair of unit and group."""
    instances = [(unit, group) for unit, group, _ in pairs if group.instance is not None]
    source = plan_ctx.instances
    if instances and source is None:
        raise Invalid(Reason.INVALID, f"{inputs.parent}: Templates cannot be rendered: the PlanContext has no `instances`")
    shares = iter(await source.render(plan_ctx, inputs, intent, instances, now) if instances and source else ())
    jobs = iter(await inputs.jobs([pair for pair in pairs if not pair[1].rendered and pair[1].instance is None]))
    found: list[RenderedInstance | Job | list[Document] | Problem] = []
    for _, group, _ in pairs:
        if group.instance is not None:
            found.append(next(shares))
        else:
            found.append(_prerendered_documents(group) if group.rendered else next(jobs))
    rendered = iter(await plan_ctx.renderer.render([entry for entry in found if isinstance(entry, Job)], now))
    return [next(rendered) if isinstance(entry, Job) else entry for entry in found]


def _prerendered_documents(group: Group) -> list[Document]:
    """Wrap manifests that were rendered earlier. They are never evaluated as templates again."""
    return [Document(manifest, f"targets[{number}]") for number, manifest in enumerate(group.rendered)]


async def _to_targets(
    plan_ctx: PlanContext, documents: Sequence[tuple[Document, Place]], result: Rendering, records: Mapping[Key, Record]
) -> list[Desired]:
    served = await _look_up_kinds(plan_ctx.reader, documents)
    targets: list[Desired] = []
    async for document, where in paced(documents):
        try:
            ref = check_document(document.manifest, where.source)
        except Invalid as problem:
            result.fail(where.unit.key, problem, where.source, group=where.group)
            continue
        found = served[ref.api_version, ref.kind]
        try:
            if isinstance(found, Problem):
                raise found
            manifest = document.manifest
            if document.scalars:
                manifest = await plan_ctx.schemas.coerce(ref, manifest, document.scalars, where.source)
            nullable = await plan_ctx.schemas.nullable(ref, manifest)
            targets.append(place(ref, manifest, found, where, nullable))
        except Problem as problem:
            result.fail(where.unit.key, problem, where.source, ref, where.group)
            _record_fault(result, ref, where.unit.key, where.unit.tenant, problem, records)
    return targets


async def _look_up_kinds(
    reader: ClusterReader, documents: Iterable[tuple[Document, Place]]
) -> dict[tuple[str, str], KindInfo | Problem]:
    wanted = {(document.manifest.get("apiVersion"), document.manifest.get("kind")) for document, _ in documents}
    kinds = [(version, kind) for version, kind in wanted if isinstance(version, str) and isinstance(kind, str)]
    answers = await asyncio.gather(*(reader.resource(version, kind) for version, kind in kinds), return_exceptions=True)
    found: dict[tuple[str, str], KindInfo | Problem] = {}
    for kind, answer in zip(kinds, answers, strict=True):
        if isinstance(answer, BaseException) and not isinstance(answer, Problem):
            raise answer
        found[kind] = answer if isinstance(answer, Problem) else KindInfo(answer.plural, answer.namespaced, answer.verbs)
    return found


def _record_fault(result: Rendering, ref: Ref, unit: str, tenant: str, problem: Problem, records: Mapping[Key, Record]) -> None:
    """Record a faulty manifest. Its target is left unchanged, and the status shows the problem."""
    known = _find_record(ref, unit, records)
    base = known or Record(ref, "", cluster_scoped=not ref.namespace, unit=unit, tenant=tenant)
    faulty = replace(base, ok=False, reason=problem.reason, message=str(problem)[:1024])
    result.noted[base.key] = base if is_blocked(base) else faulty  # only a valid manifest lifts a block of the delete budget


def _find_record(ref: Ref, unit: str, records: Mapping[Key, Record]) -> Record | None:
    return records.get(ref.key) or records.get(replace(ref, namespace=unit).key)
