"""Plans a parent without writing anything: select units, read sources, render, read the live targets, and decide."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime

from apis.intent import CALLER, Deletion, Identity, Intent, ScopeKind
from apis.kind import EVERY, Parent, parents
from apis.meta import CONFIRM_PRUNE, Key, Manifest
from apis.problems import Forbidden, Invalid, Problem
from apis.reasons import Reason
from apis.record import SHARED, Record
from manager.kube.interfaces import Actor, Resource
from manager.pacing import gathered, paced
from manager.reconcile.desired import Rendering, render
from manager.reconcile.live import LiveReader, resource_of
from manager.reconcile.plan_context import PlanContext, PlanRequest, UnitProblem
from manager.reconcile.predecessor import read_predecessor
from manager.reconcile.rendered import RenderedInstance
from manager.reconcile.sources import Inputs, Source
from policy.account import Accounts, account
from policy.plan.apply_condition import uses_now
from policy.plan.cordon import cordon, unless_cordoned
from policy.plan.decide import Item, Owner, decide
from policy.plan.deletion import blocked_by
from policy.plan.former_hooks import sparing_hooks
from policy.plan.gate import Open, gate
from policy.plan.hints import Finding, ScopeHints, scope_hints
from policy.plan.order import Plan, in_apply_order
from policy.plan.prune_budget import LimitedPlan, limit
from policy.plan.restore import await_restore, origin_title
from policy.plan.succession import extends, succeeds
from policy.record_index import RecordIndex, indexed
from policy.ssa.ownership import Live, observe
from policy.ssa.payload import Desired
from policy.tenancy import WITH_TENANTS, Selection, Tenancy, Unit, is_outside, lacks_tenant, select, served_labels, terminating

CONDITION_PERIOD = 60.0
"""Seconds after which a condition that uses `now` is evaluated again."""


@dataclass(frozen=True, slots=True)
class Proposal:
    """A plan, and what the planner found while making it."""

    plan: Plan
    identity: Identity | None = None
    selection: Selection = field(default_factory=lambda: Selection({}))
    problems: tuple[UnitProblem, ...] = ()
    noted: Mapping[Key, Record] = field(default_factory=dict)  # targets with a faulty manifest; they are kept
    sources: Mapping[Source, frozenset[str]] = field(default_factory=dict)
    kinds: frozenset[Resource] = frozenset()  # the resources to watch
    requeue_after: float | None = None  # seconds
    prune_message: str = ""
    budgeted: Mapping[Key, Record] = field(default_factory=dict)  # the records of blocked and confirmed removals
    narrow: bool = False  # the planned units affect others, so a full reconcile is needed
    instances: Mapping[str, RenderedInstance] = field(default_factory=dict)  # by unit
    failed: Mapping[str, Problem] = field(default_factory=dict)  # the units that could not be rendered at all
    frozen: frozenset[str] = frozenset()  # the units that are neither rendered nor planned
    hints: ScopeHints = field(default_factory=ScopeHints)
    findings: Mapping[str, Sequence[Finding]] = field(default_factory=dict)  # by unit
    tenancy: Tenancy | None = None  # what the selection was made from
    served: Mapping[str, Mapping[str, str]] = field(default_factory=dict)  # for a rollout: the rendered units, and their labels
    readers: Mapping[Source, int] = field(default_factory=dict)  # how many units have read each common source

    @property
    def wanted(self) -> frozenset[Key]:
        """The desired targets of the plan."""
        return frozenset(decision.key for decision in self.plan.decisions if decision.item.desired is not None)


async def propose(
    plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], request: PlanRequest, intent: Intent | None = None
) -> Proposal:
    """Plan a parent. The controller and `copyhold plan` both call this. `intent` replaces the parent's own.

    Raises Invalid (spec), Blocked (ServiceAccount, tenant) and Unavailable. Problems of sources and targets are in the result.
    """
    intent, records = intent or parent.intent(), indexed(records)
    if not isinstance(gate(intent.gate, request.now), Open):
        return await propose_nothing(plan_ctx, parent, records, request)
    identity = account(intent, parent.namespace, plan_ctx.accounts)
    templates = plan_ctx.instances if intent.instance is not None else None
    final = templates is not None and templates.may_freeze(parent, intent)
    predecessor = await read_predecessor(plan_ctx.reader, parent)
    owner = replace(owner_of(parent, identity, plan_ctx.accounts), final=final, predecessor=predecessor)
    selection = select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved)
    if (problem := cordon(parent, parent.namespace, plan_ctx.tenancy)) and parent.kind.finalizer not in parent.finalizers:
        raise problem  # the finalizer must be added before the first write
    actor = Actor(identity, parent.uid)
    common = request.pinned.reads if request.pinned else request.batch
    inputs = Inputs(plan_ctx.reader, plan_ctx.renderer, parent, intent, plan_ctx.tenancy, actor, plan_ctx.note, common=common)
    if templates is not None and _wanted(selection, request.units, frozen_units(plan_ctx, parent, intent)):
        await templates.sync(parent, intent)
    frozen = frozenset(unit for unit in frozen_units(plan_ctx, parent, intent) if unit in selection.units)
    units = _wanted(selection, request.units, frozen)
    rendering = await render(plan_ctx, inputs, intent, owner, units, records, request.now)
    if request.pinned and not await request.pinned.admits(parent, inputs.readers):
        return Proposal(Plan(owner, ()), narrow=True)
    rendering.desired = _as_shared(rendering.desired, records, frozen, whole=request.units is None)
    last_chance = rendering.desired.keys() & records.keys() if final else set()
    inherited = rendering.desired if predecessor else ()  # the index does not show Capsule's field managers
    request = replace(request, frozen=frozen, fresh=request.fresh.union(last_chance, inherited))
    items = await _items(plan_ctx, parent, intent, rendering, records, request, actor)
    decided = [unless_cordoned(decide(item, owner), parent, plan_ctx.tenancy) async for item in paced(items)]
    decided, wait = await_restore(decided, parent, plan_ctx.tenancy.namespaces, request.now)
    decisions = in_apply_order(decided, temporary=owner.temporary)
    limited = _within_budget(Plan(owner, decisions), parent, records, request)
    return Proposal(
        plan=limited.plan,
        identity=identity,
        selection=selection,
        problems=tuple(rendering.problems),
        noted=rendering.noted,
        sources={source: frozenset(units) for source, units in inputs.sources.items()},
        kinds=frozenset(map(resource_of, rendering.desired.values())),
        requeue_after=wait or (CONDITION_PERIOD if _looks_at_the_clock(intent) else None),
        prune_message=limited.message,
        budgeted=limited.records,
        instances=rendering.instances,
        failed=rendering.failed,
        frozen=frozen,
        hints=scope_hints(intent, plan_ctx.tenancy, selection, plan_ctx.reserved, records.units),
        findings=inputs.findings,
        tenancy=plan_ctx.tenancy,
        served=served_labels(intent, units, plan_ctx.tenancy) if request.pinned else {},
        readers={source: len(names) for source, names in inputs.readers.items()},
        narrow=_concerns_budget(limited, records, request) or _concerns_others(rendering, records, request.units),
    )


def propose_removals(plan: Plan, parent: Parent, records: RecordIndex, request: PlanRequest) -> Proposal:
    """Check the removals that several batches have planned against the delete budget."""
    limited = _within_budget(plan, parent, records, request)
    narrow = _concerns_budget(limited, records, request)
    return Proposal(limited.plan, prune_message=limited.message, budgeted=limited.records, narrow=narrow)


def owner_of(parent: Parent, identity: Identity | None, accounts: Accounts | None = None) -> Owner:
    """The owner of a parent's targets, when the parent impersonates this ServiceAccount."""
    name = f"{identity.namespace}/{identity.name}" if identity and identity != CALLER else ""
    return Owner(
        parent.manager,
        parent.uid,
        name,
        parent.kind.gated,
        finalizer=parent.kind.target_finalizer,
        title=origin_title(parent),
        controller_namespace=accounts.manager_namespace if accounts else "",
        blocks=blocked_by(parent) if parent.deleting else frozenset(),
    )


