"""Plugs `spec.rollout` into a reconcile: starts a rollout, withholds the changes of waiting units, and starts the next wave.

A reconcile calls these methods of `Waves` in order:

    resume      add the units of a wave that the last reconcile has saved
    start       in a full reconcile: survey all units, and begin or continue a rollout, which `store` saves
    accept      after each plan: update the survey, so that `withhold` can drop the writes that must wait
    report      judge the current wave, and save the next one

`forecast` and `pace_access` serve the search for withdrawn access, which also runs outside these steps.
The *fleet* is the units that take part. A unit is *pending* until its wave starts, and then *due* until it is applied.
A *revision* identifies what a rollout distributes. Each new revision begins a new rollout. If the sources change so often
that the last units would never be reached, the rollout is *starving*. It then keeps the content of its sources, and finishes with
that content although a newer one exists, which makes it *superseded*.
"""

from collections.abc import Callable
from dataclasses import replace

from copyhold.apis.intent import Intent, Rollout
from copyhold.apis.problems import Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.common.pacing import paced
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.plan.planner import plan_units
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.plan.survey import Survey, item_and_copy_failures, target_and_group_failures
from copyhold.manager.reconcile.read.plan_context import NO_UNIT, PlanRequest, UnitProblem
from copyhold.manager.reconcile.read.sources import Reads
from copyhold.manager.reconcile.rollout.evidence import SOON, health_polls, read_health_again, render_problems, wave_evidence
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState, RolloutState
from copyhold.manager.reconcile.write.backoff import retry
from copyhold.manager.reconcile.write.step import Save
from copyhold.policy.agenda.batching import forecast_size
from copyhold.policy.plan.changes import with_record
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.postponing.restore import is_restored
from copyhold.policy.rollout.advance import advance, ends_wave, next_check, with_joined
from copyhold.policy.rollout.baseline import with_baseline, with_unit_baselines, without_baseline
from copyhold.policy.rollout.blocked import AccessWaves
from copyhold.policy.rollout.halt_causes import halted_target_test, with_blocked_changes, with_halt
from copyhold.policy.rollout.history import with_cause, with_result
from copyhold.policy.rollout.items import ignore_list, is_on_ignore_list
from copyhold.policy.rollout.messages import events, wave_event
from copyhold.policy.rollout.progress import Phase, Progress, Requests
from copyhold.policy.rollout.revision import begin, is_deferred, is_starving
from copyhold.policy.rollout.targets import Slot, Waiting, is_withdrawn_in_waves, pending_record
from copyhold.policy.rollout.unit_failures import time_left
from copyhold.policy.rollout.waves import Fleet
from copyhold.policy.tenancy import select


