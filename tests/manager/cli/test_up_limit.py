"""`copyhold up` has the limit on impersonation of an installation, although its controller is an administrator."""

import pytest

from tests.manager.cli.test_up import start as start
from tests.support.api import eventually, ref
from tests.support.stage import VERSION, config_map, group

pytestmark = pytest.mark.soak


@pytest.mark.parametrize(("flags", "refused"), [((), True), (("--may-impersonate=default/deployer",), False)])
def test_another_service_account_needs_the_flag(start, flags, refused):
    up = start(*flags)
    up.says("export KUBECONFIG")
    with up.api() as api:
        api.create(ref("v1", "ServiceAccount", "deployer", "default")).expect(201)
        for kind, field in (("TenantResource", "serviceAccount"), ("ResourcePermitTemplate", "impersonation")):
            spec = {field: {"name": "deployer"}, "resources": [group(config_map("a"))]}
            made = api.create(ref(VERSION, kind, "app", "default") | {"spec": spec}).expect(201).body
            status = eventually(lambda made=made: (found := api.get(made).body.get("status", {})).get("conditions") and found)
            assert ("restart `copyhold up` with --may-impersonate default/deployer" in str(status)) is refused, status
