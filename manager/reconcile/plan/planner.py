"""Plans a parent without writing a target: select units, read sources, render, read the live targets, and decide."""

from collections.abc import Callable, Iterable, Mapping, Set
from dataclasses import replace

from copyhold.apis.intent import Identity, Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.parts import is_part, item_key, split_part
from copyhold.apis.record import Record
from copyhold.manager.common.pacing import paced
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.reconcile.plan.decisions import decide_all, owner_of
from copyhold.manager.reconcile.plan.hooks import read_hooks_of
from copyhold.manager.reconcile.plan.indirect_copies import without_detours
from copyhold.manager.reconcile.plan.observe import observe_targets
from copyhold.manager.reconcile.plan.peers import Peers
from copyhold.manager.reconcile.plan.proposal import Proposal, with_delete_budget
from copyhold.manager.reconcile.plan.unresolved import unresolved_shared, with_sharers
from copyhold.manager.reconcile.plan.withheld_bindings import withheld_bindings
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest, UnitProblem, frozen_units
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.reconcile.read.sources import Inputs, Reads
from copyhold.manager.reconcile.render.desired import render
from copyhold.manager.reconcile.render.rendering import Rendering
from copyhold.policy.account import account
from copyhold.policy.agenda.batching import concerns_others
from copyhold.policy.cel.conditions import uses_now
from copyhold.policy.plan.changes import number_plan
from copyhold.policy.plan.decision import Owner
from copyhold.policy.plan.for_each.item_edits import with_item_edits
from copyhold.policy.plan.merge_guards import with_merge_guards
from copyhold.policy.plan.old_scope import skipped_named_namespaces
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.postponing.cordoned_namespaces import cordon
from copyhold.policy.plan.postponing.restore import is_restored
from copyhold.policy.record_index import RecordIndex, indexed
from copyhold.policy.render.groups import CurrentGroups
from copyhold.policy.render.item_digests import ItemDigests, selection_digests
from copyhold.policy.render.permit_gate import Open, gate
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.render.producers.kept_by_failures import may_be_kept_elsewhere
from copyhold.policy.render.scope_hints import scope_hints
from copyhold.policy.tenancy import Selection, Tenancy, Unit, select

CONDITION_PERIOD = 60.0
"""Seconds after which a condition that uses `now` is evaluated again."""


async def propose(
    plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], request: PlanRequest, intent: Intent | None = None
) -> Proposal:
    """Plan the parent like `plan_units`, and also apply the delete budget. `intent` replaces the parent's own.

    Previews call this. A reconcile calls `plan_units`, and checks the budget once for all its batches.
    """
    intent = intent or parent.intent()
    proposal = await plan_units(plan_ctx, parent, intent, indexed(records), request, {})
    return with_delete_budget(proposal, parent, records, request, departures(intent, plan_ctx.tenancy, plan_ctx.reserved))


