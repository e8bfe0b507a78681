"""Decides what the deletion of a parent means for its finalizer and its targets."""

from dataclasses import replace

from apis.kind import Parent
from apis.meta import Key
from policy.plan.decide import PRUNES, Verb
from policy.plan.order import Plan

ORPHANING = "orphan"
"""The finalizer that the API server adds for `kubectl delete --cascade=orphan`."""


def lacks_finalizer(parent: Parent) -> bool:
    """Whether a parent has an inventory but no finalizer, as after `kubectl replace`, and can still get one."""
    return bool(parent.status.get("size")) and not parent.deleting and parent.kind.finalizer not in parent.finalizers


def blocked_by(parent: Parent) -> frozenset[Key]:
    """The objects that Kubernetes cannot remove while the parent has its finalizer: the parent, its CRD and its Namespace."""
    crd = Key("apiextensions.k8s.io", "CustomResourceDefinition", "", parent.kind.crd_name)
    namespaces = [Key("", "Namespace", "", parent.namespace)] if parent.namespace else []
    return frozenset({parent.ref.key, crd, *namespaces})


def keeping_targets(plan: Plan, parent: Parent) -> Plan:
    """The plan with every target orphaned, if the parent is deleted with `--cascade=orphan`. A permit is always revoked."""
    if parent.kind.gated or not parent.deleting or ORPHANING not in parent.finalizers:
        return plan
    decisions = (
        replace(each, verb=Verb.ORPHAN) if each.verb in PRUNES and each.item.live and not each.item.live.terminating else each
        for each in plan.decisions
    )
    return replace(plan, decisions=tuple(decisions))
