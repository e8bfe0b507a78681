"""Builds the `Item` of each rendered or recorded target: its live object, its other parents, and its `policy.condition`."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from functools import partial

from copyhold.apis.kind import EVERY, Parent, parents
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Forbidden, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.manager.common.pacing import gathered, paced
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.reconcile.plan.hooks import read_hooks_of
from copyhold.manager.reconcile.plan.succession import with_creators, with_eviction
from copyhold.manager.reconcile.plan.unresolved import is_certainly_unwanted
from copyhold.manager.reconcile.read.live import LiveReader
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.read.sources import Inputs
from copyhold.manager.reconcile.render.rendering import Rendering
from copyhold.policy.agenda.batching import is_among
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.exception_hooks import with_overrides
from copyhold.policy.plan.hooks import hooks_of_kind
from copyhold.policy.plan.ownership.precedence import possibly_joinable
from copyhold.policy.plan.ownership.ranking import with_ranked_peers
from copyhold.policy.plan.ownership.relocking import must_be_unedited, with_edits
from copyhold.policy.plan.ownership.unchanged_orphans import may_be_returning, orphans_of, with_return
from copyhold.policy.plan.peers import Peer, Proof
from copyhold.policy.read.denials import rbac_argument
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.chart_hooks import orphaning_hooks
from copyhold.policy.render.producers.sharers import with_failed_sharers
from copyhold.policy.rotation.requests import running
from copyhold.policy.rotation.targets import as_undo, is_generated_secret, is_rotating, with_rotation
from copyhold.policy.ssa.ownership import Live, observe
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import terminating


async def observe_targets(
    plan_ctx: PlanContext, inputs: Inputs, rendering: Rendering, records: RecordIndex, request: PlanRequest
) -> list[Item]:
    """Build one item for each rendered or recorded target of the requested units. A plan with a rendering calls this."""
    parent = inputs.parent
    live_reader = _live_reader(plan_ctx, inputs.parent, inputs.actor)

    # The targets that are rendered.
    desired = [target for key, target in rendering.desired.items() if request.only is None or key in request.only]
    rendered_items = await _desired_items(plan_ctx, live_reader, parent, desired, records, request, rendering.observed)
    rendered_items = await read_hooks_of(parent).with_restored(live_reader, parent, rendered_items, request.now)

    # The targets that are only recorded. One that has become a hook of its Helm chart is orphaned instead of deleted.
    chart_hooks = [hook for instance in rendering.instances.values() for hook in instance.hooks]
    keys = records.of(None if request.frozen else request.units)  # None means all
    unrendered = [records[key] for key in keys if key not in rendering.desired and key not in rendering.kept_records]
    is_unwanted = partial(is_certainly_unwanted, rendering, inputs.intent, plan_ctx.tenancy)
    failures = rendering.failures(inputs.intent, plan_ctx.tenancy)
    leaving = (orphaning_hooks(record, chart_hooks) for record in unrendered if _is_requested(record, request, plan_ctx))
    unrendered_items = await gathered(
        _unrendered_item(
            plan_ctx, live_reader, parent, with_failed_sharers(failures, record), is_unwanted=is_unwanted(record), request=request
        )
        for record in leaving
    )
    return rendered_items + unrendered_items


async def observe_records(
    plan_ctx: PlanContext, parent: Parent, actor: Actor, records: Mapping[Key, Record], request: PlanRequest
) -> list[Item]:
    """Build one item for each requested record, as if the target were no longer wanted. This needs no rendering."""
    live_reader = _live_reader(plan_ctx, parent, actor)
    if parent.traits.temporary:  # do not suggest `copyhold rbac` for a permit: it needs the template, which may be deleted
        live_reader = replace(live_reader, argument="")
    requested = [record for key, record in records.items() if request.only is None or key in request.only]
    items = await gathered(
        _unrendered_item(plan_ctx, live_reader, parent, record, is_unwanted=True, request=request) for record in requested
    )
    return [await read_hooks_of(parent).with_succession(plan_ctx, parent, item, request.now) for item in items]


def _is_requested(record: Record, request: PlanRequest, plan_ctx: PlanContext) -> bool:
    """Whether the request covers a target that is recorded but not rendered."""
    if request.only is not None and record.key not in request.only:
        return False
    if request.frozen and record.unit in request.frozen | {SHARED}:
        # A frozen target is left unchanged, unless its finalizer blocks the deletion of its namespace.
        return terminating(plan_ctx.tenancy.namespaces.get(record.key.namespace))
    return request.units is None or is_among(record, request.units)


def _live_reader(plan_ctx: PlanContext, parent: Parent, actor: Actor) -> LiveReader:
    related = frozenset(kind.manager_prefix for kind in parents(EVERY) if kind.sharing_group == parent.kind.sharing_group)
    return LiveReader(
        plan_ctx.reader,
        actor,
        plan_ctx.tenancy,
        plan_ctx.index,
        plan_ctx.exists,
        plan_ctx.created_by,
        related,
        plan_ctx.optimistic,
        rbac_argument(parent, plan_ctx.rbac_options),
    )


async def _desired_items(
    plan_ctx: PlanContext,
    live_reader: LiveReader,
    parent: Parent,
    desired: Sequence[Desired],
    records: Mapping[Key, Record],
    request: PlanRequest,
    observed: Mapping[Key, Live | None],
) -> list[Item]:
    """One item for each desired target. Conditions are evaluated in one batch, on objects read as the ServiceAccount."""
    # A condition needs the whole object, so its metadata need not be read again. So does saving a generated Secret.
    conditional = [target for target in desired if target.policy.condition]
    secrets = [target for target in desired if target.ref.kind == "Secret"] if parent.traits.is_resource else []
    generated = [target for target in secrets if is_generated_secret(target, records.get(target.key))]
    whole = conditional + [target for target in generated if not target.policy.condition]
    found = await gathered(_read_for_condition(live_reader, target) for target in whole)
    bodies = dict(zip((target.key for target in whole), found, strict=True))
    conditions = await _evaluate_conditions(plan_ctx, conditional, bodies, request.now)
    conditions |= {key: body for key, body in bodies.items() if isinstance(body, Problem)}
    if generated:
        rotated, requested = await _with_requests(plan_ctx, parent, records, generated, bodies, conditions, request.now)
        desired = [rotated.get(target.key, target) for target in desired]
        conditions |= requested
    already_read = {key: observe(body) if isinstance(body, dict) else None async for key, body in paced(bodies.items())}
    already_read.update(observed)

    # Most other targets are in the index. The rest need requests.
    manager = parent.manager
    from_index: dict[Key, Item] = {}
    to_read: list[Desired] = []
    async for target in paced(desired):
        key = target.key
        if key in already_read:
            to_read.append(target)
            continue
        item = _cached_item(live_reader, manager, target, records.get(key), request)
        if item is None:
            to_read.append(target)
        else:
            from_index[key] = item

    read = await gathered(
        _desired_item(
            plan_ctx,
            live_reader,
            parent,
            target,
            records.get(target.key),
            conditions.get(target.key, True),
            already_read,
            request,
        )
        for target in to_read
    )
    return [*from_index.values(), *read]


async def _with_requests(
    plan_ctx: PlanContext,
    parent: Parent,
    records: Mapping[Key, Record],
    generated: Sequence[Desired],
    bodies: Mapping[Key, Manifest | Problem | None],
    conditions: Mapping[Key, bool | Problem],
    now: datetime,
) -> tuple[dict[Key, Desired], dict[Key, bool | Problem]]:
    """The generated Secrets with the requests of `copyhold rotate`, and the conditions that those requests override."""
    requests = running(parent)
    targets: dict[Key, Desired] = {}
    overridden: dict[Key, bool | Problem] = {}
    rotating = []
    async for rendered in paced(generated):
        key = rendered.key
        body = bodies[key]
        target = with_rotation(rendered, None if isinstance(body, Problem) else body, records.get(key), parent.manager, requests)
        if isinstance(body, dict) and target.rotation and target.rotation.undo:
            target = as_undo(target, body, parent.manager, hides_change=conditions[key] is True)
            overridden[key] = True
        elif isinstance(body, dict) and is_rotating(target) and conditions[key] is not True:
            rotating.append(target)
        targets[key] = target
    as_absent = dict.fromkeys((target.key for target in rotating), None)
    return targets, overridden | await _evaluate_conditions(plan_ctx, rotating, as_absent, now)


async def _evaluate_conditions(
    plan_ctx: PlanContext, targets: Sequence[Desired], bodies: Mapping[Key, Manifest | Problem | None], now: datetime
) -> dict[Key, bool | Problem]:
    """The result of each target's condition. A target that could not be read gets the problem of its read."""
    asked = [(target.policy.condition or "", bodies[target.key]) for target in targets]
    readable = [(text, body) for text, body in asked if not isinstance(body, Problem)]
    verdicts = iter(await plan_ctx.renderer.conditions(readable, now) if readable else [])

    conditions: dict[Key, bool | Problem] = {}
    for target in targets:
        body = bodies[target.key]
        conditions[target.key] = body if isinstance(body, Problem) else _with_field_path(next(verdicts), target)
    return conditions


