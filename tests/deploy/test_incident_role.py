"""The upgrade turns `copyhold-incident` into an aggregated role with the same UID and rules."""

import subprocess
from pathlib import Path

import pytest

from tests.compatibility.recordings import files_in
from tests.helm.assets import find
from tests.support.api import Api, eventually, ref
from tests.support.embedded import beside
from tests.support.helm import CHART, Helm
from tests.support.required_programs import found
from tests.support.timeouts import scaled

pytestmark = pytest.mark.soak

RELEASE = Path(__file__).parents[1] / "compatibility/releases/0.4.0/deploy.tar.xz"
ROLE = ref("rbac.authorization.k8s.io/v1", "ClusterRole", "copyhold-incident")
LABEL = "rbac.copyhold.dev/aggregate-to-incident"


@pytest.mark.parametrize("tool", ["helm", "client-side", "server-side"])
def test_only_an_option_widens_the_role(realserver, pytestconfig, tmp_path, tool):
    for name, content in files_in(RELEASE).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(content)
    old, new = tmp_path / "deploy", CHART.parent

    def kubectl(*words):
        command = [server.access.kubectl, f"--kubeconfig={config}", f"--cache-dir={tmp_path / 'cache'}", *words]
        done = subprocess.run(command, capture_output=True, text=True, timeout=scaled(120), check=False)
        assert done.returncode == 0, done.stderr

    def helm(*words):
        Helm(found(pytestconfig, find), tmp_path, config).said(*words, "--namespace=tools")

    def apply(folder, *values):
        if tool == "helm":
            options = ("--install", "--create-namespace", "--reuse-values", "--set=crds.install=false")
            helm("upgrade", "platform", str(folder / "chart"), *options, *values)
        else:
            kubectl("apply", "-f", new / "accounts-namespace.yaml")
            kubectl("apply", f"--server-side={tool == 'server-side'}", "-k", folder / "manager")

    def set_debug(*, enabled):
        if tool == "helm":
            apply(new, "--set-json=permits.incidentOptions=" + ('["debug"]' if enabled else "[]"))
        else:
            kubectl("label", "clusterrole", "copyhold-incident-debug", LABEL + ("=true" if enabled else "-"))
            apply(new)

    def rules():
        return api.get(ROLE).expect(200).body.get("rules") or []

    with beside(realserver) as server, Api(server.access.url, server.access.ca, server.access.token) as api:
        config = server.access.kubeconfig(tmp_path / "administrator")
        apply(old)
        before = api.get(ROLE).expect(200).body
        apply(new)
        eventually(lambda: rules() == before["rules"])
        assert api.get(ROLE).body["metadata"]["uid"] == before["metadata"]["uid"]

        set_debug(enabled=True)
        added = eventually(lambda: [rule["resources"] for rule in rules() if rule not in before["rules"]])
        assert added == [["pods/ephemeralcontainers"]]
        set_debug(enabled=False)
        eventually(lambda: rules() == before["rules"])

        if tool == "helm":
            helm("rollback", "platform", "1")
        else:
            apply(old)
        assert "aggregationRule" not in api.get(ROLE).body
        assert rules() == before["rules"]
