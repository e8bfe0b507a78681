"""Changes that concern no unit of a parent, and still change its status or let it prune again."""

from copyhold.manager.reconcile.read.plan_context import NO_UNIT
from copyhold.policy.render.scope_hints import ScopeHints
from tests.support.manager.triggers import ALL, GOLD, local, scene, selecting, space, tenant


async def test_an_unselected_namespace_triggers_only_the_global_parents_that_have_hints() -> None:
    """The hints of a TenantResource do not depend on other namespaces."""
    hinted, plain, sun = selecting("hinted"), selecting("plain"), local("sun", "solar-dev")
    cluster = scene(hinted, plain, sun)
    cluster.parent_state(plain)
    for parent in (hinted, sun):
        cluster.parent_state(parent, hints=ScopeHints(("matches no namespace",)))
    cluster.places(spaces={"stray": space("stray")})
    assert await cluster.woken() == {"hinted": {NO_UNIT}}


async def test_a_reserved_namespace_triggers_the_parents_whose_units_are_namespaces() -> None:
    """The status of these parents may have to name the namespace."""
    parents = selecting("spaces", scope="AllNamespaces"), selecting("tenants", scope="Tenant"), selecting("once", scope="None")
    cluster = scene(*parents)
    for parent in parents:
        cluster.parent_state(parent)
    cluster.places(spaces={"kube-new": space("kube-new")})
    assert await cluster.woken() == {"spaces": {NO_UNIT}}


async def test_correcting_an_invalid_tenant_triggers_the_parents_that_it_kept_from_pruning() -> None:
    """These parents do not select that Tenant."""
    cluster = scene(selecting("gold", **GOLD), local("sun", "solar-dev"), selecting("once", scope="None"))
    cluster.places(tenants={"broken": tenant("broken") | {"spec": {"namespaceSelector": {}}}})
    await cluster.woken()
    cluster.places(tenants={"broken": tenant("broken")})
    assert await cluster.woken() == {"gold": {ALL}, "sun": {ALL}}
