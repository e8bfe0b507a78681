"""What `copyhold uninstall --remove` can tell from the parents and their inventories."""

import pytest

from copyhold.apis.copyhold import globaltenantresource, resourcepermit
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Ref
from copyhold.apis.record import Record
from copyhold.manager.cli.uninstall.obstacles import in_cordon
from copyhold.manager.cli.uninstall.steps import is_retained
from tests.support.api import ref
from tests.support.stage import config_map, group

KEPT = {"request": {"keepFor": "1h"}}
BEGUN = {"transitions": [{"reason": "ActivationBegun"}]}
PARENT = Parent(
    globaltenantresource.KIND, {"metadata": {"name": "a", "uid": "a"}, "spec": {"resources": [group(config_map("a"))]}}
)
CLAIM = Record(
    Ref.of(ref("v1", "PersistentVolumeClaim", "data", "shop")), "persistentvolumeclaims", False, "shop", "", uid="1", created=True
)


@pytest.mark.parametrize(
    ("status", "retained"),
    [
        pytest.param(KEPT | {"phase": "Expired", "keepUntil": "2999-01-01T00:00:00Z"}, True, id="ended"),
        pytest.param(KEPT | {"phase": "Expired", "keepUntil": "2026-02-28T00:00:00Z"}, False, id="past its retention"),
        pytest.param(KEPT | BEGUN | {"phase": "Active"}, False, id="not revoked yet"),
        pytest.param(KEPT | {"phase": "Requested"}, False, id="undecided"),
        pytest.param({"phase": "Denied", "request": {}, "keepUntil": "2999-01-01T00:00:00Z"}, False, id="denied without keepFor"),
        pytest.param({}, False, id="new"),
    ],
)
def test_only_a_revoked_permit_that_outlasts_its_deletion_is_exported(status, retained):
    metadata = {"name": "p", "namespace": "shop", "uid": "p", "deletionTimestamp": "2026-03-01T00:00:00Z"}
    assert is_retained(Parent(resourcepermit.KIND, {"metadata": metadata, "status": status})) is retained


def test_a_target_in_a_cordoned_namespace_is_an_obstacle():
    assert "cordoned the namespace shop" in str(in_cordon(PARENT, [CLAIM], {"shop", "other"}))
    assert in_cordon(PARENT, [CLAIM], {"other"}) is None
