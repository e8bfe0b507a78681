"""Gathers the evidence for the removals of a plan, and passes them through the gates. It only reads."""

from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from typing import NamedTuple

from copyhold.apis.intent import Deletion
from copyhold.apis.meta import Key
from copyhold.apis.problems import Forbidden, Problem
from copyhold.apis.record import Record
from copyhold.manager.kube.resources import CRDS
from copyhold.manager.reconcile.plan.contents import OtherContents, recorded_in
from copyhold.manager.reconcile.plan.dependents import read_references
from copyhold.manager.reconcile.plan.peers import Peers
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.bindings import read_subjects
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.sources import Source
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.plan.decision import Owner, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.confirm_settings import ConfirmSettings
from copyhold.policy.prune.containers import NAMESPACE, Content, Stay, containers_of, creators, is_searched, why_own_stays
from copyhold.policy.prune.data import deletes_container
from copyhold.policy.prune.evidence import Applies, Evidence, InventoryView
from copyhold.policy.prune.gates import GATES, Gate, Read, judge
from copyhold.policy.tenancy import terminating


class Judged(NamedTuple):
    """A plan after all gates."""

    plan: Plan
    evidence: Evidence
    sources: set[Source]  # those of other parents, on which the claims depend


async def gather(plan_ctx: PlanContext, plan: Plan, inventory: InventoryView, applies: Applies, now: datetime) -> Evidence:
    """The evidence for the first gates. `pass_gates` reads the rest. Raises the problems of reading."""
    parent = inventory.parent
    bindings = [removal for removal in plan.removals if removal.verb != Verb.ORPHAN and is_binding(removal.key)]
    subjects = await read_subjects(plan_ctx.reader, plan.owner, bindings) if plan.owner.traits.has_groups else {}
    return Evidence(
        inventory=inventory,
        applies=applies,
        owner=plan.owner,
        now=now,
        tenancy=plan_ctx.tenancy,
        settings=ConfirmSettings(parent),
        people={key: found.people for key, found in subjects.items() if found.only_people},
        blocks_namespace=parent.deleting and terminating(plan_ctx.tenancy.namespaces.get(parent.namespace)),
        claims={},
        contents={},
        references={},
        in_deletable_container={},
        preset=plan_ctx.settings.platform,
    )


async def pass_gates(plan_ctx: PlanContext, plan: Plan, evidence: Evidence, gates: Iterable[Gate] = GATES) -> Judged:
    """Judge the removals. The evidence of a gate is read for those that reach it. Raises the problems of reading."""
    records = evidence.inventory.records
    peers = Peers(plan_ctx, evidence.parent, evidence.now)
    others = OtherContents(plan_ctx, evidence.parent, actor_for(plan.owner), evidence.now)
    for gate in gates:
        if not plan.removals or not gate.concerns(plan.owner.traits):
            continue
        match gate.needs:
            case Read.CLAIMS:
                claims = await peers.claims(plan)
                evidence = replace(evidence, claims={removal.key: claims.get(removal.key, ()) for removal in plan.removals})
            case Read.RECORDED_CONTENTS | Read.LIVE_CONTENTS:
                evidence = replace(evidence, contents=await _contents(others, gate.needs, plan, evidence.inventory))
            case Read.REFERENCES:
                evidence = replace(evidence, references=await read_references(plan_ctx.reader, plan, records))
            case Read.CONTAINERS:
                evidence = replace(evidence, in_deletable_container=await _in_deletable_container(plan_ctx, plan, records))
        plan = judge(plan, evidence, (gate,))
    return Judged(plan, evidence, peers.sources)


async def _contents(others: OtherContents, read: Read, plan: Plan, inventory: InventoryView) -> dict[Key, list[Content]]:
    containers = {removal.key for removal in plan.removals if deletes_container(removal)}
    if not containers:
        return {}
    found = list(_own_contents(containers, plan, inventory)) if read is Read.RECORDED_CONTENTS else []
    try:
        found += await (others.recorded(containers) if read is Read.RECORDED_CONTENTS else others.unrecorded(containers))
    except Problem as problem:
        found += [Content(key, Stay.WAITING, f"objects that cannot be checked ({problem})") for key in containers]

    contents: dict[Key, list[Content]] = {key: [] for key in containers}
    for content in found:
        contents[content.container].append(content)
    return contents


def _own_contents(containers: set[Key], plan: Plan, inventory: InventoryView) -> Iterable[Content]:
    decisions = {decision.key: decision for decision in plan.decisions}
    for container, record in recorded_in(inventory.records, containers):
        if stay := why_own_stays(record, decisions.get(record.key), inventory.leaving):
            yield Content(container, stay, str(record.key))


async def _in_deletable_container(plan_ctx: PlanContext, plan: Plan, records: Mapping[Key, Record]) -> dict[Key, bool]:
    """For each orphan, whether a parent may delete its Namespace or CRD later, and would search for it then."""
    orphans = {removal.key: removal for removal in plan.removals if removal.verb == Verb.ORPHAN}
    containers = {key: containers_of(key, orphan.source.resource) if is_searched(key) else [] for key, orphan in orphans.items()}
    deletable = set()
    for key in set[Key]().union(*containers.values()):
        parents = await _creators(plan_ctx, plan.owner, key)
        if key in orphans or (key in records and records[key].policy.deletion is Deletion.ORPHAN):
            parents.discard(plan.owner.parent)
        if parents:
            deletable.add(key)
    return {key: not deletable.isdisjoint(containers[key]) for key in orphans}


async def _creators(plan_ctx: PlanContext, owner: Owner, container: Key) -> set[str]:
    found = None
    if container[:2] == NAMESPACE:
        found = plan_ctx.tenancy.namespaces.get(container.name)
    else:
        with suppress(Forbidden):  # only a caller of the library may lack the permission
            found = await read_metadata(plan_ctx.reader, CRDS, container, actor_for(owner))
    return creators(found) if found else set()
