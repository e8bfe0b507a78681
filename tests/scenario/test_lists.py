"""A list of objects in `targets` stands for its items, as it does for kubectl."""

import pytest

from tests.support.api import ref
from tests.support.stage import RBAC, Stage, config_map, group


@pytest.mark.essential
def test_the_items_of_lists_are_applied_and_pruned(stage: Stage) -> None:
    stage.manager(patience=0)
    maps = {"apiVersion": "v1", "kind": "ConfigMapList", "items": [{"metadata": {"name": "a", "namespace": stage.home}}]}
    role = ref(f"{RBAC}/v1", "Role", "b", stage.home)
    roles = {"apiVersion": f"{RBAC}/v1", "kind": "RoleList", "metadata": {"resourceVersion": ""}, "items": [role]}
    mixed = {"apiVersion": "v1", "kind": "List", "items": [config_map("c", {"n": "{{ 1 + 1 }}"}, stage.home)]}
    parent = stage.global_resource("lists", group(maps, roles, mixed), scope="None")
    stage.ready(parent)
    assert set(stage.items(parent)) == {f"ConfigMap {stage.home}/a", f"Role {stage.home}/b", f"ConfigMap {stage.home}/c"}
    assert stage.read(config_map("c", namespace=stage.home))["data"] == {"n": "2"}
    stage.edit(parent, resources=[group(maps, roles | {"items": []}, mixed)])
    stage.gone(role)
