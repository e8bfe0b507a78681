"""Finds the targets that have halted a rollout, and the other changes that the halt blocks.

A rollout *halts* when too many units fail, and its `pending` units then keep waiting. If a Deployment has failed in the canaries,
`with_halt` stores the digests of the same Deployment in a sample of the waiting units, so that a fix can be recognised.
`Findings` has the rendered targets of all units. The *place* of a target is its kind and its source in the spec.
"""

from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import cache
from itertools import chain

from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.plan.decision import Decision
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.rollout.baseline import has_changed
from copyhold.policy.rollout.findings import Findings
from copyhold.policy.rollout.halt import SAMPLE, WITHDRAWN, Failure, Halt, HaltingTargets, Target, halt_of
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.rollout.readiness import affects_wave
from copyhold.policy.rollout.target_digests import target_name, target_of


def with_halt(findings: Findings, progress: Progress, records: RecordIndex, problems: Iterable[tuple[str, str]]) -> Progress:
    """Record the failures when the rollout halts. `problems` has the units and groups that cannot be rendered."""
    if progress.halt is not None:
        return replace(progress, halt=progress.halt.within(findings.rendered))
    if progress.phase is not Phase.HALTED:
        return progress

    units = progress.health.unaccepted | {SHARED}
    failures = [Failure(None, group) for unit, group in problems if unit in units]
    for key in records.of(sorted(units)):
        failures += _failures_of(findings, records[key])

    waiting = _waiting_targets(findings, progress, _sample_units(findings, progress))
    halt = halt_of(failures, waiting, findings.group_digests, progress.digests.changing)
    halt = replace(halt, lasting=bool(progress.pending))
    return with_blocked_changes(findings, replace(progress, halt=halt))


def halted_target_test(findings: Findings, progress: Progress, records: RecordIndex) -> Callable[[Decision], bool]:
    """A test of whether a decision concerns a target that has halted the rollout."""
    halt = progress.halt
    if halt is None:
        return lambda _decision: False
    halting = cache(lambda: _halting_targets(findings, halt, progress, records))  # only a new unit needs them
    return lambda decision: target_of(decision) in halting()


def _halting_targets(findings: Findings, halt: Halt, progress: Progress, records: RecordIndex) -> HaltingTargets:
    """The targets that have halted the rollout.

    A halt in the last wave names no target, and a large one only a sample. The others are then found in the failed units.
    """
    failed = progress.health.unaccepted & (progress.position.current | progress.position.earlier)
    names = halt.targets
    if not names or len(names) == SAMPLE:
        units = failed - findings.units_with_errors
        changed = [records[key] for key in records.of(units) if has_changed(records[key])]
        failing = [record for record in changed if not record.ok and affects_wave(record)]
        names |= {target_name(record.key) for record in failing or changed}
    return HaltingTargets.among(list(findings.targets_of(halt.units or failed)), names)


def _failures_of(findings: Findings, record: Record) -> list[Failure]:
    """The failure of a target, if it makes its unit unready and the last plan had that target."""
    if record.ok or not affects_wave(record):
        return []
    name = target_name(record.key)
    refused = record.reason not in (Reason.PROGRESSING, Reason.UNHEALTHY)
    return [Failure(target, refused=refused) for target in findings.targets_by_unit.get(record.unit, ()) if target.name == name]


def _sample_units(findings: Findings, progress: Progress) -> list[str]:
    """The last and the first waiting unit of each stage, and one unit for each waiting change."""
    stages = [sorted((members & progress.pending) - findings.units_with_errors) for members in findings.fleet.members.values()]
    samples: list[str] = []
    for units in reversed(stages):
        samples += units[-1:] + units[:1]

    # After an interrupted rollout, some changes wait only in other units.
    by_place: dict[str, str] = {}
    for unit in chain.from_iterable(stages):
        by_place |= {target.place: unit for target in _waiting_targets(findings, progress, [unit])}
    return list(dict.fromkeys((*samples, *by_place.values())))


def with_blocked_changes(findings: Findings, progress: Progress) -> Progress:
    """Add the names of the other changes that a halt blocks.

    Names may differ between units, so spec paths are compared too.
    """
    if progress.halt is None:
        return progress
    pending = progress.pending - progress.backlog.joined
    waiting = _waiting_targets(findings, progress, pending)
    # A change that also waits in a unit which has received the failed change is a newer one.
    newer_places = {target.place for target in _waiting_targets(findings, progress, pending & progress.changed)}
    failed_places = {target.place for target in waiting if target.name in progress.halt.targets} - newer_places
    other_names = (target.name for target in waiting if target.place not in failed_places)
    return replace(progress, halt=progress.halt.with_other_changes(other_names))


def _waiting_targets(findings: Findings, progress: Progress, units: Iterable[str]) -> list[Target]:
    """The targets of these units whose change or removal the rollout has not attempted yet."""
    groups = {WITHDRAWN, *findings.changing(progress)}
    return [target for target in findings.targets_of(units) if target.is_new and target.group in groups]
