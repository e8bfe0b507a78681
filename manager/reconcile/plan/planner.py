"""Plans a parent without writing a target: select units, read sources, render, read the live targets, and decide."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import field, replace
from datetime import datetime

from copyhold.apis.intent import CALLER, Identity, Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.parts import is_part, item_key, split_part
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.record import Record
from copyhold.apis.status_format import OldBehaviour, keeps
from copyhold.apis.values import value_class
from copyhold.manager.common.pacing import paced
from copyhold.manager.kube.interfaces import Actor, Resource
from copyhold.manager.reconcile.plan.hooks import read_hooks_of
from copyhold.manager.reconcile.plan.indirect_copies import without_detours
from copyhold.manager.reconcile.plan.observe import observe_records, observe_targets
from copyhold.manager.reconcile.plan.peers import Peers
from copyhold.manager.reconcile.plan.unresolved import unresolved_shared, with_sharers
from copyhold.manager.reconcile.plan.withheld_bindings import withheld_bindings
from copyhold.manager.reconcile.read.live import resource_of
from copyhold.manager.reconcile.read.plan_context import Dependencies, PlanContext, PlanRequest, UnitProblem, frozen_units
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.sources import Inputs, Reads, Source, SourceReader
from copyhold.manager.reconcile.render.desired import Rendering, render
from copyhold.policy.account import Accounts, account, named_account
from copyhold.policy.accounts_namespace import taken_refusal
from copyhold.policy.agenda.batching import concerns_others
from copyhold.policy.cel.conditions import uses_now
from copyhold.policy.kube.contents import has_data
from copyhold.policy.plan.changes import numbered
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Item, Owner
from copyhold.policy.plan.deletion import blocked_by
from copyhold.policy.plan.dependencies import check_dependencies
from copyhold.policy.plan.for_each.item_edits import with_item_edits
from copyhold.policy.plan.for_each.requested_namespaces import outside_foreign_namespaces
from copyhold.policy.plan.merge_guards import guarded
from copyhold.policy.plan.old_scope import kept_departures, skipped_named_namespaces
from copyhold.policy.plan.order import Plan, in_apply_order
from copyhold.policy.plan.postponing.cordoned_namespaces import cordon, unless_cordoned
from copyhold.policy.plan.postponing.finished_jobs import unless_cleaned_up
from copyhold.policy.plan.postponing.restore import await_restore, is_restored, origin_title
from copyhold.policy.prune.budget import within_budget
from copyhold.policy.read.denials import rbac_argument
from copyhold.policy.record_index import RecordIndex, indexed
from copyhold.policy.render.groups import CurrentGroups
from copyhold.policy.render.hints import Finding, ScopeHints, scope_hints
from copyhold.policy.render.item_digests import ItemDigests, selection_digests
from copyhold.policy.render.permit_gate import Open, gate
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.render.producers.kept_by_failures import may_be_kept_elsewhere, may_change_unit
from copyhold.policy.tenancy import Selection, Tenancy, Unit, select, terminating
from copyhold.policy.write.binding_denials import literal_roles

CONDITION_PERIOD = 60.0
"""Seconds after which a condition that uses `now` is evaluated again."""


@value_class
class Proposal:
    """A plan, and the other results of planning."""

    plan: Plan
    identity: Identity | None = None
    selection: Selection = field(default_factory=lambda: Selection({}))
    problems: tuple[UnitProblem, ...] = ()
    kept_records: Mapping[Key, Record] = field(default_factory=dict)  # of targets without a decision, as after a faulty manifest
    sources: Mapping[Source, frozenset[str]] = field(default_factory=dict)
    kinds: frozenset[Resource] = frozenset()  # the resources to watch
    requeue_after: float | None = None  # seconds
    prune_message: str = ""
    needs_full_reconcile: bool = False  # the planned units affect others
    instances: Mapping[str, RenderedInstance] = field(default_factory=dict)  # by unit
    failed: Mapping[str, Problem] = field(default_factory=dict)  # the units that could not be rendered at all
    frozen: frozenset[str] = frozenset()  # the units that are neither rendered nor planned
    hints: ScopeHints = field(default_factory=ScopeHints)
    findings: Mapping[str, Sequence[Finding]] = field(default_factory=dict)  # by unit
    tenancy: Tenancy | None = None  # the tenancy from which the selection was made
    rendered: Sequence[Unit] = ()
    readers: Mapping[Source, set[SourceReader]] = field(default_factory=dict)
    item_digests: Mapping[tuple[str, str], str] = field(default_factory=dict)  # `Inputs.item_digests`
    unresolved: frozenset[Key] = frozenset()  # the targets of several units that a problem of these units keeps
    withheld: Mapping[Key, Decision] = field(default_factory=dict)  # `withheld_bindings`

    @property
    def wanted(self) -> frozenset[Key]:
        """The desired targets of the plan."""
        return frozenset(decision.key for decision in self.plan.decisions if decision.item.desired is not None)


async def propose(
    plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], request: PlanRequest, intent: Intent | None = None
) -> Proposal:
    """`plan_units` within the delete budget, for a preview. `intent` replaces the parent's own."""
    intent = intent or parent.intent()
    proposal = await plan_units(plan_ctx, parent, intent, indexed(records), request, {})
    return budgeted(proposal, parent, records, request, departures(intent, plan_ctx.tenancy, plan_ctx.reserved))


