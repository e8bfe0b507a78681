"""Executes a plan. This is the only module that writes to targets: it has one action for each verb."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field, replace
from datetime import datetime

import orjson

from apis.meta import Manifest
from apis.problems import Blocked, Conflict, Forbidden, Gone, Invalid, Problem, Stale, Unavailable
from apis.reasons import Reason
from apis.record import Record
from apis.values import value_class
from manager.common.pacing import paced
from manager.kube.interfaces import Cluster
from manager.reconcile.denials import Denials
from manager.reconcile.live import read_metadata
from manager.reconcile.ssa import (
    actor_for,
    check_unchanged,
    end_claims,
    let_loose,
    patch,
    proof_for,
    read,
    reclaim,
    resource_for,
    try_read,
    write,
)
from policy.plan.decide import Decision, Owner, Verb, after_delete
from policy.plan.left_behind import release_command
from policy.plan.leftovers import UNKNOWN_FIELDS
from policy.plan.order import Plan, steps
from policy.plan.records import applied_record, joined_record, settle
from policy.plan.write_options import has_merged, marks_update, member
from policy.ssa.added_fields import removal_patch
from policy.ssa.entries import pinned
from policy.ssa.merge_lists import leave
from policy.ssa.ownership import Live, field_manager, observe, orphan_patch, summarize, without_owner
from policy.ssa.payload import identity_only, marks_only
from policy.ssa.predecessor import without_predecessor

MAX_CONCURRENT_WRITES = 24
"""Concurrent requests for targets. More do not make a kube-apiserver faster."""


@value_class
class Outcome:
    """The result of one decision. If `record` is None, the record is dropped. `live` is the object in the response, if any."""

    decision: Decision
    record: Record | None
    problem: Problem | None = None
    live: Live | None = None
    wrote: bool = False

    @property
    def stale(self) -> bool:
        """Whether the target changed concurrently, and must be read and planned again."""
        return isinstance(self.problem, Stale) and not isinstance(self.problem, Conflict)


Between = Callable[[], Awaitable[None]]
"""Awaited before each write. Only programs for release 0.1.0 pass it."""

Stopped = Callable[[], bool]
"""Called before each write. Once it is true, the writes in flight complete, and no other starts."""


def never() -> bool:
    """The `Stopped` of work that must complete, such as a revocation."""
    return False


@dataclass(frozen=True, slots=True)
class ExecuteOptions:
    """The executor's inputs besides the plan."""

    cluster: Cluster
    now: Callable[[], datetime]
    exists: Callable[[str], bool] = lambda _uid: True  # whether a parent exists
    holds: Callable[[], bool] = lambda: True  # whether this replica still has the Lease
    between: Between | None = None
    until: datetime | None = None  # nothing is applied from this time on
    whole: bool = False  # after a failure, skip the later ranks (for a permit: the permissions)
    width: int = MAX_CONCURRENT_WRITES
    denials: Denials = field(default_factory=Denials)
    writers: asyncio.Semaphore | None = None  # limits the concurrent writes of several plans
    stopped: Stopped = never


async def execute(options: ExecuteOptions, plan: Plan) -> AsyncIterator[Outcome]:
    """Execute a plan rank by rank, and yield each outcome as it arrives.

    Each target gets at most one attempt. A failure stops no other target, unless `options.whole` is set.
    A write that was not started has no outcome.
    """
    failed = False
    for step in steps(plan.decisions, temporary=plan.owner.temporary):
        idle = [decision for decision in step if not decision.writes]
        async for decision in paced(idle):
            yield Outcome(decision, settle(decision, plan.owner))
        async for outcome in _execute_concurrently(options, plan.owner, [decision for decision in step if decision.writes]):
            failed = failed or (outcome.problem is not None and not outcome.stale)
            yield outcome
        if failed and options.whole:
            return


async def _execute_concurrently(options: ExecuteOptions, owner: Owner, decisions: Sequence[Decision]) -> AsyncIterator[Outcome]:
    """Execute decisions concurrently. A few workers share one iterator, which avoids a task for each target."""
    if not decisions:
        return
    done: asyncio.Queue[Outcome | asyncio.Task[None]] = asyncio.Queue()
    waiting = iter(decisions)
    count = min(options.width, len(decisions))
    workers = {asyncio.create_task(_work(options, owner, waiting, done.put_nowait)) for _ in range(count)}
    for worker in workers:
        worker.add_done_callback(done.put_nowait)

    try:
        for _ in decisions:
            while not isinstance(arrival := await done.get(), Outcome):
                arrival.result()  # raises the error of a bug
                workers.remove(arrival)
                if not workers:
                    return
            yield arrival
    finally:
        for worker in workers:
            worker.cancel()
        await asyncio.gather(*workers, return_exceptions=True)


