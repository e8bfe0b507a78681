"""A controller loads no code of an API group that is disabled."""

import re

import pytest

from copyhold.apis.meta import RBAC
from tests.support.api import eventually, ref
from tests.support.process import Place
from tests.support.stage import VERSION, config_map, group


@pytest.mark.soak
def test_a_controller_without_template_operators_api_groups_imports_none_of_their_code(place: Place) -> None:
    place.end()
    replica = place.replica("--single-replica", PYTHONVERBOSE="1")
    space = place.namespace(place.tenant())
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"}
    account = {"kind": "ServiceAccount", "name": "runner", "namespace": space}
    place.api.create(ref("v1", "ServiceAccount", "runner", space)).expect(201)
    place.api.create(ref(f"{RBAC}/v1", "RoleBinding", "runner", space) | {"roleRef": role, "subjects": [account]}).expect(201)
    spec = {"serviceAccount": {"name": "runner"}, "resources": [group(config_map("settings", {"a": "1"}))]}
    parent = place.api.create(ref(VERSION, "TenantResource", "settings", space) | {"spec": spec}).expect(201).body
    eventually(lambda: len(place.targets(parent)) == 1, timeout=60)
    place.ready(parent)
    place.remove(parent)
    place.end()

    imported = set(re.findall(r"^import '([\w.]+)'", replica.text(), re.MULTILINE))
    assert "copyhold.manager.reconcile.reconciler" in imported
    assert {name for name in imported if "stakater" in name} == set()
