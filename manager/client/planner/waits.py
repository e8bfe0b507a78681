"""Finds the end of each wait of a removal, and what happens then. It runs the controller's gates, and looks past their waits."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace
from datetime import timedelta
from functools import partial

from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.client.planner.plan_report import CONFIRMATION, PlannedTarget, Wait
from copyhold.manager.dryrun.preview import Preview
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.plan.changes import with_record
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.prune.confirmations import confirm
from copyhold.policy.prune.evidence import Evidence
from copyhold.policy.prune.gates import GATES, Gate
from copyhold.policy.prune.handover import LONG_WAIT, SHORT_WAIT
from copyhold.policy.prune.timing import SOURCE_WAIT, source_deadline

WAITS = {
    Reason.CORDONED: Wait("when the parent is uncordoned"),
    Reason.NAMESPACE_CORDONED: Wait("when its Tenant is uncordoned"),
    Reason.CONDITION_NOT_MET: Wait("when its condition is true"),
    Reason.PRUNE_BLOCKED: CONFIRMATION,
    Reason.ORPHAN_UNMATCHED: Wait("when its deletion policy is certain"),
    Reason.SOURCE_PENDING: Wait("after two minutes", is_indefinite=False),
    Reason.REPLACEMENT_PENDING: Wait("when its replacement is Ready"),
    Reason.HANDOVER_PENDING: Wait("when another parent has taken it over"),
    Reason.CONFIRMATION_PENDING: CONFIRMATION,
    Reason.CONTENTS_PENDING: Wait("when its contents are removed"),
}

_HANDOVERS = {SHORT_WAIT: "within 30 seconds", LONG_WAIT: "within five minutes"}


def waiting(target: PlannedTarget, waits: Iterable[Wait], later: PlannedTarget | None = None) -> PlannedTarget:
    """The target with these waits before its other ones."""
    return replace(target, waits=tuple(dict.fromkeys((*waits, *target.waits))), later=later or target.later)


def while_cordoned(target: PlannedTarget) -> PlannedTarget:
    """The target as a Skip, if its parent is cordoned."""
    later = replace(target.outcome, waits=(), revoked=target.outcome.revoked or target.revoked)
    later = replace(later, old_role=later.old_role or target.old_role)
    skipped = PlannedTarget(target.decision.postponed(Reason.CORDONED), Preview(), target.waits)
    return waiting(skipped, [WAITS[Reason.CORDONED]], later)


class PastWaits:
    """Gates at which no removal stops. `found` collects the waits."""

    def __init__(self) -> None:
        self.found: dict[Key, list[Wait]] = defaultdict(list)
        self.gates = [gate._replace(judge=partial(self._judge, gate)) for gate in GATES]

    def resumed(self, skipped: Decision, owner: Owner) -> Decision:
        """The removal that a Skip has replaced, after the waits that precede the gates."""
        removal = decide(skipped.item, owner)
        if skipped.reason in (Reason.PRUNE_BLOCKED, Reason.NAMESPACE_CORDONED):
            self.found[removal.key].append(WAITS[skipped.reason])
        if skipped.reason == Reason.PRUNE_BLOCKED and removal.item.record is not None:
            return with_record(removal, confirm(removal.item.record, Reason.PRUNE_BLOCKED))
        return removal

    def _judge(self, gate: Gate, removal: Decision, record: Record, evidence: Evidence) -> Decision:
        judged = gate.judge(removal, record, evidence)
        if judged.verb != Verb.SKIP or judged.reason not in WAITS:
            return judged
        if judged.reason == Reason.HANDOVER_PENDING:
            return self._after_transfer(gate, removal, judged.item.record or record, evidence)

        is_timed = judged.reason == Reason.SOURCE_PENDING
        self.found[record.key].append(_source_wait(record, evidence) if is_timed else WAITS[judged.reason])
        if judged.reason == Reason.CONFIRMATION_PENDING:
            confirmed = confirm(record, judged.reason)
            return self._judge(gate, with_record(removal, confirmed), confirmed, evidence)
        return removal

    def _after_transfer(self, gate: Gate, removal: Decision, waiting: Record, evidence: Evidence) -> Decision:
        for seconds, end in _HANDOVERS.items():
            then = replace(evidence, now=evidence.now + timedelta(seconds=seconds))
            if gate.judge(removal, waiting, then).reason != Reason.HANDOVER_PENDING:
                self.found[removal.key].append(Wait(f"unless another parent takes it over {end}", is_indefinite=False))
                return self._judge(gate, removal, waiting, then)
        self.found[removal.key].append(WAITS[Reason.HANDOVER_PENDING])
        return replace(removal, verb=Verb.RELEASE, reason=Reason.HANDED_OVER)


def _source_wait(record: Record, evidence: Evidence) -> Wait:
    wait = WAITS[Reason.SOURCE_PENDING]
    deadline = source_deadline(record)
    if deadline is None or format_time(deadline) == format_time(evidence.now + SOURCE_WAIT):
        return wait
    return wait._replace(end=f"at {format_time(deadline)}")
