"""A tenant cannot make a protected object so large that the platform's next edit fails."""

import pytest

from tests.support.api import eventually, ref
from tests.support.stage import VERSION, group

pytestmark = pytest.mark.soak

POLICY = ref("networking.k8s.io/v1", "NetworkPolicy", "ingress")


def resources(ingress):
    return [group(POLICY | {"spec": {"podSelector": {}, "policyTypes": ["Ingress"], "ingress": ingress}})]


def test_the_platform_closes_a_policy_that_a_tenant_has_filled_with_finalizers(installation):
    api = installation.api
    installation.tenant("shop", "shop")
    editor = installation.user("eddie", "edit", "shop")
    parent = (
        api.create(ref(VERSION, "GlobalTenantResource", "network") | {"spec": {"resources": resources([{}])}}).expect(201).body
    )
    installation.ready(parent)
    target = ref("networking.k8s.io/v1", "NetworkPolicy", "ingress", "shop")

    def fill(count):
        return editor.merge_patch(target, {"metadata": {"finalizers": [f"example.com/{at:052}" for at in range(count)]}})

    eventually(lambda: fill(800).expect(200))
    assert "finalizers, ownerReferences and managedFields together within" in fill(10_000).expect(403).message
    long_prefix = {"metadata": {"generateName": "x" * 1_000_000}}  # an update of this kind does not validate it
    assert "together within" in editor.merge_patch(target, long_prefix).expect(403).message

    peers = [{"from": [{"ipBlock": {"cidr": f"10.0.{at}.0/24"}} for at in range(250)]}]
    api.merge_patch(parent, {"spec": {"resources": resources(peers)}}).expect(200)
    installation.ready(parent)
    assert api.get(target).expect(200).body["spec"]["ingress"] == peers
    fill(0).expect(200)
