"""Decides what the deletion of a parent means for its finalizer and its targets."""

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key

ORPHANING = "orphan"
"""The finalizer that the API server adds for `kubectl delete --cascade=orphan`."""


def orphans_all(parent: Parent) -> bool:
    """Whether the parent was deleted with `--cascade=orphan`."""
    return parent.deleting and ORPHANING in parent.finalizers


def lacks_finalizer(parent: Parent) -> bool:
    """Whether a parent has an inventory but no finalizer, as after `kubectl replace`, and can still get one."""
    return bool(parent.status.get("size")) and not parent.deleting and parent.kind.finalizer not in parent.finalizers


def blocked_by(parent: Parent) -> frozenset[Key]:
    """The objects that Kubernetes cannot remove while the parent has its finalizer: the parent, its CRD and its Namespace."""
    crd = Key("apiextensions.k8s.io", "CustomResourceDefinition", "", parent.kind.crd_name)
    namespaces = [Key("", "Namespace", "", parent.namespace)] if parent.namespace else []
    return frozenset({parent.ref.key, crd, *namespaces})
