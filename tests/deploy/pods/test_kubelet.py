"""The test kubelet implements the parts of a Pod's spec that the scenarios need."""

import pytest
import yaml

from tests.deploy.pods.cluster import Cluster
from tests.deploy.pods.images import Image
from tests.deploy.pods.workload import exists
from tests.support.api import eventually, ref

pytestmark = pytest.mark.soak

CONTAINER = """
name: main
command:
- sh
- -c
- |
  trap 'echo got TERM' TERM
  echo "$(NAME) pid $$ user `id -u` memory $MEMORY" `grep CapBnd /proc/self/status`
  touch /file alive started
  while sleep 0.1; do :; done
env:
- {name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
resources: {limits: {memory: 1Gi}}
startupProbe: {exec: {command: [rm, started]}, periodSeconds: 1, timeoutSeconds: 30, failureThreshold: 60}
livenessProbe: {exec: {command: [cat, alive]}, periodSeconds: 1, timeoutSeconds: 30, failureThreshold: 1}
lifecycle: {preStop: {exec: {command: [echo, got preStop]}}}
volumeMounts: [{name: tmp, mountPath: /tmp}]
"""


def test_a_container_is_confined_restarted_and_killed(cluster: Cluster, image: Image) -> None:
    """The container ignores SIGTERM, first after a failed liveness probe, and then after the Pod is deleted."""
    container = yaml.safe_load(CONTAINER) | {"image": image.name}
    spec = {"containers": [container], "volumes": [{"name": "tmp", "emptyDir": {}}], "terminationGracePeriodSeconds": 3}
    manifest = cluster.api.create(ref("v1", "Pod", "shell", "default") | {"spec": spec}).expect(201).body

    def ready(restarts: int) -> bool:
        (status,) = cluster.api.get(manifest).body["status"]["containerStatuses"]
        return status["ready"] and status["restartCount"] == restarts

    eventually(lambda: ready(0))
    (pod,) = cluster.kubelet.pods.values()
    (pod.folder / "volumes/tmp/alive").unlink()
    eventually(lambda: ready(1))
    cluster.api.delete(manifest).expect(200)
    eventually(lambda: not exists(cluster.api, manifest))

    log = cluster.kubelet.logs()
    assert "shell pid 1 user 65532 memory 1024 CapBnd: 0000000000000000" in log
    assert "Read-only file system" in log
    assert [line for line in log.splitlines() if line.startswith("got")] == ["got preStop", "got TERM"] * 2
    assert pod.exit_codes == [137, 137]
