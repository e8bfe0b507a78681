"""When the target of an item has left the scope."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Group, Query
from copyhold.policy.render.producers.departure import departures
from tests.support.build import record, want
from tests.support.policy.tenancy import RESERVED, WORLD, intent
from tests.support.stage import config_map


@pytest.mark.parametrize(
    ("home", "item", "stated", "left"),
    [
        pytest.param("", "Pod solar-dev/a", "other", False, id="the central target of an item"),
        pytest.param("", "", "free", False, id="an item may render it"),
        pytest.param("", "", "other", True, id="no item renders it"),
        pytest.param("solar-dev", "Pod solar-dev/a", "free", True, id="outside the tenant of a TenantResource"),
    ],
)
def test_only_the_items_of_a_global_parent_keep_a_target_in_an_unselected_namespace(home, item, stated, left):
    group = Group("", targets=(config_map("settings", namespace=stated),), for_each=Query("", "v1", "Pod", ""))
    has_left = departures(replace(intent(home=home), groups=(group,)), WORLD, RESERVED)
    assert has_left(record(want(namespace="free"), item=item)) is left