def _with_field_path(verdict: bool | Problem, target: Desired) -> bool | Problem:
    """Prefix the message of a failed condition with its field path in the spec."""
    if not isinstance(verdict, Problem):
        return verdict
    group = target.groups[0].path
    separator = ", " if verdict.message.startswith("line ") else ": "
    return verdict.reworded(f"{group}.policy.condition{separator}{verdict}")


def _cached_item(
    live_reader: LiveReader, manager: str, target: Desired, record: Record | None, request: PlanRequest
) -> Item | None:
    """The item of a target that needs no request, or else None. This common case avoids a task for each target."""
    key = target.key
    is_cached, live = live_reader.cached(resource_of(target), key, record, fresh=key in request.fresh)
    if not is_cached:
        return None
    if live is not None and live.held_by(manager) is None:  # the parent does not own it yet
        return None
    if live is not None and len(live.holdings) > 1:  # another parent may transfer it, or take precedence
        return None
    return Item(key, target, live, record, namespace_terminating=live_reader.namespace_is_terminating(key))


async def _read_for_condition(live_reader: LiveReader, target: Desired) -> Manifest | Problem | None:
    """Read the whole target. Returns None if it is absent, and the problem if it cannot be read."""
    try:
        return await live_reader.body(resource_of(target), target.key)
    except Problem as problem:
        explained = await live_reader.explain(problem)
        if isinstance(problem, Forbidden):
            return explained.reworded(f"{explained} (policy.condition reads the target)")
        return problem


