"""Reconciles a v2 TemplateInstance, which applies all of its objects or none.

1. Add the finalizer, then plan. A frozen instance is not rendered again.
2. Send every write as a server-side dry run. If one is refused, nothing is changed.
3. Record and apply every object. Only if all succeed, prune the objects that are no longer rendered.
4. Read the outputs, and write the conditions up to the first stage that failed.

While a new rendering fails, Copyhold deletes nothing. Finalizing needs only the inventory, or else the objects' labels.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import replace
from functools import partial

import structlog

from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2status import FallbackReason
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.finalize import give_up_without_account
from copyhold.manager.reconcile.interruption import Interruption
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.prune.all_targets import prune_all
from copyhold.manager.reconcile.prune.step import prune
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.report.events import emit_ready_event
from copyhold.manager.reconcile.state.inventory import without_inventory
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.write.backoff import retry_delay, throttle_repairs
from copyhold.manager.reconcile.write.finalizer import finish, set_finalizer
from copyhold.manager.reconcile.write.step import MAX_ATTEMPTS, ApplyHooks, apply_plan, plan_targets
from copyhold.manager.stakater.library import library, unenforced
from copyhold.manager.stakater.v2.dryrun import DryRunVerdict, dry_run
from copyhold.manager.stakater.v2.outputs import OutputValues, discover, parameters_of, read_outputs
from copyhold.manager.stakater.v2.report import build_status, resolved_parameters
from copyhold.policy.kube.contents import has_data
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.order import Plan, in_apply_order
from copyhold.policy.prune.evidence import NO_APPLIES
from copyhold.policy.stakater.frozen import mode
from copyhold.policy.stakater.v2status import (
    Stage,
    StageFailure,
    Summary,
    failure_of,
    handovers,
    line,
    not_applied,
    still_terminating,
    track_kinds,
    tracked_kinds,
    undisposed,
)
from copyhold.policy.withheld import withhold
from copyhold.policy.write.backoff import FORBIDDEN_CAP

log = structlog.get_logger("copyhold")

SLOW_RETRY_DELAY = 60.0
"""Seconds until a permanent error is retried. Its fix may be an edit of a schema or a policy, which triggers no reconcile."""

SILENT_ATTEMPTS = 3
"""The number of attempts with a temporary error before the status reports it."""

RETRY = {Reason.TEMPLATE_NOT_FOUND: 30.0, Reason.REPOSITORY_UNREACHABLE: 60.0}
"""The retry delays in seconds that Template Operator's documentation specifies."""


async def reconcile(ctx: ReconcileContext, state: ParentState) -> Result:
    """Reconcile an instance once. Raises Stale if it was changed concurrently, and the errors of writing its inventory."""
    work = _Reconcile(ctx, state)
    await (work.finalize() if state.parent.deleting else work.keep())
    return work.result


