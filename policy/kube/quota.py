"""Decides whether a new object fits into a ResourceQuota once the object that it replaces is deleted."""

from copyhold.apis.meta import Manifest, Ref, text_at
from copyhold.apis.problems import QuotaExceeded
from copyhold.policy.kube import quantity

_COUNTED = frozenset({"configmaps", "secrets", "pods", "services", "persistentvolumeclaims", "replicationcontrollers"})
_BY_CLASS = ".storageclass.storage.k8s.io/"
_COMPUTE = ("cpu", "memory", "ephemeral-storage", "hugepages-", "requests.", "limits.")

_UNKNOWN = "1E"
"""A request that fits only if the old object frees the same amount."""


def fits_instead(problem: QuotaExceeded, old: Manifest, new: Manifest) -> bool:
    """Whether deleting the old object certainly frees enough of each exceeded resource for the new one."""
    return all(_fits(*amounts, _usage(name, old, new, amounts[0])) for name, amounts in problem.amounts.items())


def may_exceed(quota: Manifest, plural: str, old: Manifest, new: Manifest) -> list[str]:
    """The resources of a ResourceQuota that may refuse the new object after the old one is deleted.

    The new object is assumed to be in the quota's scopes.
    """
    status = quota.get("status") or {}
    used = status.get("used") or {}
    classes = {text_at(manifest, "spec", "volumeAttributesClassName") for manifest in (old, new)}
    changes_scope = len(classes) > 1 and "scopeSelector" in (quota.get("spec") or {})

    exceeded = []
    for name, limit in sorted((status.get("hard") or {}).items()):
        requested = _request(name, plural, new)
        freed = "0" if changes_scope or requested == "0" else _usage(name, old, new, requested)
        if requested != "0" and not _fits(requested, used.get(name, ""), limit, freed):
            exceeded.append(name)
    return exceeded


def _request(name: str, plural: str, new: Manifest) -> str:
    """The most that the new object needs of a quota's resource."""
    key = Ref.of(new).key
    if name == f"count/{plural}.{key.group}".rstrip("."):
        return "1"
    if key.group:
        return "0"

    spec = new.get("spec") or {}
    storage_class, _, name = name.rpartition(_BY_CLASS)
    if storage_class and storage_class != spec.get("storageClassName", storage_class):  # any class may be the default
        return "0"
    if name == plural:
        return "1"
    match key.kind, name:
        case ("PersistentVolumeClaim", "requests.storage") | ("Service", "services.loadbalancers"):
            return _usage(name, new, new, "")
        case "Service", "services.nodeports" if spec.get("type") in ("NodePort", "LoadBalancer"):
            allocates = spec.get("allocateLoadBalancerNodePorts", True)
            return str(sum(allocates or "nodePort" in port for port in spec.get("ports") or ()))
        case "Pod", _ if name.startswith(_COMPUTE) and name != "requests.storage":
            return _UNKNOWN
    return "0"


def _fits(*amounts: str) -> bool:
    try:
        requested, used, limit, freed = map(quantity.parse, amounts)
    except quantity.NotAQuantity:
        return False  # this is uncertain, so the refusal stays
    return used.add(requested).sub(freed).compare(limit) <= 0


def _usage(name: str, old: Manifest, new: Manifest, requested: str) -> str:
    """How much of a quota's resource the old object uses, or "0" if that is unknown."""
    before, after = old.get("spec") or {}, new.get("spec") or {}
    storage_class, _, name = name.rpartition(_BY_CLASS)
    if storage_class and storage_class != before.get("storageClassName"):
        return "0"
    if old["kind"] == "Pod":  # a quota may count only the Pods of a scope, and counts no finished Pod
        finished = (old.get("status") or {}).get("phase") in ("Succeeded", "Failed") and name != "count/pods"
        return requested if _pod_size(before) == _pod_size(after) and not finished else "0"
    if name == "requests.storage":
        return str(before["resources"]["requests"]["storage"])
    if name == "services.loadbalancers":
        return str(int(before.get("type") == "LoadBalancer"))
    if name == "services.nodeports":
        return str(sum("nodePort" in port for port in before.get("ports") or ()))
    return "1" if name in _COUNTED or name.startswith("count/") else "0"


def _pod_size(spec: Manifest) -> list[object]:
    resources = (one.get("resources") or {} for one in (spec, *(spec.get("initContainers") or ()), *spec["containers"]))
    sizes = [(one.get("limits"), (one.get("limits") or {}) | (one.get("requests") or {})) for one in resources]
    return [*sizes, spec.get("priorityClassName"), spec.get("runtimeClassName"), "activeDeadlineSeconds" in spec]
