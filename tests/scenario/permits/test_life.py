"""The life cycle of a permit from its request to its end."""

import pytest

from tests.support.api import ref
from tests.support.permits import Permits

pytestmark = pytest.mark.essential


def test_permit_is_requested_approved_activated_and_ended(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template(defaultDuration="1h", keepFor="1h")
    asked = permits.asked(template)
    assert asked["spec"]["requester"]["name"] == permits.alice
    assert [row["verb"] for row in asked["status"]["preview"]] == ["Create"]
    permits.approve(asked, review={"digest": asked["status"]["request"]["digest"], "message": "fine"})
    active = permits.reaches(asked, "Active")
    target = ref("v1", "ConfigMap", "temporary", permits.home)
    assert stage.read(target)["data"] == {"for": asked["metadata"]["name"]}
    assert active["status"]["review"]["reviewer"]["name"] == permits.bob
    assert active["status"]["active"]["until"]
    permits.patch(active, phase="Expired").expect(200)
    stage.gone(target)
    done = stage.becomes(asked, lambda live: live["status"]["conditions"][0]["reason"] == "Expired")
    assert [each["type"] for each in done["status"]["transitions"]] == [
        "Created",
        "Requested",
        "Approved",
        "Approved",
        "Active",
        "Expired",
    ]
    manager.idle()
    assert [each["type"] for each in manager.transitions] == [each["type"] for each in done["status"]["transitions"]]


def test_access_is_revoked_automatically_at_the_end_time(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template(defaultDuration="1h")
    permit = permits.asked(template)
    permits.approve(permit)
    permits.reaches(permit, "Active")
    manager.clock.forward(hours=2)
    manager.call(_look)
    stage.gone(ref("v1", "ConfigMap", "temporary", permits.home))
    permits.ended(permit)


async def _look(controller: object) -> None:
    controller.gained()  # type: ignore[attr-defined]
