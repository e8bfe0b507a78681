"""The basic life cycle of a GlobalTenantResource."""

import pytest

from tests.support.stage import Stage, config_map, group

pytestmark = pytest.mark.essential


def test_global_resource_creates_and_deletes_targets_in_all_selected_namespaces(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    first, second = stage.namespace("a", tenant), stage.namespace("b", tenant)
    stage.manager()
    parent = stage.global_resource(
        "hello",
        group(config_map("hello", {"where": "{{ namespace.metadata.name }}"})),
        tenantSelector={"matchLabels": {"plan": stage.mark}},
    )
    stage.ready(parent)
    for namespace in (first, second):
        assert stage.there(config_map("hello", namespace=namespace))["data"] == {"where": namespace}
    third = stage.namespace("c", tenant)
    assert stage.there(config_map("hello", namespace=third))["data"] == {"where": third}
    stage.delete(parent)
    for namespace in (first, second, third):
        stage.gone(config_map("hello", namespace=namespace))
