"""Computes the desired targets: reads the sources, renders each group for each unit, and assigns namespaces.

A group (an entry of `spec.resources`) renders *documents*. Each becomes a `Desired` when its kind is looked up and its namespace
is assigned. A failure does not stop the others. It is recorded for its unit or its item, so that their targets are not pruned.
An item of `forEach` gets all of its targets or none: if one fails, the others are *withheld*.
"""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime

from copyhold.apis.intent import Group, GroupRef, Intent
from copyhold.apis.meta import Key
from copyhold.apis.parts import part
from copyhold.apis.problems import Problem
from copyhold.apis.record import Record
from copyhold.manager.common.pacing import gathered, paced
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.plan_context import PlanContext, UnitProblem
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.reconcile.read.subject import Subject
from copyhold.manager.reconcile.render.answers import Answer, render_in_steps
from copyhold.manager.reconcile.render.jobs import Origin
from copyhold.manager.reconcile.render.rendering import Rendering
from copyhold.manager.reconcile.render.targets import record_fault, to_targets
from copyhold.manager.render.documents import Document, Documents
from copyhold.policy.plan.decision import Owner
from copyhold.policy.plan.feedback import independent_targets
from copyhold.policy.plan.ownership.selected_names import is_selected
from copyhold.policy.render.duplicates import distinct
from copyhold.policy.render.groups import group_refs
from copyhold.policy.render.placement import Place
from copyhold.policy.render.rivals import data_left_behind
from copyhold.policy.render.source_hints import template_finding, warning_finding
from copyhold.policy.render.whole_items import whole_items
from copyhold.policy.ssa.lineage import NO_LINEAGE, Lineage
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import BY_NAMESPACE, Tenancy, Unit, serves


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
    answers = await render_in_steps(plan_ctx, inputs, intent, subjects, now)
    for subject in subjects:
        # Note the basis of each group with `forEach`, which later tells whether only a change in the unit has withdrawn a target.
        # A group whose last item was deleted has no answer, so the next loop would miss it.
        if subject.group.for_each:
            inputs.bases.with_basis(subject)

    # 2. Record the failures, and give each document its `Place`. For each group, `independent` names the documents that do not
    # use the group's context, and therefore do not descend from its sources.
    independent = {ref.path: frozenset[str]() if group.for_each else independent_targets(group) for group, ref in groups}
    documents: list[tuple[Document, Place]] = []
    async for origin, answer in paced(answers):
        _record_answer(result, inputs, origin, answer)
        if not isinstance(answer, Problem):
            documents += _with_places(inputs, owner, origin, answer, independent[origin.subject.ref.path])

    # 3. Turn the documents into targets, and withhold those of the failed items.
    by_path = {ref.path: group for group, ref in groups}
    result.unmerged = targets = await to_targets(plan_ctx, documents, result, records, by_path)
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
            record_fault(result, target.ref, target.unit, target.tenant, clashes[target.key], records)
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
    """The sources from which a document descends. A query uses this lineage to leave out its own output.

    A document from a template descends from its context and its item. A copy descends from its source and its item, but not from
    the context.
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
