"""Removes withdrawn people from the bindings that a reconcile could neither remove nor apply.

For example, the spec drops a user from a RoleBinding, but the apply of the new manifest waits or fails.
Copyhold then takes only that user out of the live `subjects`, and leaves the rest of the binding as it is.
"""

import asyncio
from collections.abc import AsyncIterator, Callable, Mapping
from dataclasses import replace

import orjson

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Forbidden, ImpersonationDenied, Invalid, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.common.logs import logger
from copyhold.manager.common.pacing import gathered
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.plan.peers import Peers
from copyhold.manager.reconcile.prune.unfinished_bindings import replacements_in
from copyhold.manager.reconcile.read.actors import actor_for, proof_for
from copyhold.manager.reconcile.read.bindings import read_binding, read_subjects
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.plan.subjects import (
    EDITOR,
    Person,
    Subjects,
    granted_people,
    patch_without_people,
    recorded_without,
    removable_by_controller,
    subjects_of,
    without_people,
)
from copyhold.policy.prune.access import AccessRule, Revocation, Unfinished, Verdict
from copyhold.policy.prune.handover import SHORT_WAIT
from copyhold.policy.prune.reserved import Reservations
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.ssa.ownership import field_manager, observe
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.wording.lists import some


async def remove_withdrawn_people(
    ctx: ReconcileContext, state: ParentState, owner: Owner, bindings: list[Unfinished]
) -> tuple[dict[Key, Revocation], Result]:
    """End the access that need not wait. Returns the withdrawn access that remains."""
    if not bindings or not state.parent.traits.has_groups:
        return {}, Result()

    # 1. Read the subjects of the bindings that may have withdrawn access.
    plan_ctx = ctx.scheduler.plan_context(state.parent)
    has_left = _departures(plan_ctx, state.parent)
    why_reserved = Reservations(state.parent, plan_ctx.tenancy, plan_ctx.settings.platform).why_waiting
    rule = AccessRule(state.for_gates(), replacements_in(state, bindings), ctx.clock.now(), has_left, why_reserved)
    concerned = {binding.decision.key: binding for binding in bindings if rule.concerns(binding.decision)}
    try:
        subjects = await read_subjects(ctx.cluster, owner, (binding.decision for binding in concerned.values()))
    except Problem as problem:
        logger().warning("bindings not read", parent=str(state.parent), reason=str(problem.reason), message=str(problem))
        known = {key: state.revocations[key] for key in concerned if key in state.revocations}
        return known, Result({WHOLE: SHORT_WAIT})

    # 2. Decide whose access ends now, and remove those people.
    verdicts, shared = await judge_access(plan_ctx, rule, concerned, subjects)
    waiting = {key: verdict.waiting for key, verdict in verdicts.items() if verdict.waiting}
    ending = [(concerned[key].decision, verdict.ending) for key, verdict in verdicts.items() if verdict.ending]
    failed = await _remove_people(ctx, state, owner, ending)

    # 3. Poll, because no event ends a handover, and none shows that another parent has stopped naming a person.
    transferred = (key for key, revocation in waiting.items() if revocation.reason == Reason.HANDOVER_PENDING)
    polled_units = (concerned[key].decision.source.unit for key in (*failed, *transferred, *shared))
    return waiting | failed, Result(dict.fromkeys(polled_units, SHORT_WAIT))


def _departures(plan_ctx: PlanContext, parent: Parent) -> Callable[[Record], bool]:
    """A function that tests whether a target's unit has left the scope."""
    try:
        return departures(parent.intent(), plan_ctx.tenancy, plan_ctx.reserved)
    except Invalid:  # the status reports it, and such a spec selects nothing for certain
        return lambda _record: True


async def judge_access(
    plan_ctx: PlanContext, rule: AccessRule, concerned: Mapping[Key, Unfinished], subjects: dict[Key, Subjects]
) -> tuple[dict[Key, Verdict], list[Key]]:
    """The verdict on each binding, and the bindings whose verdict depends on another parent. It only reads."""
    items = {key: concerned[key].decision.item for key in subjects}
    # Ask the other parents of a shared binding only if someone is withdrawn, which an empty verdict rules out. A person whom
    # another parent still names keeps the access.
    shared = [key for key, item in items.items() if item.managed_by and rule.judge(concerned[key], subjects[key]) != Verdict()]
    peers = Peers(plan_ctx, rule.inventory.parent, rule.now)
    own = subjects | await peers.without_granted({key: subjects[key] for key in shared}, items)
    return {key: rule.judge(concerned[key], found) for key, found in own.items()}, shared


