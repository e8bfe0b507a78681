"""Computes the desired targets: reads the sources, renders each group for each unit, and assigns namespaces.

A group (an entry of `spec.resources`) renders *documents*. Each becomes a `Desired` when its kind is looked up and its namespace
is assigned. A failure does not stop the others. It is recorded for its unit or its item, so that their targets are not pruned.
An item of `forEach` gets all of its targets or none: if one fails, the others are *withheld*.
"""

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from itertools import chain, groupby

from copyhold.apis.intent import NO_GROUP, Group, GroupRef, Intent
from copyhold.apis.meta import Key, Ref
from copyhold.apis.parts import part
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.common.pacing import gathered, paced
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.reconcile.read.live import read_metadata, resource_of
from copyhold.manager.reconcile.read.plan_context import PlanContext, UnitProblem
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.reconcile.read.subject import Subject
from copyhold.manager.reconcile.render.jobs import Jobs, Origin
from copyhold.manager.render.documents import Document, Documents, Job
from copyhold.policy.accounts_namespace import check_outside
from copyhold.policy.agenda.batching import lists_own_namespace, units_per_step
from copyhold.policy.plan.decision import Owner
from copyhold.policy.plan.feedback import independent_targets
from copyhold.policy.plan.ownership.selected_names import is_selected
from copyhold.policy.prune.budget import is_blocked
from copyhold.policy.render.duplicates import distinct
from copyhold.policy.render.groups import group_refs
from copyhold.policy.render.hints import template_finding, warning_finding
from copyhold.policy.render.items import check_namespace, data_left_behind
from copyhold.policy.render.placement import KindInfo, Place, check_document, place
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.render.producers.kept_by_failures import Failures
from copyhold.policy.render.whole_items import whole_items
from copyhold.policy.ssa.lineage import NO_LINEAGE, Lineage
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import BY_NAMESPACE, Tenancy, Unit, serves

Answer = RenderedInstance | list[Document] | Problem
"""The result of rendering one group for one unit or item."""


@dataclass(slots=True)
class Rendering:
    """The rendered targets. `unknown` contains the units that had a problem."""

    desired: dict[Key, Desired] = field(default_factory=dict)
    problems: list[UnitProblem] = field(default_factory=list)
    unknown: set[str] = field(default_factory=set)
    kept_records: dict[Key, Record] = field(default_factory=dict)  # of the targets with a faulty manifest
    instances: dict[str, RenderedInstance] = field(default_factory=dict)  # by unit
    failed: dict[str, Problem] = field(default_factory=dict)  # the units that could not be rendered at all
    observed: dict[Key, Live | None] = field(default_factory=dict)  # the live state on which a manifest depends
    failed_items: FailedItems = field(default_factory=FailedItems)
    unmerged: list[Desired] = field(default_factory=list)  # each accepted rendering, with its own unit and item
    # The failed parts, each with its document if only the kind is unknown.
    faults: list[tuple[str, Ref | None]] = field(default_factory=list)
    withheld: list[Desired] = field(default_factory=list)  # the renderings of the failed items
    # `failed_items` without those whose only fault is that another item has one of their targets.
    incomplete_items: FailedItems = field(default_factory=FailedItems)

    def fail(self, unit: str, problem: Problem, source: str = "", ref: Ref | None = None, group: GroupRef = NO_GROUP) -> None:
        """Record a problem. The desired targets of this unit are then not fully known."""
        self.problems.append(UnitProblem(unit, problem, source, ref, group))
        self.unknown.add(unit)

    def fail_item(self, unit: str, item: str, ref: GroupRef, problem: Problem, unserved: Ref | None = None) -> None:
        """Record the problem of one item. The other targets of its unit are still known.

        `unserved` is the item's document, if its only fault is that the cluster does not serve its kind.
        """
        self.problems.append(UnitProblem(unit, problem, ref.path, group=ref, item=item))
        self.faults.append((part(unit, item), unserved))
        self.failed_items.add(unit, item)

    def next_plan(self, wait: float | None) -> float | None:
        """The seconds until the next plan: `wait`, unless a chart must be pulled again before that."""
        retries = (instance.generated.retry_after for instance in self.instances.values() if instance.generated)
        return min((seconds for seconds in (wait, *retries) if seconds is not None), default=None)

    def failures(self, intent: Intent, tenancy: Tenancy) -> Failures:
        """The failed units and items."""
        return Failures(intent, tenancy, self.unknown, self.failed_items)


