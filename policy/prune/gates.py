"""The table through which every removal passes, in the order of the waits in docs/reference/deletion.md.

The planner proposes a removal, and `budget.py` counts all proposals together. Each gate then returns the removal, a removal with
another verb, or a Skip. A Skip reaches no further gate. `access.py` ends the withdrawn access in the bindings that stay.
"""

from collections.abc import Callable, Iterable
from enum import Enum, auto
from itertools import takewhile
from typing import NamedTuple

from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.traits import Traits
from copyhold.policy.plan.decision import PRUNES, Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune import data, dependents, handover, orphans, timing
from copyhold.policy.prune.evidence import Evidence


class Read(Enum):
    """Evidence that takes requests to the API server."""

    CLAIMS = auto()  # the other parents that want the target
    RECORDED_CONTENTS = auto()  # the targets in a Namespace or CRD, according to the inventories
    LIVE_CONTENTS = auto()  # the live objects in a Namespace or CRD that those inventories do not show
    REFERENCES = auto()  # the owner references between the parent's targets
    CONTAINERS = auto()  # whether a parent could delete the Namespace or CRD of an orphan


class Gate(NamedTuple):
    """One row of the table."""

    judge: Callable[[Decision, Record, Evidence], Decision]
    concerns: Callable[[Traits], bool]  # whether the gate applies to a kind of parent
    wait: Reason | None = None  # its row in the manual, if it can delay a removal
    needs: Read | None = None  # the evidence that must be read before this gate


def _all_parents(_traits: Traits) -> bool:
    return True


def _all_but_permits(traits: Traits) -> bool:
    return not traits.temporary


def _with_groups(traits: Traits) -> bool:
    """TenantResource, GlobalTenantResource and the owners of the library."""
    return traits.has_groups


def _handing_over(traits: Traits) -> bool:
    return traits.hands_over


GATES = (
    # A parent that is deleted with `--cascade=orphan` orphans its targets.
    Gate(orphans.follow_cascade, concerns=_all_but_permits),
    # A target stays while its group may have changed to `deletion: Orphan`.
    Gate(orphans.await_match, concerns=_all_but_permits, wait=Reason.ORPHAN_UNMATCHED),
    # A removal waits for its wave. Data whose source is missing also waits two minutes, which start before the wave.
    Gate(timing.start_source_wait, concerns=_with_groups),
    Gate(timing.await_wave, concerns=_with_groups, wait=Reason.ROLLOUT_PENDING),
    Gate(timing.await_source, concerns=_with_groups, wait=Reason.SOURCE_PENDING),
    # A target stays until its replacements are Ready, or until another parent that renders it has taken it over.
    Gate(timing.await_replacement_before_transfer, concerns=_all_but_permits, wait=Reason.REPLACEMENT_PENDING),
    Gate(handover.ignore_unpermitted, concerns=_handing_over, needs=Read.CLAIMS),
    Gate(handover.await_next_parent, concerns=_handing_over, wait=Reason.HANDOVER_PENDING),
    Gate(timing.await_replacement, concerns=_all_but_permits, wait=Reason.REPLACEMENT_PENDING),
    # A local parent leaves no orphaned fields in an object that the platform has created and protects.
    Gate(orphans.yield_to_platform, concerns=_all_parents),
    # A user must confirm the deletion of data, if a setting asks for that.
    Gate(data.await_confirmation, concerns=_with_groups, wait=Reason.CONFIRMATION_PENDING),
    # A Namespace or CRD stays while it contains a target or an orphan that must stay. The inventories show most of them, and
    # the live objects show the rest. Objects that never were targets do not count, and are deleted with it.
    Gate(data.await_contents, concerns=_with_groups, wait=Reason.CONTENTS_PENDING, needs=Read.RECORDED_CONTENTS),
    Gate(data.await_contents, concerns=_with_groups, wait=Reason.CONTENTS_PENDING, needs=Read.LIVE_CONTENTS),
    # The garbage collector must not delete a target that stays, together with its owner.
    Gate(dependents.await_dependents, concerns=_with_groups, wait=Reason.CONTENTS_PENDING, needs=Read.REFERENCES),
    Gate(dependents.drop_references, concerns=_with_groups),
    # An object that stays gets a label if another parent could delete it, alone or with its Namespace or CRD.
    Gate(orphans.label, concerns=_with_groups, needs=Read.CONTAINERS),
)

BEFORE_READS = tuple(takewhile(lambda gate: gate.needs is None, GATES))
"""A removal that waits at one of these gates costs no request."""


def judge(plan: Plan, evidence: Evidence, gates: Iterable[Gate]) -> Plan:
    """The plan after these gates."""
    for gate in gates:
        if plan.removals and gate.concerns(plan.owner.traits):
            plan = plan.having(_through(gate, decision, evidence) for decision in plan.decisions)
    return plan


def _through(gate: Gate, decision: Decision, evidence: Evidence) -> Decision:
    item = decision.item
    if decision.verb not in PRUNES or item.record is None:
        return decision
    if item.live is None or item.live.terminating:
        return decision
    return gate.judge(decision, item.record, evidence)
