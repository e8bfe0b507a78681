"""A real control plane with one node that runs Pods, and helpers that run commands against it."""

import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.deploy.image import ROOT
from tests.node.network import NODE_IP, node_network
from tests.node.node import Node, running_node
from tests.realserver.server import RealServer
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.checkouts import copyhold_in
from tests.support.helm import CHART, Helm
from tests.support.kubectl import SECONDS, Kubectl, Output

NAMESPACE = "copyhold-system"
DEPLOYMENT = ref("apps/v1", "Deployment", "copyhold", NAMESPACE)


@dataclass(frozen=True)
class Cluster:
    """Each command runs as the administrator, and must succeed."""

    server: RealServer
    api: Api
    node: Node
    client: Helm

    def helm(self, command: str, *words: str) -> str:
        """Run a command for the release `copyhold`."""
        return self.client.said(command, "copyhold", *words, "--namespace", NAMESPACE)

    def kubectl(self, command: str) -> str:
        """Run a kubectl command line."""
        output = self.run_kubectl(command)
        assert output.code == 0, str(output)
        return output.out

    def run_kubectl(self, command: str) -> Output:
        """Run a kubectl command line that may fail."""
        return Kubectl(self.server.access.kubectl, self.client.kubeconfig, self.client.folder).run(command)

    def copyhold(self, *words: str, source: Path = ROOT, code: int = 0) -> str:
        """Run `copyhold` from a checkout, expect this exit code, and return its output."""
        command = [*copyhold_in(source), *words, f"--kubeconfig={self.client.kubeconfig}"]
        done = subprocess.run(command, cwd=source, env={}, capture_output=True, text=True, timeout=SECONDS, check=False)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout

    def install(self, *values: str, chart: Path = CHART) -> None:
        """Install a chart with these `--set` values, in a namespace with the Pod Security level `restricted`."""
        namespace = ref("v1", "Namespace", NAMESPACE)
        namespace["metadata"]["labels"] = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.api.apply(namespace).expect(200, 201)
        self.helm("install", str(chart), *(f"--set={value}" for value in values))
        self.wait_for_rollout()

    def wait_for_rollout(self) -> None:
        """Wait until the old Pods have ended, and the new ones serve the webhooks. Fail at once if a container crashes."""

        def settled() -> bool:
            deployment = self.api.get(DEPLOYMENT).expect(200).body
            status, replicas = deployment["status"], deployment["spec"]["replicas"]
            assert status["observedGeneration"] == deployment["metadata"]["generation"]
            assert status["replicas"] == status["updatedReplicas"] == status["readyReplicas"] == replicas
            return sum(pod["status"]["phase"] == "Running" for pod in self.pods()) == replicas

        eventually(lambda: self.restarts() or settled(), timeout=60)
        assert not self.restarts(), "a container has failed: see the logs"
        service = self.api.get(ref("v1", "Service", "copyhold-admission", NAMESPACE)).expect(200).body
        eventually(lambda: _accepts(service["spec"]["clusterIP"], 443))
        # The API server can need 30 seconds to discover the `paramKind` of a policy, and refuses namespaces until then.
        eventually(lambda: self.api.create(ref("v1", "Namespace", "probe"), dryRun="All").expect(201), timeout=60)

    def pods(self, component: str = "manager") -> list[Manifest]:
        """The Pods of a component of the chart."""
        selector = f"app.kubernetes.io/component={component}"
        pods = self.api.list("v1", "Pod", NAMESPACE, labelSelector=selector).expect(200).body["items"]
        return [{"apiVersion": "v1", "kind": "Pod", **pod} for pod in pods]

    def restarts(self) -> int:
        """How often the kubelet has restarted the current Pods of the controller."""
        return sum(each["restartCount"] for pod in self.pods() for each in pod["status"].get("containerStatuses", ()))


def _accepts(address: str, port: int) -> bool:
    with socket.socket() as connection:
        connection.settimeout(1)
        return connection.connect_ex((address, port)) == 0


@contextmanager
def running_cluster(programs: Path, helm: Path, folder: Path) -> Iterator[Cluster]:
    """The calling thread is in the cluster's network namespace during the block."""
    apiserver = [
        "--bind-address=0.0.0.0",
        f"--advertise-address={NODE_IP}",
        "--endpoint-reconciler-type=master-count",
        "--enable-aggregator-routing=false",
        "--authorization-mode=Node",
        "--enable-admission-plugins=NodeRestriction",
        "--kubelet-preferred-address-types=InternalIP",
    ]
    controllers = ["--controllers=*", f"--flex-volume-plugin-dir={folder / 'volume-plugins'}"]
    with (
        node_network(),
        RealServer(programs, apiserver=apiserver, controller_manager=controllers, service_account_admission=True) as server,
        Api(server.access.url, server.access.ca, server.access.token) as api,
        running_node(server.access, api, folder / "node") as node,
    ):
        yield Cluster(server, api, node, Helm(helm, folder, server.access.kubeconfig(folder / "kubeconfig")))