def frozen_units(plan_ctx: PlanContext, parent: Parent, intent: Intent) -> frozenset[str]:
    """The units whose targets are left unchanged."""
    source = plan_ctx.instances if intent.instance is not None else None
    return source.frozen(parent, intent, plan_ctx.tenancy.namespaces) if source is not None else frozenset()


def _as_shared(desired: dict[Key, Desired], records: RecordIndex, frozen: frozenset[str], *, whole: bool) -> dict[Key, Desired]:
    """Label a target as shared if a unit has it too that is not rendered now: a frozen one, or one outside a partial plan."""
    if whole and not frozen:
        return desired
    others = frozen | {SHARED}
    both = ((key, target, records[key]) for key, target in desired.items() if key in records and records[key].unit in others)
    return desired | {
        key: replace(target, unit=SHARED, tenant=target.tenant if target.tenant == record.tenant else "")
        for key, target, record in both
    }


async def check_templates(plan_ctx: PlanContext, parent: Parent, intent: Intent) -> None:
    """Raise Invalid with the errors in the spec's templates and conditions. Once for each generation is enough."""
    problems = await plan_ctx.renderer.check(intent.groups)
    if problems:
        raise Invalid(problems[0].reason, f"{parent}: " + "; ".join(str(problem) for problem in problems[:10]))


