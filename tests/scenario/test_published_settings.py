"""`copyhold run` has its shipped permissions, and users with the shipped roles plan without repeating its flags."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from copyhold.apis import capsule
from copyhold.manager.cli.commands import main
from tests.realserver.access import Access
from tests.support.api import Manifest, eventually, ref
from tests.support.capsule import TENANT_CRD, membership
from tests.support.chart_values import values_flag
from tests.support.controller_rbac import FAMILIES, NAMESPACE
from tests.support.embedded import beside
from tests.support.manifests import manifests_in
from tests.support.process import ROOT, Place
from tests.support.process import place as control_plane
from tests.support.rbac import bind, in_force
from tests.support.stage import RBAC

pytestmark = pytest.mark.e2e

SETTINGS = ref("v1", "ConfigMap", "copyhold-settings", NAMESPACE)
USERS = {
    "administrator": ("cluster-admin",),
    "platform": ("copyhold-platform", "copyhold-auditor", "view"),
    "capsule-platform": ("copyhold-platform", "copyhold-auditor", "view", "copyhold-capsule-tenants"),
}
TUTORIAL = (ROOT / "docs/tutorials/helm-install.md").read_text()
FILES = dict(re.findall(r'```yaml title="(.+?)"\n(.*?)```', TUTORIAL, re.DOTALL))
(QUOTA,) = manifests_in(FILES["quota.yaml"])


@pytest.fixture(scope="module")
def installation(server: Access, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Place]:
    """A cluster in which `solar-dev` belongs to a Tenant of Copyhold, and `wind-dev` to one of Capsule."""
    with beside(server) as own, control_plane(own, tmp_path_factory.mktemp("settings")) as place:
        api = place.api
        roles = manifests_in((FAMILIES / "capsule/role-manager.yaml").read_text())
        for manifest in (TENANT_CRD, *roles, *manifests_in(FILES["tenant.yaml"])):
            api.create(manifest).expect(201)
        in_force(api, *roles)
        wind = eventually(lambda: api.create(ref(capsule.API_VERSION, "Tenant", "wind")).expect(201)).body
        api.create(ref("v1", "Namespace", "wind-dev") | {"metadata": {"name": "wind-dev", **membership(wind)}}).expect(201)
        for user, names in USERS.items():
            api.create(ref("v1", "ServiceAccount", user, place.home)).expect(201)
            for name in names:
                bind(api, _binding(name, user, place.home))
        yield place


def _binding(role: str, user: str, namespace: str) -> Manifest:
    return ref(f"{RBAC}/v1", "ClusterRoleBinding", f"{user}-{role}") | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [{"kind": "ServiceAccount", "name": user, "namespace": namespace}],
    }


def start(place: Place, tenants: str) -> None:
    """Replace the controller, and wait for its settings."""
    place.end()
    place.replica(f"--default-service-account={NAMESPACE}/distributor", f"--tenants={tenants}").ready()
    eventually(lambda: json.loads(place.api.get(SETTINGS).expect(200).body["data"]["all"])["tenants"] == tenants)


def call(place: Place, user: str, *words: str) -> Result:
    """Run a command with the tutorial's quota on standard input."""
    kubeconfig = place.kubeconfig(token=place.server.access.account_token(place.home, user))
    return CliRunner().invoke(main, [*words, "--kubeconfig", str(kubeconfig)], input=FILES["quota.yaml"])


def apply_quota(place: Place, namespace: str) -> None:
    place.api.apply(QUOTA).expect(200, 201)
    eventually(lambda: place.api.get(ref("v1", "ResourceQuota", "default-quota", namespace)).expect(200))
    place.ready(QUOTA)


@pytest.fixture
def cluster(installation: Place) -> Iterator[Place]:
    yield installation
    installation.api.delete(QUOTA).expect(200, 404)
    installation.gone(QUOTA)


@pytest.mark.soak
def test_plan_of_the_tutorials_quota_uses_the_default_service_account(cluster: Place) -> None:
    start(cluster, "copyhold")
    for user in ("administrator", "platform"):
        planned = call(cluster, user, "plan", "-f", "-")
        assert (planned.exit_code, "solar-dev/default-quota" in planned.stdout) == (2, True), f"{user}: {planned.output}"
        assert "--default-service-account" not in planned.output
        assert f"{NAMESPACE}/distributor" in planned.stdout
    apply_quota(cluster, "solar-dev")


@pytest.mark.soak
def test_plan_uses_capsules_tenants_if_the_controller_does(cluster: Place, tmp_path: Path) -> None:
    start(cluster, "capsule")
    apply_quota(cluster, "wind-dev")
    overridden = call(cluster, "administrator", "plan", values_flag(tmp_path, tenants="copyhold"))
    assert (overridden.exit_code, "wind-dev/default-quota" in overridden.stdout) == (2, True), overridden.output
    for user in ("administrator", "capsule-platform"):
        planned = call(cluster, user, "plan")
        assert planned.exit_code == 0, f"{user}: {planned.output}"
    partial = call(cluster, "platform", "plan")
    assert (partial.exit_code, capsule.GROUP in partial.output) == (1, True), partial.output


@pytest.mark.soak
def test_the_settings_are_deleted_with_the_installation(server: Access, tmp_path_factory: pytest.TempPathFactory) -> None:
    with beside(server) as own, control_plane(own, tmp_path_factory.mktemp("removal")) as place:
        start(place, "copyhold")
        place.api.delete(ref(f"{RBAC}/v1", "ClusterRoleBinding", "copyhold-settings")).expect(200)
        eventually(lambda: place.api.get(SETTINGS).expect(404), timeout=60)