def budgeted(
    proposal: Proposal, parent: Parent, records: Mapping[Key, Record], request: PlanRequest, has_left: Callable[[Record], bool]
) -> Proposal:
    """The proposal with the removals blocked that exceed the delete budget."""
    limited = within_budget(proposal.plan, parent, records, request.recent, request.now, has_left)
    return replace(proposal, plan=limited.plan, prune_message=limited.message)


async def plan_units(
    plan_ctx: PlanContext, parent: Parent, intent: Intent, records: RecordIndex, request: PlanRequest, reads: Reads
) -> Proposal:
    """The stages "render", "observe" and "decide" for the requested units. The plans of one reconcile share their `reads`.

    Raises Invalid (spec), Blocked (ServiceAccount, tenant) and Unavailable. Problems of sources and targets are in the result.
    """
    if not isinstance(gate(intent.gate, request.now), Open):
        return await propose_nothing(plan_ctx, parent, records, request)
    actor = Actor(account(intent, parent.namespace, plan_ctx.accounts), parent.uid)
    owner = await _owner(plan_ctx, parent, intent, actor.identity)
    selection, units, frozen = await _select(plan_ctx, parent, intent, request.units)
    if closed := skipped_named_namespaces(parent, records.units):
        units = [unit for unit in units if unit.namespace not in closed]

    async def rendered() -> tuple[Inputs, Rendering]:
        inputs = Inputs(
            plan_ctx.reader, plan_ctx.renderer, parent, intent, plan_ctx.tenancy, actor, plan_ctx.note, plan_ctx.rbac_options
        )
        inputs = replace(inputs, common=reads, records=records, only_items=_items_by_unit(request.units))
        return inputs, await render(plan_ctx, inputs, intent, owner, units, records, request.now)

    inputs, rendering = await (plan_ctx.memory.run(rendered, _undo_of_reads(reads)) if plan_ctx.memory else rendered())
    is_unplanned = _unplanned(request, selection, frozen)
    rendering.desired = desired = with_sharers(rendering, intent, plan_ctx.tenancy, records, frozen, is_unplanned)
    # The index does not show Capsule's field managers, and a target that is about to be frozen is never repaired later.
    must_read_all = owner.predecessor or (owner.may_freeze and is_restored(parent))
    fresh = request.fresh.union(desired if must_read_all else desired.keys() & records.keys() if owner.may_freeze else ())
    items = await observe_targets(plan_ctx, inputs, rendering, records, replace(request, frozen=frozen, fresh=fresh))
    items = await Peers(plan_ctx, parent, request.now).compare(await without_detours(items, inputs))
    items = [guarded(item, intent, owner.manager) async for item in paced(items)]
    plan, wait = await _decide(plan_ctx, parent, owner, items, request.now)
    plan = with_item_changes(plan, parent, intent, inputs.item_digests, rendering.problems)
    withheld = plan.having(await withheld_bindings(plan_ctx, inputs, rendering, items, request))
    return Proposal(
        plan=plan if owner.traits.all_or_nothing else numbered(plan, records, inputs.bases.follows),
        identity=actor.identity,
        selection=selection,
        problems=tuple(rendering.problems),
        kept_records=rendering.kept_records,
        sources={source: frozenset(units) for source, units in inputs.sources.items()},
        kinds=frozenset(map(resource_of, desired.values())),
        requeue_after=min(wait or CONDITION_PERIOD, CONDITION_PERIOD) if _uses_clock(intent) else rendering.next_plan(wait),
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
        withheld={each.key: each for each in with_item_changes(withheld, parent, intent, inputs.item_digests).decisions},
        needs_full_reconcile=concerns_others(desired, records, request.units)
        or _prunes_for_others(plan, intent, plan_ctx.tenancy, request),
    )


