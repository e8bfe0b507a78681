"""After an edit of the scope that fails, access stays only with the namespace and the Tenant that had it."""

from itertools import permutations

import pytest

from copyhold.policy.tenancy import tenancy
from tests.support.policy.tenancy import space, tenant
from tests.support.reconciling import BROKEN, DEV, PROD, Reconciling, binding

EDITS = [pair for pair in permutations(["Namespace", "AllNamespaces", "Tenant", "None"], 2) if pair[0] != "None"]
OF_UNITS = [pair for pair in EDITS if set(pair) != {"Namespace", "AllNamespaces"}]
FAILURES = pytest.mark.parametrize(
    ("faults", "spec"), [([BROKEN], {}), ([], {"dependsOn": [{"name": "missing"}]})], ids=["rendering", "blocked"]
)


def assign(scene, owners, *tenants):
    spaces = [space(name, of=owner) for name, owner in owners.items()]
    scene.configure(tenancy=tenancy(map(tenant, sorted({*owners.values(), *tenants} - {""})), spaces))


@FAILURES
@pytest.mark.parametrize("owner", ["wind", ""])
@pytest.mark.parametrize("other", [PROD, "solar"], ids=["plain", "a namespace has the name of the Tenant"])
@pytest.mark.parametrize(("before", "after"), OF_UNITS)
async def test_access_ends_in_a_namespace_that_leaves_its_tenant(before, after, other, owner, faults, spec):
    scene = Reconciling()
    target = binding("alice")
    target["metadata"]["namespace"] = DEV
    assign(scene, {DEV: "solar"})
    await scene.start(target, scope=before)
    assign(scene, {DEV: "solar", other: "solar"})
    scene.edit(target, *faults, scope=after, **spec)
    await scene.reconcile()
    assert scene.access() == {"alice"}

    assign(scene, {DEV: owner, other: "solar"})
    await scene.reconcile({"Tenant": "solar", "None": ""}.get(after, DEV))
    assert scene.access() == set()


@FAILURES
@pytest.mark.parametrize(("before", "after"), EDITS)
async def test_shared_access_ends_with_the_last_of_its_previous_units(before, after, faults, spec):
    scene = Reconciling()
    scene.reasons = lambda: Reconciling.reasons(scene, "")
    target = binding("alice", kind="ClusterRoleBinding")
    assign(scene, {DEV: "solar", "mill": "wind"})
    await scene.start(target, scope=before)
    scene.edit(target, *faults, scope=after, **spec)

    for owners in ({DEV: "solar", "mill": "wind"}, {"mill": "wind"}, {}):
        assign(scene, owners | {"dam": "water"})
        await scene.reconcile()
        assert scene.access("") == ({"alice"} if owners else set())
