"""Decides whether a new object fits into a ResourceQuota once the object that it replaces is deleted."""

from apis.meta import Manifest
from apis.problems import QuotaExceeded
from policy.kube import quantity

_COUNTED = frozenset({"configmaps", "secrets", "pods", "services", "persistentvolumeclaims", "replicationcontrollers"})
_BY_CLASS = ".storageclass.storage.k8s.io/"


def fits_instead(problem: QuotaExceeded, old: Manifest, new: Manifest) -> bool:
    """Whether deleting the old object certainly frees enough of each exceeded resource for the new one."""
    try:
        for name, amounts in problem.amounts.items():
            requested, used, limit, freed = map(quantity.parse, (*amounts, _usage(name, old, new, amounts[0])))
            if used.add(requested).sub(freed).compare(limit) > 0:
                return False
    except quantity.NotAQuantity:
        return False  # this is uncertain, so the refusal stays
    return True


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
