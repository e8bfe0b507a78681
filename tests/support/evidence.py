"""Evidence on which no gate delays a removal, for the tests that change one part of it."""

from collections import defaultdict

from copyhold.policy.platforms import NO_PRESET
from copyhold.policy.prune.confirm_settings import ConfirmSettings
from copyhold.policy.prune.evidence import NO_APPLIES, Applies, Evidence, InventoryView, References
from copyhold.policy.prune.gates import GATES, judge
from copyhold.policy.record_index import RecordIndex
from tests.support.build import OWNER, parent
from tests.support.policy.tenancy import WORLD
from tests.support.pruning import NOW


def evidence(claims=(), contents=(), **fields):
    """The keywords are the fields of Evidence, InventoryView and Applies."""
    inventory = InventoryView(parent(), RecordIndex(), (), {})
    inventory = inventory._replace(**{name: fields.pop(name) for name in InventoryView._fields if name in fields})
    applies = NO_APPLIES._replace(**{name: fields.pop(name) for name in Applies._fields if name in fields})
    return Evidence(
        inventory=inventory,
        applies=applies,
        settings=ConfirmSettings(inventory.parent),
        claims=defaultdict(tuple, claims),
        contents=defaultdict(tuple, contents),
        references=defaultdict(lambda: References(set(), frozenset(), None)),
        in_deletable_container=defaultdict(bool),
        **{"owner": OWNER, "now": NOW, "tenancy": WORLD, "people": {}, "blocks_namespace": False, "preset": NO_PRESET} | fields,
    )


def after_gates(plan, **fields):
    """The first decision of a plan after all gates."""
    return judge(plan, evidence(owner=plan.owner, **fields), GATES).decisions[0]
