"""Which namespaces get their targets before the first full reconcile."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Group, Rollout, ScopeKind
from copyhold.apis.record import SHARED
from copyhold.apis.selector import Selector
from copyhold.policy.agenda.new_namespaces import new_namespaces
from tests.support.policy.tenancy import RESERVED, WORLD, intent

SOLAR = replace(intent(tenants=Selector.of({"plan": "gold"})), groups=(Group("all"),))
NOWHERE = Group("none", namespace_selector=Selector.of({"env": "test"}))


@pytest.mark.parametrize(
    ("parent", "recorded", "joined"),
    [
        pytest.param(SOLAR, {"solar-dev"}, {"solar-prod"}, id="one has joined"),
        pytest.param(SOLAR, {"solar-dev", "solar-prod"}, set(), id="none has joined"),
        pytest.param(SOLAR, {"solar-dev", SHARED}, {"solar-prod"}, id="a shared target"),
        pytest.param(SOLAR, {"solar-dev", "deleted", "solar-old"}, {"solar-prod"}, id="others are deleted or terminating"),
        pytest.param(SOLAR, {"solar-dev", "lunar-dev"}, set(), id="another has left"),
        pytest.param(replace(SOLAR, groups=(NOWHERE,)), set(), set(), id="no group serves it"),
        pytest.param(replace(SOLAR, rollout=Rollout(None, 1, 0.0, 60.0, 0)), {"solar-dev"}, set(), id="a rollout"),
        pytest.param(replace(intent(ScopeKind.TENANT), groups=SOLAR.groups), {"solar"}, set(), id="scope Tenant"),
    ],
)
def test_new_namespaces(parent, recorded, joined):
    assert new_namespaces(parent, WORLD, recorded, reserved=RESERVED) == joined