def with_item_changes(
    plan: Plan, parent: Parent, intent: Intent, digests: ItemDigests, problems: Iterable[UnitProblem] = ()
) -> Plan:
    """Mark the decisions that skip their wave because of an item of `forEach`."""
    if intent.rollout is None or not any(group.for_each for group in intent.groups):
        return plan
    failed = (problem.part for problem in problems if problem.item)
    is_immediate = CurrentGroups(intent).is_or_was_immediate
    return with_item_edits(plan, digests, parent.generation, failed, selection_digests(intent), is_immediate)


def _unplanned(request: PlanRequest, selection: Selection, frozen: frozenset[str]) -> Callable[[str], bool] | None:
    """A test for the selected units that a plan does not render completely, or None if it renders all."""
    if request.units is None and not frozen:
        return None
    planned = selection.units if request.units is None else request.units
    return lambda unit: unit in frozen or (unit in selection.units and unit not in planned)


def _prunes_for_others(plan: Plan, intent: Intent, tenancy: Tenancy, request: PlanRequest) -> bool:
    """Whether a plan of some units removes a target that a failure in another unit could keep."""
    records = (removal.item.record for removal in plan.removals) if request.units is not None else ()
    return any(may_be_kept_elsewhere(record, intent, tenancy) for record in filter(None, records))


def _items_by_unit(units: frozenset[str] | None) -> dict[str, set[Key]]:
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
    may_freeze = bool(intent.instance and plan_ctx.instances and plan_ctx.instances.may_freeze(parent, intent))
    predecessor = await read_hooks_of(parent).read_predecessor(plan_ctx.reader, parent)
    return replace(owner_of(parent, identity, plan_ctx.accounts), may_freeze=may_freeze, predecessor=predecessor)


async def _select(
    plan_ctx: PlanContext, parent: Parent, intent: Intent, units: frozenset[str] | None
) -> tuple[Selection, list[Unit], frozenset[str]]:
    """The parent's selection, the requested units that must be rendered, and the frozen units."""
    selection = select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved)
    if (problem := cordon(parent, parent.namespace, plan_ctx.tenancy)) and parent.kind.finalizer not in parent.finalizers:
        raise problem  # the finalizer must be added before the first write
    requested = {split_part(name)[0] for name in units or ()}
    keys = list(selection.units) if units is None else sorted(key for key in requested if key in selection.units)
    if intent.instance and plan_ctx.instances and not frozen_units(plan_ctx, parent, intent).issuperset(keys):
        await plan_ctx.instances.sync(parent, intent)
    frozen = frozenset(unit for unit in frozen_units(plan_ctx, parent, intent) if unit in selection.units)
    return selection, [selection.units[key] for key in keys if key not in frozen], frozen


async def _decide(
    plan_ctx: PlanContext, parent: Parent, owner: Owner, items: list[Item], now: datetime
) -> tuple[Plan, float | None]:
    """The plan, and the seconds until its first wait for a restore ends."""
    tenancy = plan_ctx.tenancy
    endings = plan_ctx.index.ending
    decided = [
        unless_cordoned(unless_cleaned_up(decide(item, owner), endings, tenancy.namespaces), parent, tenancy)
        async for item in paced(items)
    ]
    decided, wait = await_restore(decided, parent, tenancy.namespaces, now)
    owner = replace(owner, argument=rbac_argument(parent, plan_ctx.rbac_options))
    return Plan(owner, in_apply_order(outside_foreign_namespaces(decided), temporary=owner.temporary)), wait