async def plan_units(
    plan_ctx: PlanContext, parent: Parent, intent: Intent, records: RecordIndex, request: PlanRequest, reads: Reads
) -> Proposal:
    """The stages "read", "render" and "plan" for the requested units. The plans of one reconcile share their `reads`.

    Raises Invalid (spec), Blocked (ServiceAccount, tenant) and Unavailable. Problems of sources and targets are in the result.
    """
    if not isinstance(gate(intent.gate, request.now), Open):  # a permit that is not active wants no target
        return await propose_nothing(plan_ctx, parent, records, request)

    # 1. Select the units.
    actor = Actor(account(intent, parent.namespace, plan_ctx.accounts), parent.uid)
    owner = await _owner(plan_ctx, parent, intent, actor.identity)
    selection, units, frozen = await _select(plan_ctx, parent, intent, request.units)
    if skipped := skipped_named_namespaces(parent, records.units):  # a parent from before an upgrade may skip `kube-*`
        units = [unit for unit in units if unit.namespace not in skipped]

    # 2. Read the sources, and render. A large rendering may have to wait for the memory of other plans. It is then discarded and
    # repeated, so each call builds its own `Inputs`.
    async def read_and_render() -> tuple[Inputs, Rendering]:
        inputs = Inputs(
            plan_ctx.reader, plan_ctx.renderer, parent, intent, plan_ctx.tenancy, actor, plan_ctx.note, plan_ctx.rbac_options
        )
        inputs = replace(inputs, common=reads, records=records, only_items=_items_by_unit(request.units))
        return inputs, await render(plan_ctx, inputs, intent, owner, units, records, request.now)

    if plan_ctx.memory:
        inputs, rendering = await plan_ctx.memory.run(read_and_render, _undo_of_reads(reads))
    else:
        inputs, rendering = await read_and_render()

    # A target that also belongs to a failed or an unplanned unit stays shared.
    is_unplanned = _test_for_unplanned(request, selection, frozen)
    desired = with_sharers(rendering, intent, plan_ctx.tenancy, records, frozen, is_unplanned)
    rendering.desired = desired

    # 3. Find the live object of each target, and what its other parents want.
    fresh = request.fresh.union(_keys_to_read(parent, owner, desired.keys(), records))
    items = await observe_targets(plan_ctx, inputs, rendering, records, replace(request, frozen=frozen, fresh=fresh))
    items = await without_detours(items, inputs)
    items = await Peers(plan_ctx, parent, request.now).compare(items)
    items = [with_merge_guards(item, intent, owner.manager) async for item in paced(items)]

    # 4. Decide. The bindings of failed items get decisions too, which only serve to find their withdrawn access.
    plan, wait = await decide_all(plan_ctx, parent, owner, items, request.now)
    plan = with_item_changes(plan, parent, intent, inputs.item_digests, rendering.problems)
    withheld = plan.having(await withheld_bindings(plan_ctx, inputs, rendering, items, request))
    withheld = with_item_changes(withheld, parent, intent, inputs.item_digests)

    renders_for_others = concerns_others(desired, records, request.units)
    needs_full_reconcile = renders_for_others or _prunes_for_others(plan, intent, plan_ctx.tenancy, request)
    if not owner.traits.all_or_nothing:  # record for each withdrawn target which plan has withdrawn it, and what replaces it
        plan = number_plan(plan, records, inputs.bases.follows)

    return Proposal(
        plan=plan,
        identity=actor.identity,
        selection=selection,
        problems=tuple(rendering.problems),
        kept_records=rendering.kept_records,
        sources={source: frozenset(units) for source, units in inputs.sources.items()},
        kinds=frozenset(map(resource_of, desired.values())),
        requeue_after=_seconds_to_next_plan(intent, rendering, wait),
        instances=rendering.instances,
        failed=rendering.failed,
        frozen=frozen,
        hints=scope_hints(intent, plan_ctx.tenancy, selection, plan_ctx.reserved, records.units),
        findings=inputs.findings,
        tenancy=plan_ctx.tenancy,
        rendered=units,
        readers=inputs.readers,
        item_digests=inputs.item_digests,
        unresolved=unresolved_shared(rendering, intent, plan_ctx.tenancy, records),
        withheld={decision.key: decision for decision in withheld.decisions},
        needs_full_reconcile=needs_full_reconcile,
    )


def _keys_to_read(parent: Parent, owner: Owner, desired: Set[Key], records: RecordIndex) -> Set[Key]:
    """The targets to read from the API server, because the index is not enough."""
    if owner.predecessor:  # the index does not show Capsule's field managers
        return desired
    if not owner.may_freeze:
        return frozenset()
    # An instance is about to leave its targets unchanged for good, so an outdated entry would never be corrected.
    return desired if is_restored(parent) else desired & records.keys()


