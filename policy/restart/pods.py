"""Finds a container that has crashed since a restart. The kubelet restarts it at once, so its workload hardly shows that."""

from collections.abc import Iterable

from copyhold.apis.advice import advised
from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.policy.restart.workloads import has_restart, title
from copyhold.policy.ssa.fields import at


def crash_message(workload: Manifest, pods: Iterable[Manifest], target: Key, version: str) -> str:
    """The cause and the remedy if a container has restarted in one of the workload's new Pods. Otherwise "".

    It leaves out the container's termination message, which could quote the Secret.
    """
    for pod in (pod for pod in pods if has_restart(pod, target, version)):
        status = pod.get("status") or {}
        for container in (*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())):
            if container.get("restartCount"):
                name = pod["metadata"]["name"]
                cause = f"container {container['name']} of Pod {name} has restarted{_ending(container)}"
                logs = f"kubectl logs {name} --container {container['name']} --previous --namespace {target.namespace}"
                return advised(f"{title(workload)} has failed after its restart: {cause}", f"run `{logs}`")
    return ""


def _ending(container: Manifest) -> str:
    ended = at(container, ("lastState", "terminated"))
    return f" ({text_at(ended, 'reason') or 'ended'}, exit code {ended.get('exitCode')})" if ended else ""
