"""Decides whether a permit grants access to a user by name. Membership of a group does not count."""

from copyhold.apis.meta import RBAC, Manifest, Ref
from copyhold.policy.kube.strings import strings_in
from copyhold.policy.permits.permissions.roles import BINDINGS, Binding, subject


def is_grantee(status: Manifest, name: str) -> bool:
    """Whether the grants or the targets of the snapshot name this user or ServiceAccount."""
    own = subject({"kind": "User", "name": name}, "")
    groups = (status.get("request") or {}).get("resources") or ()
    return any(row["subject"] == own for row in status.get("grants") or ()) or any(
        _names_user(target, own, name) for group in groups for target in group["targets"]
    )


def _names_user(target: Manifest, own: str, name: str) -> bool:
    ref = Ref.of(target)
    if ref.group == RBAC:
        # A binding to a role without rules has no grants yet, and a long list of grants is cut off.
        return ref.kind in BINDINGS and own in Binding.of(target).subjects
    if "." not in ref.group or ref.group.endswith(".k8s.io"):
        return False
    # Any field of a custom resource may name the user, as `users` does in an OpenShift Group.
    return name in strings_in(
        {field: value for field, value in target.items() if field not in ("apiVersion", "kind", "metadata")}
    )