async def _work(options: ExecuteOptions, owner: Owner, waiting: Iterator[Decision], deliver: Callable[[Outcome], None]) -> None:
    async with options.writers or nullcontext():
        for decision in waiting:
            if options.between is not None:
                await options.between()
            if options.stopped():
                return
            deliver(await execute_one(options, owner, decision))


async def execute_one(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Execute one decision. If pruning is forbidden, retry with the ServiceAccount that is recorded for the target."""
    try:
        return await _act(options, owner, decision)
    except Forbidden as problem:
        former = _former_account(owner, decision)
        if former is None:
            return _failure_outcome(owner, decision, await options.denials.explain(options.cluster, problem))
    except Problem as problem:
        return _failure_outcome(owner, decision, problem)
    try:
        return await _act(options, replace(owner, account=former), decision)
    except Problem as problem:
        return _failure_outcome(owner, decision, await options.denials.explain(options.cluster, problem))


async def _act(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Run the action of the verb. Pruning falls back to any served version of the kind, if the recorded one was removed."""
    try:
        return await ACTIONS[decision.verb](options, owner, decision)
    except Gone as problem:
        if problem.what != "kind" or decision.item.desired is not None:
            raise
    except Stale as problem:
        if problem.reason == Reason.VERSION_GONE:
            await _renew_entries(options, owner, decision)
        raise
    record, key = decision.item.record, decision.key
    try:
        served = await options.cluster.any_version(key.group, key.kind)
    except Blocked as problem:
        if problem.reason == Reason.KIND_UNKNOWN:
            return Outcome(decision, None)
        raise
    if record is None or served.version == record.ref.version:
        raise Unavailable(f"{key}: {served.api_version} is listed in API discovery, but does not respond")
    elsewhere = replace(record, ref=replace(record.ref, version=served.version), resource=served.plural)
    return await _act(options, owner, replace(decision, item=replace(decision.item, record=elsewhere)))


async def _renew_entries(options: ExecuteOptions, owner: Owner, decision: Decision) -> None:
    """Move all managedFields entries of removed API versions to the current version.

    One such entry blocks every apply to a custom resource, and dropping it would lose the ownership of its fields.
    """
    resource, key, actor = resource_for(decision), decision.key, actor_for(owner)
    found = await read_metadata(options.cluster, resource, key, actor)
    metadata = found["metadata"] if found is not None else {}
    operations = [{"op": "test", "path": "/metadata/resourceVersion", "value": metadata.get("resourceVersion")}]
    for index, entry in enumerate(metadata.get("managedFields") or []):
        if not await _is_served(options, entry["apiVersion"], key.kind):
            path = f"/metadata/managedFields/{index}/apiVersion"
            operations += [{"op": "replace", "path": path, "value": resource.api_version}]
    if len(operations) > 1:
        await options.cluster.json_patch(resource, key.namespace, key.name, operations, actor=actor)


async def _is_served(options: ExecuteOptions, api_version: str, kind: str) -> bool:
    try:
        await options.cluster.resource(api_version, kind)
    except Blocked as problem:
        if problem.reason == Reason.KIND_UNKNOWN:
            return False
        raise
    return True


def _former_account(owner: Owner, decision: Decision) -> str | None:
    record = decision.item.record
    taking_back = decision.verb in (Verb.REMOVE, Verb.RELEASE, Verb.ORPHAN)
    return record.account if taking_back and record and record.account and record.account != owner.account else None


def _failure_outcome(owner: Owner, decision: Decision, problem: Problem) -> Outcome:
    if isinstance(problem, Gone) and decision.item.desired is None:
        return Outcome(decision, None)
    return Outcome(decision, settle(decision, owner, problem), problem)


def _apply(options: ExecuteOptions, owner: Owner, decision: Decision) -> Awaitable[Outcome]:
    return _write(options, owner, decision) if options.until is None else _write_until(options.until, options, owner, decision)


async def _write_until(until: datetime, options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Cancel a permit's write when the permit ends, so that a slow admission webhook cannot delay the revocation."""
    if (seconds := (until - options.now()).total_seconds()) <= 0:
        raise Blocked(Reason.WAITING, f"{decision.key}: the permit has ended, so it is not applied")
    try:
        async with asyncio.timeout(seconds):
            return await _write(options, owner, decision)
    except TimeoutError as error:
        raise Unavailable(f"{decision.key}: the permit ended before the API server responded", maybe_done=True) from error


async def _write(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    desired, live = decision.item.desired, decision.item.live
    assert desired is not None  # noqa: S101 - only desired targets are applied
    if decision.remark:
        return await _update_metadata(options, owner, decision)
    try:
        decision, applied = await write(options.cluster, owner, decision)
    except Conflict as problem:
        if live is not None and decision.joins:
            return await _join(options, owner, decision, problem)
        if live is not None:
            raise
        # A conflict on create means that the object exists. Plan again, to decide first whether it may be adopted.
        raise Stale(f"{decision.key} already exists") from problem
    if applied.created and not options.holds():
        return await _undo(options, owner, decision, observe(applied.object))
    after = await _remove_previous_metadata(options, owner, decision, applied.object)
    return Outcome(decision, applied_record(decision, owner, after, options.now()), live=after, wrote=True)


async def _remove_previous_metadata(options: ExecuteOptions, owner: Owner, decision: Decision, applied: Manifest) -> Live:
    """Remove the metadata of the previous tool, or of a Capsule predecessor.

    This follows the apply. If the apply is refused, the previous tool keeps the object, and the object is never unprotected.
    """
    if decision.ends_claims and (patched := await end_claims(options.cluster, owner, decision, applied)) and patched.item.live:
        return patched.item.live
    predecessor, key = owner.predecessor, decision.key
    if predecessor is None or not predecessor.has_applied(key, decision.item.live):
        return summarize(applied)
    if operations := without_predecessor(applied, predecessor.prefix, owner.manager if decision.remark else ""):
        resource, actor = resource_for(decision), actor_for(owner)
        applied = await options.cluster.json_patch(resource, key.namespace, key.name, operations, actor=actor)
    return observe(applied)


async def _join(options: ExecuteOptions, owner: Owner, decision: Decision, problem: Conflict) -> Outcome:
    """Apply only Copyhold's labels, because a related parent (`Kind.kin`) owns the fields with other values.

    The object then outlives that parent.
    """
    desired, live = decision.item.desired, decision.item.live
    assert desired is not None  # noqa: S101 - see _apply
    assert live is not None  # noqa: S101 - only an existing object is joined
    body = marks_only(desired, owner.parent, owner.account, created=decision.created, uid=live.uid, title=owner.title)
    ref, actor = desired.ref, actor_for(owner)
    applied = await options.cluster.apply(
        resource_for(decision), ref.namespace, ref.name, orjson.dumps(body), manager=field_manager(owner.manager), actor=actor
    )
    after = observe(applied.object)
    return Outcome(decision, joined_record(decision, owner, problem, after), problem, live=after, wrote=True)


async def _undo(options: ExecuteOptions, owner: Owner, decision: Decision, live: Live) -> Outcome:
    """Delete an object whose create finished after the Lease expired, unless the object has changed since."""
    problem = Unavailable("the controller's Lease expired while the target was created", maybe_done=True)
    try:
        resource, ref = resource_for(decision), decision.key
        await options.cluster.delete(
            resource, ref.namespace, ref.name, uid=live.uid, resource_version=live.version, actor=actor_for(owner), late=True
        )
    except Stale:
        return _failure_outcome(owner, decision, problem)
    return _failure_outcome(owner, decision, problem)


async def _remove(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    live, key = decision.item.live, decision.key
    assert live is not None  # noqa: S101 - only existing objects are removed
    gone = not live.terminating and await options.cluster.delete(
        resource_for(decision),
        key.namespace,
        key.name,
        uid=live.uid,
        resource_version=live.version,
        actor=actor_for(owner),
        proof=proof_for(owner),
    )
    if not gone and owner.finalizer:
        gone = await let_loose(options.cluster, owner, decision)
    if decision.reason == Reason.CLEANED_UP:
        return Outcome(decision, settle(decision, owner), wrote=True)
    if gone:
        return Outcome(decision, None, wrote=True)
    waiting = after_delete(decision.item, owner)
    return Outcome(decision, settle(waiting, owner), live=replace(live, terminating=True), wrote=True)


async def _remove_added_fields(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Release a permit's restored target in one patch, so that it keeps the permit's labels as long as it has the fields."""
    found = await read(options.cluster, owner, decision)
    check_unchanged(decision, found)
    unresolved = Blocked(Reason.UNRESOLVED, f"{UNKNOWN_FIELDS} with: {release_command(decision.key)}")
    operations = removal_patch(found, owner.parent)
    if operations is None:
        raise unresolved

    try:
        await patch(options.cluster, owner, decision, operations)
    except Invalid:
        raise unresolved from None  # the server's message may quote the content
    return Outcome(decision, None, wrote=True)


async def _release(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    if decision.reason == Reason.RESTORED:
        return await _remove_added_fields(options, owner, decision)
    decision = await reclaim(options.cluster, owner, decision) or decision
    if found := await try_read(options.cluster, owner, decision, required=has_merged(decision)):
        check_unchanged(decision, found)
        decision = await patch(options.cluster, owner, decision, pinned(found, leave(found, member(decision, owner)))) or decision
    live, record = decision.item.live, decision.item.record
    assert live is not None  # noqa: S101 - only existing objects are released
    assert record is not None  # noqa: S101 - and only recorded ones
    body = identity_only(record.ref, live.uid, live.version)
    try:
        applied = await options.cluster.apply(
            resource_for(decision),
            record.ref.namespace,
            record.ref.name,
            orjson.dumps(body),
            manager=field_manager(owner.manager),
            actor=actor_for(owner),
            proof=proof_for(owner),
        )
    except Invalid:
        if decision.item.successor:  # the other permit has not applied the content, so there is no access to continue
            return await _remove(options, owner, decision)
        # The object would be invalid without the released fields. Keep them, and remove only Copyhold's labels.
        return await _orphan(options, owner, decision)
    return Outcome(decision, None, live=observe(applied.object), wrote=True)


async def _orphan(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    live, key, resource = decision.item.live, decision.key, resource_for(decision)
    found = await read_metadata(options.cluster, resource, key, actor_for(owner))
    if found is None:
        return Outcome(decision, None)
    if live is not None and found["metadata"]["uid"] != live.uid:
        raise Stale(f"{key} was replaced while it was being orphaned")
    if live is not None and owner.traits.finalizes_targets and observe(found).retention != live.retention:
        raise Stale(f"the deletion policy of {key} changed after it was planned")
    operations = orphan_patch(found, owner.manager, exists=options.exists)
    if decision.verb == Verb.ORPHAN and not owner.traits.in_controller:
        operations += without_owner(found, owner.parent)  # otherwise the garbage collector deletes the target with the owner
    if len(operations) > 1:
        found = await options.cluster.json_patch(
            resource, key.namespace, key.name, operations, actor=actor_for(owner), proof=proof_for(owner)
        )
    return Outcome(decision, None, live=observe(found), wrote=len(operations) > 1)


async def _skip(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    if decision.remark:
        return await _update_metadata(options, owner, decision)
    return Outcome(decision, settle(decision, owner))


async def _update_metadata(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Update Copyhold's labels and annotations on a target whose condition is false. The other owned fields stay unchanged."""
    decision = await reclaim(options.cluster, owner, decision) or decision
    body, key = marks_update(decision, owner, await read(options.cluster, owner, decision)), decision.key
    manager, actor = field_manager(owner.manager), actor_for(owner)
    applied = await options.cluster.apply(
        resource_for(decision), key.namespace, key.name, orjson.dumps(body), manager=manager, force=True, actor=actor
    )
    after = await _remove_previous_metadata(options, owner, decision, applied.object)
    record = settle(replace(decision, item=replace(decision.item, live=after)), owner)
    mine = after.held_by(owner.manager)
    if record is not None and mine is not None:
        record = replace(record, fields=mine.fields, account=owner.account, created=decision.created)
    return Outcome(decision, record, live=after, wrote=True)


ACTIONS: dict[Verb, Callable[[ExecuteOptions, Owner, Decision], Awaitable[Outcome]]] = {
    Verb.CREATE: _apply,
    Verb.ADOPT: _apply,
    Verb.APPLY: _apply,
    Verb.SKIP: _skip,
    Verb.CONFLICT: _skip,
    Verb.REMOVE: _remove,
    Verb.RELEASE: _release,
    Verb.ORPHAN: _orphan,
}
