"""The Helm tutorial, the chart's notes and the guides work on a real node."""

import os
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.docs.console import Step, Terminal, sections
from tests.docs.pages import DOCS, ROOT, blocks
from tests.node.cluster import NAMESPACE, Cluster
from tests.node.images import Image
from tests.support.api import eventually
from tests.support.docs.recipes import follow_recipes
from tests.support.timeouts import scaled

pytestmark = pytest.mark.soak

INSTALL = f"helm install copyhold deploy/chart -n {NAMESPACE} --create-namespace"


@dataclass
class Reader:
    """A cluster administrator's terminal in a checkout, with an empty cluster."""

    cluster: Cluster
    terminal: Terminal

    def shell(self, command: str) -> subprocess.CompletedProcess[str]:
        """Run a script, and stop at its first error."""
        place, environment = self.terminal.folder, self.terminal.environment
        return subprocess.run(
            ["bash", "-ec", command], cwd=place, env=environment, capture_output=True, text=True, timeout=scaled(120), check=False
        )

    def output(self, command: str) -> str:
        """The output of a script that must succeed."""
        done = self.shell(command)
        assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
        return done.stdout

    def save(self, page: str) -> None:
        """Save the files of a guide."""
        for block in blocks((DOCS / "guides" / page).read_text()):
            if block.title:
                self.terminal.run(block)


@pytest.fixture
def reader(cluster: Cluster, tmp_path: Path) -> Reader:
    """A reader with a new cluster."""
    (tmp_path / "deploy").symlink_to(ROOT / "deploy")
    environment = {
        "PATH": os.pathsep.join([str(cluster.server.access.programs), str(cluster.client.program.parent), "/usr/bin", "/bin"]),
        "PYTHONPATH": str(ROOT),
        "HOME": str(tmp_path),
        "KUBECONFIG": str(cluster.client.kubeconfig),
    }
    return Reader(cluster, Terminal(tmp_path, environment, tmp_path))


def test_the_tutorial_works(reader: Reader, image: Image) -> None:
    reader.cluster.node.tag(image, f"localhost/registry/{image.name}")
    page = (DOCS / "tutorials/helm-install.md").read_text().replace("REGISTRY", "localhost/registry")
    [steps] = sections(page, whole=True)
    for step in steps:
        reader.terminal.run(step)
        if isinstance(step, Step) and step.command.startswith("kubectl rollout status"):
            reader.cluster.wait_for_rollout()  # the delay that the tutorial mentions


@pytest.mark.parametrize("values", ["", "--set defaultServiceAccount.create=false"], ids=["default", "no default ServiceAccount"])
@pytest.mark.sampled(2)
def test_the_commands_in_the_notes_work(reader: Reader, values: str) -> None:
    notes = reader.output(f"{INSTALL} {values}")
    reader.cluster.wait_for_rollout()
    [apply] = re.findall(r"^kubectl apply .*?^EOF$", notes, re.MULTILINE | re.DOTALL)
    reader.output(apply)
    _, wait, get, *delete = re.findall(r"^  (kubectl .*)", notes, re.MULTILINE)
    reader.output(wait)
    assert "pods: " in eventually(lambda: reader.output(f"{get} -o yaml"))
    reader.output("\n".join(delete))
    assert reader.output("kubectl get tenants,globaltenantresources,resourcequotas -A -o name") == ""


def test_recipes_work_with_only_the_permissions_from_copyhold_rbac(reader: Reader) -> None:
    reader.output(INSTALL)
    reader.cluster.wait_for_rollout()
    reader.terminal.environment["PATH"] += os.pathsep + str(Path(sys.executable).parent)
    follow_recipes(reader.terminal)


def test_the_roles_in_the_guides_are_sufficient(reader: Reader) -> None:
    """A restricted GitOps tool applies a Tenant, its namespace and a parent. It cannot name other ServiceAccounts."""
    reader.output(INSTALL)
    reader.cluster.wait_for_rollout()
    reader.save("install.md")
    reader.save("gitops.md")
    tenant = next(block for block in blocks((DOCS / "tutorials/helm-install.md").read_text()) if block.title == "tenant.yaml")
    reader.terminal.run(tenant)
    tool = "kubectl --as system:serviceaccount:flux-system:tenants"
    settings = reader.terminal.folder / "settings.yaml"
    prerequisites, _, parent = settings.read_text().rpartition("---\n")
    settings.write_text(prerequisites)
    settings.with_name("parent.yaml").write_text(parent)
    reader.output("kubectl apply -f settings.yaml -f gitops-rbac.yaml")
    eventually(lambda: reader.output(f"{tool} apply --server-side -f tenant.yaml -f parent.yaml"))
    assert eventually(lambda: reader.output("kubectl get cm settings -n solar-dev -o jsonpath={.data.region}")) == "eu-west"

    def naming(namespace: str, name: str) -> str:
        patch = f'{{"spec":{{"serviceAccount":{{"namespace":"{namespace}","name":"{name}"}}}}}}'
        return f"patch gtr settings --type merge --dry-run=server -p '{patch}'"

    assert "impersonate" in reader.shell(f"{tool} {naming('copyhold-accounts', 'other')}").stderr
    assert "--allow-service-account" in reader.shell(f"kubectl {naming(NAMESPACE, 'copyhold')}").stderr
    reader.output(f"kubectl {naming(NAMESPACE, 'distributor')}")
