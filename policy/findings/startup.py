"""Tells from the controller's Deployments and Pods why it does not start."""

import shlex
from collections.abc import Sequence

from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.values import value_class

_IMAGE_FAULTS = frozenset({"ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName"})

CRASHES = 3
"""The restarts after which a container counts as broken. A first crash can be due to the order of an installation."""


@value_class
class Obstacle:
    """Why no replica starts, and the next command. Unless it `is_lasting`, Kubernetes may remove it without a user."""

    cause: str
    command: str
    is_lasting: bool = True


def obstacle_of(deployments: Sequence[Manifest], pods: Sequence[Manifest]) -> Obstacle | None:
    """None if any replica runs or may be starting."""
    if deployments and all(each["spec"].get("replicas") == 0 for each in deployments):
        metadata = deployments[0]["metadata"]
        command = ("kubectl", "scale", "deployment", metadata["name"], "-n", metadata["namespace"], "--replicas=1")
        return Obstacle(f"Deployment {metadata['namespace']}/{metadata['name']} has 0 replicas", shlex.join(command))
    if any(map(_is_changing, deployments)):
        return None
    present = [
        pod for pod in pods if not pod["metadata"].get("deletionTimestamp") and text_at(pod, "status", "phase") != "Failed"
    ]
    obstacles = [found for pod in present if (found := _of_pod(pod))]
    if not obstacles or len(obstacles) < len(present):
        return None
    return min(obstacles, key=lambda each: each.is_lasting)


def _is_changing(deployment: Manifest) -> bool:
    """After an edit, such as a corrected image, the Pods still show the old fault."""
    observed: int = (deployment.get("status") or {}).get("observedGeneration", 0)
    generation: int = deployment["metadata"].get("generation", 0)
    return observed < generation


def _of_pod(pod: Manifest) -> Obstacle | None:
    name, status = pod["metadata"]["name"], pod.get("status") or {}
    place = f"{name} -n {pod['metadata']['namespace']}"
    describe = f"kubectl describe pod {place}"
    for container in (*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())):
        reason = text_at(container, "state", "waiting", "reason")
        if reason in _IMAGE_FAULTS or reason == "ErrImagePull":
            return Obstacle(f"Pod {name} cannot pull the image {container.get('image')}", describe, reason in _IMAGE_FAULTS)
        if reason == "CrashLoopBackOff":
            logs = f"kubectl logs {place} -c {container['name']} --previous"
            return Obstacle(f"Pod {name} crashes", logs, container.get("restartCount", 0) >= CRASHES)
        if reason == "CreateContainerConfigError":
            return Obstacle(f"Pod {name} cannot create its container", describe, is_lasting=False)
    if any(each.get("reason") == "Unschedulable" for each in status.get("conditions") or ()):
        return Obstacle(f"Pod {name} fits on no node", describe, is_lasting=False)
    return None
