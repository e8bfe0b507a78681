"""What `copyhold uninstall --remove` can tell from the parents and their inventories."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from apis.copyhold import globaltenantresource, resourcepermit
from apis.intent import Deletion, Policy
from apis.kind import Parent
from apis.meta import Ref
from apis.record import Record
from manager.client.install.obstacles import in_cordon, retained_permits, unconfirmed
from policy.settings import ControllerSettings
from tests.support.api import ref
from tests.support.stage import config_map, group

NOW = datetime(2026, 3, 1, tzinfo=UTC)
KEPT = {"request": {"keepFor": "1h"}}
BEGUN = {"transitions": [{"reason": "ActivationBegun"}]}
PARENT = Parent(
    globaltenantresource.KIND, {"metadata": {"name": "a", "uid": "a"}, "spec": {"resources": [group(config_map("a"))]}}
)
CLAIM = Record(
    Ref.of(ref("v1", "PersistentVolumeClaim", "data", "shop")), "persistentvolumeclaims", False, "shop", "", uid="1", created=True
)
CONFIRMING = ControllerSettings(confirm_data_deletion=True)


@pytest.mark.parametrize(
    ("status", "refused"),
    [
        pytest.param(KEPT | {"phase": "Expired", "keepUntil": "2026-03-02T00:00:00Z"}, True, id="ended"),
        pytest.param(KEPT | {"phase": "Expired", "keepUntil": "2026-02-28T00:00:00Z"}, False, id="past its retention"),
        pytest.param(KEPT | BEGUN | {"phase": "Active"}, True, id="active without an end"),
        pytest.param(BEGUN | {"phase": "Active", "request": {}}, False, id="without keepFor"),
        pytest.param(KEPT | {"phase": "Requested"}, False, id="undecided"),
        pytest.param({"phase": "Denied", "request": {}, "keepUntil": "2026-03-02T00:00:00Z"}, False, id="denied without keepFor"),
        pytest.param({}, False, id="new"),
    ],
)
def test_only_a_permit_that_outlasts_its_deletion_is_an_obstacle(status, refused):
    permit = Parent(resourcepermit.KIND, {"metadata": {"name": "p", "namespace": "shop", "uid": "p"}, "status": status})
    assert bool(retained_permits([PARENT, permit], NOW)) is refused


@pytest.mark.parametrize(
    ("record", "settings", "refused"),
    [
        pytest.param(CLAIM, CONFIRMING, True, id="data"),
        pytest.param(CLAIM, ControllerSettings(), False, id="the defaults"),
        pytest.param(CLAIM, replace(CONFIRMING, leave_unconfirmed_data=True), False, id="the production values"),
        pytest.param(replace(CLAIM, created=False), CONFIRMING, False, id="adopted"),
        pytest.param(replace(CLAIM, policy=Policy(deletion=Deletion.ORPHAN)), CONFIRMING, False, id="orphaned"),
    ],
)
def test_only_a_deletion_that_would_wait_for_a_user_is_an_obstacle(record, settings, refused):
    assert (unconfirmed(PARENT, [record], settings, NOW) is not None) is refused


def test_a_target_in_a_cordoned_namespace_is_an_obstacle():
    assert "cordoned the namespace shop" in str(in_cordon(PARENT, [CLAIM], {"shop", "other"}))
    assert in_cordon(PARENT, [CLAIM], {"other"}) is None
