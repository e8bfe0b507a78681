"""Restarts the workloads that use a target with `policy.restart`, after all writes of a plan. No watch shows their health.

`add` collects the targets whose restart is not done. `run` then lists the labelled workloads of each namespace,
patches those that use new data, and records their health. A restart is DUE until the patches are sent. It is AWAITED while
their health is checked, for which the target is requeued. In a rollout, that lasts until the wave of its unit has passed.

The workloads are awaited with `policy.wait`. If those of a canary have not tested the new data, the next waves *stand in* for it.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import islice
from math import inf

from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.restart import Stage
from copyhold.apis.values import value_class
from copyhold.manager.common.pacing import gathered
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.health import POLL_PERIOD
from copyhold.manager.reconcile.write.workloads import Workloads
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.plan.decision import Decision
from copyhold.policy.restart.new_data import before_write, restart_of
from copyhold.policy.restart.pods import crash_message
from copyhold.policy.restart.progress import (
    after_restart,
    can_test,
    needs_patch,
    not_restarted,
    unfinished,
    users_of,
    with_restart,
)
from copyhold.policy.restart.workloads import restart_patch, tests_data, title
from copyhold.policy.rollout.progress import Phase
from copyhold.policy.rollout.readiness import affects_wave

FIRST_POLL = 1.0
"""The least seconds between two reads of the workloads. The delay grows with the time since the apply."""

PINNED_ATTEMPTS = 2
"""How often a patch requires an unchanged workload. The next one does not, because a second restart is better than none."""

Failures = list[tuple[str, Problem]]
"""Problems, each with the unit or the part of its target."""


@value_class
class _Unfinished:
    """A target whose restart is not done. `applied` is its record without the report of the restart, and `reported` with it."""

    applied: Record
    reported: Record
    waits: bool  # whether the health of the workloads counts for the target
    may_stand_in: bool = False  # it counts if the workloads can test the data

    def with_workloads(self, workloads: Sequence[Manifest]) -> _Unfinished:
        """Decide from the workloads before their restart whether the target stands in for the canary."""
        stands_in = self.may_stand_in and can_test(self.applied, users_of(self.applied, workloads, waits=True))
        return replace(self, waits=self.waits or stands_in, may_stand_in=False)

    def users(self, workloads: Sequence[Manifest]) -> list[Manifest]:
        return users_of(self.applied, workloads, waits=self.waits)

    def needs_patch(self, workload: Manifest) -> bool:
        return bool(self.users([workload])) and needs_patch(self.applied, workload, waits=self.waits)


def with_pending_restart(decision: Decision, pending: Record | None) -> Record | None:
    """The record to store before a write, or None if the stored one is enough. `pending` is that record without a restart."""
    desired = decision.item.desired
    if desired is None or not desired.policy.restart:
        return pending
    return before_write(decision, pending or decision.item.record) or pending


class Restarts:
    """The restarts that follow one execution of a plan, or the checks that precede a wave."""

    def __init__(self, ctx: ReconcileContext, state: ParentState) -> None:
        self._ctx = ctx
        self._state = state
        self._by_namespace: dict[str, list[_Unfinished]] = {}

    def add(self, outcome: Outcome, before: Record | None) -> None:
        """Record whether the data of a target has changed, and keep the target for `run` if its restart is not done."""
        desired = outcome.decision.item.desired
        record = outcome.record
        if desired is None or record is None or not (desired.policy.restart or record.restart):
            return
        live = outcome.live or outcome.decision.item.live
        reported = with_restart(desired, before, record, live.version if live else "", outcome.write)
        if isinstance(outcome.problem, Unavailable) and outcome.problem.maybe_done:
            reported = before_write(outcome.decision, reported) or reported
        self._state.put(record.key, reported)

        stage = restart_of(reported).stage
        is_applied = record.ok and record.reason is not Reason.TERMINATING
        if not is_applied or stage is Stage.DONE:
            return
        # Once the restart has succeeded and no running wave has the unit, the health of the workloads no longer counts. A
        # team's later deployment must not make the parent unready.
        has_passed = stage is not Stage.DUE and reported.ok and not self._is_in_wave(record)
        is_untested = self._is_untested(record)
        waits = (desired.policy.wait and not has_passed) or (is_untested and stage is Stage.AWAITED)
        self._add(_Unfinished(replace(record, restart=reported.restart), reported, waits, is_untested and stage is Stage.DUE))

    def repeat(self, keys: Iterable[Key]) -> None:
        """Make `run` read the healthy workloads of these targets again."""
        for key in keys:
            record = self._state.records[key]
            if record.restart and record.ok and restart_of(record).stage is Stage.AWAITED:
                self._add(_Unfinished(record, record, waits=True))

    def _add(self, target: _Unfinished) -> None:
        self._by_namespace.setdefault(target.applied.key.namespace, []).append(target)

    def _is_in_wave(self, record: Record) -> bool:
        progress = self._state.rollout.progress if self._state.rollout else None
        return progress is not None and progress.phase is not Phase.COMPLETE and record.unit in progress.position.current

    def _is_untested(self, record: Record) -> bool:
        """Whether the target is in the current wave, and its canary has had no restarted workload that passed."""
        rollout = self._state.rollout
        if rollout is None or rollout.progress.position.tested or not affects_wave(record):
            return False
        return self._is_in_wave(record) and rollout.survey.current_groups.has_canary(record)

    async def run(self, result: Result) -> Failures:
        """Patch and read the workloads, and add the next reads to `result`."""
        failures: Failures = []
        namespaces = iter(self._by_namespace.items())
        while chunk := list(islice(namespaces, self._ctx.settings.width)):
            for found in await gathered(self._restart(namespace, targets, result) for namespace, targets in chunk):
                failures += found
        return failures

    async def _restart(self, namespace: str, targets: Sequence[_Unfinished], result: Result) -> Failures:
        """Patch the workloads of one namespace, and update the record of each target from the workloads that use it."""
        client = Workloads(self._ctx, self._state.parent, namespace)
        try:
            workloads = await client.read()
            targets = [target.with_workloads(workloads) for target in targets]
            targets = [target for target in targets if not self._delay(target, workloads, result)]
            workloads, refusals = await _patch_all(client, targets, workloads)
        except Problem as problem:
            return [self._record_problem(target, problem) for target in targets]

        failures = []
        for target in targets:
            try:
                if refusal := next(
                    filter(None, (refusals.get(title(each)) for each in filter(target.needs_patch, workloads))), None
                ):
                    raise refusal
                await self._judge(client, target, target.users(workloads), result)
            except Problem as problem:
                failures.append(self._record_problem(target, problem))
        return failures

    def _delay(self, target: _Unfinished, workloads: Sequence[Manifest], result: Result) -> bool:
        """Postpone the restart for a recent write, because another write of the change may follow. Returns whether it did."""
        left = self._ctx.settings.restart_delay - self._age(target.applied)
        if left <= 0 or not any(map(target.needs_patch, workloads)):
            return False
        self._put(target, not_restarted(target.applied, waits=target.waits))
        result.requeue_after(target.applied.part, left)
        return True

    async def _judge(self, client: Workloads, target: _Unfinished, users: Sequence[Manifest], result: Result) -> None:
        """Record the health of a target whose users are all patched. Raises the problems of listing their Pods."""
        key = target.applied.key
        restart = restart_of(target.applied)
        is_in_wave = self._is_in_wave(target.applied)
        crash = ""
        if target.waits and is_in_wave and restart.stage is Stage.AWAITED:
            for user in (user for user in users if tests_data(user, key, restart.version)):
                if crash := crash_message(user, await client.pods(user), key, restart.version):
                    break

        others_wait = bool(self._state.rollout and self._state.rollout.progress.pending)
        record = after_restart(target.applied, users, crash, waits=target.waits, is_in_wave=is_in_wave, others_wait=others_wait)
        self._put(target, record)
        if restart_of(record).stage is Stage.AWAITED:
            result.requeue_after(record.part, min(max(self._age(record) / 4, FIRST_POLL), POLL_PERIOD))

    def _age(self, record: Record) -> float:
        """The seconds since the last recorded apply. A write whose result was lost is old."""
        if not record.last_apply:
            return inf
        return max((self._ctx.clock.now() - parse_time(record.last_apply)).total_seconds(), 0.0)

    def _record_problem(self, target: _Unfinished, problem: Problem) -> tuple[str, Problem]:
        """Record a problem on the target, and return it with its part.

        After a transient failure of a mere read, the target keeps its health. Otherwise its wave would have to wait again.
        """
        if not isinstance(problem, Unavailable) or restart_of(target.applied).stage is Stage.DUE:
            self._put(target, unfinished(target.applied, str(problem), waits=target.waits))
        return target.applied.part, problem

    def _put(self, target: _Unfinished, record: Record) -> None:
        if self._state.records.get(record.key) == target.reported:  # otherwise an urgent batch has applied the target since
            self._state.put(record.key, record)


async def _patch_all(
    client: Workloads, targets: Sequence[_Unfinished], workloads: Sequence[Manifest], pinned_attempts: int = PINNED_ATTEMPTS
) -> tuple[list[Manifest], dict[str, Problem]]:
    """The workloads after their patches, and the refusals by title. Raises the problems of listing them again.

    Another parent may restart a workload at the same time, which makes this restart needless. So a patch is pinned to the
    listed version, and a conflict leads to a new list.
    """
    patched = []
    refusals = {}
    for workload in workloads:
        versions = {each.applied.key: restart_of(each.applied).version for each in targets if each.needs_patch(workload)}
        pin = {"metadata": {"resourceVersion": workload["metadata"]["resourceVersion"]}} if pinned_attempts else {}
        try:
            patched.append(await client.patch(workload, restart_patch(versions) | pin) if versions else workload)
        except Problem as problem:  # it does not keep the other workloads from their restarts
            patched.append(workload)
            refusals[title(workload)] = problem

    if pinned_attempts and any(isinstance(problem, Stale) for problem in refusals.values()):
        return await _patch_all(client, targets, await client.read(), pinned_attempts - 1)
    return patched, refusals
