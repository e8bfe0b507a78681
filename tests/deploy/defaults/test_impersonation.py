"""The controller may impersonate only the ServiceAccounts in `copyhold-accounts`, and `copyhold-runner`."""

import pytest

from tests.support.api import ref
from tests.support.deploy.access import MANAGER, RBAC, may
from tests.support.stage import VERSION, config_map, group

pytestmark = pytest.mark.soak


@pytest.mark.parametrize(("name", "reason"), [("copyhold-runner", "Succeeded"), ("deployer", "ImpersonationFailed")])
def test_a_tenant_resource_must_name_the_runner(installation, name, reason):
    installation.tenant(name, name)
    installation.kubectl(f"create serviceaccount {name} -n {name}")
    installation.kubectl(f"create rolebinding runner -n {name} --clusterrole edit --serviceaccount {name}:{name}")
    spec = {"serviceAccount": {"name": name}, "resources": [group(config_map("a"))]}
    parent = installation.api.create(ref(VERSION, "TenantResource", "app", name) | {"spec": spec}).expect(201).body
    installation.ready(parent, reason)
    assert installation.exists(config_map("a", namespace=name)) is (reason == "Succeeded")


def test_the_controller_cannot_bind_a_role_or_change_an_unmanaged_object(installation):
    api = installation.api
    assert not may(api, MANAGER, "bind", f"clusterroles.{RBAC}")
    unmanaged = api.create(config_map("unmanaged", namespace="default")).expect(201).body
    assert "copyhold-controller-targets" in api.as_user(MANAGER).merge_patch(unmanaged, {"data": {"a": "b"}}).expect(403).message
