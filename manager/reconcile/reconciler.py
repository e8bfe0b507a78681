"""The standard reconciler. Its stages are select, render, observe, decide, apply, prune and report."""

from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing, suppress
from functools import partial
from itertools import chain

from apis.intent import Intent
from apis.kind import Parent
from apis.meta import Key
from apis.problems import Invalid, Problem
from apis.reasons import Reason
from manager.reconcile.apply import Save, announce_ready, retry
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.finalize import finalize
from manager.reconcile.health import poll_delay
from manager.reconcile.hooks import NATIVE, Hooks
from manager.reconcile.pipeline import Entangled, ParentBlocked, Pipeline, Units, blocking
from manager.reconcile.plan_context import Dependencies, PlanContext, PlanRequest
from manager.reconcile.planner import check_templates, propose_outside
from manager.reconcile.prune import prune, record_choices
from manager.reconcile.rollout import Waves, progress_of
from manager.reconcile.state import WHOLE, ParentState
from manager.reconcile.status import StatusInput, is_waiting, listing
from policy.account import account
from policy.kube.timestamps import format_time
from policy.plan.denials import SEE_RBAC
from policy.plan.dependencies import check_dependencies
from policy.plan.hints import ScopeHints, health_hints, source_hints
from policy.plan.upgrade import closed_namespaces, stays_closed


class ResourceReconciler:
    """The `Reconciler` of TenantResources and GlobalTenantResources, and the base class of the others."""

    async def reconcile(self, ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None) -> Result:
        """Run the standard reconcile."""
        return await reconcile(ctx, state, units)

    def urgent(self, parent: Parent) -> bool:  # noqa: ARG002 - the protocol's signature
        """No parent of this kind is urgent."""
        return False

    async def inventory_lost(self, parent: Parent) -> bool:
        """Whether the status was lost, as in a restore from a backup."""
        return "observedGeneration" not in parent.status


async def reconcile(
    ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None = None, hooks: Hooks = NATIVE
) -> Result:
    """Reconcile a parent, or some of its units. Problems of targets are reported in the status.

    Raises the problems of saving the inventory, and Stale if another replica has saved it.
    """
    parent, waves, report = state.parent, Waves(ctx, state), partial(_save, ctx, state, hooks)
    units, save = await waves.resume(units), partial(report, working=True)
    if units is None or state.last_plan.covered != parent.generation:
        await record_choices(ctx, state)
    if parent.deleting:
        return await finalize(ctx, state, hooks, report)
    if parent.cordoned:
        await report(cordoned=True)
        return Result()
    try:
        with blocking():
            intent = await _prepare(ctx, state, hooks)
        async with aclosing(_select(ctx, state, intent, waves, save, units)) as selections:
            async for pipeline in selections:
                with suppress(Entangled):  # the next selection is wider
                    await pipeline.apply()  # for each batch: render, observe, decide, apply
                    break
    except ParentBlocked as blocked:
        return await _report_blocked(ctx, state, hooks, *blocked.args)
    result = await pipeline.prune()
    result.requeue_after(WHOLE, poll_delay(ctx, state))
    result.merge(await waves.report(partial(report, working=pipeline.unfinished)))
    state.note(covered=parent.generation)
    state.use(state.inventory.after(state.parent))  # the next reconcile sees this status even if the watch lags
    return result


async def _select(
    ctx: ReconcileContext, state: ParentState, intent: Intent, waves: Waves, save: Save, units: Units
) -> AsyncGenerator[Pipeline, None]:
    """Yield wider and wider selections: the requested units, all units in batches, and all units at once."""
    selecting = partial(Pipeline, ctx, state, intent, waves, save)
    if units is not None and state.last_plan.covered == state.parent.generation:
        # After a change of spec.scope, a kept target belongs to none of the units that it waits for.
        kept = {record.unit for record in state.records.with_reason(Reason.REPLACEMENT_PENDING)}
        yield selecting(units | (kept - (state.last_plan.units or set())))
    state.note(covered=0)
    while True:  # it repeats only if the inputs of the waves have changed meanwhile
        with blocking():
            await waves.start(intent)
        await waves.store(save)
        yield selecting(None)
        yield selecting(None, divide=False)


def check_parent(plan_ctx: PlanContext, parent: Parent, intent: Intent, dependencies: Callable[[Parent], Dependencies]) -> None:
    """Raise the first problem of the parent's ServiceAccount or dependencies. It blocks the whole parent."""
    account(intent, parent.namespace, plan_ctx.accounts)
    if intent.depends_on:
        check_dependencies(parent.name, intent.depends_on, *dependencies(parent))