async def propose_nothing(plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], request: PlanRequest) -> Proposal:
    """The plan that prunes every target. It needs only the inventory: no template, source, condition or discovery."""
    identity = _last_account(parent, records, plan_ctx.accounts)
    owner = owner_of(parent, identity, plan_ctx.accounts)
    live_reader = _live_reader(plan_ctx, parent, Actor(identity or CALLER, parent.uid))
    wanted = [record for key, record in records.items() if request.only is None or key in request.only]
    items = await gathered(_leaving(live_reader, parent, record, known=True, request=request) for record in wanted)
    if owner.temporary:
        items = [await with_successor(plan_ctx, parent, item, request.now) for item in items]
    decided = [unless_cordoned(decide(item, owner), parent, plan_ctx.tenancy) async for item in paced(items)]
    decisions = in_apply_order(decided, temporary=owner.temporary)
    return Proposal(Plan(owner, decisions), identity)


async def with_successor(plan_ctx: PlanContext, permit: Parent, item: Item, now: datetime) -> Item:
    """Note whether another permit continues a target. A user can forge managedFields, so that permit's record must agree.

    Two permits that end together may each see the other as Active. A release is pinned to the resourceVersion, so the second
    release fails, and its permit deletes the target.
    """
    for hold in item.held:
        other = plan_ctx.parent_of(hold.parent)
        if other is not None and succeeds(other, permit, now) and await plan_ctx.created_by(hold.parent, item.key):
            return replace(item, successor=True)
    return item


async def propose_outside(plan_ctx: PlanContext, parent: Parent, records: Mapping[Key, Record], request: PlanRequest) -> Proposal:
    """The plan of a parent that a problem blocks: it only prunes the targets of a TenantResource that are outside its tenant."""
    try:
        intent = parent.intent()
    except Invalid:  # the caller reports it; without a scope, no target is known to be outside
        return Proposal(Plan(owner_of(parent, None), ()))
    outside = frozenset(key for key in records if is_outside(intent, plan_ctx.tenancy, key.namespace))
    only = outside if request.only is None else outside & request.only
    proposal = await propose_nothing(plan_ctx, parent, records, replace(request, only=only))
    limited = _within_budget(proposal.plan, parent, records, request)
    return replace(proposal, plan=limited.plan, prune_message=limited.message, budgeted=limited.records)


def _last_account(parent: Parent, records: Mapping[Key, Record], accounts: Accounts) -> Identity | None:
    """The ServiceAccount for pruning: the one in the spec if that is valid, and otherwise a recorded one."""
    try:
        return account(parent.intent(), parent.namespace, accounts)
    except Problem:
        last = next((record.account for record in records.values() if record.account), "")
    namespace, _, name = last.partition("/")
    return Identity(namespace, name) if name else None


def _wanted(selection: Selection, units: frozenset[str] | None, frozen: frozenset[str]) -> list[Unit]:
    keys = selection.units if units is None else sorted(key for key in units if key in selection.units)
    return [selection.units[key] for key in keys if key not in frozen]


def _concerns_others(rendering: Rendering, records: RecordIndex, units: frozenset[str] | None) -> bool:
    """Whether these units render a target of another unit, or do not render each shared target as it was applied."""
    if units is None:
        return False
    shared = {key: (one.digest, one.policy.kept) for key, one in rendering.desired.items() if one.unit == SHARED}
    if SHARED in units or shared != {key: (records[key].payload, records[key].policy) for key in records.of((SHARED,))}:
        return True
    return any(records[key].unit not in units for key in rendering.desired if key in records and key not in shared)


