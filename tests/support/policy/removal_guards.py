"""Inputs for the guards against a wrong removal."""

from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.order import Plan
from copyhold.policy.record_index import RecordIndex
from tests.support.build import OWNER, hold, item, live, parent
from tests.support.evidence import after_gates
from tests.support.pruning import ENDED

CASCADE_ORPHAN = parent(deletionTimestamp=ENDED, finalizers=["orphan"])


def index(*records):
    return RecordIndex({known.key: known for known in records})


def judged(recorded, *, managed_by=(), terminating=False, **facts):
    planned = decide(item(None, live(hold(), terminating=terminating), recorded, managed_by=managed_by), OWNER)
    return after_gates(Plan(OWNER, (planned,)), **facts)