def with_item_changes(
    plan: Plan, parent: Parent, intent: Intent, digests: ItemDigests, problems: Iterable[UnitProblem] = ()
) -> Plan:
    """In a rollout, mark the decisions that need not wait for their wave, because an item of `forEach` has caused them."""
    if intent.rollout is None or not any(group.for_each for group in intent.groups):
        return plan
    failed = (problem.part for problem in problems if problem.item)
    is_immediate = CurrentGroups(intent).is_or_was_immediate
    return with_item_edits(plan, digests, parent.generation, failed, selection_digests(intent), is_immediate)


def _test_for_unplanned(request: PlanRequest, selection: Selection, frozen: frozenset[str]) -> Callable[[str], bool] | None:
    """A test for the selected units that a plan does not render completely, or None if it renders all."""
    if request.units is None and not frozen:
        return None
    planned = selection.units if request.units is None else request.units
    return lambda unit: unit in frozen or (unit in selection.units and unit not in planned)


def _prunes_for_others(plan: Plan, intent: Intent, tenancy: Tenancy, request: PlanRequest) -> bool:
    """Whether a plan of some units removes a target that a failure in another unit could keep."""
    if request.units is None:
        return False
    records = (removal.item.record for removal in plan.removals)
    return any(may_be_kept_elsewhere(record, intent, tenancy) for record in filter(None, records))


def _items_by_unit(units: frozenset[str] | None) -> dict[str, set[Key]]:
    """The items to render for each unit of which only some parts are requested."""
    found: dict[str, set[Key]] = {}
    for unit, item in map(split_part, filter(is_part, units or ())):
        found.setdefault(unit, set()).add(item_key(item))
    return found


def _undo_of_reads(reads: Reads) -> Callable[[], None]:
    """A function that drops the reads that were added since this call. It frees the memory of a rendering that is repeated."""
    known = set(reads)

    def undo() -> None:
        for source in reads.keys() - known:
            del reads[source]

    return undo


async def _owner(plan_ctx: PlanContext, parent: Parent, intent: Intent, identity: Identity) -> Owner:
    """Collect the facts about the parent for its decisions, including those that only a plan with a rendering needs."""
    may_freeze = bool(intent.instance and plan_ctx.instances and plan_ctx.instances.may_freeze(parent, intent))
    predecessor = await read_hooks_of(parent).read_predecessor(plan_ctx.reader, parent)
    return replace(owner_of(parent, identity, plan_ctx.accounts), may_freeze=may_freeze, predecessor=predecessor)


async def _select(
    plan_ctx: PlanContext, parent: Parent, intent: Intent, units: frozenset[str] | None
) -> tuple[Selection, list[Unit], frozenset[str]]:
    """The parent's selection, the requested units that must be rendered, and the frozen units, whose targets stay unchanged."""
    selection = select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved)
    cordoned = cordon(parent, parent.namespace, plan_ctx.tenancy)
    if cordoned and parent.kind.finalizer not in parent.finalizers:
        raise cordoned  # the finalizer must come before the first write, and cannot be added in a cordoned namespace

    requested = {split_part(name)[0] for name in units or ()}
    keys = list(selection.units) if units is None else sorted(key for key in requested if key in selection.units)

    # An instance waits for the current version of its Template, unless all of these units are frozen.
    instances = plan_ctx.instances if intent.instance else None
    if instances and not frozen_units(plan_ctx, parent, intent).issuperset(keys):
        await instances.sync(parent, intent)
    frozen = frozenset(unit for unit in frozen_units(plan_ctx, parent, intent) if unit in selection.units)
    return selection, [selection.units[key] for key in keys if key not in frozen], frozen


def _seconds_to_next_plan(intent: Intent, rendering: Rendering, wait: float | None) -> float | None:
    """When to plan again without an event. `wait` is the time until a wait for a restore ends."""
    if _uses_clock(intent):
        return min(wait or CONDITION_PERIOD, CONDITION_PERIOD)
    return rendering.next_plan(wait)


def _uses_clock(intent: Intent) -> bool:
    """Whether a condition or a health check uses `now`."""
    for group in intent.groups:
        if any(text and uses_now(text) for text in (group.policy.condition, group.policy.ready_expr)):
            return True
    return False