def _concerns_budget(limited: LimitedPlan, records: RecordIndex, request: PlanRequest) -> bool:
    """Whether a partial plan may change the set of blocked removals. Only a full reconcile sees the whole set."""
    if request.units is None or request.batch is not None:
        return False
    blocked = {record.unit for record in records.with_reason(Reason.PRUNE_BLOCKED)}
    return bool(limited.records or blocked & request.units or (blocked and limited.plan.removals))


def _within_budget(plan: Plan, parent: Parent, records: Mapping[Key, Record], request: PlanRequest) -> LimitedPlan:
    # The caller keeps only those removals of stale targets that their first plan contained.
    if request.only is not None or request.batch is not None or not parent.kind.prune_budget:
        return LimitedPlan(plan)
    confirmed, expired = parent.annotations.get(CONFIRM_PRUNE, ""), parent.status.get("expiredConfirmation", "")
    return limit(plan, records, recent=request.recent, confirmed=confirmed, expired=expired, now=request.now.timestamp())


def _looks_at_the_clock(intent: Intent) -> bool:
    return any(text and uses_now(text) for group in intent.groups for text in (group.policy.condition, group.policy.ready_expr))


async def _items(
    plan_ctx: PlanContext,
    parent: Parent,
    intent: Intent,
    rendering: Rendering,
    records: RecordIndex,
    request: PlanRequest,
    actor: Actor,
) -> list[Item]:
    live_reader = _live_reader(plan_ctx, parent, actor)
    desired = [target for key, target in rendering.desired.items() if request.only is None or key in request.only]
    staying = await _staying(plan_ctx, live_reader, parent, desired, records, request)
    hooks = [hook for instance in rendering.instances.values() for hook in instance.hooks]
    keys = records.of(None if request.frozen else request.units)
    unrendered = [records[key] for key in keys if key not in rendering.desired and key not in rendering.noted]
    leaving = (
        _leaving(
            live_reader,
            parent,
            sparing_hooks(record, hooks),
            known=_is_known(record, rendering, intent, plan_ctx),
            request=request,
        )
        for record in unrendered
        if _looked_at(record, request, plan_ctx)
    )
    return staying + await gathered(leaving)


def _is_known(record: Record, rendering: Rendering, intent: Intent, plan_ctx: PlanContext) -> bool:
    """Whether the target is certainly no longer rendered. That is unknown after an error in its unit or in a Tenant."""
    if plan_ctx.tenancy.unclear and intent.scope.kind in WITH_TENANTS:
        return False
    if intent.scope.kind == ScopeKind.ALL_NAMESPACES and lacks_tenant(plan_ctx.tenancy, record.unit):
        return False
    return not rendering.unknown if record.unit == SHARED else record.unit not in rendering.unknown


def _looked_at(record: Record, request: PlanRequest, plan_ctx: PlanContext) -> bool:
    if request.only is not None and record.key not in request.only:
        return False
    if request.frozen and record.unit in request.frozen | {SHARED}:
        # A frozen target is left unchanged, unless its finalizer blocks the deletion of its namespace.
        return terminating(plan_ctx.tenancy.namespaces.get(record.key.namespace))
    return request.units is None or record.unit in request.units


def _live_reader(plan_ctx: PlanContext, parent: Parent, actor: Actor) -> LiveReader:
    kin = frozenset(f"{kind.field_manager}/{kind.kind.lower()}" for kind in parents(EVERY) if kind.kin == parent.kind.kin)
    return LiveReader(
        plan_ctx.reader, actor, plan_ctx.tenancy, plan_ctx.index, plan_ctx.exists, plan_ctx.created_by, kin, plan_ctx.optimistic
    )


async def _staying(
    plan_ctx: PlanContext,
    live_reader: LiveReader,
    parent: Parent,
    desired: Sequence[Desired],
    records: Mapping[Key, Record],
    request: PlanRequest,
) -> list[Item]:
    """One item for each desired target. Conditions are evaluated in one batch, on objects read as the ServiceAccount."""
    conditional = [target for target in desired if target.policy.condition]
    bodies = dict(zip((target.key for target in conditional), await _bodies(live_reader, conditional), strict=True))
    asked = [(target.policy.condition or "", bodies[target.key]) for target in conditional]
    readable = [(text, body) for text, body in asked if not isinstance(body, Problem)]
    verdicts = iter(await plan_ctx.renderer.conditions(readable, request.now) if readable else [])
    conditions: dict[Key, bool | Problem] = {}
    for target in conditional:
        body = bodies[target.key]
        conditions[target.key] = body if isinstance(body, Problem) else _in_spec(next(verdicts), target)
    at_once: dict[Key, Item] = {}
    asked_for: list[Desired] = []
    async for target in paced(desired):
        item = None if (key := target.key) in bodies else _cached_item(live_reader, parent, target, records.get(key), request)
        if item is None:
            asked_for.append(target)
        else:
            at_once[key] = item
    read = await gathered(
        _item(live_reader, parent, target, records.get(target.key), conditions.get(target.key, True), bodies, request)
        for target in asked_for
    )
    return [*at_once.values(), *(_continued(plan_ctx, parent, item) for item in read)]


