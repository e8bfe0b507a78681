"""A target stays if it is wanted according to the namespaces and Tenants in the API server."""

from dataclasses import replace

import pytest

from copyhold.apis.record import SHARED
from copyhold.manager.reconcile.prune.consistent_reads import confirm_removals
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.policy.tenancy import tenancy
from tests.support.build import ME, parent, want
from tests.support.policy.tenancy import WORLD, space, tenant
from tests.support.pruning import BINDING, MAP, NOW, TERMINATING
from tests.support.removals import BROKEN, DATABASE, RemovalScene

CLUSTER_ROLE = want("viewer", kind="ClusterRole", namespace="", api="rbac.authorization.k8s.io/v1")
DEV = space("solar-dev", of="solar")
RELABELLED = space("solar-dev", of="solar", labels={"stage": "preview"})
SOLAR = tenant("solar")
GOLD = tenant("solar", labels={"plan": "gold"})
CENTRAL = {"item": "Secret sources/token", "unit": "solar-prod"}


@pytest.fixture
def scene(monkeypatch):
    return RemovalScene(monkeypatch)


def world(dev=DEV, solar=SOLAR):
    return tenancy([solar, tenant("lunar")], [dev, space("solar-prod", of="solar"), space("lunar-dev", of="lunar")])


async def confirm(scene, owner, plan, planned=WORLD, current=WORLD):
    """The targets that stay, and for each consistent read its namespaces and whether it has all Tenants."""
    reads = []

    async def refresh(namespaces, *, all_tenants):
        reads.append((namespaces, all_tenants))
        return replace(scene.plan_ctx, tenancy=current)

    plan_ctx, kept = await confirm_removals(replace(scene.plan_ctx, tenancy=planned, refresh=refresh), owner, plan, planned, NOW)
    assert plan_ctx.tenancy is current
    return kept, reads


@pytest.mark.parametrize(
    ("scope", "target", "recorded", "namespaces", "all_tenants"),
    [
        pytest.param("Namespace", MAP, {}, {"solar-dev"}, False, id="configuration"),
        pytest.param("Namespace", DATABASE, {}, {"solar-dev"}, True, id="data"),
        pytest.param("Namespace", want(namespace="free", unit="free"), {}, {"free"}, True, id="left the scope"),
        pytest.param("Namespace", CLUSTER_ROLE, {}, None, False, id="cluster-scoped"),
        pytest.param("Namespace", MAP, {"unit": SHARED}, None, False, id="shared"),
        pytest.param("Namespace", MAP, CENTRAL, {"solar-dev", "solar-prod", "sources"}, False, id="remote item"),
        pytest.param("Namespace", DATABASE, CENTRAL, None, True, id="data of a remote item"),
        pytest.param("Namespace", DATABASE, {"item": "Secret solar-dev/token"}, {"solar-dev"}, True, id="data of a local item"),
        pytest.param("Tenant", CLUSTER_ROLE, {"unit": "solar"}, set(), True, id="tenant"),
        pytest.param("Tenant", MAP, CENTRAL | {"unit": "solar"}, {"solar-dev", "sources"}, True, id="item of a tenant"),
    ],
)
async def test_the_namespaces_and_tenants_on_which_a_removal_depends_are_read(
    scene, scope, target, recorded, namespaces, all_tenants
):
    kept, reads = await confirm(scene, parent(spec={"scope": scope}), scene.removal(target, **recorded))
    assert reads == [(namespaces, all_tenants)]
    assert (kept, scene.rendered_units) == (set(), [])


@pytest.mark.parametrize("owner", [parent(**TERMINATING), parent(spec={"scope": "None"})])
@pytest.mark.parametrize(("target", "reads"), [(MAP, []), (DATABASE, [({"solar-dev"}, True)])])
async def test_a_parent_that_selects_no_namespace_reads_the_tenancy_only_for_data(scene, owner, target, reads):
    assert await confirm(scene, owner, scene.removal(target)) == (set(), reads)


async def test_a_target_stays_if_its_namespace_has_returned_to_the_scope(scene):
    plan = scene.removal(MAP, want(namespace="free", unit="free"))
    kept, _ = await confirm(scene, parent(), plan, world(space("solar-dev")), world())
    assert (kept, scene.rendered_units) == ({MAP.key}, [])


@pytest.mark.parametrize(
    ("scope", "unit", "current"),
    [
        pytest.param("Namespace", "solar-dev", world(RELABELLED), id="label of the namespace"),
        pytest.param("Namespace", "solar-dev", world(solar=GOLD), id="label of its tenant"),
        pytest.param("Tenant", "solar", world(solar=GOLD), id="label of the tenant"),
        pytest.param("Tenant", "solar", world(space("solar-dev")), id="members of the tenant"),
    ],
)
async def test_a_changed_unit_is_rendered_again_and_keeps_the_targets_that_it_wants(scene, scope, unit, current):
    wanted = want(unit=unit)
    owner = scene.add_peer(ME, wanted, spec={"scope": scope})
    plan = scene.removal(wanted, want("unwanted", unit=unit), want(namespace="lunar-dev", unit="lunar-dev"))
    kept, _ = await confirm(scene, owner, plan, world(), current)
    assert (kept, scene.rendered_units) == ({wanted.key}, [unit])


@pytest.mark.parametrize(
    ("scope", "unit", "staying"), [("Namespace", "solar-dev", {DATABASE.key, BINDING.key}), ("Tenant", "solar", {DATABASE.key})]
)
async def test_a_changed_unit_that_fails_keeps_data_but_no_access_that_may_belong_to_another_unit(scene, scope, unit, staying):
    scene.failures[ME] = [UnitProblem(unit, BROKEN)]
    kept, _ = await confirm(scene, parent(spec={"scope": scope}), scene.removal(DATABASE, BINDING), world(), world(solar=GOLD))
    assert kept == staying
