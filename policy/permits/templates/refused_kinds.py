"""The kinds that a permit may not apply, whatever their names and namespaces."""

from copyhold.apis.kind import kinds
from copyhold.apis.meta import GROUP, RBAC, Manifest, text_at

ADMISSION = "admissionregistration.k8s.io"

_CLUSTER_SCOPED = frozenset(
    {
        ("", "Namespace"),
        ("", "Node"),
        ("", "PersistentVolume"),
        (RBAC, "ClusterRole"),
        (RBAC, "ClusterRoleBinding"),
        ("apiextensions.k8s.io", "CustomResourceDefinition"),
    }
)
"""The common ones. The scope of any other kind is looked up for each request."""


def is_copyhold_group(group: str) -> bool:
    """Whether Copyhold serves or reserves an API group."""
    return group.endswith(f".{GROUP}") or group in {GROUP, *(kind.group for kind in kinds())}


def why_refused(group: str) -> str:
    """Why no permit may apply the kinds of an API group, or ""."""
    if is_copyhold_group(group):
        return f"a permit cannot apply objects of {group}"
    return "a permit cannot change admission configurations" if group == ADMISSION else ""


def target_error(target: Manifest, *, local: bool) -> str:
    """The fault and the remedy for an entry of `targets` whose fixed kind every request would refuse, or ""."""
    version, kind = text_at(target, "apiVersion"), text_at(target, "kind")
    if not version or "{" in version + kind or kind.endswith("List"):  # an expression, or a list that may be empty
        return ""
    group = version.rpartition("/")[0]
    if why := why_refused(group):
        return f"{why}: remove it from the template"
    if local and (group, kind) in _CLUSTER_SCOPED:
        fault = f"{kind} is cluster-scoped, and a ResourcePermitTemplate is limited to its own namespace"
        return f"{fault}: use a GlobalResourcePermitTemplate"
    return ""