def _in_spec(verdict: bool | Problem, target: Desired) -> bool | Problem:
    """Start the message of a failed condition with its place in the spec."""
    if not isinstance(verdict, Problem):
        return verdict
    group = target.sources[0].partition("]")[0]
    return verdict.reworded(f"{group}].policy.condition{', ' if verdict.message.startswith('line ') else ': '}{verdict}")


def _continued(plan_ctx: PlanContext, parent: Parent, item: Item) -> Item:
    """A follow-up permit joins the targets of its predecessor whatever their condition says, or they would be deleted."""
    if item.condition is not False or item.desired is None or item.desired.policy.deletion == Deletion.ORPHAN:
        return item
    if not parent.kind.gated or item.live is None or item.live.held_by(parent.manager) is not None:
        return item
    others = (plan_ctx.parent_of(hold.parent) for hold in item.held)
    return replace(item, condition=any(other is not None and extends(parent, other) for other in others))


def _cached_item(
    live_reader: LiveReader, parent: Parent, target: Desired, record: Record | None, request: PlanRequest
) -> Item | None:
    """The item of a target that needs no request. This is the common case, and avoids a task for each target."""
    key = target.key
    told, live = live_reader.cached(resource_of(target), key, record, fresh=key in request.fresh)
    if not told or (live is not None and live.held_by(parent.manager) is None):
        return None
    held = live_reader.held(live, parent.manager)
    return Item(key, target, live, record, held=held, namespace_terminating=live_reader.place_is_going(key))


async def _bodies(live_reader: LiveReader, targets: Sequence[Desired]) -> list[Manifest | Problem | None]:
    return await gathered(_body(live_reader, target) for target in targets)


async def _body(live_reader: LiveReader, target: Desired) -> Manifest | Problem | None:
    try:
        return await live_reader.body(resource_of(target), target.key)
    except Problem as problem:
        explained = await live_reader.explain(problem)
        return (
            explained.reworded(f"{explained} (policy.condition reads the target)") if isinstance(problem, Forbidden) else problem
        )


async def _item(
    live_reader: LiveReader,
    parent: Parent,
    target: Desired,
    record: Record | None,
    condition: bool | Problem,
    bodies: Mapping[Key, Manifest | Problem | None],
    request: PlanRequest,
) -> Item:
    live: Live | None = None
    try:
        if target.key not in bodies:
            live = await live_reader.live(resource_of(target), target.key, record, fresh=target.key in request.fresh)
        elif isinstance(body := bodies[target.key], dict):
            live = observe(body)
    except Problem as problem:
        condition = await live_reader.explain(problem)
    held = live_reader.held(live, parent.manager)
    kin = live is not None and live.held_by(parent.manager) is None and await live_reader.is_kin(target, held)
    going = live_reader.place_is_going(target.key)
    return Item(target.key, target, live, record, condition, kin=kin, held=held, namespace_terminating=going)


async def _leaving(live_reader: LiveReader, parent: Parent, record: Record, *, known: bool, request: PlanRequest) -> Item:
    """The item of a target that is recorded but no longer rendered."""
    live: Live | None = None
    unit_problem: Problem | None = None
    if known or parent.kind.target_finalizer:  # if another client deleted the target, its finalizer must be removed
        try:
            live = await live_reader.live(resource_of(record), record.key, record, fresh=record.key in request.fresh)
        except Problem as problem:
            known = known and problem.reason == Reason.KIND_UNKNOWN
            unit_problem = await live_reader.explain(problem)
    held = live_reader.held(live, parent.manager)
    going = live_reader.place_is_going(record.key)
    return Item(record.key, None, live, record, unit_problem or True, known=known, held=held, namespace_terminating=going)
