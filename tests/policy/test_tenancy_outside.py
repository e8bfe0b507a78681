"""Which namespaces are certainly outside the tenant of a TenantResource."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Intent, ScopeKind
from copyhold.apis.problems import Blocked
from copyhold.policy.tenancy import is_outside, select
from tests.support.policy.tenancy import WORLD, intent

UNCLEAR = replace(WORLD, unclear=frozenset({"broken"}))


@pytest.mark.parametrize(
    ("of", "namespace", "outside"),
    [
        pytest.param(intent(home="solar-dev"), "solar-prod", False, id="the same tenant"),
        pytest.param(intent(home="solar-dev"), "lunar-dev", True, id="another tenant"),
        pytest.param(intent(home="solar-dev"), "free", True, id="no tenant"),
        pytest.param(intent(home="solar-dev"), "unseen", False, id="a namespace that is not cached yet"),
        pytest.param(intent(home="free"), "solar-dev", True, id="the parent's namespace has no tenant"),
        pytest.param(intent(home="free"), "free", True, id="the parent's own namespace"),
        pytest.param(intent(home="unseen"), "solar-dev", False, id="the parent's namespace is not cached yet"),
        pytest.param(intent(), "free", False, id="a GlobalTenantResource"),
        pytest.param(intent(ScopeKind.ALL_NAMESPACES, home="free"), "free", False, id="a Template instance"),
    ],
)
def test_a_namespace_is_outside_only_if_that_is_certain(of: Intent, namespace: str, outside: bool) -> None:
    assert (is_outside(of, WORLD, namespace), is_outside(of, UNCLEAR, namespace)) == (outside, False)


def test_an_invalid_tenant_is_mentioned_without_its_name() -> None:
    """The invalid Tenant may belong to another team."""
    with pytest.raises(Blocked, match=r"belongs to no Tenant.*a Tenant has an invalid spec") as blocked:
        select(intent(home="free"), UNCLEAR)
    assert "broken" not in str(blocked.value)