class Waves:
    """The rollout during one reconcile. Without `spec.rollout`, it withholds nothing."""

    def __init__(self, ctx: ReconcileContext, state: ParentState) -> None:
        self._ctx = ctx
        self._state = state
        self.reads = Reads()  # the sources as the survey has read them, which the batches use too
        self._requests = Requests.of(state.parent.annotations)  # what the user asks of the rollout
        self._withheld_creates: set[Slot] = set()  # the new targets that wait for a wave
        self._waiting: Waiting | None = None  # tests whether a decision waits
        self._forecast: tuple[Progress, Fleet] | None = None
        self._had_no_rollout = False  # the status had none, so the parent is new or restored

    async def resume(self, units: frozenset[str] | None) -> frozenset[str] | None:
        """Return the requested units, plus those of a wave that has just started and those that are about to time out.

        The progress is read from the stored status, because a wave counts as started only if it was saved. None means all units.
        """
        if (rollout := self._state.rollout) is None:
            return units
        await self._state.inventory.confirm()
        rollout.progress = progress = Progress.of(self._state.inventory.status)
        # A superseded rollout goes on with the sources that it has kept, although they have changed since.
        self.reads = dict(rollout.survey.kept_reads) if progress.backlog.superseded else {}
        left = time_left(progress.health, rollout.survey.fleet.spec, self._ctx.clock.now())
        late = (unit for unit, seconds in left.items() if seconds <= SOON)
        return None if units is None else units.union(progress.due, late)

    async def start(self, intent: Intent) -> None:
        """Plan all units without writing, to find the current rollout. Raises the problems that block the parent."""
        state = self._state
        stored = Progress.of(self._state.inventory.status)
        previous = state.rollout.survey if state.rollout else None
        state.rollout = None
        state.access_waves = None
        self.reads = {}
        if intent.rollout is None:
            await self._update_baselines(stored, Progress())
            return

        # 1. Choose the failures that must not halt the rollout, because they are older than it.
        continued_survey = None
        problems = list(state.last_plan.all_problems())
        if stored.phase is Phase.COMPLETE:
            ignored = stored.items.ignore_list or ignore_list(item_and_copy_failures(problems, state.records))
            stored = _with_ignore_list(stored, ignored)
        elif previous and previous.is_of(intent):
            continued_survey = previous
        elif previous:  # the spec was edited during the rollout
            stored = _with_ignore_list(stored, _still_failing(stored, problems, state))
        self._had_no_rollout = self._had_no_rollout or not stored.digests.revision

        # 2. Survey all units. The revision identifies what the rollout distributes.
        survey = await self._survey(intent, intent.rollout, self.reads, stored, continued_survey)
        revision = survey.revision(stored, previous)

        # 3. If a source changes too often for the last units to be reached, continue with its previous content.
        superseded = False
        kept_reads = previous.kept_reads if previous else {}
        if kept_reads and is_deferred(stored, revision, self._requests):
            reads = dict(kept_reads)
            earlier_survey = await self._survey(intent, intent.rollout, reads, stored, continued_survey)
            earlier_revision = earlier_survey.revision(stored, previous)
            if earlier_revision.groups == stored.digests.groups:
                survey = earlier_survey
                revision = earlier_revision
                self.reads = reads
                superseded = True

        # 4. Begin a rollout for a new revision, or continue the stored one.
        if stored.phase is Phase.COMPLETE:
            survey.ignore(survey.ignore_list_for(problems, state.records))
        withdrawn = survey.withdrawn(stored)
        state.put_all({record.key: record for record in withdrawn})
        progress = with_blocked_changes(survey, begin(stored, survey.fleet, revision, self._requests, superseded=superseded))
        progress = with_halt(survey, progress, state.records, survey.problems)  # release 0.2.0 stored only the phase
        progress = with_cause(stored, progress, survey.sources, state.parent.generation, self._ctx.clock.now())

        # 5. Record the baselines: what the targets and the units had before the rollout.
        await self._update_baselines(stored, progress)
        units_with_removals = {record.unit for record in withdrawn}
        unit_baselines = with_unit_baselines(progress.digests.unit_baselines, units_with_removals, state.records)
        progress = replace(progress, digests=replace(progress.digests, unit_baselines=unit_baselines), items=survey.items)

        if is_starving(progress, self._requests):  # step 3 of the next reconcile needs the present sources
            survey.kept_reads = {source: self.reads[source] for source in survey.shared_sources}
        state.rollout = RolloutState(progress, survey)

    async def _update_baselines(self, before: Progress, after: Progress) -> None:
        """When a rollout starts, note in each record the payload that its target had until then. Drop these notes at the end."""
        if (before.phase is Phase.COMPLETE) == (after.phase is Phase.COMPLETE):
            return
        update = without_baseline if after.phase is Phase.COMPLETE else with_baseline
        async for key in paced(list(self._state.records)):
            if record := self._state.records.get(key):
                self._state.put(key, update(record))

    async def forecast(self, intent: Intent, reads: Reads) -> Callable[[Decision], bool]:
        """Return a function that tests whether a decision would wait for a wave. Nothing is stored.

        The first wave counts as started, and so do the waves that `pace_access` has started.
        """
        if intent.rollout is None:
            return lambda _decision: False

        # 1. Compute the progress that `start` would reach.
        stored = Progress.of(self._state.inventory.status)
        survey = await self._survey(intent, intent.rollout, reads, stored)
        progress = begin(stored, survey.fleet, survey.revision(stored), self._requests)
        if progress.digests.revision != stored.digests.revision:
            # A blocked parent stores no rollout, and a unit whose withdrawn bindings it has removed no longer looks outdated.
            # Only the first wave of all units counts as started, or each forecast would begin one wave later.
            first = next(survey.fleet.waves(survey.fleet.units, frozenset(), frozenset()), frozenset())
            progress = _with_pending(progress, progress.pending | (progress.due - first))
        if access := self._state.access_waves:
            progress = _with_pending(progress, progress.pending - access.started_in(progress))
        self._forecast = (progress, survey.fleet)

        # 2. Build the test. Give each removal the record that `start` would store, which marks it as withdrawn in waves.
        plan_ctx = self._ctx.scheduler.plan_context(self._state.parent)
        tenants = select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved).tenants or plan_ctx.tenancy.tenants
        waits = Waiting(progress, survey.fleet.units, tenants, survey.changing(progress), survey.current_groups)
        withdrawn = {record.key: record for record in survey.withdrawn(stored)}

        def postponed(decision: Decision) -> bool:
            latest = self._state.records.get(decision.key)  # a concurrent reconcile may have started the rollout by now
            marked = latest if is_withdrawn_in_waves(latest) else withdrawn.get(decision.key)
            return waits(with_record(decision, marked) if marked else decision)

        return postponed

    def pace_access(self) -> Result:
        """Start or schedule the next wave in which a blocked parent ends its withdrawn access. Call it after `forecast`.

        A blocked parent stores no rollout, so these waves are kept only in `state.access_waves`.
        """
        state = self._state
        if self._forecast is None:
            state.access_waves = None
            return Result()

        now = self._ctx.clock.now()
        keys = (key for key, revocation in state.revocations.items() if revocation.reason == Reason.ROLLOUT_PENDING)
        waiting = frozenset(state.records[key].unit for key in keys if key in state.records)
        progress, fleet = self._forecast
        before = state.access_waves or AccessWaves()
        after = before.advanced(progress, fleet, waiting, self._requests, now)
        state.access_waves = after

        if after.due:
            return Result({WHOLE: (after.due - now).total_seconds()})
        if after != before:  # the next reconcile acts on the change
            return Result({WHOLE: 0.0})
        return Result()

    async def store(self, save: Save) -> None:
        """Store a rollout that `start` has begun, before its first write."""
        state = self._state
        if state.rollout is None:
            return
        progress = state.rollout.progress
        if progress.due and progress.digests.revision != Progress.of(state.inventory.status).digests.revision:
            await save()
            self._ctx.observer.event(state.parent, *wave_event(progress, state.parent))

    async def _survey(
        self, intent: Intent, spec: Rollout, reads: Reads, stored: Progress, previous: Survey | None = None
    ) -> Survey:
        """Plan all units in batches, without writing. Raises the problems that block the parent, and Unavailable."""
        ctx = self._ctx
        state = self._state
        survey = Survey(intent, spec, stored.items, previous)
        plan_ctx = ctx.scheduler.plan_context(state.parent)
        units = list(select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved).units) or [NO_UNIT]
        size = forecast_size(intent, state.records, state.inventory.layout)
        for at in range(0, len(units), size):
            request = PlanRequest(ctx.clock.now(), frozenset(units[at : at + size]))
            proposal = await plan_units(plan_ctx, state.parent, intent, state.records, request, reads)
            for failure in proposal.problems:
                if isinstance(failure.problem, Unavailable):  # an outage must not look like a change
                    raise failure.problem
            await survey.add(state.parent, proposal, reads)
        survey.conclude(state.records, is_running=stored.phase is not Phase.COMPLETE)
        return survey

    async def pin_inputs(self, proposal: Proposal) -> bool:
        """Whether the plan is made from the inputs that the rollout distributes. See `Survey.pin_inputs`."""
        if (rollout := self._state.rollout) is None:
            return True
        return await rollout.survey.pin_inputs(self._state.parent, proposal, self.reads)

    def accept(self, proposal: Proposal, units: frozenset[str] | None) -> None:
        """Update the rollout with the units that join, leave or change."""
        if (rollout := self._state.rollout) is None:
            self._waiting = None
            return
        survey = rollout.survey
        tenants = proposal.selection.tenants or (proposal.tenancy.tenants if proposal.tenancy else ())
        if rollout.progress.phase is not Phase.COMPLETE:
            survey.ignore_edited(proposal)
        survey.update(survey.batch_of(proposal), units)
        groups = survey.changing(rollout.progress)
        progress = rollout.progress
        halted = halted_target_test(survey, progress, self._state.records)
        self._waiting = Waiting(
            progress, survey.fleet.units, tenants, groups, survey.current_groups, self._withheld_creates, halted
        )

    def postpones(self, decision: Decision) -> bool:
        """Whether a decision waits for a later wave."""
        return self._waiting is not None and self._waiting(decision)

    def withhold(self, plan: Plan) -> Plan:
        """The plan without the changes that wait for a later wave. Their records are marked as pending."""
        state = self._state
        if state.rollout is None or not (state.rollout.progress.pending or state.rollout.progress.halt):
            return plan
        decisions = []
        restored = self._had_no_rollout and is_restored(state.parent)
        for decision in plan.decisions:
            if not self.postpones(decision):
                decisions.append(decision)
                continue
            key = decision.key
            record = decision.item.record
            state.put(key, pending_record(decision, plan.owner, restored=restored))
            state.health.pop(key, None)
            if record is None or not record.uid:
                self._withheld_creates.add(Slot.of(decision.source))
        return plan.having(decisions)

    async def report(self, save: Save) -> Result:
        """End a reconcile. A new wave is only saved here, and the next reconcile applies it."""
        ctx = self._ctx
        state = self._state
        result = Result()
        if (rollout := state.rollout) is None:
            await save()
            return result

        # 1. Judge the current wave. Before it ends, read its targets again, and judge it once more.
        survey = rollout.survey
        before = rollout.progress
        if before.halt:
            before = with_joined(before, survey.fleet.units.intersection(slot.unit for slot in self._withheld_creates))
        evidence = wave_evidence(state, rollout)
        after = advance(before, survey.fleet, evidence, self._requests, ctx.clock.now())
        if ends_wave(before, after):
            failures = await read_health_again(ctx, state, before, result)
            for unit, problem in failures.items():
                result.merge(retry(state, unit, [problem]))
            evidence = replace(wave_evidence(state, rollout), unread=bool(failures))
            after = advance(before, survey.fleet, evidence, self._requests, ctx.clock.now())

        # 2. Save the progress, and only then announce it.
        problems = ((failure.unit, failure.group.path) for failure in render_problems(state, rollout))
        after = with_result(with_halt(survey, after, state.records, problems), ctx.clock.now())
        after = replace(after, items=survey.items)
        if after.phase is Phase.COMPLETE:
            after = _with_ignore_list(after, survey.ignore_list_for(list(state.last_plan.all_problems()), state.records))
        await self._update_baselines(before, after)
        rollout.progress = after
        await save()
        for event in events(before, after, self._requests, state.parent):
            ctx.observer.event(state.parent, *event)

        # 3. Drop what is no longer needed, and schedule the next reconcile.
        if after.phase is Phase.COMPLETE:
            survey.finish()
        if not is_starving(after, self._requests):
            survey.kept_reads = {}
            if before.backlog.superseded:  # the newer content of the sources no longer has to wait
                result.requeue_after(WHOLE, 0.0)

        may_be_restoring = self._had_no_rollout and bool(self._withheld_creates)
        if may_be_restoring and after.pending:
            result.requeue_after(WHOLE, SOON)  # before their kind is watched, restored targets look absent
        result.requeue_after(NO_UNIT, next_check(after, survey.fleet.spec, evidence, ctx.clock.now()))
        result.merge(health_polls(ctx, state, after, evidence, ctx.clock.now()))
        return result


def _still_failing(stored: Progress, problems: list[UnitProblem], state: ParentState) -> frozenset[str]:
    """The stored ignore list without the items that work again, so that they can halt the rollout."""
    failing = item_and_copy_failures(problems, state.records) + target_and_group_failures(problems, state.records.failed.values())
    return ignore_list([(unit, name) for unit, name in failing if is_on_ignore_list(stored.items.ignore_list, name)])


def _with_pending(progress: Progress, pending: frozenset[str]) -> Progress:
    return replace(progress, backlog=replace(progress.backlog, pending=pending))


def _with_ignore_list(progress: Progress, ignored: frozenset[str]) -> Progress:
    return replace(progress, items=replace(progress.items, ignore_list=ignored))


def progress_of(state: ParentState) -> Progress | None:
    """The progress of the rollout. A parent that is blocked or cordoned keeps its stored progress."""
    parent = state.parent
    stored = state.inventory.status
    if parent.deleting or "rollout" not in (parent.object.get("spec") or {}):
        return None
    if state.rollout:
        return state.rollout.progress
    return Progress.of(stored) if "rollout" in stored else None
