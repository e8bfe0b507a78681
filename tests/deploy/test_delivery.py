"""kubectl, kustomize and Helm install, edit, revert and remove parents with their roles, in a default installation."""

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from copyhold.apis.meta import ACCOUNTS_NAMESPACE, PROTECTED
from copyhold.manager.cli.commands import main
from tests.helm4.assets import find as find_helm_4
from tests.scenario.removal.manifests import binding
from tests.support.api import Api, eventually, ref
from tests.support.deploy.release import NAMESPACE, Pod, running
from tests.support.embedded import beside
from tests.support.helm import CHART, Helm
from tests.support.printed_rbac import printed_rbac
from tests.support.required_programs import found
from tests.support.scenario.moves import ONCE, PASSWORD
from tests.support.servers import REAL
from tests.support.stage import RBAC, VERSION, config_map, group
from tests.support.timeouts import scaled

pytestmark = [pytest.mark.essential, pytest.mark.parametrize("server", [REAL], indirect=True)]

DENY = ref("networking.k8s.io/v1", "NetworkPolicy", "deny") | {"spec": {"podSelector": {}}}
TARGET_KINDS = (("v1", "Secret"), ("v1", "ConfigMap"), (DENY["apiVersion"], "NetworkPolicy"), (f"{RBAC}/v1", "RoleBinding"))
DELIVERED_KINDS = (
    *((VERSION, kind) for kind in ("GlobalTenantResource", "GlobalResourcePermitTemplate")),
    *((f"{RBAC}/v1", kind) for kind in ("ClusterRole", "ClusterRoleBinding")),
    ("v1", "ServiceAccount"),
)


@dataclass
class Site:
    """A cluster with the chart and its controller."""

    api: Api
    kubeconfig: Path

    def copyhold(self, line, code=0):
        result = CliRunner().invoke(main, [*line.split(), "--kubeconfig", str(self.kubeconfig)])
        assert result.exit_code == code, result.output
        return result.stdout


@pytest.fixture(scope="module")
def site(server, helm, tmp_path_factory):
    folder = tmp_path_factory.mktemp("delivery")
    with beside(server) as own, Api(own.access.url, own.access.ca, own.access.token) as api:
        kubeconfig = own.access.kubeconfig(folder / "administrator")
        Helm(helm.program, folder, kubeconfig).said("install", "copyhold", str(CHART), "-n", NAMESPACE, "--create-namespace")
        eventually(lambda: api.list(VERSION, "GlobalTenantResource").expect(200))
        pod = api.get(ref("apps/v1", "Deployment", "copyhold", NAMESPACE)).expect(200).body["spec"]["template"]["spec"]
        # No Pod runs behind the Service.
        pod["containers"][0]["args"] = [word for word in pod["containers"][0]["args"] if not word.startswith("--admission")]
        outside = ("--listen", "127.0.0.1:0", "--admission-url", "https://127.0.0.1:0", "--log-json")
        with running(Pod(own.access, folder, pod, *outside)) as controller:
            controller.told("running")
            yield Site(api, kubeconfig)


class Kubectl:
    """`kubectl apply` prunes nothing, and `kubectl delete` deletes the prune roles too."""

    def __init__(self, program, kubeconfig, folder):
        self.command, self.folder = (str(program), "--kubeconfig", str(kubeconfig)), folder
        self.source = ("-f", str(folder / "all.yaml"))

    def run(self, *words):
        done = subprocess.run([*self.command, *words], capture_output=True, text=True, timeout=scaled(30), check=False)
        assert done.returncode == 0, done.stderr

    def deliver(self, text):
        (self.folder / "all.yaml").write_text(text)
        self.run("apply", *self.source)

    def remove(self):
        self.run("delete", *self.source)


class Kustomize(Kubectl):
    def __init__(self, program, kubeconfig, folder):
        super().__init__(program, kubeconfig, folder)
        labels = [{"pairs": {"app.kubernetes.io/managed-by": "kustomize", "app.kubernetes.io/part-of": "platform"}}]
        (folder / "kustomization.yaml").write_text(yaml.safe_dump({"resources": ["all.yaml"], "labels": labels}))
        self.source = ("-k", str(folder))


class Chart:
    def __init__(self, helm, name, folder):
        self.helm, self.name, self.folder = helm, name, folder / "chart"
        for part in ("files", "templates"):
            (self.folder / part).mkdir(parents=True)
        (self.folder / "Chart.yaml").write_text(yaml.safe_dump({"apiVersion": "v2", "name": "parents", "version": "1.0.0"}))
        (self.folder / "templates/all.yaml").write_text('{{ .Files.Get "files/all.yaml" }}')

    def deliver(self, text):
        (self.folder / "files/all.yaml").write_text(text)
        self.helm.said("upgrade", "--install", self.name, str(self.folder), "-n", "default")

    def remove(self):
        self.helm.said("uninstall", self.name, "-n", "default", "--wait")


