"""Which metadata proves that a permit has written the target of its pending record."""

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import ACCOUNT_PREFIX, MANAGED, ORIGIN_PREFIX, PARENT_PREFIX
from copyhold.apis.record import Record
from copyhold.policy.plan.hooks import hooks_of_kind
from copyhold.policy.ssa.origin import origin_value
from copyhold.policy.ssa.ownership import observe
from tests.support.build import want

PERMIT = Parent(KIND, {"metadata": {"uid": "p", "namespace": "shop", "name": "debug"}})
TARGET = want()
GUARDED = {MANAGED: "true"}
ACCOUNT = {f"{ACCOUNT_PREFIX}p": "system:serviceaccount:shop:runner"}


def origin(key):
    return ACCOUNT | {f"{ORIGIN_PREFIX}p": origin_value(key, "ResourcePermit/shop/debug", "Object", created=True)}


@pytest.mark.parametrize(
    ("labels", "annotations", "proven"),
    [
        pytest.param(GUARDED, origin(TARGET.key), True, id="its origin"),
        pytest.param(GUARDED, ACCOUNT, True, id="an earlier release"),
        pytest.param(GUARDED, {}, False, id="only the field manager"),
        pytest.param({}, ACCOUNT, False, id="hidden from admission"),
        pytest.param({}, origin(TARGET.key), False, id="an origin that is hidden from admission"),
        pytest.param(GUARDED, origin(TARGET.key._replace(name="other")), False, id="the origin of another object"),
    ],
)
def test_only_metadata_that_admission_guards_is_a_proof(labels, annotations, proven):
    label = f"{PARENT_PREFIX}p"
    entry = {"manager": PERMIT.manager, "operation": "Apply", "fieldsV1": {"f:metadata": {"f:labels": {f"f:{label}": {}}}}}
    metadata = {"labels": labels | {label: "created"}, "annotations": annotations, "managedFields": [entry]}
    live = observe({"metadata": {"uid": "u", "resourceVersion": "2"} | metadata})
    pending = Record(TARGET.ref, "configmaps", cluster_scoped=False, unit="", tenant="", pending=True)
    assert bool(hooks_of_kind(KIND).without_unproven(live, TARGET.key, pending, PERMIT).holdings) == proven
