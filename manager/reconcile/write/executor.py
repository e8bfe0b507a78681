"""Executes a plan concurrently. All writes to targets pass through here, with one action for each verb.

A plan is executed in *ranks*: groups of kinds that must follow each other, such as a Namespace and the objects in it.
The targets of one rank are written concurrently.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from contextlib import nullcontext
from dataclasses import replace

from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.common.logs import logger
from copyhold.manager.common.pacing import paced
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.manager.reconcile.state.outcome import Outcome, failure_outcome
from copyhold.manager.reconcile.write.apply_actions import apply, skip
from copyhold.manager.reconcile.write.hooks import write_hooks_of
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.manager.reconcile.write.removal_actions import orphan, remove
from copyhold.policy.plan.decision import PRUNES, Decision, Owner, Verb
from copyhold.policy.plan.order import Plan, steps
from copyhold.policy.prune.substitute import controller_may_delete
from copyhold.policy.ssa.entries import version_test
from copyhold.policy.state.records import settle


async def execute(options: ExecuteOptions, plan: Plan) -> AsyncIterator[Outcome]:
    """Execute a plan rank by rank, and yield each outcome as it arrives.

    Each target gets at most one attempt. A failure stops no other target, unless `options.whole` is set.
    A write that was not started has no outcome.
    """
    failed = False
    for rank in steps(plan.decisions, temporary=plan.owner.temporary):
        without_write = [decision for decision in rank if not decision.writes]
        async for decision in paced(without_write):
            yield Outcome(decision, settle(decision, plan.owner))

        writes = [decision for decision in rank if decision.writes]
        async for outcome in _execute_concurrently(options, plan.owner, writes):
            failed = failed or (outcome.problem is not None and not outcome.stale)
            yield outcome
        if failed and options.whole:
            return


async def _execute_concurrently(options: ExecuteOptions, owner: Owner, decisions: Sequence[Decision]) -> AsyncIterator[Outcome]:
    """Execute decisions concurrently. A few workers share one iterator, which avoids a task for each target."""
    if not decisions:
        return
    arrivals: asyncio.Queue[Outcome | asyncio.Task[None]] = asyncio.Queue()
    waiting = iter(decisions)
    count = min(options.width, len(decisions))
    workers = {asyncio.create_task(_work(options, owner, waiting, arrivals.put_nowait)) for _ in range(count)}
    for worker in workers:
        worker.add_done_callback(arrivals.put_nowait)

    # The queue gets each outcome, and each worker that has ended. Stopped workers leave some decisions without an outcome.
    try:
        for _ in decisions:
            while not isinstance(arrival := await arrivals.get(), Outcome):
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
    """Execute decisions from the shared iterator, until it is empty or the work is stopped."""
    async with options.writers or nullcontext():
        for decision in waiting:
            if options.stopped():
                return
            deliver(await execute_one(options, owner, decision))


async def execute_one(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Execute one decision. If pruning is forbidden, retry with the ServiceAccount that is recorded for the target.

    If that is forbidden too, the controller itself deletes the bindings and Secrets of a deleted parent.
    """
    desired = decision.item.desired
    if desired is not None and desired.rotation is not None and desired.rotation.problem is not None:
        return failure_outcome(owner, decision, desired.rotation.problem)
    try:
        return await _act(options, owner, decision)
    except Problem as problem:
        former = _former_account(owner, decision) if isinstance(problem, Forbidden) else None
        if former is None:
            return await _failure(options, owner, decision, problem)
    try:
        return await _act(options, replace(owner, account=former), decision)
    except Problem as problem:
        return await _failure(options, owner, decision, problem)


async def _failure(options: ExecuteOptions, owner: Owner, decision: Decision, problem: Problem) -> Outcome:
    """The outcome of a failed action. If RBAC has denied a deleted parent a removal, the controller may try it itself."""
    is_denied = isinstance(problem, Forbidden) and problem.reason != Reason.REFUSED  # by RBAC, and not by admission
    if is_denied and options.finalizing and controller_may_delete(decision, owner):
        try:
            return await remove(options, replace(owner, as_controller=True), decision)
        except Blocked as own_problem:  # the status keeps the remedy for the ServiceAccount
            logger().warning(
                "the controller may not delete the target either", target=str(decision.key), reason=str(own_problem.reason)
            )
        except Problem as own_problem:
            return failure_outcome(owner, decision, own_problem)
    explained = await options.denials.explain_write(options.cluster, problem, decision, owner)
    return failure_outcome(owner, decision, explained)


async def _act(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Run the action of the verb, and recover from two failures.

    A removal whose recorded API version is no longer served uses another version. For a stale target, the hooks of the parent's
    kind may give a decision that is executed at once.
    """
    try:
        return await ACTIONS[decision.verb](options, owner, decision)
    except Gone as problem:
        prunes_unserved_version = problem.what == "kind" and decision.item.desired is None
        if not prunes_unserved_version:
            raise
    except Stale as problem:
        if problem.reason == Reason.VERSION_GONE:  # repair the cause, so that the next plan succeeds
            await _renew_entries(options, owner, decision)
        elif (again := await write_hooks_of(owner).after_stale(options, owner, decision)) is not None:
            return await _act(options, owner, again)
        raise
    return await _prune_other_version(options, owner, decision)


async def _prune_other_version(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Prune a target through a version that is still served. If its whole kind was removed, the target is gone too."""
    record = decision.item.record
    key = decision.key
    try:
        served = await options.cluster.any_version(key.group, key.kind)
    except Blocked as problem:
        if problem.reason == Reason.KIND_UNKNOWN:
            return Outcome(decision, None)
        raise
    if record is None or served.version == record.ref.version:
        raise Unavailable(f"{key}: {served.api_version} is listed in API discovery, but does not respond")
    in_served_version = replace(record, ref=replace(record.ref, version=served.version), resource=served.plural)
    return await _act(options, owner, replace(decision, item=replace(decision.item, record=in_served_version)))


async def _renew_entries(options: ExecuteOptions, owner: Owner, decision: Decision) -> None:
    """Move all managedFields entries of removed API versions to the current version.

    One such entry blocks every apply to a custom resource, and dropping it would lose the ownership of its fields.
    """
    resource = resource_for(decision)
    key = decision.key
    actor = actor_for(owner)
    found = await read_metadata(options.cluster, resource, key, actor)
    metadata = found["metadata"] if found is not None else {}
    operations = [version_test(metadata.get("resourceVersion", ""))]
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
    """The ServiceAccount that has applied a target that is now pruned, if the parent has another one by now."""
    record = decision.item.record
    if decision.verb not in PRUNES or record is None:
        return None
    return None if record.account in ("", owner.account) else record.account


def _release(options: ExecuteOptions, owner: Owner, decision: Decision) -> Awaitable[Outcome]:
    return write_hooks_of(owner).release(options, owner, decision)


ACTIONS: dict[Verb, Callable[[ExecuteOptions, Owner, Decision], Awaitable[Outcome]]] = {
    Verb.CREATE: apply,
    Verb.ADOPT: apply,
    Verb.APPLY: apply,
    Verb.SKIP: skip,
    Verb.CONFLICT: skip,
    Verb.REMOVE: remove,
    Verb.RELEASE: _release,
    Verb.ORPHAN: orphan,
}
