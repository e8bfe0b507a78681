"""Ends the effect of a deleted target that a finalizer keeps."""

from copyhold.apis.meta import GROUP, RBAC, Key, Manifest
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.ssa.entries import pinned

_NETWORK_POLICY = ("networking.k8s.io", "NetworkPolicy")
_CONTENT = {
    (RBAC, "Role"): "rules",
    (RBAC, "ClusterRole"): "rules",
    (RBAC, "RoleBinding"): "subjects",
    (RBAC, "ClusterRoleBinding"): "subjects",
}

NO_POD = {"matchExpressions": [{"key": f"{GROUP}/revoked", "operator": operator} for operator in ("Exists", "DoesNotExist")]}
"""A selector that no Pod can match. A NetworkPolicy without rules would still isolate its Pods."""


def can_be_emptied(key: Key) -> bool:
    """Whether `emptying_patch` knows the kind."""
    return key[:2] in _CONTENT or key[:2] == _NETWORK_POLICY


def emptying_patch(key: Key, found: Manifest) -> list[Manifest]:
    """The JSON patch for this version of the object. It is empty if the object has no effect any more."""
    operations = _network_policy(found) if key[:2] == _NETWORK_POLICY else _role_or_binding(found, _CONTENT[key[:2]])
    return pinned(found, operations)


def finalizer_patch(key: Key, found: Manifest) -> list[Manifest]:
    """The JSON patch that completes the deletion of a binding that still grants access. It is empty for any other object."""
    still_grants = is_binding(key) and found["metadata"].get("deletionTimestamp") and found.get("subjects")
    return pinned(found, [{"op": "add", "path": "/metadata/finalizers", "value": []}] if still_grants else [])


def _network_policy(found: Manifest) -> list[Manifest]:
    is_empty = found["spec"].get("podSelector") == NO_POD
    return [] if is_empty else [{"op": "add", "path": "/spec/podSelector", "value": NO_POD}]


def _role_or_binding(found: Manifest, field: str) -> list[Manifest]:
    emptying: Manifest = {"op": "add", "path": f"/{field}", "value": []}
    if "aggregationRule" in found:
        return [emptying, {"op": "remove", "path": "/aggregationRule"}]
    return [emptying] if found.get(field) else []
