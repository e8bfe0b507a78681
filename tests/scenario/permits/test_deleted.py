"""Deletion of an active permit."""

from tests.support.api import ref
from tests.support.permits import Permits


def test_deleted_permit_is_revoked_and_its_record_shows_the_deletion(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    permit = permits.asked(permits.template(defaultDuration="1h", keepFor="1h"))
    permits.approve(permit)
    permits.reaches(permit, "Active")
    stage.api.delete(permit).expect(200, 202)
    stage.gone(ref("v1", "ConfigMap", "temporary", permits.home))
    kept = permits.reaches(permit, "Expired")
    assert kept["status"]["transitions"][-1]["reason"] == "Deleted"
    assert kept["metadata"]["deletionTimestamp"]
