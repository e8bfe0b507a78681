"""Turns rendered documents into targets: looks up their kinds, assigns their namespaces, and records the faulty ones."""

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from copyhold.apis.intent import Group
from copyhold.apis.meta import Key, Ref
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.common.pacing import paced
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.render.rendering import Rendering
from copyhold.manager.render.documents import Document
from copyhold.policy.accounts_namespace import check_outside
from copyhold.policy.prune.budget import is_blocked
from copyhold.policy.render.documents import check_document
from copyhold.policy.render.item_namespaces import check_namespace
from copyhold.policy.render.placement import KindInfo, Place, place
from copyhold.policy.ssa.payload import Desired


async def to_targets(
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
                record_fault(result, ref, unit.key, unit.tenant, problem, records)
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


def record_fault(result: Rendering, ref: Ref, unit: str, tenant: str, problem: Problem, records: Mapping[Key, Record]) -> None:
    """Record a faulty manifest. Its target is left unchanged, and the status shows the problem."""
    known = _find_record(ref, unit, records)
    base = known or Record(ref, "", cluster_scoped=not ref.namespace, unit=unit, tenant=tenant)
    faulty = replace(base, ok=False, reason=problem.reason, message=str(problem)[:1024], remedy=problem.remedy)
    # Only a valid manifest lifts a block of the delete budget.
    result.kept_records[base.key] = base if is_blocked(base) else faulty


def _find_record(ref: Ref, unit: str, records: Mapping[Key, Record]) -> Record | None:
    """The record of a faulty manifest's target. The manifest may not have been assigned its unit's namespace yet."""
    return records.get(ref.key) or records.get(replace(ref, namespace=unit).key)
