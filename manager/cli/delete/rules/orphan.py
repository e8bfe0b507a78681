"""Decides whether `copyhold delete --orphan` can keep the targets of a parent, and prepares the parent for it."""

from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.meta import OFFER, Manifest
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.deploying_tools import deploying_tool
from copyhold.policy.plan.deletion import lacks_finalizer


def check_keepable(parent: Parent, *, allow_external: bool) -> None:
    """Raise a Problem if a target could be deleted, or stay locked."""
    if not parent.traits.has_groups or not parent.kind.is_parent or OFFER in parent.annotations:
        fault = "--orphan is only for a TenantResource or GlobalTenantResource that is no part of an offer"
        raise Invalid(Reason.INVALID, f"{parent}: {fault}: omit the flag, and check in the plan what is deleted")
    if parent.deleting:
        return
    if lacks_finalizer(parent):
        fault = f"{parent} has lost its finalizer, so its targets would stay locked"
        raise Blocked(Reason.WAITING, f"{fault}: run this command again when the controller has restored it")
    if not allow_external and (tool := deploying_tool(parent.object)):
        remedy = "set policy.deletion: Orphan in each group in its source, and remove the parent there only after that is applied"
        raise Blocked(Reason.FOREIGN, f"{parent} is managed by {tool}, which would create it again: {remedy}")


def keeping_spec(parent: Parent) -> Manifest:
    """The spec for the deletion. The cordon keeps this edit from starting or continuing a rollout.

    `--cascade=orphan` alone is not enough: a second deletion cancels it, and it needs an admission policy.
    """
    spec: Manifest = parent.object["spec"]
    groups = spec.get("resources") or ()
    orphaning = [group | {"policy": (group.get("policy") or {}) | {"deletion": Deletion.ORPHAN.value}} for group in groups]
    return spec | {"cordoned": True} | ({"resources": orphaning} if orphaning else {})
