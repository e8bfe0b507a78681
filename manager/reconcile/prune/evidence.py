"""Gathers the evidence for the removals of a plan, and passes them through the gates. It only reads.

A gate is a pure rule that can postpone a removal or turn it into an orphan. Some gates need evidence that takes requests,
such as the contents of a *container*: a Namespace or a CRD, whose deletion deletes other objects too.
"""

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
    sources: set[Source]  # the sources of other parents on which the claims depend


async def gather(plan_ctx: PlanContext, plan: Plan, inventory: InventoryView, applies: Applies, now: datetime) -> Evidence:
    """Collect the evidence that the first gates need. Raises the problems of reading.

    The claims, contents and references stay empty. `pass_gates` reads them later, for the removals that get that far.
    """
    parent = inventory.parent
    bindings = [removal for removal in plan.removals if removal.verb != Verb.ORPHAN and is_binding(removal.key)]
    subjects = {}
    if plan.owner.traits.has_groups:
        subjects = await read_subjects(plan_ctx.reader, plan.owner, bindings)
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
    """For each container that the plan deletes, the objects in it that must stay. A failed read counts as such an object."""
    containers = {removal.key for removal in plan.removals if deletes_container(removal)}
    if not containers:
        return {}

    found: list[Content] = []
    if read is Read.RECORDED_CONTENTS:
        found += _own_contents(containers, plan, inventory)
    try:
        if read is Read.RECORDED_CONTENTS:
            found += await others.recorded(containers)
        else:
            found += await others.unrecorded(containers)
    except Problem as problem:
        found += [Content(key, Stay.WAITING, f"objects that cannot be checked ({problem})") for key in containers]

    contents: dict[Key, list[Content]] = {key: [] for key in containers}
    for content in found:
        contents[content.container].append(content)
    return contents


def _own_contents(containers: set[Key], plan: Plan, inventory: InventoryView) -> Iterable[Content]:
    """This parent's targets in the containers that must stay."""
    decisions = {decision.key: decision for decision in plan.decisions}
    for container, record in recorded_in(inventory.records, containers):
        if stay := why_own_stays(record, decisions.get(record.key), inventory.leaving):
            yield Content(container, stay, str(record.key))


async def _in_deletable_container(plan_ctx: PlanContext, plan: Plan, records: Mapping[Key, Record]) -> dict[Key, bool]:
    """For each orphan, whether a parent may delete its Namespace or CRD later, and would search for it then."""
    orphans = {removal.key: removal for removal in plan.removals if removal.verb == Verb.ORPHAN}
    containers = {key: containers_of(key, orphan.source.resource) for key, orphan in orphans.items() if is_searched(key)}

    # A parent may delete a container that it has created, unless it orphans that too.
    deletable = set()
    for container in set[Key]().union(*containers.values()):
        parents = await _creators(plan_ctx, plan.owner, container)
        has_orphan_policy = container in records and records[container].policy.deletion is Deletion.ORPHAN
        if container in orphans or has_orphan_policy:
            parents.discard(plan.owner.parent)
        if parents:
            deletable.add(container)
    return {key: not deletable.isdisjoint(containers.get(key, ())) for key in orphans}


async def _creators(plan_ctx: PlanContext, owner: Owner, container: Key) -> set[str]:
    """The UIDs of the parents that have created a Namespace or a CRD."""
    found = None
    if container[:2] == NAMESPACE:
        found = plan_ctx.tenancy.namespaces.get(container.name)
    else:
        with suppress(Forbidden):  # only a caller of the library may lack the permission
            found = await read_metadata(plan_ctx.reader, CRDS, container, actor_for(owner))
    return creators(found) if found else set()
