"""The rules of ownership that differ for a Template instance."""

from copyhold.apis.instance_keys import DELETION_POLICY
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Stale
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.apply_body import Draft
from copyhold.policy.plan.decision import PRUNES, Decision, Item, Owner, Verb
from copyhold.policy.plan.hooks import PlanHooks
from copyhold.policy.plan.ownership.provenance import is_managed, was_created
from copyhold.policy.plan.rules import forget
from copyhold.policy.ssa.origin import Origin
from copyhold.policy.ssa.ownership import Live, field_manager, observe
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.ssa.retention import Retention
from copyhold.policy.stakater.kept import former_controller, retention
from copyhold.policy.stakater.v1apply import draft_apply

TAKEN_OVER = (
    "another instance manages the object: use another name, or delete that instance;"
    " it hands the object over to an instance of its own namespace or Tenant, and otherwise deletes it"
)
UNKNOWN_POLICY = f"it is not deleted, because {DELETION_POLICY} is neither Delete nor Orphan: delete it if you do not need it"
_INSTALLED = "the CRD exists already, and only the instance that has created it updates it"


class InstanceHooks(PlanHooks):
    """An instance treats CRDs and kept objects as Helm does. All v2 instances share one field manager."""

    def amend(self, decision: Decision, live: Live, owner: Owner) -> Decision:
        """Leave the objects of other instances alone, and keep restored and annotated ones."""
        item = decision.item
        if item.desired is None:
            return _amend_unwanted(decision, live, owner)
        if is_installed_by_another(item, item.desired, live, owner):
            return Decision(item, Verb.SKIP, Reason.CONDITION_NOT_MET, _INSTALLED)
        if not item.condition:
            return decision
        if _is_taken_over(item, owner):
            return Decision(item, Verb.CONFLICT, Reason.TAKEN_OVER, TAKEN_OVER)
        if item.restored is not None and item.desired.keeps_content:
            return _adopt_restored(item, live, item.restored, owner)
        return decision

    def draft_apply(self, decision: Decision, desired: Desired, owner: Owner, found: Manifest) -> Draft:
        """Retain dropped fields, and make room for the owner reference."""
        return draft_apply(decision, desired, owner, found)

    def former_owners(self, decision: Decision, owner: Owner, found: Manifest) -> set[str]:
        """A kept object loses its controller. That depends on its annotations, so they must be as planned."""
        planned = decision.item.live
        if planned is not None and observe(found).retention != planned.retention:
            raise Stale(f"the deletion policy of {decision.key} changed after it was planned")
        return {former_controller(decision.item, found, owner)}


def _amend_unwanted(decision: Decision, live: Live, owner: Owner) -> Decision:
    item = decision.item
    if _is_taken_over(item, owner) or _has_lost_ownership(live, owner):
        return forget(item, owner)
    if decision.verb not in PRUNES or live.terminating:
        return decision
    match retention(item, live, owner):
        case Retention.INVALID:
            return Decision(item, Verb.ORPHAN, Reason.INVALID_DELETION_POLICY, UNKNOWN_POLICY, created=was_created(item, owner))
        case Retention.KEEP:
            return Decision(item, Verb.ORPHAN, Reason.NOT_WANTED, created=was_created(item, owner))
        case Retention.DELETE:
            return decision


def _adopt_restored(item: Item, live: Live, origin: Origin, owner: Owner) -> Decision:
    """Adopt a restored target once, without applying its manifest."""
    record = item.record
    recorded = record is not None and record.reason == Reason.RESTORED and record.uid == live.uid
    if recorded and live.held_by(owner.manager) is not None:
        return Decision(item, Verb.SKIP, Reason.RESTORED, created=origin.created)
    return Decision(item, Verb.ADOPT, Reason.RESTORED, created=origin.created, metadata_only=True)


def _has_lost_ownership(live: Live, owner: Owner) -> bool:
    """Whether a v2 target has lost both its finalizer and its proof of ownership. It must then not be deleted."""
    return owner.traits.finalizes_targets and owner.finalizer not in live.finalizers and live.held_by(owner.manager) is None


def _is_taken_over(item: Item, owner: Owner) -> bool:
    """Whether another existing parent manages the object with the same field manager, and does not transfer it."""
    manager = field_manager(owner.manager)
    return any(field_manager(hold.manager) == manager for hold in item.managed_by if hold.manager not in item.transfer_from)


def is_installed_by_another(item: Item, desired: Desired, live: Live, owner: Owner) -> bool:
    """Whether a CRD from a chart's `crds/` folder exists without this instance. One from Template Operator is adopted."""
    if not desired.write_options.crd_file or is_managed(item, owner):
        return False
    has_reference = live.controller == (desired.write_options.owner or {}).get("uid")
    is_from_template_operator = not live.holdings and (has_reference or owner.finalizer in live.finalizers)
    return not is_from_template_operator
