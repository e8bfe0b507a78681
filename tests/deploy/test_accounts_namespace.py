"""The chart and a file of its own create the namespace `copyhold-accounts`, and an uninstall keeps it."""

import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from copyhold.apis.meta import ACCOUNTS_LABEL, ACCOUNTS_NAMESPACE
from copyhold.policy.accounts_namespace import TENANT_LABELS, is_accounts_namespace, namespace_manifest
from tests.docs.pages import DOCS, ROOT, blocks
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.deploy.access import MANAGER, NAMESPACE, may
from tests.support.embedded import beside
from tests.support.helm import CHART, Helm, named
from tests.support.manifests import manifests_in
from tests.support.timeouts import scaled

ACCOUNTS = ref("v1", "Namespace", ACCOUNTS_NAMESPACE)
ACCOUNT = ref("v1", "ServiceAccount", "baseline", ACCOUNTS_NAMESPACE)
INSTALL_GUIDE = (DOCS / "guides/install.md").read_text()


@dataclass
class Site:
    """A server without Copyhold."""

    api: Api
    helm: Helm

    def install(self, release: str = "copyhold") -> subprocess.CompletedProcess[str]:
        """Install or upgrade a release. The CRDs would only make that slower."""
        place = ("--namespace", NAMESPACE, "--create-namespace", "--install")
        return self.helm.run("upgrade", release, str(CHART), *place, "--set=crds.install=false")

    def installed(self, release: str = "copyhold") -> None:
        """Run an installation that must succeed."""
        done = self.install(release)
        assert done.returncode == 0, done.stderr

    def uninstall(self, release: str = "copyhold") -> None:
        """No kubelet runs the hook here."""
        self.helm.said("uninstall", release, "--namespace", NAMESPACE, "--no-hooks")

    def assert_kept(self) -> None:
        """The namespace is the platform's, is not being deleted, and still has its ServiceAccount."""
        namespace = self.api.get(ACCOUNTS).expect(200).body
        assert is_accounts_namespace(namespace)
        assert namespace["status"]["phase"] == "Active"
        self.api.get(ACCOUNT).expect(200)


@pytest.fixture
def site(server: Access, helm: Helm, tmp_path: Path) -> Iterator[Site]:
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        yield Site(api, Helm(helm.program, tmp_path, own.access.kubeconfig(tmp_path / "administrator")))


def test_the_file_has_the_labels_of_the_installer_and_no_gitops_tool_deletes_it() -> None:
    manifest = yaml.safe_load((ROOT / "deploy/accounts-namespace.yaml").read_text())
    assert manifest["metadata"].pop("annotations") == {
        "argocd.argoproj.io/sync-options": "Delete=false,Prune=false",
        "helm.sh/resource-policy": "keep",
        "kustomize.toolkit.fluxcd.io/prune": "disabled",
    }
    assert manifest == namespace_manifest()


def test_the_guide_shows_the_default_limit() -> None:
    shown = [yaml.safe_load(block.text) for block in blocks(INSTALL_GUIDE) if block.text.startswith("# values.yaml")]
    assert {"impersonation": yaml.safe_load((CHART / "values.yaml").read_text())["impersonation"]} in shown


@pytest.mark.e2e
def test_the_release_cannot_be_in_the_accounts_namespace(helm: Helm) -> None:
    done = helm.run("template", "copyhold", str(CHART), "--namespace", ACCOUNTS_NAMESPACE)
    assert done.returncode != 0
    assert "no Pod can run in it: install the release in another namespace" in done.stderr


@pytest.mark.e2e
def test_a_fresh_release_creates_the_namespace_and_keeps_it(site: Site) -> None:
    api = site.api
    notes = site.helm.said("install", "copyhold", str(CHART), "-n", NAMESPACE, "--create-namespace")
    assert "copyhold-runner" in notes
    api.create(ACCOUNT).expect(201)
    for namespace, name in ((ACCOUNTS_NAMESPACE, "baseline"), ("shop", "copyhold-runner"), (NAMESPACE, "distributor")):
        eventually(lambda at=namespace, name=name: may(api, MANAGER, "impersonate", "serviceaccounts", namespace=at, name=name))
    assert not may(api, MANAGER, "impersonate", "serviceaccounts", namespace="shop", name="default")

    site.installed()
    upgraded = manifests_in(site.helm.said("get", "manifest", "copyhold", "--namespace", NAMESPACE))
    assert is_accounts_namespace(named(upgraded, "Namespace", ACCOUNTS_NAMESPACE))
    site.uninstall()
    site.assert_kept()


