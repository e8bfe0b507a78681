"""Finds the bindings that a reconcile has neither applied nor removed. Only they can have withdrawn access.

A binding that was applied names exactly the people in its manifest, and a deleted one names nobody. Any other may still
name a person who was withdrawn: for example, if its apply has failed, or if its removal waits for a confirmation.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.agenda.results import Units
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.plan.decision import PRUNES, Decision, Item, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.plan.subjects import Replacements
from copyhold.policy.prune.access import Unfinished, is_unapplied


def has_bindings(state: ParentState) -> bool:
    """Whether a parent with groups has a RoleBinding or a ClusterRoleBinding among its targets."""
    traits = state.parent.traits
    return traits.has_groups and any(is_binding(tally.key) for tally in state.records.counts)


def unfinished_bindings(proposal: Proposal) -> list[Decision]:
    """From a proposal: the decisions about the bindings that differ from their manifests or have none.

    Removals are left out. `remaining_bindings` covers those after the step "prune".
    """
    bindings = (decision for decision in proposal.plan.decisions if is_binding(decision.key) and decision.verb not in PRUNES)
    # A failed item applies nothing, but `withheld` has the decision that its binding would get, which shows whom it withdraws.
    bindings = (proposal.withheld.get(decision.key, decision) for decision in bindings)
    decided = [decision for decision in bindings if decision.item.desired is None or is_unapplied(decision)]
    return decided + unrendered_bindings(proposal.kept_records.values())


def unrendered_bindings(records: Iterable[Record], has_left: Callable[[Record], bool] = lambda _record: False) -> list[Decision]:
    """Build a Skip for each binding among these records, whose targets could not be rendered.

    Such a binding is known to be unwanted only if its unit has left the scope.
    """
    bindings = (record for record in records if is_binding(record.key))
    return [
        Decision(Item(record.key, None, None, record, known=has_left(record)), Verb.SKIP, Reason.UNRESOLVED)
        for record in bindings
    ]


def replacements_in(state: ParentState, bindings: Iterable[Unfinished]) -> Replacements:
    """The desired bindings among these, which may replace one that is removed.

    One that waits for its wave is left out, because it must not delay a removal that is due now.
    """
    desired = (decision.item.desired for decision, cause in bindings if cause != Reason.ROLLOUT_PENDING)
    return Replacements(filter(None, desired), state.records)


def remaining_bindings(state: ParentState, pruned: Plan) -> list[Unfinished]:
    """The bindings that have passed through `prune`, and whose removal has failed or waits for more than a moment."""
    remaining = []
    for decision in pruned.decisions:
        key = decision.key
        if not is_binding(key) or key not in state.records:
            continue
        if key in state.retries.unwanted or key in state.in_flight:  # it is about to be removed
            continue
        cause = state.records[key].reason if decision.writes else decision.reason  # the record has the result of a write
        remaining.append(Unfinished(decision, cause))
    return remaining


@dataclass(slots=True)
class UnfinishedBindings:
    """Collects the bindings that the steps of one reconcile have neither applied nor removed."""

    state: ParentState
    found: dict[Key, Unfinished] = field(default_factory=dict)
    unplanned: set[Key] = field(init=False)  # the bindings with withdrawn access that no batch has planned

    def __post_init__(self) -> None:
        self.unplanned = set(self.state.revocations)

    def after_plan(self, proposal: Proposal, units: Units, is_postponed: Callable[[Decision], bool]) -> None:
        """Forget the earlier findings about these units, and add the bindings that no write will follow for."""
        if not has_bindings(self.state):
            return
        for key in self.state.records.of(units):
            self.found.pop(key, None)
            self.unplanned.discard(key)
        for decision in unfinished_bindings(proposal):
            if decision.item.desired is None or decision.key in proposal.withheld:
                cause = Reason.ROLLOUT_PENDING if is_postponed(decision) else decision.reason
                self.found[decision.key] = Unfinished(decision, cause)

    def after_write(self, written: Plan) -> None:
        """Add the bindings that have not received their manifest."""
        if not has_bindings(self.state):
            return
        for decision in written.decisions:
            record = self.state.records.get(decision.key) if is_binding(decision.key) else None
            if record is None or not is_unapplied(decision):
                continue
            is_applied = record.last_apply and record.reason in (Reason.SUCCEEDED, Reason.PROGRESSING, Reason.UNHEALTHY)
            if not is_applied:
                self.found[decision.key] = Unfinished(decision, record.reason)

    def after_prune(self, pruned: Plan) -> None:
        """Add the bindings whose removal has failed or waits."""
        still_leaving = self.state.leaving  # an urgent batch may have rendered one again
        for binding in remaining_bindings(self.state, pruned):
            if binding.decision.key in still_leaving:
                self.found[binding.decision.key] = binding