class Platform:
    """The manifests for one team's namespace: a copy, an offer, and a baseline with a generated password."""

    def __init__(self, site, team):
        self.site, self.api, self.team = site, site.api, team
        # A new API server refuses namespaces until it knows the kind of a policy's parameters.
        eventually(lambda: self.api.create(ref("v1", "Namespace", team)).expect(201), timeout=90)
        self.api.create(config_map(f"proxy-{team}", {"a": "1"}, "default")).expect(201)
        self.exported = site.copyhold(f"copy configmap/proxy-{team} -n default --to {team} --as proxy --export")
        self.exported += site.copyhold(f"permit offer view --name {team} -n {team} --to alice --approvers bob --export")

    def manifests(self, *targets):
        place = {"namespaceNames": {"include": [self.team]}}
        groups = [group(*targets, **place, policy={"protect": True}), group(PASSWORD, **place, policy=ONCE | {"protect": True})]
        spec = {"scope": "AllNamespaces", "serviceAccount": {"name": f"baseline-{self.team}"}, "resources": groups}
        baseline = ref(VERSION, "GlobalTenantResource", f"baseline-{self.team}") | {"spec": spec}
        return f"{self.exported}---\n{yaml.safe_dump_all([*printed_rbac(given=[baseline]).objects, baseline])}"

    def targets(self):
        lists = (self.api.list(*kind, self.team, labelSelector="copyhold.dev/managed") for kind in TARGET_KINDS)
        return {each["metadata"]["name"]: each for reply in lists for each in reply.expect(200).body["items"]}

    def has_nothing_delivered(self):
        items = (each for kind in DELIVERED_KINDS for each in self.api.list(*kind).expect(200).body["items"])
        elsewhere = (each["metadata"] for each in items if each["metadata"].get("namespace") in (None, ACCOUNTS_NAMESPACE))
        assert [each["name"] for each in elsewhere if self.team in each["name"]] == []
        return True

    def has(self, *names):
        """Wait until all parents are Ready with exactly these targets of the baseline, and return the password."""

        def check():
            targets = self.targets()
            assert set(targets) == {*names, "db", "proxy", f"offer-{self.team}-requesters", f"offer-{self.team}-reviewers"}
            parents = self.api.list(VERSION, "GlobalTenantResource").expect(200).body["items"]
            for parent in (each for each in parents if self.team in each["metadata"]["name"]):
                ready = parent["status"]["conditions"][0]
                assert (ready["status"], ready["observedGeneration"]) == ("True", parent["metadata"]["generation"]), ready
            assert PROTECTED in self.targets()["db"]["metadata"]["labels"]
            return targets["db"]["metadata"]["uid"], targets["db"]["data"]

        return eventually(check)

    def has_only_its_data(self):
        assert set(self.targets()) == {"db"}
        assert PROTECTED not in self.targets()["db"]["metadata"]["labels"]
        findings = json.loads(self.site.copyhold(f"status -n {self.team} -o json", code=3))["findings"]
        assert [(each["reason"], each["detail"]) for each in findings] == [("TargetsLeftBehind", f"Secret {self.team}/db")]
        return findings[0]["command"]


@pytest.mark.parametrize("name", ["kubectl", "kustomize", "helm3", pytest.param("helm4", marks=pytest.mark.soak)])
def test_each_step_finishes_and_each_revert_restores_the_password(site, name, kubectl, helm, tmp_path, pytestconfig):
    if name.startswith("helm"):
        program = helm.program if name == "helm3" else found(pytestconfig, find_helm_4)
        tool = Chart(Helm(program, tmp_path, site.kubeconfig), name, tmp_path)
    else:
        tool = (Kubectl if name == "kubectl" else Kustomize)(kubectl, site.kubeconfig, tmp_path)
    platform = Platform(site, f"team-{name}")
    editors = binding("alice", name="editors", role="edit")
    first, whole, narrowed = platform.manifests(editors), platform.manifests(editors, DENY), platform.manifests(DENY)

    tool.deliver(first)
    password = platform.has("editors")
    for text, names in ((whole, ("editors", "deny")), (narrowed, ("deny",)), (whole, ("editors", "deny"))):
        tool.deliver(text)
        assert platform.has(*names) == password

    tool.remove()
    platform.has_only_its_data()
    tool.deliver(whole)
    assert platform.has("editors", "deny") == password

    tool.remove()
    command = platform.has_only_its_data()
    eventually(platform.has_nothing_delivered, timeout=40)
    site.copyhold(f"{command.removeprefix('copyhold ')} --yes")
    assert platform.targets() == {}
