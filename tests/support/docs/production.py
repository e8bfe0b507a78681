"""A cluster with the permissions and the flags of the chart's default values."""

from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from copyhold.apis.kind import kinds
from tests.deploy.conftest import helm as helm
from tests.docs.console import Terminal
from tests.realserver.access import Access
from tests.realserver.server import RealServer
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.deploy.release import Pod, running
from tests.support.docs.commands import environment as environment
from tests.support.helm import CHART, Helm
from tests.support.process import ROOT
from tests.support.rbac import allowed

NAMESPACE = "copyhold-system"


@contextmanager
def production_cluster(
    kubectl: Path, helm: Helm, folder: Path, own_values: Manifest | None = None, existing: Sequence[Manifest] = ()
) -> Iterator[Access]:
    """A new control plane with the release. Its controller runs as a process, with the ServiceAccount of the chart."""
    with RealServer(kubectl.parent) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        for manifest in existing:
            api.create(manifest).expect(201)
        helm = Helm(helm.program, folder, own.access.kubeconfig(folder / "administrator"))
        values = helm.given(own_values)
        helm.said("install", "copyhold", str(CHART), "--namespace", NAMESPACE, "--create-namespace", *values)
        with installed_controller(own.access, api, folder):
            user = f"system:serviceaccount:{NAMESPACE}:copyhold"
            assert not allowed(api, user, verb="impersonate", resource="serviceaccounts", namespace="default", name="default")
            yield own.access


@contextmanager
def installed_controller(access: Access, api: Api, folder: Path, source: Path = ROOT) -> Iterator[None]:
    """Run the installed Deployment as a process within the block, with the code of the checkout `source`."""
    eventually(lambda: [api.list(kind.api_version, kind.kind).expect(200) for kind in kinds() if kind.required])
    pod = api.get(ref("apps/v1", "Deployment", "copyhold", NAMESPACE)).expect(200).body["spec"]["template"]["spec"]
    # No Pod runs behind the Service.
    pod["containers"][0]["args"] = [word for word in pod["containers"][0]["args"] if not word.startswith("--admission")]
    outside = ("--listen", "127.0.0.1:0", "--admission-url", "https://127.0.0.1:0", "--log-json")
    with running(Pod(access, folder, pod, *outside, namespace=NAMESPACE, source=source)) as controller:
        controller.told("running")
        # A new API server refuses namespaces until it knows the kind of a policy's parameters.
        eventually(lambda: api.create(ref("v1", "Namespace", "probe"), dryRun="All").expect(201), timeout=90)
        yield
        assert controller.end() == 0, controller.text


@pytest.fixture
def production(kubectl: Path, helm: Helm, tmp_path: Path) -> Iterator[Access]:
    """A cluster of the test's own, with a chart that is installed without values."""
    with production_cluster(kubectl, helm, tmp_path) as access:
        yield access


def terminal_for(access: Access, environment: dict[str, str], folder: Path) -> closing[Terminal]:
    """An administrator's terminal. The kubeconfig is `~/.kube/config`, so a page cannot rely on `$KUBECONFIG`."""
    home = Path(environment["HOME"])
    (home / ".kube").mkdir()
    access.kubeconfig(home / ".kube/config")
    return closing(Terminal(folder, environment, home))
