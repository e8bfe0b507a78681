"""The table through which every removal passes, in the order of the waits in docs/reference/deletion.md.

The planner proposes a removal, and `budget.py` counts all proposals together. Each gate then returns the removal, a removal with
another verb, or a Skip. A Skip reaches no further gate. `access.py` ends the withdrawn access in the bindings that stay.
"""

from collections.abc import Callable, Iterable
from enum import Enum, auto
from itertools import takewhile
from typing import NamedTuple

from apis.reasons import Reason
from apis.record import Record
from apis.traits import Traits
from policy.plan.decision import PRUNES, Decision
from policy.plan.order import Plan
from policy.removal import data, dependents, handover, orphans, timing
from policy.removal.evidence import Evidence


class Read(Enum):
    """Evidence that takes requests to the API server."""

    CLAIMS = auto()
    RECORDED_CONTENTS = auto()
    LIVE_CONTENTS = auto()
    REFERENCES = auto()
    CONTAINERS = auto()


class Gate(NamedTuple):
    """One row of the table."""

    judge: Callable[[Decision, Record, Evidence], Decision]
    wait: Reason | None  # its row in the manual, if it can delay a removal
    concerns: Callable[[Traits], bool]
    needs: Read | None


def _all_parents(_traits: Traits) -> bool:
    return True


def _all_but_permits(traits: Traits) -> bool:
    return not traits.temporary


def _with_groups(traits: Traits) -> bool:
    return traits.has_groups


def _handing_over(traits: Traits) -> bool:
    return traits.hands_over


GATES = (
    Gate(orphans.follow_cascade, None, _all_but_permits, None),
    Gate(orphans.await_match, Reason.ORPHAN_UNMATCHED, _all_but_permits, None),
    Gate(timing.start_source_wait, None, _with_groups, None),
    Gate(timing.await_wave, Reason.ROLLOUT_PENDING, _with_groups, None),
    Gate(timing.await_source, Reason.SOURCE_PENDING, _with_groups, None),
    Gate(timing.await_own_replacement, Reason.REPLACEMENT_PENDING, _all_but_permits, None),
    Gate(handover.ignore_unpermitted, None, _handing_over, Read.CLAIMS),
    Gate(handover.await_next_parent, Reason.HANDOVER_PENDING, _handing_over, None),
    Gate(timing.await_replacement, Reason.REPLACEMENT_PENDING, _all_but_permits, None),
    Gate(orphans.yield_to_platform, None, _all_parents, None),
    Gate(data.await_confirmation, Reason.CONFIRMATION_PENDING, _with_groups, None),
    Gate(data.await_contents, Reason.CONTENTS_PENDING, _with_groups, Read.RECORDED_CONTENTS),
    Gate(data.await_contents, Reason.CONTENTS_PENDING, _with_groups, Read.LIVE_CONTENTS),
    Gate(dependents.await_dependents, Reason.CONTENTS_PENDING, _with_groups, Read.REFERENCES),
    Gate(dependents.drop_references, None, _with_groups, None),
    Gate(orphans.label, None, _with_groups, Read.CONTAINERS),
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