async def _desired_item(
    plan_ctx: PlanContext,
    live_reader: LiveReader,
    parent: Parent,
    target: Desired,
    record: Record | None,
    condition: bool | Problem,
    already_read: Mapping[Key, Live | None],
    request: PlanRequest,
) -> Item:
    """The item of a desired target, with all evidence that the decision table needs."""
    live = already_read.get(target.key)
    try:
        if target.key not in already_read:
            live = await live_reader.live(resource_of(target), target.key, record, fresh=target.key in request.fresh)
    except Problem as problem:
        condition = await live_reader.explain(problem)  # `Item.condition` also carries the problem of a read
    if live is not None:  # drop the parent's own holding if a user may have forged it
        live = hooks_of_kind(parent.kind).without_unproven(live, target.key, record, parent)

    # The other parents of the object: their rank, the fields that permits override, and what their inventories prove.
    peers = tuple(map(Peer, live_reader.other_parents(live, parent.manager)))
    is_terminating = live_reader.namespace_is_terminating(target.key)
    item = Item(target.key, target, live, record, condition, peers=peers, namespace_terminating=is_terminating)
    item = with_ranked_peers(item, parent, live_reader.actor.identity, plan_ctx.parent_of, plan_ctx.tenancy)
    item = with_overrides(item, parent, plan_ctx.parent_of, request.now)
    item = await read_hooks_of(parent).with_succession(plan_ctx, parent, item, request.now)
    item = await with_eviction(plan_ctx, parent, item)
    item = await with_creators(plan_ctx, parent, item)

    # An orphan, or data that was left behind, is managed again only if no user has edited it.
    if may_be_returning(item) and (orphans := orphans_of(parent)):
        return await _with_comparison(live_reader, item, target, partial(with_return, orphans=orphans))
    if must_be_unedited(item):
        item = await _with_comparison(live_reader, item, target, with_edits)

    # An object that only other parents manage can be joined if one of them has created it.
    is_new_to_parent = live is not None and live.held_by(parent.manager) is None
    if not item.managed_by or not is_new_to_parent:
        return item
    # The target is the very object that `forEach` has selected. If the parent counted as its creator, the query would exclude the
    # object as the parent's own output.
    if target.is_own_item:
        return item
    transfer_from = item.transfer_from if parent.traits.has_groups else ()  # an instance adopts the object of any other parent
    creator = await live_reader.creator(target, possibly_joinable(item), transfer_from)
    return item if creator is None else item.with_proof(Proof.JOINABLE, creator)


async def _with_comparison(
    live_reader: LiveReader, item: Item, target: Desired, compare: Callable[[Item, Manifest], Item]
) -> Item:
    """Read the whole object, and let `compare` note in the item whether it has been edited.

    The write is then pinned to the version that was compared.
    """
    try:
        found = await live_reader.body(resource_of(target), target.key)
    except Problem as problem:
        return replace(item, condition=await live_reader.explain(problem))
    return item if found is None else compare(item, found)


async def _unrendered_item(
    plan_ctx: PlanContext, live_reader: LiveReader, parent: Parent, record: Record, *, is_unwanted: bool, request: PlanRequest
) -> Item:
    """Build the item of a target that is recorded but not rendered.

    `is_unwanted` is False if a failure may have kept the target from being rendered. Such a target is not pruned.
    """
    live: Live | None = None
    read_problem: Problem | None = None
    # Some kinds put a finalizer on their targets. It must be removed if another client has deleted the target, wanted or not.
    if is_unwanted or parent.traits.finalizes_targets:
        try:
            live = await live_reader.live(resource_of(record), record.key, record, fresh=record.key in request.fresh)
        except Problem as problem:
            # A failed read postpones the removal, unless the kind is unknown.
            is_unwanted = is_unwanted and problem.reason == Reason.KIND_UNKNOWN
            read_problem = await live_reader.explain(problem)

    peers = tuple(map(Peer, live_reader.other_parents(live, parent.manager)))
    is_terminating = live_reader.namespace_is_terminating(record.key)
    condition = read_problem or True  # `Item.condition` also carries the problem of a read
    item = Item(record.key, None, live, record, condition, known=is_unwanted, peers=peers, namespace_terminating=is_terminating)
    item = with_ranked_peers(item, parent, live_reader.actor.identity, plan_ctx.parent_of, plan_ctx.tenancy)
    item = with_overrides(item, parent, plan_ctx.parent_of, request.now)
    return await with_eviction(plan_ctx, parent, item)
