"""Restarts the workloads that use a target with `policy.restart`, after all writes of a plan. No watch shows their health.

`add` collects the targets whose restart is not done. `run` then lists the labelled workloads of each namespace,
patches those that use new data, and records their health. A restart is DUE until the patches are sent. It is AWAITED while
`policy.wait` checks the health, for which the target is requeued. In a rollout, that lasts until the wave of its unit has passed.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import islice

from copyhold.apis.intent import Identity
from copyhold.apis.meta import RESTART_MANAGER, Key, Manifest
from copyhold.apis.problems import Forbidden, Gone, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.restart import Stage
from copyhold.apis.values import value_class
from copyhold.manager.common.pacing import gathered
from copyhold.manager.common.source_budget import READING, SourceBudget
from copyhold.manager.kube.interfaces import Actor, Resource
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.health import POLL_PERIOD
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.memory import MIB
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.restart.progress import after_restart, before_apply, restart_of, unfinished, with_restart
from copyhold.policy.restart.workloads import KINDS, RESTARTER, SELECTOR, restart_patch, title, uses
from copyhold.policy.rollout.progress import Phase

WORKLOADS = {kind: Resource("apps", "v1", kind, f"{kind.lower()}s", namespaced=True) for kind in KINDS}

MOST_BYTES = 8 * MIB
"""The size of the labelled workloads of one namespace, about 1,000 of them. A team must not use up the controller's memory."""

FIRST_POLL = 1.0
"""The least seconds between two reads of the workloads. The delay grows with the time since the apply."""

_NOT_INSTALLED = "upgrade the Helm chart, or apply deploy/manager/restarter.yaml"


@value_class
class _Unfinished:
    """A target whose restart is not done. `applied` is its record without the report of the restart, and `reported` with it."""

    applied: Record
    reported: Record
    waits: bool  # whether the health of the workloads counts for the target


def with_pending_restart(decision: Decision, pending: Record | None) -> Record | None:
    """The record to store before a write, or None if the stored one is enough. `pending` is that record without a restart."""
    desired = decision.item.desired
    if desired is None or not desired.policy.restart or decision.verb not in (Verb.CREATE, Verb.ADOPT, Verb.APPLY):
        return pending
    return before_apply(desired, pending or decision.item.record) or pending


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
        reported = with_restart(desired, before, record, live.version if live else "")
        self._state.put(record.key, reported)

        stage = restart_of(reported).stage
        is_applied = record.ok and record.reason is not Reason.TERMINATING
        if is_applied and stage is not Stage.DONE:
            # Once the restart has succeeded and no running wave has the unit, the health of the workloads no longer counts. A
            # team's later deployment must not make the parent unready.
            has_passed = stage is not Stage.DUE and reported.ok and not self._is_in_wave(record)
            self._add(replace(record, restart=reported.restart), reported, waits=desired.policy.wait and not has_passed)

    def repeat(self, keys: Iterable[Key]) -> None:
        """Make `run` read the healthy workloads of these targets again."""
        for key in keys:
            record = self._state.records[key]
            if record.restart and record.reason is Reason.SUCCEEDED and restart_of(record).stage is Stage.AWAITED:
                self._add(record, record, waits=True)

    def _add(self, applied: Record, reported: Record, *, waits: bool) -> None:
        self._by_namespace.setdefault(applied.key.namespace, []).append(_Unfinished(applied, reported, waits))

    def _is_in_wave(self, record: Record) -> bool:
        progress = self._state.rollout.progress if self._state.rollout else None
        return progress is not None and progress.phase is not Phase.COMPLETE and record.unit in progress.position.current

    async def run(self, result: Result) -> list[tuple[str, Problem]]:
        """Patch and read the workloads, and add the next reads to `result`. Returns the problems with their units."""
        failures: list[tuple[str, Problem]] = []
        namespaces = iter(self._by_namespace.items())
        while chunk := list(islice(namespaces, self._ctx.settings.width)):
            for found in await gathered(self._restart(namespace, targets, result) for namespace, targets in chunk):
                failures += found
        return failures

    async def _restart(self, namespace: str, targets: Sequence[_Unfinished], result: Result) -> list[tuple[str, Problem]]:
        """Patch the workloads of one namespace, and update the record of each target from the workloads that use it."""
        restarts = {target.applied.key: restart_of(target.applied) for target in targets}
        versions = {key: restart.version for key, restart in restarts.items() if restart.stage is Stage.DUE}
        try:
            workloads = await self._list(namespace)
        except Problem as problem:
            return [self._record_problem(target, _with_remedy(problem, "its workloads cannot be listed")) for target in targets]

        patched = [await self._patch(workload, versions) for workload in workloads]
        failures = []
        for target in targets:
            key = target.applied.key
            using = [(workload, problem) for workload, problem in patched if uses(workload, key)]
            if refused := next((problem for _, problem in using if problem and key in versions), None):
                failures.append(self._record_problem(target, refused))
                continue
            record = after_restart(
                target.applied,
                [workload for workload, _ in using],
                waits=target.waits,
                is_in_wave=self._is_in_wave(target.applied),
                others_wait=bool(self._state.rollout and self._state.rollout.progress.pending),
            )
            self._put(target, record)
            if restart_of(record).stage is Stage.AWAITED:
                age = (self._ctx.clock.now() - parse_time(record.last_apply)).total_seconds()
                result.requeue_after(record.part, min(max(age / 4, FIRST_POLL), POLL_PERIOD))
        return failures

    @property
    def _actor(self) -> Actor:
        parent = self._state.parent
        return Actor(Identity(self._ctx.settings.namespace, RESTARTER), parent.uid, restricted=parent.is_local)

    async def _list(self, namespace: str) -> list[Manifest]:
        """The labelled workloads of a namespace. `READING` makes the client stop when the responses exceed `MOST_BYTES`."""
        with SourceBudget(MOST_BYTES).step() as step:
            token = READING.set(step)
            try:
                lists = [
                    await self._ctx.cluster.list(WORKLOADS[kind], namespace, labels=SELECTOR, actor=self._actor) for kind in KINDS
                ]
            except Invalid as problem:
                if not step.is_exceeded:
                    raise
                raise problem.reworded(f"those with the label exceed {MOST_BYTES // MIB} MiB: label fewer workloads") from None
            finally:
                READING.reset(token)
        return [workload for listing in lists for workload in listing.items]

    async def _patch(self, workload: Manifest, versions: dict[Key, str]) -> tuple[Manifest, Problem | None]:
        """The workload after its patch, if it needs one. A refusal does not keep the other workloads from theirs."""
        if (patch := restart_patch(workload, versions)) is None:
            return workload, None
        resource = WORKLOADS[workload["kind"]]
        metadata = workload["metadata"]
        try:
            patched = await self._ctx.cluster.merge_patch(
                resource, metadata["namespace"], metadata["name"], patch, manager=RESTART_MANAGER, actor=self._actor
            )
        except Gone:  # it was deleted after the list; without a spec, it uses no target
            return workload | {"spec": {}}, None
        except Problem as problem:
            return workload, _with_remedy(problem, f"{title(workload)} is not restarted")
        return patched, None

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


def _with_remedy(problem: Problem, what: str) -> Problem:
    if isinstance(problem, Forbidden) and problem.reason is not Reason.REFUSED:
        return problem.reworded(f"{what}, because ServiceAccount {RESTARTER} lacks its roles: {_NOT_INSTALLED}")
    if problem.reason is Reason.REFUSED:
        return problem.reworded(f"{what}: {problem}: allow the patch, or restart the workload yourself and remove its label")
    return problem.reworded(f"{what}: {problem}")
