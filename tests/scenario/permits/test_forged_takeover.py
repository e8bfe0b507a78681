"""A user who may edit the unprotected target of a permit makes it look as if the platform had taken it."""

import pytest

from copyhold.apis.meta import PARENT_PREFIX, PROTECTED, TARGET_PREFIX
from tests.scenario.permits.tampering import active, given
from tests.support.permits import config_map
from tests.support.stage import config_map as a_map
from tests.support.stage import group


@pytest.mark.e2e(but="an existing parent")
@pytest.mark.parametrize("exists", [True, False], ids=["an existing parent", "an invented parent"])
def test_the_target_is_still_deleted_at_the_end(permits, exists):
    stage = permits.stage
    with stage.stopped_manager(permits=True):
        platform = stage.global_resource("platform", group(a_map("other", namespace=permits.home)), scope="None")
        stage.ready(platform)
        permit = active(permits, permits.template("open", config_map("temporary") | {"policy": {"protect": False}}))

    uid = platform["metadata"]["uid"] if exists else "f00d"
    target = given(permits)
    stage.api.merge_patch(target, {"metadata": {"labels": None, "annotations": None, "managedFields": [{}]}}).expect(200)
    forged = {
        "labels": {PROTECTED: "true", f"{PARENT_PREFIX}{uid}": "created"},
        "annotations": {f"{TARGET_PREFIX}{uid}": "ConfigMap./another"},
    }
    manager = f"copyhold.dev/globaltenantresource/{uid}"
    stage.api.apply(target | {"metadata": target["metadata"] | forged}, manager=manager).expect(200)

    stage.manager(permits=True)
    assert "protects the object" in stage.ready(permit, "False")["message"]
    permits.patch(permit, phase="Expired").expect(200)
    stage.gone(target)
