"""The rules for Capsule's Tenants: membership, messages and cordoned namespaces."""

import pytest

from copyhold.apis import capsule
from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL
from copyhold.apis.copyhold.resourcepermit import KIND as PERMIT
from copyhold.apis.intent import ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Blocked
from copyhold.apis.selector import Selector
from copyhold.policy.plan.postponing.cordoned_namespaces import cordon
from copyhold.policy.stakater.tenants import check_mapping
from copyhold.policy.tenancy import Tenancy, TenantSource, as_member, select
from copyhold.policy.tenancy_index import TenancyIndex
from tests.support.policy.tenancy import GOING, intent

CAPSULE, COPYHOLD = TenantSource.CAPSULE, TenantSource.COPYHOLD
LABEL = {capsule.TENANT_LABEL: "solar"}
CORDONED = LABEL | {capsule.CORDONED_LABEL: "true"}
NAMESPACE = {"metadata": {"name": "a", "labels": LABEL}}


def test_a_recreated_tenant_does_not_inherit_namespaces() -> None:
    """The index may receive the deletion and the creation as one change."""
    index, (old, new) = TenancyIndex(CAPSULE), ({"metadata": {"name": "solar", "uid": uid}} for uid in "12")
    index.put_namespace("a", as_member(NAMESPACE, old))
    for tenant, members in ((old, ("a",)), (new, ())):
        index.put_tenant("solar", tenant, Selector.of(LABEL))
        assert index.snapshot().members("solar") == members


@pytest.mark.parametrize(("source", "remedy"), [(CAPSULE, "an owner reference"), (COPYHOLD, "--tenants capsule")])
def test_no_tenant_error_names_the_remedy(source, remedy) -> None:
    with pytest.raises(Blocked, match=remedy):
        select(intent(ScopeKind.NAMESPACE, home="a"), Tenancy({}, {"a": NAMESPACE}, source=source))


def test_no_object_is_mapped_between_unknown_tenants() -> None:
    """Both namespaces would otherwise count as having no tenant."""
    with pytest.raises(Blocked, match="not served"):
        check_mapping("a", "b", Tenancy({}, {}, unknown="not served"))


@pytest.mark.parametrize(
    ("kind", "source", "metadata", "waits"),
    [
        pytest.param(GLOBAL, CAPSULE, {"labels": CORDONED}, True, id="cordoned"),
        pytest.param(GLOBAL, CAPSULE, {"labels": LABEL | {capsule.CORDONED_LABEL: "false"}}, False, id="false"),
        pytest.param(GLOBAL, CAPSULE, {"labels": {capsule.CORDONED_LABEL: "true"}}, False, id="no tenant"),
        pytest.param(GLOBAL, CAPSULE, {"labels": CORDONED, **GOING}, False, id="terminating"),
        pytest.param(GLOBAL, COPYHOLD, {"labels": CORDONED}, False, id="without the flag"),
        pytest.param(PERMIT, CAPSULE, {"labels": CORDONED}, False, id="a permit"),
    ],
)
def test_write_waits_only_in_a_cordoned_capsule_namespace(kind, source, metadata, waits) -> None:
    parent = Parent(kind, {"metadata": {"name": "p", "uid": "1"}})
    assert bool(cordon(parent, "a", Tenancy({}, {"a": {"metadata": metadata}}, source=source))) == waits
