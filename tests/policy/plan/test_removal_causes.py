"""The changes that withdraw a target."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Group, GroupRef, Intent, Query, Scope, ScopeKind
from copyhold.apis.record import SHARED
from copyhold.apis.selector import Selector
from copyhold.policy.render.producers.withdrawal_causes import Trigger, causes
from copyhold.policy.ssa.lineage import Lineage
from copyhold.policy.tenancy import Tenancy, TenantSource
from tests.support.build import want

CAPSULE = Tenancy({}, {}, {"solar-dev": "solar"}, source=TenantSource.CAPSULE)
EVERYWHERE = Scope(ScopeKind.ALL_NAMESPACES)
PLAIN = Group("a")
SELECTING = Group("b", namespace_selector=Selector.of({"a": "1"}))
QUERY = Query("apps", "v1", "Service")
LEAVES = "leaves Tenant solar, which selects `capsule.clastix.io/tenant=solar`"

CASES = {
    "a TenantResource with Capsule": (
        Scope(ScopeKind.NAMESPACE, home="home"),
        [PLAIN],
        {},
        [f"namespace solar-dev {LEAVES}", f"the parent's namespace home {LEAVES}"],
    ),
    "another group has no selector": (EVERYWHERE, [SELECTING, PLAIN], {}, []),
    "several namespaces": (
        EVERYWHERE,
        [SELECTING],
        {"unit": SHARED},
        ["the last namespace that it is rendered for is no longer selected"],
    ),
    "several items": (EVERYWHERE, [Group("a", for_each=QUERY)], {"item": "*"}, ["the last of its items is deleted"]),
    "items and the spec": (EVERYWHERE, [Group("a", for_each=QUERY), PLAIN], {"item": "*+"}, []),
    "an unused context": (EVERYWHERE, [Group("a", context=(QUERY,))], {}, []),
    "a context": (
        EVERYWHERE,
        [Group("a", context=(QUERY,))],
        {"lineage": Lineage(frozenset("q"))},
        ["it is no longer rendered after a change in spec.resources[0].context: apps (Service)"],
    ),
}


@pytest.mark.parametrize(("scope", "groups", "fields", "expected"), CASES.values(), ids=CASES)
def test_causes_follow_from_the_scope_and_the_groups(scope, groups, fields, expected):
    desired = replace(want(), groups=tuple(GroupRef(f"spec.resources[{at}]") for at in range(len(groups))), **fields)
    edit, *others = causes(Intent(tuple(groups), scope), desired, CAPSULE, frozen=False)
    assert (edit.trigger, [cause.text for cause in others]) == (Trigger.EDIT, expected)


def test_no_edit_withdraws_a_frozen_target():
    desired = replace(want(), groups=(GroupRef("spec.resources[0]"),))
    assert causes(Intent((PLAIN,), EVERYWHERE), desired, CAPSULE, frozen=True) == []
