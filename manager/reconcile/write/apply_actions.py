"""The actions for a desired target.

`apply` executes the verbs Create, Adopt and Apply, and `skip` the verbs Skip and Conflict.
Each returns an `Outcome` with the new record of the target, or raises the problem of a request.
"""

import asyncio
from collections.abc import Awaitable
from contextlib import suppress
from dataclasses import replace
from datetime import datetime

from copyhold.apis.problems import Blocked, Conflict, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.manager.reconcile.state.outcome import Outcome, failure_outcome
from copyhold.manager.reconcile.write.attempts import write
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.manager.reconcile.write.ssa import read, repair_ownership, try_read
from copyhold.manager.reconcile.write.transfer import inherit
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.restart.new_data import Effect, Write, effect_of, takeover_effect, write_time
from copyhold.policy.ssa.ownership import Live, field_manager, observe, summarize
from copyhold.policy.ssa.payload import marks_only
from copyhold.policy.state.records import applied_record, joined_record, settle
from copyhold.policy.write.metadata_update import metadata_update
from copyhold.policy.write.transfers import may_inherit, with_exclusive_fields


def apply(options: ExecuteOptions, owner: Owner, decision: Decision) -> Awaitable[Outcome]:
    """Create, adopt or update the target."""
    if options.until is None:
        return _write(options, owner, decision)
    return _write_until(options.until, options, owner, decision)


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
    desired = decision.item.desired
    live = decision.item.live
    assert desired is not None  # noqa: S101 - only desired targets are applied
    if decision.metadata_only:
        return await _update_metadata(options, owner, decision)
    effect = await _effect(options, owner, decision) if desired.policy.restart else None
    try:
        decision, applied = await write(options.cluster, owner, decision, options.recreate)
    except Conflict as problem:
        if live is None:
            # A conflict on create means that the object exists. Plan again, to decide first whether it may be adopted.
            raise Stale(f"{decision.key} already exists") from problem
        if decision.joins:
            return await _join(options, owner, decision, problem)
        raise

    if applied.created and not options.holds():  # this replica has lost the Lease meanwhile
        return await _undo(options, owner, decision, observe(applied.object))
    after = summarize(applied.object)
    record = with_exclusive_fields(applied_record(decision, owner, after, options.now()), decision, owner, applied.object)
    done = None if effect is None else Write(effect, write_time(applied.object, owner.manager))
    return Outcome(decision, record, live=after, wrote=True, write=done)


async def _effect(options: ExecuteOptions, owner: Owner, decision: Decision) -> Effect:
    """What the apply will do to the data of a target with `policy.restart`."""
    effect = effect_of(decision)
    if effect is not Effect.TAKES_OVER or decision.item.desired is None:
        return effect
    found = await try_read(options.cluster, owner, decision, required=False)
    return takeover_effect(decision.item.desired, found, inherits=may_inherit(decision, owner))


async def _join(options: ExecuteOptions, owner: Owner, decision: Decision, problem: Conflict) -> Outcome:
    """Apply only Copyhold's labels, because a related parent owns the fields with other values.

    This parent then has a share in the object, so the object outlives the other parent.
    """
    desired = decision.item.desired
    live = decision.item.live
    assert desired is not None  # noqa: S101 - see apply
    assert live is not None  # noqa: S101 - only an existing object is joined
    body = marks_only(desired, owner.parent, owner.account, created=decision.created, uid=live.uid, title=owner.title)
    ref = desired.ref
    actor = actor_for(owner)
    applied = await options.cluster.apply(
        resource_for(decision), ref.namespace, ref.name, encode_json(body), manager=field_manager(owner.manager), actor=actor
    )
    after = observe(applied.object)
    return Outcome(decision, joined_record(decision, owner, problem, after), problem, live=after, wrote=True)


async def _undo(options: ExecuteOptions, owner: Owner, decision: Decision, live: Live) -> Outcome:
    """Delete an object whose create finished after the Lease expired, unless the object has changed since."""
    problem = Unavailable("the controller's Lease expired while the target was created", maybe_done=True)
    resource = resource_for(decision)
    ref = decision.key
    with suppress(Stale):  # the pending record lets the next replica find the object
        await options.cluster.delete(
            resource, ref.namespace, ref.name, uid=live.uid, resource_version=live.version, actor=actor_for(owner), late=True
        )
    return failure_outcome(owner, decision, problem)


async def skip(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Leave the content of the target unchanged."""
    if decision.metadata_only:
        return await _update_metadata(options, owner, decision)
    return Outcome(decision, settle(decision, owner))


async def _update_metadata(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Update only Copyhold's labels and annotations, on a target whose `policy.condition` is false."""
    decision = await repair_ownership(options.cluster, owner, decision) or decision
    decision = await inherit(options.cluster, owner, decision)
    body = metadata_update(decision, owner, await read(options.cluster, owner, decision))
    key = decision.key
    manager = field_manager(owner.manager)
    actor = actor_for(owner, decision)
    applied = await options.cluster.apply(
        resource_for(decision), key.namespace, key.name, encode_json(body), manager=manager, force=True, actor=actor
    )

    after = summarize(applied.object)
    record = settle(replace(decision, item=replace(decision.item, live=after)), owner)
    mine = after.held_by(owner.manager)
    if record is not None and mine is not None:
        # If the target had drifted, keep the old digest of its fields. The drift is then still seen, and is repaired when the
        # condition becomes true.
        fields = record.fields if _had_drifted(decision, owner) else mine.fields
        record = replace(record, fields=fields, account=owner.account, created=decision.created)
    return Outcome(decision, record, live=after, wrote=True)


def _had_drifted(decision: Decision, owner: Owner) -> bool:
    """Whether another client had changed the parent's fields of a skipped target before this write."""
    record = decision.item.record
    before = decision.item.live.held_by(owner.manager) if decision.item.live else None
    return decision.verb == Verb.SKIP and record is not None and before is not None and before.fields != record.fields