async def render(
    plan_ctx: PlanContext,
    inputs: Inputs,
    intent: Intent,
    owner: Owner,
    units: Sequence[Unit],
    records: Mapping[Key, Record],
    now: datetime,
) -> Rendering:
    """Render all groups for these units. Of the units in `inputs.only_items`, only those items are rendered."""
    result = Rendering()

    # 1. Render the documents of each group for each unit that it serves.
    groups = list(zip(intent.groups, group_refs(intent), strict=True))
    subjects = _subjects(units, groups, inputs, plan_ctx.tenancy)
    answers = await _render_in_steps(plan_ctx, inputs, intent, subjects, now)
    for subject in subjects:
        if subject.group.for_each:  # note its basis even without an answer: its last item may have been deleted
            inputs.bases.with_basis(subject)

    # 2. Record the failures, and give each document its `Place`. `independent` has those that ignore their group's context.
    independent = {ref.path: frozenset[str]() if group.for_each else independent_targets(group) for group, ref in groups}
    documents: list[tuple[Document, Place]] = []
    async for origin, answer in paced(answers):
        _record_answer(result, inputs, origin, answer)
        if not isinstance(answer, Problem):
            documents += _with_places(inputs, owner, origin, answer, independent[origin.subject.ref.path])

    # 3. Turn the documents into targets, and withhold those of the failed items.
    by_path = {ref.path: group for group, ref in groups}
    result.unmerged = targets = await _to_targets(plan_ctx, documents, result, records, by_path)
    if any(group.for_each for group in intent.groups):
        current_records = await _records_of_targets(plan_ctx, inputs, targets, records)
        targets = _withhold_failed_items(result, intent, current_records, by_path)

    # 4. Merge the renderings of the same target. If they clash, each of their units fails.
    result.desired, clashes = distinct(targets)
    _mark_sources(result, inputs, intent)
    if not clashes:
        return result

    for target in targets:
        if target.key in clashes:
            result.fail(target.unit, clashes[target.key], target.sources[0], target.ref, target.groups[0])
            _record_fault(result, target.ref, target.unit, target.tenant, clashes[target.key], records)
    return result


def _subjects(units: Sequence[Unit], groups: Sequence[tuple[Group, GroupRef]], inputs: Inputs, tenancy: Tenancy) -> list[Subject]:
    """The groups to render for each unit. If only some items of a unit are planned, only the groups with `forEach` count."""
    subjects = []
    for unit in units:
        is_whole_unit = unit.key not in inputs.only_items
        for group, ref in groups:
            if serves(group, unit, tenancy) and (group.for_each or is_whole_unit):
                subjects.append(Subject(unit, group, ref))
    return subjects


def _withhold_failed_items(
    result: Rendering, intent: Intent, records: Mapping[Key, Record], groups: Mapping[str, Group]
) -> list[Desired]:
    """Withhold the renderings of the failed items, and return the others."""
    # If a whole group with `forEach` has failed in a unit, the recorded targets of all items there count as failed.
    of_whole_groups = (failure for failure in result.problems if not failure.item and failure.only is None)
    unread = {failure.unit for failure in of_whole_groups if groups[failure.group.path].for_each}
    result.failed_items.targets.update(key for key, record in records.items() if record.item and record.unit in unread)

    outcome = whole_items(result.unmerged, records, result.failed_items, intent, result.faults)
    result.incomplete_items = result.failed_items
    result.failed_items = outcome.failed
    result.unmerged = outcome.working
    result.withheld = outcome.withheld
    for target, problem in outcome.refused:
        result.problems.append(UnitProblem(target.unit, problem, target.groups[0].path, group=target.groups[0], item=target.item))
    return outcome.accepted


async def _records_of_targets(
    plan_ctx: PlanContext, inputs: Inputs, targets: Sequence[Desired], records: Mapping[Key, Record]
) -> dict[Key, Record]:
    """The records of the rendered targets.

    An item must not get the data of another item. If that data no longer exists, its record loses its UID, and the name is free.
    """
    found = {target.key: records[target.key] for target in targets if target.key in records}

    async def clear_uid_if_deleted(record: Record) -> None:
        with suppress(Problem):  # the data counts as existing, and the next reconcile reads it again
            if await read_metadata(plan_ctx.reader, resource_of(record), record.key, inputs.actor) is None:
                found[record.key] = replace(record, uid="")

    await gathered(map(clear_uid_if_deleted, data_left_behind(targets, found)))
    return found


