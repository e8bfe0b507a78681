"""Repairs the ownership of a target after a restore from a backup, or after a user has cleared its managedFields.

The parent then has no managedFields entry, or one under its UID from before the restore. Its next apply would conflict with the
fields that it has written itself, so the entry is rebuilt first.
"""

from itertools import product

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Conflict
from copyhold.policy.kube import velero
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.ssa.entries import UNKNOWN, Entries, with_rebuilt_entry
from copyhold.policy.ssa.ownership import controller_of, without_owner
from copyhold.policy.ssa.writers import WIPED


def rebuilt_entries(decision: Decision, owner: Owner, found: Manifest) -> Entries:
    """The managedFields of a target that was restored or has lost them, with the parent's entry rebuilt."""
    desired = decision.item.desired
    manifest = {"apiVersion": decision.source.ref.api_version} if desired is None or decision.keeps_content else desired.manifest
    return with_rebuilt_entry(found, owner.manager, decision.lost_entry_of or owner.parent, manifest, created=decision.created)


def without_former_controller(decision: Decision, found: Manifest) -> list[Manifest]:
    """The patch that removes a restored reference to the instance or Template, which has another UID now."""
    desired = decision.item.desired
    stored = controller_of(found)
    owner = desired.write_options.owner if desired is not None else None
    if owner is None or stored is None or stored["uid"] == owner["uid"]:
        return []
    same_name = all(stored[key] == owner[key] for key in ("apiVersion", "kind", "name"))
    return without_owner(found, stored["uid"]) if same_name else []


def may_have_lost_entry(decision: Decision, problem: Conflict) -> bool:
    """Whether a conflict may be caused only by the loss of the parent's managedFields entry, as in a restore."""
    placeholder_managers = (WIPED, UNKNOWN, velero.FIELD_MANAGER)
    if decision.verb != Verb.APPLY:
        return False
    return any(name in managers for name, managers in product(placeholder_managers, problem.fields.values()))