def owner_of(parent: Parent, identity: Identity | None, accounts: Accounts | None = None) -> Owner:
    """The owner of a parent's targets, when the parent impersonates this ServiceAccount."""
    name = f"{identity.namespace}/{identity.name}" if identity and identity != CALLER else ""
    return Owner(
        parent.manager,
        parent.uid,
        name,
        parent.traits.temporary,
        finalizer=parent.kind.target_finalizer,
        title=origin_title(parent),
        controller_namespace=accounts.manager_namespace if accounts else "",
        blocks=blocked_by(parent) if parent.deleting else frozenset(),
        native=parent.traits.native_status,
        local=parent.is_local,
        stalled_at_upgrade=keeps(parent.object, OldBehaviour.STRICT_WAITS),
        argument=parent.argument,
        literal_roles=literal_roles(parent),
    )


def check_parent(plan_ctx: PlanContext, parent: Parent, intent: Intent, dependencies: Callable[[Parent], Dependencies]) -> None:
    """Raise the first problem of the parent's ServiceAccount or dependencies. It blocks the whole parent."""
    account(intent, parent.namespace, plan_ctx.accounts)
    if problem := taken_refusal(named_account(parent), plan_ctx.tenancy.namespaces):
        raise problem
    if intent.depends_on:
        check_dependencies(parent.name, intent.depends_on, *dependencies(parent))


async def check_templates(plan_ctx: PlanContext, parent: Parent, intent: Intent) -> None:
    """Raise Invalid with the errors in the spec's templates and conditions. Once for each generation is enough."""
    problems = await plan_ctx.renderer.check(intent.groups)
    if problems:
        raise Invalid(problems[0].reason, f"{parent}: " + "; ".join(str(problem) for problem in problems[:10]))


async def propose_nothing(plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], request: PlanRequest) -> Proposal:
    """The plan that prunes every target. It needs only the inventory: no template, source, condition or discovery."""
    identity = _last_account(parent, records, plan_ctx.accounts)
    items = await observe_records(plan_ctx, parent, Actor(identity or CALLER, parent.uid), records, request)
    owner = owner_of(parent, identity, plan_ctx.accounts)
    if parent.deleting and parent.traits.has_groups:
        owner = replace(owner, blocks_namespace=terminating(plan_ctx.tenancy.namespaces.get(parent.namespace)))
    plan, _ = await _decide(plan_ctx, parent, owner, items, request.now)
    return Proposal(plan, identity)


async def propose_outside(
    plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], request: PlanRequest, others: Sequence[Decision] = ()
) -> Proposal:
    """The plan for a blocked parent. It prunes the targets of namespaces and Tenants that have left the scope.

    Data stays if another unit may render it. The plan also has the `others`, so that the delete budget has one verdict on both.
    """
    try:
        intent = parent.intent()
    except Invalid:  # the caller reports it; without a scope, no target is known to be outside
        return Proposal(Plan(owner_of(parent, None), ()))
    has_left = departures(intent, plan_ctx.tenancy, plan_ctx.reserved)
    kept = kept_departures(parent, intent, records, plan_ctx.tenancy, has_left)
    left = [record for record in records.values() if intent.instance is None and has_left(record)]
    movable = {record.key for record in left if has_data(record) and may_change_unit(record, intent, plan_ctx.tenancy)}
    outside = frozenset(record.key for record in left).difference(kept, movable)
    proposal = await propose_nothing(plan_ctx, parent, records, replace(request, only=outside))
    inside = (removal for removal in others if not any(removal.key in keys for keys in (outside, kept, movable)))
    plan = proposal.plan.having((*proposal.plan.decisions, *inside))
    return budgeted(replace(proposal, plan=plan, kept_records=kept), parent, records, request, has_left)


def _last_account(parent: Parent, records: Mapping[Key, Record], accounts: Accounts) -> Identity | None:
    """The ServiceAccount for pruning: the one in the spec if that is valid, and otherwise a recorded one."""
    try:
        return account(parent.intent(), parent.namespace, accounts)
    except Problem:
        last = next((record.account for record in records.values() if record.account), "")
    namespace, _, name = last.partition("/")
    return Identity(namespace, name) if name else None


def _uses_clock(intent: Intent) -> bool:
    return any(text and uses_now(text) for group in intent.groups for text in (group.policy.condition, group.policy.ready_expr))
