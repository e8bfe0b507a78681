"""`copyhold run --platform openshift` lets the platform's controllers complete protected objects."""

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.support.api import eventually, ref
from tests.support.chart_values import values_flag
from tests.support.embedded import beside
from tests.support.policies import refused
from tests.support.process import place as places
from tests.support.stage import config_map, group

pytestmark = pytest.mark.soak

PROTECTION = "copyhold-protection"
ADDITION = {"metadata": {"annotations": {"openshift.io/sa.scc.uid-range": "1000/10"}}}


@pytest.fixture
def place(server, tmp_path):
    with beside(server) as running, places(running, tmp_path) as prepared:
        prepared.replica("--admission-url", "https://127.0.0.1:0", "--platform", "openshift").ready()
        yield prepared


def test_only_the_platforms_controllers_complete_a_namespace_or_service_account(place):
    tenant = place.tenant()
    space = place.namespace(tenant)
    targets = [ref("v1", "Namespace", "made"), ref("v1", "ServiceAccount", "robot", space)]
    for target in targets:
        target["metadata"]["labels"] = {"applied": "yes"}
    parent = place.parent(tenant, group(*targets, config_map("a")))
    eventually(lambda: [place.api.get(each).expect(200) for each in (*targets, config_map("a", namespace=space))])
    place.ready(parent)
    controller, other = (
        place.api.as_user(f"system:serviceaccount:{namespace}:controller", groups=["system:masters"])
        for namespace in ("openshift-infra", "openshift-infra-x")
    )
    eventually(lambda: refused(controller.merge_patch(config_map("a", namespace=space), ADDITION, dryRun="All"), PROTECTION))
    for target in targets:
        refused(other.merge_patch(target, ADDITION), PROTECTION)
        controller.merge_patch(target, ADDITION).expect(200)
        refused(controller.merge_patch(target, {"metadata": {"labels": {"applied": "no"}}}), PROTECTION)
        refused(controller.delete(target), PROTECTION)
    controller.merge_patch(targets[1], {"imagePullSecrets": [{"name": "registry"}]}).expect(200)


def test_plan_uses_the_published_preset_unless_it_gets_chart_values(place, tmp_path):
    place.api.create(ref("v1", "Namespace", "openshift-dns")).expect(201)
    eventually(lambda: place.api.get(config_map("copyhold-settings", namespace="copyhold-system")).expect(200))
    parent = ref("copyhold.dev/v1alpha1", "GlobalTenantResource", "all")
    parent["spec"] = {"scope": "AllNamespaces", "resources": [group(config_map("a"))]}
    words = ["plan", "-f", "-", "--kubeconfig", str(place.server.access.kubeconfig(tmp_path / "admin"))]
    assert "openshift-dns" not in CliRunner().invoke(main, words, input=str(parent)).output
    assert "openshift-dns" in CliRunner().invoke(main, [*words, values_flag(tmp_path, platform="none")], input=str(parent)).output
