"""Adds the not-ready taint to a new Node."""

from datetime import datetime

from copyhold.apis.meta import Manifest

_NOT_READY = {"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}


def make(node: Manifest, now: datetime) -> None:
    """Add the not-ready taint, like the admission plugin TaintNodesByCondition."""
    del now
    spec = node["spec"]
    taints = spec.get("taints", [])
    if not any(each["key"] == _NOT_READY["key"] and each["effect"] == _NOT_READY["effect"] for each in taints):
        spec["taints"] = [*taints, dict(_NOT_READY)]
