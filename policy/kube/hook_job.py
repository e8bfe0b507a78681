"""Decides which installation and which ClusterRoleBinding belong to the chart's uninstall Job."""

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.timestamps import parse_time


def is_left_over(job: Manifest, role: Manifest) -> bool:
    """Whether the Job is older than the installation that has created the controller's ClusterRole."""
    return parse_time(job["metadata"]["creationTimestamp"]) < parse_time(role["metadata"]["creationTimestamp"])


def is_hook_binding(binding: Manifest, namespace: str, name: str) -> bool:
    """Whether a binding is a Helm hook for only this ServiceAccount. An administrator's own binding is not."""
    annotations = binding["metadata"].get("annotations") or {}
    subjects = [(each["kind"], each.get("namespace"), each["name"]) for each in binding.get("subjects") or ()]
    return "helm.sh/hook" in annotations and subjects == [("ServiceAccount", namespace, name)]
