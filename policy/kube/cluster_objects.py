"""The objects that Copyhold never deletes, even if it created them, because the cluster or Copyhold itself needs them."""

from copyhold.apis.meta import GROUP, Key

IN_EVERY_NAMESPACE = frozenset(
    {
        ("ServiceAccount", "default"),
        ("ConfigMap", "kube-root-ca.crt"),
        ("ConfigMap", "openshift-service-ca.crt"),
    }
)
"""The cluster creates these in each new namespace. Copyhold creates one if it writes first, and adopts it otherwise."""

_NAMESPACES = frozenset({"default", "kube-system", "kube-public", "kube-node-lease"})


def belongs_to_cluster(key: Key, controller_namespace: str = "") -> bool:
    """Whether pruning must release the object instead of deleting it."""
    match key.group, key.kind:
        case "", "Namespace":
            return key.name in _NAMESPACES or key.name == controller_namespace
        case "apiextensions.k8s.io", "CustomResourceDefinition":
            return key.name.partition(".")[2] == GROUP
        case _:
            return not key.group and (key.kind, key.name) in IN_EVERY_NAMESPACE
