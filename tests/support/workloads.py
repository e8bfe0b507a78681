"""Deployments and Jobs whose status a test writes. Neither test server runs their controllers."""

from tests.support.api import Manifest, ref
from tests.support.stage import Stage


def deployment(image: str = "web:1", namespace: str | None = None) -> Manifest:
    """The Deployment `web` with one replica."""
    pod = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": image}]}}
    return ref("apps/v1", "Deployment", "web", namespace) | {
        "spec": {"selector": {"matchLabels": {"app": "web"}}, "template": pod}
    }


def report(stage: Stage, namespace: str, *, healthy: bool = True) -> None:
    """Report the current generation of `web` as available, or as past its progress deadline."""
    live = stage.there(deployment(namespace=namespace))
    reason = "NewReplicaSetAvailable" if healthy else "ProgressDeadlineExceeded"
    status = dict.fromkeys(("replicas", "updatedReplicas", "readyReplicas", "availableReplicas"), int(healthy)) | {
        "observedGeneration": live["metadata"]["generation"],
        "conditions": [{"type": type_, "status": str(healthy), "reason": reason} for type_ in ("Available", "Progressing")],
    }
    stage.api.merge_patch(live, {"status": status}, subresource="status").expect(200)


def shows(stage: Stage, parent: Manifest, reason: str, text: str = "") -> Manifest:
    """Wait until the current Ready condition has this reason, and this text in its message. Returns the status."""

    def check(live: Manifest) -> bool:
        status = live.get("status") or {}
        if status.get("observedGeneration") != live["metadata"]["generation"]:
            return False
        return status["conditions"][0]["reason"] == reason and text in status["conditions"][0]["message"]

    return stage.becomes(parent, check)["status"]


def job(namespace: str | None = None, image: str = "migrate:1", **spec: object) -> Manifest:
    """The Job `migrate`."""
    pod = {"spec": {"containers": [{"name": "migrate", "image": image}], "restartPolicy": "Never"}}
    return ref("batch/v1", "Job", "migrate", namespace) | {"spec": {"template": pod, **spec}}


def clean_up(stage: Stage, namespace: str, ending: str = "Complete") -> None:
    """Finish the Job `migrate`, and delete it as the TTL controller does."""
    live = stage.there(job(namespace))
    time, complete = live["metadata"]["creationTimestamp"], ending == "Complete"
    types = ("SuccessCriteriaMet" if complete else "FailureTarget", ending)
    status = {"startTime": time, "conditions": [{"type": type_, "status": "True"} for type_ in types]}
    status |= {"succeeded": 1, "completionTime": time} if complete else {"failed": 1}
    stage.api.merge_patch(live, {"status": status}, subresource="status").expect(200)
    stage.api.delete(live, propagation="Foreground").expect(200, 202)
