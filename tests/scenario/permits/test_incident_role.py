"""An option of `copyhold-incident` reaches an active permit, which records it. The test changes a shipped role."""

import pytest

from tests.scenario.permits.actions import clerk, given
from tests.support.api import eventually, ref
from tests.support.permits import role_binding, serve_webhook
from tests.support.rbac import allowed, in_force
from tests.support.stage import RBAC, group

pytestmark = pytest.mark.soak

OPTIONS = {
    "metrics": {"verb": "list", "group": "metrics.k8s.io", "resource": "pods"},
    "events": {"verb": "list", "group": "events.k8s.io", "resource": "events"},
    "debug": {"verb": "patch", "resource": "pods", "subresource": "ephemeralcontainers"},
}


@pytest.fixture
def stage(private_stage):
    return private_stage


@pytest.fixture
def webhook(stage):
    with serve_webhook(stage.access) as made:
        yield made


def test_an_option_widens_an_active_permit_until_its_end(permits):
    def enabled():
        return [name for name, request in OPTIONS.items() if allowed(stage.api, permits.alice, namespace=permits.home, **request)]

    stage = permits.stage
    stage.manager(permits=True)
    permits.bound("probe", "copyhold-incident")
    runner = clerk(
        permits,
        {"apiGroups": [RBAC], "resources": ["rolebindings"], "verbs": ["get", "create", "patch", "delete"]},
        {"apiGroups": [RBAC], "resources": ["clusterroles"], "verbs": ["bind"], "resourceNames": ["copyhold-incident"]},
    )
    binding = role_binding("incident", permits.home, "copyhold-incident", permits.alice)
    permit = given(permits, permits.template("incident", group(binding), impersonation={"name": runner.name}, maxDuration="1h"))
    in_force(stage.api, binding)
    assert not enabled()

    label = {"metadata": {"labels": {"rbac.copyhold.dev/aggregate-to-incident": "true"}}}
    for name in OPTIONS:
        stage.api.merge_patch(ref(f"{RBAC}/v1", "ClusterRole", f"copyhold-incident-{name}"), label).expect(200)
    eventually(lambda: enabled() == list(OPTIONS))
    widened = stage.becomes(permit, lambda live: len(live["status"]["active"].get("addedGrants", ())) == len(OPTIONS))
    assert widened["status"]["transitions"][-1]["reason"] == "GrantsWidened"

    permits.patch(permit, phase="Expired").expect(200)
    eventually(lambda: not enabled())
