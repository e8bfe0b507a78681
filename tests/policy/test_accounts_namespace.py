"""Which namespace is the platform's, and what that means for Tenants and targets."""

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.meta import ACCOUNTS_LABEL, ACCOUNTS_NAMESPACE, TENANT_LABEL, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.selector import Selector
from copyhold.policy.accounts_namespace import check_outside, taken_refusal
from copyhold.policy.tenancy import tenancy
from copyhold.policy.tenancy_index import TenancyIndex

TENANT = {"metadata": {"name": "solar"}}


@pytest.mark.parametrize(
    ("labels", "cause"),
    [
        ({ACCOUNTS_LABEL: "true"}, None),
        ({}, "lacks the label"),
        ({ACCOUNTS_LABEL: "false"}, "lacks the label"),
        ({ACCOUNTS_LABEL: "true", TENANT_LABEL: "solar"}, TENANT_LABEL),
        ({ACCOUNTS_LABEL: "true", "capsule.clastix.io/tenant": "solar"}, "capsule.clastix.io/tenant"),
    ],
)
def test_a_teams_namespace_of_that_name_stays_in_its_tenant_and_is_refused(labels, cause):
    namespace = {"metadata": {"name": ACCOUNTS_NAMESPACE, "labels": labels}}
    index = TenancyIndex()
    index.put_tenant("solar", TENANT, Selector.of({}))
    index.put_namespace(ACCOUNTS_NAMESPACE, namespace)
    for world in (tenancy([(TENANT, Selector.of({}))], [namespace]), index.snapshot()):
        assert (ACCOUNTS_NAMESPACE in world.owner) == bool(cause)
        assert taken_refusal(Identity("platform", "a"), world.namespaces) is None
        refusal = taken_refusal(Identity(ACCOUNTS_NAMESPACE, "a"), world.namespaces)
        assert cause in str(refusal) if cause else refusal is None


@pytest.mark.parametrize(
    "target", [Ref("", "v1", "Namespace", "", ACCOUNTS_NAMESPACE), Ref("", "v1", "Secret", ACCOUNTS_NAMESPACE, "token")], ids=str
)
def test_no_target_is_the_reserved_namespace_or_is_in_it(target):
    check_outside(target, frozenset(), "targets[0]")
    with pytest.raises(Invalid, match="is reserved"):
        check_outside(target, frozenset({ACCOUNTS_NAMESPACE}), "targets[0]")