class _Reconcile:
    """One reconcile of an instance."""

    def __init__(self, ctx: ReconcileContext, state: ParentState) -> None:
        self.ctx = ctx
        self.state = state
        self.result = Result()
        self.is_deleted = Interruption(ctx.scheduler, state).is_due
        self.tracked: list[str] = list(state.parent.status.get("trackedGVKs") or ())

    async def keep(self) -> None:
        """Apply the instance's Template, or report the stage that failed."""
        if self.state.parent.kind.finalizer not in self.state.parent.finalizers:
            await set_finalizer(self.ctx, self.state, present=True)
        try:
            proposal = await plan_targets(self.ctx, self.state)
        except Problem as problem:
            await self._fail(failure_of(problem), [problem])
            return
        self.state.accept_whole(proposal)
        self.ctx.scheduler.watch(proposal)
        home = self.state.parent.namespace
        if home in proposal.frozen:
            await self._reconcile_frozen(proposal)
        elif home in proposal.failed:
            await self._execute(proposal.plan, _is_externally_deleted)
            await self._fail(failure_of(proposal.failed[home]), [proposal.failed[home]])
        else:
            await self._apply(proposal, proposal.instances[home])

    async def _reconcile_frozen(self, proposal: Proposal) -> None:
        """Apply nothing. Release the targets that terminate with their namespace, and read the outputs again."""
        await self._execute(proposal.plan, _everything)
        await self._succeed(None, self._template())

    async def _apply(self, proposal: Proposal, made: RenderedInstance) -> None:
        plan, throttled = throttle_repairs(self.ctx, self.state, await self._release_terminating(proposal.plan))
        self.result.merge(throttled)
        self.result.requeue_after(WHOLE, proposal.requeue_after)
        refs = (decision.item.desired.ref for decision in plan.decisions if decision.item.desired is not None)
        self.tracked = track_kinds(self.tracked, refs)
        plan, verdict = await self._dry_run_until_current(plan, proposal)
        if verdict.refused:
            await self._execute(plan, _is_externally_deleted)
            await self._fail(not_applied(verdict.lines), verdict.refused, made)
            return
        await self._execute(plan, _is_desired)
        if self.is_deleted():
            return
        missing = [
            line(key, self.state.records.get(key)) for key in sorted(self.state.last_plan.wanted) if not self._is_applied(key)
        ]
        if missing or verdict.later:
            if missing:
                self.result.requeue_after(WHOLE, SLOW_RETRY_DELAY)
            await self._fail(not_applied([*missing, *verdict.lines]), verdict.later, made)
            return
        leaving = plan.having(filter(_is_unwanted, plan.decisions))
        self.state.put_removals(leaving)
        self.state.retries.keep(proposal.wanted)
        risks_data = any(has_data(removal.item.record) for removal in leaving.removals)
        ctx = self.ctx if risks_data else self.ctx.without_delay()  # the Template of its next parent may follow
        self.result.merge(await prune(ctx, self.state, leaving, self._save_inventory, NO_APPLIES))
        if waiting := made.waiting:
            await self._write(self._summary(failure=failure_of(waiting)), made)
        else:
            await self._succeed(made, made.template)

    async def _release_terminating(self, plan: Plan) -> Plan:
        """Remove Copyhold's finalizer from targets that another client has deleted, so that they can be created again."""
        lingering = frozenset(each.key for each in plan.decisions if _is_desired(each) and each.verb is Verb.REMOVE)
        if not lingering:
            return plan
        await self._execute(plan, lambda decision: decision.key in lingering)
        return await self._replan(plan, lingering)

    async def _dry_run_until_current(self, plan: Plan, proposal: Proposal) -> tuple[Plan, DryRunVerdict]:
        """Plan and dry-run again while targets change concurrently, up to `MAX_ATTEMPTS` times."""
        verdict = await dry_run(self.ctx, plan, proposal)
        for _ in range(MAX_ATTEMPTS):
            if verdict.refused or not verdict.stale:
                break
            plan = await self._replan(plan, verdict.stale)
            verdict = await dry_run(self.ctx, plan, proposal)
        self.result.waits |= verdict.waits
        return plan, verdict

    async def _replan(self, plan: Plan, keys: frozenset[Key]) -> Plan:
        """Read these targets again, and replace their decisions in the plan."""
        staying = tuple(decision for decision in plan.decisions if decision.key not in keys)
        return replace(
            plan, decisions=in_apply_order([*staying, *(await plan_targets(self.ctx, self.state, keys)).plan.decisions])
        )

    async def _execute(self, plan: Plan, part: Callable[[Decision], bool]) -> None:
        def chosen(whole: Plan) -> Plan:
            return replace(whole, decisions=tuple(decision for decision in whole.decisions if part(decision)))

        async def again(stale: frozenset[Key]) -> Plan:
            return chosen((await plan_targets(self.ctx, self.state, stale)).plan)

        hooks = ApplyHooks(self._save_inventory, again, stopped=self.is_deleted)
        self.result.merge(await apply_plan(self.ctx, self.state, chosen(plan), hooks))

    def _is_applied(self, key: Key) -> bool:
        record = self.state.records.get(key)
        if record is None or not record.ok:
            return False
        return record.reason == Reason.CONDITION_NOT_MET or (bool(record.uid) and record.reason != Reason.TERMINATING)

    async def finalize(self) -> None:
        """Prune all targets of a deleted instance, found in the inventory or by their labels. Then remove the finalizer."""
        state = self.state
        if state.parent.kind.finalizer not in state.parent.finalizers:
            self.result.finished = True
            return
        if not state.records:
            state.put_all(await discover(self.ctx.cluster, state.parent, tracked_kinds(self.tracked)))
        self.result.merge(await prune_all(self.ctx, state, self._save_inventory))
        self.result.merge(await give_up_without_account(self.ctx, state))
        if terminating := self._removal_failures(self._deleted()):
            self.ctx.observer.event(state.parent, "Normal", Reason.TERMINATING, still_terminating(terminating.values()))
        self._forget_deleted()
        if state.records:
            disposal = {**self._removal_failures(state.records), **handovers(state.records)}
            self.result.requeue_after(WHOLE, SLOW_RETRY_DELAY)
            await (self._write(self._summary(disposal=disposal, deleting=True)) if disposal else self._save_inventory())
            return
        self.result.merge(await finish(self.ctx, state))

    async def _fail(self, failure: StageFailure, problems: Collection[Problem], made: RenderedInstance | None = None) -> None:
        """Report the failure and schedule a retry. A temporary error is reported only if it persists."""
        attempt = self._schedule_retry(problems, stubborn=failure.stage is Stage.APPLIED)
        if made is not None:  # the name or the kind of a refused object may come from a Secret
            failure = replace(failure, message=withhold(failure.message, made.withheld))
        if not _is_brief_outage(problems, attempt):
            await self._write(self._summary(failure=failure), made)

    async def _succeed(self, made: RenderedInstance | None, template: Manifest) -> None:
        """Report that all targets are applied. `made` is None for a frozen instance, which was applied earlier."""
        deleted = self._deleted()
        left = self.state.records.keys() - self.state.last_plan.wanted - deleted
        synced = mode(template) != "off"
        unwatched = self._follow_parameters(made) if synced and made is not None else None
        back = await self._read_outputs(made, template, frozen=not synced)
        if back.problems and _is_brief_outage(back.problems, self._schedule_retry(back.problems)):
            await self._save_inventory()  # the status keeps the previous outputs
            return
        disposal = self._removal_failures(left)
        unwatched_outputs = self.ctx.scheduler.unwatched_sources(back.sources)
        if left or unwatched or unwatched_outputs:
            self.result.requeue_after(WHOLE, SLOW_RETRY_DELAY)
        if not disposal and not back.problems:
            self.state.retries.reset(WHOLE)
        summary = self._summary(
            synced=synced,
            frozen=not synced and not left,
            clean=not left,
            disposal=disposal,
            terminating=tuple(self._removal_failures(deleted).values()),
            handovers=tuple(handovers(self.state.records).values()),
            outputs=back.failures,
            unwatched=unwatched,
            unwatched_outputs=unwatched_outputs,
            unwatched_kinds=self.ctx.scheduler.unwatched(self.state),
            unenforced=unenforced(self.ctx.scheduler.plan_context(self.state.parent), template),
        )
        if summary.frozen:  # a frozen instance would never update these records
            self._forget_deleted()
        await self._write(summary, made, back)

    def _deleted(self) -> frozenset[Key]:
        """The pruned objects that exist only because of another controller's finalizer. Their removal counts as done."""
        return frozenset(key for key, record in self.state.records.items() if record.reason == Reason.DELETING)

    def _forget_deleted(self) -> None:
        for key in self._deleted():
            self.state.put(key, None)

    def _follow_parameters(self, made: RenderedInstance) -> tuple[str, ...] | None:
        """Return the parameter sources that cannot be watched, or None if no parameter has a source."""
        if any(each.fallback == FallbackReason.ACCESS_DENIED for each in made.parameters):
            self.result.requeue_after(WHOLE, FORBIDDEN_CAP)  # no watch reports that the permission was granted
        if not any(each.source for each in made.parameters):
            return None
        return self.ctx.scheduler.unwatched_sources(self.state.last_plan.sources)

    async def _read_outputs(self, made: RenderedInstance | None, template: Manifest, *, frozen: bool) -> OutputValues:
        shown = resolved_parameters(made) if made is not None else ()
        parameters = parameters_of(made, self.state.parent, shown, frozen=frozen)
        back = await read_outputs(self.ctx, self.state, template, parameters)
        self.state.add_sources(back.sources)
        return back

    def _removal_failures(self, keys: Iterable[Key]) -> Mapping[Key, str]:
        index = self.ctx.scheduler.plan_context(self.state.parent).index

        def kept(key: Key) -> tuple[str, ...]:
            live = index.live(key)
            return tuple(name for name in live.finalizers if name != OUTPUT_FINALIZER) if live is not None else ()

        return undisposed(self.state.records, keys, kept)

    def _template(self) -> Manifest:
        """The Template of a frozen instance. It exists, because an instance without a Template is never frozen."""
        instance = self.state.parent.intent().instance
        assert instance is not None  # noqa: S101 - every instance names one
        return library(self.ctx.scheduler.plan_context(self.state.parent)).templates(instance.template) or {}

    def _schedule_retry(self, problems: Iterable[Problem], *, stubborn: bool = False) -> int:
        """Schedule a retry, and return the number of earlier failures. `stubborn` also retries permanent errors."""
        attempt = self.state.retries.failed(WHOLE)
        for problem in problems:
            pause = RETRY.get(problem.reason)
            if pause is None:
                pause = retry_delay(problem, attempt)
            if pause is None and stubborn:
                pause = SLOW_RETRY_DELAY
            self.result.requeue_after(WHOLE, pause)
        return attempt

    @property
    def _summary(self) -> Callable[..., Summary]:
        """Builds a Summary for the current generation and time."""
        return partial(
            Summary, self.state.parent.generation, format_time(self.ctx.clock.now()), count=len(self.state.last_plan.wanted)
        )

    async def _save_inventory(self) -> None:
        """Save the records and `trackedGVKs`. The rest of the status stays unchanged until the result is known."""
        tracked = {"trackedGVKs": self.tracked} if self.tracked else {}
        await self.state.save(without_inventory(self.state.parent.status) | tracked)

    async def _write(self, summary: Summary, made: RenderedInstance | None = None, back: OutputValues | None = None) -> None:
        status = build_status(self.state, summary, self.tracked, made, back)
        await self.state.save(status)
        if emit_ready_event(self.ctx, self.state, status, Reason.SUCCEEDED) and self.state.ready[0] == "True":
            log.info("Successfully reconciled TemplateInstance", parent=str(self.state.parent))


def _is_brief_outage(problems: Collection[Problem], attempt: int) -> bool:
    """Whether all problems are temporary, and have not lasted long enough to be reported."""
    ends = all(isinstance(each, Unavailable) and each.reason not in RETRY for each in problems)
    return bool(problems) and ends and attempt < SILENT_ATTEMPTS


def _everything(_: Decision) -> bool:
    return True


def _is_externally_deleted(decision: Decision) -> bool:
    """Whether another client has deleted the object. Its finalizer would block its namespace while the instance fails."""
    return decision.verb is Verb.REMOVE and decision.reason in (Reason.TERMINATING, Reason.CLEANED_UP)


def _is_desired(decision: Decision) -> bool:
    return decision.item.desired is not None


def _is_unwanted(decision: Decision) -> bool:
    return decision.item.desired is None