def _record_answer(result: Rendering, inputs: Inputs, origin: Origin, answer: Answer) -> None:
    """Record the problems and the findings of one rendering. Its documents are handled by the caller."""
    unit, _, ref, item = origin.subject
    for key, problem in origin.undecided:
        result.problems.append(UnitProblem(unit.key, problem, ref.path, group=ref, item=item, only=key))
        result.failed_items.add_copy(unit.key, item, key)

    if isinstance(answer, RenderedInstance):
        _record_instance(result, unit, answer, ref)
    elif not isinstance(answer, Problem):
        _report_findings(inputs, origin.subject, answer)
    elif item:
        result.fail_item(unit.key, item, ref, answer)
    else:
        result.fail(unit.key, answer, ref.path, group=ref)
        result.failed[unit.key] = answer


def _with_places(
    inputs: Inputs, owner: Owner, origin: Origin, answer: RenderedInstance | list[Document], independent: frozenset[str]
) -> Iterable[tuple[Document, Place]]:
    """Pair each document with its `Place`: all that is needed besides the manifest to make a target of it."""
    unit, group, _, item = origin.subject
    intent = inputs.intent
    in_controller = inputs.parent.traits.in_controller
    reads_secrets = group.reads_secrets
    ref = inputs.bases.with_basis(origin.subject)
    item_digest = inputs.item_digests.get((part(unit.key, item), ref.path), "")
    documents = answer.documents if isinstance(answer, RenderedInstance) else answer
    separator = "." if group.instance is None else " "
    for document in documents:
        where = Place(
            unit,
            intent.scope.kind,
            inputs.parent.kind.namespaced,
            owner.account,
            group.policy,
            f"{ref.path}{separator}{document.source}",
            until=intent.gate.until if intent.gate else "",
            is_permit_or_instance=bool(group.rendered) or group.instance is not None,
            elsewhere=bool(item) or (group.instance is not None and group.instance.elsewhere),
            write_options=replace(document.write_options, secret=True) if reads_secrets else document.write_options,
            immutable=bool(group.rendered) and in_controller,
            local_permit=owner.temporary and owner.local,
            library=not in_controller,
            group=ref,
            lineage=NO_LINEAGE if document.source in independent else _lineage(document, origin),
            item=item,
            item_digest=item_digest,
            in_waves=intent.rollout is not None,
            instance=group.instance is not None,
            selected=is_selected(group, document.manifest, is_copy=document.lineage is not None),
        )
        yield document, where


def _lineage(document: Document, origin: Origin) -> Lineage:
    """The sources from which a document descends: for a template, its context and its item.

    A copy has its own lineage. It does not descend from the context, but it does descend from its item.
    """
    if document.lineage is None:
        return origin.lineage
    return document.lineage.joined(origin.lineage) if origin.subject.item else document.lineage


def _report_findings(inputs: Inputs, subject: Subject, documents: list[Document]) -> None:
    """Report whether the template has rendered an object, and its warnings."""
    unit, group, ref, item = subject
    if group.template:
        rendered = any(document.source.startswith("template") for document in documents)
        inputs.add_finding(unit, template_finding(f"{ref.path}.template", rendered=rendered), item)
    if isinstance(documents, Documents):
        for field_path, warning in documents.warnings:
            inputs.add_finding(unit, warning_finding(field_path, warning, unit, item), item)


def _mark_sources(result: Rendering, inputs: Inputs, intent: Intent) -> None:
    """Mark the targets that the parent also reads."""
    by_namespace = intent.scope.kind in BY_NAMESPACE
    for key, use in inputs.uses().items():
        if key in result.desired:
            as_source = replace(use, shared=use.shared and by_namespace)
            result.desired[key] = replace(result.desired[key], as_source=as_source)


def _record_instance(result: Rendering, unit: Unit, instance: RenderedInstance, group: GroupRef) -> None:
    """Record a rendered instance. If some sources failed, the rest is applied and nothing is pruned."""
    result.instances[unit.key] = instance
    if instance.generated is not None:
        result.observed.update(instance.generated.observed)
    if waiting := instance.waiting:
        result.problems.append(UnitProblem(unit.key, waiting, group.path, group=group))
    for problem in instance.problems:
        result.fail(unit.key, problem, group.path, group=group)


async def _render_in_steps(
    plan_ctx: PlanContext, inputs: Inputs, intent: Intent, subjects: Sequence[Subject], now: datetime
) -> list[tuple[Origin, Answer]]:
    """Render the subjects. If each unit lists its own namespace, only a few of these lists are in memory at a time.

    The first step has one unit, and the size of its lists determines how many units the next step takes.
    """
    if intent.instance is not None:  # its units are rendered together
        return await _render_subjects(plan_ctx, inputs, intent, subjects, now)
    if not lists_own_namespace(intent):
        with inputs.step(plan_ctx.budget):
            return await _render_subjects(plan_ctx, inputs, intent, subjects, now)

    waiting = [list(own) for _, own in groupby(subjects, key=lambda subject: subject.unit.key)]
    answers = []
    count = 1
    while waiting:
        units = waiting[:count]
        with inputs.step(plan_ctx.budget) as step:
            rendered = await _render_subjects(plan_ctx, inputs, intent, list(chain.from_iterable(units)), now)
        # If several units exceed the budget together, they are tried again: each of them may fit alone.
        if len(units) == 1 or not step.is_exceeded:
            answers += rendered
            del waiting[:count]
        count = 1 if step.is_exceeded else units_per_step(len(units), step.size)
    return answers


