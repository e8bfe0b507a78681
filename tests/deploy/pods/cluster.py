"""A real control plane with one node that runs Pods, and helpers that run commands against it."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.deploy.image import ROOT
from tests.deploy.pods.kubelet import Kubelet
from tests.deploy.pods.network import node_network
from tests.deploy.pods.services import Services
from tests.realserver.server import RealServer
from tests.support.api import Api, eventually, ref
from tests.support.helm import CHART, Helm
from tests.support.kubectl import SECONDS, Kubectl

NAMESPACE = "copyhold-system"


@dataclass(frozen=True)
class Cluster:
    """Each command runs as the administrator, and must succeed."""

    server: RealServer
    api: Api
    kubelet: Kubelet
    services: Services
    client: Helm

    def helm(self, command: str, *words: str) -> str:
        """Run a command for the release `copyhold`."""
        return self.client.said(command, "copyhold", *words, "--namespace", NAMESPACE)

    def kubectl(self, command: str) -> None:
        """Run a kubectl command line."""
        output = Kubectl(self.server.access.kubectl, self.client.kubeconfig, self.client.folder).run(command)
        assert output.code == 0, str(output)

    def copyhold(self, *words: str) -> str:
        """Run `copyhold` from this checkout, and return its output."""
        command = [sys.executable, "-m", "manager.cli", *words, f"--kubeconfig={self.client.kubeconfig}"]
        done = subprocess.run(command, cwd=ROOT, env={}, capture_output=True, text=True, timeout=SECONDS, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def install(self, *values: str, chart: Path = CHART) -> None:
        """Install a chart with these `--set` values, in a namespace that enforces the Pod Security level `restricted`."""
        namespace = ref("v1", "Namespace", NAMESPACE)
        namespace["metadata"]["labels"] = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.api.apply(namespace).expect(200, 201)
        self.helm("install", str(chart), *(f"--set={value}" for value in values))
        self.wait_for_rollout()

    def wait_for_rollout(self) -> None:
        """Wait until the old Pods are deleted, and the Service routes to all new ones. Fail at once if a container crashes."""
        service = self.api.get(ref("v1", "Service", "copyhold-admission", NAMESPACE)).expect(200).body

        def settled() -> bool:
            deployment = self.api.get(ref("apps/v1", "Deployment", "copyhold", NAMESPACE)).expect(200).body
            status = deployment["status"]
            assert status["observedGeneration"] == deployment["metadata"]["generation"]
            assert status["replicas"] == status["updatedReplicas"] == status["readyReplicas"] == deployment["spec"]["replicas"]
            pods = self.api.list("v1", "Pod", NAMESPACE, labelSelector="app.kubernetes.io/component=manager").body["items"]
            assert not any("deletionTimestamp" in pod["metadata"] for pod in pods)
            return {pod["status"]["podIP"] for pod in pods} == dict(self.services.routes[service["spec"]["clusterIP"]]).keys()

        eventually(lambda: any(self.exit_codes()) or settled(), timeout=60)
        assert not any(self.exit_codes()), "a container has failed: see the Pod logs"

    def exit_codes(self) -> list[int]:
        """The exit codes of all containers that have ended."""
        return [code for pod in list(self.kubelet.pods.values()) for code in pod.exit_codes]


@contextmanager
def running_cluster(programs: Path, helm: Path, folder: Path) -> Iterator[Cluster]:
    """The calling thread is in the cluster's network namespace during the block."""
    server = RealServer(
        programs,
        apiserver=["--bind-address=0.0.0.0", "--enable-aggregator-routing=false"],
        controller_manager=["--controllers=deployment-controller,replicaset-controller,job-controller"],
        service_account_admission=True,
    )
    with node_network(), server, Api(server.access.url, server.access.ca, server.access.token) as api:
        kubelet, services = Kubelet(api, server.access.url.rpartition(":")[2], folder / "pods"), Services()
        with services.running(api), kubelet.running():
            yield Cluster(server, api, kubelet, services, Helm(helm, folder, server.access.kubeconfig(folder / "kubeconfig")))
