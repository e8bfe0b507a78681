"""Why the controller does not start, according to its Deployments and Pods."""

import pytest

from copyhold.policy.findings.startup import obstacle_of


def deployment(replicas=2, observed=1):
    metadata = {"name": "copyhold", "namespace": "system", "generation": 1}
    return {"metadata": metadata, "spec": {"replicas": replicas}, "status": {"observedGeneration": observed}}


def pod(reason="", restarts=0, **metadata):
    state = {"waiting": {"reason": reason}} if reason else {"running": {}}
    container = {"name": "manager", "image": "copyhold:1", "state": state, "restartCount": restarts}
    return {"metadata": {"name": "a", "namespace": "system", **metadata}, "status": {"containerStatuses": [container]}}


UNPULLED = pod("ImagePullBackOff")
UNSCHEDULED = pod() | {"status": {"conditions": [{"type": "PodScheduled", "reason": "Unschedulable"}]}}


@pytest.mark.parametrize(
    ("deployments", "pods", "cause", "is_lasting"),
    [
        ([deployment(0)], [], "Deployment system/copyhold has 0 replicas", True),
        ([deployment()], [UNPULLED, UNPULLED], "Pod a cannot pull the image copyhold:1", True),
        ([deployment()], [UNPULLED, pod(deletionTimestamp="now")], "Pod a cannot pull the image copyhold:1", True),
        ([deployment()], [pod("ErrImagePull")], "Pod a cannot pull the image copyhold:1", False),
        ([deployment()], [pod("CrashLoopBackOff", 1)], "Pod a crashes", False),
        ([deployment()], [pod("CrashLoopBackOff", 3)], "Pod a crashes", True),
        ([deployment()], [UNPULLED, UNSCHEDULED], "Pod a fits on no node", False),
    ],
)
def test_only_a_fault_that_needs_a_user_is_lasting(deployments, pods, cause, is_lasting):
    found = obstacle_of(deployments, pods)
    assert (found.cause, found.is_lasting) == (cause, is_lasting)


@pytest.mark.parametrize(
    ("deployments", "pods"),
    [
        ([], []),
        ([deployment()], []),
        ([deployment()], [pod("ContainerCreating")]),
        ([deployment()], [UNPULLED, pod()]),
        ([deployment(observed=0)], [UNPULLED]),
        ([deployment(0), deployment()], [pod()]),
    ],
)
def test_a_replica_that_runs_or_may_start_is_no_obstacle(deployments, pods):
    assert obstacle_of(deployments, pods) is None