async def _render_subjects(
    plan_ctx: PlanContext, inputs: Inputs, intent: Intent, subjects: Sequence[Subject], now: datetime
) -> list[tuple[Origin, Answer]]:
    """The documents or the problem for each subject, or for each of its items."""
    answers: list[tuple[Origin, Answer]] = []

    # Instances of a Template.
    instances = [subject for subject in subjects if subject.group.instance is not None]
    if instances:
        if plan_ctx.instances is None:
            raise Invalid(Reason.INVALID, f"{inputs.parent}: Templates cannot be rendered: the PlanContext has no `instances`")
        rendered_instances = await plan_ctx.instances.render(
            plan_ctx, inputs, intent, [(subject.unit, subject.group) for subject in instances], now
        )
        answers += zip(map(Origin, instances), rendered_instances, strict=True)

    # Groups whose manifests were rendered earlier.
    answers += [(Origin(subject), _prerendered_documents(subject.group)) for subject in subjects if subject.group.rendered]

    # All other groups. A subject whose sources could not be read has a Problem in place of its job.
    others = [subject for subject in subjects if not subject.group.rendered and subject.group.instance is None]
    jobs = await Jobs(inputs).prepare(others)
    rendered = iter(await plan_ctx.renderer.render([job for _, job in jobs if isinstance(job, Job)], now))
    answers += [(origin, next(rendered) if isinstance(job, Job) else job) for origin, job in jobs]
    return answers


def _prerendered_documents(group: Group) -> list[Document]:
    """Wrap manifests that were rendered earlier. They are never evaluated as templates again."""
    return [Document(manifest, f"targets[{number}]") for number, manifest in enumerate(group.rendered)]


async def _to_targets(
    plan_ctx: PlanContext,
    documents: Sequence[tuple[Document, Place]],
    result: Rendering,
    records: Mapping[Key, Record],
    groups: Mapping[str, Group],
) -> list[Desired]:
    """Check each document, and make a target of it. A faulty one is recorded in `result` as a failure of its item or unit."""
    served = await _look_up_kinds(plan_ctx.reader, documents)
    reserved = plan_ctx.reserved
    targets: list[Desired] = []
    async for document, where in paced(documents):
        ref = None
        unit = where.unit
        try:
            ref = check_document(document.manifest, where.source)
            found = served[ref.api_version, ref.kind]
            if isinstance(found, Problem):
                raise found
            manifest = document.manifest
            if document.scalars:
                manifest = await plan_ctx.schemas.coerce(ref, manifest, document.scalars, where.source)
            target = place(ref, manifest, found, where, await plan_ctx.schemas.nullable(ref, manifest))
            check_outside(target.ref, reserved, where.source)
            if where.item:
                group = groups[where.group.path]
                check_namespace(target, group, unit, plan_ctx.tenancy, reserved, confined=where.namespaced_parent)
            targets.append(target)
        except Problem as problem:
            if where.item:
                unserved = ref if problem.reason == Reason.KIND_UNKNOWN else None
                result.fail_item(unit.key, where.item, where.group, problem, unserved)
                continue
            result.fail(unit.key, problem, where.source, ref, where.group)
            if ref is not None:
                _record_fault(result, ref, unit.key, unit.tenant, problem, records)
    return targets


async def _look_up_kinds(
    reader: ClusterReader, documents: Iterable[tuple[Document, Place]]
) -> dict[tuple[str, str], KindInfo | Problem]:
    """Look up each apiVersion and kind of the documents in API discovery, concurrently."""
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
    faulty = replace(base, ok=False, reason=problem.reason, message=str(problem)[:1024], remedy=problem.remedy)
    # Only a valid manifest lifts a block of the delete budget.
    result.kept_records[base.key] = base if is_blocked(base) else faulty


def _find_record(ref: Ref, unit: str, records: Mapping[Key, Record]) -> Record | None:
    """The record of a faulty manifest's target. The manifest may not have been assigned its unit's namespace yet."""
    return records.get(ref.key) or records.get(replace(ref, namespace=unit).key)