async def _remove_people(
    ctx: ReconcileContext, state: ParentState, owner: Owner, ending: list[tuple[Decision, frozenset[Person]]]
) -> dict[Key, Revocation]:
    """Remove these people from their bindings. Returns the access that remains because a write has failed."""
    writers = asyncio.Semaphore(ctx.settings.width)
    failed = {}
    removed = []

    async def attempt(decision: Decision, people: frozenset[Person]) -> None:
        try:
            async with writers:
                async for ended in _remove_from_binding(ctx, state, owner, decision, people):
                    removed.append(f"{some(sorted(map(str, ended)))} from {decision.key}")
                    people -= ended
        except Problem as problem:
            # The API server's message may quote a value that the manifest has from a Secret.
            remedy = "check the admission rules for bindings, and the condition Ready"
            if isinstance(problem, ImpersonationDenied):
                remedy = "the controller may not impersonate the ServiceAccount: follow the remedy in the condition Ready"
            elif problem.reason == Reason.FORBIDDEN:
                remedy = "grant the ServiceAccount patch on the binding, and bind on its role"
            message = f"the binding cannot be changed ({problem.reason}): {remedy}"
            failed[decision.key] = Revocation(people, problem.reason, message)

    await gathered(attempt(decision, people) for decision, people in ending)
    if removed:
        ctx.observer.event(state.parent, "Normal", Reason.SUBJECTS_REMOVED, f"removed {some(sorted(removed))}")
    return failed


async def _remove_from_binding(
    ctx: ReconcileContext, state: ParentState, owner: Owner, decision: Decision, people: frozenset[Person]
) -> AsyncIterator[frozenset[Person]]:
    """Remove people from one binding, and yield those that are removed. It may then raise the problem that keeps the others."""
    key = decision.key
    found = await read_binding(ctx.cluster, owner, decision)
    record = state.records.get(key)
    if found is None or record is None or found["metadata"]["uid"] != record.uid:
        return

    if subjects_of(found, decision, owner).owned_by_client and granted_people(record, people) != people:
        raise Stale(f"{key} changed after it was read")

    # Record a digest that matches no manifest. The manifest is then applied again if the user reverts the change,
    # even if the response to this write is lost.
    state.put(key, replace(record, payload=digest_of(sorted(map(str, people)))))
    try:
        await _write_without(ctx, state, owner, decision, found, people)
    except Forbidden as problem:  # the ServiceAccount often loses `bind` in the commit that removes the binding
        # The controller then removes those people whom it may remove with its own permissions.
        removable = removable_by_controller(found, record, people, owner)
        if problem.reason != Reason.FORBIDDEN or not removable:
            raise
        try:
            await _write_without(ctx, state, replace(owner, as_controller=True), decision, found, removable)
        except Forbidden as denial:  # the remedy concerns the ServiceAccount, and not the controller's own permissions
            raise (problem if isinstance(problem, ImpersonationDenied) else denial) from None
        yield removable
        if removable != people:
            raise
    else:
        yield people


async def _write_without(
    ctx: ReconcileContext, state: ParentState, owner: Owner, decision: Decision, found: Manifest, people: frozenset[Person]
) -> None:
    """Write the binding without these people: with a patch if another client owns `subjects`, and otherwise with an apply."""
    key = decision.key
    where = (resource_for(decision), key.namespace, key.name)
    actor = actor_for(owner)
    proof = proof_for(owner)
    if subjects_of(found, decision, owner).owned_by_client:
        operations = patch_without_people(found, people)
        written = await ctx.cluster.json_patch(*where, operations, manager=EDITOR, actor=actor, proof=proof)
    else:
        body = orjson.dumps(without_people(found, people, owner))
        manager = field_manager(owner.manager)
        written = (await ctx.cluster.apply(*where, body, manager=manager, force=True, actor=actor, proof=proof)).object

    record = state.records.get(key)
    if record and (mine := observe(written).held_by(owner.manager)):
        state.put(key, replace(record, fields=mine.fields, people=recorded_without(record, people)))