async def _prepare(ctx: ReconcileContext, state: ParentState, hooks: Hooks) -> Intent:
    parent, plan_ctx = state.parent, ctx.scheduler.plan_context(state.parent)
    intent = parent.intent()
    if state.last_plan.checked != parent.generation:  # once for each generation, even if a later check fails
        await check_templates(plan_ctx, parent, intent)
        state.note(checked=parent.generation)
    check_parent(plan_ctx, parent, intent, ctx.scheduler.dependencies)
    await hooks.adopt(ctx, state)
    return intent


async def _report_blocked(ctx: ReconcileContext, state: ParentState, hooks: Hooks, problem: Problem) -> Result:
    """Report a problem that blocks the whole parent. Targets in namespaces that have left the scope are still pruned."""
    request = PlanRequest(ctx.clock.now(), recent=state.pruned)
    proposal = await propose_outside(ctx.scheduler.plan_context(state.parent), state.parent, state.records, request)
    state.rollout = None
    state.note(problems={}, covered=0, blocked=proposal.prune_message, hints=ScopeHints())
    state.put_all(proposal.noted)
    state.put_removals(proposal.plan)
    save = partial(_save, ctx, state, hooks, hold=problem, outside=frozenset(each.key for each in proposal.plan.decisions))
    result = retry(state, WHOLE, [problem])
    result.merge(await prune(ctx, state, proposal.plan, save))
    await save()
    return result


async def _save(
    ctx: ReconcileContext,
    state: ParentState,
    hooks: Hooks,
    *,
    hold: Problem | None = None,
    cordoned: bool = False,
    working: bool = False,
    outside: frozenset[Key] = frozenset(),
) -> None:
    last = state.last_plan
    facts = StatusInput(
        parent=state.parent,
        records=state.records,
        now=format_time(ctx.clock.now()),
        hold=hold,
        cordoned=cordoned,
        working=working,
        problems=tuple(last.all_problems()),
        identity=last.identity,
        tenants=last.tenants,
        pruned=state.pruned,
        warnings=_warnings(ctx, state),
        leaving=state.leaving,
        outside=outside,
        hints=(
            *last.hints.unexpected,
            *last.hints.unmatched,
            *source_hints(chain.from_iterable(last.findings.values())),
            *health_hints(state.records),
        ),
        units=last.units,
        instances=last.instances,
        spaces=ctx.scheduler.plan_context(state.parent).tenancy.namespaces,
        orphan_groups=last.orphan_groups,
        rollout=progress_of(state),
        rollout_hints=state.rollout.survey.fleet.hints if state.rollout else (),
    )
    status = hooks.report(facts)
    await state.save(status, keep_generation=True)
    announce_ready(ctx, state, status)
    if is_waiting(facts) and status["conditions"][0]["status"] == "Unknown":
        state.note_ready("Unknown", "")  # a wait can be long, so the metrics must not keep showing Ready


def _warnings(ctx: ReconcileContext, state: ParentState) -> tuple[tuple[Reason, str], ...]:
    """The additional conditions that warn without failing the parent."""
    # If the last plan could not decide about the blocked targets, only their records have the message.
    blocked = next(state.records.with_reason(Reason.PRUNE_BLOCKED), None)
    found = [(Reason.PRUNE_BLOCKED, state.last_plan.blocked or blocked.message)] if blocked else []
    if left_out := state.last_plan.hints.left_out:
        found.append((Reason.NAMESPACES_LEFT_OUT, listing(left_out)))
    with suppress(Invalid):  # Ready reports it, and only an edit corrects it
        if stays_closed(state.parent) and (closed := closed_namespaces(state.parent.intent(), state.records.units)):
            message = f"as in release 0.1.0, nothing is applied to {', '.join(sorted(closed))}: the next edit of spec applies it"
            found.append((Reason.CLOSED_SINCE_UPGRADE, f"{message}, unless you add these names to namespaceNames.exclude"))
    if unwatched := ctx.scheduler.unwatched(state):
        message = (
            f"the controller may not watch {', '.join(unwatched)}, so it detects changes only at the resync: grant it "
            'list and watch with a ClusterRole labelled rbac.copyhold.dev/aggregate-to-watch: "true"'
            f"{SEE_RBAC}"
        )
        found.append((Reason.WATCH_FORBIDDEN, message))
    return tuple(found)
