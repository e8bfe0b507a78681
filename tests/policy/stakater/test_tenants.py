"""The namespaces from which an instance may map a Secret."""

from dataclasses import replace

import pytest

from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.stakater.tenants import check_mapping, tenant_of
from copyhold.policy.substitution import TENANT_LABEL
from copyhold.policy.tenancy import Tenancy


def world() -> Tenancy:
    """Two namespaces of alpha and one of beta by label, one of gamma by a Copyhold Tenant, and two without a tenant."""
    labels = {"a1": "alpha", "a2": "alpha", "b1": "beta", "g1": "", "n1": "", "n2": "", "both": "alpha"}
    spaces = {
        name: {"metadata": {"name": name} | ({"labels": {TENANT_LABEL: tenant}} if tenant else {})}
        for name, tenant in labels.items()
    }
    return Tenancy({}, spaces, {"g1": "gamma", "both": "gamma"})


@pytest.mark.parametrize(
    ("namespace", "expected"),
    [("a1", "alpha"), ("g1", "gamma"), ("both", "alpha"), ("n1", ""), ("not-there", "")],
)
def test_tenant_comes_from_the_label_and_otherwise_from_copyhold_tenants(namespace: str, expected: str) -> None:
    assert tenant_of(namespace, world()) == expected


@pytest.mark.parametrize(
    ("source", "target", "allowed"),
    [
        pytest.param("a1", "a2", True, id="one tenant"),
        pytest.param("n1", "n2", True, id="no tenant on either side"),
        pytest.param("a1", "b1", False, id="another tenant"),
        pytest.param("n1", "a1", False, id="from the platform into a tenant"),
        pytest.param("a1", "n1", False, id="from a tenant to a namespace without one"),
        pytest.param("g1", "a1", False, id="a Copyhold Tenant and a tenant label"),
        pytest.param("g1", "g1", True, id="one Copyhold Tenant"),
    ],
)
def test_an_instance_in_a_namespace_maps_only_within_its_tenant(source: str, target: str, allowed: bool) -> None:
    """Otherwise anyone who may create an instance could copy another tenant's Secret."""
    if allowed:
        check_mapping(source, target, world())
        return
    with pytest.raises(
        Blocked, match=f"namespace {source} .* and namespace {target} .* belong to different tenants: map it"
    ) as caught:
        check_mapping(source, target, world())
    assert caught.value.reason == Reason.MAPPING_FAILED


def test_invalid_tenant_blocks_the_mappings_that_it_could_affect() -> None:
    """Its namespaces are unknown, so two unlabelled namespaces may belong to different tenants."""
    unclear = replace(world(), unclear=frozenset({"delta"}))
    check_mapping("a1", "a2", unclear)
    with pytest.raises(Blocked, match="correct Tenant delta"):
        check_mapping("n1", "n2", unclear)