@pytest.mark.soak
@pytest.mark.parametrize("release", ["copyhold", "renamed"])
def test_a_later_release_accepts_the_namespace_of_an_earlier_one(site: Site, release: str) -> None:
    site.installed()
    site.api.create(ACCOUNT).expect(201)
    site.uninstall()
    site.installed(release)
    site.uninstall(release)
    site.assert_kept()


@pytest.mark.soak
def test_the_chart_accepts_the_namespace_of_copyhold_apply(site: Site) -> None:
    for manifest in (namespace_manifest(), ACCOUNT):
        site.api.create(manifest).expect(201)
    site.installed()
    site.installed()
    site.uninstall()
    site.assert_kept()


@pytest.mark.soak
def test_the_chart_refuses_the_namespace_of_a_team_until_it_is_deleted(site: Site) -> None:
    causes = {f"it has the label {label}": {ACCOUNTS_LABEL: "true", label: "solar"} for label in TENANT_LABELS}
    causes[f"it lacks the label {ACCOUNTS_LABEL}=true, so a team may have created it"] = {}
    site.api.create(ACCOUNTS | {"metadata": ACCOUNTS["metadata"] | {"finalizers": ["example.com/wait"]}}).expect(201)
    for cause, labels in causes.items():
        patch: Manifest = {"metadata": {"labels": dict.fromkeys((ACCOUNTS_LABEL, *TENANT_LABELS)) | labels}}
        before = site.api.merge_patch(ACCOUNTS, patch).expect(200).body
        assert f"because {cause}: move its contents and delete it" in site.install().stderr
        assert site.api.get(ACCOUNTS).expect(200).body == before

    site.api.delete(ACCOUNTS).expect(200, 202)
    assert "namespace copyhold-accounts is being deleted: wait" in site.install().stderr
    site.api.merge_patch(ACCOUNTS, {"metadata": {"finalizers": None}}).expect(200)
    eventually(lambda: site.api.get(ACCOUNTS).expect(404), timeout=60)
    site.installed()
    assert is_accounts_namespace(site.api.get(ACCOUNTS).expect(200).body)


@pytest.mark.soak
def test_the_kubectl_commands_of_the_guide_keep_the_namespace_until_its_bindings_are_deleted(site: Site, kubectl: Path) -> None:
    def run(script: str) -> None:
        environment = site.helm.environment | {"PATH": f"{kubectl.parent}:/usr/bin:/bin"}
        command = ["bash", "-ec", script]
        done = subprocess.run(
            command, cwd=ROOT, env=environment, capture_output=True, text=True, timeout=scaled(120), check=False
        )
        assert done.returncode == 0, done.stderr

    guide = (DOCS / "guides/uninstall.md").read_text()
    (uninstall,) = re.findall(r"^kubectl delete -k .*", guide, re.MULTILINE)
    (cleanup,) = (block.text for block in blocks(guide) if f"delete namespace {ACCOUNTS_NAMESPACE}" in block.text)
    run("kubectl apply -f deploy/accounts-namespace.yaml; kubectl apply -k deploy/manager")
    site.api.create(ACCOUNT).expect(201)
    labels = {"earlier": "app.kubernetes.io/managed-by=copyhold-rbac", "in-a-chart": "copyhold.dev/generated=true"}
    for name, label in labels.items():
        run(f"kubectl create clusterrolebinding {name} --clusterrole view --serviceaccount {ACCOUNTS_NAMESPACE}:baseline")
        run(f"kubectl label clusterrolebinding {name} {label}")

    run(uninstall)
    site.api.get(ref("v1", "Namespace", NAMESPACE)).expect(404)
    site.assert_kept()
    run(cleanup)
    for name in labels:
        site.api.get(ref("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", name)).expect(404)
    site.api.get(ACCOUNTS).expect(404)


@pytest.mark.soak
def test_the_role_of_the_guide_lets_a_platform_team_impersonate_only_its_service_account(site: Site) -> None:
    (block,) = (block for block in blocks(INSTALL_GUIDE) if block.title == "platform-team.yaml")
    for manifest in (namespace_manifest(), *manifests_in(block.text)):
        site.api.create(manifest).expect(201)

    def allowed(name: str) -> bool:
        asked = {"namespace": ACCOUNTS_NAMESPACE, "name": name}
        return may(site.api, "alice", "impersonate", "serviceaccounts", groups=("platform-team",), **asked)

    eventually(lambda: allowed("settings"))
    assert not allowed("emergency")
