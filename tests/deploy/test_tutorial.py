"""The Helm tutorial, the chart's notes and the guides work on a real control plane, with only the chart's permissions."""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.deploy.test_release import Pod, running
from tests.docs.console import Step, Terminal, sections
from tests.docs.pages import DOCS, ROOT, blocks
from tests.docs.test_recipes import follow_recipes
from tests.realserver.access import Access
from tests.support.api import Api, eventually, ref
from tests.support.embedded import beside
from tests.support.helm import Helm
from tests.support.timeouts import scaled

pytestmark = pytest.mark.soak

NAMESPACE = "copyhold-system"
INSTALL = f"helm install copyhold deploy/chart --namespace {NAMESPACE} --create-namespace"


@dataclass
class Reader:
    """A cluster administrator's terminal in a checkout, with an empty cluster."""

    access: Access
    terminal: Terminal
    stack: ExitStack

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

    def roll_out(self) -> None:
        """No kubelet runs here, so start the Deployment's container as a process, with the token of its ServiceAccount."""
        with Api(self.access.url, self.access.ca, self.access.token) as api:
            spec = api.get(ref("apps/v1", "Deployment", "copyhold", NAMESPACE)).expect(200).body["spec"]["template"]["spec"]
        [container] = spec["containers"]
        container["args"] = [word for word in container["args"] if not word.startswith("--admission")]
        local = ("--listen", "127.0.0.1:0", "--admission-url", "https://127.0.0.1:0", "--log-json")
        self.stack.enter_context(running(Pod(self.access, self.terminal.log, spec, *local, namespace=NAMESPACE))).told("running")
        # The delay that the tutorial mentions: the API server must notice the kind Tenant.
        eventually(lambda: self.output("kubectl create namespace probe --dry-run=server"), timeout=90)

    def save(self, page: str) -> None:
        """Save the files of a guide."""
        for block in blocks((DOCS / "guides" / page).read_text()):
            if block.title:
                self.terminal.run(block)


@pytest.fixture
def reader(realserver: Access, kubectl: Path, helm: Helm, tmp_path: Path) -> Iterator[Reader]:
    """A reader with a new control plane."""
    (tmp_path / "deploy").symlink_to(ROOT / "deploy")
    with beside(realserver) as server, ExitStack() as stack:
        environment = {
            "PATH": os.pathsep.join([str(kubectl.parent), str(helm.program.parent), "/usr/bin", "/bin"]),
            "HOME": str(tmp_path),
            "KUBECONFIG": str(server.access.kubeconfig(tmp_path / "administrator")),
        }
        yield Reader(server.access, Terminal(tmp_path, environment, tmp_path), stack)


def test_the_tutorial_works(reader: Reader) -> None:
    [steps] = sections((DOCS / "tutorials/helm-install.md").read_text(), whole=True)
    for step in steps:
        if isinstance(step, Step) and step.command.startswith("kubectl rollout status"):
            reader.roll_out()
        else:
            reader.terminal.run(step)


@pytest.mark.parametrize("values", ["", "--set defaultServiceAccount.create=false"], ids=["default", "no default ServiceAccount"])
@pytest.mark.sampled(2)
def test_the_commands_in_the_notes_work(reader: Reader, values: str) -> None:
    notes = reader.output(f"{INSTALL} {values}")
    reader.roll_out()
    [apply] = re.findall(r"^kubectl apply .*?^EOF$", notes, re.MULTILINE | re.DOTALL)
    reader.output(apply)
    _, wait, get, *delete = re.findall(r"^  (kubectl .*)", notes, re.MULTILINE)
    reader.output(wait)
    assert "pods: " in eventually(lambda: reader.output(f"{get} -o yaml"))
    reader.output("\n".join(delete))
    assert reader.output("kubectl get tenants,globaltenantresources,resourcequotas -A -o name") == ""


def test_recipes_work_with_only_the_permissions_from_copyhold_rbac(reader: Reader) -> None:
    reader.output(INSTALL)
    reader.roll_out()
    reader.terminal.environment["PATH"] += os.pathsep + str(Path(sys.executable).parent)
    follow_recipes(reader.terminal)


def test_the_roles_in_the_guides_are_sufficient(reader: Reader) -> None:
    """A restricted GitOps tool applies a Tenant, its namespace and a parent. It cannot name other ServiceAccounts."""
    reader.output(INSTALL)
    reader.roll_out()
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

    assert "impersonate" in reader.shell(f"{tool} {naming('platform', 'other')}").stderr
    assert "--allow-service-account" in reader.shell(f"kubectl {naming(NAMESPACE, 'copyhold')}").stderr
    reader.output(f"kubectl {naming(NAMESPACE, 'distributor')}")
